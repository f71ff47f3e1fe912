package redmine

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

func TestOpenValidatesSettings(t *testing.T) {
	for field, options := range map[string]Options{
		"options.independent_fields": {IndependentFields: []string{"subject"}}, "options.text_format": {TextFormat: "html"},
		"scope.project": {},
	} {
		conn, err := open(connectors.Env{URL: "http://redmine.test", Options: options})
		if err == nil {
			_, err = conn.Object(connectors.ObjectConfig{})
		}
		wantError(t, err, connectors.ClassInvalid, field)
	}
}

func TestRead(t *testing.T) {
	_, p := newFake(t, Options{})
	rec := read(t, p, "12")
	for field, want := range (fields{
		"subject": value.Text("Printer on fire"), "description": value.Text("It burns.\nSince noon."), "status": value.Text("In Progress"),
		"assigned_to": value.Text("ada@acme.example"), "done_ratio": value.Int(10), "due_date": value.Date(time.Date(2026, 11, 30, 0, 0, 0, 0, time.UTC)),
		"Region": value.Null(), "Tags": connectors.SetOf([]string{"a", "b"}), "parent": value.Text("9"),
	}) {
		if got, ok := rec.Fields[field]; !ok || !got.Equal(want) {
			t.Errorf("%s = %v, want %v", field, got, want)
		}
	}
	if _, ok := rec.Fields["Entente key"]; ok {
		t.Error("Fields includes the correlation field")
	}
	if rec.Correlation != "abc" || !strings.HasPrefix(rec.Revision, "2026-11-23T07:05:00Z/41/") || rec.Restricted {
		t.Errorf("correlation %q, revision %q, restricted %t", rec.Correlation, rec.Revision, rec.Restricted)
	}
	if got := rec.People["ada@acme.example"]; got != (connectors.Person{ID: "5", Email: "ada@acme.example", Name: "Ada Acme"}) {
		t.Errorf("assignee = %+v", got)
	}
	want := []connectors.Change{
		{ID: "40.0", Field: "status", Old: value.Text("New"), New: value.Text("In Progress")},
		{ID: "40.1", Field: "assigned_to", Old: value.Null(), New: value.Text("ada@acme.example")},
		{ID: "40.2", Field: "Region", Old: value.Text("south"), New: value.Null()},
		{ID: "40.Tags", Field: "Tags", Old: connectors.SetOf([]string{"a", "c"}), New: connectors.SetOf([]string{"a", "b"})},
		{ID: "41.0", Field: "priority", Old: value.Text("#99"), New: value.Text("Normal")},
		{ID: "41.1", Field: "parent", Old: value.Null(), New: value.Text("9")},
	}
	if !slices.EqualFunc(rec.History, want, func(a, b connectors.Change) bool {
		return a.ID == b.ID && a.Field == b.Field && a.Old.Equal(b.Old) && a.New.Equal(b.New)
	}) {
		t.Fatalf("history = %v, want %v", rec.History, want)
	}
	if rec.History[0].Actor.Self || !rec.History[4].Actor.Self {
		t.Error("Actor.Self is wrong")
	}
	if c := rec.Comments(); len(c) != 1 || !c[0].Internal || c[0].Body != "Which one?\nHere?" || c[0].Format != connectors.FormatTextile {
		t.Errorf("comments = %+v", c)
	}
	if a := rec.Attachments(); len(a) != 1 || a[0].Key != "7" || a[0].Name != "fire.png" || a[0].Bytes != 9 || a[0].Author.Email != "ada@acme.example" {
		t.Errorf("attachments = %+v", a)
	}
}

func TestHiddenEmailReadsAsID(t *testing.T) {
	f, p := newFake(t, Options{})
	f.bodies["GET 5.json"] = `{"user":{}}`
	if rec := read(t, p, "12"); rec.Fields[fieldAssignee].AsText() != "5" || rec.People["5"].Name != "Ada Acme" {
		t.Errorf("assignee = %v, people = %v", rec.Fields[fieldAssignee], rec.People)
	}
}

// Redmine computes these fields without a journal entry, which would look like an edit.
func TestDerivedFieldsOfParents(t *testing.T) {
	for _, keep := range [][]string{nil, {fieldDoneRatio, fieldPriority}} {
		f, p := newFake(t, Options{IndependentFields: keep})
		f.editIssue(`"id":12,`, `"id":12,"children":[{"id":13}],`)
		rec := read(t, p, "12")
		for _, field := range derivedFields {
			if _, ok := rec.Fields[field]; ok != slices.Contains(keep, field) {
				t.Errorf("independent_fields %v: %s present = %t", keep, field, ok)
			}
		}
		if f.count("children") != 1 {
			t.Errorf("children were not requested: %v", f.calls)
		}
		if err := update(t, p, "12", fields{fieldDoneRatio: value.Int(10)}).Err; keep == nil {
			wantError(t, err, connectors.ClassInvalid, fieldDoneRatio)
		} else if err != nil {
			t.Error(err)
		}
	}
}

