//go:build servers && long

package requests

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"sync"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/cmd/entente/console/mapping"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/crdt/value"
)

// formsMin is the least number of the page's requests that must need no YAML and no expression.
const formsMin = 27

// forms is a running sync whose two companies use only their consoles.
type forms struct {
	*setup
	left, right *console // of acme and globex
	done        *sync.Map
}

// A wish is a part of a file as a recipe has it. It is met if adding the recipe would not change the file.
type wish struct {
	read   func() string
	path   []string
	recipe string
}

func (f *forms) text(recipe string, replace []string) string {
	f.Helper()
	if recipes(f.T)[recipe] == "" {
		f.Fatalf("%s has no recipe %q", page, recipe)
	}
	return strings.NewReplacer(replace...).Replace(recipes(f.T)[recipe])
}

func (f *forms) bindingHas(c *site, text string) wish {
	return wish{recipe: text, read: func() string {
		_, text := c.Binding(f.T)
		return text
	}}
}

// inBinding wishes for a recipe in a site's binding. replace has pairs of texts, for the names that the forms derive.
func (f *forms) inBinding(c *site, recipe string, replace ...string) wish {
	return f.bindingHas(c, f.text(recipe, replace))
}

func (f *forms) pactHas(text string) wish {
	text = regexp.MustCompile(`writer: (\w+)`).ReplaceAllString(text, "writers: [$1]")
	return wish{recipe: text, read: func() string { return f.acme.Agent.Entente("sync", "export", "--terms") }}
}

func (f *forms) inPact(recipe string, replace ...string) wish {
	return f.pactHas(f.text(recipe, replace))
}

// extra wishes for the fields of a pact that was created with an extra.
func (f *forms) extra(name string) wish {
	_, terms, err := builtin.PactWith(builtin.Ticket, []string{name}, "ticket", "acme", "globex")
	f.must(err)
	_, fields, _ := strings.Cut(string(pactfile.Format(terms)), "\nfields:\n")
	line := regexp.MustCompile(`(?m)^  ` + strings.ReplaceAll(name, "waiting", "status") + `:.*`).FindString(fields)
	return f.pactHas("fields:\n" + line)
}

func (w wish) check() error {
	var got, want any
	if err := yaml.Unmarshal([]byte(w.read()), &got); err != nil {
		return err
	}
	if err := yaml.Unmarshal([]byte(w.recipe), &want); err != nil {
		return err
	}
	for _, key := range w.path {
		got = got.(object)[key]
	}
	if !includes(got, want) {
		return fmt.Errorf("want\n%s\nin\n%s", w.recipe, w.read())
	}
	return nil
}

// includes reports whether got has all keys of want with their values, in any notation that means the same.
func includes(got, want any) bool {
	gotMap, gotIsMap := got.(object)
	switch want := want.(type) {
	case object:
		if local, isShortRule := got.(string); isShortRule {
			gotMap = object{"field": local}
		}
		for key, value := range want {
			if !includes(gotMap[key], value) {
				return false
			}
		}
		return len(want) > 0
	case []any:
		list, _ := got.([]any)
		for i, item := range want {
			if len(list) != len(want) || !includes(list[i], item) {
				return false
			}
		}
		return true
	case string:
		if gotIsMap {
			got = gotMap["field"]
		} else if list, ok := got.([]any); ok && len(list) == 1 {
			got = list[0]
		}
		text, _ := got.(string)
		return strings.ReplaceAll(text, "'", `"`) == strings.ReplaceAll(want, "'", `"`)
	}
	return reflect.DeepEqual(got, want)
}

// request fills in the forms for a request, after which all wishes must be met. None may be met before.
func (f *forms) request(number int, fill func(), wishes ...wish) {
	f.Helper()
	for _, w := range wishes {
		if w.check() == nil {
			f.Fatalf("request %d: the files have this without a form:\n%s", number, w.recipe)
		}
	}
	fill()
	for _, w := range wishes {
		rig.Eventually(f, fmt.Sprint("request ", number), w.check)
	}
	for _, c := range []*site{f.acme, f.globex} {
		status, err := c.API.Status(f.Context())
		if f.must(err); len(status.StoppedSystems) > 0 {
			f.Fatalf("request %d has stopped a system of %s: %v", number, c.name, status.Problems)
		}
	}
	f.done.Store(number, true)
}

