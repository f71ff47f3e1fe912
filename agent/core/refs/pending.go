package refs

import (
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// maxRefWakeups limits the referring records that one step enqueues for one target.
const maxRefWakeups = 1000

// A place is a record in one of the agent's systems. Its item is a waits.RecordItem for a shared
// record, or a waits.KeyItem for a local one.
type place struct {
	system string
	item   waits.Item
}

func sharedPlace(system string, id crdt.RecordID) place { return place{system, waits.RecordItem(id)} }

func localPlace(system string, key connectors.Key) place { return place{system, waits.KeyItem(key)} }

func (p place) isShared() bool    { return p.item.Kind == waits.ItemRecord }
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

// A wait is the state of a target for which a referring record waits.
type wait string

const (
	untilLinked  wait = "l"
	untilStalled wait = "s" // the target is not linked, and no longer on its way; see isUnderway
	untilDeleted wait = "d" // nothing is woken: the record has or had a reference to the target; see FindReferrer
	untilClaimed wait = "c" // the target is a unique value of a row whose delete waits; see OfferUniqueValues
	untilFreed   wait = "f" // a create needs that value
)

func pendingRow(target place, until wait, referrer place) table.Row[*agentv1.Marker] {
	return table.PendingRefs.At(target.system, string(until)+target.item.String(), referrer.system, referrer.item.String())
}

// addPending stores that referrer waits for target, and reports whether that is new.
func addPending(t *txn.Txn, target place, until wait, referrer place) (added bool, err error) {
	row := pendingRow(target, until, referrer)
	if known, err := row.Exists(t.Tx); err != nil || known {
		return false, err
	}
	return true, row.Put(t.Tx, nil)
}

func pendingKeys(t *txn.Txn, target place, until wait, visit func(row table.Key, referrer place) error) error {
	return table.PendingRefs.Range(target.system, string(until)+target.item.String()).Keys(t.Tx, func(row table.Key) error {
		item, err := waits.ParseItem(row.Text(3))
		if err != nil {
			return err
		}
		return visit(row, place{row.Text(2), item})
	})
}

// wakePending enqueues up to maxRefWakeups records that wait for target. more reports whether others
// remain.
func wakePending(t *txn.Txn, target place, until wait) (more bool, err error) {
	woken := 0
	err = pendingKeys(t, target, until, func(row table.Key, referrer place) error {
		if more = woken == maxRefWakeups; more {
			return store.ErrStop
		}
		if woken++; referrer.system != target.system {
			t.AddEffect(effect.Wake{AtMillis: t.Now}) // this step may have scheduled that system already
		}
		if err := t.Tx.Delete(row); err != nil {
			return err
		}
		return wake(t, referrer)
	})
	return more, err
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
			return waits.EnqueueNow(t, referrer.system, waits.KeyItem(sh.Key))
		}
	}
	h, _, err := waits.LoadHold(t, referrer.system, referrer.holdID(t), "")
	if err != nil {
		return err
	}
	if h.Code != waits.CodeRefWaiting {
		_, err := waits.Release(t, h) // the system may have refused the create for lack of the reference
		return err
	}
	return waits.EnqueueItem(t, referrer.system, referrer.item, t.Now, true, waits.CauseOther)
}

// WakeByID enqueues records whose references wait for the shared record id. more reports whether
// others remain for a later call.
func WakeByID(t *txn.Txn, system string, id crdt.RecordID) (more bool, err error) {
	return wakePending(t, sharedPlace(system, id), untilLinked)
}

// WakeReferrers enqueues the records whose references wait for a linked record, by key or by ID.
func WakeReferrers(t *txn.Txn, system string, sh *shadow.Record) error {
	if !IsTarget(t, system) {
		return nil
	}
	for _, target := range []place{localPlace(system, sh.Key), sharedPlace(system, sh.ID)} {
		for _, until := range []wait{untilLinked, untilStalled} {
			more, err := wakePending(t, target, until)
			if err != nil {
				return err
			}
			if more { // the next read wakes the rest
				return waits.EnqueueNow(t, system, waits.KeyItem(sh.Key))
			}
		}
	}
	return nil
}

// WakeIfStalled must be called after a work item was processed. If its record is neither linked nor
// on its way, it enqueues the records that wait for it quietly, so that they go on or alert.
func WakeIfStalled(t *txn.Txn, system string, it waits.Item) error {
	target, awaited := place{system, it}, false
	if !IsTarget(t, system) {
		return nil
	}
	err := pendingKeys(t, target, untilStalled, func(table.Key, place) error {
		awaited = true
		return store.ErrStop
	})
	if err != nil || !awaited {
		return err
	}
	if underway, err := isUnderway(t, target); err != nil || underway {
		return err
	}
	if more, err := wakePending(t, target, untilStalled); err != nil || !more {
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
func IsAwaited(t *txn.Txn, system string, key connectors.Key) (awaited bool, err error) {
	err = pendingKeys(t, localPlace(system, key), untilLinked, func(_ table.Key, referrer place) error {
		if awaited = referrer.system != system; awaited {
			return store.ErrStop
		}
		return nil
	})
	return awaited, err
}

// ForgetTarget deletes the rows that name a deleted local record as the target of references.
func ForgetTarget(t *txn.Txn, system string, key connectors.Key) error {
	for _, until := range []wait{untilLinked, untilStalled, untilDeleted} {
		if err := pendingKeys(t, localPlace(system, key), until, func(row table.Key, _ place) error { return t.Tx.Delete(row) }); err != nil {
			return err
		}
	}
	return nil
}
