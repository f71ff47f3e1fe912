package azuredevops

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/crdt/value"
)

var (
	agileScope = Scope{Project: azuredevopssim.AgileProject}
	scrumScope = Scope{Project: azuredevopssim.ScrumProject}
)

// texts returns the fields with the given names and texts.
func texts(pairs ...string) values {
	fields := values{}
	for pair := range slices.Chunk(pairs, 2) {
		fields[pair[0]] = value.Text(pair[1])
	}
	return fields
}

// edit changes a work item in the web portal.
func (f *fixture) edit(key connectors.Key, fields map[string]string) {
	f.Helper()
	f.use(func(o *azuredevopssim.Organization) { f.must(o.Edit(key, fields)) })
}

// wantTexts checks fields of a work item. "" stands for null.
func (f *fixture) wantTexts(key connectors.Key, pairs ...string) {
	f.Helper()
	got := f.read(key).Fields
	for name, want := range texts(pairs...) {
		if got[name].AsText() != want.AsText() {
			f.Errorf("%s of work item %s is %s, want %s", name, key, got[name], want)
		}
	}
}

func TestAllTypesSyncExceptThoseOfTools(t *testing.T) {
	f := newFixture(t, defaultScope)
	f.use(func(o *azuredevopssim.Organization) {
		for _, name := range []string{"Epic", "Issue", "Task", "Test Case", "Test Plan", "Code Review Request"} {
			_, err := o.Create(map[string]string{"title": "a", "type": name})
			f.must(err)
		}
	})
	page, err := f.sync.Scan(t.Context(), connectors.Query{})
	f.must(err)
	q := &connectors.Query{}
	if changed := f.changes(q); len(page.Items) != 3 || len(changed) != 3 || changed["3"].Key == "" {
		t.Errorf("the scan has %v, and the changes are %v", page.Items, changed)
	}
	_, err = connectors.ReadOne(t.Context(), f.sync, "4", connectors.Selection{})
	f.wantError(err, connectors.ClassNotFound, "")
	for _, w := range []connectors.Write{create(texts(fieldTitle, "a", fieldType, "Test Case")), update("1", texts(fieldType, "Bug"))} {
		f.wantError(connectors.WriteOne(t.Context(), f.sync, w).Err, connectors.ClassInvalid, fieldType)
	}

	f.edit("2", map[string]string{"type": "Epic"})
	history := f.read("2").History
	if f.changes(q)["2"].Key == "" || len(history) != 1 || history[0].Field != fieldType || history[0].New.AsText() != "Epic" || history[0].Actor.Self {
		t.Errorf("a user's change of type is not listed, or has the history %+v", history)
	}
}

func TestSchemaCombinesTheTypes(t *testing.T) {
	for project, want := range map[string]string{
		azuredevopssim.Project: "[Issue Epic Task] map[done:[Done] in_progress:[Doing] open:[To Do]]",
		azuredevopssim.AgileProject: "[User Story Bug Epic Feature Issue Task] " +
			"map[canceled:[Removed] done:[Closed] in_progress:[Active Resolved] open:[New]]",
		azuredevopssim.ScrumProject: "[Product Backlog Item Bug Epic Feature Impediment Task] " +
			"map[canceled:[Removed] done:[Done Closed] in_progress:[Committed Open In Progress] open:[New Approved To Do]]",
	} {
		f := newFixture(t, Scope{Project: project})
		s, err := f.sync.Discover(t.Context())
		f.must(err)
		types, _ := s.Field(fieldType)
		states, _ := s.Field(fieldState)
		if got := fmt.Sprint(types.Values, states.Categories); got != want || types.Kind != connectors.FieldEnum || types.ReadOnly || types.Required {
			t.Errorf("%s has %s and %+v, want %s", project, got, types, want)
		}
		f.wantTexts(f.write(f.sync, create(titled("a"))), fieldType, types.Values[0])
	}
}

func TestFieldIsRequiredOnlyIfEveryTypeRequiresIt(t *testing.T) {
	requires := func(allowed ...any) itemType {
		return itemType{usages: []fieldUsage{{ReferenceName: "f", AlwaysRequired: true, AllowedValues: allowed}}}
	}
	if got, _ := combinedUsage([]itemType{requires("a"), requires("b", "a")}, "f"); !got.AlwaysRequired || fmt.Sprint(got.AllowedValues) != "[a b]" {
		t.Errorf("a field of both types is %+v", got)
	}
	if got, used := combinedUsage([]itemType{requires("a"), {}}, "f"); got.AlwaysRequired || !used || len(got.AllowedValues) != 1 {
		t.Errorf("a field of one type is %+v", got)
	}
}

func TestStateOfAnotherType(t *testing.T) {
	for _, c := range []struct {
		scope                   Scope
		typeName, written, want string
	}{
		{agileScope, "Task", "Resolved", "Active"},
		{agileScope, "Bug", "Resolved", "Resolved"},
		{agileScope, "Bug", "Removed", "Closed"},
		{agileScope, "Issue", "New", "Active"},
		{scrumScope, "Task", "New", "To Do"},
		{scrumScope, "Task", "Committed", "In Progress"},
		{scrumScope, "Bug", "To Do", "New"},
		{scrumScope, "Bug", "In Progress", "Committed"},
		{scrumScope, "Impediment", "Done", "Closed"},
	} {
		t.Run(c.scope.Project+" "+c.typeName+" "+c.written, func(t *testing.T) {
			f := newFixture(t, c.scope)
			f.wantTexts(f.write(f.sync, create(texts(fieldTitle, "a", fieldType, c.typeName, fieldState, c.written))), fieldState, c.want)

			key := f.write(f.sync, create(texts(fieldTitle, "a", fieldType, c.typeName, fieldState, "Closed")))
			w := update(key, texts(fieldState, c.written))
			w.IfRevision = f.read(key).Revision
			f.write(f.sync, w)
			f.wantTexts(key, fieldState, c.want)

			key = f.write(f.sync, create(titled("a")))
			f.write(f.sync, update(key, texts(fieldType, c.typeName, fieldState, c.written)))
			f.wantTexts(key, fieldType, c.typeName, fieldState, c.want)
		})
	}
}

