//go:build long

package store_test

import (
	"cmp"
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/woocommercesim"
)

// TestCrashStore makes 1,000 sales and 500 restocks and picks of four SKUs on both sides. Meanwhile the
// agents are killed, and responses to their writes are lost. The variable SEED selects the random plan,
// and SALES another size.
func TestCrashStore(t *testing.T) {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("SEED"), "1"), 10, 64)
	must(t, err)
	sales, err := strconv.Atoi(cmp.Or(os.Getenv("SALES"), "1000"))
	must(t, err)
	for _, d := range []simkit.Definition{shopifysim.Definition(), woocommercesim.Definition()} {
		t.Run(d.Name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			w, p := newWorld(t, d, seed), newPlan(random, sales)
			if d.Name == "woocommerce" {
				// A number that a person saves there during the agent's write is lost, because no order
				// records it; see docs/connectors/woocommerce.md.
				for i := range p.movements {
					p.movements[i].inWarehouse = true
				}
			}
			w.createCatalog(p.initial)
			w.timeout = 12 * time.Minute // on a busy machine, the agents fall far behind

			w.shop.SetFaults(
				simkit.Fault{Type: simkit.FaultDropResponse, Kind: simkit.KindWrite, Rate: 0.05},
				simkit.Fault{Type: simkit.FaultDropRequest, Kind: simkit.KindWrite, Rate: 0.02},
			)
			duration := time.Duration(sales) * 60 * time.Millisecond
			sold, finished := w.start(p, random, duration)
			var kills [2]int
			w.killUntil(sold, 2*time.Second, random, &kills)
			lastSale := time.Now()
			w.killUntil(finished, 20*time.Second, random, &kills) // agents that are behind meet faults too
			w.shop.SetFaults()
			lastFault := time.Now()
			w.await("both sides to agree", func() error { return w.check(p) })
			converged := time.Now()
			w.checkIdle(20)
			must(t, w.check(p))

			t.Logf("seed %d: %d sales and %d restocks and picks in %v; final stock %v", seed, len(p.sales), len(p.movements), duration, p.stock())
			t.Logf("killed the store's agent %d times and the warehouse's %d times; lost %d requests or responses at the store",
				kills[0], kills[1], w.shop.Counts().Faults)
			w.mu.Lock()
			defer w.mu.Unlock()
			if len(w.deltas) > 0 {
				t.Logf("%d deltas to the store, and %d repetitions of them", len(w.deltas), w.repeatedDeltas)
			}
			t.Logf("converged %.1f s after the last sale, and %.1f s after the last fault, payment and shipment",
				converged.Sub(lastSale).Seconds(), converged.Sub(lastFault).Seconds())
			if w.shop.Counts().Faults == 0 {
				t.Error("no write to the store has failed")
			}
		})
	}
}

// killUntil kills and restarts a random agent after each random pause, and counts the kills of each. In
// between, the warehouse's agent loses the response to a commit.
func (w *world) killUntil(done <-chan struct{}, maxPause time.Duration, random *rand.Rand, kills *[2]int) {
	for {
		w.proxy.LoseCommit()
		select {
		case <-done:
			return
		case <-time.After(time.Duration(random.Int64N(int64(maxPause)))):
		}
		i := random.IntN(len(kills))
		must(w.t, w.agents[i].Kill())
		w.agents[i].Start()
		kills[i]++
	}
}

func TestOversellingAndSafetyStock(t *testing.T) {
	w := newWorld(t, shopifysim.Definition(), 1)
	w.createCatalog(10)
	await := func(inStore, inWarehouse []string, holds string) {
		t.Helper()
		w.await("the stock and "+holds, func() error { return errors.Join(w.checkStock(inStore, inWarehouse), w.checkHolds(holds)) })
	}
	stock := func(mugs, others int) []string {
		return plan{initial: others, movements: []movement{{line: line{"MUG", mugs - others}}}}.stock()
	}
	sellMugs := func(note string, n int, inWarehouse bool) {
		must(t, w.sell(sale{note: note, email: "ada@example.com", lines: []line{{"MUG", n}}, inWarehouse: inWarehouse}))
	}

	// Both sides sell the same mugs while an agent is down.
	must(t, w.warehouse.Kill())
	sellMugs("first", 10, false)
	sellMugs("second", 3, true)
	w.warehouse.Start()
	await(stock(-3, 10), stock(-3, 10), "counter.negative")
	must(t, w.move(movement{line{"MUG", 13}, true}))
	await(stock(10, 10), stock(10, 10), "")

	files, err := filepath.Glob(filepath.Join(w.store.Dir, "bindings", "*.yaml"))
	must(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		must(t, err)
		rig.WriteFile(t, file, strings.Replace(string(text), "available: available", "available: {field: available, safety_stock: 5}", 1))
	}
	w.store.Entente("agent", "reload")
	await(stock(5, 5), stock(10, 10), "")

	// The reserve covers the same race, although the store sells all that it shows.
	must(t, w.store.Kill())
	sellMugs("third", 5, false)
	sellMugs("fourth", 3, true)
	w.store.Start()
	await(stock(-3, 5), stock(2, 10), "")
	w.await("the orders", func() error {
		notes := []string{"first", "second", "third", "fourth"}
		return errors.Join(
			compare("the store's orders", slices.Collect(maps.Values(w.column("order", "order", "note"))), notes),
			compare("the warehouse's orders", w.query("SELECT note FROM orders"), notes),
			w.checkNoWork(),
		)
	})
	w.checkIdle(10)
}
