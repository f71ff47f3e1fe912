package pacts

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// expectSteps checks the code of each problem, the site, reason, number of fields and end of its step, and whether it is dismissible.
func (a *testAgent) expectSteps(want ...string) {
	a.w.t.Helper()
	got := lists.Map(a.Problems(), func(p *adminv1.Problem) string {
		return fmt.Sprintf("%s %s %q %d %t %t", p.Code, p.Step.GetSite(), p.Step.GetReason(), len(p.Step.GetFields()), p.Step.GetEnds(), p.Dismissible)
	})
	if !slices.Equal(got, want) {
		a.w.t.Fatalf("%s: got %q, want %q", a.self.Site, got, want)
	}
}

func TestEachStateOfAPartnershipHasItsStep(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.add("acme"), w.add("globex")
	code := acme.invite("globex")
	acme.expectSteps(`pact.invited globex "" 0 false false`)
	expectCode(t, globex.join(code), "")
	w.settle()
	acme.expectSteps()

	v := acme.proposeTerms(withField(terms("acme", "globex")))
	w.settle()
	acme.expectSteps(`pact.proposed globex "" 0 false false`)
	globex.expectSteps(`pact.proposal acme "" 0 false false`)

	must(globex.RejectProposal(globex.ctx(), &adminv1.RejectProposalRequest{Hash: v.Hash, Reason: "not now"}))
	w.settle()
	acme.restart()
	acme.expectSteps(`ledger.rejected globex "not now" 1 false true`)
	globex.expectSteps()

	must(globex.LeavePact(globex.ctx(), &adminv1.LeavePactRequest{Reason: "over"}))
	w.settle()
	w.now = w.now.Add(reportLifetime + time.Hour)
	w.settle()
	acme.expectSteps(`pact.member_gone globex "over" 0 true false`)
	globex.expectSteps()
	if ours, theirs := acme.show().Ending, globex.show().Ending; ours.GetAt() == nil || !proto.Equal(ours, theirs) || !proto.Equal(ours, acme.Problems()[0].Step) {
		t.Errorf("the endings are %v and %v", ours, theirs)
	}
}
