package inbox

import (
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
)

// ScanConflicts calls fn for each open conflict record of a pact in order of type, record
// and field, until fn returns store.ErrStop.
func ScanConflicts(tx store.Tx, pact crdt.Pact, fn func(crdt.Register) error) error {
	return tx.Scan(pack.Key(tableConflict, string(pact)), nil, func(key, _ []byte) error {
		parts, err := pack.Parts(key, 4)
		if err != nil {
			return err
		}
		if len(parts[2]) != len(crdt.RecordID{}) {
			return fmt.Errorf("conflict index: %w", pack.ErrCorrupt)
		}
		r, err := Register(tx, crdt.Key{
			Pact: crdt.Pact(parts[0]), Type: crdt.Type(parts[1]),
			Record: crdt.RecordID([]byte(parts[2])), Field: crdt.Field(parts[3]),
		})
		if err != nil {
			return err
		}
		return fn(r)
	})
}

// ConflictsOf returns the open conflict records of the record that key names, in order
// of their fields.
func ConflictsOf(tx store.Tx, key crdt.Key) (out []crdt.Register, err error) {
	prefix := pack.Key(tableConflict, string(key.Pact), string(key.Type), string(key.Record[:]))
	err = tx.Scan(prefix, nil, func(at, _ []byte) error {
		parts, err := pack.Parts(at, 4)
		if err != nil {
			return err
		}
		r, err := Register(tx, key.Sibling(crdt.Field(parts[3])))
		out = append(out, r)
		return err
	})
	return out, err
}

// closeBirths takes it off the open conflicts that a record which lives was said to live
// twice (SEMANTICS rule 11). No op closes them, since that op could beat a delete.
func closeBirths(tx store.Tx, life crdt.Key) error {
	open, err := ConflictsOf(tx, life)
	if err != nil || len(open) == 0 {
		return err
	}
	stands, err := Register(tx, life)
	if err != nil || !lives(&stands.Op) {
		return err
	}
	for i := range open {
		if l, err := crdt.DecodeConflict(&open[i].Op); err != nil || !lives(&l.Loser) || stands.Op.Stamp < l.Winner.Stamp {
			continue
		}
		if err := tx.Delete(keyOf(tableConflict, open[i].Op.Key)); err != nil {
			return err
		}
	}
	return nil
}

func lives(op *crdt.Op) bool {
	l, err := crdt.DecodeLifecycle(op.Value)
	return op.Key.Field == crdt.FieldLifecycle && err == nil && !l.Deleted
}
