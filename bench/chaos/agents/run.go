package agents

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/bench/e2e/pair"
	"github.com/entente-sync/entente/bench/rig"
)

const (
	// minIdle is how long both agents must be idle before a snapshot. It exceeds the poll interval.
	minIdle = 1300 * time.Millisecond
	// convergeTimeout is generous, because the test checks correctness and not speed.
	convergeTimeout = 2 * time.Minute
	// initialRecords is the number of records created before the first fault.
	initialRecords = 6
)

// run is the state of a run.
type run struct {
	t        *testing.T
	seed     uint64
	pair     *pair.Pair
	injector *injector
	truth    *groundTruth
	last     *snapshot
}

// Run starts the processes of p and runs rounds of faults. It logs the plan of each, and fails the test after the
// first with a violation.
func Run(ctx context.Context, t *testing.T, p *pair.Pair, seed uint64, rounds int) {
	r := &run{t: t, seed: seed, pair: p, injector: newInjector(t, p), truth: &groundTruth{}, last: &snapshot{}}
	must(t, p.Run(processes()...))
	for i := range initialRecords {
		_, err := r.userAt(sites()[i%2]).create(ctx)
		must(t, err)
	}
	all := func(string) bool { return true }
	r.converge(ctx, all)
	classes := map[Class]int{}
	for round := range rounds {
		faults := Plan(seed, round)
		t.Logf("seed %d, round %d: %q", seed, round+1, faults)
		for _, f := range faults {
			classes[f.Class]++
		}
		r.round(ctx, round, faults)
	}
	r.converge(ctx, all)
	delete(r.last.inConflict, "")
	t.Logf("faults by class (%d classes): %v", len(classes), classes)
	for site, proxy := range r.injector.systemProxies {
		t.Logf("write responses dropped at %s: %d", site, proxy.Dropped())
	}
	t.Logf("records %d, comments %d, edits of a description %d, kept as conflicts %d, held %d; no duplicates and no losses",
		len(r.truth.titles), len(r.truth.comments), len(r.truth.edits), len(r.last.inConflict), len(r.last.held))
}

// userAt returns a user at a site, with the record keys of the last snapshot.
func (r *run) userAt(site string) *user {
	p := &user{site: site, pair: r.pair, truth: r.truth, keys: map[string]string{}}
	for _, t := range r.last.tickets[site] {
		p.keys[t.Title] = t.Key
	}
	return p
}

// round lets users work under faults, ends the faults, and checks the systems.
func (r *run) round(ctx context.Context, round int, faults []Fault) {
	titles := slices.Clone(r.truth.titles)
	hot := titles[rand.New(rand.NewPCG(r.seed, 2<<32+uint64(round))).IntN(len(titles))]
	var working errgroup.Group
	var touched [2][]string
	for i, site := range sites() {
		u := r.userAt(site)
		u.hot = hot
		rng := rand.New(rand.NewPCG(r.seed, uint64(3+i)<<32+uint64(round)))
		working.Go(func() (err error) {
			touched[i], err = u.work(ctx, rng, titles)
			return err
		})
	}
	r.injector.run(faults)
	must(r.t, working.Wait())
	r.injector.heal()
	r.converge(ctx, func(title string) bool { return slices.Contains(slices.Concat(touched[:]...), title) })
}

// converge takes snapshots until one has no violations, because a missing change may still arrive. After
// convergeTimeout it fails the test with the remaining violations.
func (r *run) converge(ctx context.Context, inspect func(title string) bool) {
	waiting, cancel := context.WithTimeout(ctx, convergeTimeout)
	defer cancel()
	var violations []Violation
	for {
		err := r.pair.WaitIdleFor(waiting, minIdle)
		if err != nil {
			for _, v := range violations {
				r.t.Errorf("%s: %s", v.Kind, v.Message)
			}
			r.t.Fatal(err)
		}
		r.last, err = takeSnapshot(ctx, r.pair, inspect)
		must(r.t, err)
		if violations = r.truth.check(r.last, inspect); len(violations) == 0 {
			return
		}
	}
}

var must = rig.Must
