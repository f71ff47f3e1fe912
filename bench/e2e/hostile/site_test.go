//go:build servers

package hostile_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/problem"
)

const bindingText = `apiVersion: entente/v1
kind: Binding
on_existing: copy
metadata: {name: desk}
pact: tickets@1
system: {name: desk, connector: memory}
fields:
  title: title
  summary: summary
  price: {field: price, direction: %s}
  labels: labels
  comments: comments
`

// probePrefix starts the titles of the tickets of world.probe.
const probePrefix = "probe "

// site is a company: its ticket system, its agent, and the commands of its operator.
type site struct {
	replaceKeys bool // join although the hub knows other keys for the name

	*admin.API
	w     *world
	name  crdt.Site
	dir   string
	hub   []string // the addresses that the agent dials
	token agenttoken.Token
	creds *credentials.Credentials
	desk  *memory.System
	stop  func()
	// exited receives the result of the agent's process.
	exited   chan error
	takeOver bool
}

// newSite returns a site that has joined the hub. Its agent is not running.
func (w *world) newSite(name crdt.Site) *site {
	s := &site{w: w, name: name, hub: w.hub.Addresses(), desk: memory.New(memory.Config{Name: "desk", Now: time.Now, Schema: []connectors.FieldSchema{
		{Name: "labels", Kind: connectors.FieldSet},
		{Name: "price", Kind: connectors.FieldText},
		{Name: "summary", Kind: connectors.FieldText},
		{Name: "title", Kind: connectors.FieldText, Required: true},
	}})}
	s.replaceDisk()
	s.join(credentials.JoinNew, nil)
	return s
}

func (w *world) startSite(name crdt.Site) *site {
	s := w.newSite(name)
	s.start()
	return s
}

// replaceDisk gives the stopped agent an empty data directory.
func (s *site) replaceDisk() {
	dir := must(os.MkdirTemp("", "agent")) // the path of a socket must be short
	s.dir = dir
	s.w.t.Cleanup(func() { os.RemoveAll(dir) })
}

func joinOptions(token agenttoken.Token) credentials.JoinOptions {
	return credentials.JoinOptions{Token: token, Hub: credentials.Hub{Addresses: token.Addresses, Dialer: &hubdial.Dialer{}}}
}

// join does what "entente agent init" does with a new token.
func (s *site) join(mode credentials.JoinMode, recovery *credentials.Recovery) {
	s.token = s.w.token(s.name, time.Hour)
	o := joinOptions(s.token)
	o.ReplaceKeys = s.replaceKeys
	o.Mode, o.Recovery = mode, recovery
	s.creds = must(credentials.Join(s.w.t.Context(), s.dir, o))
}

// start does what "entente agent run" does.
func (s *site) start() {
	t := s.w.t
	direction := "receive"
	if s.name == "acme" {
		direction = "send"
	}
	header, findings := binding.LoadHeader("desk.yaml", fmt.Appendf(nil, bindingText, direction), binding.Sources{})
	if header == nil {
		t.Fatal(findings)
	}
	var output bytes.Buffer
	var supervisor *agent.Supervisor
	log := slog.New(slog.NewTextHandler(&output, nil))
	service := must(pacts.Open(pacts.Config{
		Dir: s.dir, Identity: s.creds.Identity(), Log: log, Hub: pacts.NewHub(func() ([]string, uplink.Dialer) { return supervisor.Hub() }),
		EraseData: func(ctx context.Context, name crdt.Pact) error { return supervisor.ErasePact(ctx, name) },
	}))
	const poll = 25 * time.Millisecond
	c := agent.Config{
		Site: s.name, Name: "main", Dir: s.dir, AdminSocket: filepath.Join(s.dir, "admin.sock"), Recovery: s.creds.Recovery,
		Hub: s.hub, Dial: config.Dialer(s.creds.TLSConfig()), AttestationInterval: s.w.attestationInterval, Log: log, TakeOver: s.takeOver,
		Systems: []agent.System{{Name: "desk", Object: s.desk.Connector(), Header: header, Poll: poll, IdlePoll: poll}},
	}
	supervisor = agent.NewSupervisor(agent.SupervisorConfig{
		Setup: agent.Setup{Config: c}, Pacts: service, Services: service.Handle, Tasks: []func(context.Context) error{service.Run},
	})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	s.exited = done
	go func() {
		defer close(done)
		done <- supervisor.Run(ctx)
	}()
	s.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("the agent of %s has failed: %v", s.name, err)
		}
		if t.Failed() {
			t.Logf("log of %s:\n%s", s.name, &output)
		}
	})
	t.Cleanup(s.stop)
	s.API = admin.NewClient(c.AdminSocket)
	await(t, func() error { return errorOf(s.Status(ctx)) })
}

