package conflicts

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
)

// Until the hub has a local edit, the system holds its only copy outside this store. So a
// concurrent version must not overwrite the edit before the hub has acknowledged it.

// AwaitHubDecision reports whether writing the version r must wait for the hub, and marks the
// awaited op so that its acknowledgment triggers a read. If a conflict policy may defend the edit,
// the feed must also have delivered the outcome.
func AwaitHubDecision(t *txn.Txn, rc *record.Context, f crdt.Field, r *crdt.Register) (bool, error) {
	edit, defended, err := editAtRisk(t, rc, f, r)
	if err != nil || edit.IsZero() {
		return false, err
	}
	e, waits, err := outbox.Find(t.Tx, rc.Pact.Name, edit)
	switch {
	case err != nil || !waits:
		return false, err
	case !e.Acked:
		return true, outbox.MarkAwaited(t.Tx, e)
	}
	concurrent, err := isConcurrentCreate(t, rc, &e.Op, &r.Op)
	if err != nil {
		return false, err
	}
	feed, err := inbox.GetFeed(t.Tx, rc.Pact.Name)
	return (defended || concurrent) && e.Offset > feed.Offset, err
}

// editAtRisk returns the local op that writing r would overwrite, or zero. That is the field's
// defended edit, or else the shadow's version if it is in the outbox and r is not based on it.
func editAtRisk(t *txn.Txn, rc *record.Context, f crdt.Field, r *crdt.Register) (edit crdt.OpID, defended bool, err error) {
	if field, ok := rc.Pact.Field(f); ok && !newestWins(field) {
		c, err := loadDefendedEdit(t, rc.System, rc.Shadow.ID, f)
		if err != nil || c.Op == r.Op.ID() {
			return edit, false, err
		}
		return c.Op, true, nil
	}
	ops, err := t.PendingOpsOf(rc.Key(""))
	observed, seen := rc.Shadow.Fields[f].Version.ID, r.Op.Base.Pred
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

// WakeAwaitingRecord enqueues the record that waited for an op to be acknowledged or dropped.
func WakeAwaitingRecord(t *txn.Txn, e *outbox.Entry) error {
	if !e.Awaited {
		return nil
	}
	return queue.EnqueueInAllSystems(t, e.Op.Key)
}
