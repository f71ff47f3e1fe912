package core_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

// createAndList creates n records and lists them.
func (s *site) createAndList(n int) {
	for i := range n {
		s.w.now++
		s.sys.Create("jane", textFields("title", fmt.Sprint("t", i), "description", "d", "status", "new"), time.Time{})
		s.list()
	}
}

func (s *site) status() (st core.SystemStatus) {
	s.view(func(tx store.Tx) (err error) { st, err = core.StatusOf(tx, "desk"); return err })
	return st
}

func TestConstantEditsDoNotStarveBulkLoad(t *testing.T) {
	t.Parallel()
	w, acme, _, _, _ := newSharedTicket(t, nil)
	acme.createAndList(40)
	w.runUntilIdle()
	hintAll := event.Hinted{NowMillis: w.now, System: "desk", Keys: acme.sys.Keys()}
	acme.step(hintAll)
	acme.createAndList(5)
	for range 200 {
		w.now++
		hintAll.NowMillis = w.now
		acme.step(hintAll)
		acme.work()
	}
	if st := acme.status(); st.Linked != len(hintAll.Keys)+5 {
		t.Errorf("%+v", st)
	}
}

// scanCountingTx counts the rows that scans return.
type scanCountingTx struct {
	store.Tx
	rows int
}

func (s *scanCountingTx) Scan(prefix, from []byte, fn func(key, value []byte) error) error {
	return s.Tx.Scan(prefix, from, func(key, value []byte) error { s.rows++; return fn(key, value) })
}

func TestStatusScansNoRecords(t *testing.T) {
	t.Parallel()
	_, acme, _, _, _ := newSharedTicket(t, nil)
	acme.createAndList(40)
	for range 2 {
		acme.view(func(tx store.Tx) error {
			counted := &scanCountingTx{Tx: tx}
			st, err := core.StatusOf(counted, "desk")
			if st != (core.SystemStatus{Linked: 1, Reads: 40}) || counted.rows != 0 {
				t.Errorf("%+v from %d rows", st, counted.rows)
			}
			return err
		})
		acme.restart()
	}
}

// checkAlertCounts compares the stored count of alerting holds with the holds themselves.
func (w *world) checkAlertCounts() {
	for _, s := range w.sites {
		want := 0
		for _, c := range s.holdGroups() {
			want += c.Holds - c.Quiet - c.Resolved
		}
		s.view(func(tx store.Tx) error {
			n, err := waits.CountAlerting(tx)
			if n != want {
				return fmt.Errorf("%d holds are alerting, but the count is %d", want, n)
			}
			return err
		})
	}
}

// Each shared record that waits for a first listing asks this, so it must not scan the items of the others. Those
// are sorted between the items of short and long keys.
func TestUnreadUnlinkedScansNoSharedRecords(t *testing.T) {
	t.Parallel()
	for _, key := range []connectors.Key{"", "7", connectors.Key(strings.Repeat("7", len(crdt.RecordID{}))), "123e4567-e89b-12d3-a456-426614174000"} {
		acme := newWorld(t, 1, memory.All()).sites[0]
		acme.w.must(acme.store.Update(func(tx store.Tx) error {
			counted := &scanCountingTx{Tx: tx}
			step := txn.New(counted, acme.cfg, acme.clock())
			for i := range byte(200) {
				acme.w.must(waits.EnqueueNow(step, "desk", model.RecordItem(crdt.RecordID{i, 1})))
			}
			if key != "" {
				acme.w.must(waits.EnqueueNow(step, "desk", model.KeyItem(key)))
			}
			counted.rows = 0
			found, err := waits.HasUnreadUnlinked(step, "desk")
			if found != (key != "") || counted.rows > 2 {
				t.Errorf("key %q: got %t from %d rows", key, found, counted.rows)
			}
			return err
		}))
	}
}
