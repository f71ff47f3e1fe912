package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
)

// Until the hub has a local edit, the system holds its only copy outside this store. So a
// concurrent version must not overwrite the edit before the hub has acknowledged it.

// awaitHubDecision reports whether writing the version r must wait for the hub, and marks the
// awaited op so that its acknowledgment triggers a read. If a conflict policy may defend the edit,
// the feed must also have delivered the outcome.
func (t *step) awaitHubDecision(rc *recordCtx, f crdt.Field, r *crdt.Register) (bool, error) {
	edit, defended, err := t.editAtRisk(rc, f, r)
	if err != nil || edit.IsZero() {
		return false, err
	}
	e, waits, err := outbox.Find(t.tx, rc.pact.Name, edit)
	switch {
	case err != nil || !waits:
		return false, err
	case !e.Acked:
		return true, outbox.MarkAwaited(t.tx, e)
	}
	concurrent, err := t.isConcurrentCreate(rc, &e.Op, &r.Op)
	if err != nil {
		return false, err
	}
	feed, err := inbox.GetFeed(t.tx, rc.pact.Name)
	return (defended || concurrent) && e.Offset > feed.Offset, err
}

// editAtRisk returns the local op that writing r would overwrite, or zero. That is the field's
// defended edit, or else the shadow's version if it is in the outbox and r is not based on it.
func (t *step) editAtRisk(rc *recordCtx, f crdt.Field, r *crdt.Register) (edit crdt.OpID, defended bool, err error) {
	if field, ok := rc.pact.Field(f); ok && !newestWins(field) {
		c, err := t.loadDefendedEdit(rc.system, rc.shadow.ID, f)
		if err != nil || c.Op == r.Op.ID() {
			return edit, false, err
		}
		return c.Op, true, nil
	}
	ops, err := t.pendingOpsOf(rc.key(""))
	observed, seen := rc.shadow.Fields[f].Version.ID, r.Op.Base.Pred
	for i := range slices.Backward(ops) {
		switch ops[i].ID() {
		case seen: // systems of one agent sync with each other without the hub
			seen = ops[i].Base.Pred
		case observed:
			return observed, false, err
		}
	}
	return edit, false, err
}

// wakeAwaitingRecord enqueues the record that waited for an op to be acknowledged or dropped.
func (t *step) wakeAwaitingRecord(e *outbox.Entry) error {
	if !e.Awaited {
		return nil
	}
	return t.enqueueInAllSystems(e.Op.Key)
}
