package waits

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file has the ways to add an item to a system's work queue. Most of them end in [EnqueueItem]. An item is queued at most
// once, so a further request merges with the earlier request. An item that is backing off after a failure keeps its due time.
//
// An item is issued while its read is in flight.

// EnqueueNow queues an item as due now, unless it is backing off.
func EnqueueNow(t *txn.Txn, system string, it model.Item) error {
	return EnqueueItem(t, system, it, t.Now, false, model.CauseOther)
}

// EnqueueKey is [EnqueueNow] for a local record.
func EnqueueKey(t *txn.Txn, system string, key connectors.Key) error {
	return EnqueueNow(t, system, model.KeyItem(key))
}

// EnqueueRecord is [EnqueueNow] for a shared record.
func EnqueueRecord(t *txn.Txn, system string, id crdt.RecordID) error {
	return EnqueueNow(t, system, model.RecordItem(id))
}

// EnqueueIfLinked enqueues the local record that a shared record is linked to. It does nothing if the shared record is not
// linked.
func EnqueueIfLinked(t *txn.Txn, system string, id crdt.RecordID) error {
	sh, err := t.LoadShadow(system, id)
	if err != nil || sh == nil {
		return err
	}
	return EnqueueKey(t, system, sh.Key)
}

// enqueueKeyOrRecord enqueues the local record that a shared record is linked to. Without a link, it enqueues the shared record.
func enqueueKeyOrRecord(t *txn.Txn, system string, id crdt.RecordID) error {
	sh, err := t.LoadShadow(system, id)
	if err != nil {
		return err
	}
	if sh == nil {
		return EnqueueRecord(t, system, id)
	}
	return EnqueueKey(t, system, sh.Key)
}

// EnqueueSoon queues an item for after the minimum retry delay. It does not count as an attempt.
func EnqueueSoon(t *txn.Txn, system string, it model.Item) error {
	return EnqueueItem(t, system, it, t.Now+model.MinRetryDelay.Milliseconds(), false, model.CauseOther)
}

// EnqueueItem queues an item for dueMillis. fresh is true for a recently created or changed record, which goes to the front of
// the backlog. cause is the reason for the request.
//
// If the item is already queued, it keeps its due time if it is backing off or due earlier. If its read is in flight, it is read
// again afterwards. Because the item now has several reasons, it loses its Revision, and its Cause becomes CauseOther if the
// causes differ.
func EnqueueItem(t *txn.Txn, system string, it model.Item, dueMillis int64, fresh bool, cause model.WorkCause) error {
	dueMillis = min(dueMillis, latestDueTime(t))
	state, ok, err := LoadWork(t, system, it)
	if err != nil {
		return err
	}
	if mixed := state.Cause != model.CauseOther && state.Cause != cause; ok && (mixed || state.Revision != "") {
		if state.Revision = ""; mixed {
			state.Cause = model.CauseOther
		}
		if err := workRow(system, it).Put(t.Tx, state); err != nil {
			return err
		}
	}
	switch {
	case !ok:
		return put(t, system, it, nil, &WorkState{DueMillis: dueMillis, fresh: fresh, Cause: cause})
	case state.Issued:
		old := state
		state.Requeue = true
		return put(t, system, it, &old, &state)
	case state.Attempts > 0 || state.DueMillis <= dueMillis:
		// An item of the backlog may have to move: to the live lane if its record is linked by now, or to the front if it is
		// fresh.
		mayMove := state.InBacklog && (it.Kind == model.ItemKey || fresh)
		if !mayMove {
			return nil
		}
		// Keep the due time, but store the item again. Its record may have been linked meanwhile, and then leaves the backlog.
		dueMillis = state.DueMillis
	}
	old := state
	state.DueMillis, state.fresh = dueMillis, fresh && state.Attempts == 0
	return put(t, system, it, &old, &state)
}

// EnqueueRevision queues a read of a record, in order to see the given revision. The read is dropped if a read or a write in
// progress returns that revision first, and nothing else has asked for the read. If revision is empty, the record is always
// read. fresh and cause are as for [EnqueueItem].
func EnqueueRevision(t *txn.Txn, system string, key connectors.Key, revision string, fresh bool, cause model.WorkCause) error {
	it := model.KeyItem(key)
	before, queued, err := LoadWork(t, system, it)
	if err != nil {
		return err
	}
	if err := EnqueueItem(t, system, it, t.Now, fresh, cause); err != nil {
		return err
	}
	// needsRead is true if an earlier request still waits for a read. Unless that request was for the same revision, the read
	// must not be dropped, so no revision is stored.
	needsRead := queued && (!before.Issued || before.Requeue)
	if revision == "" || needsRead && before.Revision != revision {
		return nil
	}
	state, _, err := LoadWork(t, system, it)
	if err != nil {
		return err
	}
	state.Revision = revision
	return workRow(system, it).Put(t.Tx, state)
}

// EnqueueNamed enqueues a read of a key that a webhook or an operator named.
func EnqueueNamed(t *txn.Txn, system string, key connectors.Key, revision string, cause model.WorkCause) error {
	if err := WakeMissing(t, system, key); err != nil {
		return err
	}
	return EnqueueRevision(t, system, key, revision, true, cause)
}

// EnqueueInOtherSystems enqueues a record of type p.Record in all its systems except for the system named from, which may be "".
func EnqueueInOtherSystems(t *txn.Txn, from string, p *pact.Pact, record crdt.RecordID) error {
	for _, system := range t.SystemsFor(p.Name, p.Record) {
		if system == from {
			continue
		}
		if err := enqueueKeyOrRecord(t, system, record); err != nil {
			return err
		}
	}
	return nil
}

// EnqueueInAllSystems enqueues a read of a record in every system where it is linked.
func EnqueueInAllSystems(t *txn.Txn, key crdt.Key) error {
	for _, system := range t.SystemsForKey(key) {
		if err := EnqueueIfLinked(t, system, key.Record); err != nil {
			return err
		}
	}
	return nil
}

// EnqueueIfHeld enqueues the shared record of key in the systems that hold it with the given code.
func EnqueueIfHeld(t *txn.Txn, key crdt.Key, code string) error {
	for _, system := range t.SystemsForKey(key) {
		h, _, err := LoadHold(t, system, key.Record, "")
		if err == nil && h.Code == code {
			err = EnqueueRecord(t, system, key.Record)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Wait applies a [plan.Wait], with which a stage asks to process an item again later. If w.Backoff is true, the wait counts as a
// failed attempt.
func Wait(t *txn.Txn, w plan.Wait) (err error) {
	if w.Backoff {
		err = RetryLater(t, w.System, w.Item, w.Attempts, time.Duration(w.AtMillis-t.Now)*time.Millisecond, w.Reason)
	} else {
		err = EnqueueItem(t, w.System, w.Item, w.AtMillis, w.Fresh, w.Cause)
	}
	// Unless the wait is plain, it has details that the calls above have not stored.
	plain := w.Reason == "" && !w.Missing && w.Cause == model.CauseOther && w.Attempts == 0
	if err != nil || plain {
		return err
	}
	old, _, err := LoadWork(t, w.System, w.Item)
	if err != nil {
		return err
	}
	state := old
	if !state.Issued && w.Reason != "" {
		state.Reason = w.Reason
	}
	if w.Backoff {
		state.Missing, state.Cause = w.Missing, w.Cause
	} else if state.Attempts < w.Attempts {
		state.Attempts = w.Attempts
	}
	if state.Missing != old.Missing || state.Attempts != old.Attempts {
		return put(t, w.System, w.Item, &old, &state)
	}
	return workRow(w.System, w.Item).Put(t.Tx, state)
}
