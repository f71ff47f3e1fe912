package core_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// bindColumns activates a binding of the table shipper with the given rules besides that of its key.
func (db *database) bindColumns(rules string) {
	c, sys := db.tables["shipper"], db.cfg.Systems["shipper"]
	text := "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: shipper}\npact: ops\nrecord: shipper\n" +
		"system: {name: shipper, connection: db}\nfields: {id: id, " + rules + "}\n"
	b, findings := binding.Load("binding.yaml", []byte(text), c.view.Whole())
	if b == nil {
		db.w.t.Fatal(findings)
	}
	sys.Binding = b
	db.cfg.Systems["shipper"] = sys
	for _, key := range slices.Sorted(maps.Keys(c.rows)) { // as the rebind job does
		c.store(c.rows[key], nil)
	}
}

// addRating gives both sites the column rating with their own values, and then binds it at one after the other, or at
// both before either hears of the other.
func addRating(t *testing.T, seed uint64, concurrently bool, atAcme, atGlobex []string, settings ...string) (w *world, acme, globex *database) {
	w, acme, globex = newDatabases(t, seed, "shipper", settings...)
	acme.bindColumns("")
	globex.bindColumns("")
	acme.put(atAcme...)
	w.settle()
	globex.put(atGlobex...)
	w.settle()
	order := []*database{acme, globex}
	if seed%2 == 1 {
		slices.Reverse(order)
	}
	for _, db := range order {
		db.bindColumns("rating: rating")
		if w.now += 1000; !concurrently {
			w.settle()
		}
		for concurrently && (db.work() || db.listNew("shipper")) {
		}
	}
	w.settle()
	return w, acme, globex
}

func TestDefaultOfNewColumnYieldsToAValue(t *testing.T) {
	t.Parallel()
	for name, concurrently := range map[string]bool{"one after the other": false, "concurrently": true} {
		t.Run(name, func(t *testing.T) {
			forSeeds(t, func(t *testing.T, seed uint64) {
				_, acme, globex := addRating(t, seed, concurrently,
					[]string{"shipper id=1 rating=5", "shipper id=2 rating=0", "shipper id=3 rating=0", "shipper id=4 rating=0", "shipper id=5"},
					[]string{"shipper id=1 rating=0", "shipper id=2 rating=4", "shipper id=3 rating=0", "shipper id=4", "shipper id=5 rating=3"})
				wantSynced(acme, globex, "shipper id=1 rating=5", "shipper id=2 rating=4", "shipper id=3 rating=0", "shipper id=4 rating=0", "shipper id=5 rating=3")
			})
		})
	}
}

func TestDifferentValuesOfNewColumnAreNotOverwrittenSilently(t *testing.T) {
	t.Parallel()
	five, four := []string{"shipper id=1 rating=5"}, []string{"shipper id=1 rating=4"}
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, acme, globex := addRating(t, seed, false, five, four)
		acme.wantRows(five...)
		globex.wantRows(four...)
		if held := append(acme.alertingHolds(), globex.alertingHolds()...); !slices.Equal(held, []string{"shipper:1 initial_sync.mismatch"}) {
			w.fatalf("holds %q", held)
		}
		globex.put(five...)
		w.settle()
		wantSynced(acme, globex, five...)

		w, acme, globex = addRating(t, seed, true, five, four)
		if len(acme.openConflicts()) != 1 || len(globex.openConflicts()) != 1 {
			w.fatalf("open conflicts %+v and %+v, want one at each site", acme.openConflicts(), globex.openConflicts())
		}

		_, acme, globex = addRating(t, seed, false, five, four, "on_initial_sync: prefer acme", "on_initial_sync: prefer acme")
		wantSynced(acme, globex, five...)
	})
}

// replaceRating replaces the column rating by stars, which has the given values by key.
func (db *database) replaceRating(stars map[connectors.Key]value.Value) {
	c := db.tables["shipper"]
	for _, key := range slices.Sorted(maps.Keys(c.rows)) {
		r := c.rows[key]
		r.Fields = map[string]value.Value{"id": r.Fields["id"], "stars": stars[key]}
		c.store(r, nil)
	}
}

func TestEditOfRenamedColumnIsSent(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, seed uint64) {
		w, acme, globex := newDatabases(t, seed, "shipper")
		acme.put("shipper id=1 rating=1", "shipper id=2 rating=2", "shipper id=3 rating=3", "shipper id=4 rating=4", "shipper id=5 rating=5")
		w.settle()
		// The last two look as if the column had been dropped and added again.
		acme.replaceRating(map[connectors.Key]value.Value{"1": value.Int(9), "2": value.Int(2), "3": value.Int(3), "4": value.Int(0)})
		globex.put("shipper id=2 rating=7")
		w.settle()
		acme.bindColumns("rating: stars")
		w.settle()
		acme.wantRows("shipper id=1 stars=9", "shipper id=2 stars=7", "shipper id=3 stars=3", "shipper id=4 stars=4", "shipper id=5 stars=5")
		wantSynced(globex, globex, "shipper id=1 rating=9", "shipper id=2 rating=7", "shipper id=3 rating=3", "shipper id=4 rating=4", "shipper id=5 rating=5")
		if held := acme.allHolds(); len(held) > 0 {
			w.fatalf("holds %+v", held)
		}
	})
}
