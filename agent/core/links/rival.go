package links

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// linkedWithKey returns the shadows of the existing local records of a system that have a natural key.
func linkedWithKey(t *txn.Txn, system string, natural crdt.RecordID) (linked []*shadow.Record, err error) {
	all, err := recordsWithKey(t, t.PactOf(system), natural)
	if err != nil {
		return nil, err
	}
	for _, id := range all {
		sh, err := t.LoadShadow(system, id)
		if err != nil {
			return nil, err
		}
		if sh == nil {
			continue
		}
		if gone, err := refs.IsLocalRecordGone(t, system, sh); err != nil {
			return nil, err
		} else if !gone {
			linked = append(linked, sh)
		}
	}
	return linked, nil
}

// wakeReferrersOfKey retries the references to the records with a natural key, after an unlinked record
// that made it ambiguous has lost that key.
func wakeReferrersOfKey(t *txn.Txn, system string, natural crdt.RecordID) error {
	if !refs.IsTarget(t, system) {
		return nil
	}
	linked, err := linkedWithKey(t, system, natural)
	if err != nil {
		return err
	}
	for _, sh := range linked {
		if err := refs.WakeReferrers(t, system, sh); err != nil {
			return err
		}
	}
	return nil
}

// HoldIfNeighborHasRival holds an unlinked record if another pact has linked a different local record under
// the same natural key, and one of the two bindings only links what the other creates. Otherwise each
// pact could choose its own of two duplicates, and both would stand for one record of the partner. It
// reports whether the record is held.
func HoldIfNeighborHasRival(t *txn.Txn, rc *record.Context) (bool, error) {
	for _, system := range rc.Sys.NeighborNames() {
		p := t.PactOf(system)
		if p == nil || !slices.Equal(p.Key, rc.Pact.Key) || !rc.Sys.LinkOnly && !t.Config.Systems[system].LinkOnly {
			continue
		}
		values, ok := localKeyValues(rc)
		if !ok {
			return false, nil
		}
		linked, err := linkedWithKey(t, system, t.NaturalID(p, values))
		if err != nil {
			return false, err
		}
		if len(linked) == 0 || slices.ContainsFunc(linked, func(sh *shadow.Record) bool { return sh.Key == rc.Rec.Key }) {
			continue
		}
		// Once this system has linked the rival too, the record is an ordinary duplicate, which needs no retries.
		if own, err := linkedWithKey(t, rc.System, t.NaturalID(rc.Pact, values)); err != nil || len(own) > 0 {
			return false, err
		}
		return true, holdForRival(t, rc, system, linked[0])
	}
	return false, nil
}

// holdForRival holds the unlinked record of rc, and checks again after system has read its rival.
func holdForRival(t *txn.Txn, rc *record.Context, system string, rival *shadow.Record) error {
	if err := IndexUnlinked(t, rc, false); err != nil {
		return err
	}
	if err := waits.EnqueueNow(t, system, model.KeyItem(rival.Key)); err != nil {
		return err
	}
	if err := waits.RetryLater(t, rc.System, model.KeyItem(rc.Rec.Key), rc.Attempts, 0); err != nil {
		return err
	}
	return waits.OpenHold(t, model.Hold{
		System: rc.System, Record: t.RecordID(rc.System, rc.Rec.Key), Key: rc.Rec.Key, Number: rc.Rec.Number,
		Code: model.CodeDuplicateKey, Outgoing: true, Rival: rival.Key,
		Message: "local record " + cmp.Or(rival.Number, string(rival.Key)) + " has the same natural key; this record is not shared until one of the keys is changed",
	})
}
