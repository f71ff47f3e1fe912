//go:build servers && long

package faults

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

var (
	seed  = flag.Uint64("seed", 1, "seed of the users' actions and of the simulator's faults")
	debug = flag.Bool("debug", false, "log everything that the agents do")
)

const (
	poll = 300 * time.Millisecond
	// searchLag is the simulator's search delay. The connectors are configured with twice that.
	searchLag = 500 * time.Millisecond
	// actionPause separates two actions of one user.
	actionPause = 200 * time.Millisecond
	// beforeRetry and afterRetry are the delays of late writes. The rig's agents retry after 5 s.
	beforeRetry, afterRetry = 2 * time.Second, 12 * time.Second
	// stepTimeout limits the start, each round and the final check, each by itself. The real servers are bound
	// by CPU time, so one limit for all rounds would fail on a machine that is only slow.
	stepTimeout = 5 * time.Minute
)

func TestJiraWithRedmine(t *testing.T) {
	t.Parallel()
	redmine := realtest.Redmine(t)
	p := pair{
		simulator: jirasim.Cloud(), lagOption: "search_lag",
		real: rig.System{
			Connector: "redmine", URL: redmine.URL, Auth: token(redmine.Service), Scope: map[string]string{"project": redmine.Project},
		},
		tracker: redmineTracker{redmine},
		choices: map[string][]choice{
			"status":   {{"To Do", "1"}, {"In Progress", "2"}, {"Done", "5"}},
			"priority": {{"Low", "1"}, {"Medium", "2"}, {"High", "3"}, {"Highest", "4"}},
		},
	}
	p.run(t)
}

func TestGitHubWithRT(t *testing.T) {
	t.Parallel()
	rt := realtest.RT(t)
	p := pair{
		simulator: githubsim.Definition(), lagOption: "max_staleness",
		real: rig.System{
			Connector: "rt", URL: rt.URL, Auth: token(rt.Service),
			Options: map[string]string{"sets": "Labels"}, Scope: map[string]string{"queue": rt.Queue},
			// Users edit descriptions on both sides, which in RT takes a custom field.
			EditBinding: strings.NewReplacer("description: Content", "description: Description"),
		},
		tracker: rtTracker{rt}, commentsReopen: true,
		choices: map[string][]choice{
			"status": {{"open", "open"}, {"closed", "resolved"}},
			"labels": {{"bug", "bug"}, {"bug,docs", "bug,docs"}, {"design,docs", "design,docs"}, {"feature", "feature"}},
		},
	}
	p.run(t)
}

func token(a realtest.Account) connectors.Auth {
	return connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(a.Token)}
}

// pair is a simulator on side 0 and a real server on side 1.
type pair struct {
	simulator simkit.Definition
	lagOption string
	real      rig.System
	tracker   tracker
	// These two are copied to the workload.
	choices        map[string][]choice
	commentsReopen bool

	sim   *simkit.Server
	proxy *lossyProxy
	rig   *rig.Rig
}

func must(t *testing.T, what string, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}

func (p *pair) run(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	limit := time.AfterFunc(stepTimeout, func() { cancel(fmt.Errorf("a step took more than %s", stepTimeout)) })
	defer limit.Stop()
	p.sim = simkit.New(p.simulator, simkit.Config{Seed: *seed, Quota: -1, SearchLag: searchLag})
	t.Cleanup(p.sim.Close)
	w := &workload{trackers: [2]tracker{simulatedTracker{p.sim}, p.tracker}, choices: p.choices, commentsReopen: p.commentsReopen, actions: map[string]int{}}
	randoms := [2]*rand.Rand{rand.New(rand.NewPCG(*seed, 0)), rand.New(rand.NewPCG(*seed, 1))}
	for _, side := range []int{0, 1, 1, 0} {
		must(t, "create a ticket", w.create(ctx, randoms[side], side))
	}
	p.start(ctx, t)

	rounds, actions := 12, 12
	if testing.Short() {
		rounds, actions = 4, 8
	}
	p.sim.SetFaults(randomFaults()...)
	p.proxy.lossy.Store(true)
	for round := range rounds {
		limit.Reset(stepTimeout)
		began := time.Now()
		var group errgroup.Group
		for side, random := range randoms {
			group.Go(func() error {
				for range actions {
					if err := w.act(ctx, random, side); err != nil {
						return fmt.Errorf("user on side %d: %w", side, err)
					}
					time.Sleep(actionPause)
				}
				return nil
			})
		}
		group.Go(func() error { return p.injectRoundFault(ctx, round) })
		must(t, fmt.Sprint("round ", round), group.Wait())
		t.Logf("round %d took %s", round, time.Since(began).Round(time.Second))
	}
	limit.Reset(stepTimeout)
	p.sim.SetFaults()
	p.proxy.lossy.Store(false)
	t.Logf("seed %d; actions: %v", *seed, w.actions)
	t.Logf("faults: %d calls to the simulator, %d responses of the real server (%d to writes)",
		p.sim.Counts().Faults, p.proxy.droppedReads.Load()+p.proxy.droppedWrites.Load(), p.proxy.droppedWrites.Load())
	if p.proxy.droppedWrites.Load() == 0 {
		t.Error("no response to a write was dropped")
	}
	must(t, "wait for the late writes", rig.Await(ctx, func() error {
		if n := p.sim.LateCalls(); n > 0 {
			return fmt.Errorf("%d calls have not taken effect", n)
		}
		return nil
	}))
	p.verify(ctx, t, w)
}

