package localfeed

import (
	"math/bits"
	"slices"

	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

// tombstoneWeight is added to StampSum.High for an erased record. It exceeds the stamps that the
// erasure subtracts, so a bucket's sum still never decreases.
const tombstoneWeight = 1 << 32

// Erased reports whether the record has a tombstone; see [crdt.TombstoneField].
func (r Record) Erased() bool { return r.erased }

// erase marks the record as erased, and removes the registers that do not survive that. The caller
// must save the row.
func (r Record) erase(record crdt.Key, usage *Usage) error {
	all, err := Buckets(r.tx, record.Pact)
	if err != nil {
		return err
	}
	index, _ := BucketOf(record)
	bucket := &all[index]
	bucket.Stamps.High += tombstoneWeight
	err = r.walkWhole(record.Sibling(""), func(old *crdt.Register) error {
		if old.Op.Key.Field.SurvivesErasure() {
			return nil
		}
		usage.replace(old, new(crdt.Register))
		bucket.Ops.Remove(old.Digest)
		var borrow uint64
		bucket.Stamps.Low, borrow = bits.Sub64(bucket.Stamps.Low, uint64(old.Op.Stamp), 0)
		bucket.Stamps.High -= borrow
		_, inline := r.index(old.Op.Key.Field)
		return deleteRowsOf(r.tx, &old.Op, !inline)
	})
	if err != nil {
		return err
	}
	r.registers = slices.DeleteFunc(r.registers, func(old version) bool { return !old.field.SurvivesErasure() })
	r.erased = true
	if err := DeleteKeyWait(r.tx, record.Sibling(crdt.FieldLifecycle), DisclosureKeyID); err != nil {
		return err
	}
	return buckets.At(string(record.Pact)).Put(r.tx, &all)
}

// deleteRowsOf deletes the rows that a register has outside of its record's row.
func deleteRowsOf(tx store.Tx, op *crdt.Op, isSpilled bool) error {
	if isSpilled {
		if err := spilled.At(keyParts(op.Key)...).Delete(tx); err != nil {
			return err
		}
	}
	if op.Key.Field.IsConflict() {
		return HideConflict(tx, op.Key)
	}
	return DeleteKeyWait(tx, op.Key, keyring.KeyID(op))
}
