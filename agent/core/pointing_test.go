package core_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// twin is the local record that key of another site is here.
func (s *site) twin(of *site, key connectors.Key) connectors.Key {
	s.w.t.Helper()
	rec, _ := of.sys.Get(key)
	for _, k := range s.sys.Keys() {
		if own, _ := s.sys.Get(k); own.Fields["title"].Equal(rec.Fields["title"]) {
			return k
		}
	}
	s.w.fatalf("%s does not show %s", s.name, rec.Fields["title"])
	return ""
}

// block says in a system which records one blocks.
func (s *site) block(key connectors.Key, others ...connectors.Key) {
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

// related is calm with links, and with other keys on the two sides.
func related(t *testing.T, change ...func(*connectors.Capabilities)) (w *world, acme, globex *site, a, b connectors.Key) {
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
		s.admit(nil)
	}
	w.must(globex.sys.Delete(globex.sys.Create("bob", fields("title", "gone"), time.Time{})))
	a = acme.sys.Create("jane", fields("title", "printer"), time.Time{})
	w.rest()
	return w, acme, globex, a, globex.twin(acme, a)
}

// admit says which local records a site shares.
func (s *site) admit(enters func(map[string]value.Value) bool) {
	sys := s.cfg.Systems["desk"]
	sys.Binding = testBinding{links: true, enters: enters}
	s.cfg.Systems["desk"] = sys
}

// three are records with other keys on the two sides.
func three(t *testing.T) (w *world, acme, globex *site, keys, twins []connectors.Key) {
	t.Helper()
	w, acme, globex, a, b := related(t)
	keys, twins = []connectors.Key{a}, []connectors.Key{b}
	for _, title := range []string{"story", "task"} {
		keys = append(keys, acme.sys.Create("jane", fields("title", title), time.Time{}))
		w.rest()
	}
	for _, key := range keys[1:] {
		twins = append(twins, globex.twin(acme, key))
	}
	for i := range keys {
		if keys[i] == twins[i] {
			t.Fatal("both sides have the same key, which proves nothing")
		}
	}
	return w, acme, globex, keys, twins
}

func TestLinksNameTheSameRecord(t *testing.T) {
	w, acme, globex, keys, twins := three(t)
	acme.edit(keys[2], "parent", string(keys[1]))
	acme.block(keys[0], keys[1], keys[2])
	w.rest()
	globex.shows(twins[2], "parent", string(twins[1]))
	if got := globex.blocks(twins[0]); len(got) != 2 || !slices.Contains(got, string(twins[1])) || !slices.Contains(got, string(twins[2])) {
		t.Errorf("globex blocks %v, want %v", got, twins[1:])
	}
	globex.edit(twins[2], "parent", string(twins[0]))
	globex.block(twins[0], twins[2])
	w.rest()
	acme.shows(keys[2], "parent", string(keys[0]))
	if got := acme.blocks(keys[0]); !slices.Equal(got, []string{string(keys[2])}) {
		t.Errorf("acme blocks %v, want %v", got, keys[2])
	}
	w.must(globex.sys.Edit("bob", twins[2], map[string]value.Value{"parent": value.Null()}, time.Time{}))
	w.rest()
	acme.shows(keys[2], "parent", "")
	ops := w.hub.head
	w.rest()
	if len(acme.holds()) != 0 || len(globex.holds()) != 0 || w.hub.head != ops {
		t.Errorf("holds %v and %v, %d more ops", acme.holds(), globex.holds(), w.hub.head-ops)
	}
}

// Two that name each other are created without, and then tied: neither waits.
func TestLinksInACircle(t *testing.T) {
	w, acme, globex, a, b := related(t)
	egg := acme.sys.Create("jane", fields("title", "egg"), time.Time{})
	hen := acme.sys.Create("jane", fields("title", "hen", "parent", string(egg)), time.Time{})
	acme.edit(egg, "parent", string(hen))
	acme.edit(a, "parent", string(a)) // and one that names itself
	acme.block(egg, hen, egg)
	w.rest()
	there := []connectors.Key{globex.twin(acme, egg), globex.twin(acme, hen)}
	globex.shows(there[0], "parent", string(there[1]))
	globex.shows(there[1], "parent", string(there[0]))
	globex.shows(b, "parent", string(b))
	if got := globex.blocks(there[0]); len(got) != 2 {
		t.Errorf("globex blocks %v", got)
	}
	if len(acme.holds()) != 0 || len(globex.holds()) != 0 {
		t.Errorf("holds %v and %v", acme.holds(), globex.holds())
	}
}

