package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// References to a record are rewritten over several steps and across a restart, and none is missed.
func TestRefsAreRewrittenInBatches(t *testing.T) {
	t.Parallel()
	const children = 30
	w, acme, globex, keys, copies := newThreeRecords(t)
	w.allowMerges()
	one, two, source := acme.recordOf(keys[0]), acme.recordOf(keys[1]), 1
	if slices.Compare(one[:], two[:]) > 0 {
		source = 0
	}
	acme.step(event.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: one, Second: two})
	w.runUntilIdle()
	for range children {
		acme.sys.Create("jane", textFields("title", "child", "parent", string(keys[source])), time.Time{})
	}
	w.runUntilIdle()
	globex.step(event.MergeCommand{NowMillis: globex.clock(), Pact: "ops", First: one, Second: two, Unmerge: true})
	globex.step(event.Woken{NowMillis: globex.clock()})
	globex.view(func(tx store.Tx) error {
		st, err := core.StatusOf(tx, "desk")
		if st.Reads > children/2 {
			t.Errorf("%d records were enqueued in one step", st.Reads)
		}
		return err
	})
	globex.restart()
	w.runUntilIdle()
	count := 0
	for _, key := range globex.sys.Keys() {
		if rec, _ := globex.sys.Get(key); rec.Fields["parent"].AsText() == string(copies[source]) {
			count++
		}
	}
	if count != children {
		t.Errorf("%d of %d references point to the unmerged record", count, children)
	}
}

// allowMerges lets both sites merge records.
func (w *world) allowMerges() {
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Merges = []crdt.Site{"acme", "globex"}
	}
}

func (s *site) wantBlocks(key connectors.Key, want ...connectors.Key) {
	s.w.t.Helper()
	got := s.blocks(key)
	if len(got) != len(want) || slices.ContainsFunc(want, func(k connectors.Key) bool { return !slices.Contains(got, string(k)) }) {
		s.w.fatalf("%s: %s blocks %v, want %v", s.name, key, got, want)
	}
}

func TestSetRefsAreRewrittenAfterUnmerge(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ both, inFlight bool }{
		"alone": {}, "with the merge target": {both: true}, "while it is written": {inFlight: true},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, keys, copies := newThreeRecords(t)
			w.allowMerges()
			one, two := acme.recordOf(keys[0]), acme.recordOf(keys[1])
			if slices.Compare(one[:], two[:]) < 0 { // put the merge source first
				slices.Reverse(keys[:2])
				slices.Reverse(copies[:2])
			}
			acme.step(event.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: one, Second: two})
			w.runUntilIdle()
			n := 1
			if tc.both {
				n = 2
			}
			acme.setBlocks(keys[2], keys[:n]...)
			acme.observe(keys[2])
			for acme.publish() {
				continue
			}
			if globex.runUntilWrite(copies[2]); !tc.inFlight {
				w.runUntilIdle()
				globex.wantBlocks(copies[2], copies[1])
			}
			globex.step(event.MergeCommand{NowMillis: globex.clock(), Pact: "ops", First: one, Second: two, Unmerge: true})
			w.runUntilIdle()
			acme.wantBlocks(keys[2], keys[:n]...)
			globex.wantBlocks(copies[2], copies[:n]...)
			globex.setBlocks(copies[2], copies[1:n]...) // the two references are independent again
			w.runUntilIdle()
			acme.wantBlocks(keys[2], keys[1:n]...)
			if len(w.hub.lostValues)+len(acme.holds())+len(globex.holds()) > 0 {
				t.Errorf("conflicts %v, holds %v and %v", w.hub.lostValues, acme.holds(), globex.holds())
			}
		})
	}
}

func TestTwoSetsCanContainTheSameText(t *testing.T) {
	t.Parallel()
	w, acme, globex, keys, copies := newThreeRecords(t)
	acme.setBlocks(keys[0], keys[1])
	acme.setLabels(keys[0], string(keys[1]))
	w.runUntilIdle()
	globex.wantBlocks(copies[0], copies[1])
	globex.wantLabels(copies[0], string(keys[1]))
}

// The merge target took over the source's local record, and gets its own after the unmerge.
func TestSetRefFollowsRecreatedMergeTarget(t *testing.T) {
	t.Parallel()
	w, acme, globex, keys, copies := newThreeRecords(t)
	w.allowMerges()
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Calls: []memory.Call{memory.CallCreate}, Field: "title", Value: value.Text("late")})
	source, target, late := acme.recordOf(keys[1]), crdt.RecordID{}, connectors.Key("")
	for late == "" || slices.Compare(target[:], source[:]) > 0 {
		late = acme.sys.Create("jane", textFields("title", "late"), time.Time{})
		w.runUntilIdle()
		target = acme.recordOf(late)
	}
	acme.step(event.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: target, Second: source})
	acme.setBlocks(keys[2], late)
	w.runUntilIdle()
	globex.wantBlocks(copies[2], copies[1])
	globex.sys.SetFaults()
	acme.edit(late, "title", "at last")
	acme.step(event.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: target, Second: source, Unmerge: true})
	w.runUntilIdle()
	acme.wantBlocks(keys[2], late)
	own := globex.counterparts(acme, []connectors.Key{late})
	if len(own) != 1 || own[0] == copies[1] {
		t.Fatalf("the merge target has the local records %v, want a new one", own)
	}
	globex.wantBlocks(copies[2], own[0])
}
