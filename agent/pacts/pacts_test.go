package pacts

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
	"github.com/entente-sync/entente/proto/wire"
)

func TestPairing(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.add("acme"), w.add("globex")
	code := acme.invite("globex", func(req *adminv1.CreateInvitationRequest) { req.Fingerprint = globex.self.Fingerprint().String() })
	acme.expect(invited, 0)

	offer := must(globex.PreviewInvitation(globex.ctx(), &adminv1.PreviewInvitationRequest{Code: code, Fingerprint: acme.self.Fingerprint().String()})).Invitation
	if _, err := os.Stat(filePath(globex.dir, ops)); err == nil || !bytes.Equal(offer.Document, terms("acme", "globex").Encode()) {
		t.Fatal("the preview stores something, or shows other terms")
	}
	expectCode(t, errorOf(globex.AcceptInvitation(globex.ctx(), &adminv1.AcceptInvitationRequest{Code: code, Hash: "x"})), adminrpc.CodeStale)
	for _, globex.offline = range []bool{true, false} {
		if info := must(globex.AcceptInvitation(globex.ctx(), &adminv1.AcceptInvitationRequest{Code: code, Hash: offer.Hash})).Pact; info.UploadPending != globex.offline {
			t.Errorf("offline is %v, but the pact is %v", globex.offline, info)
		}
	}
	globex.expect(pending, 0)

	acme.restart()
	globex.restart()
	w.settle()
	acme.expect(active, 1)
	globex.expect(active, 1)
	_, a := acme.Active()
	_, g := globex.Active()
	if a.IDKey(ops) != g.IDKey(ops) || a.IDKey(ops) == (crdt.IDKey{}) || !globex.hasKey(acme.currentKey()) || !acme.hasKey(globex.currentKey()) {
		t.Error("the agents lack each other's keys")
	}
	if len(acme.Changed()) != 1 {
		t.Error("Changed has no value")
	}
	<-acme.Changed()
	if w.settle(); len(acme.Changed()) != 0 {
		t.Error("Changed has a value without a change")
	}
	acme.expectAudit(map[string]int{"alice: invitation created": 1, "Entente: invitation reply confirmed": 1, "acme/a1: sync version took effect": 1, "globex/a1: sync key created": 1})
	globex.expectAudit(map[string]int{"alice: invitation accepted": 1, "acme/a1: sync version took effect": 1})
	if strings.Contains(acme.auditText()+globex.auditText(), "replayed") {
		t.Error("the first version is marked as replayed")
	}
	expectCode(t, globex.join(code), codeAccepted)
	if strings.Contains(acme.auditText()+globex.auditText(), code) || must(os.Stat(filePath(acme.dir, ops))).Mode().Perm() != 0o600 {
		t.Error("secrets are exposed")
	}
}

func TestNewVersionNeedsEveryMember(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme, globex := agents[0], agents[1]
	next := withField(terms("acme", "globex"))
	dry := must(acme.ProposePact(acme.ctx(), &adminv1.ProposePactRequest{Document: next.Encode(), DryRun: true})).Proposal
	if dry.Number != 2 || !slices.Equal(dry.Missing, []string{"globex"}) || len(w.ledger.Proposals) > 0 {
		t.Fatalf("dry run: %v", dry)
	}
	first := acme.proposeTerms(next)
	w.settle()
	acme.expect(active, 1)
	globex.expect(active, 1, codeProposal)

	must(globex.RejectProposal(globex.ctx(), &adminv1.RejectProposalRequest{Hash: first.Hash[:8], Reason: "later\x1b[2J"}))
	w.settle()
	acme.expect(active, 1, "ledger.rejected")
	if reason := acme.show().Proposals[0].Rejection.Reason; reason != "later [2J" {
		t.Errorf("reason = %q", reason)
	}
	expectCode(t, globex.acceptLast(), "ledger.rejected")

	w.now = w.now.Add(reportLifetime + time.Second)
	acme.proposeTerms(next)
	w.settle()
	globex.restart()
	w.settle()
	key := acme.currentKey()
	expectCode(t, globex.acceptLast(), "")
	w.settle()
	acme.expect(active, 2)
	globex.expect(active, 2)
	if acme.currentKey() != key {
		t.Error("a new field has rotated the key")
	}
	globex.expectAudit(map[string]int{"acme/a1: sync version proposed": 2, "alice: sync version rejected": 1, "alice: sync version accepted": 1, "globex/a1: sync version took effect": 1})
	acme.expectAudit(map[string]int{"alice: sync version proposed": 2, "globex/a1: sync version rejected": 1, "globex/a1: sync version took effect": 1})
	for _, a := range agents {
		if text := a.auditText(); strings.Count(text, `"changed":"fields.urgency"`) < 3 || strings.Contains(text, "replayed") {
			t.Errorf("both proposals and the version must name the changed key, and nothing is replayed:\n%s", text)
		}
	}

	signedAt := formatTime(w.now.UnixMilli())
	w.now, acme.dir = w.now.Add(time.Hour), t.TempDir()
	acme.restart()
	w.settle()
	if text := acme.auditText(); strings.Count(text, `"replayed":"true"`) != 2 || !strings.Contains(text, `"signed":"`+signedAt) {
		t.Errorf("a rebuilt agent must mark both versions as replayed, with the time of their signatures:\n%s", text)
	}
}

