package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const (
	// stateFile is written last, so it marks a complete directory.
	stateFile = "state.json"
	// patience limits how long a wait may go without progress.
	patience = 10 * time.Minute
	// winningTitle starts Acme's conflicting edits. They win, so the agent never writes to Acme's system.
	winningTitle = "Customer was charged twice for order"
)

// testbed is a hub and two agents, each in its own process, and their simulators in this one. The
// partner runs only while the state is built.
type testbed struct {
	binary, dir       string
	state             state
	hub, acme, globex *server
	systems           []*http.Server
}

// server is a hub or an agent, with its own directory.
type server struct {
	*rig.Process
	api *admin.API // of an agent
}

func (b *testbed) newServer(name, role string) *server {
	s := &server{Process: &rig.Process{Dir: filepath.Join(b.dir, name), Name: role, Command: []string{b.binary}}}
	s.api = admin.NewClient(s.socket())
	return s
}

func (s *server) socket() string { return filepath.Join(s.Dir, "admin.sock") }

func (s *server) start() error {
	return s.Launch(s.Name, "run", "-f", s.Name+".yaml", "--log-level", "warn")
}

func (s *server) stop() error {
	if s == nil || !s.Running() {
		return nil
	}
	return s.Stop(patience)
}

// entente runs a command in the server's directory, and returns its standard output.
func (s *server) entente(ctx context.Context, args ...string) (string, error) {
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return "", err
	}
	out, err := s.Exec(ctx, args...)
	return strings.TrimSpace(out), err
}

