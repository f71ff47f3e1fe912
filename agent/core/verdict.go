package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
)

// Until the hub has an edit, its system is the only place besides this store that keeps
// it. So no version that has not seen the edit is written over it before the hub's verdict.

// awaitHubDecision reports whether the version r must not be written yet. Where a policy may speak
// for the edit, the feed must have shown the verdict, too.
func (s *step) awaitHubDecision(v *recordCtx, f crdt.Field, r *crdt.Register) (bool, error) {
	edit, defended, err := s.editAtRisk(v, f, r)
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
	concurrent, err := s.isConcurrentCreate(v, &e.Op, &r.Op)
	if err != nil {
		return false, err
	}
	feed, err := inbox.GetFeed(s.tx, v.pact.Name)
	return (defended || concurrent) && e.Offset > feed.Offset, err
}

// editAtRisk returns the own op that writing r would go over, zero for none: the field's
// claim, or else what it shows, if that stands in the outbox and r does not rest on it.
func (s *step) editAtRisk(v *recordCtx, f crdt.Field, r *crdt.Register) (edit crdt.OpID, defended bool, err error) {
	if field, ok := v.pact.Field(f); ok && !newestWins(field) {
		c, err := s.loadDefendedEdit(v.system, v.shadow.ID, f)
		if err != nil || c.Op == r.Op.ID() {
			return edit, false, err
		}
		return c.Op, true, nil
	}
	ops, err := s.pendingOpsOf(v.key(""))
	observed, seen := v.shadow.Fields[f].Version.ID, r.Op.Base.Pred
	for i := range slices.Backward(ops) {
		switch ops[i].ID() {
		case seen: // systems of one agent follow each other without a hub
			seen = ops[i].Base.Pred
		case observed:
			return observed, false, err
		}
	}
	return edit, false, err
}

// wakeAwaitingRecord lets go on what waited for an op that was answered, or leaves the outbox.
func (s *step) wakeAwaitingRecord(e *outbox.Entry) error {
	if !e.Awaited {
		return nil
	}
	return s.enqueueInAllSystems(e.Op.Key)
}
