package outbox

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/proto/platform/lists"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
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
	o := open(tx)
	op.Seq = o.NextSeq(op.Author)
	return op, o.Append(&Entry{Op: op})
}

func releaseAll(*Entry) (bool, error) { return true, nil }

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
					o.Value = crdt.Plain(value.Text(strings.Repeat("x", rapid.SampledFrom([]int{1, 1 << 10}).Draw(t, "size"))))
					for range rapid.SampledFrom([]int{1, 1, crdt.ChangeOpsMax + 1}).Draw(t, "count") {
						got, err := add(tx, o)
						if seq++; err != nil || got.Seq != seq {
							t.Fatalf("seq %d, want %d (%v)", got.Seq, seq, err)
						}
						model = append(model, Entry{Op: got, After: last})
						last = got.ID()
					}
				case 6:
					for range min(len(model), rapid.SampledFrom([]int{1, 2 * crdt.ChangeOpsMax}).Draw(t, "dropped")) {
						i := min(len(model)-1, 1)
						e, _, err := Find(tx, "ops", model[i].Op.ID())
						if err := errors.Join(err, open(tx).Drop(e.Position)); err != nil {
							return err
						}
						model = slices.Delete(model, i, i+1)
					}
				case 7: // a scan of a buffer stores its rows first
					if err := open(tx).SignNew(signAll(false)); err != nil {
						return err
					}
					if pages, err := table.OutboxPages.Range().Count(tx); err != nil || len(model) == 0 && pages > 1 {
						t.Fatalf("an empty outbox has %d pages (%v)", pages, err)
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
	first := crdt.OpID{Author: op("title", 1).Author, Seq: 2}
	storetest.CheckRows(t, states, State{Next: 4, Author: first.Author, Seq: 2, Last: first, Len: 1, first: 2, firstUnacked: 3, appliedFrom: 3})
}

func TestLongOutboxFindsTheOpsOfEachRecord(t *testing.T) {
	ids := []crdt.RecordID{{0: 1, 8: 1}, {0: 2}, {8: 2}, {0: 3}}
	const long = 3000
	err := store.NewMemory().Update(func(raw store.Tx) error {
		tx := table.BufferOf(raw)
		var model []crdt.Op
		for _, n := range []struct{ appended, dropped int }{{long + 100, 700}, {1000, long}, {10, 0}, {0, 410}} {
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
		for more := true; more; {
			var err error
			if more, err = PruneLog(raw, "ops"); err != nil {
				return err
			}
		}
		rows := 0
		err := raw.Scan(nil, nil, func(_, _ []byte) error { rows++; return nil })
		if rows > 3 {
			t.Errorf("the empty outbox has %d rows, want its state, its last page and the usage", rows)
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
		o := open(tx)
		for range crdt.ChangeOpsMax {
			e := &Entry{Op: op("title", 1)}
			e.Op.Seq = o.NextSeq(e.Op.Author)
			if err := o.Append(e); err != nil {
				return err
			}
		}
		view := &countingTx{Tx: tx}
		_, err := Unacked(view, "ops", 0, pageSize)
		if view.gets != 3 {
			t.Errorf("%d reads, want those of the state, the page and its batch", view.gets)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func signAll(expectEcho bool) func([]*Entry) (bool, error) {
	return func(entries []*Entry) (bool, error) {
		ops := lists.Map(entries, func(e *Entry) *crdt.Op { return &e.Op })
		return expectEcho, crdt.Sign(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), [32]byte{}, ops)
	}
}

// localFeedState is everything that the echo of an op changes.
type localFeedState struct {
	Registers []crdt.Register
	Buckets   [localfeed.NumBuckets]localfeed.Bucket
	Bytes     [2]int64
}

// The local feed is the same whether the agent's batches return as a whole or op by op, also if a partner's ops come between.
func TestEchoEqualsReceivingEachOp(t *testing.T) {
	echoes := 0
	rapid.Check(t, func(t *rapid.T) {
		script := rapid.SliceOfN(rapid.IntRange(0, 47), 1, 40).Draw(t, "script")
		whole, n := runEchoScript(t, script, true)
		if single, _ := runEchoScript(t, script, false); !reflect.DeepEqual(whole, single) {
			t.Fatalf("with echoes:\n%+v\nwithout:\n%+v", whole, single)
		}
		echoes += n
	})
	if echoes == 0 {
		t.Error("no batch returned as a whole")
	}
}

// runEchoScript appends, signs and delivers ops as script says. It returns the local feed, and the number of whole echoes.
func runEchoScript(t *rapid.T, script []int, expectEcho bool) (state localFeedState, echoes int) {
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	check(store.NewMemory().Update(func(raw store.Tx) error {
		tx, head, sent := table.BufferOf(raw), crdt.Offset(0), uint64(0)
		deliver := func(ops []crdt.Op) {
			to, err := localfeed.NewReceiver(tx, "ops")
			check(err)
			registers := lists.Map(ops, func(o crdt.Op) crdt.Register {
				head++
				return crdt.NewRegister(o, crdt.Position{Epoch: 1, Offset: head})
			})
			for len(registers) > 0 {
				n, err := open(tx).Echo(to, registers)
				if check(err); n == 0 {
					record, err := localfeed.OpenRecord(tx, &registers[0].Op.Key)
					check(err)
					e, _, err := Find(tx, "ops", registers[0].Op.ID())
					check(err)
					_, err = to.Put(record, &registers[0], new(crdt.Register), e.Position)
					check(err)
				}
				registers, echoes = registers[max(n, 1):], echoes+min(n, 1)
			}
			check(to.Close())
		}
		for i, action := range append(script, 3) {
			o := op(crdt.Field("ab"[action/4%2:][:1]), 1)
			o.Key.Record[0], o.Stamp = byte(1+action/8%3), crdt.Stamp(10+i)
			switch action % 4 {
			case 0, 1:
				_, err := add(tx, o)
				check(err)
				continue
			case 2:
				check(open(tx).SignNew(signAll(expectEcho)))
				if o.Author.Site, o.Seq = "globex", crdt.Seq(i+1); action < 24 {
					deliver([]crdt.Op{o})
				}
			case 3:
				check(open(tx).SignNew(signAll(expectEcho)))
				run, err := UnackedRun(tx, "ops", sent, 1000, 1<<20, func(*crdt.Op) int { return 1 })
				check(err)
				deliver(run.Ops)
				sent = max(sent, run.Next)
			}
			check(tx.Flush())
			tx = table.BufferOf(raw)
		}
		check(localfeed.ScanSigned(tx, "ops", nil, func(_ []byte, r crdt.Register) error {
			r.Op.Batch = nil
			state.Registers = append(state.Registers, r)
			return nil
		}))
		slices.SortFunc(state.Registers, func(a, b crdt.Register) int { return a.Op.Key.Compare(b.Op.Key) })
		usage, err := localfeed.GetUsage(tx, "ops")
		check(err)
		state.Bytes = [2]int64{usage.Of("acme").Bytes, usage.Of("globex").Bytes}
		state.Buckets, err = localfeed.Buckets(tx, "ops")
		return err
	}))
	return state, echoes
}
