package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

// No step takes all links to a record, since a transaction is bounded; none is forgotten.
func TestLinksAreRepointedInParts(t *testing.T) {
	const children = 30
	w, acme, globex, keys, twins := three(t)
	for _, s := range w.sites {
		p := *s.cfg.Pacts["ops"]
		p.Merges = []crdt.Site{"acme", "globex"}
		s.cfg.Pacts["ops"] = &p
	}
	one, two, follower := acme.recordOf(keys[0]), acme.recordOf(keys[1]), 1
	if slices.Compare(one[:], two[:]) > 0 {
		follower = 0
	}
	acme.step(core.Merged{NowMillis: acme.clock(), Pact: "ops", One: one, Two: two})
	w.rest()
	for range children {
		acme.sys.Create("jane", fields("title", "child", "parent", string(keys[follower])), time.Time{})
	}
	w.rest()
	globex.step(core.Merged{NowMillis: globex.clock(), Pact: "ops", One: one, Two: two, Apart: true})
	globex.step(core.Woken{NowMillis: globex.clock()})
	globex.view(func(tx store.Tx) error {
		st, err := core.StatusOf(tx, "desk")
		if st.Reads > children/2 {
			t.Errorf("%d records were taken at once", st.Reads)
		}
		return err
	})
	globex.open()
	w.rest()
	tied := 0
	for _, key := range globex.sys.Keys() {
		if rec, _ := globex.sys.Get(key); rec.Fields["parent"].AsText() == string(twins[follower]) {
			tied++
		}
	}
	if tied != children {
		t.Errorf("%d of %d links name the record that was told apart", tied, children)
	}
}
