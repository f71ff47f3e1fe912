package localfeed

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// ScanConflicts calls fn for each open conflict record of a pact, ordered by type, record and
// field, until fn returns store.ErrStop.
func ScanConflicts(tx store.Tx, pact crdt.Pact, fn func(crdt.Register) error) error {
	return table.OpenConflicts.Range(string(pact)).Keys(tx, func(k table.Key) error {
		r, err := Register(tx, k.Register())
		if err != nil {
			return err
		}
		return fn(r)
	})
}

// OpenConflict summarizes an open conflict record.
type OpenConflict struct {
	Key         crdt.Key // of the conflict record
	Loser       crdt.Key // of the edit that lost
	LosingSite  crdt.Site
	SinceMillis int64 // the time of the winning edit
}

// ListConflicts returns the open conflict records of a pact, except malformed ones. It reads only
// the index, and so is much faster than [ScanConflicts].
func ListConflicts(tx store.Tx, pact crdt.Pact) (all []OpenConflict, err error) {
	err = table.OpenConflicts.Range(string(pact)).Scan(tx, func(k table.Key, row *agentv1.OpenConflict) error {
		key := k.Register()
		if field, ok := key.Field.ConflictOf(); ok && row.LosingSite != "" {
			all = append(all, OpenConflict{key, key.Sibling(field), crdt.Site(row.LosingSite), row.SinceMillis})
		}
		return nil
	})
	return all, err
}

// ConflictsOf returns the open conflict records of key's record, ordered by field.
func ConflictsOf(tx store.Tx, key crdt.Key) ([]crdt.Register, error) {
	if table.OpenConflicts.IsKnownEmpty(tx) {
		return nil, nil
	}
	var out []crdt.Register
	err := table.OpenConflicts.Range(keyParts(key)[:3]...).Keys(tx, func(k table.Key) error {
		r, err := Register(tx, k.Register())
		out = append(out, r)
		return err
	})
	return out, err
}

// closeDuplicateLifecycles hides the conflicts that arise when two sites create or delete the same record
// concurrently: both write the same to its lifecycle register, and one op loses. It only removes them
// from the index of open conflicts. Resolving them with an op is not safe, because that op could
// win against a delete. A losing undelete stays open while the record is deleted. A losing create or delete is hidden
// by any later version, so that the result does not depend on which ones the feed delivered in between.
func closeDuplicateLifecycles(tx store.Tx, lifecycle crdt.Key) error {
	open, err := ConflictsOf(tx, lifecycle)
	if err != nil || len(open) == 0 {
		return err
	}
	current, err := Register(tx, lifecycle)
	if err != nil {
		return err
	}
	for i := range open {
		l, err := crdt.DecodeConflict(&open[i].Op)
		if err != nil || l.Loser.Key.Field != crdt.FieldLifecycle {
			continue
		}
		isUndelete, replaced := isLiveOp(&l.Loser) && l.Loser.Base != crdt.Base{}, current.Op.Stamp > l.Winner.Stamp
		if current.Op.Stamp < l.Winner.Stamp || isLiveOp(&current.Op) != isLiveOp(&l.Loser) && (isUndelete || !replaced) {
			continue
		}
		if err := HideConflict(tx, open[i].Op.Key); err != nil {
			return err
		}
	}
	return nil
}

func isLiveOp(op *crdt.Op) bool {
	l, err := crdt.DecodeLifecycle(op.Value)
	return op.Key.Field == crdt.FieldLifecycle && err == nil && !l.Deleted
}

// HideConflict removes a conflict record from the index of open ones.
func HideConflict(tx store.Tx, key crdt.Key) error {
	return table.OpenConflicts.At(keyParts(key)...).Delete(tx)
}

// ListsConflict reports whether a conflict record is in the index of open ones.
func ListsConflict(tx store.Tx, key crdt.Key) (bool, error) {
	return table.OpenConflicts.At(keyParts(key)...).Exists(tx)
}
