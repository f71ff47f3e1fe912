package state_test

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
	"github.com/entente-sync/entente/proto/wire"
)

func keysOf(site crdt.Site) *ledger.Identity { return ledgertest.Identity(site, "main") }

// pairPact returns the test pact with only acme and globex as its members.
func pairPact(name crdt.Pact) *pact.Pact {
	p := testPact(1)
	p.Name, p.Members = name, p.Members[:2]
	return p
}

func newEmptyLog() *log {
	l := &log{m: state.New()}
	l.apply(&command.Bootstrap{Hub: hubID, Epoch: epochOne})
	return l
}

// ledger returns the hub's ledger of the test pact, which may be empty.
func (l *log) ledger() *ledger.Ledger {
	if s := l.m.Registry().Ledgers.Get(tickets); s != nil {
		return s.Ledger
	}
	return ledger.New(tickets)
}

// add appends entries to the test pact's ledger, and checks the result. A refusal must change nothing,
// and the state must survive a restart.
func (l *log) add(t *testing.T, want wire.Reason, site crdt.Site, entries ...ledger.Entry) {
	t.Helper()
	before := l.m.Registry()
	r := l.apply(&command.AppendLedger{Site: site, Agent: "main", Pact: tickets, Entries: entries}).Commands[0]
	if r.Reason != want {
		t.Fatalf("append by %s: %q (%s), want %q", site, r.Reason, r.Message, want)
	}
	if want != "" && l.m.Registry() != before {
		t.Fatal("a refused append has changed the ledgers")
	}
	restarted := state.New()
	check(t, restarted.Restore(l.m.Image()))
	if !reflect.DeepEqual(restarted.Image(), l.m.Image()) {
		t.Fatal("the ledgers differ after a restart")
	}
}

func invite(name crdt.Pact, secret byte, expires int64) (ledger.Entry, ledger.Code) {
	code := ledger.NewCode(keysOf("acme").Public(), [16]byte{secret})
	d := ledger.Draft{Pact: pairPact(name), Agents: []ledger.PublicKey{keysOf("acme").Public()}}
	return ledger.New(name).Invite(keysOf("acme"), code, d, "globex", now, expires), code
}

func reply(t *testing.T, l *ledger.Ledger, code ledger.Code) ledger.Entry {
	t.Helper()
	e, err := l.Reply(keysOf("globex"), code, [32]byte{1}, now)
	check(t, err)
	return e
}

// pair founds the test pact through an invitation.
func (l *log) pair(t *testing.T) {
	t.Helper()
	invitation, code := invite(tickets, 1, now+1000)
	l.add(t, "", "acme", invitation)
	l.add(t, "", "globex", reply(t, l.ledger(), code))
	l.wantPublish(t, "globex", "main", wire.ReasonPactUnknown)
	l.add(t, "", "acme", l.ledger().Proposals[0].Accept(keysOf("acme"), now))
}

func (l *log) leave(site crdt.Site) ledger.Entry {
	return l.ledger().Propose(keysOf(site), l.ledger().DraftWithout(site), now)
}

func (l *log) revoke(site crdt.Site) {
	l.apply(&command.Agent{Action: command.AgentRevoke, Site: site})
}

func (l *log) wantPublish(t *testing.T, site crdt.Site, agent crdt.AgentName, want wire.Reason) {
	t.Helper()
	_, epoch := l.m.Hub()
	op := edit(crdt.Author{Site: site, Agent: agent, Incarnation: l.index}, 1, key(byte(l.index), "title"), 1, "x")
	if r := l.publish(epoch, crdt.OpID{}, op)[0]; r.Reason != want {
		t.Fatalf("publish by %s/%s: %+v, want %q", site, agent, r, want)
	}
}

