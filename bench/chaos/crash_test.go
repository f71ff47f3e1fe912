//go:build long

package chaos_test

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/chaos"
	"github.com/entente-sync/entente/bench/chaos/ledger"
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

// runRounds runs cfg and reports its violations as test errors.
func runRounds(t *testing.T, cfg chaos.Config) *chaos.Report {
	t.Helper()
	if err := chaos.Available(); err != nil {
		if os.Getenv("CI") == "true" {
			t.Fatal(err)
		}
		t.Skipf("SKIPPED, NOTHING WAS TESTED: %v", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute+time.Duration(cfg.Rounds)*30*time.Second)
	defer cancel()
	report := chaos.Run(ctx, t, cfg)
	t.Log(text(report))
	return report
}

// TestHub runs rounds of faults against a hub of three processes. ROUNDS sets the number of rounds,
// and SEED selects the plan.
func TestHub(t *testing.T) {
	rounds, seed := number(t, "ROUNDS", 5), number(t, "SEED", 1)
	report := runRounds(t, chaos.Config{Seed: uint64(seed), Rounds: rounds})
	if t.Failed() {
		t.Logf("SEED=%d ROUNDS=%d reproduces the plan", seed, report.Rounds)
	}
	if acked, _ := report.Ledger.Acked(); acked < 100*rounds || report.Histories < 10*rounds {
		t.Errorf("%d acks and %d histories in %d rounds: the workload is too small", acked, report.Histories, rounds)
	}
}

// At a hub's first power loss, even its directories may not be durable yet.
func TestPowerLossOfANewHub(t *testing.T) {
	runRounds(t, chaos.Config{Seed: 1, Rounds: 2, Plan: func(round int) []chaos.Fault {
		if round == 0 {
			return nil
		}
		return []chaos.Fault{{Class: chaos.PowerAll, At: 500 * time.Millisecond, For: 200 * time.Millisecond}}
	}})
}

// text formats the report for make e2e SUITE=crash.
func text(r *chaos.Report) string {
	var b strings.Builder
	acked, _ := r.Ledger.Acked()
	fmt.Fprintf(&b, "rounds %d\n", r.Rounds)
	fmt.Fprintf(&b, "faults by class (%d classes):\n", len(r.Faults))
	for _, c := range slices.Sorted(maps.Keys(r.Faults)) {
		fmt.Fprintf(&b, "  %4d  %s\n", r.Faults[c], c)
	}
	fmt.Fprintf(&b, "acks checked %d, histories %d, damaged disks refused %d\n", acked, r.Histories, r.Refused)
	fmt.Fprintf(&b, "lost %d, duplicated %d, diverged %d, other violations %d",
		r.Ledger.Count(ledger.Lost), r.Ledger.Count(ledger.Duplicated), r.Ledger.Count(ledger.Diverged), r.Ledger.Others())
	return b.String()
}
