package pacts

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
)

func (a *testAgent) cancel() error {
	return errorOf(a.CancelInvitation(a.ctx(), &adminv1.CancelInvitationRequest{}))
}

// addAgent lets a's site add an agent. That needs no other site, and drops all proposals.
func (a *testAgent) addAgent(name crdt.AgentName) {
	w, added := a.w, ledgertest.Identity(a.self.Site, name)
	d := w.ledger.Draft(w.ledger.Active().Pact)
	d.Agents = append(d.Agents, added.Public())
	w.ledger = must(w.ledger.Apply(w.ledger.Propose(a.id, d, 1)))
	w.ledger = must(w.ledger.Apply(w.ledger.Proposals[len(w.ledger.Proposals)-1].Accept(added, 1)))
}

// confirmedReply returns a pact of Acme and Globex that Initech joins once Globex accepts.
func confirmedReply(t *testing.T) (w *world, acme, globex, initech *testAgent) {
	w, agents := founded(t, "acme", "globex")
	acme, globex, initech = agents[0], agents[1], w.add("initech")
	expectCode(t, initech.join(acme.invite("initech")), "")
	w.settle()
	return w, acme, globex, initech
}

func TestCancelWithdrawsTheConfirmedReply(t *testing.T) {
	w, acme, globex, initech := confirmedReply(t)
	expectCode(t, acme.cancel(), "")
	w.settle()
	expectCode(t, globex.acceptLast(), "ledger.rejected")
	acme.expect(active, 1)
	globex.expect(active, 1)
	initech.expect(pending, 0, "ledger.rejected")
}

func TestCancelAfterTheSiteHasJoined(t *testing.T) {
	w, acme, globex, _ := confirmedReply(t)
	expectCode(t, globex.acceptLast(), "")
	w.settle()
	if err := acme.cancel(); err == nil || !strings.Contains(err.Error(), "entente sync remove ops --partner initech") {
		t.Errorf("cancel = %v", err)
	}
}

func TestCanceledInvitationTakesEffectFirst(t *testing.T) {
	w, acme, globex, initech := confirmedReply(t)
	acme.offline = true
	expectCode(t, acme.cancel(), "")
	expectCode(t, globex.acceptLast(), "")
	acme.offline = false
	w.settle()
	acme.expect(active, 2, codeNoConsent, codeRevoked)
	acme.expectNotice("entente sync remove ops --partner initech")
	if initech.couldUnwrap(acme, acme.currentKey()) {
		t.Error("the site has the inviter's current key")
	}
}

// The ledger refuses such versions, so the test adds them to the chain directly.
func TestHostileVersionWithoutConsentGetsNoKeys(t *testing.T) {
	_, agents := founded(t, "acme", "globex")
	acme, globex := agents[0], agents[1]
	planted, spy := ledgertest.Identity("acme", "planted").Public(), impostor("spy").Public()
	r := acme.replica(ops).clone(acme.w.now)
	add := func(key ledger.PublicKey, signer ledger.PublicKey, members ...crdt.Site) {
		next, d := *r.chain, r.chain.Draft(terms(members...))
		next.Versions = append(slices.Clone(next.Versions), &ledger.Version{
			Hash: ledger.Hash{1}, Pact: d.Pact, Agents: append(d.Agents, key), Signatures: []ledger.Signature{{Signer: globex.self}, {Signer: signer}},
		})
		r.advance(&next)
	}
	add(planted, planted, "acme", "globex")
	add(spy, planted, "acme", "globex", "spy")
	alarms := slices.DeleteFunc(r.Reports, func(p report) bool { return p.Code != codeNoConsent || !p.Alarm })
	if len(alarms) != 2 || !slices.Equal(r.Revoked, []ledger.PublicKey{planted, spy}) {
		t.Errorf("alarms %v, revoked %s", alarms, agentNames(r.Revoked))
	}
}

func TestDisplacedRemovalIsDropped(t *testing.T) {
	for name, displace := range map[string]func(globex *testAgent){
		"another site leaves":        (*testAgent).leave,
		"another site adds an agent": func(globex *testAgent) { globex.addAgent("a2") },
	} {
		t.Run(name, func(t *testing.T) {
			w, agents := founded(t, "acme", "globex", "initech")
			acme, globex, initech := agents[0], agents[1], agents[2]
			acme.remove("initech")
			acme.offline = true
			w.settle()
			must(globex.RejectProposal(globex.ctx(), &adminv1.RejectProposalRequest{Hash: globex.show().Proposals[0].Hash}))
			displace(globex)
			acme.restart()
			acme.offline = false
			w.settle()
			if len(w.ledger.Versions) != 2 || len(w.ledger.Proposals) > 0 || !initech.hasKey(acme.currentKey()) {
				t.Fatal("the agent has pursued the removal")
			}
			acme.expectNotice(codeRemovalDropped)
			acme.remove("initech")
			if notices := strings.Join(acme.Notices(), "\n"); strings.Contains(notices, codeRemovalDropped) {
				t.Errorf("after a new removal: %s", notices)
			}
		})
	}
}

func TestDisplacedCompleteRemovalWithholdsKeys(t *testing.T) {
	w, agents := founded(t, "acme", "globex", "initech")
	acme, globex, initech := agents[0], agents[1], agents[2]
	acme.remove("initech")
	w.settle()
	globex.offline = true
	expectCode(t, globex.acceptLast(), "")
	acme.leave()
	globex.offline = false
	w.settle()
	globex.expect(active, 2, codeMemberGone, codeRemovalDropped, codeRevoked)
	if initech.couldUnwrap(globex, globex.currentKey()) {
		t.Error("the site has the current key")
	}
}

func TestHostilePartnerOutrunsTheEndOfThePact(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme, globex := agents[0], agents[1]
	globex.addAgent("a2")
	acme.remove("globex")
	w.settle()
	acme.expect(suspended, 2, codeAgentsChanged, codeSuspended)
	acme.expectNotice("to end it, leave ops")
	acme.leave()
	w.settle()
	globex.expect(ended, 3, codeMemberGone)
}

func TestNoticesEndWhenASiteRejoins(t *testing.T) {
	w, agents := founded(t, "acme", "globex", "initech")
	acme, globex, initech := agents[0], agents[1], agents[2]
	initech.leave()
	w.settle()
	acme.expect(active, 2, codeMemberGone)
	if acme.IsOver(ops) || !initech.IsOver(ops) {
		t.Error("the pact must be over only for the site that has left")
	}
	expectCode(t, initech.join(acme.invite("initech")), "")
	w.settle()
	expectCode(t, globex.acceptLast(), "")
	w.settle()
	for _, a := range agents {
		a.expect(active, 3)
	}
}

func TestUnreachableHubIsReported(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme := agents[0]
	acme.restart()
	listed := must(acme.ListPacts(acme.ctx(), &adminv1.ListPactsRequest{})).Pacts[0]
	for _, info := range []*adminv1.PactInfo{acme.show(), listed} {
		if len(info.Notices) != 1 || info.Notices[0].Code != "hub.unreachable" || !info.Connecting {
			t.Errorf("before the hub has answered: %v", info.Notices)
		}
	}
	if w.settle(); len(acme.show().Notices) > 0 || acme.show().Connecting {
		t.Errorf("after the hub has answered: %v", acme.show().Notices)
	}
}
