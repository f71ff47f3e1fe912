package pacts

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	pactv1 "github.com/entente-sync/entente/proto/entente/pact/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
	"github.com/entente-sync/entente/proto/wire"
)

// impostor returns the hub's own keys under the name of a site's agent.
func impostor(site crdt.Site) *ledger.Identity {
	return ledger.NewIdentity(site, "a1", ledgertest.Secret("hub", site))
}

// showOnly makes the hub show the same entries to everybody.
func (w *world) showOnly(entries ...ledger.Entry) {
	w.show = func(crdt.Site, []ledger.Entry) []ledger.Entry { return entries }
}

// invitationBy returns a ledger in which id invites Globex to a new pact under the ID of a code.
func invitationBy(id *ledger.Identity, code ledger.Code, edit func(*ledger.Draft)) *ledger.Ledger {
	l := ledger.New(ops)
	d := l.Draft(terms("acme", "globex"))
	d.Agents = []ledger.PublicKey{id.Public()}
	edit(&d)
	return must(l.Apply(l.Invite(id, code, d, "globex", 1, time.Now().Add(time.Hour).UnixMilli())))
}

func TestHostileHubSwapsTheInviter(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.add("acme"), w.add("globex")
	code := acme.invite("globex")
	wrong := &adminv1.AcceptInvitationRequest{Code: code, Fingerprint: impostor("acme").Public().Fingerprint().String()}
	expectCode(t, errorOf(globex.AcceptInvitation(globex.ctx(), wrong)), codeFingerprint)

	w.ledger = invitationBy(impostor("acme"), must(ledger.ParseCode(code)), func(*ledger.Draft) {})
	globex.receiveViews()
	expectCode(t, errorOf(globex.PreviewInvitation(globex.ctx(), &adminv1.PreviewInvitationRequest{Code: code})), "invite.wrong_key")
	expectCode(t, globex.join(code), "invite.wrong_key")
}

func TestHostileReplyIsNotSigned(t *testing.T) {
	globex := ledgertest.Identity("globex", "a1")
	reply := func(w *world, id *ledger.Identity, code ledger.Code) ledger.Entry {
		return must(w.ledger.Reply(id, code, [32]byte{1}, 1))
	}
	for _, c := range []struct {
		name   string
		attack func(w *world, code ledger.Code)
		want   error
	}{
		{"without the code", func(w *world, code ledger.Code) {
			var m pactv1.Entry
			if err := proto.Unmarshal(reply(w, impostor("globex"), code), &m); err != nil {
				w.t.Fatal(err)
			}
			m.ReplyMac[0]++
			w.ledger = must(w.ledger.Apply(must(proto.Marshal(&m))))
		}, errReplyForged},
		{"with other terms", func(w *world, code ledger.Code) {
			// Even a second invitation by the inviter's key cannot stand in for the stored one.
			w.ledger = invitationBy(w.agents[0].id, code, func(d *ledger.Draft) { withField(d.Pact) })
			w.ledger = must(w.ledger.Apply(reply(w, globex, code)))
		}, errReplyTerms},
		{"with a stolen code", func(w *world, code ledger.Code) {
			w.ledger = must(w.ledger.Apply(reply(w, impostor("globex"), code)))
		}, errReplyFingerprint},
		{"too late", func(w *world, code ledger.Code) {
			w.ledger, w.now = must(w.ledger.Apply(reply(w, globex, code))), w.now.Add(defaultInvitationTTL+time.Second)
		}, errReplyExpired},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t)
			acme := w.add("acme")
			code := acme.invite("globex", func(req *adminv1.CreateInvitationRequest) { req.Fingerprint = globex.Public().Fingerprint().String() })
			c.attack(w, must(ledger.ParseCode(code)))
			w.settle()
			acme.restart()
			w.settle()
			if w.ledger.Active() != nil || w.ledger.Proposals[0].SignedBy(acme.self) {
				t.Fatal("the inviter has signed")
			}
			acme.expectNotice(c.want.Error())
			acme.expectAudit(map[string]int{"Entente: sync alarm": 1})
		})
	}
}

