package demo

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Timing of the self-checks.
const (
	stepTimeout  = 60 * time.Second
	pollInterval = 25 * time.Millisecond
	quietPeriod  = 1500 * time.Millisecond // time without writes that counts as idle
)

// Report is the result of a self-check.
type Report struct {
	Command string `json:"command"`
	OK      bool   `json:"ok"`
	Summary string `json:"summary"`
	// Simulators names the systems of a Pair.
	Simulators []string     `json:"simulators,omitempty"`
	Steps      []StepReport `json:"steps"`
}

// StepReport is the result of one step.
type StepReport struct {
	Name string `json:"name"`
	OK   bool   `json:"ok"`
	// Skipped means that the step does not apply to the systems, and tested nothing. OK is then true.
	Skipped bool   `json:"skipped,omitempty"`
	Millis  int64  `json:"millis"`
	Detail  string `json:"detail"`
}

// errSkipped is returned by a step that does not apply to the systems. Its detail gives the reason.
var errSkipped = errors.New("step skipped")

// Check edits tickets in both systems through their HTTP APIs and verifies that the edits sync. The
// demo must be running. Check stops at the first failed step.
func (demo *SandboxDemo) Check(ctx context.Context) Report {
	c := &checker{demo: demo, deleted: map[string]keyPair{}}
	for _, s := range demo.Sides {
		c.users = append(c.users, newUser(s))
	}
	return runSteps(ctx, c, steps())
}

// step is one action of a check and the verification of its result.
type step[C any] struct {
	name string
	run  func(C, context.Context) (detail string, err error)
}

// runSteps runs steps in order, up to the first failure.
func runSteps[C any](ctx context.Context, c C, all []step[C]) Report {
	report := Report{Command: "dev --once", OK: true}
	began := time.Now()
	for _, step := range all {
		bounded, cancel := context.WithTimeout(ctx, stepTimeout)
		start := time.Now()
		detail, err := step.run(c, bounded)
		cancel()
		skipped := errors.Is(err, errSkipped)
		if skipped {
			err = nil
		}
		one := StepReport{Name: step.name, OK: err == nil, Skipped: skipped, Millis: time.Since(start).Milliseconds(), Detail: detail}
		if err != nil {
			one.Detail, report.OK = err.Error(), false
		}
		report.Steps = append(report.Steps, one)
		if err != nil {
			break
		}
	}
	report.Summary = summarize(report.Steps, len(all), time.Since(began))
	return report
}

// summarize counts the results of the steps that ran. The total also includes those after a failure.
func summarize(steps []StepReport, total int, took time.Duration) string {
	passed, skipped := 0, 0
	for _, s := range steps {
		if s.Skipped {
			skipped++
		} else if s.OK {
			passed++
		}
	}
	summary := fmt.Sprintf("%d of %d steps passed in %s", passed, total-skipped, took.Round(time.Millisecond))
	if skipped > 0 {
		summary += fmt.Sprintf(", %d skipped", skipped)
	}
	return summary
}

// checker holds the state of a running check. Index 0 is Acme, and 1 is Globex.
type checker struct {
	demo  *SandboxDemo
	users []*user
	// deleted holds, by title, the tickets that Acme deleted and Globex keeps.
	deleted map[string]keyPair
}

// keyPair holds the keys of one ticket on both sides.
type keyPair [2]string

// pactFields returns a ticket's fields, translated to the pact's names and values.
func (c *checker) pactFields(side int, t ticket) map[string]string {
	fields := make(map[string]string, len(t.Fields))
	for name, v := range t.Fields {
		fields[name] = string(v)
	}
	return c.demo.Sides[side].translation.toPact(fields)
}

// fieldsAt returns pactFields for one side's copy of a ticket.
func (c *checker) fieldsAt(p keyPair, side int) map[string]string {
	return c.pactFields(side, c.users[side].tickets[p[side]])
}

// waitUntil polls both systems until problem returns "". On timeout, the error includes the last
// problem.
func (c *checker) waitUntil(ctx context.Context, problem func() string) error {
	last := "the systems did not respond"
	for {
		for _, u := range c.users {
			if err := u.refresh(ctx); err != nil {
				return c.explainTimeout(ctx, last, err)
			}
		}
		if last = problem(); last == "" {
			return nil
		}
		timer := time.NewTimer(pollInterval)
		select {
		case <-ctx.Done():
			timer.Stop()
			return c.explainTimeout(ctx, last, ctx.Err())
		case <-timer.C:
		}
	}
}

func (c *checker) explainTimeout(ctx context.Context, last string, err error) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("timed out: %s", last)
	}
	return err
}

// editBoth makes the two edits concurrently.
func (c *checker) editBoth(ctx context.Context, p keyPair, edits [2]fieldMap) error {
	errs := make(chan error, len(edits))
	for side, fields := range edits {
		go func() { errs <- c.users[side].edit(ctx, p[side], fields) }()
	}
	return errors.Join(<-errs, <-errs)
}