func TestLedgerDecidesWhoPublishes(t *testing.T) {
	l := newEmptyLog()
	l.pair(t)
	l.wantPublish(t, "globex", "main", "")
	l.wantPublish(t, "globex", "other", wire.ReasonPactNotListed)

	d := l.ledger().Draft(testPact(1))
	d.Agents = append(d.Agents, keysOf("initech").Public())
	l.add(t, "", "acme", l.ledger().Propose(keysOf("acme"), d, now))
	l.add(t, "", "initech", l.ledger().Proposals[0].Accept(keysOf("initech"), now))
	l.wantPublish(t, "initech", "main", wire.ReasonPactNotMember)
	l.add(t, "", "globex", l.ledger().Proposals[0].Accept(keysOf("globex"), now))
	l.wantPublish(t, "initech", "main", "")

	l.add(t, "", "globex", l.leave("globex"))
	l.wantPublish(t, "globex", "main", wire.ReasonPactNotMember)
	l.add(t, "ledger.not_ended", "acme", l.ledger().Erase(keysOf("acme"), now))
	l.add(t, "", "initech", l.leave("initech"))
	l.wantPublish(t, "acme", "main", wire.ReasonPactEnded)
	if _, refused := state.Authorize(l.m, tickets, "acme", "main"); refused != nil {
		t.Errorf("the last member cannot read: %+v", refused)
	}

	l.add(t, "ledger.signature", "globex", l.ledger().Erase(keysOf("globex"), now))
	l.add(t, "", "initech", l.ledger().Erase(keysOf("initech"), now))
	l.wantPublish(t, "acme", "main", wire.ReasonPactErased)
	if img := l.m.Image(); len(img.Rows) != 1 { // the ledger
		t.Errorf("the state after the erasure is %+v", img)
	}
	again, _ := invite(tickets, 2, now+1000)
	l.add(t, "ledger.stale", "acme", again)
}

func TestAppendIsAtomicAndIdempotent(t *testing.T) {
	l := newEmptyLog()
	entries := ledgertest.Found(testPact(1), "main").Entries()
	l.add(t, "ledger.malformed", "acme", entries[0], []byte{1})
	l.add(t, "", "acme", entries...)
	before := l.m.Registry()
	if l.add(t, "", "globex", entries...); l.m.Registry() != before {
		t.Error("a repeated append has changed the ledger")
	}
}

func TestHostileOperatorCannotChangeLedger(t *testing.T) {
	l := newEmptyLog()
	l.pair(t)
	d := l.ledger().Draft(testPact(1))
	d.Agents = append(d.Agents, keysOf("initech").Public())
	l.add(t, wire.ReasonPactNotMember, "initech", l.ledger().Propose(keysOf("initech"), d, now))
	l.add(t, "ledger.signature", "acme", l.ledger().Propose(ledger.NewIdentity("acme", "main", [32]byte{9}), d, now))
	l.wantPublish(t, "initech", "main", wire.ReasonPactNotMember)
}

func TestHostileSignersAreRefused(t *testing.T) {
	l := newEmptyLog()
	invitation, code := invite(tickets, 1, now+1000)
	l.add(t, wire.ReasonPactNotMember, "initech", invitation) // in another site's name
	l.add(t, "", "acme", invitation)
	l.add(t, "", "acme", l.ledger().Cancel(keysOf("acme"), code.ID(), now))
	l.add(t, wire.ReasonPactNotMember, "globex", invitation) // replayed after its cancellation
	l.pair(t)
	l.add(t, "", "acme", ledgertest.Next(l.ledger(), testPact(1)).Lacking(l.ledger())...)

	lateKey, err := l.ledger().NewKey(keysOf("initech"), [32]byte{2}, nil, now)
	check(t, err)
	l.add(t, "", "initech", l.leave("initech"))
	l.add(t, "ledger.signature", "initech", lateKey)
	l.add(t, "ledger.signature", "acme", lateKey)

	l.revoke("globex")
	l.add(t, wire.ReasonAgentRevoked, "globex", l.leave("globex"))
	l.add(t, "ledger.signature", "acme", l.leave("globex"))
}

// A rebuilt hub takes the whole ledger, with the entries of former members and revoked agents.
func TestUploadToEmptyHub(t *testing.T) {
	whole := ledgertest.Next(ledgertest.Found(pairPact(tickets), "main"), testPact(1))
	oldKey, err := whole.NewKey(keysOf("globex"), [32]byte{1}, nil, now)
	check(t, err)
	whole, err = whole.Apply(oldKey, whole.Propose(keysOf("globex"), whole.DraftWithout("globex"), now))
	check(t, err)

	l := newEmptyLog()
	for _, e := range whole.Entries() { // one at a time, by the site that joined last
		l.add(t, "", "initech", e)
	}
	l = newEmptyLog()
	l.revoke("globex")
	l.add(t, wire.Reason("ledger.signature"), "umbrella", whole.Entries()...)
	l.add(t, "", "acme", whole.Entries()...)
	op := edit(author("globex", 1), 1, key(1, "title"), 1, "by a former member")
	if r := l.reseed("acme", nil, nil, wire.ReseedRegister{Op: op, Origin: crdt.Position{Epoch: 9, Offset: 1}}).Ops; r[0].Outcome != wire.OutcomeApplied {
		t.Errorf("reseed: %+v", r)
	}
}