func (p *pair) start(ctx context.Context, t *testing.T) {
	front := httptest.NewServer(p.sim)
	t.Cleanup(front.Close)
	d := p.simulator
	d.Options[p.lagOption] = (2 * searchLag).String()
	simulated := rig.Simulated(d, front.URL, poll)

	backend, err := url.Parse(p.real.URL)
	must(t, "parse the server's URL", err)
	p.proxy = &lossyProxy{next: httputil.NewSingleHostReverseProxy(backend)}
	p.proxy.next.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) // a stopping agent cancels its reads
	proxy := httptest.NewServer(p.proxy)
	t.Cleanup(proxy.Close)
	p.real.URL, p.real.Poll = proxy.URL, poll

	level := slog.LevelError
	if *debug {
		level = slog.LevelDebug
	}
	log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: level}))
	p.rig, err = rig.Start(ctx, t.TempDir(), log, [2]rig.System{simulated, p.real})
	must(t, "start the hub and the agents", err)
	t.Cleanup(func() { must(t, "stop the hub and the agents", p.rig.Close()) })
}

// randomFaults fails about one call in six, and more of the writes.
func randomFaults() []simkit.Fault {
	faults := []simkit.Fault{
		{Type: simkit.FaultLate, Kind: simkit.KindWrite, Pattern: "comment", Rate: 0.15, Delay: afterRetry},
		{Type: simkit.FaultLate, Kind: simkit.KindWrite, Rate: 0.1, Delay: beforeRetry},
		{Type: simkit.FaultDropResponse, Kind: simkit.KindWrite, Rate: 0.2},
	}
	for _, fault := range []simkit.FaultType{
		simkit.FaultDropResponse, simkit.FaultDropRequest, simkit.FaultGateway, simkit.FaultLoginPage, simkit.FaultTruncated, simkit.FaultThrottle,
	} {
		faults = append(faults, simkit.Fault{Type: fault, Rate: 0.03})
	}
	return faults
}

// injectRoundFault injects one major fault, depending on the round: an authentication failure, an
// agent restart, or none.
func (p *pair) injectRoundFault(ctx context.Context, round int) error {
	switch round % 4 {
	case 0:
		// The round lasts until the agents have written, however slow the machine is.
		return rig.Await(ctx, func() error {
			if p.proxy.droppedWrites.Load() == 0 || p.sim.Counts().ByKind[simkit.KindWrite] == 0 {
				return errors.New("the agents have not written to both systems")
			}
			return nil
		})
	case 2:
		p.sim.SetFaults(simkit.Fault{Type: simkit.FaultUnauthorized})
		defer p.sim.SetFaults(randomFaults()...)
		return rig.Await(ctx, func() error {
			status, err := p.rig.Agents[0].Status()
			if err != nil {
				return err
			}
			if paused := status.Connections[0].AuthFailure; paused == nil || time.Since(paused.At.AsTime()) < time.Second {
				return errors.New("HTTP 401 has not paused the connection for a second")
			}
			return nil
		})
	}
	time.Sleep(3 * actionPause)
	return p.rig.Agents[round%4/2].Restart()
}

// verify waits for the systems to match, and then checks that idle agents write nothing.
func (p *pair) verify(ctx context.Context, t *testing.T, w *workload) {
	began := time.Now()
	// A difference is final if it outlasts this many polls of idle agents.
	const attempts = 10
	for range attempts {
		must(t, "wait for the agents", p.awaitPolls(ctx))
		d, err := w.compare(ctx)
		must(t, "read the systems", err)
		if len(d.lost)+len(d.duplicated) == 0 {
			break
		}
	}
	must(t, "wait for the agents", p.awaitPolls(ctx))
	converged, writes := time.Since(began), p.writes()
	for _, a := range p.rig.Agents {
		must(t, "restart an agent", a.Restart())
	}
	for range 2 {
		must(t, "wait for the agents", p.awaitPolls(ctx))
	}
	writesAtRest := p.writes() - writes
	d, err := w.compare(ctx)
	must(t, "read the systems", err)
	t.Logf("%d tickets, %d write calls, converged %s after the faults: %d lost, %d duplicated, %d writes at rest",
		len(w.tickets), writes, converged.Round(time.Second), len(d.lost), len(d.duplicated), writesAtRest)
	if len(d.lost)+len(d.duplicated)+writesAtRest > 0 {
		t.Errorf("%d writes at rest, %s", writesAtRest, d)
	}
}

func (p *pair) writes() int {
	return p.sim.Counts().ByKind[simkit.KindWrite] + int(p.proxy.writes.Load())
}

// awaitPolls waits until both agents have polled again and have no work or holds.
func (p *pair) awaitPolls(ctx context.Context) error {
	began := time.Now()
	return rig.Await(ctx, func() error {
		time.Sleep(poll / 3)
		for _, a := range p.rig.Agents {
			status, err := a.Status()
			if err != nil {
				return err
			}
			if s := status.Systems[0]; s.LastPoll == nil || !s.LastPoll.AsTime().After(began) {
				return errors.Join(fmt.Errorf("%s was not polled; last failure: %+v", s.System, s.LastFailure), a.PollNow())
			}
		}
		return p.rig.CheckIdle()
	})
}

// lossyProxy passes every request to a real server. While lossy is set, it drops
// the response to every fifth write and to every twentieth read.
type lossyProxy struct {
	next  *httputil.ReverseProxy
	lossy atomic.Bool

	reads, writes               atomic.Int64
	droppedReads, droppedWrites atomic.Int64
}

func (p *lossyProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	count, dropped, period := &p.reads, &p.droppedReads, int64(20)
	if r.Method != http.MethodGet {
		count, dropped, period = &p.writes, &p.droppedWrites, 5
	}
	if count.Add(1)%period != 2 || !p.lossy.Load() {
		p.next.ServeHTTP(w, r)
		return
	}
	p.next.ServeHTTP(httptest.NewRecorder(), r)
	dropped.Add(1)
	panic(http.ErrAbortHandler) // closes the connection
}