// A link that somebody set while another was being written cannot be said, as its
// record is not shared: a person is told that it is gone.
func TestLinkThatWasRunOverIsHeld(t *testing.T) {
	w, acme, globex, a, b := related(t, func(c *connectors.Capabilities) { c.Conditional, c.WriteRevision = false, false })
	acme.admit(func(local map[string]value.Value) bool { return local["priority"].AsText() != "low" })
	secret := acme.sys.Create("jane", fields("title", "secret", "priority", "low"), time.Time{})
	w.rest()
	globex.edit(b, "parent", string(b))
	globex.observe(b)
	for globex.publish() {
	}
	acme.untilWrite(a)
	acme.edit(a, "parent", string(secret))
	w.rest()
	acme.shows(a, "parent", string(a))
	h := acme.holds()["parent"]
	if h.Code != "link.replaced" || h.Quiet || strings.Contains(h.Message, string(secret)) {
		t.Fatalf("holds %+v", acme.holds())
	}
	w.must(globex.sys.Edit("bob", b, map[string]value.Value{"parent": value.Null()}, time.Time{}))
	w.rest()
	acme.shows(a, "parent", "")
	if h := acme.holds()["parent"]; h.Code != "link.replaced" {
		t.Errorf("the next write hides it: %+v", acme.holds())
	}
	acme.edit(a, "parent", string(a))
	w.rest()
	globex.shows(b, "parent", string(b))
	if len(acme.holds()) != 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

// A link to what is not shared waits at home, and is said when that enters.
func TestLinkWaitsToBeSaid(t *testing.T) {
	w, acme, globex, a, b := related(t)
	acme.admit(func(local map[string]value.Value) bool { return local["priority"].AsText() != "low" })
	secret := acme.sys.Create("jane", fields("title", "secret", "priority", "low"), time.Time{})
	acme.edit(a, "parent", string(secret))
	acme.block(a, secret)
	acme.edit(a, "title", "goes on")
	w.rest()
	globex.shows(b, "title", "goes on")
	globex.shows(b, "parent", "")
	if h := acme.holds()["parent"]; h.Code != "link.away" || !h.Quiet || !h.Outgoing {
		t.Errorf("holds %+v", acme.holds())
	}
	acme.edit(secret, "priority", "high")
	w.rest()
	globex.shows(b, "parent", string(globex.twin(acme, secret)))
	if got := globex.blocks(b); !slices.Equal(got, []string{string(globex.twin(acme, secret))}) {
		t.Errorf("globex blocks %v", got)
	}
	if len(acme.holds()) != 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

// As soon as something from elsewhere waits behind a link that cannot be said, a person
// is asked: alone, neither would ever go on.
func TestLinkThatHoldsUpAnotherIsLoud(t *testing.T) {
	w, acme, globex, a, b := related(t)
	acme.admit(func(local map[string]value.Value) bool { return local["priority"].AsText() != "low" })
	secret := acme.sys.Create("jane", fields("title", "secret", "priority", "low"), time.Time{})
	acme.edit(a, "parent", string(secret))
	w.rest()
	h := acme.holds()["parent"]
	if !h.Quiet || strings.Contains(h.Message, string(secret)) {
		t.Fatalf("holds %+v", h)
	}
	loud := acme.notes(core.NoticeHoldOpened)
	globex.edit(b, "parent", string(b))
	w.rest()
	acme.observe(a)
	acme.shows(a, "parent", string(secret))
	if h := acme.holds()["parent"]; h.Code != "link.away" || h.Quiet || !h.Outgoing {
		t.Errorf("holds %+v", h)
	}
	if n := acme.notes(core.NoticeHoldOpened) - loud; n != 1 {
		t.Errorf("%d notices", n)
	}
	acme.skip("parent")
	w.rest()
	acme.shows(a, "parent", string(a))
	if len(acme.holds()) != 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

// A link that somebody sets in a record whose create is in doubt is an edit, also
// where it has to wait.
func TestLinkInARecordInDoubt(t *testing.T) {
	w, acme, globex, _, _ := related(t, func(c *connectors.Capabilities) { c.History, c.Correlation = false, false })
	globex.admit(func(local map[string]value.Value) bool { return local["priority"].AsText() != "low" })
	secret := globex.sys.Create("bob", fields("title", "secret", "priority", "low"), time.Time{})
	w.rest()
	globex.sys.SetFaults(memory.Fault{Kind: memory.FailAfter, Share: 1, Calls: []memory.Call{memory.CallCreate}})
	a, known := acme.sys.Create("jane", fields("title", "new"), time.Time{}), len(globex.sys.Keys())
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
	globex.edit(globex.twin(acme, a), "parent", string(secret))
	globex.sys.SetFaults()
	w.now += 60_000
	w.rest()
	globex.edit(secret, "priority", "high")
	w.rest()
	acme.shows(a, "parent", string(acme.twin(globex, secret)))
}

// What was held when a record entered is over when somebody empties the field.
func TestEmptiedFieldIsNotHeld(t *testing.T) {
	w, acme, _, _, _ := related(t)
	a := acme.sys.Create("jane", fields("title", "new", "status", "odd"), time.Time{})
	w.rest()
	if h := acme.holds()["status"]; h.Code != "value.unmapped" {
		t.Fatalf("holds %+v", acme.holds())
	}
	w.must(acme.sys.Edit("jane", a, map[string]value.Value{"status": value.Null()}, time.Time{}))
	w.rest()
	if len(acme.holds()) != 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

// A link from elsewhere waits for a record that the system refuses to make, and
// nothing else does.
func TestLinkWaitsToBeWritten(t *testing.T) {
	w, acme, globex, a, b := related(t)
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "title", Value: value.Text("late")})
	late := acme.sys.Create("jane", fields("title", "late"), time.Time{})
	child := acme.sys.Create("jane", fields("title", "child", "parent", string(late)), time.Time{})
	acme.edit(a, "parent", string(late))
	w.rest()
	there := globex.twin(acme, child)
	globex.shows(there, "parent", "")
	if h := globex.holds()["parent"]; h.Code != "link.away" || !h.Quiet || h.Outgoing {
		t.Fatalf("holds %+v", globex.holds())
	}
	globex.sys.SetFaults()
	acme.edit(late, "title", "at last")
	w.rest()
	parent := string(globex.twin(acme, late))
	globex.shows(there, "parent", parent)
	globex.shows(b, "parent", parent)
	if len(globex.holds()) != 0 {
		t.Errorf("holds %+v", globex.holds())
	}
}

// What a person said of a waiting link counts: it is left out also when its record
// comes.
func TestSkippedLinkStaysOut(t *testing.T) {
	w, acme, globex, a, b := related(t)
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "title", Value: value.Text("late")})
	late := acme.sys.Create("jane", fields("title", "late"), time.Time{})
	acme.edit(a, "parent", string(late))
	w.rest()
	h := globex.holds()["parent"]
	globex.step(core.ResolveHoldCommand{NowMillis: globex.clock(), System: "desk", Record: h.Record, Field: "parent", Skip: true, By: "bob"})
	globex.sys.SetFaults()
	acme.edit(late, "title", "at last")
	w.rest()
	globex.twin(acme, late)
	globex.shows(b, "parent", "")
}

