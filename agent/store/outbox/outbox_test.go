package outbox

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/store/storetest"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/sign"
	"github.com/entente-sync/entente/crdt/value"
)

func op(field crdt.Field, incarnation uint64) crdt.Op {
	return crdt.Op{
		Key:   crdt.Key{Pact: "ops", Type: "ticket", Record: crdt.RecordID{1}, Field: field},
		Stamp: 5, Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: incarnation}, PactVersion: 1,
		Evidence: crdt.Evidence{Class: crdt.EvidencePoll}, Value: crdt.Plain(value.Text("x")),
	}
}

// open returns the outbox of the pact of op.
func open(tx store.Tx) *Outbox {
	o, err := Open(tx, "ops")
	if err != nil {
		panic(err)
	}
	return o
}

func add(tx store.Tx, op crdt.Op) (crdt.Op, error) {
	e, err := open(tx).Append(&op, 0, nil)
	if err == nil {
		op.Seq = e.Op.Seq
	}
	return op, err
}

func releaseAll(*Entry) (bool, error) { return true, nil }

func sample() Entry {
	o := op("title", 1)
	o.Seq, o.Value = 1, nil
	return Entry{Position: 3, Op: o, After: o.ID(), SinceMillis: 4, Awaited: true, Applied: true, Rebase: &crdt.Base{Pred: o.ID()}}
}

