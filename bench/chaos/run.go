package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/chaos/disk"
	"github.com/entente-sync/entente/bench/chaos/ledger"
	"github.com/entente-sync/entente/bench/chaos/load"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
)

// convergeTimeout is how long the hub may take to recover. It is generous, because the test checks
// correctness and not speed.
const convergeTimeout = time.Minute

// Config configures a run.
type Config struct {
	Seed   uint64
	Rounds int
	Plan   func(round int) []Fault // nil derives the plan from Seed
}

// Report is the result of a run.
type Report struct {
	Rounds    int // rounds that were run
	Faults    map[Class]int
	Histories int // checked for linearizability
	Refused   int // times that a node refused to start on a damaged disk
	Ledger    *ledger.Ledger
}

// run is the state of a run.
type run struct {
	Report
	t           *testing.T
	cfg         Config
	cluster     *cluster
	publishers  []*load.Publisher
	subscribers map[crdt.Pact][]*load.Subscriber
	state       ledger.State // at the end of the last round
	saved       []savedCursor

	// The state of the current round.
	schedule Schedule
	mayExit  map[*node]bool
	down     map[*node]bool
	failing  *node // its disk will fail a sync
	catchUp  *node // to be killed while it catches up
}

// savedCursor is a replica from which a later round resumes the feed.
type savedCursor struct {
	pact    crdt.Pact
	replica *ledger.Replica
}

// Run runs the rounds. It logs the plan of each, and fails the test after the first with a violation.
func Run(ctx context.Context, t *testing.T, cfg Config) *Report {
	if cfg.Plan == nil {
		cfg.Plan = func(round int) []Fault { return Plan(cfg.Seed, round) }
	}
	r := &run{
		Report: Report{Faults: map[Class]int{}, Ledger: ledger.New()},
		t:      t, cfg: cfg, cluster: startCluster(t, 3), subscribers: map[crdt.Pact][]*load.Subscriber{}, state: ledger.State{},
	}
	ctx, cancel := context.WithCancel(ctx)
	var loops sync.WaitGroup
	defer loops.Wait()
	defer cancel()
	defer r.reportFailure()
	r.begin(ctx, &loops)
	for ; r.Rounds < cfg.Rounds && len(r.Ledger.Violations()) == 0; r.Rounds++ {
		r.round(ctx, r.Rounds)
		must(t, ctx.Err())
	}
	if len(r.Ledger.Violations()) == 0 {
		r.readAll(ctx)
	}
	return &r.Report
}

// reportFailure reports the violations. After any failure, it copies the nodes' logs to a directory that outlives the
// test, and logs their last lines.
func (r *run) reportFailure() {
	for _, v := range r.Ledger.Violations() {
		r.t.Error(v)
	}
	if !r.t.Failed() {
		return
	}
	dir, err := os.MkdirTemp("", "entente-crash-")
	must(r.t, err)
	for _, n := range r.cluster.nodes {
		file := filepath.Join(dir, n.Name+".log")
		rig.WriteFile(r.t, file, n.Log())
		r.t.Logf("--- %s\n%s", file, n.LogTail())
	}
}

// begin founds the pacts, and starts publishers and subscribers.
func (r *run) begin(ctx context.Context, loops *sync.WaitGroup) {
	founding, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for _, p := range pacts() {
		r.cluster.found(founding, p.text(), "main", "reader")
	}
	draws := func(n int) *rand.Rand { return rand.New(rand.NewPCG(r.cfg.Seed, 2<<32+uint64(n))) }
	n := 0
	for _, p := range pacts() {
		for i, site := range p.workload.Sites {
			who := identity.Agent{Site: site, Name: "main"}
			tlsConfig := r.cluster.tlsFor(who)
			subscribe := func(name string, peers []load.Peer) *load.Subscriber {
				s := load.NewSubscriber(r.Ledger, name, tlsConfig, p.name, peers)
				r.subscribers[p.name] = append(r.subscribers[p.name], s)
				n++
				rng := draws(n)
				loops.Go(func() { s.Run(ctx, rng) })
				return s
			}
			at := r.cluster.nodes[i%len(r.cluster.nodes)]
			subscribe(fmt.Sprintf("%s at %s", who.Site, at.Name), []load.Peer{at.peer()})
			view := subscribe(fmt.Sprintf("%s anywhere", who.Site), r.cluster.peers())
			n++
			publisher := load.NewPublisher(who, view, p.workload, draws(n))
			r.publishers = append(r.publishers, publisher)
			loops.Go(func() { publisher.Run(ctx) })
		}
	}
}

