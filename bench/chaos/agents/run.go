package agents

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/entente-sync/entente/bench/e2e/pair"
)

// Config configures a run.
type Config struct {
	Seed     uint64
	Rounds   int
	Plan     func(round int) []Fault // nil derives the plan from Seed
	Progress io.Writer
}

// Report is the result of a run.
type Report struct {
	Seed       uint64
	Rounds     int // completed
	Faults     map[Class]int
	Records    int
	Comments   int
	Edits      int // of descriptions
	InConflict int // edits kept in a conflict record
	Held       int // fields on hold
	Dropped    int // responses to writes that were dropped
	Violations []Violation
	Plan       string // of the last round
	Took       time.Duration
}

// Count returns the number of violations of a kind.
func (r *Report) Count(k Kind) (n int) {
	for _, v := range r.Violations {
		if v.Kind == k {
			n++
		}
	}
	return n
}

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
	cfg      Config
	pair     *pair.Pair
	injector *injector
	truth    *groundTruth
	last     *snapshot
}

// Run starts the processes of p and runs the rounds, stopping at the first with a violation. An
// error means that the harness failed.
func Run(ctx context.Context, p *pair.Pair, cfg Config) (report *Report, err error) {
	began := time.Now()
	if cfg.Plan == nil {
		cfg.Plan = func(round int) []Fault { return Plan(cfg.Seed, round) }
	}
	r := &run{cfg: cfg, pair: p, truth: &groundTruth{}}
	if r.injector, err = newInjector(p); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.injector.close()) }()
	if err := p.Run(processes()...); err != nil {
		return nil, err
	}
	report = &Report{Seed: cfg.Seed, Faults: map[Class]int{}}
	defer func() { r.fillReport(report, time.Since(began)) }()
	for i := range initialRecords {
		if _, err := r.userAt(sites()[i%2]).create(ctx); err != nil {
			return report, err
		}
	}
	all := func(string) bool { return true }
	if report.Violations, err = r.converge(ctx, all); err != nil {
		return report, err
	}
	for report.Rounds < cfg.Rounds && len(report.Violations) == 0 {
		faults := cfg.Plan(report.Rounds)
		report.Plan = planText(faults)
		for _, f := range faults {
			report.Faults[f.Class]++
		}
		if report.Violations, err = r.round(ctx, report.Rounds, faults); err != nil {
			return report, fmt.Errorf("seed %d, round %d:\n%s\n%w", cfg.Seed, report.Rounds, report.Plan, err)
		}
		report.Rounds++
		if cfg.Progress != nil {
			fmt.Fprintf(cfg.Progress, "round %d, %d records, %s\n", report.Rounds, len(r.truth.records), time.Since(began).Round(time.Second))
		}
	}
	if len(report.Violations) == 0 {
		report.Violations, err = r.converge(ctx, all)
	}
	return report, err
}

func (r *run) fillReport(report *Report, took time.Duration) {
	report.Records, report.Comments, report.Edits, report.Took = len(r.truth.records), len(r.truth.comments), len(r.truth.edits), took
	if r.last != nil {
		delete(r.last.inConflict, "")
		report.InConflict, report.Held = len(r.last.inConflict), len(r.last.held)
	}
	for _, proxy := range r.injector.systemProxies {
		report.Dropped += proxy.Dropped()
	}
}

// userAt returns a user at a site, with the record keys of the last snapshot.
func (r *run) userAt(site string) *user {
	p := &user{site: site, pair: r.pair, truth: r.truth, keys: map[string]string{}}
	if r.last != nil {
		for _, t := range r.last.tickets[site] {
			p.keys[t.Title] = t.Key
		}
	}
	return p
}

// round lets users work under faults, ends the faults, and checks the systems.
func (r *run) round(ctx context.Context, round int, faults []Fault) ([]Violation, error) {
	var titles []string
	for _, known := range r.truth.records {
		titles = append(titles, known.title)
	}
	hot := titles[rand.New(rand.NewPCG(r.cfg.Seed, 2<<32+uint64(round))).IntN(len(titles))]
	type done struct {
		touched []string
		err     error
	}
	working := make(chan done, 2)
	for i, site := range sites() {
		u := r.userAt(site)
		u.hot = hot
		rng := rand.New(rand.NewPCG(r.cfg.Seed, uint64(3+i)<<32+uint64(round)))
		go func() {
			touched, err := u.work(ctx, rng, titles)
			working <- done{touched, err}
		}()
	}
	err := r.injector.run(ctx, faults)
	var touched []string
	for range cap(working) {
		d := <-working
		touched, err = append(touched, d.touched...), errors.Join(err, d.err)
	}
	if err = errors.Join(err, r.injector.heal()); err != nil {
		return nil, err
	}
	return r.converge(ctx, func(title string) bool { return slices.Contains(touched, title) })
}

// converge takes snapshots until one has no violations, because a missing change may still arrive.
// After convergeTimeout it returns the remaining violations.
func (r *run) converge(ctx context.Context, inspect func(title string) bool) ([]Violation, error) {
	deadline := time.Now().Add(convergeTimeout)
	var violations []Violation
	for {
		waiting, cancel := context.WithDeadline(ctx, deadline)
		err := r.pair.WaitIdleFor(waiting, minIdle)
		cancel()
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err != nil {
			return append(violations, Violation{NotIdle, err.Error()}), nil
		}
		c, err := takeSnapshot(ctx, r.pair, inspect)
		if err != nil {
			return nil, err
		}
		r.last = c
		if violations = r.truth.check(c, inspect); len(violations) == 0 || time.Now().After(deadline) {
			return violations, nil
		}
	}
}