func TestHostileReseedOfHealthyHub(t *testing.T) {
	l := newEmptyLog()
	l.pair(t)
	at := crdt.Position{Epoch: 9, Offset: 1}
	forged := wire.ReseedRegister{Op: edit(author("acme", 1), 1, key(1, "title"), 1, "forged"), Origin: at}
	r := l.reseed("globex", crdt.Lineage{{Child: 9, Parent: 8, At: 1}}, &wire.ReseedEnd{Cursors: []crdt.Position{at}}, forged).Ops
	info, _ := l.m.Pact(tickets)
	if r[0].Outcome != wire.OutcomeRefused || r[0].Reason != wire.ReasonReseedUnneeded || r[1].Outcome != wire.OutcomeApplied ||
		info.Head != 0 || len(info.Lineage) > 0 {
		t.Errorf("results %+v, head %d, lineage %v", r, info.Head, info.Lineage)
	}
	l.apply(&command.Fork{Parent: epochOne, Child: 2})
	if r := l.reseed("globex", nil, nil, forged).Ops; r[0].Reason == wire.ReasonReseedUnneeded {
		t.Errorf("after a restore: %+v", r)
	}
}

func TestPactWithoutPartner(t *testing.T) {
	own := &pact.Pact{Name: tickets, Version: 1, Members: []crdt.Site{"initech"}, Record: "ticket", Fields: []pact.Field{{Name: "title", Type: pact.TypeText}}}
	first, err := ledger.Found(own, [32]byte{1}, now, keysOf("initech"))
	check(t, err)
	l := newEmptyLog()
	l.add(t, "", "initech", first)
	l.add(t, "", "initech", l.leave("initech"))

	l = newEmptyLog()
	invitation, _ := invite(tickets, 1, now+1000)
	l.add(t, "", "acme", invitation)
	l.add(t, wire.ReasonPactNotMember, "initech", first) // it would take the name from the invitation
}

// A site that an invitation has admitted cannot take space with a pact of its own, nor find out which names are taken.
func TestGuestJoinsOnlyWhereItIsInvited(t *testing.T) {
	l := newEmptyLog()
	token := func(site crdt.Site, guest bool) {
		l.apply(&command.Agent{Action: command.AgentIssueToken, Site: site, Name: "main", SecretHash: [32]byte{1}, Millis: now + 1000, Guest: guest})
	}
	token("globex", true)
	token("initech", true)
	l.pair(t)
	found := func(name crdt.Pact) state.CommandResult {
		own := &pact.Pact{Name: name, Version: 1, Members: []crdt.Site{"initech"}, Record: "ticket", Fields: []pact.Field{{Name: "title", Type: pact.TypeText}}}
		e, err := ledger.Found(own, [32]byte{1}, now, keysOf("initech"))
		check(t, err)
		r := l.apply(&command.AppendLedger{Site: "initech", Agent: "main", Pact: name, Entries: []ledger.Entry{e}}).Commands[0]
		r.Message = strings.ReplaceAll(r.Message, string(name), "NAME")
		return r
	}
	if free, taken := found("other"), found(tickets); free.Reason != wire.ReasonQuotaLedger || !reflect.DeepEqual(free, taken) {
		t.Errorf("a free name: %+v; a taken one: %+v", free, taken)
	}
	token("initech", false)
	if r := found("other"); r.Reason != "" {
		t.Errorf("after a token of the operator: %+v", r)
	}
}

func TestGuestUploadsALostLedger(t *testing.T) {
	whole := ledgertest.Next(ledgertest.Found(pairPact(tickets), "main"), testPact(1))
	l := newEmptyLog()
	l.apply(&command.Agent{Action: command.AgentIssueToken, Site: "initech", Name: "main", Millis: now + 1000, Guest: true})
	l.add(t, wire.ReasonQuotaLedger, "initech", whole.Entries()...) // it may have invented the founders
	l.apply(&command.Agent{Action: command.AgentRecord, Site: "acme", Name: "main", Millis: now})
	for _, e := range whole.Entries() {
		l.add(t, "", "initech", e)
	}
}

