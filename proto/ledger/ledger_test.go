package ledger_test

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
)

var (
	acme     = ledgertest.Identity("acme", "a1")
	globex   = ledgertest.Identity("globex", "a1")
	initech  = ledgertest.Identity("initech", "a1")
	umbrella = ledgertest.Identity("umbrella", "a1")
	// impostor has the name of Globex's agent, and other keys.
	impostor = ledger.NewIdentity("globex", "a1", ledgertest.Secret("impostor"))
)

func terms(members ...crdt.Site) *pact.Pact {
	return &pact.Pact{Name: "ops", Version: 1, Members: members, Record: "ticket", Fields: []pact.Field{
		{Name: "cost", Type: pact.TypeNumber, Writers: []crdt.Site{"acme"}},
		{Name: "title", Type: pact.TypeText},
	}}
}

func pair() *ledger.Ledger { return ledgertest.Found(terms("acme", "globex")) }
func trio() *ledger.Ledger { return ledgertest.Found(terms("acme", "globex", "initech")) }

// apply applies entries and checks that the result survives being stored.
func apply(t *testing.T, l *ledger.Ledger, entries ...ledger.Entry) *ledger.Ledger {
	t.Helper()
	next, err := l.Apply(entries...)
	if err != nil {
		t.Fatal(err)
	}
	loaded, err := ledger.Load(l.Name, next.Entries())
	if err != nil || !reflect.DeepEqual(loaded.Entries(), next.Entries()) {
		t.Fatalf("the ledger does not load from its entries: %v", err)
	}
	for _, site := range []crdt.Site{"acme", "globex", "initech", "umbrella"} {
		if view := next.ViewOf(site); view != nil {
			if _, err := ledger.Load(l.Name, view.Entries()); err != nil {
				t.Fatalf("the view of %s does not load: %v", site, err)
			}
		}
	}
	if again, err := next.Apply(next.Entries()...); err != nil || again != next {
		t.Fatalf("applying the entries again changed the ledger: %v", err)
	}
	return next
}

