package stages_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

func TestIdentifyReturnsTheSharedRecord(t *testing.T) {
	own, other := syncedRecord(nil).ID, crdt.RecordID{1}
	created := func(s *facts) {
		s.record(other)
		s.Rec.CreatedBy.Self, s.Rec.Correlation = true, s.Correlation(s.Pact, other)
		s.Local.OwnCreates.Open = []*plan.Intent{{Kind: connectors.WriteCreate, State: plan.IntentInDoubt, Record: other}}
	}
	moved := func(busy bool) func(*facts) {
		return func(s *facts) {
			s.record(other)
			s.Local.Moves = []plan.Move{{Peer: "archive", Shadow: &shadow.Record{ID: other, Key: s.Rec.Key}, Absent: true, Busy: busy}}
		}
	}
	linkedBefore := func(s *facts) {
		s.record(other)
		s.Local.Former, s.Local.FormerCertain = other, true
	}
	for _, row := range []struct {
		name   string
		change func(*facts)
		want   crdt.RecordID
	}{
		{"a new record", func(*facts) {}, own},
		{"a record that does not match", edited("title", text("other")), crdt.RecordID{}},
		{"the result of the agent's create", created, other},
		{"a ticket that has moved here", moved(false), other},
		{"a ticket whose link cannot move yet", moved(true), crdt.RecordID{}},
		{"a row whose link was lost with the store", linkedBefore, other},
	} {
		s := syncedRecord(given{unshared, row.change})
		var link stages.NewLink
		_, _, err := s.Plan(func() {
			link = stages.Identify(&stages.IdentifyInput{Planners: s.planners(&stages.Confirmed{}), Local: s.Local})
		})
		if link.ID != row.want || err != nil {
			t.Errorf("%s: got the ID %s and %v, want %s", row.name, link.ID, err, row.want)
		}
		if s.ID != own || s.Shadow != nil {
			t.Errorf("%s: Identify has left the ID %s and the shadow %v in the planner", row.name, s.ID, s.Shadow)
		}
	}

	// The waiting ticket has no link, so the action must name the shared record whose entry links are in the way.
	if drop := firstAction[plan.DropLeftovers](t, syncedRecord(given{unshared, moved(true)}), sync); drop.Record != other {
		t.Errorf("the entry links of %s are dropped, want those of %s", drop.Record, other)
	}
}

func TestConfirmReturnsTheViewForLaterStages(t *testing.T) {
	// A person has renamed the ticket and added a label, with the token that the agent uses too.
	s := syncedRecord(given{helpDesk, edited("title", text("scanner")), edited("labels", connectors.SetOf([]string{"red"})), func(s *facts) {
		s.Rec.History = []connectors.Change{{
			ID: "1", Field: "title", Old: text("printer"), New: text("scanner"), At: time.UnixMilli(nowMillis), Actor: connectors.Actor{Self: true},
		}}
	}})
	read, label := s.Rec, crdt.IDKey{}.ElementField("ops", "ticket", "labels", "red")
	var confirmed stages.Confirmed
	if _, _, err := s.Plan(func() { confirmed = stages.Confirm(&stages.ConfirmInput{Planners: s.planners(&stages.Confirmed{})}) }); err != nil {
		t.Fatal(err)
	}

	view := confirmed.View
	if !slices.Contains(view.Sys.Binding.Fields(), label) || view.Rec.Fields[string(label)].AsText() != "red" {
		t.Errorf("the view has no field for the label: %v", view.Sys.Binding.Fields())
	}
	if view.Rec.History[0].Actor.Self {
		t.Error("the view attributes the person's edit to the agent")
	}
	if s.Rec != read || !read.History[0].Actor.Self || slices.Contains(s.Sys.Binding.Fields(), label) {
		t.Error("Confirm has left its view in the planner")
	}
}
