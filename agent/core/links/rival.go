package links

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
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

// NeighborsRival returns another local record with the natural key of rc.Rec that the system of another pact has linked, if one of the
// two bindings only links what the other creates.
func NeighborsRival(t *txn.Txn, rc *plan.Context) (system string, rival *shadow.Record, err error) {
	for _, system := range rc.Sys.NeighborNames() {
		p := t.PactOf(system)
		values, ok := localKeyValues(rc)
		if !ok || p == nil || !slices.Equal(p.Key, rc.Pact.Key) || !rc.Sys.LinkOnly && !t.Config.Systems[system].LinkOnly {
			continue
		}
		linked, err := linkedWithKey(t, system, t.NaturalID(p, values))
		if err != nil {
			return "", nil, err
		}
		if len(linked) == 0 || slices.ContainsFunc(linked, func(sh *shadow.Record) bool { return sh.Key == rc.Rec.Key }) {
			continue
		}
		// Once this system has linked the rival too, the record is an ordinary duplicate, which needs no retries.
		if own, err := linkedWithKey(t, rc.System, t.NaturalID(rc.Pact, values)); err != nil || len(own) > 0 {
			return "", nil, err
		}
		return system, linked[0], nil
	}
	return "", nil, nil
}
