//go:build long

// Package pair_test kills hub and agents while they sync a real Redmine with a real Request
// Tracker, and then counts lost and duplicated records in those systems.
package pair_test

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/pair"
)

const initialIssues = 30 // created before the first agent starts

// rounds returns the number of kills, which ROUNDS overrides.
func rounds(t *testing.T) int {
	text := os.Getenv("ROUNDS")
	if text == "" {
		return 6
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("ROUNDS=%q is not a positive number", text)
	}
	return n
}

// TestKillsDuringTheBackfill kills hub and agents in turn, at random times, during the backfill of
// 30 issues with comments. Afterwards each issue and comment must exist once on each side, with
// equal content.
func TestKillsDuringTheBackfill(t *testing.T) {
	n := rounds(t)
	ctx, p := pair.StartForTest(t, filepath.Join("..", "..", ".."), initialIssues, 6*time.Minute+time.Duration(n)*15*time.Second)
	rng := rand.New(rand.NewPCG(1, 2))
	names := []string{pair.Globex, pair.Hub, pair.Acme}
	must(t, p.Run(names...))
	kills := map[string]int{}
	for round := range n {
		name := names[round%len(names)]
		linked := 1 + round*(initialIssues-2)/n // spread over the backfill
		must(t, p.WaitLinked(ctx, pair.Globex, min(linked, initialIssues)))
		pause(t, time.Duration(rng.IntN(600))*time.Millisecond)
		must(t, p.Processes[name].Kill())
		pause(t, time.Duration(rng.IntN(400))*time.Millisecond)
		must(t, p.Run(name))
		kills[name]++
	}
	timeout, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	must(t, p.WaitIdle(timeout))

	acme, err := p.Issues(ctx, true)
	must(t, err)
	globex, err := p.Tickets(ctx, true)
	must(t, err)
	lost, duplicated := initialIssues-len(titles(globex)), len(globex)-len(titles(globex))
	duplicated += len(acme) - initialIssues
	t.Logf("rounds %d (%v), records %d, lost %d, duplicated %d, writes back to the source %d",
		n, kills, initialIssues, lost, duplicated, pair.Writes(acme))
	if lost != 0 || duplicated != 0 {
		t.Errorf("lost %d, duplicated %d", lost, duplicated)
	}
	if d := pair.Difference(acme, globex); d != "" {
		t.Errorf("both sides differ:\n%s", d)
	}
	if n := pair.Writes(acme); n != 0 {
		t.Errorf("the backfill wrote %d times to its own source", n)
	}
}

func titles(side []pair.Ticket) map[string]bool {
	out := map[string]bool{}
	for _, t := range side {
		out[t.Title] = true
	}
	return out
}

// pause lets the processes run for d, to vary the time of the kill.
func pause(t *testing.T, d time.Duration) {
	t.Helper()
	select {
	case <-time.After(d):
	case <-t.Context().Done():
		t.Fatal(t.Context().Err())
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
