package localfeed

import (
	"cmp"
	"math/bits"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// NumBuckets is the number of parts into which the records of a pact are divided.
const NumBuckets = 16

// Bucket summarizes the registers of a part of a pact's records. [Put] keeps it up to date.
type Bucket struct {
	Ops    crdt.Multiset
	Stamps StampSum // never decreases, because a register's stamp does not; see also tombstoneWeight
}

// StampSum is a 128-bit sum of stamps.
type StampSum struct{ High, Low uint64 }

// Compare orders two sums.
func (s StampSum) Compare(o StampSum) int {
	return cmp.Or(cmp.Compare(s.High, o.High), cmp.Compare(s.Low, o.Low))
}

// BucketOf returns the index of a register's bucket. ok is false for leases and attestations, which are in
// no bucket.
func BucketOf(key crdt.Key) (index int, ok bool) {
	return int(key.Record[0]) % NumBuckets, key.Record != crdt.LeaseRecord()
}

// Buckets returns all buckets of a pact.
func Buckets(tx store.Tx, pact crdt.Pact) (all [NumBuckets]Bucket, err error) {
	stored, err := buckets.At(string(pact)).Load(tx)
	if stored != nil {
		all = *stored
	}
	return all, err
}

// updateBucket replaces the version old, which may be zero, by the greater version r.
func updateBucket(tx store.Tx, old, r *crdt.Register) error {
	index, ok := BucketOf(r.Op.Key)
	if !ok {
		return nil
	}
	row, err := buckets.At(string(r.Op.Key.Pact)).Cell(tx)
	if err != nil {
		return err
	}
	if row.Row == nil {
		row.Row = new([NumBuckets]Bucket)
	}
	row.Row[index].replace(old, r)
	return row.Save()
}

func (b *Bucket) replace(old, r *crdt.Register) {
	if !old.IsZero() {
		b.Ops.Remove(old.Digest)
	}
	b.Ops.Add(r.Digest)
	b.Stamps.add(StampSum{Low: uint64(r.Op.Stamp - old.Op.Stamp)})
}

func (s *StampSum) add(o StampSum) {
	var carry uint64
	s.Low, carry = bits.Add64(s.Low, o.Low, 0)
	s.High += o.High + carry
}

var buckets = table.Convert(table.Buckets, encodeBuckets, decodeBuckets).Buffered()

func encodeBuckets(all *[NumBuckets]Bucket) *agentv1.Buckets {
	return &agentv1.Buckets{Buckets: lists.Map(all[:], func(b Bucket) *agentv1.Bucket {
		if b == (Bucket{}) {
			return new(agentv1.Bucket)
		}
		ops := b.Ops.Bytes()
		return &agentv1.Bucket{Ops: ops[:], StampsHigh: b.Stamps.High, StampsLow: b.Stamps.Low}
	})}
}

func decodeBuckets(d *table.Decoder, m *agentv1.Buckets) *[NumBuckets]Bucket {
	all := new([NumBuckets]Bucket)
	if len(m.Buckets) != NumBuckets {
		d.Fail("wrong number of buckets")
		return all
	}
	for i, b := range m.Buckets {
		var ops [crdt.MultisetBytes]byte
		if b.Ops != nil {
			d.Fixed(ops[:], b.Ops)
		}
		all[i] = Bucket{Ops: crdt.MultisetFrom(ops), Stamps: StampSum{High: b.StampsHigh, Low: b.StampsLow}}
	}
	return all
}
