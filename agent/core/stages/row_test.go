package stages_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// columns is sameNames without the counter and the entries.
type columns struct{ sameNames }

func (columns) Fields() []crdt.Field                { return []crdt.Field{"consent", "title"} }
func (columns) Collections() []model.CollectionRule { return nil }

// loggedRow makes the record a row of a table with a log.
func loggedRow(s *facts) {
	c := &s.Sys.Capabilities
	c.Table, c.Log, c.UniqueRevisions = true, true, true
	s.Sys.Binding, s.Entries = columns{}, plan.EntryFacts{}
}

func TestRowEndsAtCaptureOnlyIfNothingIsLeft(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*facts)
		ends   bool
	}{
		"unchanged":         {func(*facts) {}, true},
		"edited":            {edited("title", value.Text("scanner")), true},
		"held edit":         {edited("title", value.Text("bad")), false},
		"outdated":          {received("title", value.Text("scanner")), false},
		"deleted elsewhere": {received(crdt.FieldLifecycle, crdt.Lifecycle{Deleted: true}.Value()), false},
		"in conflict":       {func(s *facts) { s.Conflicts = make([]crdt.Register, 1) }, false},
		"watched":           {func(s *facts) { s.record(s.ID).Holds.Watched = true }, false},
		"split writes":      {func(s *facts) { s.Shadow.SplitWrites = true }, false},
	} {
		p := syncedRecord(given{loggedRow, tc.change})
		var confirmed stages.Confirmed
		var captured stages.Captured
		var advanced *shadow.Record
		_, _, err := p.Plan(func() {
			confirmed = stages.Confirm(&stages.ConfirmInput{Planners: p.planners(&stages.Confirmed{})})
			captured = stages.Capture(&stages.CaptureInput{Planners: p.planners(&confirmed), Confirmed: &confirmed})
			advanced = p.Shadow
		})
		if err != nil || captured.Continues == tc.ends {
			t.Errorf("%s: continues: %t, error %v; want the read to end: %t", name, captured.Continues, err, tc.ends)
		}
		if !tc.ends {
			continue
		}
		p.Shadow = advanced // as the store has it after Capture
		actions, _, err := p.Plan(func() {
			planners := p.planners(&confirmed)
			writable := stages.Resolve(&stages.ResolveInput{Planners: planners, Confirmed: &confirmed, Captured: &captured})
			stages.Write(&stages.WriteInput{Planners: planners, Confirmed: &confirmed, Captured: &captured, Writable: writable})
		})
		if err != nil || len(actions) > 0 {
			t.Errorf("%s: the later stages would do %+v, error %v", name, actions, err)
		}
	}
}
