package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
)

// Until the hub has an edit, its system is the only place besides this store that keeps
// it. So no version that has not seen the edit is written over it before the hub's verdict.

// awaits reports whether the version r must not be written yet. Where a policy may speak
// for the edit, the feed must have shown the verdict, too.
func (s *step) awaits(v *view, f crdt.Field, r *crdt.Register) (bool, error) {
	edit, claimed, err := s.atStake(v, f, r)
	if err != nil || edit.IsZero() {
		return false, err
	}
	e, waits, err := outbox.Find(s.tx, v.pact.Name, edit)
	switch {
	case err != nil || !waits:
		return false, err
	case !e.Acked:
		return true, outbox.MarkAwaited(s.tx, e)
	}
	rivals, err := s.rivals(v, &e.Op, &r.Op)
	if err != nil {
		return false, err
	}
	feed, err := inbox.GetFeed(s.tx, v.pact.Name)
	return (claimed || rivals) && e.Offset > feed.Offset, err
}

// atStake returns the own op that writing r would go over, zero for none: the field's
// claim, or else what it shows, if that stands in the outbox and r does not rest on it.
func (s *step) atStake(v *view, f crdt.Field, r *crdt.Register) (edit crdt.OpID, claimed bool, err error) {
	if field, ok := v.pact.Field(f); ok && !byTime(field) {
		c, err := s.claim(v.system, v.sh.ID, f)
		if err != nil || c.Op == r.Op.ID() {
			return edit, false, err
		}
		return c.Op, true, nil
	}
	ops, err := s.waitingOf(v.key(""))
	shown, seen := v.sh.Fields[f].Version.ID, r.Op.Base.Pred
	for i := range slices.Backward(ops) {
		switch ops[i].ID() {
		case seen: // systems of one agent follow each other without a hub
			seen = ops[i].Base.Pred
		case shown:
			return shown, false, err
		}
	}
	return edit, false, err
}

// judged lets go on what waited for an op that was answered, or leaves the outbox.
func (s *step) judged(e *outbox.Entry) error {
	if !e.Awaited {
		return nil
	}
	return s.lookAgain(e.Op.Key)
}