func TestInvitationsExpire(t *testing.T) {
	l := newEmptyLog()
	late, _ := invite(tickets, 1, now)
	l.add(t, wire.ReasonInviteExpired, "acme", late)
	invitation, code := invite(tickets, 1, now+1)
	l.add(t, "", "acme", invitation)
	answer := &command.AppendLedger{Site: "globex", Agent: "main", Pact: tickets, Entries: []ledger.Entry{reply(t, l.ledger(), code)}}
	if _, refused := l.m.Registry().CheckAppend(answer, now+1); refused == nil || refused.Reason != wire.ReasonInviteExpired {
		t.Errorf("a late reply: %+v", refused)
	}
	l.m.Image() // saves the ledger
	r := l.m.Apply(l.index+1, command.Entry{TimeMillis: now + 1, Commands: []command.Command{answer}}).Commands[0]
	rows := l.m.Image().Rows
	if r.Reason == "" || len(l.m.Registry().Ledgers.Names()) > 0 || len(rows) > 0 {
		t.Errorf("result %+v, %d rows", r, len(rows))
	}
}

func TestHostileSiteCannotExhaustLedgers(t *testing.T) {
	t.Parallel()
	l := newEmptyLog()
	create := func(site crdt.Site, name crdt.Pact, entries ...ledger.Entry) wire.Reason {
		return l.apply(&command.AppendLedger{Site: site, Agent: "main", Pact: name, Entries: entries}).Commands[0].Reason
	}
	for i := range state.MaxSitePacts + 1 {
		name := crdt.Pact(fmt.Sprint("p", i))
		invitation, _ := invite(name, 1, now+1)
		if reason := create("acme", name, invitation); (reason == wire.ReasonQuotaLedger) != (i == state.MaxSitePacts) {
			t.Fatalf("pact %d: %q", i, reason)
		}
	}

	// Invented members each have their own allowance in the ledger, but the caller pays for all.
	p := testPact(1)
	for i := range 200 {
		p.Fields[3].Values = append(p.Fields[3].Values, fmt.Sprint(strings.Repeat("v", 60), i))
	}
	for i := range 8 {
		p.Fields = append(p.Fields, pact.Field{Name: crdt.Field(fmt.Sprint("z", i)), Type: pact.TypeEnum, Values: p.Fields[3].Values})
	}
	l.add(t, "", "globex", ledgertest.Found(p, "main").Entries()...)
	var reason wire.Reason
	for i := 0; reason == ""; i++ {
		proposer := keysOf(p.Members[i%3])
		reason = create("globex", tickets, l.ledger().Propose(proposer, l.ledger().Draft(p), now))
		for _, site := range p.Members {
			if open := l.ledger().Proposals; reason == "" && len(open) > 0 {
				reason = create("globex", tickets, open[0].Accept(keysOf(site), now))
			}
		}
	}
	if size := l.m.Registry().Ledgers.Get(tickets).Bytes(); reason != wire.ReasonQuotaLedger || size > state.MaxSiteLedgerBytes {
		t.Fatalf("refused with %q at %d bytes", reason, size)
	}
	l.add(t, "", "globex", l.leave("globex"))
}

func TestOperatorErasesOnlyUnusedPacts(t *testing.T) {
	l := newEmptyLog()
	erase := func(want wire.Reason) {
		t.Helper()
		if r := l.apply(&command.ErasePact{Pact: tickets}).Commands[0]; r.Reason != want {
			t.Fatalf("erase: %q, want %q", r.Reason, want)
		}
	}
	erase(wire.ReasonPactUnknown)
	l.pair(t)
	l.wantPublish(t, "acme", "main", "")
	l.revoke("acme")
	erase("ledger.not_ended")
	l.revoke("globex")
	erase("")
	erase("")
	if _, err := l.m.Pact(tickets); !errors.Is(err, state.ErrPactErased) {
		t.Errorf("Pact: %v", err)
	}
}

func TestDamagedLedgerIsDetected(t *testing.T) {
	l := newEmptyLog()
	l.pair(t)
	for name, damage := range map[string]func(rows []state.Row) []state.Row{ // the ledger is the first row
		"missing":    func(rows []state.Row) []state.Row { return rows[1:] },
		"duplicated": func(rows []state.Row) []state.Row { return slices.Concat(rows[:1], rows) },
		"truncated":  func(rows []state.Row) []state.Row { rows[0] = resealed(rows[0], rows[0].Value[:99]); return rows },
		"changed":    func(rows []state.Row) []state.Row { rows[0] = tampered(rows[0], 3); return rows },
	} {
		img := l.m.Image()
		img.Rows = damage(img.Rows)
		if err := state.New().Restore(img); !errors.Is(err, state.ErrDamaged) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