func TestReadTransitionsOption(t *testing.T) {
	for option, want := range map[bool][]string{false: nil, true: {"New"}} {
		f, p := newFake(t, Options{ReadTransitions: option})
		if option {
			f.editIssue(`"subject"`, `"allowed_statuses":[{"id":1,"name":"New"}],"subject"`)
		}
		if rec := read(t, p, "12"); !slices.Equal(rec.Workflows[fieldStatus]["In Progress"], want) || f.count("allowed_statuses") != len(want) {
			t.Errorf("read_transitions %t: got %v after %v", option, rec.Workflows, f.calls)
		}
	}
}

func TestMalformedIssue(t *testing.T) {
	for member, edit := range map[string][2]string{
		"id":         {`"id":12,`, `"id":13,`},
		"project":    {`"project":{"id":1,`, `"project":{"id":0,`},
		"status":     {`"name":"In Progress"`, `"name":""`},
		"updated_on": {`"updated_on":"2026-11-23T07:05:00Z",`, ``},
		"due_date":   {`2026-11-30`, `soon`},
		"journals":   {`{"id":40,`, `{"id":0,`},
	} {
		f, p := newFake(t, Options{})
		f.editIssue(edit[0], edit[1])
		_, err := tryRead(t, p, "12")
		wantError(t, err, connectors.ClassMalformed, member)
	}
	for _, body := range []string{``, `[]`, `{"issue":7}`, `{"issue":{"id":"x"}}`, `<html>`} {
		f, p := newFake(t, Options{})
		f.bodies["GET 12.json"] = body
		_, err := tryRead(t, p, "12")
		wantError(t, err, connectors.ClassMalformed, "issue")
	}
}

// Redmine omits the entries that the account may not see. They must not look deleted.
func TestHiddenEntriesMakeCollectionsPartial(t *testing.T) {
	const notes, work, spent = connectors.Comments, connectors.Worklogs, `"spent_hours":0.0,`
	type list = []connectors.Collection
	for _, c := range []struct {
		name, role, spent string
		selected, partial list
	}{
		{"all permissions", fullRole, spent, nil, nil},
		{"not selected", fullRole, spent, list{}, list{notes, work}},
		{"own time only", strings.Replace(fullRole, `"all"`, `"own"`, 1), spent, nil, list{work}},
		{"no time tracking", fullRole, "", nil, list{work}},
		{"no private notes", `"time_entries_visibility":"all","permissions":["view_time_entries"]`, spent, nil, list{notes}},
		{"old Redmine", `"name":"Sync"`, spent, nil, list{notes, work}},
	} {
		f, p := newFake(t, Options{Activity: "Development"})
		f.bodies["GET 3.json"] = `{"role":{` + c.role + `}}`
		f.editIssue(`"id":12,`, `"id":12,`+c.spent)
		rec, err := connectors.ReadOne(t.Context(), p, "12", connectors.Selection{Collections: c.selected})
		if err != nil || !slices.Equal(rec.Partial, c.partial) {
			t.Errorf("%s: Partial = %v, %v, want %v", c.name, rec.Partial, err, c.partial)
		}
	}
}

func TestPermissionsAreReloadedWhenAnEntryDisappears(t *testing.T) {
	f, p := newFake(t, Options{})
	read(t, p, "12")
	f.now, f.calls = f.now.Add(time.Minute), nil
	if read(t, p, "12"); len(f.calls) != 1 {
		t.Errorf("a second read made the calls %v, want one", f.calls)
	}
	f.bodies["GET 3.json"] = `{"role":{}}`
	f.editIssue(`"notes":"Which one?\r\nHere?"`, `"notes":""`)
	if rec := read(t, p, "12"); !slices.Contains(rec.Partial, connectors.Comments) {
		t.Error("a note that was hidden by a revoked permission looks deleted")
	}
}

func TestUnselectedCollectionsCostNoCalls(t *testing.T) {
	f, p := newFake(t, Options{Activity: "Development"})
	f.editIssue(`"id":12,`, `"id":12,"spent_hours":1.5,`)
	none := connectors.Selection{Collections: []connectors.Collection{}}
	_, errRead := connectors.ReadOne(t.Context(), p, "12", none)
	_, errList := p.Changes(t.Context(), connectors.Query{Select: none})
	if err := errors.Join(errRead, errList); err != nil || f.count("time_entries")+f.count("roles") > 0 {
		t.Errorf("calls %v, error %v", f.calls, err)
	}
}

func FuzzRead(f *testing.F) {
	server, _ := newFake(f, Options{})
	f.Add(server.bodies["GET 12.json"])
	f.Add(`{"issue":{"id":12,"custom_fields":[{"id":1,"value":{}}],"journals":[{}]}}`)
	f.Fuzz(func(t *testing.T, body string) {
		server, p := newFake(t, Options{})
		server.bodies["GET 12.json"] = body
		if _, err := tryRead(t, p, "12"); connectors.ClassOf(err) == connectors.ClassAmbiguous {
			t.Errorf("the error has no class: %v", err)
		}
	})
}
