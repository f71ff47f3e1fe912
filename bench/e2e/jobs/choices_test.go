package jobs

import (
	"io/fs"
	"net/url"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// wantChoicesKept shows the preview of a second step. The step must look the same after Back, and after a restart and Back.
func wantChoicesKept(u *user, step *page) (previewPage *page) {
	u.t.Helper()
	want := choicesOf(step)
	previewPage = preview(step)
	for _, when := range []string{"Back", "a restart"} {
		if when != "Back" {
			u.restart()
		}
		back := u.open(previewPage.url.RequestURI()).follow("Back")
		if got := choicesOf(back); !reflect.DeepEqual(got, want) {
			u.t.Fatalf("after %s, the choices are\n%v, want\n%v", when, got, want)
		}
		previewPage = preview(back)
	}
	return previewPage
}

func choicesOf(p *page) url.Values {
	values := p.values(p.root)
	for name := range values {
		if slices.Sort(values[name]); strings.Join(values[name], "") == "" {
			delete(values, name)
		}
	}
	return values
}

// leaveOut takes a field out of the sync in its preview.
func leaveOut(p *page, field string) *page {
	p.t.Helper()
	for n := range p.root.Descendants() {
		if n.Data == "button" && valueOf(n, "value") == "none" && p.values(n.Parent).Get("field") == field {
			return p.pressButton(n)
		}
	}
	p.fail("%s cannot be left out", field)
	return nil
}

func TestChoicesForAPartnerAreKept(t *testing.T) {
	u := newUser(t)
	step := u.begin("partner", u.connect("zendesk", "desk")).set("partner", "globex").set("template", "customer")
	wantChoicesKept(u, step).want("Start and invite")
}

func TestTablesAndLeftOutColumnsAreKept(t *testing.T) {
	u := newUser(t)
	source, target := u.connect("sqlite", "source"), u.connect("sqlite", "target")
	source.system.(*database).exec(notesTable, "CREATE TABLE secrets (code text PRIMARY KEY)",
		"INSERT INTO notes VALUES ('n1', 'A note', 'very-high')", "INSERT INTO secrets VALUES ('hidden')")
	p := wantChoicesKept(u, u.begin("databases", source, target).set("a.table", "notes").set("template", "copy"))
	p = leaveOut(p, "salary")
	start(preview(p.follow("Back").set("template", "mirror")))
	u.await(target, rows, "n1")
	if got := target.contents(rows); strings.Contains(got, "very-high") || strings.Contains(got, "hidden") {
		t.Errorf("the copy has %s", got)
	}
	target.add(rows, "from-target")
	u.await(source, rows, "from-target")
	rig.Must(t, u.agent.CheckInbox())
}

// files returns the files of an agent that a setup may leave behind.
func files(t *testing.T, agent *rig.Server) (names []string) {
	t.Helper()
	rig.Must(t, filepath.WalkDir(agent.Dir, func(path string, d fs.DirEntry, err error) error {
		if dir := filepath.Base(filepath.Dir(path)); err == nil && !d.IsDir() && slices.Contains([]string{"bindings", "setups", "pacts", "terms"}, dir) {
			names = append(names, path)
		}
		return nil // the stores remove files meanwhile
	}))
	return names
}

func TestAbandonedSetupLeavesNoTrace(t *testing.T) {
	u := newUser(t)
	jira, boards := u.connect("jira", "jira"), u.connect("azuredevops", "boards")
	before := files(t, u.agent)
	p := preview(u.begin("trackers", jira, boards))
	name := p.url.Query().Get("sync")
	if status := u.agent.Entente("status"); strings.Contains(status, name) {
		t.Errorf("the status shows the setup as a sync:\n%s", status)
	}
	rig.Must(t, u.agent.CheckInbox("--all"))
	p.press("Discard").want("Discarded")
	if after := files(t, u.agent); !slices.Equal(after, before) {
		t.Errorf("the files are %v, want %v", after, before)
	}
	if text := u.agent.Entente("sync", "list"); strings.Contains(text, name) {
		t.Errorf("the setup is still listed:\n%s", text)
	}
	if p = preview(u.begin("trackers", jira, boards)); p.url.Query().Get("sync") != name {
		p.fail("the next setup is not named %s", name)
	}
	start(p)
	jira.add(tickets, "after the start")
	u.await(boards, tickets, "after the start")
}