// round runs the workload under faults, waits for the hub to recover, and runs the checks.
func (r *run) round(ctx context.Context, round int) {
	rng := rand.New(rand.NewPCG(r.cfg.Seed, 3<<32+uint64(round)))
	for _, p := range r.publishers {
		if rng.IntN(8) == 0 {
			p.Restart()
		}
	}
	r.setWriting(true)
	faults := r.cfg.Plan(round)
	r.t.Logf("seed %d, round %d: %q", r.cfg.Seed, round+1, faults)
	r.runFaults(ctx, faults)
	r.setWriting(false)
	r.heal(rng)
	if r.converge(ctx, rng) {
		r.check(ctx, rng)
	}
}

// setWriting starts or stops all publishers' writes.
func (r *run) setWriting(on bool) {
	for _, p := range r.publishers {
		p.SetWriting(on)
	}
}

// heal ends the faults. For KillCatchUp it starts the node and kills it again.
func (r *run) heal(rng *rand.Rand) {
	if r.failing != nil {
		r.mustHaveExited(r.failing)
	}
	r.cluster.heal()
	if n := r.catchUp; n != nil {
		r.catchUp = nil
		n.start()
		time.Sleep(time.Duration(50+rng.IntN(400)) * time.Millisecond)
		n.kill()
		r.down[n] = true
	}
}

// mustHaveExited checks that a node exits after a failed sync. It then cuts the disk's power, so
// that the unsynced data is lost.
func (r *run) mustHaveExited(n *node) {
	if n.disk.FailedSyncs() == 0 {
		return // the node had nothing to sync
	}
	r.Faults[FailedSync]++
	select {
	case <-n.Done():
		if n.ExitCode() <= 0 {
			r.Ledger.Violate(ledger.Fault, "node %s exited with code %d after a failed sync\n%s", n.Name, n.ExitCode(), n.LogTail())
		}
	case <-time.After(20 * time.Second):
		r.Ledger.Violate(ledger.Fault, "node %s keeps running after a failed sync\n%s", n.Name, n.LogTail())
	}
	n.powerOff(disk.TearNone, nil)
}

// converge waits until all nodes are ready, all ops are acknowledged, and all subscribers are at
// the head. It reports whether that happened.
func (r *run) converge(ctx context.Context, rng *rand.Rand) bool {
	deadline := time.Now().Add(convergeTimeout)
	for {
		r.restartStopped()
		waiting := r.pendingWork(ctx)
		if waiting == "" {
			return true
		}
		if len(r.Ledger.Violations()) > 0 {
			return false
		}
		if time.Now().After(deadline) {
			r.Ledger.Violate(ledger.Stuck, "not converged %s after the faults ended: %s", convergeTimeout, waiting)
			r.dump()
			return false
		}
		if rig.Sleep(ctx, 20*time.Millisecond) != nil {
			return false
		}
		if rng.IntN(100) == 0 {
			r.reconnectSubscriber(rng)
		}
	}
}

// reconnectSubscriber makes a random subscriber reconnect.
func (r *run) reconnectSubscriber(rng *rand.Rand) {
	all := r.subscribers[oneOf(rng, pacts()).name]
	oneOf(rng, all).Reconnect()
}

// restartStopped starts the nodes that are down. It records a violation for each that exited
// without a cause.
func (r *run) restartStopped() {
	for _, n := range r.cluster.nodes {
		if n.Running() {
			continue
		}
		if !r.down[n] && !r.mayExit[n] {
			r.Ledger.Violate(ledger.Fault, "node %s exited unexpectedly with code %d\n%s", n.Name, n.ExitCode(), n.LogTail())
		}
		r.down[n] = false
		n.start()
	}
}