func TestThirdSiteJoinsAndIsRemoved(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme, globex, initech := agents[0], agents[1], w.add("initech")
	old := acme.currentKey()
	expectCode(t, initech.join(acme.invite("initech")), "")
	globex.receiveViews()
	globex.expect(active, 1)
	expectCode(t, globex.acceptLast(), codeUnconfirmed)
	w.settle()
	initech.expect(pending, 0)
	globex.expect(active, 1, codeProposal)

	acme.offline = true
	globex.receiveViews()
	w.ledger = must(w.ledger.Apply(w.ledger.Proposals[0].Accept(globex.id, 1)))
	initech.receiveViews()
	initech.expect(waiting, 2, codeKeys)
	w.settle()
	initech.expect(active, 2)
	if initech.hasKey(old) || !initech.hasKey(globex.currentKey()) {
		t.Fatal("a new member must get the new keys, and no older one")
	}

	acme.offline = false
	w.settle()
	acme.remove("initech")
	w.settle()
	initech.expect(active, 2)
	expectCode(t, globex.acceptLast(), "")
	w.settle()
	initech.expect(removed, 3, codeRemoved)
	for _, a := range agents {
		if a.expect(active, 3); initech.couldUnwrap(a, a.currentKey()) {
			t.Errorf("the removed site has the key of %s", a.self.Name())
		}
	}
	i := slices.IndexFunc(acme.replica(ops).keys.Authors, func(a keyring.Author) bool { return a.Site == "initech" })
	if a := acme.replica(ops).keys.Authors[i]; a.From != 2 || a.Until != 3 {
		t.Errorf("the removed site may sign from version %d until %d", a.From, a.Until)
	}

	expectCode(t, initech.join(globex.invite("initech")), "")
	w.settle()
	expectCode(t, acme.acceptLast(), "")
	w.settle()
	initech.expect(active, 4)
}

func TestLeaveOfflineAndErase(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme, globex := agents[0], agents[1]
	backup := w.ledger
	erase := &adminv1.ErasePactRequest{Hub: true, Local: true}
	expectCode(t, errorOf(acme.ErasePact(acme.ctx(), erase)), "ledger.not_ended")

	globex.offline = true
	globex.leave()
	globex.expect(left, 1, codeUpload)
	globex.restart()
	globex.expect(left, 1)
	globex.offline = false
	w.settle()
	globex.expect(left, 2)
	acme.expect(ended, 2, codeMemberGone)

	must(acme.ErasePact(acme.ctx(), erase))
	w.settle()
	acme.expect(erased, 2)
	globex.expect(erased, 2)
	expectCode(t, errorOf(acme.CreateInvitation(acme.ctx(), &adminv1.CreateInvitationRequest{Site: "globex", Document: terms("acme", "globex").Encode()})), codeNameTaken)
	if len(acme.erased) != 1 || len(globex.erased) != 0 {
		t.Errorf("local data erased: %v and %v", acme.erased, globex.erased)
	}
	w.ledger, acme.offline = backup, true
	if w.settle(); w.ledger.Erasure == nil {
		t.Error("the restored hub has the pact again")
	}
}