func (s *server) writeFiles(files map[string]string) error {
	for name, text := range files {
		path := filepath.Join(s.Dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// await calls check until it succeeds. It fails if the server exits, or if the error stays the same
// for too long.
func (s *server) await(ctx context.Context, check func() error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stuck := time.AfterFunc(patience, cancel)
	defer stuck.Stop()
	last, printed := "", time.Now()
	return s.WaitFor(ctx, func() error {
		err := check()
		if err != nil && err.Error() != last {
			last = err.Error()
			stuck.Reset(patience)
		}
		if err != nil && time.Since(printed) > 15*time.Second {
			printed = time.Now()
			progress("%s: %v", filepath.Base(s.Dir), err)
		}
		return err
	})
}

// counts is the size of an agent's state.
type counts struct{ linked, holds, conflicts int }

// awaitIdle waits until an agent has the given counts and no work left.
func (s *server) awaitIdle(ctx context.Context, want counts) error {
	return s.await(ctx, func() error {
		st, err := s.api.Status(ctx)
		if err != nil {
			return err
		}
		if len(st.Systems) != 1 || len(st.Pacts) != 1 {
			return fmt.Errorf("the system is not running: %s", admin.ProblemText(st))
		}
		system, pact := st.Systems[0], st.Pacts[0]
		got := counts{int(system.Linked), int(st.Holds), int(pact.Conflicts)}
		pending := system.PendingReads + system.PendingWrites + pact.Outbox
		if got != want || pending > 0 || !st.Ready || system.Job.GetRunning() {
			return fmt.Errorf("got %+v, want %+v; %d pending; job %v; %s", got, want, pending, system.Job, admin.ProblemText(st))
		}
		return nil
	})
}

// awaitFull waits until Acme's agent has the whole state and is idle.
func (b *testbed) awaitFull(ctx context.Context) error {
	return b.acme.awaitIdle(ctx, counts{b.state.Records, b.state.holds(), b.state.conflicts()})
}

func (b *testbed) restart(ctx context.Context) error {
	if err := b.acme.stop(); err != nil {
		return err
	}
	if err := b.acme.start(); err != nil {
		return err
	}
	return b.awaitFull(ctx)
}

// open starts the hub and Acme's agent with the state in b.dir. It builds that state if the
// directory is empty.
func (b *testbed) open(ctx context.Context, records int) error {
	b.hub, b.acme, b.globex = b.newServer("hub", "hub"), b.newServer("acme", "agent"), b.newServer("globex", "agent")
	saved, err := os.ReadFile(filepath.Join(b.dir, stateFile))
	if errors.Is(err, fs.ErrNotExist) {
		if entries, _ := os.ReadDir(b.dir); len(entries) > 0 { // a missing directory is created
			return fmt.Errorf("%s is not empty and has no complete state; delete it or choose another", b.dir)
		}
		return b.build(ctx, records)
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(saved, &b.state); err != nil {
		return fmt.Errorf("%s: %w", stateFile, err)
	}
	st, system := b.state, newSystem()
	if st.Records != records {
		return fmt.Errorf("%s was built with -records %d", b.dir, st.Records)
	}
	progress("reusing %s", b.dir)
	for _, tickets := range st.Batches {
		if err := st.createBatch(system, tickets); err != nil {
			return err
		}
	}
	if err := st.editTitles(system, winningTitle, st.Edited); err != nil {
		return err
	}
	if err := b.serve(st.System, system); err != nil {
		return err
	}
	if err := b.hub.start(); err != nil {
		return err
	}
	return b.restart(ctx)
}

func (b *testbed) serve(address string, system http.Handler) error {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	s := &http.Server{Handler: system, ReadHeaderTimeout: time.Minute}
	b.systems = append(b.systems, s)
	go func() { _ = s.Serve(listener) }() // the agent's status reports a failure
	return nil
}

// build creates the state by syncing.
func (b *testbed) build(ctx context.Context, records int) error {
	progress("building the state in %s", b.dir)
	st := &b.state
	st.Records, st.Created = records, time.Now().Add(-time.Minute).Truncate(time.Second)
	var nodes, partnerAddress string
	for _, address := range []*string{&st.Hub, &nodes, &st.System, &partnerAddress} {
		var err error
		if *address, err = rig.ReserveAddress(); err != nil {
			return err
		}
	}
	if _, err := b.hub.entente(ctx, "hub", "init", "n1", "--agents", st.Hub, "--nodes", nodes); err != nil {
		return err
	}
	if err := b.hub.start(); err != nil {
		return err
	}
	system, partner := newSystem(), newSystem()
	if err := st.addTickets(system, st.conflicts(), st.Created); err != nil {
		return err
	}
	if err := b.join(ctx, b.acme, st.System, system); err != nil {
		return err
	}
	if err := b.join(ctx, b.globex, partnerAddress, renumber(partner)); err != nil {
		return err
	}
	if err := b.makePact(ctx); err != nil {
		return err
	}
	if err := b.makeConflicts(ctx, system, partner); err != nil {
		return err
	}
	// Small batches keep the simulator's listings cheap.
	const batchSize = 5000
	for have := st.conflicts(); have < records; {
		have = min(have+batchSize, records)
		if err := st.addTickets(system, have, time.Now()); err != nil {
			return err
		}
		if err := b.awaitLinked(ctx, have-batchSize/2); err != nil {
			return err
		}
	}
	if err := b.acme.awaitIdle(ctx, counts{records, st.holds() - st.braked(), st.conflicts()}); err != nil {
		return err
	}
	if err := st.addTickets(system, records+st.braked(), time.Now()); err != nil {
		return err
	}
	if err := b.awaitFull(ctx); err != nil {
		return err
	}
	saved, err := json.Marshal(st)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(b.dir, stateFile), saved, 0o600)
}

// awaitLinked starts a poll, and waits until Acme's agent has linked at least n records.
func (b *testbed) awaitLinked(ctx context.Context, n int) error {
	if err := b.acme.api.Poll(ctx); err != nil {
		return err
	}
	return b.acme.await(ctx, func() error {
		st, err := b.acme.api.Status(ctx)
		if err == nil && int(st.Systems[0].Linked) < n {
			return fmt.Errorf("%d of %d records are linked", st.Systems[0].Linked, b.state.Records)
		}
		return err
	})
}

// join serves a site's system, enrolls its agent, and starts it.
func (b *testbed) join(ctx context.Context, agent *server, address string, system http.Handler) error {
	if err := b.serve(address, system); err != nil {
		return err
	}
	site := filepath.Base(agent.Dir)
	var token string
	if err := b.hub.await(ctx, func() (err error) {
		token, err = b.hub.entente(ctx, "hub", "token", "create", "--site", site)
		return err
	}); err != nil {
		return err
	}
	if _, err := agent.entente(ctx, "agent", "init", token); err != nil {
		return err
	}
	if err := agent.writeFiles(map[string]string{
		"agent.yaml": fmt.Sprintf(agentFormat, site, agent.socket(), b.state.Hub, address),
		"secret":     systemToken, "pact.yaml": pactText, "bindings/tracker.yaml": b.state.binding(),
		"data/" + audit.FileName: string(b.state.auditLog()),
	}); err != nil {
		return err
	}
	if err := agent.start(); err != nil {
		return err
	}
	return agent.await(ctx, func() error {
		_, err := agent.api.ListPacts(ctx, &adminv1.ListPactsRequest{})
		return err
	})
}

func (b *testbed) makePact(ctx context.Context) error {
	out, err := b.acme.entente(ctx, "pact", "invite", "globex", "--pact", "pact.yaml")
	if err != nil {
		return err
	}
	_, err = b.globex.entente(ctx, "pact", "accept", rig.InvitationCode(out), "--yes")
	return err
}

// makeConflicts waits until both sides have the first tickets, and edits their titles on both sides
// while the agents are stopped. Then it stops the partner for good.
func (b *testbed) makeConflicts(ctx context.Context, system, partner *jiraSystem) error {
	st := &b.state
	shared := counts{linked: st.conflicts()}
	if err := b.globex.awaitIdle(ctx, shared); err != nil {
		return err
	}
	if err := b.acme.awaitIdle(ctx, shared); err != nil {
		return err
	}
	for _, agent := range []*server{b.acme, b.globex} {
		if err := agent.stop(); err != nil {
			return err
		}
	}
	if err := st.editTitles(partner, "Payment is declined for order", time.Now()); err != nil {
		return err
	}
	if err := b.globex.start(); err != nil {
		return err
	}
	if err := b.globex.awaitIdle(ctx, shared); err != nil {
		return err
	}
	if err := b.globex.stop(); err != nil {
		return err
	}
	st.Edited = time.Now().Truncate(time.Second).Add(time.Second) // later, at any precision
	time.Sleep(time.Until(st.Edited))
	if err := st.editTitles(system, winningTitle, st.Edited); err != nil {
		return err
	}
	if err := b.acme.start(); err != nil {
		return err
	}
	shared.conflicts = shared.linked
	return b.acme.awaitIdle(ctx, shared)
}

func (b *testbed) close() error {
	errs := []error{b.acme.stop(), b.globex.stop(), b.hub.stop()}
	for _, s := range b.systems {
		errs = append(errs, s.Close())
	}
	return errors.Join(errs...)
}
