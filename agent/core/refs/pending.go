package refs

import (
	"math"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file stores the waits of records whose references cannot be resolved yet, and ends those waits. For example, an order waits
// for the event wait.Linked of its customer. A referrer that waits quietly also waits for wait.Stalled, which means that the target
// is no longer on its way.
//
// To wake a referrer is to queue it again.

// maxRefWakeups limits the referring records that one step enqueues for one target.
const maxRefWakeups = 1000

// holdID returns the ID under which the record p has its holds while it is not linked.
func holdID(t *txn.Txn, p plan.Place) crdt.RecordID {
	if p.IsShared() {
		return p.ID()
	}
	return t.RecordID(p.System, p.Item.Key())
}

// Await stores that referrer waits for an event. When the event happens, a linked referrer is always woken. An unlinked
// referrer is woken only if it has the hold model.CodeRefWaiting, or the hold of a refused write.
func Await(t *txn.Txn, until wait.Until, referrer plan.Place) error {
	row := until.At(0, subjectOf(referrer))
	if known, err := row.Exists(t.Tx); err != nil || known {
		return err
	}
	return row.Put(t.Tx, nil)
}

// wakePending enqueues up to maxRefWakeups records that wait for the event until. more is true if further records remain.
func wakePending(t *txn.Txn, until wait.Until) (more bool, err error) {
	ended, more, err := until.End(t.Tx, maxRefWakeups)
	if err != nil {
		return false, err
	}
	for _, w := range ended {
		referrer, err := placeOf(w)
		if err != nil {
			return false, err
		}
		if referrer.System != until.Owner {
			// This step may already have scheduled the work of the referrer's system, so another step is needed.
			t.WakeAt(t.Now)
		}
		if err := wake(t, referrer); err != nil {
			return false, err
		}
	}
	return more, nil
}

// wake enqueues a referrer if it is linked, or if the whole record is held for a reference or a refused write. Any other
// referrer resolves its references when it is created or shared.
func wake(t *txn.Txn, referrer plan.Place) error {
	if referrer.IsShared() {
		sh, err := t.LoadShadow(referrer.System, referrer.ID())
		if err != nil {
			return err
		}
		if sh != nil {
			return waits.EnqueueKey(t, referrer.System, sh.Key)
		}
	}
	h, _, err := waits.LoadHold(t, referrer.System, holdID(t, referrer), "")
	if err != nil {
		return err
	}
	if h.Code != model.CodeRefWaiting {
		// The system may have refused the create because the reference was missing, so the create is retried.
		_, err := waits.Release(t, h)
		return err
	}
	return waits.EnqueueItem(t, referrer.System, referrer.Item, t.Now, true, model.CauseOther)
}

// WakeByID enqueues the records whose references wait for the shared record id. more is true if further records remain for a
// later call.
func WakeByID(t *txn.Txn, system string, id crdt.RecordID) (more bool, err error) {
	return wakePending(t, plan.SharedPlace(system, id).Until(wait.Linked))
}

// WakeReaders enqueues the records whose expressions read the shared record of key, which has changed. An expression is a
// formula in a binding, and may use fields of the records that a record refers to. It enqueues at most maxRefWakeups records
// for each system. The remaining records get the change with their next read.
func WakeReaders(t *txn.Txn, key crdt.Key) error {
	for _, system := range t.SystemsOf(key.Pact) { // the reader may be of another record type
		if len(t.Config.Systems[system].Derived) == 0 {
			continue
		}
		if _, err := wakePending(t, plan.SharedPlace(system, key.Record).Until(wait.Edited)); err != nil {
			return err
		}
	}
	return nil
}

// WakeReferrers enqueues the records whose references wait for a linked record, by key or by ID.
func WakeReferrers(t *txn.Txn, system string, sh *shadow.Record) error {
	if !IsTarget(t, system) {
		return nil
	}
	for _, target := range []plan.Place{plan.LocalPlace(system, sh.Key), plan.SharedPlace(system, sh.ID)} {
		for _, until := range []wait.Event{wait.Linked, wait.Stalled} {
			more, err := wakePending(t, target.Until(until))
			if err != nil {
				return err
			}
			// The next read of the target wakes the remaining referrers.
			if more {
				return waits.EnqueueKey(t, system, sh.Key)
			}
		}
	}
	return nil
}

// WakeIfStalled must be called after a work item, which is a queued record, was processed. If the item's record is not on its
// way to being linked, it enqueues the referrers that wait quietly for the record. Each referrer then goes on without the
// record, or alerts an operator.
func WakeIfStalled(t *txn.Txn, system string, it model.Item) error {
	target := plan.Place{System: system, Item: it}
	if !IsTarget(t, system) {
		return nil
	}
	awaited, err := target.Until(wait.Stalled).IsAwaited(t.Tx)
	if err != nil || !awaited {
		return err
	}
	if underway, err := isUnderway(t, target); err != nil || underway {
		return err
	}
	if more, err := wakePending(t, target.Until(wait.Stalled)); err != nil || !more {
		return err
	}
	// Processing the item again wakes the remaining referrers.
	return waits.EnqueueItem(t, system, it, t.Now, false, model.CauseHint)
}

// IsTarget reports whether any binding maps references to the records of a system.
func IsTarget(t *txn.Txn, system string) bool {
	p := t.PactOf(system)
	if p == nil {
		return false
	}
	return t.Referenced(system).ByRef || slices.ContainsFunc(plan.MappedRefs(&t.Env, p, system), func(r plan.MappedRef) bool { return p.Target(r.Ref) == p.Record })
}

// childOrder shows that a referrer is a child of its target, as a story is of its epic. The waits for one event are sorted by a
// number, their order, which is 0 for an ordinary referrer. A child has a second wait for wait.Linked with this order, so
// [IsAwaited] finds a child without a scan.
const childOrder = 1

// IsAwaited reports whether a child, or a record of another type, refers to an unlinked local record.
func IsAwaited(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	until := plan.LocalPlace(system, key).Until(wait.Linked)
	if children, err := until.From(t.Tx, childOrder, 1); err != nil || len(children) > 0 {
		return err == nil, err
	}
	// A subject begins with the referrer's system, and each record type has its own system.
	return until.Any(t.Tx, func(subject string) bool { return table.Key(subject).Text(0) != system })
}

// ForgetTarget deletes the waits for a deleted local record, and the index of the records that refer to it.
func ForgetTarget(t *txn.Txn, system string, key connectors.Key) error {
	target := plan.LocalPlace(system, key)
	for _, e := range []wait.Event{wait.Linked, wait.Stalled, wait.Shared} {
		if _, _, err := target.Until(e).End(t.Tx, math.MaxInt-1); err != nil {
			return err
		}
	}
	return table.Referrers.Range(system, target.Item.String()).Keys(t.Tx, func(row table.Key) error { return t.Tx.Delete(row) })
}

// subjectOf returns the text that names the record p as the subject of a wait.
func subjectOf(p plan.Place) string { return string(table.Join(0, p.System, p.Item.String())) }

// placeOf reverses subjectOf: it returns the record that waits in w.
func placeOf(w wait.Wait) (plan.Place, error) {
	parts := table.Key(w.Subject)
	item, err := model.ParseItem(parts.Text(1))
	return plan.Place{System: parts.Text(0), Item: item}, err
}

// WakeAfterListing is like [WakeByID] for the records that wait for a listing of a system.
func WakeAfterListing(t *txn.Txn, system string) (more bool, err error) {
	return wakePending(t, wait.Until{Owner: system, Event: wait.Listed})
}
