//go:build servers

package hostile_test

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/cmd/entente/codes"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	pactName = "tickets"
	pactText = `apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
fields:
  title: {type: text, required: true}
  summary: {type: text}
  price: {type: text, writer: acme}
  labels: {type: set<text>}
  comments: {type: collection<comment>}
`
	// printer and scanner are the tickets of world.share, as site.tickets shows them.
	printer = "Printer|jammed|100|red|checked"
	scanner = "Scanner||||"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func errorOf[T any](_ T, err error) error { return err }

// await polls until ok returns nil, and fails the test with its last error after hubtest.Timeout.
func await(t *testing.T, ok func() error) {
	t.Helper()
	rig.Within(t, hubtest.Timeout, "waiting", ok)
}

// explained stands for the remedy that "entente explain" gives for a code. docs/reference/errors.md pins its words.
const explained = ""

// wantRemedy checks that remedy is part of the text that an operator was shown with a code, or of the
// next step that "entente explain" gives for it.
func wantRemedy(t *testing.T, code, shown, remedy string) {
	t.Helper()
	entry, err := codes.Lookup(code)
	check(t, err)
	if entry.Next == "" {
		t.Errorf("%s has no next step", code)
	}
	if !strings.Contains(shown, remedy) && !strings.Contains(entry.Next, remedy) {
		t.Errorf("%s has no remedy %q in %q or %q", code, remedy, shown, entry.Next)
	}
}

// wantRefusal checks the code and the remedy of an error from a command or the hub.
func wantRefusal(t *testing.T, err error, code, remedy string) {
	t.Helper()
	if got := cmp.Or(adminrpc.CodeOf(err), string(wire.ReasonOf(err))); got != code {
		t.Fatalf("got %v, want %s", err, code)
	}
	shown := err.Error()
	if e, ok := errors.AsType[*adminrpc.Error](err); ok {
		shown += e.Hint
	}
	wantRemedy(t, code, shown, remedy)
}

// world is a hub, and the sites that share its only pact.
type world struct {
	t     *testing.T // owns the hub and the agents
	hub   *hubtest.Cluster
	terms *pact.Pact
	// attestationInterval is that of the agents that start from now on.
	attestationInterval time.Duration
	// honest are the members whose agents must keep syncing.
	honest []*site
	probes int
}

// newWorld starts a hub, and runs the test in parallel with the others. extraTerms are appended to
// pactText.
func newWorld(t *testing.T, nodes int, extraTerms string) *world {
	t.Parallel()
	start := hubtest.StartStable
	if nodes == 1 {
		start = hubtest.Start
	}
	w := &world{t: t, hub: start(t, nodes, nil, nil), attestationInterval: time.Hour}
	terms, findings := pactfile.Load("pact.yaml", []byte(pactText+extraTerms))
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	terms.Limits.HistoryDays = 1 // so that the hub keeps every op
	w.terms = terms
	for _, n := range w.hub.Nodes() {
		await(t, n.Hub().Readyz)
	}
	return w
}

// token does what "entente hub token create" does.
func (w *world) token(name crdt.Site, ttl time.Duration) agenttoken.Token {
	req := &adminv1.CreateAgentTokenRequest{Site: string(name), Agent: "main", Ttl: durationpb.New(ttl)}
	return must(agenttoken.Parse(must(w.hub.Leader().Hub().Cluster().Agents().CreateAgentToken(w.t.Context(), req)).Token))
}

// revoke does what "entente hub revoke" does.
func (w *world) revoke(name crdt.Site) {
	must(w.hub.Leader().Hub().Cluster().Agents().RevokeAgent(w.t.Context(), &adminv1.RevokeAgentRequest{Site: string(name)}))
}

// ledger returns the hub's ledger of the pact.
func (w *world) ledger() *ledger.Ledger {
	return w.hub.Leader().Hub().State().Registry().Ledgers.Get(pactName).Ledger
}