// TestOutboxIsAQueue compares the outbox with a slice. Sequence numbers are contiguous per author,
// After is the preceding op, and entries are removed from the front only once they are acknowledged
// and covered by the cursor.
func TestOutboxIsAQueue(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := store.NewMemory()
		var model []Entry
		var last crdt.OpID
		seq, incarnation := crdt.Seq(0), uint64(1)
		err := s.Update(func(tx store.Tx) error {
			if rapid.Bool().Draw(t, "buffered") {
				tx = table.BufferOf(tx)
			}
			for range rapid.IntRange(1, 30).Draw(t, "steps") {
				switch rapid.IntRange(0, 7).Draw(t, "what") {
				case 0:
					incarnation++
					seq = 0
				case 1, 2:
					field := rapid.SampledFrom([]crdt.Field{"title", "status"}).Draw(t, "field")
					o := op(field, incarnation)
					o.Value = crdt.Plain(value.Text(strings.Repeat("x", rapid.SampledFrom([]int{1, inlineBytesMax}).Draw(t, "size"))))
					for range rapid.SampledFrom([]int{1, 1, pageSize - 1}).Draw(t, "count") {
						got, err := add(tx, o)
						if seq++; err != nil || got.Seq != seq {
							t.Fatalf("seq %d, want %d (%v)", got.Seq, seq, err)
						}
						model = append(model, Entry{Op: got, After: last})
						last = got.ID()
					}
				case 6:
					for range min(len(model), rapid.SampledFrom([]int{1, 2 * pageSize}).Draw(t, "dropped")) {
						i := min(len(model)-1, 1)
						e, _, err := Find(tx, "ops", model[i].Op.ID())
						if err := errors.Join(err, open(tx).Drop(e.Position)); err != nil {
							return err
						}
						model = slices.Delete(model, i, i+1)
					}
				case 7: // a scan of a buffer stores its rows first
					rows := 0
					if err := tx.Scan(nil, nil, func(_, _ []byte) error { rows++; return nil }); err != nil {
						return err
					}
					if authors, err := table.OutboxAuthors.Range().Count(tx); err != nil || len(model) == 0 && rows > authors+1 {
						t.Fatalf("an empty outbox has %d rows and %d authors (%v)", rows, authors, err)
					}
				case 3:
					if len(model) == 0 {
						continue
					}
					i := rapid.IntRange(0, len(model)-1).Draw(t, "acked")
					e, ok, err := Find(tx, "ops", model[i].Op.ID())
					if err != nil || !ok {
						t.Fatalf("find %s: %v %v", model[i].Op.ID(), ok, err)
					}
					model[i].Acked, model[i].Offset = true, crdt.Offset(rapid.IntRange(1, 9).Draw(t, "offset"))
					if err := open(tx).Ack(e.Position, model[i].Offset); err != nil {
						return err
					}
				case 4:
					cursor := crdt.Offset(rapid.IntRange(1, 9).Draw(t, "cursor"))
					for len(model) > 0 && model[0].Acked && model[0].Offset <= cursor {
						model = model[1:]
					}
					if _, err := open(tx).DropCovered(cursor, releaseAll); err != nil {
						return err
					}
				case 5:
					if len(model) > 0 {
						last = model[0].After // earlier ops have a known outcome
					}
					for i := range model {
						model[i].Acked, model[i].Offset, model[i].After = false, 0, last
						last = model[i].Op.ID()
					}
					if err := open(tx).ResetAcks(); err != nil {
						return err
					}
				}
				compare(t, tx, model)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	})
}

func compare(t *rapid.T, tx store.Tx, model []Entry) {
	all, err := List(tx, "ops")
	if err != nil || len(all) != len(model) {
		t.Fatalf("%d entries, want %d (%v)", len(all), len(model), err)
	}
	waiting, pending := 0, 0
	for i, e := range all {
		if e.Op.ID() != model[i].Op.ID() || e.After != model[i].After || e.Acked != model[i].Acked || !bytes.Equal(e.Op.Value, model[i].Op.Value) {
			t.Fatalf("entry %d is %+v, want %+v", i, e, model[i])
		}
		if !e.Acked {
			waiting++
		}
		if e.Op.Key.Field == "title" {
			pending++
		}
	}
	batch, err := Unacked(tx, "ops", 0, 1000)
	if err != nil || len(batch) != waiting {
		t.Fatalf("batch of %d, want %d (%v)", len(batch), waiting, err)
	}
	key := op("title", 1).Key
	own, err := Pending(tx, key)
	if err != nil || len(own) != pending {
		t.Fatalf("%d pending, want %d (%v)", len(own), pending, err)
	}
	if st, err := GetState(tx, "ops"); err != nil || st.Len != uint64(len(model)) {
		t.Fatalf("state %+v (%v), want %d entries", st, err, len(model))
	}
}

func TestOlderAuthorIsRefused(t *testing.T) {
	err := store.NewMemory().Update(func(tx store.Tx) error {
		if _, err := add(tx, op("title", 2)); err != nil {
			return err
		}
		_, err := add(tx, op("title", 1))
		return err
	})
	if !errors.Is(err, ErrAuthor) {
		t.Error(err)
	}
}

func TestRowsRoundTrip(t *testing.T) {
	e := sample()
	p := &[pageSize]slot{3: {Entry: e, spilled: true, indexed: true}}
	storetest.CheckRows(t, pages, p)
	p[4].Entry, p[5].Entry = Entry{Position: 4, Op: e.Op}, Entry{Position: 5, Op: e.Op, After: previousID(&e.Op)}
	storetest.CheckRows(t, pages, p)
	storetest.CheckRows(t, ackRows, acks{1: 300})
	storetest.CheckRows(t, states, State{Next: 4, Author: e.Op.Author, Seq: 2, Last: e.After, Len: 1, first: 2, firstUnacked: 3, indexed: 1, appliedFrom: 3})

	ops := []crdt.Op{op("a", 1), op("b", 1), op("c", 1)}
	ops[0].Seq, ops[1].Seq, ops[2].Seq = 1, 2, 3
	if err := sign.Sign(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), [32]byte{}, ops[:2], nil); err != nil {
		t.Fatal(err)
	}
	p = new([pageSize]slot)
	for i, position := range []uint64{1, 2, 31} {
		p[position].Entry = Entry{Position: position, Op: ops[i], After: previousID(&ops[i])}
	}
	storetest.CheckRows(t, pages, p)
	storetest.CheckRows(t, opRows, ops[0])
	row := &tagRow{tags: []byte("abcd")}
	row.addToFilter(row.tags)
	storetest.CheckRows(t, tags, row)
}

