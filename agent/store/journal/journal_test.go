package journal

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/crdt"
)

func sample() []Line {
	by := crdt.Author{Site: "acme", Agent: "main", Incarnation: 7}
	return []Line{
		{
			AtMillis: 5, Kind: Edited, System: "tracker", Field: "status", Op: crdt.OpID{Author: by, Seq: 2}, Base: crdt.OpID{Author: by, Seq: 1},
			Stamp: 9, By: "ana@acme.example", Evidence: crdt.Evidence{Class: crdt.EvidenceHistory, UncertaintyMillis: 3}, Binding: 4,
		},
		{AtMillis: 5, Kind: Failed, System: "tracker", Intent: 8, Code: "system.denied", Note: "the account may not write"},
	}
}

func TestRowsRoundTrip(t *testing.T) {
	var b Batch
	for _, l := range sample() {
		b.Add("p", crdt.RecordID{1}, &l)
	}
	p, err := b.pages[0].finish(5)
	if err != nil {
		t.Fatal(err)
	}
	storetest.CheckRows(t, pages, p)
	var got []Line
	err = store.NewMemory().Update(func(tx store.Tx) error {
		return errors.Join(b.Store(tx, 5), Scan(tx, "p", crdt.RecordID{1}, 0, func(l Line) error { got = append(got, l); return nil }))
	})
	if err != nil || !reflect.DeepEqual(got, sample()) {
		t.Errorf("got %+v (%v), want %+v", got, err, sample())
	}
}

// Steps of one record fill a sparse index, and large steps a dense one.
func TestIndexesFindAllLinesAndArePruned(t *testing.T) {
	id := func(n int) crdt.RecordID { return crdt.RecordID{byte(n >> 8), byte(n)} }
	want := map[crdt.RecordID][]int64{}
	err := store.NewMemory().Update(func(tx store.Tx) error {
		at := int64(0)
		for _, run := range []struct{ steps, records int }{{2*unindexedPagesMax + 5, 1}, {40, 600}, {unindexedPagesMax + 9, 2}} {
			for range run.steps {
				var b Batch
				at++
				for i := range run.records {
					record := id((int(at)*7 + i) % 700)
					b.Add("p", record, &Line{Kind: Edited, Intent: uint64(at)})
					want[record] = append(want[record], at)
				}
				if err := b.Store(tx, at); err != nil {
					return err
				}
			}
		}
		for _, before := range []int64{0, 2*unindexedPagesMax + 20} {
			if err := prune(tx, before, 1<<20); err != nil {
				return err
			}
			for n := 0; n < 700; n += 9 {
				var got []int64
				err := Scan(tx, "p", id(n), 0, func(l Line) error { got = append(got, int64(l.Intent)); return nil })
				last, lastErr := LastMillis(tx, "p", id(n))
				kept := slices.DeleteFunc(slices.Clone(want[id(n)]), func(at int64) bool { return at < before })
				if err != nil || lastErr != nil || !slices.Equal(got, kept) || last != kept[len(kept)-1] {
					t.Fatalf("record %d: got %v, the last at %d (%v, %v), want %v", n, got, last, err, lastErr, kept)
				}
			}
		}
		rows := 0
		err := errors.Join(prune(tx, at+1, 1<<20), tx.Scan(nil, nil, func(_, _ []byte) error { rows++; return nil }))
		if state, _ := states.At("p").Load(tx); rows != 1 || state.Bytes != 0 {
			t.Errorf("%d rows and %d bytes are left, want only the state", rows, state.Bytes)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestPruneKeepsTheNewestLinesWithinTheSizeLimit(t *testing.T) {
	const limit = 20_000
	err := store.NewMemory().Update(func(tx store.Tx) error {
		for at := range int64(100) {
			var b Batch
			for _, l := range sample() {
				b.Add("p", crdt.RecordID{1}, &l)
				b.Add("p", crdt.RecordID{2}, &l)
				b.Add("q", crdt.RecordID{1}, &l)
			}
			if err := b.Store(tx, at); err != nil {
				return err
			}
		}
		for more := true; more; {
			var err error
			if more, err = Prune(tx, 0, limit, 10); err != nil {
				return err
			}
		}
		size := 0
		err := tx.Scan(nil, nil, func(key, value []byte) error { size += len(key) + len(value); return nil })
		last, lastErr := LastMillis(tx, "q", crdt.RecordID{1})
		if size < limit*9/10 || size > limit*21/20 || last != 99 {
			t.Errorf("%d bytes are left, and the newest line has the time %d", size, last)
		}
		return errors.Join(err, lastErr)
	})
	if err != nil {
		t.Fatal(err)
	}
}

func prune(tx store.Tx, beforeMillis int64, rowsMax int) error {
	_, err := Prune(tx, beforeMillis, 1<<30, rowsMax)
	return err
}

// The model is a slice of the lines that were added.
func TestJournalMatchesModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		db := store.NewMemory()
		type entry struct {
			record byte
			line   Line
		}
		var all []entry
		update := func(fn func(store.Tx) error) {
			if err := db.Update(fn); err != nil {
				t.Fatal(err)
			}
		}
		var now int64 = 100
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			now += rapid.Int64Range(0, 3).Draw(t, "pause")
			if rapid.IntRange(0, 4).Draw(t, "prune") == 0 {
				before := now - rapid.Int64Range(0, 10).Draw(t, "keep")
				update(func(tx store.Tx) error { return prune(tx, before, 1000) })
				var kept []entry
				for _, e := range all {
					if e.line.AtMillis >= before {
						kept = append(kept, e)
					}
				}
				all = kept
				continue
			}
			record := byte(rapid.IntRange(1, 3).Draw(t, "record"))
			var lines []Line
			for i := range rapid.IntRange(0, 3).Draw(t, "lines") {
				l := Line{AtMillis: now, Kind: Held, Code: fmt.Sprint(len(all) + i)}
				lines = append(lines, l)
			}
			for _, l := range lines {
				all = append(all, entry{record, l})
			}
			update(func(tx store.Tx) error { return Add(tx, "p", crdt.RecordID{record}, now, lines) })
		}
		since := rapid.Int64Range(99, now+1).Draw(t, "since")
		for record := byte(1); record <= 3; record++ {
			var want, got []Line
			for _, e := range all {
				if e.record == record && e.line.AtMillis >= since {
					want = append(want, e.line)
				}
			}
			update(func(tx store.Tx) error {
				return Scan(tx, "p", crdt.RecordID{record}, since, func(l Line) error { got = append(got, l); return nil })
			})
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("record %d since %d: %v, want %v", record, since, got, want)
			}
		}
	})
}