func (s *site) ctx() context.Context { return s.w.t.Context() }

func (s *site) fingerprint() string { return s.creds.Identity().Public().Fingerprint().String() }

func (s *site) invite(req *adminv1.CreateInvitationRequest) (code string) {
	return must(s.CreateInvitation(s.ctx(), req)).Code
}

func (s *site) accept(code string) error {
	return errorOf(s.AcceptInvitation(s.ctx(), &adminv1.AcceptInvitationRequest{Code: code}))
}

// awaitPact waits until "entente sync show" satisfies ok.
func (s *site) awaitPact(t *testing.T, what string, ok func(*adminv1.PactInfo) bool) (info *adminv1.PactInfo) {
	t.Helper()
	await(t, func() error {
		resp, err := s.GetPact(s.ctx(), &adminv1.GetPactRequest{})
		if info = resp.GetPact(); err == nil && !ok(info) {
			err = fmt.Errorf("%s lacks %s: state %v, version %d, notices %v", s.name, what, info.State, info.Active.GetNumber(), info.Notices)
		}
		return err
	})
	return info
}

func (s *site) awaitState(t *testing.T, state adminv1.PactState) {
	t.Helper()
	s.awaitPact(t, state.String(), func(p *adminv1.PactInfo) bool { return p.State == state && !p.UploadPending })
}

// awaitVersion waits until the agent syncs under a version of the pact.
func (s *site) awaitVersion(t *testing.T, version uint32) {
	t.Helper()
	s.awaitPact(t, fmt.Sprint("version ", version), func(p *adminv1.PactInfo) bool { return p.Active.GetNumber() == version && !p.UploadPending })
	await(t, func() error {
		if p := must(s.Status(s.ctx())).Pacts; len(p) != 1 || p[0].Version != version {
			return fmt.Errorf("%s does not run version %d: %v", s.name, version, p)
		}
		return s.checkIdle()
	})
}

// awaitProposal returns the hash of the proposal that needs this site's signature.
func (s *site) awaitProposal(t *testing.T) string {
	t.Helper()
	needed := (*adminv1.PactVersion).GetNeedsAcceptance
	all := s.awaitPact(t, "a proposal", func(p *adminv1.PactInfo) bool { return slices.ContainsFunc(p.Proposals, needed) }).Proposals
	return all[slices.IndexFunc(all, needed)].Hash
}

func (s *site) acceptProposal(t *testing.T) {
	t.Helper()
	must(s.AcceptProposal(s.ctx(), &adminv1.AcceptProposalRequest{Hash: s.awaitProposal(t)}))
}

// awaitStatus waits until "entente status" has a line with a code and a subject, and checks its remedy.
func (s *site) awaitStatus(t *testing.T, code, subject, remedy string) {
	t.Helper()
	await(t, func() error {
		status := must(s.Status(s.ctx()))
		for _, p := range status.Problems {
			if text := problem.Text(p); strings.Contains(text, code) && strings.Contains(text, subject) {
				wantRemedy(t, code, text, remedy)
				return nil
			}
		}
		return fmt.Errorf("the status of %s lacks %s about %q; %s", s.name, code, subject, s.describe())
	})
}

// awaitHold waits until the agent has a hold with a code and a subject, and checks its remedy.
func (s *site) awaitHold(t *testing.T, code, subject, remedy string) (hold *adminv1.Hold) {
	t.Helper()
	await(t, func() error {
		for _, h := range must(s.Holds(s.ctx(), &adminv1.HoldFilter{Code: code})) {
			if strings.Contains(h.Message, subject) {
				wantRemedy(t, code, h.Message, remedy)
				hold = h
				return nil
			}
		}
		return fmt.Errorf("%s has no hold %s about %q; %s", s.name, code, subject, s.describe())
	})
	return hold
}