// dial connects to a node with the certificate of an agent.
func (w *world) dial(address string, dialer func(string) (*grpc.ClientConn, error)) *grpc.ClientConn {
	conn := must(dialer(address))
	w.t.Cleanup(func() { conn.Close() })
	return conn
}

// pair starts acme and globex, which found the pact and share two tickets.
func (w *world) pair() (acme, globex *site) {
	acme, globex = w.startSite("acme"), w.startSite("globex")
	w.found(acme, globex)
	return acme, globex
}

// found lets acme invite globex, and shares two tickets.
func (w *world) found(acme, globex *site) {
	w.t.Helper()
	check(w.t, globex.accept(acme.invite(&adminv1.CreateInvitationRequest{Site: "globex", Document: w.terms.Encode()})))
	w.share(acme, globex)
}

// share makes the sites the honest ones, and lets the first share two tickets with the others.
func (w *world) share(sites ...*site) {
	w.t.Helper()
	w.honest = sites
	key := sites[0].create("Printer", map[string]value.Value{"summary": value.Text("jammed"), "price": value.Text("100"), "labels": labels("red")})
	must(sites[0].desk.AddComment("ana", key, "checked", false, time.Time{}))
	sites[0].create("Scanner", nil)
	w.awaitTickets(w.t, printer, scanner)
}

// admit adds initech to the pact of acme and globex, and waits until it has their tickets.
func (w *world) admit() *site {
	w.t.Helper()
	initech := w.startSite("initech")
	check(w.t, initech.accept(w.honest[0].invite(&adminv1.CreateInvitationRequest{Site: "initech", Pact: pactName})))
	w.honest[1].acceptProposal(w.t)
	initech.awaitTickets(w.t, w.honest[0].tickets()...)
	for _, s := range append(w.honest, initech) {
		s.awaitVersion(w.t, 2)
	}
	return initech
}

func (w *world) awaitTickets(t *testing.T, want ...string) {
	t.Helper()
	for _, s := range w.honest {
		s.awaitTickets(t, want...)
	}
}

// probe creates a ticket at each honest site, and waits until all have each once and are idle. They
// have then also processed whatever the feed had before.
func (w *world) probe(t *testing.T) {
	t.Helper()
	for _, s := range w.honest {
		w.probes++
		s.create(fmt.Sprint(probePrefix, w.probes), nil)
	}
	for _, s := range w.honest {
		await(t, func() error {
			if n := len(s.desk.Keys()) - len(s.tickets()); n != w.probes {
				return fmt.Errorf("%s has %d of %d probes; %s", s.name, n, w.probes, s.describe())
			}
			return s.checkIdle()
		})
	}
}

// unharmed runs an attack. It checks that the honest sites still sync afterward, and that their agents
// have not written to any ticket, nor created any but the probes.
func (w *world) unharmed(t *testing.T, attack func()) {
	t.Helper()
	state := func() (all []string) {
		for _, s := range w.honest {
			writes := s.desk.Counts().Kinds
			delete(writes, connectors.WriteCreate)
			all = append(all, fmt.Sprint(s.name, s.tickets(), writes))
		}
		return all
	}
	for _, s := range w.honest {
		await(t, s.checkIdle)
	}
	before := state()
	attack()
	w.probe(t)
	if after := state(); !slices.Equal(before, after) {
		t.Errorf("the systems have changed from\n%q to\n%q", before, after)
	}
}

// attack is like unharmed, in a subtest. It ends the test if that fails, since the cases share w.
func (w *world) attack(name string, attack func(t *testing.T)) {
	w.t.Helper()
	w.run(name, func(t *testing.T) { w.unharmed(t, func() { attack(t) }) })
}

// run runs a subtest, and ends the test if it fails.
func (w *world) run(name string, f func(t *testing.T)) {
	if !w.t.Run(name, f) {
		w.t.FailNow()
	}
}
