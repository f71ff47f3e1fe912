package demo

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// openPair opens a Pair whose agents are not running.
func openPair(t *testing.T, cfg Config, first, second string) *Pair {
	t.Helper()
	cfg.Sockets = socketDir(t)
	p, err := OpenPair(t.Context(), cfg, [2]string{first, second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
	return p
}

// startPair runs the agents until the test ends.
func startPair(t *testing.T, p *Pair) {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- p.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

func checkPair(t *testing.T, cfg Config, first, second string) Report {
	t.Helper()
	p := openPair(t, cfg, first, second)
	startPair(t, p)
	report := p.Check(t.Context())
	if !report.OK {
		text, _ := json.MarshalIndent(report, "", "  ")
		t.Fatalf("%s", text)
	}
	return report
}

func TestJiraWithServiceNow(t *testing.T) {
	t.Parallel()
	report := checkPair(t, Config{}, "jira", "servicenow")
	if !strings.HasPrefix(report.Summary, "10 of 10 steps passed") || !strings.HasSuffix(report.Summary, ", 1 skipped") {
		t.Errorf("the summary is %q, want 10 passed steps and 1 skipped", report.Summary)
	}
	checkSkipped(t, report, "labels")
}

func TestStepsForMissingFeaturesAreSkipped(t *testing.T) {
	t.Parallel()
	for system, want := range map[string][]string{
		"github":     {"internal comments", "partner links"},
		"salesforce": {"webhook registration", "labels", "webhook delivery"},
	} {
		t.Run(system, func(t *testing.T) {
			t.Parallel()
			checkSkipped(t, checkPair(t, Config{}, system, system), want...)
		})
	}
}

func checkSkipped(t *testing.T, report Report, want ...string) {
	t.Helper()
	var got []string
	for _, step := range report.Steps {
		if step.Skipped {
			got = append(got, step.Name)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the skipped steps are %q, want %q", got, want)
	}
}

// The comparison must notice each kind of damage, or a passing check means nothing.
func TestCompareFindsDifferences(t *testing.T) {
	t.Parallel()
	for want, damage := range map[string]func(simkit.Tracker, *expectedTicket) error{
		"": func(simkit.Tracker, *expectedTicket) error { return nil },
		"has 4 tickets, want 3": func(tracker simkit.Tracker, e *expectedTicket) error {
			_, err := tracker.Create(fieldMap{"title": e.fields["title"]})
			return err
		},
		`status is "closed", want "open"`: func(tracker simkit.Tracker, e *expectedTicket) error {
			return tracker.Edit(e.keys[1], fieldMap{"status": "closed"})
		},
		`labels is "a", want "a,b"`: func(tracker simkit.Tracker, e *expectedTicket) error {
			return tracker.Edit(e.keys[1], fieldMap{"labels": "a"})
		},
		"1 comments, want 0": func(tracker simkit.Tracker, e *expectedTicket) error { return tracker.Comment(e.keys[1], "echo") },
	} {
		p := openPair(t, Config{}, "jira", "github")
		fields := fieldMap{"title": "Same on both sides", "labels": "a,b"}
		atAcme, err1 := p.create(0, fields)
		ticket, err2 := p.create(1, fields)
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(err)
		}
		ticket.keys[0] = atAcme.keys[0]
		p.sides[1].server.Use(func(tracker simkit.Tracker) {
			if err := damage(tracker, ticket); err != nil {
				t.Error(err)
			}
		})
		// Each side also has two seeded tickets. Only their number matters here, so they are
		// represented twice by an entry without expected fields.
		seeded := &expectedTicket{keys: [2]connectors.Key{p.seeded[1].keys[0], p.seeded[3].keys[1]}}
		err := p.compare([]*expectedTicket{ticket, seeded, seeded})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("compare = %v, want %q", err, want)
		}
	}
}
