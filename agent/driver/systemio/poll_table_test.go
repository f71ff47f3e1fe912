package systemio_test

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/connectors"
)

// reloadedTable has the linked keys 1, 2 and 3. It starts empty, and each row is back after its delay.
type reloadedTable struct {
	*fake
	start time.Time
	back  map[connectors.Key]time.Duration
}

func (r reloadedTable) Absent(_ context.Context, keys []connectors.Key) ([]connectors.Key, error) {
	return slices.DeleteFunc(slices.Clone(keys), func(key connectors.Key) bool { return r.back[key] != 0 && time.Since(r.start) >= r.back[key] }), nil
}

func (reloadedTable) ActiveKeys(after connectors.Key, _ int) ([]connectors.Key, error) {
	return slices.DeleteFunc([]connectors.Key{"1", "2", "3"}, func(key connectors.Key) bool { return key <= after }), nil
}

func (reloadedTable) WithoutPendingDelete(keys []connectors.Key) ([]connectors.Key, error) {
	return keys, nil
}

func (reloadedTable) IsCheckingRestore() (bool, error) { return false, nil }

func (reloadedTable) Recovery() (model.Recovery, error) { return model.Recovery{}, nil }

func (reloadedTable) Position() (model.Position, error) { return model.Position{}, nil }

func (reloadedTable) CountActive() (int, error) { return 0, nil }

func (reloadedTable) GuardsDeletes() bool { return true }

func (reloadedTable) GuardsEdits() bool { return true }

func (reloadedTable) IsGuardReading() (bool, error) { return false, nil }

func (reloadedTable) SampleKeys() ([]connectors.Key, error) { return nil, nil }

func (reloadedTable) Compare([]connectors.Key, []connectors.ReadResult) (model.Sample, error) {
	return model.Sample{}, nil
}

func TestRowsVanishOnceTheReloadHasEnded(t *testing.T) {
	for _, restored := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			d := &fake{cursor: connectors.Cursor("old"), changes: func(cursor string) (connectors.Page, error) {
				if cursor == "old" {
					return connectors.Page{}, &connectors.Error{Class: connectors.ClassCursorExpired, Restored: restored}
				}
				return page("new", false), nil
			}}
			table := reloadedTable{d, time.Now(), map[connectors.Key]time.Duration{"1": 4 * time.Second, "2": 9 * time.Second}}
			watchDeletes(t, systemio.PollerConfig{System: "table", Connector: table, Shadows: table, Engine: d, Cursors: d, Now: time.Now}, 30*time.Second)
			var keys []connectors.Key
			for _, e := range d.received() {
				if v, ok := e.(event.Vanished); ok && v.Restored == restored {
					keys = append(keys, v.Keys...)
				}
			}
			if !slices.Equal(keys, []connectors.Key{"3"}) {
				t.Errorf("restored %t: the keys %v vanished, want only 3", restored, keys)
			}
		})
	}
}

// drainedTable has 100 linked keys. It lacks 5 of them at the start, and 80 after two seconds.
type drainedTable struct {
	reloadedTable
	keys []connectors.Key
}

func (d drainedTable) gone() []connectors.Key {
	if time.Since(d.start) < 2*time.Second {
		return d.keys[:5]
	}
	return d.keys[:80]
}

func (d drainedTable) Absent(_ context.Context, keys []connectors.Key) ([]connectors.Key, error) {
	return slices.DeleteFunc(slices.Clone(keys), func(key connectors.Key) bool { return !slices.Contains(d.gone(), key) }), nil
}

func (d drainedTable) ActiveKeys(after connectors.Key, _ int) ([]connectors.Key, error) {
	return slices.DeleteFunc(slices.Clone(d.keys), func(key connectors.Key) bool { return key <= after }), nil
}

func (drainedTable) Read(_ context.Context, keys []connectors.Key, _ connectors.Selection) []connectors.ReadResult {
	results := make([]connectors.ReadResult, len(keys))
	for i, key := range keys {
		results[i].Record.Key = key
	}
	return results
}

func (d drainedTable) SampleKeys() ([]connectors.Key, error) { return d.keys, nil }

func (d drainedTable) Compare(keys []connectors.Key, _ []connectors.ReadResult) (model.Sample, error) {
	return model.Sample{Size: len(keys), Missing: len(d.gone())}, nil
}

func TestRowsThatVanishDuringTheWaitAreCountedFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &fake{cursor: connectors.Cursor("old"), changes: func(string) (connectors.Page, error) { return page("new", false), nil }}
		table := drainedTable{reloadedTable: reloadedTable{fake: d, start: time.Now()}}
		for id := 100; id < 200; id++ {
			table.keys = append(table.keys, connectors.Key(strconv.Itoa(id)))
		}
		watchDeletes(t, systemio.PollerConfig{System: "table", Connector: table, Shadows: table, Engine: d, Cursors: d, Now: time.Now}, 30*time.Second)
		for _, e := range d.received() {
			switch e := e.(type) {
			case event.Vanished:
				t.Fatalf("%d keys vanished before the core got a sample", len(e.Keys))
			case event.Sampled:
				if e.Sample.Absent != 80 {
					t.Errorf("the sample counts %d absent rows, want 80", e.Sample.Absent)
				}
				return
			}
		}
		t.Error("the core got no sample")
	})
}

// countedTable has no linked rows, and counts the checks for absent ones.
type countedTable struct {
	reloadedTable
	checks *int
}

func (c countedTable) ActiveKeys(connectors.Key, int) ([]connectors.Key, error) {
	*c.checks++
	return nil, nil
}

func TestCheckIsRepeatedOnlyIfRowsWereSeenBefore(t *testing.T) {
	for want, first := range map[int]connectors.Page{1: page("new", false), 2: page("new", false, "1")} {
		synctest.Test(t, func(t *testing.T) {
			d := &fake{cursor: connectors.Cursor("old"), changes: func(cursor string) (connectors.Page, error) {
				if cursor == "old" {
					return first, nil
				}
				return page("new", false), nil
			}}
			table := countedTable{reloadedTable{fake: d}, new(int)}
			watchDeletes(t, systemio.PollerConfig{System: "table", Connector: table, Shadows: table, Engine: d, Cursors: d, Now: time.Now}, 10*time.Minute)
			if *table.checks != want {
				t.Errorf("%d checks after a listing of %d rows, want %d", *table.checks, len(first.Items), want)
			}
		})
	}
}

// watchDeletes runs a poller for a while.
func watchDeletes(t *testing.T, c systemio.PollerConfig, duration time.Duration) {
	l := systemio.NewPoller(c)
	ctx, cancel := context.WithTimeout(t.Context(), duration)
	defer cancel()
	var loops sync.WaitGroup
	for _, run := range []func(context.Context) error{l.Run, l.WatchDeletes} {
		loops.Go(func() {
			if err := run(ctx); err != nil {
				t.Error(err)
			}
		})
	}
	loops.Wait()
}
