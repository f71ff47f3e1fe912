package journal

import (
	"encoding/binary"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// BenchmarkOldValueBytes reports how many bytes of the journal the old value of one updated column takes, in a bulk update. The old
// value is a text of 20 bytes.
func BenchmarkOldValueBytes(b *testing.B) {
	const rows = 10_000
	old, by := string(value.Text("twenty bytes of text").Canonical()), crdt.Author{Site: "acme", Agent: "main", Incarnation: 7}
	size := func(kinds ...Kind) (bytes int64) {
		var batch Batch
		for i := range crdt.Seq(rows) {
			var id crdt.RecordID
			binary.BigEndian.PutUint64(id[8:], uint64(i))
			for _, kind := range kinds {
				batch.Add("p", id, &Line{Kind: kind, Field: "name", Op: crdt.OpID{Author: by, Seq: rows + i}, Base: crdt.OpID{Author: by, Seq: i}, Old: old})
			}
		}
		err := store.NewMemory().Update(func(tx store.Tx) error {
			if err := batch.Store(tx, 1); err != nil {
				return err
			}
			state, err := states.At("p").Load(tx)
			bytes = state.GetBytes()
			return err
		})
		if err != nil {
			b.Fatal(err)
		}
		return bytes
	}
	for b.Loop() {
		b.ReportMetric(float64(size(Edited, Replaced)-size(Edited))/rows, "bytes/row")
	}
}