// pendingWork describes one thing that has not converged, or returns "".
func (r *run) pendingWork(ctx context.Context) string {
	acked := map[crdt.Pact]crdt.Offset{}
	for _, p := range r.publishers {
		if !p.Idle() {
			return p.Progress()
		}
		acked[p.Pact()] = max(acked[p.Pact()], p.Newest())
	}
	for pact, all := range r.subscribers {
		cursor := all[0].Cursor()
		for _, s := range all {
			if at := s.Cursor(); at != cursor || at < acked[pact] {
				return fmt.Sprintf("%s: subscriber %s is at %d, another at %d, acked is %d", pact, s.Name, at, cursor, acked[pact])
			}
		}
	}
	for _, n := range r.cluster.nodes {
		if n.CheckReady(ctx) != nil {
			return "node " + n.Name + " is not ready"
		}
	}
	return ""
}

// check compares the subscribers, the nodes and the ledger with each other.
func (r *run) check(ctx context.Context, rng *rand.Rand) {
	now := ledger.State{}
	for _, p := range pacts() {
		for i, s := range r.subscribers[p.name] {
			replica := s.Replica()
			if i == 0 {
				now[p.name] = replica
			} else if d := replica.Difference(now[p.name]); d != "" {
				r.Ledger.Violate(ledger.Diverged, "%s: %s and %s differ: %s", p.name, s.Name, r.subscribers[p.name][0].Name, d)
			}
		}
	}
	for _, p := range r.publishers {
		if err := p.CheckAuthors(ctx, oneOf(rng, r.cluster.nodes).peer()); err != nil {
			r.Ledger.Violate(ledger.Diverged, "%v", err)
		}
	}
	r.checkResume(ctx, rng, now)
	r.Ledger.CheckFinalState(now)
	r.Histories += r.Ledger.EndRound(r.state, now)
	r.state = now
}

// checkResume reads one feed from the start and one from an earlier round's cursor.
func (r *run) checkResume(ctx context.Context, rng *rand.Rand, now ledger.State) {
	pact := oneOf(rng, pacts()).name
	r.checkRead(ctx, pact, oneOf(rng, r.cluster.nodes), ledger.NewReplica(), now[pact])
	if len(r.saved) > 0 {
		i := rng.IntN(len(r.saved))
		s := r.saved[i]
		r.saved = slices.Delete(r.saved, i, i+1)
		r.checkRead(ctx, s.pact, oneOf(rng, r.cluster.nodes), s.replica, now[s.pact])
	}
	if len(r.saved) < 8 {
		pact = oneOf(rng, pacts()).name
		r.saved = append(r.saved, savedCursor{pact, now[pact]})
	}
}

// checkRead checks that reading the feed on top of from yields want.
func (r *run) checkRead(ctx context.Context, pact crdt.Pact, n *node, from, want *ledger.Replica) {
	tlsConfig := r.cluster.tlsFor(identity.Agent{Site: member(pact), Name: "reader"})
	got, err := load.Read(ctx, r.Ledger, tlsConfig, pact, n.peer(), from, want.Cursor.Offset)
	if err != nil {
		r.Ledger.Violate(ledger.Lost, "%v", err)
		return
	}
	if d := got.Difference(want); d != "" {
		r.Ledger.Violate(ledger.Lost, "%s read at %s from %d: %s", pact, n.Name, from.Cursor.Offset, d)
	}
}

// readAll reads every pact at every node.
func (r *run) readAll(ctx context.Context) {
	for _, n := range r.cluster.nodes {
		for pact, want := range r.state {
			r.checkRead(ctx, pact, n, ledger.NewReplica(), want)
		}
	}
	must(r.t, ctx.Err())
}

// dump ends all nodes with a goroutine dump.
func (r *run) dump() {
	for _, n := range r.cluster.nodes {
		must(r.t, n.Resume())
		must(r.t, n.Dump())
		<-n.Done()
	}
}

// Available returns an error if this machine cannot run the test.
func Available() error {
	if os.Getuid() != 0 {
		return errors.New("mounting a disk that loses power needs root")
	}
	if _, err := os.Stat("/dev/fuse"); err != nil {
		return fmt.Errorf("mounting a disk that loses power needs FUSE: %w", err)
	}
	return nil
}
