package links

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// This file handles rivals: two local records with the same natural key, such as two contacts with one e-mail address.
//
// A natural key is represented by its natural ID, a hash of its values, which the code calls natural.

// linkedWithKey returns the shadows of a system's linked records that have the natural key whose ID is natural. It leaves out
// the local records that are deleted or missing.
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

// wakeReferrersOfKey is called when an unlinked local record no longer has a natural key. References to the linked records with
// that key were ambiguous until then, so it enqueues the records that have such references.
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

// NeighborsRival returns a rival of rc.Rec that a neighbor has linked, and the neighbor's name. Only a neighbor with the same key
// fields counts, and only if the neighbor or rc's system is LinkOnly, and so just links the records that the other sync creates.
// rival is nil if there is no such rival.
func NeighborsRival(t *txn.Txn, rc *plan.Context) (system string, rival *shadow.Record, err error) {
	for _, system := range rc.Sys.NeighborNames() {
		p := t.PactOf(system)
		values, ok := localKeyValues(rc)
		hasSameKeyFields := p != nil && slices.Equal(p.Key, rc.Pact.Key)
		eitherOnlyLinks := rc.Sys.LinkOnly || t.Config.Systems[system].LinkOnly
		if !ok || !hasSameKeyFields || !eitherOnlyLinks {
			continue
		}
		linked, err := linkedWithKey(t, system, t.NaturalID(p, values))
		if err != nil {
			return "", nil, err
		}
		if len(linked) == 0 || slices.ContainsFunc(linked, func(sh *shadow.Record) bool { return sh.Key == rc.Rec.Key }) {
			continue
		}
		// Once this system has linked the rival too, the record is an ordinary duplicate within this system, so the neighbor's
		// link no longer matters.
		if own, err := linkedWithKey(t, rc.System, t.NaturalID(rc.Pact, values)); err != nil || len(own) > 0 {
			return "", nil, err
		}
		return system, linked[0], nil
	}
	return "", nil, nil
}
