package core_test

import (
	"maps"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/internal/core/published"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// rejectedTitle returns a world in which globex's system rejects acme's edit. report is the key of
// the register in which globex publishes the resulting hold.
func rejectedTitle(t *testing.T) (w *world, acme, globex *site, report crdt.Key) {
	t.Helper()
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	globex.configure(func(s *model.System) { s.ShareHolds = true })
	globex.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassInvalid, Calls: []memory.Call{memory.CallUpdate}})
	acme.edit(a, "title", "scanner")
	w.runSeconds(5)
	return w, acme, globex, crdt.Key{Pact: "ops", Type: tickets().Record, Record: globex.holds()["title"].Record, Field: crdt.HeldField("globex", "desk")}
}

func (s *site) remoteHolds(key crdt.Key) (holds []published.RemoteHold) {
	s.view(func(tx store.Tx) (err error) {
		holds, err = published.RemoteHolds(tx, s.cfg.Keyring, tickets(), key)
		return err
	})
	return holds
}

func TestSharedHoldCostsNoOpsUntilTheValueArrives(t *testing.T) {
	w, acme, globex, report := rejectedTitle(t)
	want := value.Map(map[string]value.Value{"title": value.Text(globex.holds()["title"].Version.String())})
	if got, err := openOp(w.hub.registers[report].Op); err != nil || !got.Equal(want) {
		t.Errorf("the hub has %v, %v; want %v", got, err, want)
	}
	before := maps.Clone(w.hub.authors)
	for range 3 {
		globex.retryHold("title")
		w.runSeconds(5)
	}
	if !maps.Equal(w.hub.authors, before) {
		t.Errorf("retries emitted ops: %v, before %v", w.hub.authors, before)
	}
	if got := acme.remoteHolds(report); len(got) != 1 || got[0].Site != "globex" || got[0].Op.Key.Field != "title" {
		t.Errorf("acme sees %+v", got)
	}

	globex.sys.SetFaults()
	globex.retryHold("title")
	w.runSeconds(5)
	if got := acme.remoteHolds(report); len(got) != 0 {
		t.Errorf("after the value arrived, acme sees %+v", got)
	}
}

func TestInvalidReportsOfHoldsAreIgnored(t *testing.T) {
	w, acme, globex, report := rejectedTitle(t)
	version := value.Text(globex.holds()["title"].Version.String())
	life := value.Text(w.hub.registers[report.Sibling(crdt.FieldLifecycle)].Op.ID().String())
	for _, bad := range []value.Value{
		value.Null(), version, value.List(value.Text("title"), version),
		value.Map(map[string]value.Value{"title": value.Int(1), "status": version, "other": version, string(crdt.FieldLifecycle): life}),
	} {
		op := w.hub.registers[report].Op
		w.must(acme.store.Update(func(tx store.Tx) error {
			old, err := inbox.Register(tx, report)
			if err != nil {
				return err
			}
			op.Stamp = old.Op.Stamp + 1
			w.sealOp(&op, bad)
			_, err = inbox.Put(tx, new(crdt.NewRegister(op, old.Origin)))
			return err
		}))
		if got := acme.remoteHolds(report); len(got) != 0 {
			t.Errorf("%v: acme sees %+v", bad, got)
		}
	}
}

// Closed tickets refuse comments forever.
func TestRefusedCommentsAreReportedOnceAndRetriedSlowly(t *testing.T) {
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	keys := []connectors.Key{a}
	for range 9 {
		keys = append(keys, acme.createTicket("closed"))
	}
	w.runUntilIdle()
	globex.configure(func(s *model.System) { s.ShareHolds = true })
	globex.refuseAll(errInvalid)
	for _, key := range keys {
		acme.addComment(key, "again")
	}
	w.skip(time.Hour)
	h := globex.heldChanges()[0]
	report := crdt.Key{Pact: "ops", Type: tickets().Record, Record: h.Refusal.Parent}
	if got := acme.remoteHolds(report); len(got) != 1 || got[0].Entry != h.Record {
		t.Errorf("acme sees %+v", got)
	}
	authors, writes := maps.Clone(w.hub.authors), globex.writes
	w.skip(time.Hour)
	if retries := globex.writes - writes; retries < 1 || retries > 3 || !maps.Equal(w.hub.authors, authors) {
		t.Errorf("%d retries in an hour; ops %v, before %v", retries, w.hub.authors, authors)
	}
	globex.acceptAll()
	w.skip(35 * time.Minute)
	globex.wantHoldCodes()
	if got := acme.remoteHolds(report); len(got) != 0 {
		t.Errorf("after the comment arrived, acme sees %+v", got)
	}
}
