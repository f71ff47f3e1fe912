package core_test

import (
	"context"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/internal/core/dryrun"
	"github.com/entente-sync/entente/agent/internal/core/plan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
)

func (s *site) wantDifferences(key connectors.Key, want ...plan.Difference) {
	s.w.t.Helper()
	rec, err := s.conn.ReadOne(context.Background(), key)
	s.w.must(err)
	var got dryrun.Verification
	s.view(func(tx store.Tx) (err error) {
		got, err = dryrun.Verify(tx, s.cfg, s.clock(), "desk", &rec, 0)
		return err
	})
	if got.Record.IsZero() || !slices.Equal(got.Differences, want) {
		s.w.fatalf("%s: got %+v, want the differences %+v", s.name, got, want)
	}
}

func TestVerifyExplainsDifferencesAndChangesNothing(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.wantDifferences(a)
	globex.wantDifferences(b)

	acme.edit(a, "title", "scanner", "status", "bogus")
	held := plan.Difference{Field: "status", Reason: plan.ReasonHeld, Code: "value.unmapped"}
	for range 2 {
		acme.wantDifferences(a, held, plan.Difference{Field: "title", Reason: plan.ReasonEdited})
	}
	acme.wantHolds()

	w.without(globex, func() {})
	acme.wantDifferences(a, held)
	for globex.feed() {
	}
	globex.wantDifferences(b, plan.Difference{Field: "title", Reason: plan.ReasonOutdated})

	w.runUntilIdle()
	globex.wantDifferences(b)
}