func TestHostileHubReusesACode(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.add("acme"), w.add("globex")
	code := acme.invite("globex")
	open := w.ledger
	expectCode(t, globex.join(code), "")
	w.refuse = wire.Errorf(wire.ReasonHubInternal, "keeps the signature for itself")
	w.settle()

	acme.restart()
	thief := impostor("globex")
	w.ledger, w.refuse = must(open.Apply(must(open.Reply(thief, must(ledger.ParseCode(code)), [32]byte{1}, 1)))), nil
	w.settle()
	acme.expect(active, 1, codeBadReply)
	acme.expectNotice(errReplyUsed.Error())
	if w.ledger.HasListed(thief.Public()) {
		t.Fatal("the code was used twice")
	}
	expectCode(t, w.start(thief, t.TempDir()).join(code), "invite.unknown")
}

func TestHostileHubKeepsInvitationsOpen(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.add("acme"), w.add("globex")
	expired := acme.invite("globex")
	w.now = w.now.Add(defaultInvitationTTL + time.Second)
	expectCode(t, globex.join(expired), "invite.expired")
	w.settle()
	acme.expect(invited, 0, "invite.expired")

	canceled := acme.invite("globex")
	open := w.ledger
	must(acme.CancelInvitation(acme.ctx(), &adminv1.CancelInvitationRequest{}))
	if len(w.ledger.Invitations) > 0 {
		t.Fatal("the hub was not asked to cancel")
	}
	w.ledger = open
	expectCode(t, globex.join(canceled), "")
	if w.settle(); w.ledger.Active() != nil {
		t.Fatal("a canceled invitation was used")
	}
	globex.expect(pending, 0, codeLapsed)
}

func TestHostileHubCompletesAWithdrawnReply(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.add("acme"), w.add("globex")
	expectCode(t, globex.join(acme.invite("globex")), "")
	replied := w.ledger
	globex.leave()
	w.ledger = replied
	w.settle()
	globex.expect(left, 1, codeSuspended)
	globex.leave()
	w.settle()
	acme.expect(ended, 2, codeMemberGone)
}

func TestHostileHubMakesAPact(t *testing.T) {
	w := newWorld(t)
	w.ledger = must(w.ledger.Apply(must(ledger.Found(terms("acme", "globex"), [32]byte{}, 1, impostor("acme"), impostor("globex")))))
	acme := w.add("acme")
	w.settle()
	acme.expect(notListed, 0, "pact.not_listed")
	if _, err := os.Stat(filePath(acme.dir, ops)); err == nil {
		t.Error("a ledger that does not list the agent is stored")
	}
}

func TestHostileHubAddsAMember(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme, spy := agents[0], impostor("spy")
	d := w.ledger.Draft(terms("acme", "globex", "spy"))
	d.Agents = append(d.Agents, spy.Public())
	for _, signer := range []*ledger.Identity{spy, impostor("globex")} {
		w.showOnly(append(w.ledger.Entries(), w.ledger.Propose(signer, d, 1))...)
		w.settle()
		acme.expect(active, 1, "ledger.signature")
		if info := acme.show(); len(info.Proposals) > 0 || !info.Notices[0].Alarm {
			t.Fatalf("the proposal is offered, or there is no alarm: %v", info)
		}
	}
	acme.expectAudit(map[string]int{"Entente: sync alarm": 1})
}

// An agent must not sign terms of which it sees only a part.
func TestProposalOfNewerVersionAsksForUpgrade(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme, globex := agents[0], agents[1]
	proposal := w.ledger.Propose(globex.id, w.ledger.Draft(terms("acme", "globex")), 1)
	const unknownField = 15 << 3
	w.showOnly(append(w.ledger.Entries(), append(proposal, unknownField, 1))...)
	w.settle()
	acme.expect(active, 1, "ledger.malformed")
	if info := acme.show(); len(info.Proposals) > 0 || !strings.Contains(info.Notices[0].Message, "upgrade Entente") {
		t.Errorf("the proposal is offered, or the notice names another cause: %v", info)
	}
}

