package pacts

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
	"github.com/entente-sync/entente/proto/wire"
)

const ops = "ops"

const (
	invited   = adminv1.PactState_PACT_STATE_INVITED
	pending   = adminv1.PactState_PACT_STATE_PENDING
	waiting   = adminv1.PactState_PACT_STATE_WAITING_FOR_KEYS
	active    = adminv1.PactState_PACT_STATE_ACTIVE
	ended     = adminv1.PactState_PACT_STATE_ENDED
	left      = adminv1.PactState_PACT_STATE_LEFT
	removed   = adminv1.PactState_PACT_STATE_REMOVED
	erased    = adminv1.PactState_PACT_STATE_ERASED
	notListed = adminv1.PactState_PACT_STATE_NOT_LISTED
	suspended = adminv1.PactState_PACT_STATE_SUSPENDED
)

// world is a hub with one pact, and its agents. Nothing runs by itself: settle does what the agents'
// loops would. The hub is honest until a test changes its ledger or sets a hook.
type world struct {
	t       *testing.T
	now     time.Time
	ledger  *ledger.Ledger
	revoked []wire.Revocation
	agents  []*testAgent
	// show replaces the entries that the hub shows to a site.
	show func(site crdt.Site, entries []ledger.Entry) []ledger.Entry
	// refuse is the result of every Append, if it is set.
	refuse error
}

type testAgent struct {
	*Service
	w       *world
	id      *ledger.Identity
	dir     string
	offline bool
	erased  []crdt.Pact
}

func newWorld(t *testing.T) *world { return &world{t: t, now: time.Now(), ledger: ledger.New(ops)} }

func terms(members ...crdt.Site) *pact.Pact {
	return &pact.Pact{Name: ops, Version: 1, Members: members, Record: "ticket", Fields: []pact.Field{
		{Name: "cost", Type: pact.TypeNumber},
		{Name: "title", Type: pact.TypeText},
	}}
}

func withField(p *pact.Pact) *pact.Pact {
	p.Fields = append(p.Fields, pact.Field{Name: "urgency", Type: pact.TypeText})
	return p
}

// founded returns a world whose sites are in an active pact.
func founded(t *testing.T, sites ...crdt.Site) (*world, []*testAgent) {
	w := newWorld(t)
	var founders []Founder
	for _, site := range sites {
		founders = append(founders, Founder{t.TempDir(), ledgertest.Identity(site, "a1")})
	}
	if err := Provision(terms(sites...), founders...); err != nil {
		t.Fatal(err)
	}
	for _, f := range founders {
		w.start(f.Identity, f.Dir)
	}
	w.settle()
	return w, slices.Clone(w.agents)
}

func (w *world) add(site crdt.Site) *testAgent {
	return w.start(ledgertest.Identity(site, "a1"), w.t.TempDir())
}

func (w *world) start(id *ledger.Identity, dir string) *testAgent {
	a := &testAgent{w: w, id: id, dir: dir}
	w.agents = append(w.agents, a)
	a.restart()
	a.receiveViews()
	return a
}

func (a *testAgent) restart() {
	a.Service = must(Open(Config{Dir: a.dir, Identity: a.id, Hub: a, Now: func() time.Time { return a.w.now }, EraseData: func(_ context.Context, name crdt.Pact) error {
		a.erased = append(a.erased, name)
		return nil
	}}))
}

func (a *testAgent) receiveViews() {
	var entries []ledger.Entry
	if view := a.w.ledger.ViewOf(a.self.Site); view != nil {
		entries = view.Entries()
	}
	if a.w.show != nil {
		entries = a.w.show(a.self.Site, entries)
	}
	u := wire.LedgerUpdate{Revoked: a.w.revoked}
	if len(entries) > 0 {
		u.Views = map[crdt.Pact][]ledger.Entry{ops: entries}
	}
	a.link("").receive(u, true)
}

func (w *world) settle() {
	w.t.Helper()
	for range 10 {
		before := w.ledger
		for _, a := range w.agents {
			if !a.offline {
				a.receiveViews()
				a.link("").check(w.t.Context())
			}
		}
		if w.ledger == before {
			return
		}
	}
	w.t.Fatal("the agents keep changing the ledger")
}

func (a *testAgent) Append(_ context.Context, _ crdt.Pact, entries ...ledger.Entry) error {
	if a.offline {
		return wire.Errorf(wire.ReasonHubUnreachable, "offline")
	}
	if a.w.refuse != nil {
		return a.w.refuse
	}
	next, err := a.w.ledger.Apply(entries...)
	if err != nil {
		return wire.LedgerError(err)
	}
	a.w.ledger = next
	return nil
}

func (a *testAgent) FindInvitation(_ context.Context, id ledger.InvitationID) (crdt.Pact, error) {
	if a.receiveViews(); a.replica(ops).view.Invitation(id) == nil {
		return "", wire.Errorf(wire.ReasonInviteUnknown, "no such invitation")
	}
	return ops, nil
}

