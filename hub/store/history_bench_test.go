package store

import (
	"fmt"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/state"
)

// historyBatches returns n entries of 256 ops that overwrite 50 registers.
func historyBatches(n int) (out []command.Entry) {
	author := crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}
	last := map[crdt.Key]crdt.OpID{}
	seq := crdt.Seq(0)
	for range n {
		p := &command.Publish{Site: "acme", Agent: "main", Pact: "tickets", Epoch: epoch}
		for range 256 {
			seq++
			op := crdt.Op{
				Key: titleOf(int(seq % 50)), Stamp: crdt.StampOf(now+int64(seq), 0), Author: author, Seq: seq,
				PactVersion: 1, Binding: 1, Evidence: crdt.Evidence{Class: crdt.EvidencePoll},
				Value: crdt.Plain(value.Text(benchTitle)),
			}
			op.Base.Pred = last[op.Key]
			last[op.Key] = op.ID()
			p.Ops = append(p.Ops, op)
		}
		out = append(out, command.Entry{TimeMillis: now + int64(seq), MaxDriftMillis: 1 << 40, Commands: []command.Command{p}})
	}
	return out
}

// BenchmarkHistory measures the cost of history for applying 51,200 ops, for their checkpoint, and
// for AsOf.
func BenchmarkHistory(b *testing.B) {
	const batches = 200
	entries := historyBatches(batches)
	for _, days := range []int{0, 30} {
		b.Run(fmt.Sprintf("apply/days=%d", days), func(b *testing.B) {
			for range b.N {
				b.StopTimer()
				h := newHistoryNode(b, days)
				b.StartTimer()
				h.run(entries)
				b.StopTimer()
				if err := h.store.Close(); err != nil {
					b.Fatal(err)
				}
				b.StartTimer()
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*batches*256), "ns/op-applied")
		})
		b.Run(fmt.Sprintf("checkpoint/days=%d", days), func(b *testing.B) {
			for range b.N {
				b.StopTimer()
				h := newHistoryNode(b, days)
				h.run(entries)
				c := h.TakeChanges()
				b.StartTimer()
				if err := h.store.Checkpoint(c); err != nil {
					b.Fatal(err)
				}
				b.StopTimer()
				if err := h.store.Close(); err != nil {
					b.Fatal(err)
				}
				b.StartTimer()
			}
		})
	}
	b.Run("asof", func(b *testing.B) {
		h := newHistoryNode(b, 30)
		h.run(entries)
		h.checkpoint()
		b.ResetTimer()
		for i := range b.N {
			at := state.AsOfQuery{
				Pact: "tickets", Type: "ticket", Record: record(i % 50), Field: "title",
				Millis: now + 10_000 + int64(i%40_000), Limit: 1, MaxBytes: 1 << 20,
			}
			if got, err := h.AsOf(at); err != nil || len(got.Versions) != 1 {
				b.Fatalf("%+v, %v", got, err)
			}
		}
	})
}

func (h *historyNode) run(entries []command.Entry) {
	for _, e := range entries {
		h.replay(h.Index()+1, e)
	}
}