func TestRemovalIsProposedAgainAfterARace(t *testing.T) {
	w, agents := founded(t, "acme", "globex", "initech")
	acme, globex, initech := agents[0], agents[1], agents[2]
	acme.remove("initech")
	w.settle()
	globex.offline = true
	expectCode(t, globex.acceptLast(), "")
	globex.expect(suspended, 1, codeSuspended, codeUpload, codeProposal)

	second := w.start(ledgertest.Identity("initech", "a2"), t.TempDir())
	expectCode(t, second.join(initech.invite("initech")), "")
	w.settle()
	second.expect(active, 2)
	acme.offline, globex.offline = true, false
	w.ledger = w.ledger.Permanent()
	w.settle()
	globex.expect(suspended, 2, codeAgentsChanged, codeSuspended)
	acme.offline = false
	w.settle()
	globex.expect(active, 3, codeAgentsChanged)
	second.expect(removed, 3, codeRemoved)
}

func TestTwoSitesLeaveAtOnce(t *testing.T) {
	w, agents := founded(t, "acme", "globex", "initech")
	agents[1].leave()
	agents[2].leave() // has not seen the other version
	w.settle()
	agents[0].expect(ended, 3, codeMemberGone, codeMemberGone)
	agents[2].expect(left, 3, codeMemberGone)
}

func TestRevocation(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme, globex := agents[0], agents[1]
	w.revoked, globex.offline = []wire.Revocation{{Site: "globex"}}, true
	w.settle()
	acme.expect(active, 1, codeRevoked)
	if globex.couldUnwrap(acme, acme.currentKey()) || !acme.show().Active.Agents[1].Revoked {
		t.Fatal("the revoked agent has the key, or is not marked")
	}
	trust := &adminv1.RestoreTrustRequest{Fingerprint: globex.self.Fingerprint().String()}
	expectCode(t, errorOf(acme.RestoreTrust(acme.ctx(), trust)), codeRevoked)

	w.revoked, globex.offline = nil, false
	acme.dir = t.TempDir() // even a rebuilt agent remembers
	acme.restart()
	w.settle()
	acme.expect(active, 1, codeRevoked)
	globex.expect(active, 1, codeExcluded)

	must(acme.RestoreTrust(acme.ctx(), trust))
	w.settle()
	acme.expect(active, 1)
	if globex.expect(active, 1); !globex.hasKey(acme.currentKey()) {
		t.Error("the agent lacks the key after the revocation was undone")
	}
}

func TestStolenKeysAreReplaced(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme, stolen := agents[0], agents[1]
	old := stolen.currentKey()
	fresh := w.start(ledgertest.Rekeyed("globex", "a1", 1), t.TempDir())
	fresh.expect(notListed, 0, "pact.not_listed")
	expectCode(t, errorOf(acme.CreateInvitation(acme.ctx(), &adminv1.CreateInvitationRequest{Site: "globex", Pact: ops})), codeState)

	code := acme.invite("globex", replace)
	if stolen.couldUnwrap(acme, acme.currentKey()) {
		t.Error("the keys that are being replaced get the new key")
	}
	expectCode(t, fresh.join(code), "")
	w.settle()
	acme.expect(active, 2)
	stolen.expect(removed, 2, codeRemoved)
	if fresh.expect(active, 2); !fresh.hasKey(old) || !fresh.hasKey(acme.currentKey()) {
		t.Error("the new agent lacks keys")
	}
}

func TestKeysRotate(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme, globex := agents[0], agents[1]
	keys := []string{acme.currentKey()}
	must(acme.RotatePactKeys(acme.ctx(), &adminv1.RotatePactKeysRequest{}))
	keys = append(keys, acme.currentKey())
	w.now = w.now.Add(keyLifetime + time.Hour)
	w.settle()
	keys = append(keys, acme.currentKey())
	if len(slices.Compact(keys)) != 3 || slices.ContainsFunc(keys, func(id string) bool { return !globex.hasKey(id) }) {
		t.Errorf("keys %v are not distinct or not shared", keys)
	}
}

func TestRestoredHubGetsEverythingBack(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme, globex, initech := agents[0], agents[1], w.add("initech")
	acme.proposeTerms(withField(terms("acme", "globex")))
	w.settle()
	expectCode(t, globex.acceptLast(), "")
	w.settle()
	expectCode(t, initech.join(acme.invite("initech")), "")
	w.ledger = ledger.New(ops)
	w.settle()
	expectCode(t, globex.acceptLast(), "")
	w.settle()
	initech.expect(active, 3)
	acme.expect(active, 3)
}

