//go:build long

package agents_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/chaos/agents"
	"github.com/entente-sync/entente/bench/e2e/pair"
)

// number returns the positive integer in an environment variable, or a default.
func number(t *testing.T, name string, otherwise int) int {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return otherwise
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s=%q is not a positive number", name, text)
	}
	return n
}

// TestAgents runs rounds of faults against a hub and two agents that sync a real Redmine with a
// real Request Tracker. ROUNDS sets the number of rounds, and SEED selects the plan.
func TestAgents(t *testing.T) {
	rounds, seed := number(t, "ROUNDS", 4), number(t, "SEED", 1)
	ctx, p := pair.StartForTest(t, filepath.Join("..", "..", ".."), 0, 8*time.Minute+time.Duration(rounds)*30*time.Second)
	if err := p.UseDescriptionField(); err != nil {
		t.Fatal(err)
	}
	report, err := agents.Run(ctx, p, agents.Config{Seed: uint64(seed), Rounds: rounds, Progress: os.Stderr})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(text(report))
	for _, v := range report.Violations {
		t.Errorf("%s: %s", v.Kind, v.Message)
	}
	if t.Failed() {
		t.Logf("SEED=%d ROUNDS=%d reproduces the plan; the last round:\n%s", seed, report.Rounds, report.Plan)
	}
}

// text formats the report for make e2e SUITE=crash-agent.
func text(r *agents.Report) string {
	var b strings.Builder
	fmt.Fprintf(&b, "rounds %d, seed %d, %s\n", r.Rounds, r.Seed, r.Took.Round(time.Second))
	fmt.Fprintf(&b, "faults by class (%d classes):\n", len(r.Faults))
	for _, c := range slices.Sorted(maps.Keys(r.Faults)) {
		fmt.Fprintf(&b, "  %4d  %s\n", r.Faults[c], c)
	}
	fmt.Fprintf(&b, "write responses dropped %d\n", r.Dropped)
	fmt.Fprintf(&b, "records %d, comments %d, edits of a description %d, kept as conflicts %d, held %d\n",
		r.Records, r.Comments, r.Edits, r.InConflict, r.Held)
	fmt.Fprintf(&b, "duplicates %d, losses %d, other violations %d", r.Count(agents.Duplicate), r.Count(agents.Loss),
		len(r.Violations)-r.Count(agents.Duplicate)-r.Count(agents.Loss))
	return b.String()
}
