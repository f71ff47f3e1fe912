//go:build long

package multisite

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt"
)

var (
	seed    = flag.Uint64("seed", 1, "seed of the users' actions and of the faults")
	rounds  = flag.Int("rounds", 8, "rounds of edits; one agent restarts in each")
	systems = flag.String("systems", "jira,github,servicenow,jsm,zendesk,azuredevops,servicedeskplus,salesforce", "simulators to join")
	debug   = flag.Bool("debug", false, "log everything that the agents do")
)

const (
	poll = 500 * time.Millisecond
	// actionsPerRound is the number of actions at each site, actionPause apart.
	actionsPerRound = 5
	actionPause     = 600 * time.Millisecond
	testTimeout     = 15 * time.Minute
)

// lagOptions shortens the search lag that the connectors allow for. The simulators have no lag
// here.
var lagOptions = map[string]map[string]string{
	"jira":            {"search_lag": "1s"},
	"github":          {"max_staleness": "1s"},
	"jsm":             {"search_lag": "1s"},
	"zendesk":         {"export_lag": "2s"},
	"servicedeskplus": {"search_lag": "2s"},
	"salesforce":      {"commit_lag": "2s"},
}

// faults fails about one call in six, and one write in three.
func faults() []simkit.Fault {
	all := []simkit.Fault{
		{Type: simkit.FaultLate, Kind: simkit.KindWrite, Rate: 0.05, Delay: 300 * time.Millisecond},
		{Type: simkit.FaultDropResponse, Kind: simkit.KindWrite, Rate: 0.15},
	}
	for _, fault := range []simkit.FaultType{
		simkit.FaultDropResponse, simkit.FaultDropRequest, simkit.FaultGateway, simkit.FaultLoginPage, simkit.FaultTruncated, simkit.FaultThrottle,
	} {
		all = append(all, simkit.Fault{Type: fault, Rate: 0.03})
	}
	return all
}

func must(t *testing.T, what string, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}

func TestAllTicketSystemsInOnePact(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	r, sites := start(ctx, t)
	p := &workload{sites: sites, random: rand.New(rand.NewPCG(*seed, 0)), actions: map[string]int{}}
	for _, s := range sites {
		s.SetFaults(faults()...)
		must(t, "create a ticket in "+s.String(), p.create(s))
	}
	for round := range *rounds {
		for range actionsPerRound {
			for _, s := range sites {
				must(t, "work in "+s.String(), p.act(s))
			}
			time.Sleep(actionPause)
		}
		must(t, "create a ticket", p.create(sites[p.random.IntN(len(sites))]))
		must(t, "restart an agent", r.Agents[round%len(sites)].Restart())
	}
	failed := 0
	for _, s := range sites {
		s.SetFaults()
		if failed += s.Counts().Faults; s.Counts().Faults == 0 {
			t.Errorf("no call to %s failed", s)
		}
	}

	// A difference is final if it outlasts this many polls of idle agents.
	const attempts = 10
	began := time.Now()
	for range attempts {
		if awaitPolls(ctx, t, r, sites); p.compare().count() == 0 {
			break
		}
	}
	awaitPolls(ctx, t, r, sites)
	converged, before := time.Since(began), writes(sites)
	for _, s := range sites {
		s.ResetCounts()
	}
	for _, a := range r.Agents {
		must(t, "restart an agent", a.Restart())
	}
	for range 3 {
		awaitPolls(ctx, t, r, sites)
	}
	atRest, d := writes(sites), p.compare()
	t.Logf("seed %d, %d systems, actions %v, %d failed calls, %d write calls, converged after %s: %d writes at rest, %s",
		*seed, len(sites), p.actions, failed, before, converged.Round(time.Second), atRest, d)
	for _, s := range sites {
		if counts := s.Counts(); counts.ByKind[simkit.KindWrite] > 0 {
			t.Logf("calls to %s at rest: %v", s, counts.ByPattern)
		}
	}
	if atRest+d.count() > 0 {
		t.FailNow()
	}

	// Check that the comparison detects each kind of damage.
	sites[0].Use(func(tracker simkit.Tracker) {
		key, title := tracker.Tickets()[0].Key, tracker.Tickets()[0].Fields["title"]
		must(t, "damage a ticket", errors.Join(
			tracker.Edit(key, map[string]string{"title": title + " stale"}), tracker.Comment(key, "echo"), tracker.Comment(key, "confidential")))
	})
	if d := p.compare(); len(d.lost) == 0 || len(d.duplicated) == 0 || len(d.leaked) == 0 {
		t.Errorf("after damage of each kind, the comparison reports %s", d)
	}
}

func start(ctx context.Context, t *testing.T) (*rig.Rig, []*site) {
	var sites []*site
	var names []crdt.Site
	var configs []rig.System
	for name := range strings.SplitSeq(*systems, ",") {
		d, ok := simulators.Lookup(name)
		if !ok {
			t.Fatalf("no simulator %q", name)
		}
		s := &site{Server: simkit.New(d, simkit.Config{Seed: *seed + uint64(len(sites))<<32, Quota: -1})}
		t.Cleanup(s.Close)
		server := httptest.NewServer(s.Server)
		t.Cleanup(server.Close)
		options := map[string]string{}
		maps.Copy(options, d.Options)
		maps.Copy(options, lagOptions[d.Connector])
		sites, names = append(sites, s), append(names, crdt.Site(name))
		configs = append(configs, rig.System{Connector: d.Connector, URL: server.URL, Auth: d.SyncAuth, Options: options, Scope: d.Scope, Poll: poll})
	}
	level := slog.LevelError
	if *debug {
		level = slog.LevelDebug
	}
	r, err := rig.StartSites(ctx, t.TempDir(), slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: level})), names, configs)
	must(t, "start the hub and the agents", err)
	t.Cleanup(func() { must(t, "stop the hub and the agents", r.Close()) })
	for i, s := range sites {
		s.agent = r.Agents[i]
	}
	return r, sites
}

func writes(sites []*site) (n int) {
	for _, s := range sites {
		n += s.Counts().ByKind[simkit.KindWrite]
	}
	return n
}

// awaitPolls waits until all agents have polled again and have no work or holds.
func awaitPolls(ctx context.Context, t *testing.T, r *rig.Rig, sites []*site) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 4*time.Minute)
	defer cancel()
	began := time.Now()
	must(t, "wait for the agents", rig.Await(ctx, func() error {
		time.Sleep(poll / 3)
		var errs []error
		for _, s := range sites {
			status, err := s.agent.Status()
			if err != nil {
				return err
			}
			if system := status.Systems[0]; s.LateCalls() > 0 || system.LastPoll == nil || !system.LastPoll.AsTime().After(began) {
				errs = append(errs, fmt.Errorf("%s was not polled; last failure: %+v", s, system.LastFailure), s.agent.PollNow())
			}
		}
		return errors.Join(append(errs, r.CheckIdle())...)
	}))
}
