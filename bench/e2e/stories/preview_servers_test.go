//go:build servers

package stories

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func TestPreviewFromGiteaToRedmine(t *testing.T) {
	s, first, second := newStory(t, ""), newGitea(t), newRedmine(t)
	crash := s.open(first, "The parser crashes on an empty file",
		"Calling `Parse` with an **empty** file ends in a panic, see [the log](https://ci.example/7).\n\n- on Linux\n- on Windows")
	first.setLabel(crash.keys[first], "bug", true)
	first.system.post(crash.keys[first], message{text: "The debugger stops *here*:", files: []file{picture("stack-trace.png")}})
	first.edit(crash.keys[first], "status", first.Resolve)
	s.startHub("acme", first, second)
	w := s.setUp(first.API, &adminv1.SyncChange{Builtin: "ticket"}, first.side("mirror"), second.side("mirror"))
	p := w.preview(0)
	w.checkOffers(p)
	if lists.ContainsBy(p.Rows, (*adminv1.PreviewRow).GetField, "labels") || !strings.Contains(strings.Join(p.UnsyncedFields, ","), "Labels") {
		t.Error("want the labels among the fields that do not sync")
	}

	// Redmine has a field Labels, but cannot update it without overwriting a user's edit.
	draft, err := w.api.EditDraft(t.Context(), &adminv1.EditDraftRequest{System: p.Copy.System})
	rig.Must(t, err)
	if labels := lists.FindBy(draft.Rules, (*adminv1.FieldRule).GetField, "labels"); labels.Suggestion != "" {
		t.Errorf("the editor suggests %s for the labels", labels.Suggestion)
	}

	w.start()
	w.wantTicket(p, second, values{"priority": "Normal"})
}

func TestPreviewOfAnEvent(t *testing.T) {
	s, agent := newStory(t, ""), rig.Up(t, binary, "--site", "acme")
	s.agents.APIs = append(s.agents.APIs, agent.API())
	office, workshop := caldavtest.Radicale(t).NewCalendar("office"), caldavtest.Xandikos(t).NewCalendar("workshop")
	office.Put("planning.ics", meeting("planning", "Weekly planning", "20270111T0900", "20270111T1000", "RRULE:FREQ=WEEKLY", "LOCATION:Room 1", "DESCRIPTION:Bring the figures."))
	var sides []*adminv1.SetupSide
	for i, c := range []*caldavtest.Calendar{office, workshop} {
		name, secret := []string{"office", "workshop"}[i], filepath.Join(t.TempDir(), "password")
		rig.WriteFile(t, secret, c.Password)
		agent.Entente("sync", "connect", name, "--connector", "caldav", "--url", c.URL, "--username", c.Username, "--secret-file", secret)
		sides = append(sides, &adminv1.SetupSide{Connection: name, Scope: map[string]string{"": name}})
	}
	w := s.setUp(agent.API(), &adminv1.SyncChange{Builtin: "event"}, sides...)
	p := w.preview(0)
	w.checkOffers(p)
	w.start()
	w.settle()
	entries := slices.Collect(maps.Values(workshop.Entries()))
	if len(entries) != 1 {
		t.Fatalf("the workshop has %d events, want the copy", len(entries))
	}
	_, event, _ := strings.Cut(entries[0], "BEGIN:VEVENT\n")
	event, _, _ = strings.Cut(event, "\nEND:VEVENT")
	arrived := map[string]string{}
	for line := range strings.SplitSeq(event, "\n") {
		property, text, _ := strings.Cut(line, ":")
		arrived[cmp.Or(map[string]string{"SUMMARY": "title"}[property], strings.ToLower(property))] = text
	}
	promised := copyIn(t, p)
	if promised["schedule"] == "2027-01-11 09:00 to 10:00 Europe/Berlin, repeats" {
		delete(promised, "schedule")
		maps.Copy(promised, values{"dtstart;tzid=europe/berlin": "20270111T090000", "dtend;tzid=europe/berlin": "20270111T100000", "rrule": "FREQ=WEEKLY"})
	}
	// No calendar shows these.
	maps.DeleteFunc(arrived, func(name, _ string) bool { return name == "dtstamp" || name == "last-modified" })
	wantSame(t, promised, arrived)
}
