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

// number reads a setting of make crash-agent.
func number(t *testing.T, name string, otherwise int) int {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return otherwise
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s=%q is no number above 0", name, text)
	}
	return n
}

// TestAgents plays rounds of faults against a hub and two agents between a real
// Redmine and a real Request Tracker. ROUNDS=n asks for more, SEED=n for others;
// the same seed gives the same plan.
func TestAgents(t *testing.T) {
	rounds, seed := number(t, "ROUNDS", 4), number(t, "SEED", 1)
	ctx, p := pair.ForTest(t, filepath.Join("..", "..", ".."), 0, 8*time.Minute+time.Duration(rounds)*30*time.Second)
	if err := p.UseDescriptionField(); err != nil {
		t.Fatal(err)
	}
	report, err := agents.Play(ctx, p, agents.Config{Seed: uint64(seed), Rounds: rounds, Progress: os.Stderr})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(text(report))
	for _, v := range report.Violations {
		t.Errorf("%s: %s", v.Kind, v.What)
	}
	if t.Failed() {
		t.Logf("SEED=%d ROUNDS=%d plays it again; the last round:\n%s", seed, report.Rounds, report.Plan)
	}
}

// text is what make crash-agent prints.
func text(r *agents.Report) string {
	var b strings.Builder
	fmt.Fprintf(&b, "rounds %d, seed %d, %s\n", r.Rounds, r.Seed, r.Took.Round(time.Second))
	fmt.Fprintf(&b, "faults by class (%d classes):\n", len(r.Faults))
	for _, c := range slices.Sorted(maps.Keys(r.Faults)) {
		fmt.Fprintf(&b, "  %4d  %s\n", r.Faults[c], c)
	}
	fmt.Fprintf(&b, "answers lost after a write %d\n", r.Lost)
	fmt.Fprintf(&b, "records %d, comments %d, edits of a description %d, kept as conflicts %d, held %d\n",
		r.Records, r.Comments, r.Edits, r.Reported, r.Held)
	fmt.Fprintf(&b, "duplicates %d, losses %d, other violations %d", r.Count(agents.Duplicate), r.Count(agents.Loss),
		len(r.Violations)-r.Count(agents.Duplicate)-r.Count(agents.Loss))
	return b.String()
}
