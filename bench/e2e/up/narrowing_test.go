//go:build servers

package up_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestSetupRefusesAPlaceThatDoesNotExist(t *testing.T) {
	t.Parallel()
	for name, place := range map[string]string{
		"azuredevops": "Fabrikan", "github": "acme/missing", "hubspot": "Suport", "jira": "NOPE", "jsm": "NOPE", "mailchimp": "Newsleter",
		"salesforce": "Caes", "servicedeskplus": "Suport", "servicenow": "incidnet", "slack": "C0000MISSING", "zendesk": "Suport",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := start(t, rig.Binary(t), rig.Dir(t))
			day.Simulate(t, name, false).ConnectTo(t, in.Server)
			other, kind := "linear", "ticket"
			if name == "mailchimp" {
				other, kind = "stripe", "contact"
			}
			c := day.Simulate(t, other, false)
			c.ConnectTo(t, in.Server)
			for _, value := range c.Scope {
				other += ":" + value
			}
			out, err := in.Try("sync", "create", other, name+":"+place, "--kind", kind, "--template", "copy")
			if t.Log(out); err == nil || strings.Contains(out, "invalid configuration") {
				t.Errorf("the setup does not refuse %s: %v", place, err)
			}
		})
	}
}

func TestSetupCountsTheRecords(t *testing.T) {
	t.Parallel()
	in := start(t, rig.Binary(t), rig.Dir(t))
	jira, zendesk := day.Simulate(t, "jira", false), day.Simulate(t, "zendesk", false)
	jira.Sim.Use(func(tracker simkit.Tracker) {
		for i := range 240 {
			fields := map[string]string{"title": fmt.Sprint("Issue ", i), "labels": "public"}
			if i < 28 {
				fields["labels"] = "internal"
			}
			_, err := tracker.Create(fields)
			must(t, err)
		}
	})
	jira.ConnectTo(t, in.Server)
	zendesk.ConnectTo(t, in.Server)
	out := in.Entente("sync", "create", "jira:"+jira.Scope["project"], "zendesk", "--template", "mirror", "--label", "public")
	wantText(t, out, "Syncs 212 of the 240 issues of ", "28 ", "label public.", "Zendesk has no tickets yet.")
}

func TestSetupAsksWhichRecordsTwoCRMsShouldSync(t *testing.T) {
	t.Parallel()
	in := start(t, rig.Binary(t), rig.Dir(t))
	day.Simulate(t, "hubspot", false).ConnectTo(t, in.Server)
	day.Simulate(t, "salesforce", false).ConnectTo(t, in.Server)
	in.wantFailure("Choose with --kind", "sync", "create", "hubspot", "salesforce", "--existing", "copy")
	in.wantNoSyncs()
}

func TestSetupCountsTheChildrenThatFollow(t *testing.T) {
	t.Parallel()
	in := start(t, rig.Binary(t), rig.Dir(t))
	jira, github := day.Simulate(t, "jira", false), day.Simulate(t, "github", false)
	jira.Sim.Use(func(tracker simkit.Tracker) {
		for _, label := range []string{"shared", "internal"} {
			fields := map[string]string{"labels": label}
			for _, name := range []string{"Epic", "Story", "Subtask"} {
				fields["title"], fields["type"] = name, name
				key, err := tracker.Create(fields)
				must(t, err)
				fields = map[string]string{"parent": string(key)}
			}
		}
	})
	jira.ConnectTo(t, in.Server)
	github.ConnectTo(t, in.Server)
	out := in.Entente("sync", "create", "jira:"+jira.Scope["project"], "github:"+github.Scope["repository"], "--label", "shared", "--children", "--existing", "copy")
	wantText(t, out, "Syncs 3 of the 6 issues of ")
	rig.Until(t, "the epic with its children", func() bool { return len(github.Sim.Tickets()) == 3 })
}

func TestChildrenFollowInARunningSync(t *testing.T) {
	t.Parallel()
	in := start(t, rig.Binary(t), rig.Dir(t))
	jira, github := day.Simulate(t, "jira", false), day.Simulate(t, "github", false)
	jira.Sim.Use(func(tracker simkit.Tracker) {
		epic, err := tracker.Create(map[string]string{"title": "Epic", "type": "Epic", "labels": "shared"})
		must(t, err)
		_, err = tracker.Create(map[string]string{"title": "Story", "type": "Story", "parent": string(epic)})
		must(t, err)
	})
	jira.ConnectTo(t, in.Server)
	github.ConnectTo(t, in.Server)
	in.Entente("sync", "create", "jira:"+jira.Scope["project"], "github:"+github.Scope["repository"],
		"--template", "copy", "--label", "shared", "--existing", "copy", "--name", "epics")
	rig.Until(t, "the epic", func() bool { return len(github.Sim.Tickets()) == 1 })
	in.Entente("sync", "edit", "epics", "--children", "--yes")
	rig.Until(t, "its story", func() bool { return len(github.Sim.Tickets()) == 2 })
}

func TestSetupListsTheChannels(t *testing.T) {
	t.Parallel()
	in := start(t, rig.Binary(t), rig.Dir(t))
	day.Simulate(t, "hubspot", false).ConnectTo(t, in.Server)
	day.Simulate(t, "slack", false).ConnectTo(t, in.Server)
	for _, chat := range []string{"slack", "slack:#leads"} {
		out, _ := in.Try("sync", "create", "hubspot", chat, "--kind", "contact")
		wantText(t, out, "#tickets")
	}
}
