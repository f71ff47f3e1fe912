package core_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// rebind activates another binding at a site and runs a rebind job to its end.
func (s *site) rebind(b testBinding) {
	s.w.t.Helper()
	sys := s.cfg.Systems["desk"]
	sys.Binding = b
	s.cfg.Systems["desk"] = sys
	s.startJob(model.Rebind, nil)
	s.w.runUntilIdle()
	if j := s.job(); j.State != model.ScanDone {
		s.w.fatalf("rebind job = %+v, want done", j)
	}
}

// reload is like rebind, for the rules of a YAML binding.
func (s *site) reload(rules string) {
	s.loadBinding(rules)
	s.startJob(model.Rebind, nil)
	s.w.runUntilIdle()
}

// acme's system has no status for work in progress, like Zendesk.
func TestWaitingStatusAndWorkInProgressBothStay(t *testing.T) {
	t.Parallel()
	const (
		shared = "status: {type: enum, values: [open, in_progress, done]}, description: {type: text}"
		desk   = "title: title, status: {field: status, unmapped: hold, map: {open: [open, %swaiting], in_progress: {write: open}, done: done}}"
		dev    = "title: title, status: {field: status, map: {open: new, in_progress: open, done: done}}"
	)
	for _, waitsFirst := range []bool{true, false} {
		eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
			w, acme, globex := newYAMLWorld(t, 1, caps, shared, fmt.Sprintf(desk, ""), dev)
			a, b := w.share("status", "open")
			if waitsFirst {
				acme.edit(a, "status", "waiting")
				w.runUntilIdle()
			}
			globex.edit(b, "status", "open")
			w.runUntilIdle()
			if !waitsFirst {
				acme.edit(a, "status", "waiting")
			}
			for _, rules := range []string{fmt.Sprintf(desk, "") + " ", fmt.Sprintf(desk, "") + ", description: description", fmt.Sprintf(desk, "new, ")} {
				acme.reload(rules)
				acme.wantField(a, "status", "waiting")
				globex.wantField(b, "status", "open")
			}
		})
	}
}

// Globex's open and waiting are both in progress, so open stands for acme's waiting too. But only waiting is its counterpart.
func TestPairedStatusIsWrittenOverAnotherOfItsCategory(t *testing.T) {
	t.Parallel()
	const (
		shared = "status: {type: enum, values: [open, in_progress]}, description: {type: text}"
		rules  = "title: title, description: description, status: {field: status, map: {open: new, in_progress: [open, waiting], in_progress/a/waiting: {%s: waiting}}}"
	)
	start := func(t *testing.T) (w *world, acme, globex *site, a, b connectors.Key) {
		w, acme, globex = newYAMLWorld(t, 1, memory.All(), shared, fmt.Sprintf(rules, "send"), fmt.Sprintf(rules, "set"))
		a, b = w.share("status", "new")
		return w, acme, globex, a, b
	}
	putOnHold := func(acme, globex *site, a connectors.Key) {
		acme.edit(a, "status", "waiting")
		acme.observe(a)
		for acme.publish() || globex.feed() {
			continue
		}
	}
	for _, user := range []string{"", "sync"} {
		t.Run(fmt.Sprintf("a rule that runs as %q", user), func(t *testing.T) {
			w, acme, globex, a, b := start(t)
			rule := trigger(memory.CallUpdate, "status", "open")
			rule.User, rule.Times = user, 1
			globex.sys.SetFaults(rule)
			acme.edit(a, "description", "Assigned to Kim.")
			acme.observe(a)
			for acme.publish() {
				continue
			}
			globex.runUntilWrite(b)
			putOnHold(acme, globex, a)
			w.runUntilIdle()
			w.wantEverywhere(a, b, "status", "waiting")
		})
	}
	t.Run("a user's earlier edit", func(t *testing.T) {
		w, acme, globex, a, b := start(t)
		globex.edit(b, "status", "open")
		w.now += 5000
		putOnHold(acme, globex, a)
		w.runUntilIdle()
		acme.wantField(a, "status", "waiting")
		globex.wantField(b, "status", "waiting")
	})
}

