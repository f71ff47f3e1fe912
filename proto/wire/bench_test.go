package wire

import (
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
)

// BenchmarkBatch measures encoding and decoding per op, in batches of 256.
func BenchmarkBatch(b *testing.B) {
	batch := Batch{Pact: testPact, Epoch: 1}
	for i := range 256 {
		op := crdttest.Op(crdt.StampOf(1000, uint16(i)), "acme", crdt.Seq(i+1), "a title of usual length")
		op.Key.Pact = testPact
		batch.Ops = append(batch.Ops, op)
	}
	b.ReportAllocs()
	ops := 0
	for b.Loop() {
		m, err := encodeBatch(batch)
		if err != nil {
			b.Fatal(err)
		}
		if _, err := decodeBatch(m); err != nil {
			b.Fatal(err)
		}
		ops += len(batch.Ops)
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(ops), "ns/op-of-batch")
}