// While a long outbox drains and grows, its entries alternate between tagged and indexed.
func TestLongOutboxFindsTheOpsOfEachRecord(t *testing.T) {
	ids := []crdt.RecordID{{0: 1, 8: 1}, {0: 2}, {8: 2}, {0: 3}} // the middle two have the same tag
	err := store.NewMemory().Update(func(raw store.Tx) error {
		tx := table.BufferOf(raw)
		var model []crdt.Op
		for _, n := range []struct{ appended, dropped int }{{taggedMax + 100, 700}, {1000, taggedMax}, {10, 0}, {0, 410}} {
			for i := range n.appended {
				o := op("title", 1)
				o.Key.Record = ids[i/3%len(ids)]
				o, err := add(tx, o)
				if err != nil {
					return err
				}
				model = append(model, o)
			}
			for _, o := range model[:n.dropped] {
				e, err := open(tx).Peek(o.ID())
				if err := errors.Join(err, open(tx).Ack(e.Position, 1)); err != nil {
					return err
				}
			}
			for more := true; more; {
				var err error
				if more, err = open(tx).DropCovered(1, releaseAll); err != nil {
					return err
				}
			}
			if err := tx.Flush(); err != nil {
				return err
			}
			model, tx = model[n.dropped:], table.BufferOf(raw)
			for _, id := range ids {
				want := slices.DeleteFunc(slices.Clone(model), func(o crdt.Op) bool { return o.Key.Record != id })
				got, err := open(tx).PeekAll(&crdt.Key{Pact: "ops", Type: "ticket", Record: id})
				if err != nil || !slices.EqualFunc(got, want, func(a *Entry, b crdt.Op) bool { return a.Op.ID() == b.ID() }) {
					t.Fatalf("after %+v, record %s has %d ops, want %d (%v)", n, id, len(got), len(want), err)
				}
			}
		}
		rows := 0
		err := raw.Scan(nil, nil, func(_, _ []byte) error { rows++; return nil })
		if rows != 2 {
			t.Errorf("the empty outbox has %d rows, want its state and its author", rows)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// countingTx counts the rows that are read.
type countingTx struct {
	store.Tx
	gets int
}

func (c *countingTx) Get(key []byte) ([]byte, bool, error) {
	c.gets++
	return c.Tx.Get(key)
}

// A view caches nothing.
func TestBatchReadsEachRowOnce(t *testing.T) {
	err := store.NewMemory().Update(func(tx store.Tx) error {
		for range pageSize - 1 {
			if _, err := add(tx, op("title", 1)); err != nil {
				return err
			}
		}
		view := &countingTx{Tx: tx}
		_, err := Unacked(view, "ops", 0, pageSize)
		if view.gets != 3 {
			t.Errorf("%d reads, want those of the state, the page and its acknowledgments", view.gets)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// A proof may make a value too large for the row that it shares.
func TestSignNewStoresEveryValue(t *testing.T) {
	err := store.NewMemory().Update(func(tx store.Tx) error {
		for _, size := range []int{1, inlineBytesMax - 10, inlineBytesMax} {
			o := op("title", 1)
			o.Value = crdt.Plain(value.Text(strings.Repeat("x", size)))
			if _, err := add(tx, o); err != nil {
				return err
			}
		}
		var want []crdt.Op
		err := open(tx).SignNew(func(ops []crdt.Op) error {
			want = ops
			return sign.Sign(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), [32]byte{}, ops, nil)
		})
		got, listErr := List(tx, "ops")
		if len(got) != 3 || !slices.EqualFunc(got, want, func(e Entry, o crdt.Op) bool { return bytes.Equal(e.Op.Value, o.Value) }) {
			t.Errorf("the outbox has %+v, want %+v", got, want)
		}
		return errors.Join(err, listErr)
	})
	if err != nil {
		t.Fatal(err)
	}
}