func (k *console) rules(tab string) *console {
	k.t.Helper()
	return k.sync().follow("Rules of").press(tab)
}

func (k *console) edit(field string) *console {
	k.t.Helper()
	return k.sync().follow("Edit " + field)
}

// accept makes Globex accept Acme's proposal. choice, if given, answers its question.
func (f *forms) accept(choice ...string) {
	f.Helper()
	f.right.await("Review the change", true).follow("Review the change")
	for _, option := range choice {
		f.right.pick("Your ", option)
	}
	f.right.save("Accept the change")
	f.left.await("The proposal to", false)
	rig.Eventually(f, "the rules for the new version", func() error {
		if queued, _ := filepath.Glob(filepath.Join(f.acme.Agent.Dir, "data", "changes", "*")); len(queued) > 0 { // the pattern is valid
			return fmt.Errorf("%v is still there", queued)
		}
		return nil
	})
}

// addField syncs a field of Acme with one of Globex.
func (f *forms) addField(left, right string) {
	f.Helper()
	f.left.sync().follow("Add a field").pick("Field in", left).save("Propose to globex")
	f.accept(right)
}

// TestForms makes the page's requests in the console, and compares the resulting files with the recipes.
func TestForms(t *testing.T) {
	done := &sync.Map{}
	t.Cleanup(func() {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		all, count := regexp.MustCompile(`(?m)^## \d+\. `).FindAll(text, -1), 0
		for i := range all {
			if _, ok := done.Load(i + 1); ok {
				count++
			} else {
				t.Logf("request %d has no form", i+1)
			}
		}
		if t.Logf("%d of %d requests have a form", count, len(all)); count < formsMin {
			t.Errorf("want at least %d", formsMin)
		}
	})
	parts := map[string]func(*forms){"zendesk-jira": helpDeskForms, "jira-zendesk": receivingForms, "jira-jira": planningForms, "servicenow-jira": serviceNowForms}
	forPairs(t, func(s *setup) {
		_, pair, _ := strings.Cut(s.Name(), "/")
		parts[pair](&forms{setup: s, done: done})
	}, "zendesk-jira", "jira-zendesk", "jira-jira", "servicenow-jira")
}

func (f *forms) open() {
	f.start()
	f.left, f.right = f.acme.signIn(), f.globex.signIn()
}

func helpDeskForms(f *forms) {
	f.open()
	desk, team := f.left, f.right
	key, copied := f.share("Printer jams")
	f.request(2, func() { // the default, which the table shows
		desk.await("Attachments Both ways Attachments", true)
		if desk.rules("Notes"); !hasAttr(desk.control(desk.switchLabel("notes/links"), "input"), "checked") {
			f.Error("the other side's number is not shown")
		}
	})
	f.request(3, func() { team.edit("Status").pick("In progress", "In Review").save("Save") },
		f.inBinding(f.globex, "statuses"))
	f.request(3, func() {
		desk.edit("Status").follow("Add a value").pick("Value in", "pending").save("Propose to globex")
		f.accept("On Hold")
		f.acme.edit(key, fields{"status": "pending"})
		f.globex.await("Printer jams", hasField("status", "On Hold"))
	}, f.extra("waiting"))
	f.request(4, func() {
		local := attrOf(desk.find(desk.sync().follow("Add a field").control("Field in", "select"), "option", "Order number"), "value")
		f.acme.set(key, local, value.Text("4711"))
		f.addField("Order number", "External ID")
		f.globex.awaitValue(copied, externalID, value.Text("4711"))
	}, f.inPact("later-pact"), f.inBinding(f.globex, "later-binding"))
	f.request(5, func() {
		f.addField("Type", "Issue type")
		f.acme.write(connectors.Write{Kind: connectors.WriteCreate, Fields: locals{
			"subject": value.Text("Toner leaks"), "description": value.Text("Tray 2"), "type": value.Text("problem"),
		}})
		f.globex.awaitValue(f.globex.await("Toner leaks").Key, "issuetype", value.Text("Bug"))
	}, f.extra("type"))
	f.request(16, func() {
		desk.edit("Title").save("Propose: " + mapping.KeyLabel("numbered"))
		f.accept()
		f.globex.await("] Printer jams")
	}, f.inPact("numbered-title-pact"), f.inBinding(f.acme, "numbered-title"))
	f.request(11, func() { desk.edit("Comments").check(mapping.KeyLabel("send_internal")).save("Save") }, f.inBinding(f.acme, "send-notes"))
	f.request(12, func() { desk.edit("Comments").pick(mapping.KeyLabel("receive_as"), "Public").save("Save") }, f.inBinding(f.acme, "receive-replies"))
	f.request(22, func() {
		desk.rules("Notes").pick("Add a note", "Status").pick("Note 1: new value", "becomes Done").save("Review changes")
	}, f.inBinding(f.acme, "note-on-change"))
	f.request(1, func() {
		desk.rules("Share").pick("Add a condition", "Tags").enter("Condition 1: value", "escalate").save("Review changes")
	}, f.inBinding(f.acme, "share-by-tag"))
	f.request(24, func() {
		if desk.rules("Share"); !hasAttr(desk.control(desk.switchLabel("notes/commands"), "input"), "checked") {
			f.Error("commands are off")
		}
		desk.rules("Receive").check("Create no records").save("Review changes")
	}, f.inBinding(f.acme, "escalate-by-label"))
	f.request(21, func() {
		desk.rules("Share")
		desk.check(desk.switchLabel("manual")).save("Review changes")
	}, f.inBinding(f.acme, "on-request"))
}

