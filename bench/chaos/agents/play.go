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

// Config of a run.
type Config struct {
	Seed     uint64
	Rounds   int
	Plan     func(round int) []Fault // nil: what Seed plans
	Progress io.Writer
}

// Report is what a run found.
type Report struct {
	Seed       uint64
	Rounds     int // that were played
	Faults     map[Class]int
	Records    int
	Comments   int
	Edits      int // of descriptions
	Reported   int // edits that a conflict record keeps
	Held       int // fields that wait for a person
	Lost       int // answers that were lost after the write
	Violations []Violation
	Plan       string // of the last round
	Took       time.Duration
}

// Count returns how many violations are of a kind.
func (r *Report) Count(k Kind) (n int) {
	for _, v := range r.Violations {
		if v.Kind == k {
			n++
		}
	}
	return n
}

const (
	// idleMin is how long both agents must have nothing to do before anything is
	// counted: longer than a poll.
	idleMin = 1300 * time.Millisecond
	// settleMax bounds the time until all is as it must be. It is generous: what is
	// measured is whether, not how fast.
	settleMax = 2 * time.Minute
	// firstRecords exist before the first fault.
	firstRecords = 6
)

// run is one run under way.
type run struct {
	cfg   Config
	pair  *pair.Pair
	hands *hands
	book  *book
	last  *census
}

// Play plays rounds between the systems of p, whose processes do not run yet,
// until one is violated. An error is one of the harness.
func Play(ctx context.Context, p *pair.Pair, cfg Config) (report *Report, err error) {
	began := time.Now()
	if cfg.Plan == nil {
		cfg.Plan = func(round int) []Fault { return Plan(cfg.Seed, round) }
	}
	r := &run{cfg: cfg, pair: p, book: &book{}}
	if r.hands, err = reach(p); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.hands.close()) }()
	if err := p.Run(everybody()...); err != nil {
		return nil, err
	}
	report = &Report{Seed: cfg.Seed, Faults: map[Class]int{}}
	defer func() { r.sum(report, time.Since(began)) }()
	for i := range firstRecords {
		if _, err := r.at(sites()[i%2]).create(ctx); err != nil {
			return report, err
		}
	}
	all := func(string) bool { return true }
	if report.Violations, err = r.settle(ctx, all); err != nil {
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
			fmt.Fprintf(cfg.Progress, "round %d, %d records, %s\n", report.Rounds, len(r.book.records), time.Since(began).Round(time.Second))
		}
	}
	if len(report.Violations) == 0 {
		report.Violations, err = r.settle(ctx, all)
	}
	return report, err
}

func (r *run) sum(report *Report, took time.Duration) {
	report.Records, report.Comments, report.Edits, report.Took = len(r.book.records), len(r.book.comments), len(r.book.edits), took
	if r.last != nil {
		delete(r.last.reported, "")
		report.Reported, report.Held = len(r.last.reported), len(r.last.held)
	}
	for _, door := range r.hands.doors {
		report.Lost += door.Lost()
	}
}

// at returns the people of a site, who know what both sites had when all was
// counted last.
func (r *run) at(site string) *people {
	p := &people{site: site, pair: r.pair, book: r.book, keys: map[string]string{}}
	if r.last != nil {
		for _, t := range r.last.sides[site] {
			p.keys[t.Title] = t.Key
		}
	}
	return p
}

// round is work under faults, peace, and the census.
func (r *run) round(ctx context.Context, round int, faults []Fault) ([]Violation, error) {
	var titles []string
	for _, known := range r.book.records {
		titles = append(titles, known.title)
	}
	hot := titles[rand.New(rand.NewPCG(r.cfg.Seed, 2<<32+uint64(round))).IntN(len(titles))]
	type done struct {
		touched []string
		err     error
	}
	working := make(chan done, 2)
	for i, site := range sites() {
		staff := r.at(site)
		staff.hot = hot
		draw := rand.New(rand.NewPCG(r.cfg.Seed, uint64(3+i)<<32+uint64(round)))
		go func() {
			touched, err := staff.work(ctx, draw, titles)
			working <- done{touched, err}
		}()
	}
	err := r.hands.strike(ctx, faults)
	var touched []string
	for range cap(working) {
		d := <-working
		touched, err = append(touched, d.touched...), errors.Join(err, d.err)
	}
	if err = errors.Join(err, r.hands.heal()); err != nil {
		return nil, err
	}
	return r.settle(ctx, func(title string) bool { return slices.Contains(touched, title) })
}

// settle waits until all is as it must be, and returns what still is not when its
// time is over. What is doubled never heals, but what comes late does.
func (r *run) settle(ctx context.Context, closely func(title string) bool) ([]Violation, error) {
	deadline := time.Now().Add(settleMax)
	for {
		waiting, cancel := context.WithDeadline(ctx, deadline)
		err := r.pair.SettleFor(waiting, idleMin)
		cancel()
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err != nil {
			return []Violation{{Restless, err.Error()}}, nil
		}
		c, err := take(ctx, r.pair, closely)
		if err != nil {
			return nil, err
		}
		r.last = c
		if wrong := r.book.judge(c, closely); len(wrong) == 0 || time.Now().After(deadline) {
			return wrong, nil
		}
	}
}