// acme's done wakes globex's ticket, and acme's new makes it wait. Globex's waiting is acme's too.
func TestPairedStatuses(t *testing.T) {
	t.Parallel()
	const (
		shared = "status: {type: enum, values: [open, in_progress, done]}"
		dev    = "title: title, status: {field: status, unmapped: hold, map: {open: new, in_progress: [open, waiting], done: done%s}}"
		desk   = "title: title, status: {field: status, unmapped: hold, map: {open: [open, new, waiting], in_progress: {write: open}, done: done%s}}"
	)
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex := newYAMLWorld(t, 1, caps, shared, fmt.Sprintf(dev, ""), fmt.Sprintf(desk, ""))
		a, b := w.share("status", "new")
		globex.reload(fmt.Sprintf(desk, ", done/a/done: {set: open}, open/a/new: {set: waiting}, open/b/waiting: {send: waiting}"))
		acme.reload(fmt.Sprintf(dev, ", done/a/done: {send: done}, open/a/new: {send: new}, open/b/waiting: {set: waiting}"))
		globex.wantField(b, "status", "open")
		for _, step := range []struct {
			at                       *site
			status, atAcme, atGlobex string
		}{
			{globex, "waiting", "waiting", "waiting"},
			{acme, "done", "done", "open"},
			{globex, "new", "done", "new"},
			{acme, "new", "new", "waiting"},
			{acme, "open", "open", "open"},
			{globex, "done", "done", "done"},
			{globex, "waiting", "waiting", "waiting"},
			{globex, "open", "open", "open"}, // the work continues
			{acme, "done", "done", "open"},
		} {
			step.at.edit(map[*site]connectors.Key{acme: a, globex: b}[step.at], "status", step.status)
			w.runUntilIdle()
			acme.wantField(a, "status", step.atAcme)
			globex.wantField(b, "status", step.atGlobex)
		}
		acme.reload(fmt.Sprintf(dev, ", open/a/new: {send: new}, open/b/waiting: {set: waiting}")) // the pair is undone
		acme.wantField(a, "status", "done")
		globex.wantField(b, "status", "open")
		if lost := w.losers(); len(lost) > 0 {
			t.Errorf("got the conflicts %v", lost)
		}
	})
}

const pairedStatus = "status: {type: enum, values: [open, done]}"

func TestCorrectedPairAltersRecordsOnlyOnRequest(t *testing.T) {
	t.Parallel()
	const (
		source   = "title: title, status: {field: status, map: {open: new, done: done, done/a/done: {send: done}}}"
		receiver = "title: title, status: {field: status, map: {open: [new, open], done: done, done/a/done: {set: %s}}, reapply: %t}"
	)
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex := newYAMLWorld(t, 1, caps, pairedStatus, source, fmt.Sprintf(receiver, "done", false))
		a, b := w.share("status", "new")
		acme.edit(a, "status", "done")
		w.runUntilIdle()
		globex.reload(fmt.Sprintf(receiver, "open", false))
		globex.wantField(b, "status", "done")
		globex.reload(fmt.Sprintf(receiver, "open", true))
		globex.wantField(b, "status", "open")
		acme.wantField(a, "status", "done")
	})
}

// The other side closes a ticket whose status has been renamed since the last read. The rename must not compete with that.
func TestRenamedStatusIsNoEdit(t *testing.T) {
	t.Parallel()
	const rules = "title: title, status: {field: status, map: {open: new, done: done}, ids: {new: 1, done: 2}}"
	caps := memory.All()
	caps.History = false // a rename leaves no entry
	w, acme, globex := newYAMLWorld(t, 1, caps, pairedStatus, rules, rules)
	a, b := w.share("status", "new")
	acme.edit(a, "status", "done")
	globex.edit(b, "status", "open")
	globex.loadBinding(rules, connectors.FieldSchema{
		Name: "status", Kind: connectors.FieldEnum, Values: []string{"open", "waiting"}, ValueIDs: map[string]string{"open": "1", "waiting": "2"},
	})
	w.runUntilIdle()
	acme.wantField(a, "status", "done")
	globex.wantField(b, "status", "waiting")
	if lost := w.losers(); len(lost) > 0 {
		t.Errorf("got the conflicts %v", lost)
	}
}

func TestStatusOfAPairEndsWithIt(t *testing.T) {
	t.Parallel()
	const rules = "title: title, status: {field: status, map: {open: [new, open], done: [done, waiting], reject: {%s: waiting}}}"
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex := newYAMLWorld(t, 1, caps, "status: {type: enum, values: [open, done, reject]}", fmt.Sprintf(rules, "send"), fmt.Sprintf(rules, "set"))
		a, b := w.share("status", "new")
		for _, status := range []string{"waiting", "done", "waiting"} {
			acme.edit(a, "status", status)
			w.runUntilIdle()
			globex.wantField(b, "status", status)
		}
	})
}