func (a *testAgent) Watch(ctx context.Context, _ func(wire.LedgerUpdate)) error {
	<-ctx.Done()
	return ctx.Err()
}

func (a *testAgent) Close() {}

func (a *testAgent) ctx() context.Context {
	return adminrpc.WithCaller(a.w.t.Context(), adminrpc.Caller{Name: "alice"})
}

// invite invites a site, to a new pact if a has none, and returns the code.
func (a *testAgent) invite(site crdt.Site, options ...func(*adminv1.CreateInvitationRequest)) string {
	req := &adminv1.CreateInvitationRequest{Site: string(site), Pact: ops}
	if a.replica(ops).chain.Active() == nil {
		req.Document = terms(a.self.Site, site).Encode()
	}
	for _, option := range options {
		option(req)
	}
	return must(a.CreateInvitation(a.ctx(), req)).Code
}

func replace(req *adminv1.CreateInvitationRequest) { req.Replace = true }

func (a *testAgent) join(code string) error {
	_, err := a.AcceptInvitation(a.ctx(), &adminv1.AcceptInvitationRequest{Code: code})
	return err
}

func (a *testAgent) proposeTerms(p *pact.Pact) *adminv1.PactVersion {
	return must(a.ProposePact(a.ctx(), &adminv1.ProposePactRequest{Document: p.Encode()})).Proposal
}

func (a *testAgent) acceptLast() error {
	proposals := a.show().Proposals
	_, err := a.AcceptProposal(a.ctx(), &adminv1.AcceptProposalRequest{Hash: proposals[len(proposals)-1].Hash})
	return err
}

func (a *testAgent) remove(site string) {
	must(a.RemoveFromPact(a.ctx(), &adminv1.RemoveFromPactRequest{Sites: []string{site}}))
}

func (a *testAgent) leave() { must(a.LeavePact(a.ctx(), &adminv1.LeavePactRequest{})) }

func (a *testAgent) show() *adminv1.PactInfo {
	return must(a.GetPact(a.ctx(), &adminv1.GetPactRequest{Pact: ops})).Pact
}

// expect checks the state, the active version and the codes of the notices, and that the pact runs
// exactly if it is active.
func (a *testAgent) expect(state adminv1.PactState, version uint32, codes ...string) {
	a.w.t.Helper()
	info := a.replica(ops).info(false)
	var got []string
	for _, n := range info.Notices {
		got = append(got, n.Code)
	}
	if info.State != state || info.Active.GetNumber() != version || !slices.Equal(got, codes) {
		a.w.t.Fatalf("%s: %v at version %d with %q, want %v at version %d with %q", a.self.Name(), info.State, info.Active.GetNumber(), a.Notices(), state, version, codes)
	}
	pacts, keys := a.Active()
	if runs := state == active; (len(pacts) == 1) != runs || keys.HasCurrentKeys(ops) != runs {
		a.w.t.Fatalf("%s: %d active pacts in the state %v", a.self.Name(), len(pacts), state)
	}
}

func (a *testAgent) currentKey() string { return a.replica(ops).keys.Current }

func (a *testAgent) hasKey(id string) bool {
	_, keys := a.Active()
	return slices.Contains(keys.KeyIDs(ops), id)
}

// couldUnwrap reports whether a could get a key of owner if the hub showed it everything.
func (a *testAgent) couldUnwrap(owner *testAgent, id string) bool {
	l := owner.replica(ops).chain
	_, ok := l.Unwrap(a.id, l.Key(id))
	return ok
}

// expectAudit checks how often each "by: action" is in the audit log.
func (a *testAgent) expectAudit(want map[string]int) {
	a.w.t.Helper()
	got := map[string]int{}
	for _, e := range must(a.audit.ListAuditEvents(a.ctx(), &adminv1.ListAuditEventsRequest{Pact: ops})).Events {
		got[e.By+": "+e.Action]++
	}
	for _, event := range slices.Sorted(maps.Keys(want)) {
		if got[event] != want[event] {
			a.w.t.Errorf("%s: %d times %q, want %d; the log has %v", a.self.Name(), got[event], event, want[event], got)
		}
	}
}

func (a *testAgent) auditText() string {
	return string(must(os.ReadFile(filepath.Join(a.dir, audit.FileName))))
}

func (a *testAgent) expectNotice(text string) {
	a.w.t.Helper()
	if notices := strings.Join(a.Notices(), "\n"); !strings.Contains(notices, text) {
		a.w.t.Fatalf("%s: no notice has %q: %s", a.self.Name(), text, notices)
	}
}

func expectCode(t *testing.T, err error, code string) {
	t.Helper()
	if adminrpc.CodeOf(err) != code || code == "" && err != nil {
		t.Fatalf("error = %v, want the code %q", err, code)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
