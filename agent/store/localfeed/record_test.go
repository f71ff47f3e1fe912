package localfeed

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// sign signs ops together, and returns them.
func sign(t rapid.TB, ops ...crdt.Op) []crdt.Op {
	if err := crdt.Sign(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), [32]byte{}, crdt.Pointers(ops)); err != nil {
		t.Fatal(err)
	}
	return ops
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
				signed, err := Signed(tx, want.Op.Key)
				if err != nil || signed.Origin != want.Origin || !bytes.Equal(crdt.EncodeOp(&signed.Op), crdt.EncodeOp(&want.Op)) {
					t.Fatalf("Signed = %+v, %v, want %+v", signed, err, want)
				}
				got, err := Register(tx, want.Op.Key)
				if got.Op.Batch, want.Op.Batch = nil, nil; err != nil || !reflect.DeepEqual(got, want) {
					t.Fatalf("Register = %+v, %v, want %+v", got, err, want)
				}
				if row, _, err := tx.Get(records.At(keyParts(want.Op.Key)[:3]...).Key()); err != nil || len(row) > RecordBytesMax*11/10 {
					t.Fatalf("a row of %d bytes (%v)", len(row), err)
				}
			}
			if n, err := Count(tx, "ops", nil); err != nil || int(n) != len(positions) {
				t.Fatalf("Count = %d, %v, want %d", n, err, len(positions))
			}
			var from []byte
			for limit := rapid.IntRange(1, 9).Draw(t, "limit"); len(positions) > 0; {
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

// Under endless edits, the log keeps every current op verifiable, and little else.
func TestLogStaysBounded(t *testing.T) {
	const records, rounds = 64, 400
	db, key := store.NewMemory(), ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	for round := range rounds {
		ops := make([]crdt.Op, 8)
		for i := range ops {
			ops[i] = register(crdt.Stamp(round+1), 0).Op
			ops[i].Key.Record, ops[i].Seq = crdt.RecordID{1, byte((round*len(ops) + i) % records)}, crdt.Seq(round*len(ops)+i+1)
			ops[i].Value = crdt.Plain(value.Text(strings.Repeat("x", 500)))
		}
		ops[0].Key.Record[2] = byte(round % 50) // keeps a part of some batches alive
		err := db.Update(func(tx store.Tx) (err error) {
			for _, op := range sign(t, ops...) {
				_, putErr := Put(tx, new(crdt.NewRegister(op, crdt.Position{})))
				err = errors.Join(err, putErr)
			}
			for more := true; more && err == nil; {
				more, err = Prune(tx, "ops", nil)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	err := db.View(func(tx store.Tx) error {
		logged, current := 0, 0
		err := batches.Range("ops").Scan(tx, func(_ table.Key, ops []*crdt.Op) error { logged += len(ops); return nil })
		err = errors.Join(err, ScanSigned(tx, "ops", nil, func(_ []byte, r crdt.Register) error {
			current++
			return crdt.Verify(key.Public().(ed25519.PublicKey), [32]byte{}, &r.Op)
		}))
		all := 0
		err = errors.Join(err, Scan(tx, "ops", nil, func([]byte, crdt.Register) error { all++; return nil }))
		if current != all || logged > current+garbageBytesMin/500 {
			t.Errorf("the log has %d ops, and %d of the %d current ones", logged, current, all)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