// receivingForms has the requests about what Jira receives, and those of Zendesk as the receiver.
func receivingForms(f *forms) {
	f.open()
	team, desk := f.left, f.right
	f.request(10, func() { team.edit("Description").pick("Direction", "Only to Jira").save("Save") }, f.inBinding(f.acme, "one-way-field"))
	f.request(13, func() { team.edit("Comments").enter(mapping.KeyLabel("skip_tag"), "#private").save("Save") }, f.inBinding(f.acme, "filter-comments"))
	f.request(14, func() { team.edit("Assignee").enter("Fallback user", "partner-desk@globex.example").save("Save") }, f.inBinding(f.acme, "fallback"))
	f.request(30, func() { team.edit("Comments").check("Keep mentions live").save("Save") }, f.inBinding(f.acme, "mentions"))
	if shown := textOf(team.edit("Comments").page) + textOf(desk.edit("Comments").page); strings.Count(shown, "Keep mentions live") != 1 ||
		strings.Contains(shown, "as their authors in Jira") {
		f.Errorf("a system is offered what it cannot do: %s", shown)
	}
	f.request(29, func() {
		desk.edit("Comments").save("Propose: " + mapping.KeyLabel("as_author"))
		team.await("Review the change", true).follow("Review the change").save("Accept the change")
	}, f.inPact("author-pact"), f.inBinding(f.globex, "author-binding"))
	f.request(9, func() {
		team.rules("Receive").pick("Add a condition", "Priority").pick("Condition 1: value", "High").save("Review changes")
	}, f.inBinding(f.acme, "accept"))
	f.request(9, func() { desk.rules("Receive").check("Create no records").save("Review changes") }, f.inBinding(f.globex, "create-none"))
	f.request(18, func() {
		routes := team.rules("Routes")
		for option := range routes.control("Project", "select").ChildNodes() {
			if attrOf(option, "value") == jirasim.StrictProject {
				routes.pick("Project", textOf(option)).save("Review changes")
			}
		}
		team.await("The same goes for project "+jirasim.StrictProject, true)
	}, f.inBinding(f.acme, "more-projects"))
	f.request(19, func() {
		team.rules("Routes").pick("Route 1: Add a condition", "Priority").pick("Route 1: Condition 1: value", "High").save("Review changes")
	}, f.inBinding(f.acme, "route"))
	schedule := wish{recipe: f.text("schedule", nil), path: []string{"connections", "jira"}, read: func() string {
		text, err := os.ReadFile(filepath.Join(f.acme.Agent.Dir, "agent.yaml"))
		f.must(err)
		return string(text)
	}}
	f.request(20, func() {
		team.load("/syncs/ticket/settings", nil).follow("Schedule of").pick("Sync", "Once a day").pick("At", "2:00").pick("Days", "from Monday to Friday").enter("Time zone", "Europe/Berlin").save("Save")
	}, schedule)
}

