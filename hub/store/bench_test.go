package store

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/hub/state/statetest"
)

const (
	benchRecords = 1 << 15
	benchFields  = 8
	benchOps     = 256 // in an entry
)

// BenchmarkApply measures Apply with history in Badger, per op. Each change overwrites some fields of a
// random record.
func BenchmarkApply(b *testing.B) {
	for _, width := range []int{1, benchFields} {
		b.Run(fmt.Sprint(width, " fields"), func(b *testing.B) {
			s := must(Open(b.TempDir(), Options{}))
			defer s.Close()
			w := newBenchWriter(b, s)
			for n := 0; n < benchRecords; {
				w.publish(b, benchFields, func() int { n++; return n - 1 })
			}
			random := rand.New(rand.NewPCG(1, 1))
			b.ReportAllocs()
			b.ResetTimer()
			for range (b.N + benchOps - 1) / benchOps {
				w.publish(b, width, func() int { return random.IntN(benchRecords) })
			}
			b.StopTimer()
		})
	}
}

type benchWriter struct {
	*testHub
	store  *Store
	fields []pact.Field
	value  []byte
	seq    crdt.Seq
	seqs   [benchRecords][benchFields]crdt.Seq
	ops    []crdt.Op
}

func newBenchWriter(b *testing.B, s *Store) *benchWriter {
	b.Helper()
	w := &benchWriter{testHub: newHubIn(b, s), store: s, value: crdt.Plain(value.Text(string(make([]byte, 100))))}
	for i := range benchFields {
		w.fields = append(w.fields, pact.Field{Name: crdt.Field(fmt.Sprint("some_field_", i)), Type: pact.TypeText})
	}
	w.apply(statetest.Found(&pact.Pact{
		Name: "bench", Version: 1, Members: []crdt.Site{"acme", "globex"}, Record: "ticket", Fields: w.fields,
		Limits: pact.Limits{MemberStoredBytes: pact.StoredBytesMax, HistoryDays: 30},
	}))
	return w
}

// publish applies one entry of changes with the given number of fields.
func (w *benchWriter) publish(b *testing.B, width int, nextRecord func() int) {
	author := crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}
	for w.ops = w.ops[:0]; len(w.ops) < benchOps; {
		n := nextRecord()
		for range width {
			w.seq++
			f := w.seq % benchFields
			op := crdt.Op{
				Key: crdt.Key{Pact: "bench", Type: "ticket", Field: w.fields[f].Name}, Stamp: crdt.StampOf(now-1e6, 0) + crdt.Stamp(w.seq),
				Author: author, Seq: w.seq, PactVersion: 1, Evidence: crdt.Evidence{Class: crdt.EvidencePoll}, Value: w.value,
			}
			binary.BigEndian.PutUint64(op.Key.Record[:], uint64(n+1)*0x9e3779b97f4a7c15)
			if pred := w.seqs[n][f]; pred != 0 {
				op.Base.Pred = crdt.OpID{Author: author, Seq: pred}
			}
			w.seqs[n][f], w.ops = w.seq, append(w.ops, op)
		}
	}
	res := w.apply(&command.Publish{Site: "acme", Agent: "main", Pact: "bench", Epoch: epoch, Ops: w.ops})
	if reason := res.Commands[0].Ops[0].Reason; reason != "" {
		b.Fatal(reason)
	}
	if w.Index()%1024 == 0 {
		checkpoint(b, w.store, w.Machine)
	}
}