// awaitNoHolds releases the reports of dropped changes, and waits until there is no hold.
func (s *site) awaitNoHolds(t *testing.T) {
	t.Helper()
	await(t, func() error {
		holds := must(s.Holds(s.ctx(), nil))
		for _, h := range holds {
			if strings.HasPrefix(h.Code, "op.") {
				must(s.ResolveInboxItem(s.ctx(), &adminv1.ResolveInboxItemRequest{Id: h.Item, Action: admin.Retry, Records: []string{h.Record}}))
			}
		}
		if len(holds) > 0 {
			return fmt.Errorf("%s has holds: %v", s.name, holds)
		}
		return nil
	})
}

// checkIdle returns nil if the agent is connected and has no pending work.
func (s *site) checkIdle() error {
	status, err := s.Status(s.ctx())
	if err != nil {
		return err
	}
	if len(status.Pacts) == 1 && len(status.Systems) == 1 && status.Hub.Connected {
		p, d := status.Pacts[0], status.Systems[0]
		if p.Outbox == 0 && !p.Reseeding && p.Cursor == p.Head && d.PendingReads+d.PendingWrites+d.PendingNotes == 0 {
			return nil
		}
	}
	return fmt.Errorf("%s is not idle: %v", s.name, status)
}

// describe returns the agent's status and holds, for the message of a failure.
func (s *site) describe() string {
	status, err := s.Status(s.ctx())
	holds, _ := s.Holds(s.ctx(), nil)
	return fmt.Sprintf("status %v (error %v); holds %v", status, err, holds)
}

func labels(all ...string) value.Value {
	var elements []value.Value
	for _, label := range all {
		elements = append(elements, value.Text(label))
	}
	return value.List(elements...)
}

func (s *site) create(title string, fields map[string]value.Value) connectors.Key {
	all := map[string]value.Value{"title": value.Text(title)}
	maps.Copy(all, fields)
	return s.desk.Create("ana", all, time.Time{})
}

// edit changes a field of the ticket with the given title, as a user.
func (s *site) edit(t *testing.T, title, field string, v value.Value) {
	t.Helper()
	for _, key := range s.desk.Keys() {
		if r, _ := s.desk.Get(key); r.Fields["title"].AsText() == title {
			check(t, s.desk.Edit("ana", key, map[string]value.Value{field: v}, time.Time{}))
			return
		}
	}
	t.Fatalf("%s has no ticket %q", s.name, title)
}

// tickets returns "title|summary|price|labels|comments" for each ticket but the probes, sorted.
func (s *site) tickets() (all []string) {
	for _, key := range s.desk.Keys() {
		r, _ := s.desk.Get(key)
		var labels, comments []string
		for i := range r.Fields["labels"].Len() {
			labels = append(labels, r.Fields["labels"].At(i).AsText())
		}
		for _, c := range r.Comments() {
			comments = append(comments, c.Body[strings.LastIndexAny(c.Body, " \n")+1:]) // without the attribution
		}
		slices.Sort(labels)
		if title := r.Fields["title"].AsText(); !strings.HasPrefix(title, probePrefix) {
			all = append(all, strings.Join([]string{
				title, r.Fields["summary"].AsText(), r.Fields["price"].AsText(), strings.Join(labels, ","), strings.Join(comments, ","),
			}, "|"))
		}
	}
	slices.Sort(all)
	return all
}

// awaitTickets waits until the system has exactly these tickets besides the probes, and the agent is
// idle.
func (s *site) awaitTickets(t *testing.T, want ...string) {
	t.Helper()
	want = slices.Sorted(slices.Values(want))
	await(t, func() error {
		if got := s.tickets(); !slices.Equal(got, want) {
			return fmt.Errorf("%s has %q, want %q; %s", s.name, got, want, s.describe())
		}
		return s.checkIdle()
	})
}