func TestCreatesInLaterStates(t *testing.T) {
	f := newFixture(t, agileScope)
	f.write(f.sync, create(titled("loads the types")))
	blocking := texts(fieldTitle, "a", fieldState, "Closed")
	blocking["Custom.Blocking"] = value.Bool(true) // a rule then refuses the state
	f.calls()
	results := f.sync.Write(t.Context(), []connectors.Write{create(texts(fieldTitle, "a", fieldState, "Closed")), create(blocking), create(titled("a"))})
	if calls := f.calls(); calls != 2 || results[0].Record == nil || results[0].Revision != "2" || results[1].Err != nil || results[1].Record != nil {
		t.Fatalf("%d calls returned %+v", calls, results)
	}
	f.wantTexts(results[0].Key, fieldState, "Closed")
	f.wantTexts(results[1].Key, fieldState, "New")
	f.wantError(connectors.WriteOne(t.Context(), f.sync, create(texts(fieldTitle, "a", fieldState, "Doing"))).Err, connectors.ClassInvalid, fieldState)
}

func TestChangeOfTypeKeepsTheRest(t *testing.T) {
	const effort = "Microsoft.VSTS.Scheduling.Effort" // which a task lacks
	f := newFixture(t, scrumScope)
	epic := f.write(f.alice, create(texts(fieldTitle, "a", fieldType, "Epic")))
	key := f.write(f.sync, create(texts(fieldTitle, "a", fieldType, "Bug", fieldState, "Committed", fieldDescription, "steps", "parent", string(epic))))
	f.wantTexts(key, fieldReproSteps, "steps", fieldSystemDescription, "")

	fields := texts(fieldType, "Task", fieldTitle, "b")
	fields[effort], _ = value.ParseDecimal("3")
	f.write(f.sync, update(key, fields))
	f.wantTexts(key, fieldType, "Task", fieldTitle, "b", fieldState, "In Progress", fieldDescription, "steps", fieldSystemDescription, "steps", "parent", string(epic))
	if got := f.read(key).Fields[effort]; got.String() != "3" {
		t.Errorf("the effort is %s", got)
	}

	f.write(f.sync, update(key, texts(fieldDescription, "newer")))
	f.write(f.sync, update(key, values{fieldType: value.Text("Bug"), "parent": value.Null()}))
	f.wantTexts(key, fieldState, "Committed", fieldDescription, "newer", fieldReproSteps, "newer", "parent", "")

	f.use(func(o *azuredevopssim.Organization) { o.XMLProcess = true })
	f.wantError(connectors.WriteOne(t.Context(), f.sync, update(key, texts(fieldType, "Task", fieldTitle, "c"))).Err, connectors.ClassInvalid, fieldType)
	f.write(f.sync, update(key, texts(fieldType, "Bug", fieldTitle, "c")))
}

func TestDescriptionSurvivesAUsersChangeOfType(t *testing.T) {
	f := newFixture(t, agileScope)
	key := f.write(f.sync, create(texts(fieldTitle, "a", fieldDescription, "story")))
	f.edit(key, map[string]string{"type": "Bug"})
	f.wantTexts(key, fieldDescription, "story", fieldReproSteps, "")
	f.edit(key, map[string]string{"description": "steps"})
	f.edit(key, map[string]string{"description": ""})
	f.wantTexts(key, fieldDescription, "") // the hidden text does not return
	var changes []string
	for _, c := range f.read(key).History {
		if c.Field == fieldDescription {
			changes = append(changes, c.Old.AsText()+" to "+c.New.AsText())
		}
	}
	if got, want := strings.Join(changes, ", "), "story to <div>steps </div>, <div>steps </div> to "; got != want {
		t.Errorf("the history is %q, want %q", got, want)
	}

	key = f.write(f.sync, create(texts(fieldTitle, "a", fieldType, "Bug", fieldDescription, "steps")))
	f.edit(key, map[string]string{"type": "Task"})
	f.write(f.sync, update(key, values{fieldDescription: value.Null()}))
	f.wantTexts(key, fieldDescription, "")
}

func TestParentsAcrossTypesAndProjects(t *testing.T) {
	f := newFixture(t, agileScope)
	feature := f.write(f.alice, create(texts(fieldTitle, "a", fieldType, "Feature")))
	foreign := f.write(f.user(Options{}, defaultScope), create(titled("a")))
	story := f.write(f.sync, create(titled("a")))
	f.edit(story, map[string]string{"parent": string(foreign)})
	f.wantTexts(story, "parent", string(foreign))
	f.calls()
	f.write(f.sync, update(story, texts("parent", string(feature))))
	if calls := f.calls(); calls != 2 {
		t.Errorf("a change of parent took %d calls, want a read and a patch", calls)
	}
	f.wantTexts(story, "parent", string(feature))
	f.wantError(connectors.WriteOne(t.Context(), f.sync, update(feature, texts("parent", string(story)))).Err, connectors.ClassInvalid, "parent")
}

func TestConditionChoosesTheTypeOfACreate(t *testing.T) {
	f := newFixture(t, Scope{Project: azuredevopssim.AgileProject, WIQL: "[System.WorkItemType] = 'Bug'"})
	f.wantTexts(f.write(f.sync, create(titled("a"))), fieldType, "Bug")
}
