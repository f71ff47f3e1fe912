package conformance

import (
	"context"
	"fmt"
	"slices"
)

// Status is the outcome of one case.
type Status string

// Statuses.
const (
	Passed Status = "passed"
	Failed Status = "failed"
	// Skipped means that the case does not apply to the object, or that the Driver lacks a hook or
	// field that the case needs.
	Skipped Status = "skipped"
	// Excepted means that the case failed, as Driver.Except predicts.
	Excepted Status = "excepted"
)

// Result is the outcome of one case.
type Result struct {
	Name   string `json:"name"`
	Status Status `json:"status"`
	// Why explains the consequence for a sync if the case fails.
	Why string `json:"why"`
	// Reason is set for a skipped or excepted case.
	Reason   string   `json:"reason,omitempty"`
	Failures []string `json:"failures,omitempty"`
}

// Report is the outcome of a run.
type Report struct {
	Results []Result `json:"results"`
	// Created counts the records that the run created, and Remaining those of them
	// that still exist.
	Created   int `json:"created"`
	Remaining int `json:"remaining"`
}

// Count returns the number of cases with the status.
func (r Report) Count(status Status) int {
	n := 0
	for _, result := range r.Results {
		if result.Status == status {
			n++
		}
	}
	return n
}

// Summary returns the counts in one line.
func (r Report) Summary() string {
	return fmt.Sprintf("%d passed, %d failed, %d excepted, %d skipped", r.Count(Passed), r.Count(Failed), r.Count(Excepted), r.Count(Skipped))
}

// T is the part of *testing.T that this package uses.
type T interface {
	Helper()
	Context() context.Context
	Cleanup(func())
	Logf(format string, args ...any)
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// Run runs each applicable case as a subtest of t, a *testing.T. It logs the
// skipped cases and a summary. Name the test TestConformance, so that
// "make e2e SUITE=certify" finds it.
func Run[Test interface {
	T
	Run(name string, f func(Test)) bool
}](t Test, d Driver) {
	t.Helper()
	s, err := newSession(t.Context(), d)
	if err != nil {
		t.Fatalf("conformance: %v", err)
	}
	defer s.close()
	var report Report
	for _, tc := range allCases {
		if result, skip := s.skipResult(tc); skip {
			t.Logf("%s skipped: %s", tc.name, result.Reason)
			report.Results = append(report.Results, result)
			continue
		}
		t.Run(tc.name, func(t Test) {
			result := s.run(t.Context(), tc)
			report.Results = append(report.Results, result)
			if result.Status == Failed {
				for _, failure := range result.Failures {
					t.Errorf("%s", failure)
				}
				t.Logf("why this matters: %s", result.Why)
			} else if result.Reason != "" {
				t.Logf("%s: %s", result.Status, result.Reason)
			}
		})
	}
	s.finish(t.Context(), &report)
	t.Logf("conformance %s: %s", d.Spec.Name, report.Summary())
}

// Certify runs the suite and calls progress, if it is not nil, after each case.
// Failed cases are part of the report. An error means that the suite could not
// start, or that ctx ended; Driver.Cleanup is honored in the second case too.
func Certify(ctx context.Context, d Driver, progress func(Result)) (Report, error) {
	s, err := newSession(ctx, d)
	if err != nil {
		return Report{}, err
	}
	defer s.close()
	var report Report
	for _, tc := range allCases {
		result, skip := s.skipResult(tc)
		if !skip {
			result = s.run(ctx, tc)
		}
		if ctx.Err() != nil {
			break
		}
		report.Results = append(report.Results, result)
		if progress != nil {
			progress(result)
		}
	}
	s.finish(context.WithoutCancel(ctx), &report)
	return report, ctx.Err()
}

// testCase checks one rule of the port.
type testCase struct {
	name  string
	run   func(*check)
	needs []need
	why   string // see Result.Why
}

func (s *session) skipResult(tc testCase) (Result, bool) {
	if reason, ok := s.Skip[tc.name]; ok {
		return Result{Name: tc.name, Why: tc.why, Status: Skipped, Reason: reason}, true
	}
	if s.Only != nil && !slices.Contains(s.Only, tc.name) {
		return Result{Name: tc.name, Why: tc.why, Status: Skipped, Reason: "not in Driver.Only"}, true
	}
	for _, n := range tc.needs {
		if !n.met(s) {
			return Result{Name: tc.name, Why: tc.why, Status: Skipped, Reason: n.unmet}, true
		}
	}
	return Result{}, false
}

func (s *session) run(ctx context.Context, tc testCase) Result {
	c := s.executeWithRetry(ctx, tc.run)
	result := Result{Name: tc.name, Why: tc.why, Status: Passed, Failures: c.failures}
	reason, excepted := s.Except[tc.name]
	switch failed := len(c.failures) > 0; {
	case failed && excepted:
		result.Status, result.Reason = Excepted, reason
	case failed:
		result.Status = Failed
	case c.skipped != "":
		result.Status, result.Reason = Skipped, c.skipped
	case excepted:
		result.Status, result.Failures = Failed, []string{"the case passes; remove it from Driver.Except"}
	}
	return result
}