// Of a record that was deleted here nothing is written; restored, it is named again.
func TestLinkToADeletedRecord(t *testing.T) {
	w, acme, globex, keys, twins := three(t)
	w.must(globex.sys.Delete(twins[1]))
	w.rest()
	acme.edit(keys[2], "parent", string(keys[1]))
	w.rest()
	globex.shows(twins[2], "parent", "")
	if h := globex.holds()["parent"]; h.Code != "link.away" {
		t.Fatalf("holds %+v", globex.holds())
	}
	w.now += 5000
	w.must(globex.sys.Undelete(twins[1]))
	w.rest()
	globex.shows(twins[2], "parent", string(twins[1]))
}

// However many links wait for a record, none is forgotten when that is joined to another.
func TestAllLinksFollowAMerge(t *testing.T) {
	const children = 1010 // more than one look at those who wait takes in
	w, acme, globex, a, b := related(t)
	for _, s := range w.sites {
		p := *s.cfg.Pacts["ops"]
		p.Merges = []crdt.Site{"acme", "globex"}
		s.cfg.Pacts["ops"] = &p
	}
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "title", Value: value.Text("late")})
	one, late := acme.recordOf(a), connectors.Key("")
	for follows := false; !follows; {
		late = acme.sys.Create("jane", fields("title", "late"), time.Time{})
		w.rest()
		two := acme.recordOf(late)
		follows = slices.Compare(one[:], two[:]) < 0
	}
	for range children {
		acme.sys.Create("jane", fields("title", "child", "parent", string(late)), time.Time{})
	}
	w.rest()
	acme.step(core.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: one, Second: acme.recordOf(late)})
	for acme.publish() || globex.feed() {
		continue
	}
	globex.view(func(tx store.Tx) error {
		st, err := core.StatusOf(tx, "desk")
		if st.Reads >= children {
			t.Errorf("one step woke %d records: there may be more than a transaction takes", st.Reads)
		}
		return err
	})
	w.rest()
	tied := 0
	for _, key := range globex.sys.Keys() {
		if rec, _ := globex.sys.Get(key); rec.Fields["parent"].AsText() == string(b) {
			tied++
		}
	}
	if tied != children {
		t.Errorf("%d of %d links name the record that leads", tied, children)
	}
}

// A link to a record that was joined to another one is a link to that one.
func TestLinkFollowsAMerge(t *testing.T) {
	w, acme, globex, keys, twins := three(t)
	for _, s := range w.sites {
		p := *s.cfg.Pacts["ops"]
		p.Merges = []crdt.Site{"acme", "globex"}
		s.cfg.Pacts["ops"] = &p
	}
	one, two := acme.recordOf(keys[0]), acme.recordOf(keys[1])
	acme.step(core.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: one, Second: two})
	w.rest()
	leader, follower := 0, 1
	if slices.Compare(one[:], two[:]) > 0 {
		leader, follower = 1, 0
	}
	acme.edit(keys[2], "parent", string(keys[follower]))
	w.rest()
	globex.shows(twins[2], "parent", string(twins[leader]))
	acme.step(core.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: one, Second: two, Unmerge: true})
	w.rest()
	acme.shows(keys[2], "parent", string(keys[follower]))
	globex.shows(twins[2], "parent", string(twins[follower]))
}
