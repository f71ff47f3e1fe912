//go:build servers

package hostile_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	pactv1 "github.com/entente-sync/entente/proto/entente/pact/v1"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/ledger"
)

func TestHostileToken(t *testing.T) {
	w := newWorld(t, 1, "")
	shortLived, expiry := w.token("umbrella", time.Second), time.Now().Add(time.Second)
	acme, _ := w.pair()
	use := func(t *testing.T, token agenttoken.Token) error {
		return errorOf(credentials.Join(t.Context(), t.TempDir(), joinOptions(token)))
	}
	w.attack("reused", func(t *testing.T) { wantRefusal(t, use(t, acme.token), "token.used", "entente hub revoke acme/main") })
	w.attack("raced", func(t *testing.T) {
		token, results := w.token("initech", time.Hour), make([]error, 4)
		var racers sync.WaitGroup
		for i := range results {
			racers.Go(func() { results[i] = use(t, token) })
		}
		racers.Wait()
		winner := slices.Index(results, nil)
		if winner < 0 {
			t.Fatalf("no winner: %v", results)
		}
		for _, err := range slices.Delete(results, winner, winner+1) {
			wantRefusal(t, err, "token.used", "entente hub revoke initech/main")
		}
	})
	w.attack("expired", func(t *testing.T) {
		time.Sleep(time.Until(expiry))
		wantRefusal(t, use(t, shortLived), "token.invalid", "entente hub token create --site umbrella")
	})
}

// Each attack fails, and the same invitation then pairs the right sites.
func TestHostilePairing(t *testing.T) {
	w := newWorld(t, 1, "")
	acme, globex, umbrella := w.startSite("acme"), w.newSite("globex"), w.startSite("umbrella")
	hub := globex.intercept()
	text := acme.invite(&adminv1.CreateInvitationRequest{Site: "globex", Document: w.terms.Encode(), Fingerprint: globex.fingerprint()})
	code, now := must(ledger.ParseCode(text)), time.Now().UnixMilli()
	acme.create("Copier", nil)

	w.run("the hub swaps the inviter's key", func(t *testing.T) {
		inviter := impostor("acme")
		d := ledger.Draft{Pact: w.terms, Agents: []ledger.PublicKey{inviter.Public()}}
		swapped := ledger.New(pactName).Invite(inviter, code, d, "globex", now, now+time.Hour.Milliseconds())
		hub.editLedger(func([][]byte) [][]byte { return [][]byte{swapped} })
		globex.start()
		wantRefusal(t, globex.accept(text), "invite.wrong_key", explained)
		globex.stop()
	})

	// The operator can always give itself a token.
	standIn := &site{w: w, name: "globex", hub: w.hub.Addresses(), replaceKeys: true}
	standIn.replaceDisk()
	standIn.join(credentials.JoinNew, nil)
	operator := standIn.steal()
	w.run("the hub replies with its own key", func(t *testing.T) {
		var reply pactv1.Entry
		check(t, proto.Unmarshal(must(w.ledger().Reply(operator.id, code, [32]byte{1}, now)), &reply))
		reply.ReplyMac[0]++ // it lacks the code
		check(t, operator.pacts.Append(t.Context(), pactName, must(proto.Marshal(&reply))))
		acme.awaitStatus(t, "invite.bad_reply", "invitation code", "operator")
	})
	w.run("the hub has the code, but a wrong fingerprint", func(t *testing.T) {
		check(t, operator.pacts.Append(t.Context(), pactName, must(w.ledger().Reply(operator.id, code, [32]byte{1}, now))))
		acme.awaitStatus(t, "invite.bad_reply", "fingerprint", "operator")
	})

	globex.hub, globex.replaceKeys = w.hub.Addresses(), true
	globex.join(credentials.JoinAgain, nil)
	globex.start()
	w.run("the inviter has a wrong fingerprint", func(t *testing.T) {
		_, err := globex.AcceptInvitation(t.Context(), &adminv1.AcceptInvitationRequest{Code: text, Fingerprint: umbrella.fingerprint()})
		wantRefusal(t, err, "invite.fingerprint", "do not accept")
	})
	w.run("another site has the code", func(t *testing.T) {
		wantRefusal(t, umbrella.accept(text), "invite.wrong_site", explained)
	})
	w.run("control: the invited site accepts", func(t *testing.T) {
		if w.ledger().Active() != nil || len(globex.desk.Keys()) > 0 {
			t.Fatal("the pact has started")
		}
		must(globex.AcceptInvitation(t.Context(), &adminv1.AcceptInvitationRequest{Code: text, Fingerprint: acme.fingerprint()}))
		w.honest = []*site{acme, globex}
		w.awaitTickets(t, "Copier||||")
	})
	w.attack("the code is used again", func(t *testing.T) {
		wantRefusal(t, umbrella.accept(text), "invite.unknown", explained)
	})
}

// A partner that ignores a proposal delays only that. No agent or node restarts.
func TestHostilePartnerStallsANewField(t *testing.T) {
	w := newWorld(t, 3, "")
	acme, globex := w.pair()
	w.unharmed(t, func() {
		terms := *w.terms
		terms.Fields = append(slices.Clone(terms.Fields), pact.Field{Name: "urgency", Type: pact.TypeText})
		must(acme.ProposePact(t.Context(), &adminv1.ProposePactRequest{Document: terms.Encode()}))
		globex.awaitStatus(t, "pact.proposal", "version 2", "needs your answer")
	})
	acme.awaitVersion(t, 1)
	w.unharmed(t, func() { globex.acceptProposal(t) })
	acme.awaitVersion(t, 2)
	globex.awaitVersion(t, 2)
}

func TestHostilePartnerCannotKeepAPactAlive(t *testing.T) {
	w := newWorld(t, 1, "")
	acme, site := w.pair()
	ctx, erase := t.Context(), &adminv1.ErasePactRequest{Hub: true, Local: true}
	wantRefusal(t, errorOf(site.ErasePact(ctx, erase)), "ledger.not_ended", "entente sync remove")
	globex := site.turnHostile()
	summary := globex.field("Printer", "summary")

	must(acme.LeavePact(ctx, &adminv1.LeavePactRequest{}))
	acme.awaitState(t, adminv1.PactState_PACT_STATE_LEFT)
	acme.edit(t, "Scanner", "summary", value.Text("private"))
	wantRefusal(t, globex.publish(globex.write(summary, "forged")), "pact.ended", "entente pact erase")

	must(acme.ErasePact(ctx, erase))
	wantRefusal(t, errorOf(must(globex.Subscribe(ctx, pactName, crdt.Position{})).Recv()), "pact.erased", "entente sync invite")
	if _, err := w.hub.Leader().Hub().State().Pact(pactName); err == nil || len(w.ledger().Keys) > 0 {
		t.Error("the hub still has the pact's registers or keys")
	}
	site.start()
	site.awaitState(t, adminv1.PactState_PACT_STATE_ERASED)
	if !slices.Equal(acme.tickets(), []string{printer, "Scanner|private|||"}) || !slices.Equal(site.tickets(), []string{printer, scanner}) {
		t.Errorf("acme has %q, and globex %q", acme.tickets(), site.tickets())
	}
}
