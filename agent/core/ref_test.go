package core_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// counterpart returns this site's key for a record that has the given key at another site. It
// matches by title.
func (s *site) counterpart(of *site, key connectors.Key) connectors.Key {
	s.w.t.Helper()
	rec, _ := of.sys.Get(key)
	for _, k := range s.sys.Keys() {
		if own, _ := s.sys.Get(k); own.Fields["title"].Equal(rec.Fields["title"]) {
			return k
		}
	}
	s.w.fatalf("%s has no record with the title %s", s.name, rec.Fields["title"])
	return ""
}

// setBlocks sets the "blocks" references of a local record.
func (s *site) setBlocks(key connectors.Key, others ...connectors.Key) {
	s.w.t.Helper()
	var list []value.Value
	for _, other := range others {
		list = append(list, value.Text(string(other)))
	}
	s.w.now += 1000
	s.w.must(s.sys.Edit("jane", key, map[string]value.Value{"blocks": value.List(list...)}, time.Time{}))
}

func (s *site) blocks(key connectors.Key) []string {
	rec, _ := s.sys.Get(key)
	var out []string
	for i := range rec.Fields["blocks"].Len() {
		out = append(out, rec.Fields["blocks"].At(i).AsText())
	}
	return out
}

// newRefWorld is like newSharedTicket, but with reference fields and with different local keys at
// the two sites.
func newRefWorld(t *testing.T, change ...func(*connectors.Capabilities)) (w *world, acme, globex *site, a, b connectors.Key) {
	t.Helper()
	caps := memory.All()
	caps.Deltas = nil
	for _, c := range change {
		c(&caps)
	}
	w = newWorld(t, 1, caps)
	acme, globex = w.sites[0], w.sites[1]
	p := tickets()
	p.Fields = append(p.Fields, pact.Field{Name: "blocks", Type: pact.TypeRefSet}, pact.Field{Name: "parent", Type: pact.TypeRef})
	slices.SortFunc(p.Fields, func(a, b pact.Field) int { return strings.Compare(string(a.Name), string(b.Name)) })
	for _, s := range w.sites {
		s.cfg.Pacts["ops"] = p
		s.setScope(nil)
	}
	w.must(globex.sys.Delete(globex.sys.Create("bob", textFields("title", "gone"), time.Time{})))
	a = acme.sys.Create("jane", textFields("title", "printer"), time.Time{})
	w.runUntilIdle()
	return w, acme, globex, a, globex.counterpart(acme, a)
}

// setScope sets which local records a site shares. It also enables the reference fields.
func (s *site) setScope(inScope func(map[string]value.Value) bool) {
	sys := s.cfg.Systems["desk"]
	sys.Binding = testBinding{refs: true, inScope: inScope}
	s.cfg.Systems["desk"] = sys
}

// newThreeRecords returns three shared records, with their keys at acme and at globex.
func newThreeRecords(t *testing.T) (w *world, acme, globex *site, keys, copies []connectors.Key) {
	t.Helper()
	w, acme, globex, a, b := newRefWorld(t)
	keys, copies = []connectors.Key{a}, []connectors.Key{b}
	for _, title := range []string{"story", "task"} {
		keys = append(keys, acme.sys.Create("jane", textFields("title", title), time.Time{}))
		w.runUntilIdle()
	}
	for _, key := range keys[1:] {
		copies = append(copies, globex.counterpart(acme, key))
	}
	for i := range keys {
		if keys[i] == copies[i] {
			t.Fatal("the test needs different keys at the two sites")
		}
	}
	return w, acme, globex, keys, copies
}

func TestRefsPointToCounterparts(t *testing.T) {
	t.Parallel()
	w, acme, globex, keys, copies := newThreeRecords(t)
	acme.edit(keys[2], "parent", string(keys[1]))
	acme.setBlocks(keys[0], keys[1], keys[2])
	w.runUntilIdle()
	globex.wantField(copies[2], "parent", string(copies[1]))
	if got := globex.blocks(copies[0]); len(got) != 2 || !slices.Contains(got, string(copies[1])) || !slices.Contains(got, string(copies[2])) {
		t.Errorf("globex blocks %v, want %v", got, copies[1:])
	}
	globex.edit(copies[2], "parent", string(copies[0]))
	globex.setBlocks(copies[0], copies[2])
	w.runUntilIdle()
	acme.wantField(keys[2], "parent", string(keys[0]))
	if got := acme.blocks(keys[0]); !slices.Equal(got, []string{string(keys[2])}) {
		t.Errorf("acme blocks %v, want %v", got, keys[2])
	}
	w.must(globex.sys.Edit("bob", copies[2], map[string]value.Value{"parent": value.Null()}, time.Time{}))
	w.runUntilIdle()
	acme.wantField(keys[2], "parent", "")
	ops := w.hub.head
	w.runUntilIdle()
	if len(acme.holds()) != 0 || len(globex.holds()) != 0 || w.hub.head != ops {
		t.Errorf("holds %v and %v, %d more ops", acme.holds(), globex.holds(), w.hub.head-ops)
	}
}

