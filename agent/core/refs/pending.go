package refs

import (
	"fmt"
	"math"
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// maxRefWakeups limits the referring records that one step enqueues for one target.
const maxRefWakeups = 1000

// A place is a record in one of the agent's systems. Its item is a model.RecordItem for a shared
// record, or a model.KeyItem for a local one.
type place struct {
	system string
	item   model.Item
}

func sharedPlace(system string, id crdt.RecordID) place { return place{system, model.RecordItem(id)} }

func localPlace(system string, key connectors.Key) place { return place{system, model.KeyItem(key)} }

func (p place) isShared() bool    { return p.item.Kind == model.ItemRecord }
func (p place) id() crdt.RecordID { return crdt.RecordID([]byte(p.item.Name)) }

// describe names the record, which has the given type, in the message of a hold.
func (p place) describe(typ crdt.Type) string {
	if p.isShared() {
		return fmt.Sprintf("the %s %s", typ, p.id())
	}
	return fmt.Sprintf("the %s with key %s in system %s", typ, p.item.Name, p.system)
}

// holdID returns the ID under which the record has its holds while it is not linked.
func (p place) holdID(t *txn.Txn) crdt.RecordID {
	if p.isShared() {
		return p.id()
	}
	return t.RecordID(p.system, connectors.Key(p.item.Name))
}

// until returns an event of the record.
func (p place) until(e wait.Event) wait.Until {
	return wait.Until{Owner: p.system, Event: e, Target: p.item.String()}
}

// addPending stores that referrer waits for target, and reports whether that is new.
func addPending(t *txn.Txn, target place, e wait.Event, referrer place) (added bool, err error) {
	row := target.until(e).At(0, referrer.subject())
	if known, err := row.Exists(t.Tx); err != nil || known {
		return false, err
	}
	return true, row.Put(t.Tx, nil)
}

// wakePending enqueues up to maxRefWakeups records that wait for target. more reports whether others
// remain.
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
		if referrer.system != until.Owner {
			t.AddEffect(effect.Wake{AtMillis: t.Now}) // this step may have scheduled that system already
		}
		if err := wake(t, referrer); err != nil {
			return false, err
		}
	}
	return more, nil
}

// wake enqueues a referring record if it is linked, or if it waits as a whole. Any other resolves its
// references when it is created or shared.
func wake(t *txn.Txn, referrer place) error {
	if referrer.isShared() {
		sh, err := t.LoadShadow(referrer.system, referrer.id())
		if err != nil {
			return err
		}
		if sh != nil {
			return waits.EnqueueNow(t, referrer.system, model.KeyItem(sh.Key))
		}
	}
	h, _, err := waits.LoadHold(t, referrer.system, referrer.holdID(t), "")
	if err != nil {
		return err
	}
	if h.Code != model.CodeRefWaiting {
		_, err := waits.Release(t, h) // the system may have refused the create for lack of the reference
		return err
	}
	return waits.EnqueueItem(t, referrer.system, referrer.item, t.Now, true, waits.CauseOther)
}

// WakeByID enqueues records whose references wait for the shared record id. more reports whether
// others remain for a later call.
func WakeByID(t *txn.Txn, system string, id crdt.RecordID) (more bool, err error) {
	return wakePending(t, sharedPlace(system, id).until(wait.Linked))
}

// WakeReferrers enqueues the records whose references wait for a linked record, by key or by ID.
func WakeReferrers(t *txn.Txn, system string, sh *shadow.Record) error {
	if !IsTarget(t, system) {
		return nil
	}
	for _, target := range []place{localPlace(system, sh.Key), sharedPlace(system, sh.ID)} {
		for _, until := range []wait.Event{wait.Linked, wait.Stalled} {
			more, err := wakePending(t, target.until(until))
			if err != nil {
				return err
			}
			if more { // the next read wakes the rest
				return waits.EnqueueNow(t, system, model.KeyItem(sh.Key))
			}
		}
	}
	return nil
}

// WakeIfStalled must be called after a work item was processed. If its record is neither linked nor
// on its way, it enqueues the records that wait for it quietly, so that they go on or alert.
func WakeIfStalled(t *txn.Txn, system string, it model.Item) error {
	target := place{system, it}
	if !IsTarget(t, system) {
		return nil
	}
	awaited, err := target.until(wait.Stalled).IsAwaited(t.Tx)
	if err != nil || !awaited {
		return err
	}
	if underway, err := isUnderway(t, target); err != nil || underway {
		return err
	}
	if more, err := wakePending(t, target.until(wait.Stalled)); err != nil || !more {
		return err
	}
	return waits.EnqueueItem(t, system, it, t.Now, false, waits.CauseHint) // to wake the rest
}

// IsTarget reports whether any binding maps references to the records of a system.
func IsTarget(t *txn.Txn, system string) bool {
	p := t.PactOf(system)
	if p == nil {
		return false
	}
	for _, other := range t.Config.Systems { // order does not matter
		if other.Targets[p.Record] == system {
			return true
		}
	}
	return slices.ContainsFunc(mappedRefs(t, p, system), func(r mappedRef) bool { return p.Target(r.ref) == p.Record })
}

// IsAwaited reports whether a record of another type refers to an unlinked local record.
func IsAwaited(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	all, err := localPlace(system, key).until(wait.Linked).First(t.Tx, math.MaxInt)
	return slices.ContainsFunc(all, func(w wait.Wait) bool { return table.Key(w.Subject).Text(0) != system }), err
}

// ForgetTarget deletes the rows that name a deleted local record as the target of references.
func ForgetTarget(t *txn.Txn, system string, key connectors.Key) error {
	target := localPlace(system, key)
	for _, e := range []wait.Event{wait.Linked, wait.Stalled} {
		if _, _, err := target.until(e).End(t.Tx, math.MaxInt-1); err != nil {
			return err
		}
	}
	return table.Referrers.Range(system, target.item.String()).Keys(t.Tx, func(row table.Key) error { return t.Tx.Delete(row) })
}

// subject names the record in a wait.
func (p place) subject() string { return string(table.Join(0, p.system, p.item.String())) }

// placeOf returns the subject of w.
func placeOf(w wait.Wait) (place, error) {
	parts := table.Key(w.Subject)
	item, err := model.ParseItem(parts.Text(1))
	return place{parts.Text(0), item}, err
}

// AwaitListing stores that referrer, an item of referrerSystem, waits for [WakeAfterListing] of a system.
func AwaitListing(t *txn.Txn, system, referrerSystem string, referrer model.Item) error {
	return wait.Until{Owner: system, Event: wait.Listed}.At(0, place{referrerSystem, referrer}.subject()).Put(t.Tx, nil)
}

// WakeAfterListing is like [WakeByID] for the records that wait for a listing of a system.
func WakeAfterListing(t *txn.Txn, system string) (more bool, err error) {
	return wakePending(t, wait.Until{Owner: system, Event: wait.Listed})
}
