package inbox

import (
	"cmp"
	"math/bits"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// NumBuckets is the number of parts into which the records of a pact are divided.
const NumBuckets = 16

// Bucket summarizes the registers of a part of a pact's records. [Put] keeps it up to date.
type Bucket struct {
	Ops    crdt.Multiset
	Stamps StampSum // never decreases, because a register's stamp does not
}

// StampSum is a 128-bit sum of stamps.
type StampSum struct{ High, Low uint64 }

// Compare orders two sums.
func (s StampSum) Compare(o StampSum) int {
	return cmp.Or(cmp.Compare(s.High, o.High), cmp.Compare(s.Low, o.Low))
}

// BucketOf returns the index of a register's bucket. ok is false for leases and heads, which are in
// no bucket.
func BucketOf(key crdt.Key) (index int, ok bool) {
	return int(key.Record[0]) % NumBuckets, key.Record != crdt.LeaseRecord()
}

// Buckets returns all buckets of a pact.
func Buckets(tx store.Tx, pact crdt.Pact) (all [NumBuckets]Bucket, err error) {
	for i := range all {
		if all[i], err = bucketRow(pact, i).Load(tx); err != nil {
			return all, err
		}
	}
	return all, nil
}

// updateBucket replaces the version old, which may be zero, by the greater version r.
func updateBucket(tx store.Tx, old, r *crdt.Register) error {
	index, ok := BucketOf(r.Op.Key)
	if !ok {
		return nil
	}
	row := bucketRow(r.Op.Key.Pact, index)
	b, err := row.Load(tx)
	if err != nil {
		return err
	}
	if !old.IsZero() {
		b.Ops.Remove(old.Digest)
	}
	b.Ops.Add(r.Digest)
	var carry uint64
	b.Stamps.Low, carry = bits.Add64(b.Stamps.Low, uint64(r.Op.Stamp-old.Op.Stamp), 0)
	b.Stamps.High += carry
	return row.Put(tx, b)
}

var buckets = table.Convert(table.Buckets, encodeBucket, decodeBucket).Buffered()

func bucketRow(pact crdt.Pact, index int) table.Row[Bucket] {
	return buckets.At(string(pact), table.Number(uint64(index)))
}

func encodeBucket(b Bucket) *agentv1.Bucket {
	ops := b.Ops.Bytes()
	return &agentv1.Bucket{Ops: ops[:], StampsHigh: b.Stamps.High, StampsLow: b.Stamps.Low}
}

func decodeBucket(d *table.Decoder, m *agentv1.Bucket) Bucket {
	var ops [crdt.MultisetBytes]byte
	d.Fixed(ops[:], m.Ops)
	return Bucket{Ops: crdt.MultisetFrom(ops), Stamps: StampSum{m.StampsHigh, m.StampsLow}}
}