// globex's help desk moves a ticket between its waiting statuses with each reply.
func TestStatusThatStandsForSeveralValues(t *testing.T) {
	t.Parallel()
	const (
		dev  = "title: title, status: {field: status, map: {open: new, in_progress: open, done: done}}"
		desk = "title: title, status: {field: status, map: {open: [new, waiting], in_progress: [open, new, waiting], done: done}}"
	)
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex := newYAMLWorld(t, 1, caps, "status: {type: enum, values: [open, in_progress, done]}", dev, desk)
		a, b := w.share("status", "new")
		for _, step := range []struct {
			at                       *site
			status, atAcme, atGlobex string
		}{
			{globex, "waiting", "new", "waiting"},
			{acme, "open", "open", "waiting"},
			{globex, "new", "open", "new"},
			{globex, "open", "open", "open"},
			{globex, "waiting", "open", "waiting"},
			{acme, "new", "new", "waiting"},
			{globex, "open", "open", "open"},
			{acme, "new", "new", "new"},
			{acme, "open", "open", "open"},
			{acme, "done", "done", "done"},
			{globex, "waiting", "new", "waiting"},
		} {
			step.at.edit(map[*site]connectors.Key{acme: a, globex: b}[step.at], "status", step.status)
			w.runUntilIdle()
			acme.wantField(a, "status", step.atAcme)
			globex.wantField(b, "status", step.atGlobex)
		}
		acme.edit(a, "status", "open")
		w.runUntilIdle()
		globex.edit(b, "status", "new")
		globex.edit(b, "status", "waiting") // before the next poll
		w.runUntilIdle()
		acme.wantField(a, "status", "open")
		if lost := w.losers(); len(lost) > 0 {
			t.Errorf("conflicts: %q", lost)
		}
	})
}

// A local value may differ from the shared one without being an edit, here as the system's default.
func TestRebindSendsNothingForAnUnchangedRule(t *testing.T) {
	t.Parallel()
	caps := memory.All()
	caps.History = false
	const rules = "title: title, description: description"
	w, acme, globex := newYAMLWorld(t, 1, caps, "description: {type: text}", rules, rules)
	globex.conn = defaultDescriptionClient{globex.conn}
	a, b := w.share()
	globex.wantField(b, "description", "template")
	before := w.hub.head
	globex.reload("description: {field: description, direction: both}, title: title")
	if n := w.hub.head - before; n != 0 {
		t.Errorf("the same rules in another layout made %d ops", n)
	}
	acme.wantField(a, "description", "")
}

func TestRebindEmitsOnlyChangedValues(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "status", "waiting")
	w.runUntilIdle()
	globex.wantField(b, "status", "open")
	before := int(w.hub.head)

	acme.rebind(testBinding{revision: 2})
	if got := int(w.hub.head); got != before {
		t.Fatalf("an equal binding made %d ops", got-before)
	}
	other := maps.Clone(defaultStatuses)
	other["waiting"] = "new"
	acme.rebind(testBinding{revision: 3, statuses: other})
	if got := int(w.hub.head); got != before+2 { // the edit and its shadow digest
		t.Fatalf("a remapped status made %d ops, want 2", got-before)
	}
	globex.wantField(b, "status", "new")
	acme.wantField(a, "status", "waiting")
	if got := acme.register(a, "status"); got.Op.Binding != 3 {
		t.Errorf("the op has binding revision %d, want 3", got.Op.Binding)
	}
	if open := acme.allConflicts(); len(open) != 0 {
		t.Errorf("a new mapping made conflicts: %+v", open)
	}
	acme.rebind(testBinding{revision: 2}) // the original mapping
	globex.wantField(b, "status", "open")
}

func TestRebindOpensAndClosesUnmappedHolds(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	other := maps.Clone(defaultStatuses)
	delete(other, "new")
	acme.rebind(testBinding{revision: 2, statuses: other})
	if h := acme.holds()["status"]; h.Code != "value.unmapped" || !h.Outgoing {
		t.Fatalf("holds %+v", acme.holds())
	}
	globex.wantField(b, "status", "new")
	acme.rebind(testBinding{revision: 3})
	if len(acme.holds()) != 0 {
		t.Errorf("holds %+v", acme.holds())
	}
	acme.edit(a, "status", "done")
	w.runUntilIdle()
	globex.wantField(b, "status", "done")
}

func TestRebindSharesRecordsThatEnterScope(t *testing.T) {
	t.Parallel()
	_, acme, globex := newBackfillWorld(t, 5)
	acme.rebind(testBinding{revision: 2})
	if got := len(globex.sys.Keys()); got != 6 {
		t.Errorf("globex has %d records, want 6", got)
	}
	if c := acme.job().Count(); c.Shared != 5 || c.Unchanged != 1 {
		t.Errorf("counts %+v", c)
	}
	acme.rebind(testBinding{revision: 3}) // each record is compared once, when it is listed
	if c := acme.job().Count(); c.Unchanged != 6 || c.Done() != 6 {
		t.Errorf("counts %+v", c)
	}
}

// statusOnly maps only the status, to keep a test with many records fast.
type statusOnly struct{ testBinding }

func (statusOnly) Fields() []crdt.Field                { return []crdt.Field{"status"} }
func (statusOnly) Collections() []model.CollectionRule { return nil }