func TestHostileHubRollsBack(t *testing.T) {
	w, agents := founded(t, "acme", "globex", "initech")
	acme, initech := agents[0], agents[2]
	old := w.ledger
	initech.leave()
	w.settle()
	key := acme.currentKey()
	w.ledger, w.refuse = old, wire.Errorf(wire.ReasonLedgerStale, "no")
	acme.restart()
	w.settle()
	if acme.expect(active, 2, codeMemberGone, codeUpload); acme.currentKey() != key {
		t.Error("the key has changed")
	}
	initech.expect(left, 2, codeUpload)
}

func TestHostileHubShowsAFork(t *testing.T) {
	w, agents := founded(t, "acme", "globex", "initech")
	acme, initech := agents[0], agents[2]
	// A hostile member signs a second version 2, in which it adds an agent instead of leaving.
	second := ledgertest.Identity("initech", "a2")
	d := w.ledger.Draft(w.ledger.Active().Pact)
	d.Agents = append(d.Agents, second.Public())
	fork := must(w.ledger.Apply(w.ledger.Propose(initech.id, d, 1)))
	fork = must(fork.Apply(fork.Proposals[0].Accept(second, 1)))
	initech.leave()
	w.settle()
	hash := acme.show().Active.Hash
	w.ledger = fork
	w.settle()
	if acme.expect(active, 2, codeMemberGone, "ledger.fork", codeUpload); acme.show().Active.Hash != hash {
		t.Error("the agent follows the fork")
	}
}

func TestHostileHubRefusesTheRotation(t *testing.T) {
	refusal := wire.Errorf(wire.ReasonLedgerFull, "no")
	w, agents := founded(t, "acme", "globex", "initech")
	acme, initech := agents[0], agents[2]
	initech.leave()
	w.refuse = refusal
	w.settle()
	acme.restart()
	if acme.expect(active, 2, codeMemberGone); initech.couldUnwrap(acme, acme.currentKey()) {
		t.Error("the agent still uses a key that the former member has")
	}

	acme.remove("globex")
	acme.restart()
	w.settle()
	acme.expect(suspended, 2, codeMemberGone, codeSuspended, codeUpload)
	w.refuse = nil
	w.settle()
	acme.expect(ended, 3, codeMemberGone)
}

func TestHostileMemberCannotOutrunItsRemoval(t *testing.T) {
	w, agents := founded(t, "acme", "globex", "initech")
	acme, globex, initech := agents[0], agents[1], agents[2]
	acme.remove("initech")
	// A version that changes only the site's own agents needs no consent, and drops all proposals.
	second := ledgertest.Identity("initech", "a2")
	d := w.ledger.Draft(w.ledger.Active().Pact)
	d.Agents = append(d.Agents, second.Public())
	w.ledger = must(w.ledger.Apply(w.ledger.Propose(initech.id, d, 1)))
	w.ledger = must(w.ledger.Apply(w.ledger.Proposals[1].Accept(second, 1)))
	w.settle()
	acme.expect(active, 2, codeAgentsChanged)
	globex.expect(active, 2, codeAgentsChanged, codeProposal)

	must(globex.RejectProposal(globex.ctx(), &adminv1.RejectProposalRequest{Hash: globex.show().Proposals[0].Hash}))
	if w.settle(); acme.replica(ops).Removal != nil {
		t.Error("a rejected removal is pursued")
	}
}

func TestHostileRevokedAgentProposes(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme, globex := agents[0], agents[1]
	w.revoked = []wire.Revocation{{Site: "globex", Agent: "a1"}}
	globex.proposeTerms(withField(terms("acme", "globex")))
	w.settle()
	acme.expect(active, 1, codeRevoked)
	expectCode(t, acme.acceptLast(), codeUnconfirmed)
}

func TestHostileMemberCannotReplaceItsPartner(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme, globex := agents[0], agents[1]
	expectCode(t, w.start(impostor("acme"), t.TempDir()).join(globex.invite("acme", replace)), "ledger.succession")

	// With a stolen recovery key it can, and that raises an alarm.
	expectCode(t, w.start(ledgertest.Rekeyed("acme", "a1", 1), t.TempDir()).join(globex.invite("acme", replace)), "")
	w.settle()
	acme.expect(removed, 2, codeRemoved)
	if !slices.ContainsFunc(acme.show().Notices, (*adminv1.PactNotice).GetAlarm) {
		t.Error("no alarm")
	}
}
