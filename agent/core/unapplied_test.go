package core_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// unapplied returns what the site would put into its summary.
func (s *site) unapplied() (changes []reports.Change) {
	s.view(func(tx store.Tx) (err error) {
		changes, _, err = reports.Unapplied(txn.New(tx, s.cfg, s.w.now), "desk")
		return err
	})
	return changes
}

// ownChanges returns the claims that the site accepts.
func (s *site) ownChanges(claims []reports.Change) (own []reports.OwnChange) {
	s.view(func(tx store.Tx) (err error) {
		own, err = reports.OwnChanges(txn.New(tx, s.cfg, s.w.now), tickets(), claims)
		return err
	})
	return own
}

func TestRefusedValueIsReportedUntilItArrives(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	globex.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassInvalid, Calls: []memory.Call{memory.CallUpdate}})
	acme.edit(a, "title", "scanner")
	w.runSeconds(5)
	report, before := globex.unapplied(), maps.Clone(w.hub.authors)
	for range 3 {
		globex.retryHold("title")
		w.runSeconds(5)
	}
	if got := globex.unapplied(); !maps.Equal(w.hub.authors, before) || !slices.Equal(got, report) {
		t.Errorf("retries emitted ops or changed the report: %v and %v, before %v and %v", w.hub.authors, got, before, report)
	}
	if got := acme.ownChanges(report); len(got) != 1 || got[0].Reason != reports.ReasonRefused || got[0].Op.ID() != globex.holds()["title"].Version {
		t.Errorf("acme sees %+v", got)
	}
	if got := globex.ownChanges(report); len(got) != 0 {
		t.Errorf("globex takes %+v for its own", got)
	}

	globex.sys.SetFaults()
	globex.retryHold("title")
	w.runSeconds(5)
	if got := globex.unapplied(); len(got) != 0 {
		t.Errorf("after the value arrived, globex reports %+v", got)
	}
}

// Closed tickets refuse comments forever.
func TestRefusedCommentsAreReportedOnceAndRetriedSlowly(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	keys := []connectors.Key{a}
	for range 9 {
		keys = append(keys, acme.createTicket("closed"))
	}
	w.runUntilIdle()
	globex.refuseAll(errInvalid)
	for _, key := range keys {
		acme.addComment(key, "again")
	}
	w.skip(time.Hour)
	h := globex.heldChanges()[0]
	if got := acme.ownChanges(globex.unapplied()); len(got) != len(keys) || !slices.ContainsFunc(got, func(c reports.OwnChange) bool {
		return c.Entry == h.Record && c.Record == h.Refusal.Parent && c.Reason == reports.ReasonRefused
	}) {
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
	if got := globex.unapplied(); len(got) != 0 {
		t.Errorf("after the comment arrived, globex reports %+v", got)
	}
}
