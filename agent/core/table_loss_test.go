package core_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
)

// orders returns the rows of the orders with the ids from first to last.
func orders(first, last int) (rows []string) {
	for id := first; id <= last; id++ {
		rows = append(rows, fmt.Sprintf("order id=%d name=tea", id))
	}
	return rows
}

// removeOrders deletes the orders with the ids from first to last, and syncs that.
func (db *database) removeOrders(first, last int) {
	for id := first; id <= last; id++ {
		db.remove("order", connectors.Key(fmt.Sprint(id)))
	}
	db.w.drain()
}

// newTablePair is newRestorableDatabases for two sites that both have tables.
func newTablePair(t *testing.T, rows ...string) (w *world, acme, globex *database) {
	w, acme, globex = newRestorableDatabases(t)
	for name, sys := range globex.cfg.Systems {
		sys.Capabilities.Table = true
		globex.cfg.Systems[name] = sys
	}
	acme.put(rows...)
	w.drain()
	return w, acme, globex
}

// drain syncs everything, and lets a second pass.
func (w *world) drain() {
	for range 4 {
		for _, s := range w.sites {
			for _, system := range s.systems() {
				for last := "none"; last != s.cursorOf(system); {
					last = s.cursorOf(system)
					s.listIn(system)
				}
			}
			for s.feed() || s.publish() || s.work() {
			}
		}
		w.now += 250
		for _, s := range w.sites {
			s.step(event.Woken{NowMillis: s.clock()})
		}
	}
}

func (s *site) cursorOf(system string) (cursor string) {
	s.view(func(tx store.Tx) error {
		st, err := waits.LoadSystemState(tx, system)
		cursor = string(st.GetCursor())
		return err
	})
	return cursor
}

func (db *database) asks(kind model.BrakeKind) (asks bool) {
	db.view(func(tx store.Tx) (err error) { asks, err = waits.IsBraking(tx, "order", kind); return err })
	return asks
}

// decide approves or rejects what a brake of some tables holds, once the guards have read their statements.
func (db *database) decide(kind model.BrakeKind, discard bool, systems ...string) {
	for _, system := range systems {
		for range 2 {
			db.step(event.Sampled{NowMillis: db.clock(), System: system})
			db.w.drain()
		}
		e := event.ResolveBrakeCommand{NowMillis: db.clock(), System: system, Kind: kind, Discard: discard}
		for more := true; more; more = e.After != nil {
			for _, eff := range db.stepEffects(e) {
				if result, ok := eff.(effect.ResolveBrakeResult); ok {
					e.After = result.Next
				}
			}
		}
	}
	db.w.drain()
	db.w.settle()
}

func TestTableAsksWhenItLosesOverHalfOfItsRows(t *testing.T) {
	t.Parallel()
	w, acme, globex := newTablePair(t, orders(1, 3)...)
	acme.removeOrders(1, 1)
	acme.put(orders(4, 43)...)
	w.drain()
	acme.removeOrders(23, 43)
	wantSynced(acme, globex, orders(2, 22)...)
	acme.removeOrders(22, 22)
	if globex.wantRows(orders(2, 22)...); !acme.asks(model.BrakeDeleteOut) {
		t.Error("the table has lost 22 of 42 rows, and does not ask")
	}
}

// A rejection brings back only those rows of other tables whose deletes the agent has read by then.
func TestMassLossHasTheOtherTablesPolled(t *testing.T) {
	t.Parallel()
	_, acme, _ := newTablePair(t, orders(1, 30)...)
	effects := acme.stepEffects(event.Sampled{NowMillis: acme.clock(), System: "order", Sample: model.Sample{Size: 30, Missing: 30, Absent: 30}})
	if !slices.ContainsFunc(effects, func(e effect.Effect) bool { poll, _ := e.(effect.Poll); return poll.System == "line" }) {
		t.Errorf("got the effects %+v, want a poll of the lines", effects)
	}
}

func TestRejectionTakesBackTheSentDeletes(t *testing.T) {
	t.Parallel()
	w, acme, globex := newTablePair(t, orders(1, 151)...)
	acme.removeOrders(151, 151)
	w.now += 2 * time.Hour.Milliseconds()
	for first := 1; first < 120; first += 10 {
		acme.removeOrders(first, first+9)
	}
	if n := len(globex.tables["order"].rows); n != 75 {
		t.Fatalf("the partner has %d rows, want 75", n)
	}
	acme.restart()
	w.now += 48 * time.Hour.Milliseconds() // the question waits for a weekend
	w.drain()
	acme.view(func(tx store.Tx) error {
		n, err := waits.CountSentDeletes(tx, acme.cfg, "order")
		if n != 75 {
			t.Errorf("the question counts %d sent deletes, want 75", n)
		}
		return err
	})
	acme.decide(model.BrakeDeleteOut, true, "order")
	wantSynced(acme, globex, orders(1, 150)...)

	acme.removeOrders(141, 150) // the count has started anew
	wantSynced(acme, globex, orders(1, 140)...)
}

func TestRejectionLeavesApprovedDeletesAlone(t *testing.T) {
	t.Parallel()
	_, acme, globex := newTablePair(t, orders(1, 80)...)
	acme.removeOrders(31, 80)
	acme.decide(model.BrakeDeleteOut, false, "order")
	wantSynced(acme, globex, orders(1, 30)...)
	acme.removeOrders(1, 30)
	acme.decide(model.BrakeDeleteOut, true, "order")
	wantSynced(acme, globex, orders(1, 30)...)
}

