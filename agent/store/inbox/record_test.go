package inbox

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Whether a register is spilled affects no result. The model maps positions to registers.
func TestRegistersMatchModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		err := store.NewMemory().Update(func(tx store.Tx) error {
			if rapid.Bool().Draw(t, "buffered") {
				tx = table.BufferOf(tx)
			}
			model := map[string]crdt.Register{}
			for i := range rapid.SampledFrom([]int{3, 60}).Draw(t, "puts") {
				op := register(crdt.Stamp(i+1), 0).Op
				op.Key.Record[0] = rapid.ByteRange(1, 2).Draw(t, "record")
				op.Key.Field = crdt.Field(rapid.StringMatching("[a-d]{1,2}").Draw(t, "field"))
				op.Value = crdt.Plain(value.Text(strings.Repeat("x", rapid.SampledFrom([]int{900, 900, 1, 2000}).Draw(t, "size"))))
				r := crdt.NewRegister(op, crdt.Position{})
				if _, err := Put(tx, &r); err != nil {
					return err
				}
				model[string(spilled.At(keyParts(op.Key)...).Key())] = r
			}
			positions := slices.Sorted(maps.Keys(model))
			for _, want := range model {
				if got, err := Register(tx, want.Op.Key); err != nil || got.Digest != want.Digest {
					t.Fatalf("%v has stamp %d (%v), want %d", want.Op.Key, got.Op.Stamp, err, want.Op.Stamp)
				}
				if row, _, err := tx.Get(recordRow(want.Op.Key).Key()); err != nil || len(row) > RecordBytesMax*11/10 {
					t.Fatalf("a row of %d bytes (%v)", len(row), err)
				}
			}
			var from []byte
			for limit := rapid.IntRange(1, 9).Draw(t, "limit"); len(positions) > 0; {
				if n, err := Count(tx, "ops", from); err != nil || int(n) != len(positions) {
					t.Fatalf("Count = %d, %v, want %d", n, err, len(positions))
				}
				visited := 0
				err := Scan(tx, "ops", from, func(at []byte, r crdt.Register) error {
					if len(positions) == 0 || string(at) != positions[0] || r.Digest != model[string(at)].Digest {
						t.Fatalf("visited %q, want %q", at, positions)
					}
					if visited++; visited > limit {
						from = bytes.Clone(at)
						return store.ErrStop
					}
					positions = positions[1:]
					return nil
				})
				if err != nil || visited == 0 {
					t.Fatalf("visited %d registers (%v)", visited, err)
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	})
}
