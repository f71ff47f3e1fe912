package journal

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

func TestScanRecentListsNewestFirstInPages(t *testing.T) {
	const now = 1_800_000_000_000
	var want []Change
	// An old change, a burst within one millisecond, a dense period, and a change after now.
	for _, run := range []struct{ start, step, count int64 }{{5, 1, 1}, {now - 9e8, 0, 600}, {now - 7e6, 1, 900}, {now + 50, 1, 1}} {
		for i := range run.count {
			want = append(want, Change{run.start + i*run.step, "p", crdt.RecordID{byte(i >> 8), byte(i)}})
		}
	}
	var got []Change
	err := store.NewMemory().Update(func(tx store.Tx) error {
		for _, c := range want {
			if err := Add(tx, c.Pact, c.Record, c.AtMillis, []Line{{Kind: Edited}}); err != nil {
				return err
			}
		}
		for before, n := (Change{AtMillis: now}), -1; n < len(got); before = got[len(got)-1] {
			n = len(got)
			err := ScanRecent(tx, before, func(c Change) error {
				if got = append(got, c); len(got)%250 == 0 {
					return store.ErrStop
				}
				return nil
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
	if slices.Reverse(got); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %d changes (%v), want the %d that were added, in reverse order", len(got), err, len(want))
	}
}
