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

// UndecidedEdit returns the local edit for which a write of the version r must wait, or nil. If the
// field's conflict policy may still make that edit win (see defendedEdit), the wait lasts until the
// feed has delivered the outcome.
func UndecidedEdit(t *txn.Txn, rc *record.Context, f crdt.Field, r *crdt.Register) (*outbox.Entry, error) {
	if t.IsUnsubscribe(r) {
		return nil, nil // no edit that has not seen it can win
	}
	edit, defended, err := editAtRisk(t, rc, f, r)
	if err != nil || edit.IsZero() {
		return nil, err
	}
	e, found, err := outbox.Find(t.Tx, rc.Pact.Name, edit)
	if err != nil || !found {
		return nil, err
	}
	if !e.Acked {
		return &e, nil
	}
	concurrent, err := isConcurrentCreate(t, rc, &e.Op, &r.Op)
	if err != nil {
		return nil, err
	}
	feed, err := inbox.GetFeed(t.Tx, rc.Pact.Name)
	if err != nil {
		return nil, err
	}
	if (defended || concurrent) && e.Offset > feed.Offset {
		return &e, nil
	}
	return nil, nil
}

// AwaitHub marks an undecided edit, so that its record is read when the hub acknowledges it, or, if
// that has happened, when the feed has covered it. The feed need not contain the record again: the
// acknowledgment of a repeated op has the hub's current offset.
func AwaitHub(t *txn.Txn, e *outbox.Entry) error {
	o, err := t.Outbox(e.Op.Key.Pact)
	if err != nil {
		return err
	}
	return o.MarkAwaited(e.Position)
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
	pending, err := t.PendingEntriesOf(rc.Key(""))
	observed, seen := rc.Shadow.Fields.Get(f).Version.ID, r.Op.Base.Pred
	for _, e := range slices.Backward(pending) {
		switch e.Op.ID() {
		case seen: // systems of one agent sync with each other without the hub
			seen = e.Op.Base.Pred
		case observed:
			return observed, false, err
		}
	}
	return edit, false, err
}

// WakeAwaitingRecord enqueues the record that waited for an op to be acknowledged, covered or dropped.
func WakeAwaitingRecord(t *txn.Txn, e *outbox.Entry) error {
	if !e.Awaited {
		return nil
	}
	return queue.EnqueueInAllSystems(t, e.Op.Key)
}
