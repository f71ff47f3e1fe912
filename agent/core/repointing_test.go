package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// No step takes all links to a record, since a transaction is bounded; none is forgotten.
func TestLinksAreRepointedInParts(t *testing.T) {
	const children = 30
	w, acme, globex, keys, twins := three(t)
	w.joinable()
	one, two, follower := acme.recordOf(keys[0]), acme.recordOf(keys[1]), 1
	if slices.Compare(one[:], two[:]) > 0 {
		follower = 0
	}
	acme.step(core.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: one, Second: two})
	w.rest()
	for range children {
		acme.sys.Create("jane", fields("title", "child", "parent", string(keys[follower])), time.Time{})
	}
	w.rest()
	globex.step(core.MergeCommand{NowMillis: globex.clock(), Pact: "ops", First: one, Second: two, Unmerge: true})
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

// joinable lets both sites merge records.
func (w *world) joinable() {
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Merges = []crdt.Site{"acme", "globex"}
	}
}

func (s *site) blocksOnly(key connectors.Key, want ...connectors.Key) {
	s.w.t.Helper()
	got := s.blocks(key)
	if len(got) != len(want) || slices.ContainsFunc(want, func(k connectors.Key) bool { return !slices.Contains(got, string(k)) }) {
		s.w.fatalf("%s: %s blocks %v, want %v", s.name, key, got, want)
	}
}

func TestElementsAreRepointed(t *testing.T) {
	for name, tc := range map[string]struct{ both, flying bool }{
		"alone": {}, "beside the leader": {both: true}, "while it is written": {flying: true},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, keys, twins := three(t)
			w.joinable()
			one, two := acme.recordOf(keys[0]), acme.recordOf(keys[1])
			if slices.Compare(one[:], two[:]) < 0 { // the follower first
				slices.Reverse(keys[:2])
				slices.Reverse(twins[:2])
			}
			acme.step(core.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: one, Second: two})
			w.rest()
			n := 1
			if tc.both {
				n = 2
			}
			acme.block(keys[2], keys[:n]...)
			acme.observe(keys[2])
			for acme.publish() {
				continue
			}
			if globex.untilWrite(twins[2]); !tc.flying {
				w.rest()
				globex.blocksOnly(twins[2], twins[1])
			}
			globex.step(core.MergeCommand{NowMillis: globex.clock(), Pact: "ops", First: one, Second: two, Unmerge: true})
			w.rest()
			acme.blocksOnly(keys[2], keys[:n]...)
			globex.blocksOnly(twins[2], twins[:n]...)
			globex.block(twins[2], twins[1:n]...) // each stands for itself again
			w.rest()
			acme.blocksOnly(keys[2], keys[1:n]...)
			if len(w.hub.lost)+len(acme.holds())+len(globex.holds()) > 0 {
				t.Errorf("conflicts %v, holds %v and %v", w.hub.lost, acme.holds(), globex.holds())
			}
		})
	}
}

func TestTwoSetsShowTheSameElement(t *testing.T) {
	w, acme, globex, keys, twins := three(t)
	acme.block(keys[0], keys[1])
	acme.tag(keys[0], string(keys[1]))
	w.rest()
	globex.blocksOnly(twins[0], twins[1])
	globex.tagged(twins[0], string(keys[1]))
}

// The leader had the follower's local record, and gets one of its own.
func TestElementFollowsALeaderThatIsMadeAnew(t *testing.T) {
	w, acme, globex, keys, twins := three(t)
	w.joinable()
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Calls: []memory.Call{memory.CallCreate}, Field: "title", Value: value.Text("late")})
	follower, leader, late := acme.recordOf(keys[1]), crdt.RecordID{}, connectors.Key("")
	for late == "" || slices.Compare(leader[:], follower[:]) > 0 {
		late = acme.sys.Create("jane", fields("title", "late"), time.Time{})
		w.rest()
		leader = acme.recordOf(late)
	}
	acme.step(core.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: leader, Second: follower})
	acme.block(keys[2], late)
	w.rest()
	globex.blocksOnly(twins[2], twins[1])
	globex.sys.SetFaults()
	acme.edit(late, "title", "at last")
	acme.step(core.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: leader, Second: follower, Unmerge: true})
	w.rest()
	acme.blocksOnly(keys[2], late)
	own := globex.twins(acme, []connectors.Key{late})
	if len(own) != 1 || own[0] == twins[1] {
		t.Fatalf("the leader is %v", own)
	}
	globex.blocksOnly(twins[2], own[0])
}
