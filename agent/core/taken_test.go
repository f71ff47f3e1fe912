package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// requireUnique makes a client reject a write that gives a field the value that another record has. The error
// names the field if named is set.
func requireUnique(c memory.Client, sys *memory.System, field string, named bool) memory.Client {
	return interceptingClient{c, func(write *connectors.Write) error {
		v, set := write.Fields[field]
		for _, key := range sys.Keys() {
			if rec, _ := sys.Get(key); set && key != write.Key && rec.Fields[field].Equal(v) {
				err := &connectors.Error{Class: connectors.ClassInvalid, Op: "write", Taken: true}
				if named {
					err.Field = field
				}
				return err
			}
		}
		return nil
	}}
}

// newTakenWorld returns a world in which the ticket a has the description "token", and globex allows that only once.
func newTakenWorld(t *testing.T, named bool) (w *world, acme, globex *site, a connectors.Key) {
	w, acme, globex, a, _ = newSharedTicket(t, nil)
	globex.conn = requireUnique(globex.conn, globex.sys, "description", named)
	acme.edit(a, "description", "token")
	w.runUntilIdle()
	return w, acme, globex, a
}

// The change that frees a unique value may arrive after the one that takes it, as a delete usually does.
func TestCreateWaitsForTakenValue(t *testing.T) {
	t.Parallel()
	w, acme, globex, a := newTakenWorld(t, true)
	acme.sys.Create("jane", textFields("title", "second", "status", "new", "description", "token"), time.Time{})
	w.runFor(20 * time.Second)
	if n := len(globex.sys.Keys()); n != 1 || !globex.holds()[""].Quiet {
		t.Errorf("globex has %d tickets and the holds %+v; the second must wait quietly for its description", n, globex.holds())
	}
	acme.edit(a, "description", "other")
	w.runFor(14 * time.Second)
	globex.wantField(globex.sys.Keys()[1], "description", "token")
	globex.wantHoldCodes()
}

func TestUpdateWaitsForTakenValue(t *testing.T) {
	t.Parallel()
	for _, named := range []bool{true, false} {
		w, acme, globex, a := newTakenWorld(t, named)
		second := acme.createTicket("second")
		w.runUntilIdle()
		acme.edit(second, "description", "token", "title", "renamed")
		w.runFor(20 * time.Second)
		globex.wantField(globex.sys.Keys()[1], "title", "renamed")
		acme.edit(a, "description", "other")
		w.runUntilIdle()
		globex.wantField(globex.sys.Keys()[1], "description", "token")
		globex.wantHoldCodes()
	}
}

func TestCreateWithValueThatStaysTakenIsHeld(t *testing.T) {
	t.Parallel()
	w, acme, globex, _ := newTakenWorld(t, true)
	second := acme.sys.Create("jane", textFields("title", "second", "status", "new", "description", "token"), time.Time{})
	w.runFor(40 * time.Minute)
	for i := range 3 { // each edit causes one attempt
		before := globex.writes
		acme.edit(second, "title", fmt.Sprint("title ", i))
		w.runFor(10 * time.Second)
		if h := globex.holds()[""]; h.Code != model.CodeCreateRefused || h.Quiet || globex.writes != before+1 {
			t.Errorf("%d writes, and the hold %+v", globex.writes-before, h)
		}
	}
	acme.edit(second, "description", "free")
	w.runUntilIdle()
	globex.wantField(globex.sys.Keys()[1], "description", "free")
	globex.wantHoldCodes()
}

func TestUpdateWithValueThatStaysTakenIsHeld(t *testing.T) {
	t.Parallel()
	w, acme, globex, a := newTakenWorld(t, true)
	second := acme.createTicket("second")
	w.runUntilIdle()
	before := globex.writes
	acme.edit(second, "description", "token")
	w.runFor(50 * time.Second)
	if h := globex.holds()["description"]; h.Code != "system.invalid" || h.Quiet || globex.writes > before+12 {
		t.Errorf("%d writes, and the hold %+v", globex.writes-before, h)
	}

	// Another value gets a retry of its own.
	acme.edit(a, "description", "next")
	w.runUntilIdle()
	acme.edit(second, "description", "next")
	w.runFor(10 * time.Second)
	acme.edit(a, "description", "last")
	w.runFor(24 * time.Second)
	globex.wantField(globex.sys.Keys()[1], "description", "next")
	globex.wantHoldCodes()
}

// A database applies a swap only if both halves are in one batch.
func TestHalvesOfASwapAreRetriedTogether(t *testing.T) {
	t.Parallel()
	for _, gap := range []time.Duration{time.Second, 13 * time.Second, 7 * time.Minute} {
		w, acme, globex, a, _ := newSharedTicket(t, nil)
		b := acme.createTicket("second")
		w.runUntilIdle()
		attempts := map[connectors.Key]int64{}
		globex.conn = interceptingClient{globex.conn, func(write *connectors.Write) error {
			attempts[write.Key] = w.now
			return &connectors.Error{Class: connectors.ClassInvalid, Op: "write", Field: "description", Taken: true}
		}}
		acme.edit(a, "description", "of b")
		w.runFor(gap)
		acme.edit(b, "description", "of a")
		keys, met := globex.sys.Keys(), false
		for range 30 + gap/time.Second {
			w.runFor(time.Second)
			met = met || attempts[keys[0]] == attempts[keys[1]]
		}
		if !met {
			t.Errorf("halves that arrive %s apart were never written at the same time", gap)
		}
	}
}

// The agent does not know a foreign key of several columns.
func TestWritesWaitForForeignKeys(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	refuse := true
	globex.conn = interceptingClient{globex.conn, func(write *connectors.Write) error {
		if _, set := write.Fields["description"]; refuse && set {
			return &connectors.Error{Class: connectors.ClassInvalid, Op: "write", Field: "description", ForeignKey: true}
		}
		return nil
	}}
	acme.sys.Create("jane", textFields("title", "second", "status", "new", "description", "parent"), time.Time{})
	w.runFor(10 * time.Second)
	if n := len(globex.sys.Keys()); n != 1 || !globex.holds()[""].Quiet {
		t.Errorf("globex has %d tickets and the holds %+v; the second must wait quietly, with all its fields", n, globex.holds())
	}
	refuse = false
	w.runFor(5 * time.Second)
	globex.wantField(globex.sys.Keys()[1], "description", "parent")
	globex.wantHoldCodes()
}

func TestReferrerOfRefusedCreateAlerts(t *testing.T) {
	t.Parallel()
	for _, taken := range []bool{true, false} {
		w, acme, globex := newShops(t, 1)
		globex.related["customer"] = interceptingClient{globex.related["customer"], func(*connectors.Write) error {
			return &connectors.Error{Class: connectors.ClassInvalid, Op: "write", Taken: taken}
		}}
		acme.addOrder("order", acme.addCustomer("ann"))
		w.runFor(2 * time.Minute)
		if all := globex.allHolds(); len(all) != 2 || all[0].Quiet || all[1].Quiet {
			t.Errorf("taken %v: holds %+v", taken, all)
		}
	}
}
