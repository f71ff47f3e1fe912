package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
)

// newBlockedDelete returns shops in which acme has deleted a customer, whose order keeps it at globex.
func newBlockedDelete(t *testing.T) (w *world, acme, globex *shop, customer connectors.Key) {
	w, acme, globex = newShops(t, 1)
	customer = acme.addCustomer("ana")
	acme.addOrder("1", customer)
	w.runUntilIdle()
	w.must(acme.tables["customer"].Delete(customer))
	w.runFor(3 * time.Minute)
	globex.wantAlerts(1, model.CodeReferenced, "the order with key ")
	return w, acme, globex, customer
}

func (s *shop) verifyCustomers() (st scan.Scan) {
	s.runCommand(event.StartScanCommand{NowMillis: s.clock(), System: "customer", Kind: model.Verification})
	s.w.runFor(30 * time.Second)
	s.view(func(tx store.Tx) (err error) { st, _, err = scan.Get(tx, "customer", model.VerifySlot); return err })
	if st.CurrentPhase() != scan.Idle {
		s.w.fatalf("%s: the sweep does not end: %+v", s.name, st)
	}
	return st
}

func TestVerifyCountsABlockedDeleteAsDiffering(t *testing.T) {
	t.Parallel()
	_, _, globex, _ := newBlockedDelete(t)
	if got := globex.verifyCustomers().Checked(); got != (verified.Counts{Differing: 1, InInbox: 1}) {
		t.Errorf("got %+v, want one differing record", got)
	}
}

func TestVerifyDoesNotCountADeletedRecord(t *testing.T) {
	t.Parallel()
	_, acme, _, _ := newBlockedDelete(t)
	acme.add("customer", "ben", "stage", "lead")
	if st := acme.verifyCustomers(); st.Unshared != 1 || st.Checked().Checked() != 0 {
		t.Errorf("got %+v, want only the lead, as not shared", st)
	}
}

func TestRestoreEndsTheWaitOfABlockedDelete(t *testing.T) {
	t.Parallel()
	w, acme, globex, customer := newBlockedDelete(t)
	w.must(acme.tables["customer"].Undelete(customer))
	acme.set("customer", customer, "name", "anna")
	w.runFor(20 * time.Second)
	globex.wantNoHolds()
	globex.want("customer", "anna")
}

// SQLite enforces no foreign keys by default, so a row can be deleted while others refer to it.
func TestRestoredRowGetsItsReferrersBack(t *testing.T) {
	t.Parallel()
	w, acme, globex := newShops(t, 1)
	acme.addOrder("1", acme.addCustomer("ana"))
	w.runUntilIdle()
	sys := globex.cfg.Systems["customer"]
	sys.RestoresDeletes, sys.KeepsDeletes = true, true
	globex.cfg.Systems["customer"] = sys
	deleted := globex.records("customer")[0].Key
	w.must(globex.tables["customer"].Delete(deleted))
	w.runFor(3 * time.Minute)
	globex.want("customer", "ana")
	restored := globex.records("customer")[0].Key
	if got := globex.records("order")[0].Fields["customer"].AsText(); restored == deleted || got != string(restored) {
		t.Errorf("the order refers to %s; its customer was %s, and is %s", got, deleted, restored)
	}
	globex.wantNoHolds()
}