func TestPruneDeletesLimitedRows(t *testing.T) {
	db := store.NewMemory()
	count := func() (n int) {
		_ = db.View(func(tx store.Tx) error {
			return tx.Scan(nil, nil, func(_, _ []byte) error { n++; return nil })
		})
		return n
	}
	err := db.Update(func(tx store.Tx) error {
		for at := range int64(10) {
			if err := Add(tx, "p", crdt.RecordID{1}, at, sample()); err != nil {
				return err
			}
		}
		return prune(tx, 8, 3)
	})
	if err != nil || count() != 15 {
		t.Fatalf("%d rows are left (%v), want 7 and 7 index rows, and the state", count(), err)
	}
	if err := db.Update(func(tx store.Tx) error { return prune(tx, 8, 100) }); err != nil || count() != 5 {
		t.Fatalf("%d rows are left (%v), want 2 and 2 index rows, and the state", count(), err)
	}
}

func TestAddLimitsLinesAndNotes(t *testing.T) {
	db := store.NewMemory()
	lines := make([]Line, LinesMax+1)
	for i := range lines {
		lines[i] = Line{AtMillis: 1, Kind: Held, Note: strings.Repeat("n", noteBytesMax+1)}
	}
	n := 0
	err := db.Update(func(tx store.Tx) error {
		err := Add(tx, "p", crdt.RecordID{1}, 1, lines)
		return errors.Join(err, Scan(tx, "p", crdt.RecordID{1}, 0, func(l Line) error {
			n++
			if len(l.Note) != noteBytesMax || !bytes.HasPrefix([]byte(l.Note), []byte("nn")) {
				t.Errorf("a note of %d bytes", len(l.Note))
			}
			return nil
		}))
	})
	if err != nil || n != LinesMax {
		t.Errorf("%d lines (%v), want %d", n, err, LinesMax)
	}
}
