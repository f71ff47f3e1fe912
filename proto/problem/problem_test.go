package problem_test

import (
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/types/known/timestamppb"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

var (
	start  = time.Date(2026, 3, 1, 10, 0, 0, 0, time.UTC)
	wait   = &adminv1.Problem{Code: "a.wait", Severity: problem.Info, Message: "waiting"}
	held   = &adminv1.Problem{Code: "a.held", Severity: problem.Warning, Subject: "desk", Message: "held"}
	locked = &adminv1.Problem{Code: "a.locked", Severity: problem.Critical, Message: "a|b\nENTENTE OK", Remedy: "Unlock it.", Since: timestamppb.New(start)}
)

func TestNagiosShowsTheWorstProblemFirst(t *testing.T) {
	for _, c := range []struct {
		problems []*adminv1.Problem
		exit     int
		want     string
	}{
		{nil, 0, "ENTENTE OK - fine | 'acme holds'=2\n"},
		{[]*adminv1.Problem{wait}, 0, "ENTENTE OK - fine | 'acme holds'=2\ninfo: acme: waiting (a.wait)\n"},
		{[]*adminv1.Problem{held}, 1, "ENTENTE WARNING - acme: held (a.held) | 'acme holds'=2\nwarning: acme: held (a.held)\n"},
		{[]*adminv1.Problem{held, locked}, 2, "ENTENTE CRITICAL - acme: a/b ENTENTE OK (a.locked), and 1 more | 'acme holds'=2\n" +
			"critical: acme: a/b ENTENTE OK (a.locked, since 2026-03-01T10:00:00Z)\n  Unlock it.\nwarning: acme: held (a.held)\n"},
	} {
		var out strings.Builder
		exit, err := problem.WriteNagios(&out, "fine", problem.Report{Name: "acme", Problems: c.problems, Measures: []problem.Measure{{Label: "holds", Value: 2}}})
		if err != nil || exit != c.exit || out.String() != c.want || problem.NeedsAction(c.problems) != (exit > 0) {
			t.Errorf("got exit code %d, error %v and\n%swant %d and\n%s", exit, err, &out, c.exit, c.want)
		}
	}
}

func TestProblemKeepsItsStart(t *testing.T) {
	now, previous := start.Add(time.Hour), []*adminv1.Problem{locked}
	for p, want := range map[*adminv1.Problem]time.Time{
		{Code: "a.locked"}: start,
		{Code: "a.locked", Since: timestamppb.New(now)}: start,
		{Code: "a.locked", Instance: "other"}:           now,
		{Code: "a.new", Since: timestamppb.New(start)}:  start,
	} {
		if got := problem.Start(p, previous, now).AsTime(); !got.Equal(want) {
			t.Errorf("%v starts at %v, want %v", p, got, want)
		}
	}
}

func TestMetricCountsProblemsWithTheSameLabels(t *testing.T) {
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(problem.NewCollector("agent", func() []*adminv1.Problem { return []*adminv1.Problem{held, held} }))
	families, err := registry.Gather()
	if err != nil || len(families) != 1 || len(families[0].Metric) != 1 || families[0].Metric[0].Gauge.GetValue() != 2 {
		t.Errorf("got %v, %v", families, err)
	}
}
