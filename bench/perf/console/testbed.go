package console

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
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/bench/rig"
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
	testing.TB
	dir               string
	state             state
	hub, acme, globex *server
	systems           []*http.Server
}

func newTestbed(tb testing.TB, dir string) *testbed {
	dir, err := filepath.Abs(dir)
	must(tb, err)
	binary := rig.Binary(tb)
	newServer := func(name, role string) *server {
		s := &server{Server: rig.NewServer(tb, binary, role), tb: tb}
		s.Dir = filepath.Join(dir, name)
		s.api = admin.NewClient(s.socket())
		return s
	}
	return &testbed{TB: tb, dir: dir, hub: newServer("hub", "hub"), acme: newServer("acme", "agent"), globex: newServer("globex", "agent")}
}

// server is a hub or an agent, with its own directory.
type server struct {
	*rig.Server
	tb  testing.TB
	api *admin.API // of an agent
}

func (s *server) socket() string { return filepath.Join(s.Dir, "admin.sock") }

func (s *server) start() {
	must(s.tb, s.Launch(s.Name, "run", "-f", s.Name+".yaml", "--log-level", "warn"))
}

func (s *server) stop() {
	if s.Running() {
		must(s.tb, s.Stop(patience))
	}
}

// await calls check until it succeeds. It fails if the server exits, or if the error stays the same
// for too long.
func (s *server) await(check func() error) {
	ctx, cancel := context.WithCancel(s.tb.Context())
	defer cancel()
	stuck := time.AfterFunc(patience, cancel)
	defer stuck.Stop()
	last, printed := "", time.Now()
	must(s.tb, s.WaitFor(ctx, func() error {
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
	}))
}

// counts is the size of an agent's state.
type counts struct{ linked, holds, conflicts int }

// awaitIdle waits until an agent has the given counts and no work left.
func (s *server) awaitIdle(want counts) {
	s.await(func() error {
		st, err := s.api.Status(s.tb.Context())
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
func (b *testbed) awaitFull() {
	b.acme.awaitIdle(counts{b.state.Records, b.state.holds(), b.state.conflicts()})
}

func (b *testbed) restart() {
	b.acme.stop()
	b.acme.start()
	b.awaitFull()
}

// open starts the hub and Acme's agent with the state in b.dir. It builds that state if the
// directory is empty.
func (b *testbed) open(records int) {
	saved, err := os.ReadFile(filepath.Join(b.dir, stateFile))
	if errors.Is(err, fs.ErrNotExist) {
		entries, err := os.ReadDir(b.dir)
		must(b, err)
		if len(entries) > 0 {
			b.Fatalf("%s is not empty and has no complete state; delete it or choose another", b.dir)
		}
		b.build(records)
		return
	}
	must(b, err)
	must(b, json.Unmarshal(saved, &b.state))
	st, system := b.state, newSystem(b)
	if st.Records != records {
		b.Fatalf("%s was built with -records %d", b.dir, st.Records)
	}
	progress("reusing %s", b.dir)
	for _, tickets := range st.Batches {
		st.createBatch(system, tickets)
	}
	st.editTitles(system, winningTitle, st.Edited)
	b.serve(st.System, system)
	b.hub.start()
	b.restart()
}

func (b *testbed) serve(address string, system http.Handler) {
	listener, err := net.Listen("tcp", address)
	must(b, err)
	s := &http.Server{Handler: system, ReadHeaderTimeout: time.Minute}
	b.systems = append(b.systems, s)
	go func() { _ = s.Serve(listener) }() // the agent's status reports a failure
}

// build creates the state by syncing.
func (b *testbed) build(records int) {
	progress("building the state in %s", b.dir)
	st := &b.state
	st.Records, st.Created = records, time.Now().Add(-time.Minute).Truncate(time.Second)
	st.Hub, st.System = rig.FreeAddress(b), rig.FreeAddress(b)
	must(b, os.Mkdir(b.hub.Dir, 0o700))
	b.hub.Entente("hub", "init", "n1", "--agents", st.Hub, "--nodes", rig.FreeAddress(b))
	b.hub.start()
	system, partner := newSystem(b), newSystem(b)
	st.addTickets(system, st.conflicts(), st.Created)
	b.join(b.acme, st.System, system)
	b.join(b.globex, rig.FreeAddress(b), renumber(partner))
	b.globex.Entente("sync", "accept", rig.InvitationCode(b.acme.Entente("sync", "invite", "globex", "--pact", "pact.yaml")), "--yes")
	b.makeConflicts(system, partner)
	// Small batches keep the simulator's listings cheap.
	const batchSize = 5000
	for have := st.conflicts(); have < records; {
		have = min(have+batchSize, records)
		st.addTickets(system, have, time.Now())
		b.awaitLinked(have - batchSize/2)
	}
	b.acme.awaitIdle(counts{records, st.holds() - st.braked(), st.conflicts()})
	st.addTickets(system, records+st.braked(), time.Now())
	b.awaitFull()
	saved, err := json.Marshal(st)
	must(b, err)
	must(b, os.WriteFile(filepath.Join(b.dir, stateFile), saved, 0o600))
}

// awaitLinked starts a poll, and waits until Acme's agent has linked at least n records.
func (b *testbed) awaitLinked(n int) {
	must(b, b.acme.api.Poll(b.Context()))
	b.acme.await(func() error {
		st, err := b.acme.api.Status(b.Context())
		if err == nil && int(st.Systems[0].Linked) < n {
			return fmt.Errorf("%d of %d records are linked", st.Systems[0].Linked, b.state.Records)
		}
		return err
	})
}

// join serves a site's system, enrolls its agent, and starts it.
func (b *testbed) join(agent *server, address string, system http.Handler) {
	b.serve(address, system)
	site := filepath.Base(agent.Dir)
	var token string
	b.hub.await(func() (err error) {
		token, err = b.hub.Exec(b.Context(), "hub", "token", "create", "--site", site)
		return err
	})
	must(b, os.Mkdir(agent.Dir, 0o700))
	agent.Entente("agent", "init", strings.TrimSpace(token))
	agent.Write("agent.yaml", fmt.Sprintf(agentFormat, site, agent.socket(), b.state.Hub, address))
	agent.Write("secret", rig.TrackerToken)
	agent.Write("pact.yaml", pactText)
	agent.Write("bindings/tracker.yaml", b.state.binding())
	agent.Write("data/"+audit.FileName, string(b.state.auditLog()))
	agent.start()
	agent.await(func() error {
		_, err := agent.api.Pacts(b.Context())
		return err
	})
}

// makeConflicts waits until both sides have the first tickets, and edits their titles on both sides
// while the agents are stopped. Then it stops the partner for good.
func (b *testbed) makeConflicts(system, partner *jiraSystem) {
	st := &b.state
	shared := counts{linked: st.conflicts()}
	b.globex.awaitIdle(shared)
	b.acme.awaitIdle(shared)
	b.acme.stop()
	b.globex.stop()
	st.editTitles(partner, "Payment is declined for order", time.Now())
	b.globex.start()
	b.globex.awaitIdle(shared)
	b.globex.stop()
	st.Edited = time.Now().Truncate(time.Second).Add(time.Second) // later, at any precision
	time.Sleep(time.Until(st.Edited))
	st.editTitles(system, winningTitle, st.Edited)
	b.acme.start()
	shared.conflicts = shared.linked
	b.acme.awaitIdle(shared)
}

func (b *testbed) close() {
	b.acme.stop()
	b.globex.stop()
	b.hub.stop()
	for _, s := range b.systems {
		s.Close()
	}
}