func TestDamagedFileIsFetchedAgain(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	acme := agents[0]
	path, key := filePath(acme.dir, ops), acme.currentKey()
	if pacts := must(ReadActive(acme.dir, acme.id, nil)); len(pacts) != 1 {
		t.Fatalf("%d active pacts", len(pacts))
	}
	if err := Provision(terms("acme", "globex"), Founder{acme.dir, acme.id}); !errors.Is(err, fs.ErrExist) {
		t.Errorf("Provision over a pact = %v", err)
	}
	good := must(os.ReadFile(path))
	write := func(b []byte) {
		if err := os.WriteFile(path, b, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(bytes.Replace(good, fmt.Appendf(nil, `"format":%d`, fileFormat), fmt.Appendf(nil, `"format":%d`, fileFormat+1), 1))
	if _, err := Open(Config{Dir: acme.dir, Identity: acme.id}); !errors.Is(err, crdt.ErrNewer) {
		t.Errorf("Open with a newer format = %v, want %v", err, crdt.ErrNewer)
	}
	for _, damaged := range [][]byte{nil, good[:len(good)/2], bytes.Replace(good, []byte(`"entries"`), []byte(`"entriez"`), 1)} {
		write(damaged)
		if _, err := ReadActive(acme.dir, acme.id, nil); err == nil {
			t.Error("ReadActive ignores the damage")
		}
		acme.restart()
		w.settle()
		if acme.expect(active, 1, codeFileDamaged); acme.currentKey() != key || !bytes.Equal(must(os.ReadFile(path+damagedSuffix)), damaged) {
			t.Error("the key is not recovered, or the damaged file is not kept")
		}
	}
}

func TestPactIsSuspendedWhileItsFileCannotBeWritten(t *testing.T) {
	w, agents := founded(t, "acme", "globex", "initech")
	acme := agents[0]
	obstacle := filePath(acme.dir, ops)
	if err := errors.Join(os.Remove(obstacle), os.MkdirAll(obstacle+"/x", 0o700)); err != nil {
		t.Fatal(err)
	}
	expectCode(t, errorOf(acme.LeavePact(acme.ctx(), &adminv1.LeavePactRequest{})), codeFileWrite)
	acme.expect(active, 1)
	agents[2].leave()
	w.settle()
	acme.expect(suspended, 2, codeMemberGone, codeFileWrite)
	if err := os.RemoveAll(obstacle); err != nil {
		t.Fatal(err)
	}
	w.settle()
	acme.expect(active, 2, codeMemberGone)
	acme.expectAudit(map[string]int{"initech/a1: sync version took effect": 1, "alice: sync left": 0})
}

func TestInvitationOutlastsAChangeOfTheTerms(t *testing.T) {
	for _, hasReplied := range []bool{false, true} {
		w, agents := founded(t, "acme", "globex")
		acme, globex, initech := agents[0], agents[1], w.add("initech")
		code := acme.invite("initech")
		if hasReplied {
			expectCode(t, initech.join(code), "")
		}
		acme.proposeTerms(withField(terms("acme", "globex")))
		globex.receiveViews()
		expectCode(t, globex.acceptLast(), "")
		w.settle()
		acme.expect(active, 2)
		if hasReplied { // it has signed other terms, and must see the new ones
			initech.expect(pending, 0, codeLapsed)
		}
		expectCode(t, initech.join(code), "")
		w.settle()
		expectCode(t, globex.acceptLast(), "")
		w.settle()
		initech.expect(active, 3)
		if got, want := must(pact.Decode(initech.show().Active.Document)).Fields, withField(terms("acme")).Fields; len(got) != len(want) {
			t.Errorf("the new member has the fields %v, want %v", got, want)
		}
	}
}

func TestInvitationLapsesWhenTheMembersChange(t *testing.T) {
	w, agents := founded(t, "acme", "globex", "umbrella")
	acme, initech := agents[0], w.add("initech")
	expectCode(t, initech.join(acme.invite("initech")), "")
	acme.remove("umbrella")
	w.settle()
	expectCode(t, agents[1].acceptLast(), "")
	w.settle()
	acme.expect(active, 2, codeLapsed)
	initech.expect(pending, 0, codeLapsed)
	initech.leave()
	if pacts := must(initech.ListPacts(initech.ctx(), &adminv1.ListPactsRequest{})).Pacts; len(pacts) > 0 {
		t.Errorf("pacts after giving up: %v", pacts)
	}
}

func TestNoticeOfLapsedInvitationEnds(t *testing.T) {
	for name, end := range map[string]func(*testAgent){
		"cancel":       func(a *testAgent) { must(a.CancelInvitation(a.ctx(), &adminv1.CancelInvitationRequest{})) },
		"invite again": func(a *testAgent) { a.invite("initech") },
		"leave":        (*testAgent).leave,
	} {
		w, agents := founded(t, "acme", "globex", "umbrella")
		acme := agents[0]
		acme.invite("initech")
		acme.remove("umbrella")
		w.settle()
		expectCode(t, agents[1].acceptLast(), "")
		w.settle()
		expectCode(t, errorOf(acme.CancelInvitation(acme.ctx(), &adminv1.CancelInvitationRequest{Id: "other"})), codeNoMatch)
		acme.expect(active, 2, codeLapsed)
		end(acme)
		if w.settle(); len(acme.Notices()) > 0 {
			t.Errorf("after %s: %q", name, acme.Notices())
		}
	}
}

func TestBadRequests(t *testing.T) {
	w, agents := founded(t, "acme", "globex")
	a, outsider := agents[0], w.add("initech")
	ctx, before := a.ctx(), w.ledger
	invite := func(a *testAgent, req *adminv1.CreateInvitationRequest) error {
		return errorOf(a.CreateInvitation(ctx, req))
	}
	propose := func(document []byte) error {
		return errorOf(a.ProposePact(ctx, &adminv1.ProposePactRequest{Document: document}))
	}
	remove := func(req *adminv1.RemoveFromPactRequest) error { return errorOf(a.RemoveFromPact(ctx, req)) }
	taken := terms("initech", "umbrella")
	taken.Fields = taken.Fields[1:]
	for i, c := range []struct {
		code string
		err  error
	}{
		{"admin.invalid", invite(a, &adminv1.CreateInvitationRequest{Site: "No Site", Pact: ops})},
		{"admin.invalid", invite(a, &adminv1.CreateInvitationRequest{Site: "initech", Pact: ops, Ttl: durationpb.New(-1)})},
		{"admin.invalid", invite(a, &adminv1.CreateInvitationRequest{Site: "initech", Pact: ops, Fingerprint: "abc"})},
		{"admin.invalid", invite(a, &adminv1.CreateInvitationRequest{Site: "initech", Document: terms("acme", "globex", "umbrella").Encode()})},
		{codeNoMatch, invite(a, &adminv1.CreateInvitationRequest{Site: "initech", Pact: "../other"})},
		{codeState, invite(a, &adminv1.CreateInvitationRequest{Site: "initech", Pact: ops, Replace: true})},
		{codeNameTaken, invite(outsider, &adminv1.CreateInvitationRequest{Site: "umbrella", Document: taken.Encode()})},
		{"pact.invalid", propose([]byte("text"))},
		{codeUnchanged, propose(terms("acme", "globex").Encode())},
		{"ledger.malformed", propose(terms("acme", "globex", "initech").Encode())},
		{"admin.invalid", remove(&adminv1.RemoveFromPactRequest{})},
		{"admin.invalid", remove(&adminv1.RemoveFromPactRequest{Sites: []string{"acme"}})},
		{codeState, remove(&adminv1.RemoveFromPactRequest{Sites: []string{"initech"}})},
		{codeState, remove(&adminv1.RemoveFromPactRequest{Agent: "globex/a1"})},
		{"admin.invalid", errorOf(a.AcceptProposal(ctx, &adminv1.AcceptProposalRequest{}))},
		{codeNoMatch, errorOf(a.AcceptProposal(ctx, &adminv1.AcceptProposalRequest{Hash: "00000000"}))},
		{codeNoMatch, errorOf(a.CancelInvitation(ctx, &adminv1.CancelInvitationRequest{}))},
		{"ledger.malformed", errorOf(a.LeavePact(ctx, &adminv1.LeavePactRequest{Reason: strings.Repeat("x", 2000)}))},
		{"token.malformed", a.join("entente-invite-abc")},
		{codeNoMatch, errorOf(outsider.GetPact(ctx, &adminv1.GetPactRequest{}))},
	} {
		if c.err == nil || !strings.HasPrefix(c.err.Error(), c.code+": ") {
			t.Errorf("request %d: %v, want %s", i, c.err, c.code)
		}
	}
	if w.settle(); w.ledger != before {
		t.Error("a bad request has changed the ledger")
	}
	a.expect(active, 1)
}