func refuse(t *testing.T, l *ledger.Ledger, e ledger.Entry, want error) {
	t.Helper()
	if _, err := l.Apply(e); !errors.Is(err, want) {
		t.Fatalf("Apply = %v, want %v", err, want)
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newCode(inviter *ledger.Identity, n byte) ledger.Code {
	return ledger.NewCode(inviter.Public(), [16]byte{n})
}

func withField(l *ledger.Ledger) ledger.Draft {
	p := *l.Active().Pact
	p.Fields = append(slices.Clone(p.Fields), pact.Field{Name: "urgency", Type: pact.TypeText})
	return l.Draft(&p)
}

func inviteToNewPact(t *testing.T, code ledger.Code) *ledger.Ledger {
	l := ledger.New("ops")
	d := l.Draft(terms("acme", "globex"))
	d.Agents = []ledger.PublicKey{acme.Public()}
	return apply(t, l, l.Invite(acme, code, d, "globex", 1, 2))
}

// rotate lets each agent create a key if it needs one, and grant older ones.
func rotate(t *testing.T, l *ledger.Ledger, revoked []ledger.PublicKey, agents ...*ledger.Identity) *ledger.Ledger {
	t.Helper()
	for _, id := range agents {
		if l.CurrentKey(id.Public(), revoked) == nil {
			l = apply(t, l, must(l.NewKey(id, ledgertest.Secret(len(l.Keys)), revoked, 1)))
		}
		l = apply(t, l, must(l.Grants(id, revoked, 1))...)
	}
	return l
}

func canOpen(l *ledger.Ledger, id *ledger.Identity, k *ledger.Key) bool {
	_, ok := l.Unwrap(id, l.Key(k.ID))
	return ok
}

func TestInvitationFoundsPact(t *testing.T) {
	code := must(ledger.ParseCode(" " + strings.ToUpper(newCode(acme, 1).Text()) + "\n"))
	l := inviteToNewPact(t, code)
	l = apply(t, l, must(l.Reply(globex, code, ledgertest.Secret("ids"), 1)))
	reply := l.Proposals[0]
	if l.Active() != nil || !code.Authenticates(reply) || !slices.Equal(l.Missing(reply), []crdt.Site{"acme"}) {
		t.Fatal("the reply must be authentic and wait for the inviter")
	}
	l = apply(t, l, reply.Accept(acme, 2))
	if secret, _ := l.Unwrap(acme, l.Keys[0]); secret != ledgertest.Secret("ids") || !l.HasListed(globex.Public()) || len(l.Invitations) != 0 {
		t.Fatal("the pact is not active with its ID key")
	}
}

func TestMistypedCodeIsRefused(t *testing.T) {
	text := newCode(acme, 1).Text()
	for i := range text {
		for _, bad := range []string{text[:i], text[:i] + "7" + text[i+1:]} {
			if _, err := ledger.ParseCode(bad); bad != text && !errors.Is(err, ledger.ErrCode) {
				t.Fatalf("ParseCode(%q) = %v", bad, err)
			}
		}
	}
	if s := fmt.Sprintf("%v %+v %#v", newCode(acme, 1), acme, acme); strings.Count(s, "***") != 3 {
		t.Errorf("secrets are printed: %s", s)
	}
}

func TestHostileHubCannotSwapKeysInPairing(t *testing.T) {
	code := newCode(acme, 1)
	fake := ledger.NewIdentity("acme", "a1", ledgertest.Secret("hub"))
	l := ledger.New("ops")
	d := l.Draft(terms("acme", "globex"))
	d.Agents = []ledger.PublicKey{fake.Public()}
	l = apply(t, l, l.Invite(fake, code, d, "globex", 1, 2)) // the hub knows the invitation's ID
	if _, err := l.Reply(globex, code, [32]byte{}, 1); !errors.Is(err, ledger.ErrInviter) {
		t.Errorf("Reply to a swapped inviter = %v", err)
	}

	l = inviteToNewPact(t, code)
	l = apply(t, l, must(l.Reply(impostor, code, [32]byte{}, 1)))
	if newCode(acme, 2).Authenticates(l.Proposals[0]) {
		t.Error("a reply is authentic under another secret")
	}
	l = apply(t, l, l.Cancel(acme, code.ID(), 1))
	if len(l.Proposals)+len(l.Invitations) != 0 {
		t.Error("canceling leaves the invitation or its reply")
	}
}

func TestConsent(t *testing.T) {
	second, rekeyed := ledgertest.Identity("globex", "a2"), ledgertest.Rekeyed("globex", "a1", 1)
	addUmbrella := func(d ledger.Draft) ledger.Draft {
		d.Pact.Members, d.Agents = append(slices.Clone(d.Pact.Members), "umbrella"), append(d.Agents, umbrella.Public())
		return d
	}
	same := func(l *ledger.Ledger) ledger.Draft { return l.Draft(l.Active().Pact) }
	replaceGlobex := func(l *ledger.Ledger) ledger.Draft {
		d := same(l)
		d.Agents[1] = rekeyed.Public()
		return d
	}
	for _, c := range []struct {
		name    string
		draft   func(*ledger.Ledger) ledger.Draft
		signers []*ledger.Identity // the version takes effect with the last one, and not before
	}{
		{"new field", withField, []*ledger.Identity{acme, globex, initech}},
		{"new member", func(l *ledger.Ledger) ledger.Draft { return addUmbrella(same(l)) }, []*ledger.Identity{acme, umbrella, globex, initech}},
		{"new member signs last", func(l *ledger.Ledger) ledger.Draft { return addUmbrella(same(l)) }, []*ledger.Identity{acme, globex, initech, umbrella}},
		{"leave", func(l *ledger.Ledger) ledger.Draft { return l.DraftWithout("initech") }, []*ledger.Identity{initech}},
		{"removal", func(l *ledger.Ledger) ledger.Draft { return l.DraftWithout("initech") }, []*ledger.Identity{acme, globex}},
		{"removal of the majority", func(l *ledger.Ledger) ledger.Draft { return l.DraftWithout("globex", "initech") }, []*ledger.Identity{acme, globex, initech}},
		{"removal with a new member", func(l *ledger.Ledger) ledger.Draft { return addUmbrella(l.DraftWithout("initech")) }, []*ledger.Identity{acme, globex, umbrella, initech}},
		{"leave with other terms", func(l *ledger.Ledger) ledger.Draft {
			d := l.DraftWithout("initech")
			d.Pact.Deletes = []crdt.Site{"acme"}
			return d
		}, []*ledger.Identity{initech, acme, globex}},
		{"second agent", func(l *ledger.Ledger) ledger.Draft {
			d := same(l)
			d.Agents = append(d.Agents, second.Public())
			return d
		}, []*ledger.Identity{globex, second}},
		{"partners add an agent to a site", func(l *ledger.Ledger) ledger.Draft {
			d := same(l)
			d.Agents = append(d.Agents, second.Public())
			return d
		}, []*ledger.Identity{acme, second, initech, globex}},
		{"site replaces its key", replaceGlobex, []*ledger.Identity{globex, rekeyed}},
		{"partners replace a key", replaceGlobex, []*ledger.Identity{acme, rekeyed, initech}},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := trio()
			l = apply(t, l, l.Propose(c.signers[0], c.draft(l), 1))
			for _, id := range c.signers[1:] {
				if len(l.Versions) != 1 {
					t.Fatalf("took effect without %s", id.Public().Name())
				}
				l = apply(t, l, l.Proposals[0].Accept(id, 1))
			}
			if l.Active().Pact.Version != 2 || len(l.Proposals) != 0 {
				t.Fatal("did not take effect")
			}
		})
	}
}

