package inbox

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	signing "github.com/entente-sync/entente/crdt/sign"
	"github.com/entente-sync/entente/crdt/value"
)

// sign signs ops as one tree, and returns them.
func sign(t rapid.TB, ops ...crdt.Op) []crdt.Op {
	if err := signing.Sign(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), [32]byte{}, ops, nil); err != nil {
		t.Fatal(err)
	}
	return ops
}

// The ops of a new record share their proof, and replaced ops leave nothing behind.
func TestRowIsCompact(t *testing.T) {
	const fields = 8
	err := store.NewMemory().Update(func(tx store.Tx) error {
		for round := range 20 {
			ops := make([]crdt.Op, crdt.ChangeOpsMax)
			for i := range ops {
				ops[i] = register(crdt.Stamp(round+1), 0).Op
				ops[i].Key.Field, ops[i].Author.Incarnation, ops[i].Seq = crdt.Field(fmt.Sprint("f", i)), uint64(round+1), crdt.Seq(i+1)
			}
			whole := 0
			for _, op := range sign(t, ops...)[:fields] {
				if _, err := Put(tx, new(crdt.NewRegister(op, crdt.Position{}))); err != nil {
					return err
				}
				whole += len(crdt.EncodeOp(&op))
			}
			if row, _, err := tx.Get(rowOf(&ops[0].Key).Key()); err != nil || len(row) > whole/2 {
				t.Fatalf("round %d: ops of %d bytes take %d (%v)", round, whole, len(row), err)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Every register is restored exactly. Whether it is spilled affects no result. The model maps positions to registers.
func TestRegistersMatchModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		err := store.NewMemory().Update(func(tx store.Tx) error {
			if rapid.Bool().Draw(t, "buffered") {
				tx = table.BufferOf(tx)
			}
			model := map[string]crdt.Register{}
			var ops []crdt.Op
			for i := range rapid.SampledFrom([]int{3, 60}).Draw(t, "puts") {
				op := register(crdt.Stamp(i+1), 0).Op
				op.Key.Record[0] = rapid.ByteRange(1, 2).Draw(t, "record")
				op.Key.Field = crdt.Field(rapid.StringMatching("[a-d]{1,2}").Draw(t, "field"))
				op.Value = crdt.Plain(value.Text(strings.Repeat("x", rapid.SampledFrom([]int{900, 900, 1, 2000}).Draw(t, "size"))))
				op.Author.Incarnation, op.Seq, op.Binding = rapid.Uint64Range(1, 9).Draw(t, "author"), crdt.Seq(1000+i), uint32(i)
				if i > 0 && rapid.Bool().Draw(t, "based") {
					op.Base = crdt.Base{Pred: ops[i-1].ID(), Origin: crdt.Position{Epoch: 2, Offset: 3}}
				}
				op.Evidence.UncertaintyMillis = 77
				ops = append(ops, op)
			}
			for tree := range slices.Chunk(ops[1:], rapid.SampledFrom([]int{5, 64}).Draw(t, "tree")) {
				sign(t, tree...)
			}
			for i, op := range ops {
				r := crdt.NewRegister(op, crdt.Position{Epoch: crdt.Epoch(i % 3), Offset: crdt.Offset(i)})
				if _, err := Put(tx, &r); err != nil {
					return err
				}
				model[string(spilled.At(keyParts(op.Key)...).Key())] = r
			}
			positions := slices.Sorted(maps.Keys(model))
			for _, want := range model {
				if got, err := Register(tx, want.Op.Key); err != nil || !reflect.DeepEqual(got, want) {
					t.Fatalf("Register = %+v, %v, want %+v", got, err, want)
				}
				if row, _, err := tx.Get(rowOf(&want.Op.Key).Key()); err != nil || len(row) > RecordBytesMax*11/10 {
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
