package crdt_test

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// changesOf returns a signed batch with a change of the given size for each record.
func changesOf(records, size int) (ops []crdt.Op) {
	author := crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}
	for r := range records {
		for f := range size {
			op := crdt.Op{
				Key:   crdt.Key{Pact: "tickets", Type: "ticket", Record: crdt.RecordID{1, byte(r)}, Field: crdt.Field(fmt.Sprint("f", f))},
				Stamp: crdt.Stamp(1<<40 + f/2), Author: author, Seq: crdt.Seq(len(ops) + 1), PactVersion: 1,
				Evidence: crdt.Evidence{Class: crdt.EvidencePoll}, Value: crdt.Plain(value.Text("on fire")),
			}
			if f%3 == 2 {
				op.Base = crdt.Base{Pred: crdt.OpID{Author: author, Seq: 900}, Origin: crdt.Position{Epoch: 5, Offset: 6}}
			}
			ops = append(ops, op)
		}
	}
	if err := crdt.Sign(private, pactID, crdt.Pointers(ops)); err != nil {
		panic(err)
	}
	return ops
}

// sameOp reports whether two ops have the same content and signature.
func sameOp(a, b crdt.Op) bool {
	sameBatch := bytes.Equal(crdt.EncodeOp(&a), crdt.EncodeOp(&b))
	a.Batch, b.Batch = nil, nil
	return sameBatch && reflect.DeepEqual(a, b)
}

func TestAnyListOfOpsSurvivesEncoding(t *testing.T) {
	all := changesOf(3, 4)
	unsigned := all[0]
	unsigned.Batch, unsigned.Author.Site = nil, "globex"
	loser, winner := crdt.NewRegister(all[1], crdt.Position{}), crdt.NewRegister(unsigned, crdt.Position{})
	conflict := crdt.NewConflict(&loser, &winner)
	all = append(all, unsigned, conflict.Op())
	rapid.Check(t, func(t *rapid.T) {
		var ops []crdt.Op
		for _, from := range rapid.SliceOf(rapid.IntRange(0, len(all)-1)).Draw(t, "runs") {
			ops = append(ops, all[from:rapid.IntRange(from+1, len(all)).Draw(t, "end")]...)
		}
		split := rapid.IntRange(0, len(ops)).Draw(t, "split")
		got, err := crdt.DecodeChanges(nil, crdt.AppendChanges(crdt.AppendChanges(nil, ops[:split]), ops[split:]))
		if err != nil || !slices.EqualFunc(got, ops, sameOp) {
			t.Fatalf("decoded %v, %v; want %v", got, err, ops)
		}
		for i := range got {
			if r := crdt.NewRegister(got[i], crdt.Position{}); r.Digest != ops[i].Digest() {
				t.Fatalf("op %d has a wrong digest", i)
			}
		}
	})
}

func TestOverwrittenOpLeavesOnlyItsDigest(t *testing.T) {
	ops := changesOf(1, 3)
	ops[1].Value = crdt.Plain(value.Text("secret"))
	digest := ops[1].Digest()
	if err := crdt.Sign(private, pactID, crdt.Pointers(ops)); err != nil {
		t.Fatal(err)
	}
	if b := crdt.AppendChanges(nil, ops); bytes.Contains(b, digest[:]) || bytes.Count(b, []byte("tickets")) != 1 {
		t.Errorf("a whole change has a digest, or its header twice: %q", b)
	}
	if b := crdt.AppendChanges(nil, slices.Delete(ops, 1, 2)); !bytes.Contains(b, digest[:]) || bytes.Contains(b, []byte("secret")) {
		t.Errorf("the rest of the change is %q", b)
	}
}

func TestDecodeChangesRefusesBadInput(t *testing.T) {
	b := crdt.AppendChanges(nil, changesOf(1, 4)[1:])
	for n := 1; n < len(b); n++ {
		if _, err := crdt.DecodeChanges(nil, b[:n]); !errors.Is(err, crdt.ErrMalformed) {
			t.Errorf("the first %d of %d bytes: %v", n, len(b), err)
		}
	}
	if _, err := crdt.DecodeChanges(nil, append([]byte{2<<3 | 2}, b[1:]...)); !errors.Is(err, crdt.ErrNewer) {
		t.Errorf("newer format: %v", err)
	}
	if _, err := crdt.DecodeChangesUpTo(nil, slices.Concat(b, b), 5); !errors.Is(err, crdt.ErrTooMany) {
		t.Errorf("6 ops, limit 5: %v", err)
	}
	if _, err := crdt.DecodeChangesUpTo(nil, slices.Concat(b, b), 6); err != nil {
		t.Errorf("6 ops, limit 6: %v", err)
	}
}

func FuzzDecodeChanges(f *testing.F) {
	f.Add(crdt.AppendChanges(nil, changesOf(2, 3)))
	f.Add(crdt.AppendChanges(nil, changesOf(2, 3)[1:5]))
	f.Fuzz(func(t *testing.T, b []byte) {
		ops, err := crdt.DecodeChanges(nil, b)
		if err != nil {
			if !errors.Is(err, crdt.ErrMalformed) && !errors.Is(err, crdt.ErrNewer) {
				t.Fatalf("unexpected kind of error: %v", err)
			}
			return
		}
		again, err := crdt.DecodeChanges(nil, crdt.AppendChanges(nil, ops))
		if err != nil || !slices.EqualFunc(again, ops, sameOp) {
			t.Errorf("after encoding again: %v, %v; want %v", again, err, ops)
		}
	})
}