// createAndWait creates a ticket on one side and waits for its copy on the other.
func (c *checker) createAndWait(ctx context.Context, from int, fields fieldMap) (keyPair, error) {
	var p keyPair
	key, err := c.users[from].create(ctx, fields)
	if err != nil {
		return p, err
	}
	to := 1 - from
	title := fields[c.demo.Sides[from].translation.local("title")]
	err = c.waitUntil(ctx, func() string {
		for _, t := range c.users[to].liveTickets() {
			if c.pactFields(to, t)["title"] == title {
				p[from], p[to] = key, t.Key
				return c.fieldDiff(p)
			}
		}
		return fmt.Sprintf("%s has no ticket %q", c.demo.Sides[to].name, title)
	})
	return p, err
}

// fieldDiff describes the first field in which the two copies of a ticket differ, or returns "".
func (c *checker) fieldDiff(p keyPair) string {
	a, b := c.fieldsAt(p, 0), c.fieldsAt(p, 1)
	for _, field := range slices.Sorted(maps.Keys(a)) {
		if a[field] != b[field] {
			return fmt.Sprintf("%s: %q at %s, %q at %s", field, a[field], c.demo.Sides[0].name, b[field], c.demo.Sides[1].name)
		}
	}
	return ""
}

// holds returns the holds on a ticket at one side.
func (c *checker) holds(ctx context.Context, side int, key string) ([]*adminv1.Hold, error) {
	all, err := c.demo.Sides[side].Admin().Holds(ctx, nil)
	return slices.DeleteFunc(all, func(h *adminv1.Hold) bool { return h.Key != key }), err
}

// waitForHold waits until a side has a hold with the given field and code on a ticket.
func (c *checker) waitForHold(ctx context.Context, side int, key, field, code string) (held *adminv1.Hold, err error) {
	err = c.waitUntil(ctx, func() string {
		holds, err := c.holds(ctx, side, key)
		if err != nil {
			return err.Error()
		}
		for _, h := range holds {
			if h.Field == field && h.Code == code {
				held = h
				return ""
			}
		}
		return fmt.Sprintf("%s has no hold on ticket %s with code %s", c.demo.Sides[side].name, key, code)
	})
	return held, err
}

// systemDiff describes the first difference between the systems, or returns "". It finds missing
// and duplicate tickets, different fields, and wrongly copied comments.
func (c *checker) systemDiff() string {
	for title, p := range c.deleted {
		if kept := c.users[1].tickets[p[1]]; kept.Deleted {
			return fmt.Sprintf("%s lost %q", c.demo.Sides[1].name, title)
		}
	}
	var byTitle [2]map[string]ticket
	for side := range byTitle {
		byTitle[side] = map[string]ticket{}
		for _, t := range c.users[side].liveTickets() {
			title := c.pactFields(side, t)["title"]
			if _, gone := c.deleted[title]; gone {
				continue
			}
			if _, duplicate := byTitle[side][title]; duplicate {
				return fmt.Sprintf("%s has %q twice", c.demo.Sides[side].name, title)
			}
			byTitle[side][title] = t
		}
	}
	for side := range byTitle {
		for title, t := range byTitle[side] {
			peer, ok := byTitle[1-side][title]
			if !ok {
				return fmt.Sprintf("%s has no ticket %q", c.demo.Sides[1-side].name, title)
			}
			if side == 0 {
				if problem := c.fieldDiff(keyPair{t.Key, peer.Key}); problem != "" {
					return fmt.Sprintf("%q: %s", title, problem)
				}
			}
			if problem := commentDiff(t, peer); problem != "" {
				return fmt.Sprintf("%q: %s", title, problem)
			}
		}
	}
	return ""
}

// commentDiff describes the first user comment in from that is missing, duplicated or wrongly
// exposed in to, or returns "".
func commentDiff(from, to ticket) string {
	public := 0
	for _, original := range from.Comments {
		if original.Author.Name == syncAccount {
			continue
		}
		copies := 0
		for _, candidate := range to.Comments {
			if strings.Contains(candidate.Body, original.Body) {
				copies++
				if !original.Internal && (candidate.Author.Name != syncAccount || !strings.HasSuffix(candidate.Body, "\n\n"+original.Body) ||
					!strings.Contains(candidate.Body, original.Author.Name)) {
					return fmt.Sprintf("a comment was copied without its byline: %q", candidate.Body)
				}
			}
		}
		switch {
		case original.Internal && copies > 0:
			return "an internal comment was copied"
		case !original.Internal && copies != 1:
			return fmt.Sprintf("a comment appears %d times on the other side", copies)
		}
		if !original.Internal {
			public++
		}
	}
	if written := slices.DeleteFunc(slices.Clone(to.Comments), func(k comment) bool { return k.Author.Name != syncAccount }); len(written) != public {
		return fmt.Sprintf("%d copied comments, want %d", len(written), public)
	}
	return ""
}