func TestHostileEntriesAreRefused(t *testing.T) {
	l := pair()
	reader := l.Draft(terms("acme", "globex", "umbrella"))
	reader.Agents = append(reader.Agents, umbrella.Public())
	refuse(t, l, l.Propose(umbrella, reader, 1), ledger.ErrSignature)
	refuse(t, l, l.Propose(impostor, withField(l), 1), ledger.ErrSignature)
	refuse(t, l, l.Invite(umbrella, newCode(umbrella, 1), withField(l), "globex", 1, 2), ledger.ErrSignature)
	refuse(t, l, must(l.NewKey(impostor, [32]byte{1}, nil, 1)), ledger.ErrSignature)
	refuse(t, l, l.Erase(acme, 1), ledger.ErrNotEnded)
	refuse(t, l, must(ledger.Found(terms("acme", "globex"), [32]byte{}, 1, acme, impostor)), ledger.ErrFork)

	plain := withField(l)
	plain.Pact.Unencrypted = true
	refuse(t, l, l.Propose(acme, plain, 1), ledger.ErrMalformed)
	lowOrder := l.Draft(l.Active().Pact)
	lowOrder.Agents[0].Wrapping = [32]byte{1}
	refuse(t, l, l.Propose(acme, lowOrder, 1), ledger.ErrMalformed)

	three := trio()
	three = apply(t, three, three.Propose(acme, three.DraftWithout("initech"), 1))
	refuse(t, three, three.Reject(initech, three.Proposals[0].Hash, "", 1), ledger.ErrSignature)

	for _, e := range []ledger.Entry{l.Propose(acme, withField(l), 1), must(l.NewKey(acme, [32]byte{1}, nil, 1))} {
		for i := range e {
			changed := slices.Clone(e)
			changed[i] ^= 1
			if _, err := l.Apply(changed); err == nil {
				t.Fatalf("accepted an entry with byte %d changed", i)
			}
		}
	}
}

// A key that a partner invents for a site must never be listed next to the site's own key, because
// it could then consent in the name of a site that keeps syncing.
func TestHostilePartnerCannotPlantAgentInSite(t *testing.T) {
	planted, standby := ledgertest.Identity("acme", "planted"), ledgertest.Identity("acme", "standby")
	// sign proposes the active terms with other agents, and lets the signers accept.
	sign := func(l *ledger.Ledger, agents []ledger.PublicKey, signers ...*ledger.Identity) *ledger.Ledger {
		d := l.Draft(l.Active().Pact)
		d.Agents = append(agents, globex.Public())
		l = apply(t, l, l.Propose(signers[0], d, 1))
		for _, id := range signers[1:] {
			l = apply(t, l, l.Proposals[0].Accept(id, 1))
		}
		return l
	}
	twoAgents := sign(pair(), []ledger.PublicKey{acme.Public(), standby.Public()}, acme, standby)
	for name, l := range map[string]*ledger.Ledger{"added": pair(), "swapped for a second agent": twoAgents} {
		signers := []*ledger.Identity{globex, planted}
		if after := sign(l, []ledger.PublicKey{acme.Public(), planted.Public()}, signers...); len(after.Versions) != len(l.Versions) {
			t.Errorf("%s: the planted key is listed next to the site's own", name)
		}
	}
	rekeyed := ledgertest.Rekeyed("acme", "a1", 1)
	if after := sign(pair(), []ledger.PublicKey{rekeyed.Public(), planted.Public()}, globex, planted, rekeyed); len(after.Versions) != 1 {
		t.Error("the planted key is listed as part of a replacement")
	}
	// The same holds for a site that is about to join.
	l := pair()
	d := l.Draft(terms("acme", "globex", "initech"))
	d.Agents = append(d.Agents, ledgertest.Identity("initech", "planted").Public())
	refuse(t, l, l.Invite(globex, newCode(globex, 1), d, "initech", 1, 2), ledger.ErrSignature)

	if after := sign(twoAgents, []ledger.PublicKey{acme.Public()}, globex); len(after.Versions) != 3 {
		t.Error("the partners cannot remove one agent of a site")
	}
}

