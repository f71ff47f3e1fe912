package journal

import (
	"errors"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

func TestOldValuesAreKeptApartErasedAndPruned(t *testing.T) {
	first, second := crdt.RecordID{1}, crdt.RecordID{2}
	// More lines than LinesMax, as for a wide table.
	wide := slices.Repeat([]Line{{Kind: Edited}, {Kind: Replaced, Type: "row", Field: "x", Old: "wide"}}, LinesMax+1)
	err := store.NewMemory().Update(func(tx store.Tx) error {
		want := func(stage string, since int64, values int, reach int64) {
			t.Helper()
			n := 0
			err := ScanOldValuesSince(tx, "p", since, func(v OldValue) error {
				if n++; (v.Old == "wide") != (v.Record == first) {
					t.Errorf("%s: record %s has the value %q", stage, v.Record, v.Old)
				}
				return nil
			})
			got, errReach := OldValuesSince(tx, "p")
			if n != values || got != reach || errors.Join(err, errReach) != nil {
				t.Errorf("%s: %d values since %d, %v; want %d since %d", stage, n, got, errors.Join(err, errReach), values, reach)
			}
		}
		local := []Line{{Kind: ReplacedLocal, System: "s", Field: "x", Old: "local"}}
		if err := errors.Join(Add(tx, "p", first, 10, wide), Add(tx, "other", first, 15, wide), Add(tx, "p", second, 20, local)); err != nil {
			return err
		}
		want("all", 0, LinesMax+2, 10)
		want("a period", 11, 1, 10)
		if old, err := LocalValues(tx, "s", crdt.Key{Pact: "p", Record: second, Field: "x"}, crdt.OpID{}); old != "local" || err != nil {
			t.Errorf("LocalValues = %q, %v", old, err)
		}
		if err := Scan(tx, "p", second, 0, func(Line) error { return errors.New("the timeline has an old value") }); err != nil {
			return err
		}
		if err := Erase(tx, "p", second); err != nil {
			return err
		}
		want("erased", 0, LinesMax+1, 10)
		_, err := Prune(tx, 11, 1<<30, 10)
		want("pruned", 0, 0, 11)
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