// Only one of the two tables is large enough to ask.
func TestRejectionTakesBackACascade(t *testing.T) {
	t.Parallel()
	for asking, size := range map[string][2]int{"line": {3, 30}, "order": {30, 3}} {
		t.Run(asking, func(t *testing.T) {
			rows := orders(1, size[0])
			var lines []connectors.Key
			for id := 1; id <= size[1]; id++ {
				rows, lines = append(rows, fmt.Sprintf("line id=%d order=%d", id, id%3+1)), append(lines, connectors.Key(fmt.Sprintf("%d/%d", id%3+1, id)))
			}
			_, acme, globex := newTablePair(t, rows...)
			acme.remove("line", lines...)
			acme.removeOrders(1, size[0])
			acme.decide(model.BrakeDeleteOut, true, asking)
			wantSynced(acme, globex, rows...)
		})
	}
}

// reload replaces all rows of the orders, and lets the agent compare them.
func (db *database) reload(rows ...string) {
	db.remove("order", slices.Sorted(maps.Keys(db.tables["order"].rows))...)
	db.put(rows...)
	db.step(event.Restored{NowMillis: db.clock(), System: "order", Rollback: connectors.Rollback{Replaced: true}})
	db.w.drain()
	db.endComparison()
	db.w.drain()
}

func TestComparisonDoesNotWaitForAKeyWithoutARow(t *testing.T) {
	t.Parallel()
	_, acme, _ := newTablePair(t, orders(1, 3)...)
	acme.step(event.Listed{NowMillis: acme.clock(), System: "order", Items: []connectors.Item{{Key: "9"}}, Next: connectors.Cursor(acme.cursorOf("order"))})
	acme.reload(orders(1, 2)...)
	if !acme.asks(model.BrakeRestored) {
		t.Errorf("the comparison has not ended; the holds are %+v", acme.allHolds())
	}
}

func TestReplacedTable(t *testing.T) {
	t.Parallel()
	before, seeds := orders(1, 3), []string{"order id=1 name=tea", "order id=2 name=seed", "order id=4 name=tea", "order id=5 name=seed"}
	for name, c := range map[string]struct {
		loaded, want          []string
		allowed, asks, reject bool
	}{
		"equal rows":     {loaded: before, want: before},
		"more rows":      {loaded: append(orders(1, 3), orders(5, 6)...), want: append(orders(1, 3), orders(5, 6)...)},
		"one row less":   {loaded: orders(1, 2), want: before, asks: true, reject: true},
		"rejected seeds": {loaded: seeds, want: before, asks: true, reject: true},
		"approved seeds": {loaded: seeds, want: seeds, asks: true},
		"always allowed": {loaded: seeds, want: seeds, allowed: true},
	} {
		t.Run(name, func(t *testing.T) {
			_, acme, globex := newTablePair(t, orders(1, 4)...)
			acme.removeOrders(4, 4)
			if sys := acme.cfg.Systems["order"]; c.allowed {
				sys.Brakes = map[model.BrakeKind]int{model.BrakeDeleteOut: model.BrakeOff}
				acme.cfg.Systems["order"] = sys
			}
			if acme.reload(c.loaded...); acme.asks(model.BrakeRestored) != c.asks {
				t.Fatalf("the holds are %+v", acme.allHolds())
			}
			if c.asks {
				globex.wantRows(before...)
				acme.decide(model.BrakeRestored, c.reject, "order")
			}
			wantSynced(acme, globex, c.want...)
		})
	}
}

func TestApprovalOfAReloadDoesNotCoverTheNext(t *testing.T) {
	t.Parallel()
	for name, first := range map[string][]string{"a missing row": orders(1, 2), "a changed row": append(orders(1, 2), "order id=3 name=seed")} {
		t.Run(name, func(t *testing.T) {
			_, acme, globex := newTablePair(t, orders(1, 3)...)
			acme.reload(first...)
			acme.decide(model.BrakeRestored, false, "order")
			wantSynced(acme, globex, first...)
			if acme.reload(orders(1, 3)...); !acme.asks(model.BrakeRestored) {
				t.Error("the second reload has not asked")
			}
			globex.wantRows(first...)
		})
	}
}

// The deleted row still has its rating in the old unit.
func TestRejectionLeavesRowsDeletedBeforeAMigration(t *testing.T) {
	t.Parallel()
	for seed := range uint64(2) {
		w, first, second := newRatings(t, seed)
		both := []*database{first, second}
		for _, db := range both {
			sys := db.cfg.Systems["shipper"]
			sys.Capabilities.Table = true
			db.cfg.Systems["shipper"] = sys
		}
		var before, after []int
		var keys []connectors.Key
		for id := 1; id <= 30; id++ {
			before, after, keys = append(before, id), append(after, 100*id), append(keys, connectors.Key(fmt.Sprint(id)))
		}
		first.put(ratings(before...)...)
		w.drain()
		first.remove("shipper", keys[29])
		w.drain()
		both[seed].alterRating("bigint", 100)
		w.settle()
		both[1-seed].alterRating("bigint", 100)
		w.settle()

		first.remove("shipper", keys[:29]...)
		w.drain()
		first.decide(model.BrakeDeleteOut, true, "shipper")
		wantSynced(first, second, ratings(after[:29]...)...)
	}
}