func TestRemovedFieldLeavesNoHold(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	other := maps.Clone(defaultStatuses)
	delete(other, "new")
	acme.rebind(testBinding{revision: 2, statuses: other})
	acme.wantHoldCodes("value.unmapped")
	acme.configure(func(sys *model.System) { sys.Binding = withoutStatus{testBinding{revision: 3}} })
	acme.edit(a, "title", "read again")
	w.runUntilIdle()
	acme.wantHoldCodes()
}

type withoutStatus struct{ testBinding }

func (withoutStatus) Fields() []crdt.Field { return []crdt.Field{"title"} }

// Rebinding many records to an equivalent binding causes no op and no write.
func TestRebindOfManyRecords(t *testing.T) {
	t.Parallel()
	n := 100_000
	if testing.Short() {
		n = 2_000
	}
	w := newWorld(t, 5, memory.All())
	acme := w.sites[0]
	by := crdt.Author{Site: "globex", Agent: "main", Incarnation: 1}
	id := func(i int) (r crdt.RecordID) { binary.BigEndian.PutUint32(r[:], uint32(i+1)); return r }
	key := func(i int) connectors.Key { return connectors.Key(fmt.Sprintf("%06d", i)) }
	names := []crdt.Field{"status", crdt.FieldLifecycle}
	values := map[crdt.Field]value.Value{"status": value.Text("open"), crdt.FieldLifecycle: crdt.Lifecycle{}.Value()}
	observed := textFields("title", "printer", "description", "smokes", "status", "waiting")
	version := func(i, f int) shadow.Version {
		seq := crdt.Seq(len(names)*i + f + 1)
		return shadow.Version{ID: crdt.OpID{Author: by, Seq: seq}, Stamp: crdt.Stamp(seq), Origin: crdt.Position{Epoch: 77, Offset: crdt.Offset(seq)}}
	}
	w.must(acme.store.Update(func(tx store.Tx) error {
		for i := range n { // in key order, which is fastest for the memory store
			for f, name := range names {
				v := version(i, f)
				op := crdt.Op{
					Key: crdt.Key{Pact: "ops", Type: "ticket", Record: id(i), Field: name}, Stamp: v.Stamp, Author: by, Seq: v.ID.Seq,
					PactVersion: 1, Binding: 1, Evidence: crdt.Evidence{Class: crdt.EvidenceHistory},
				}
				w.sealOp(&op, values[name])
				if _, err := localfeed.Put(tx, new(crdt.NewRegister(op, v.Origin))); err != nil {
					return err
				}
			}
		}
		return nil
	}))
	w.must(acme.store.Update(func(tx store.Tx) error {
		for i := range n {
			r := &shadow.Record{ID: id(i), Key: key(i), Generation: 1, Binding: 1}
			r.Fields.Set("status", shadow.Field{Observed: shadow.ValuesOf(shadow.TupleFrom(textFields("status", "waiting"))), Version: version(i, 0)})
			if err := localfeed.PutShadow(tx, "desk", r); err != nil {
				return err
			}
		}
		return nil
	}))
	sys := acme.cfg.Systems["desk"]
	sys.Binding = statusOnly{testBinding{revision: 2, statuses: maps.Clone(defaultStatuses)}}
	acme.cfg.Systems["desk"] = sys
	before := len(acme.pending())
	for i := range n {
		ev := event.Observed{NowMillis: acme.clock(), System: "desk", Record: connectors.Record{Key: key(i), Revision: "r", Fields: observed}}
		for _, eff := range acme.stepEffects(ev) {
			switch e := eff.(type) {
			case effect.Wake:
			default:
				t.Fatalf("record %d: %T %+v", i, e, e)
			}
		}
	}
	if made := acme.pending(); len(made) != before {
		t.Errorf("%d ops, %d before", len(made), before)
	}
}

// A default that the system set in a record created by the agent is not an edit under a new binding
// either.
func TestRebindDoesNotEmitSystemDefaults(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	globex.conn = defaultDescriptionClient{globex.conn}
	a := acme.sys.Create("jane", textFields("title", "no more than a title"), time.Time{})
	w.runUntilIdle()
	globex.wantField(globex.sys.Keys()[1], "description", "template")
	before := w.hub.head
	globex.rebind(testBinding{revision: 2})
	if n := w.hub.head - before; n != 0 {
		t.Errorf("an equal binding made %d ops", n)
	}
	acme.wantField(a, "description", "")
}

// defaultDescriptionClient simulates a system that gives every new record a description.
type defaultDescriptionClient struct{ memory.Client }

func (c defaultDescriptionClient) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if w.Kind == connectors.WriteCreate {
		w.Fields["description"] = value.Text("template")
	}
	return c.Client.WriteOne(ctx, w)
}