// Records that refer to each other are created without the references and then updated.
func TestCircularRefsSync(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newRefWorld(t)
	egg := acme.sys.Create("jane", textFields("title", "egg"), time.Time{})
	hen := acme.sys.Create("jane", textFields("title", "hen", "parent", string(egg)), time.Time{})
	acme.edit(egg, "parent", string(hen))
	acme.edit(a, "parent", string(a)) // a self-reference
	acme.setBlocks(egg, hen, egg)
	w.runUntilIdle()
	there := []connectors.Key{globex.counterpart(acme, egg), globex.counterpart(acme, hen)}
	globex.wantField(there[0], "parent", string(there[1]))
	globex.wantField(there[1], "parent", string(there[0]))
	globex.wantField(b, "parent", string(b))
	if got := globex.blocks(there[0]); len(got) != 2 {
		t.Errorf("globex blocks %v", got)
	}
	if len(acme.holds()) != 0 || len(globex.holds()) != 0 {
		t.Errorf("holds %v and %v", acme.holds(), globex.holds())
	}
}

// A user sets a reference to an unshared record while the agent writes the same field. The
// overwritten reference cannot be sent, so a hold alerts the operator.
func TestOverwrittenUnresolvedRefIsHeld(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newRefWorld(t, func(c *connectors.Capabilities) { c.Conditional, c.WriteRevision = false, false })
	acme.setScope(func(local map[string]value.Value) bool { return local["priority"].AsText() != "low" })
	secret := acme.sys.Create("jane", textFields("title", "secret", "priority", "low"), time.Time{})
	w.runUntilIdle()
	globex.edit(b, "parent", string(b))
	globex.observe(b)
	for globex.publish() {
	}
	acme.runUntilWrite(a)
	acme.edit(a, "parent", string(secret))
	w.runUntilIdle()
	acme.wantField(a, "parent", string(a))
	h := acme.holds()["parent"]
	if h.Code != "ref.overwritten" || h.Quiet || strings.Contains(h.Message, string(secret)) {
		t.Fatalf("holds %+v", acme.holds())
	}
	w.must(globex.sys.Edit("bob", b, map[string]value.Value{"parent": value.Null()}, time.Time{}))
	w.runUntilIdle()
	acme.wantField(a, "parent", "")
	if h := acme.holds()["parent"]; h.Code != "ref.overwritten" {
		t.Errorf("the next write closed the hold: %+v", acme.holds())
	}
	acme.edit(a, "parent", string(a))
	w.runUntilIdle()
	globex.wantField(b, "parent", string(b))
	if len(acme.holds()) != 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

// A reference to an unshared record is held, and is sent once that record is shared.
func TestOutgoingRefWaitsForItsTarget(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newRefWorld(t)
	acme.setScope(func(local map[string]value.Value) bool { return local["priority"].AsText() != "low" })
	secret := acme.sys.Create("jane", textFields("title", "secret", "priority", "low"), time.Time{})
	acme.edit(a, "parent", string(secret))
	acme.setBlocks(a, secret)
	acme.edit(a, "title", "goes on")
	w.runUntilIdle()
	globex.wantField(b, "title", "goes on")
	globex.wantField(b, "parent", "")
	if h := acme.holds()["parent"]; h.Code != "ref.unresolved" || !h.Quiet || !h.Outgoing {
		t.Errorf("holds %+v", acme.holds())
	}
	acme.edit(secret, "priority", "high")
	w.runUntilIdle()
	globex.wantField(b, "parent", string(globex.counterpart(acme, secret)))
	if got := globex.blocks(b); !slices.Equal(got, []string{string(globex.counterpart(acme, secret))}) {
		t.Errorf("globex blocks %v", got)
	}
	if len(acme.holds()) != 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

// The quiet hold of an unresolved reference starts to alert when it blocks a remote version,
// because neither would proceed without an operator.
func TestUnresolvedRefAlertsWhenItBlocksAnUpdate(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newRefWorld(t)
	acme.setScope(func(local map[string]value.Value) bool { return local["priority"].AsText() != "low" })
	secret := acme.sys.Create("jane", textFields("title", "secret", "priority", "low"), time.Time{})
	acme.edit(a, "parent", string(secret))
	w.runUntilIdle()
	h := acme.holds()["parent"]
	if !h.Quiet || strings.Contains(h.Message, string(secret)) {
		t.Fatalf("holds %+v", h)
	}
	alerts := acme.countNotices(effect.NoticeHoldOpened)
	globex.edit(b, "parent", string(b))
	w.runUntilIdle()
	acme.observe(a)
	acme.wantField(a, "parent", string(secret))
	if h := acme.holds()["parent"]; h.Code != "ref.unresolved" || h.Quiet || !h.Outgoing {
		t.Errorf("holds %+v", h)
	}
	if n := acme.countNotices(effect.NoticeHoldOpened) - alerts; n != 1 {
		t.Errorf("%d hold notices, want 1", n)
	}
	acme.skipHold("parent")
	w.runUntilIdle()
	acme.wantField(a, "parent", string(a))
	if len(acme.holds()) != 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

// A reference that a user sets in a record whose create is in doubt is an edit, even if it cannot
// be resolved yet.
func TestRefSetDuringAmbiguousCreateIsAnEdit(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newRefWorld(t, func(c *connectors.Capabilities) { c.History, c.Correlation = false, false })
	globex.setScope(func(local map[string]value.Value) bool { return local["priority"].AsText() != "low" })
	secret := globex.sys.Create("bob", textFields("title", "secret", "priority", "low"), time.Time{})
	w.runUntilIdle()
	globex.sys.SetFaults(memory.Fault{Kind: memory.FailAfter, Share: 1, Calls: []memory.Call{memory.CallCreate}})
	a, known := acme.sys.Create("jane", textFields("title", "new"), time.Time{}), len(globex.sys.Keys())
	for range 1000 {
		if len(globex.sys.Keys()) > known {
			break
		}
		acme.list()
		acme.work()
		acme.publish()
		globex.feed()
		globex.work()
	}
	globex.edit(globex.counterpart(acme, a), "parent", string(secret))
	globex.sys.SetFaults()
	w.now += 60_000
	w.runUntilIdle()
	globex.edit(secret, "priority", "high")
	w.runUntilIdle()
	acme.wantField(a, "parent", string(acme.counterpart(globex, secret)))
}

// An incoming reference waits for a target whose create the system rejects. Other fields sync.
func TestIncomingRefWaitsForItsTarget(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newRefWorld(t)
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "title", Value: value.Text("late")})
	late := acme.sys.Create("jane", textFields("title", "late"), time.Time{})
	child := acme.sys.Create("jane", textFields("title", "child", "parent", string(late)), time.Time{})
	acme.edit(a, "parent", string(late))
	w.runUntilIdle()
	there := globex.counterpart(acme, child)
	globex.wantField(there, "parent", "")
	if h := globex.holds()["parent"]; h.Code != "ref.unresolved" || !h.Quiet || h.Outgoing {
		t.Fatalf("holds %+v", globex.holds())
	}
	globex.sys.SetFaults()
	acme.edit(late, "title", "at last")
	w.runUntilIdle()
	parent := string(globex.counterpart(acme, late))
	globex.wantField(there, "parent", parent)
	globex.wantField(b, "parent", parent)
	if len(globex.holds()) != 0 {
		t.Errorf("holds %+v", globex.holds())
	}
}

// A reference that an operator skipped is not written when its target appears.
func TestSkippedRefIsNotWrittenLater(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newRefWorld(t)
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "title", Value: value.Text("late")})
	late := acme.sys.Create("jane", textFields("title", "late"), time.Time{})
	acme.edit(a, "parent", string(late))
	w.runUntilIdle()
	h := globex.holds()["parent"]
	globex.step(event.ResolveHoldCommand{NowMillis: globex.clock(), System: "desk", Record: h.Record, Field: "parent", Skip: true, By: "bob"})
	globex.sys.SetFaults()
	acme.edit(late, "title", "at last")
	w.runUntilIdle()
	globex.counterpart(acme, late)
	globex.wantField(b, "parent", "")
}