func planningForms(f *forms) {
	for _, c := range []*site{f.acme, f.globex} {
		c.useJira(func(j *jirasim.Site) { j.InstallApps() })
	}
	f.open()
	both := func(recipe string, replace ...string) []wish {
		return []wish{f.inBinding(f.acme, recipe, replace...), f.inBinding(f.globex, recipe, replace...)}
	}
	addCreating := func(local, field string) {
		f.addField(local, local)
		for _, k := range []*console{f.left, f.right} {
			k.edit(field).check("Create missing items").save("Save")
		}
	}
	f.request(6, func() { f.addField("relates to", "relates to") }, f.extra("links"), f.bindingHas(f.globex, "fields: {links: link_relates_to}"))
	f.request(7, func() { f.addField("Worklogs", "Worklogs") }, append(both("worklogs-binding"), f.inPact("worklogs-pact"))...)
	f.request(8, func() {
		f.addField("Issue type", "Issue type")
		f.addField("Parent", "Parent")
	}, f.extra("type"), f.extra("parent"), f.bindingHas(f.globex, "fields: {parent: parent, type: {map: {epic: Epic, subtask: Subtask}}}"))
	f.request(25, func() {
		addCreating("Fix versions", "Fix versions")
		addCreating("Components", "Components")
	}, append(both("versions", "versions:", "fix_versions:"), f.inPact("versions-pact", "versions:", "fix_versions:"))...)
	f.request(26, func() { addCreating("Sprint", "Sprint") }, append(both("sprint"), f.inPact("sprint-pact"))...)
	f.request(27, func() {
		f.right.rules("Receive")
		f.right.pick(f.right.labelOf("new-value"), "Category").pick("Category", "Hardware > Printer").save("Review changes")
	}, f.inBinding(f.globex, "cascade-constant"))
	f.request(27, func() {
		f.right.rules("Receive").pick("Category", "Not set").save("Review changes")
		f.addField("Category", "Category")
		key, copied := f.share("Printer jams")
		f.acme.set(key, jirasim.CascadeField, value.Text("Hardware > Printer"))
		f.globex.awaitValue(copied, jirasim.CascadeField, value.Text("Hardware > Printer"))
	}, both("cascade-binding")...) // the pact lists the options, so that the partner can map them
}

func serviceNowForms(f *forms) {
	f.acme.Scope = map[string]string{"table": "sc_req_item"}
	f.open()
	snow, jira := f.left, f.right
	freeExternalID := func(field string) { jira.edit(field).pick("Field in", "Not synced").save("Save") }
	f.request(1, func() {
		snow.rules("Share").pick("Add a condition", "Assignment group").pick("Condition 1: comparison", "is not").pick("Condition 1: value", "Database").save("Review changes")
	}, f.inBinding(f.acme, "share-by-group"))
	f.request(15, func() {
		snow.edit("Status").pick("When it becomes", "Done").pick("Also set", "Close notes").enter("To", "Fixed by Globex.").save("Save")
		jira.edit("Status").pick("When it becomes", "Done").pick("Also set", "Transition comment").enter("To", "Resolved by Acme.").press("Add constant").save("Save")
	}, f.inBinding(f.acme, "close-notes"), f.inBinding(f.globex, "transition-comment"))
	f.request(17, func() { f.addField("SLA for resolution", "External ID") },
		f.inPact("sla-pact", "sla:", "sla_for_resolution:"), f.inBinding(f.acme, "sla-sender", "sla:", "sla_for_resolution:"), f.inBinding(f.globex, "sla-receiver", "sla:", "sla_for_resolution:"))
	freeExternalID("Sla for resolution")
	f.request(28, func() { f.addField("Which model?", "External ID") },
		f.inPact("variable-pact", "model:", "which_model:"), f.inBinding(f.acme, "variable-servicenow", " model:", " which_model:"), f.inBinding(f.globex, "variable-jira", "model:", "which_model:"))
	freeExternalID("Which model")
	names := []string{"team:", "assignment_group:", "mailbox:", "assignment_group_email:", "assignment_group.name", "assignment_group"} // a reference is its name
	f.request(23, func() {
		f.addField("Assignment group", "External ID")
		snow.sync().follow("Add a field").pick("Field in", "Assignment group")
		snow.enter(snow.labelOf("path.0"), "email").save("Propose to globex")
		f.accept("Root Cause")
	}, f.inPact("related-pact", names...), f.inBinding(f.acme, "related-servicenow", names...), f.inBinding(f.globex, "related-jira", names...))
}
