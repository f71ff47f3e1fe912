//go:build long

package agents_test

import (
	"os"
	"path/filepath"
	"strconv"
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
	agents.Run(ctx, t, p, uint64(seed), rounds)
}