// A reference to a locally deleted record is written only after that record is undeleted.
func TestRefToDeletedRecordWaitsForUndelete(t *testing.T) {
	t.Parallel()
	w, acme, globex, keys, copies := newThreeRecords(t)
	w.must(globex.sys.Delete(copies[1]))
	w.runUntilIdle()
	acme.edit(keys[2], "parent", string(keys[1]))
	w.runUntilIdle()
	globex.wantField(copies[2], "parent", "")
	if h := globex.holds()["parent"]; h.Code != "ref.unresolved" {
		t.Fatalf("holds %+v", globex.holds())
	}
	w.now += 5000
	w.must(globex.sys.Undelete(copies[1]))
	w.runUntilIdle()
	globex.wantField(copies[2], "parent", string(copies[1]))
}

// A reference to a merge source is written as a reference to the merge target.
func TestRefFollowsAMerge(t *testing.T) {
	t.Parallel()
	w, acme, globex, keys, copies := newThreeRecords(t)
	for _, s := range w.sites {
		p := *s.cfg.Pacts["ops"]
		p.Merges = []crdt.Site{"acme", "globex"}
		s.cfg.Pacts["ops"] = &p
	}
	one, two := acme.recordOf(keys[0]), acme.recordOf(keys[1])
	acme.step(event.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: one, Second: two})
	w.runUntilIdle()
	target, source := 0, 1
	if slices.Compare(one[:], two[:]) > 0 {
		target, source = 1, 0
	}
	acme.edit(keys[2], "parent", string(keys[source]))
	w.runUntilIdle()
	globex.wantField(copies[2], "parent", string(copies[target]))
	acme.step(event.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: one, Second: two, Unmerge: true})
	w.runUntilIdle()
	acme.wantField(keys[2], "parent", string(keys[source]))
	globex.wantField(copies[2], "parent", string(copies[source]))
}