func TestRejectedProposalTakesNoSignatures(t *testing.T) {
	l := trio()
	l = apply(t, l, l.Propose(acme, withField(l), 1))
	proposal := l.Proposals[0]
	l = apply(t, l, l.Reject(globex, proposal.Hash, "not needed", 1))
	refuse(t, l, proposal.Accept(initech, 1), ledger.ErrRejected)

	l = apply(t, l, l.Propose(initech, l.DraftWithout("initech"), 1))
	refuse(t, l, proposal.Accept(globex, 1), ledger.ErrStale)
}

func TestProposalsAreBounded(t *testing.T) {
	l := pair()
	l = apply(t, l, l.Propose(globex, withField(l), 0))
	for i := range 2 * ledger.MaxPending {
		l = must(l.Apply(l.Propose(acme, withField(l), int64(i))))
	}
	if len(l.Proposals) != ledger.MaxPending+1 || l.Proposals[0].Proposer != "globex" {
		t.Errorf("%d proposals, the first by %s", len(l.Proposals), l.Proposals[0].Proposer)
	}
}

func TestKeysFollowMembership(t *testing.T) {
	l := rotate(t, pair(), nil, acme, globex)
	first := l.CurrentKey(acme.Public(), nil)

	joined := ledgertest.Next(l, terms("acme", "globex", "initech"))
	if canOpen(joined, initech, first) {
		t.Fatal("a new member has a key without a grant")
	}
	joined = rotate(t, joined, nil, globex, initech) // Acme is offline
	if canOpen(joined, initech, first) || !canOpen(joined, initech, l.Keys[0]) {
		t.Fatal("a new member must get the ID key, and no other older key")
	}
	if joined.CurrentKey(acme.Public(), nil) != nil || !canOpen(joined, initech, joined.CurrentKey(globex.Public(), nil)) {
		t.Fatal("a new member must cause a rotation")
	}

	left := ledgertest.Next(joined, terms("acme", "globex"))
	hidden := must(ledger.Load("ops", slices.Concat(l.Entries(), []ledger.Entry{joined.Active().Entry(), left.Active().Entry()})))
	if hidden.CurrentKey(acme.Public(), nil) != nil {
		t.Fatal("a hub that hides a grant prevents the rotation")
	}
	left = rotate(t, left, nil, acme, globex)
	second := left.CurrentKey(acme.Public(), nil)
	if second.ID == first.ID || canOpen(left, initech, second) || !canOpen(left, globex, second) {
		t.Fatal("a removal must rotate the keys that the removed member had")
	}
	if view := left.ViewOf("initech"); len(view.Keys) != 0 || len(view.Versions) != 3 || left.ViewOf("umbrella") != nil {
		t.Error("the hub shows too much to sites that are not members")
	}
}

func TestRevocationRotatesKeys(t *testing.T) {
	revoked := []ledger.PublicKey{initech.Public()}
	l := rotate(t, rotate(t, trio(), nil, acme, globex, initech), revoked, acme)
	l = rotate(t, l, nil, globex) // has not seen the revocation
	if k := l.CurrentKey(acme.Public(), revoked); k == nil || canOpen(l, initech, k) {
		t.Fatal("the revoked agent has the new key")
	}
	k := l.CurrentKey(acme.Public(), revoked)
	if !slices.Equal(l.LeftOut(k), revoked) {
		t.Errorf("LeftOut = %v", l.LeftOut(k))
	}
	if l = rotate(t, l, nil, acme); !canOpen(l, initech, k) || len(l.LeftOut(l.Key(k.ID))) > 0 {
		t.Error("undoing the revocation does not grant the key")
	}
}

func TestEndedPactIsErasedAgainAfterRestore(t *testing.T) {
	backup := rotate(t, pair(), nil, acme)
	l := rotate(t, backup, nil, globex)
	if got := apply(t, backup, l.Lacking(backup)...); !reflect.DeepEqual(got.Entries(), l.Entries()) {
		t.Fatal("Lacking does not complete the backup")
	}
	l = apply(t, l, l.Propose(globex, l.DraftWithout("globex"), 1))
	refuse(t, l, l.Propose(acme, withField(l), 1), ledger.ErrEnded)
	refuse(t, l, l.Erase(umbrella, 1), ledger.ErrSignature)
	l = apply(t, l, l.Erase(globex, 1))
	if got := apply(t, backup, l.Lacking(backup)...); got.Erasure == nil || len(got.Keys) != 0 {
		t.Error("the restored ledger is not erased")
	}
}

func FuzzApply(f *testing.F) {
	l := pair()
	f.Add([]byte(l.Propose(acme, withField(l), 1)))
	f.Add([]byte(l.Erase(acme, 1)))
	f.Fuzz(func(t *testing.T, b []byte) {
		if next, err := l.Apply(b); err == nil && len(next.Versions) != 1 {
			t.Fatal("a version took effect")
		}
	})
}
