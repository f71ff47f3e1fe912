//go:build long

package main

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/report"
)

// TestSmall runs the benchmark with few registers. The figures are meaningless, but every register
// must have the expected value.
func TestSmall(t *testing.T) {
	dir := t.TempDir()
	figures := filepath.Join(dir, "figures.json")
	var out strings.Builder
	ctx, cancel := context.WithTimeout(t.Context(), setupTimeout)
	defer cancel()
	err := run(ctx, []string{
		"-dir", dir, "-rounds", "1", "-registers", "2000", "-window", "100ms", "-warm-up", "100ms", "-idle", "0s", "-checkpoint", "200ms",
		"-sites", "6", "-json", figures,
	}, &out)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(figures)
	if err != nil {
		t.Fatal(err)
	}
	var r report.Run
	if err := json.Unmarshal(text, &r); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{
		"fill", "merged", "p99 at 1 k ops/s, 10 subscribers on all nodes", "catch-up of a new subscriber", "burst to 100 subscribers",
		"restart after kill -9 until ready", "memory per register at rest",
		"merged, 6 sites", "disk per register",
	} {
		if f := r.Figure(name); f == nil || f.Median <= 0 {
			t.Errorf("%s: %+v", name, f)
		}
	}
	if !strings.Contains(out.String(), "| merged ") {
		t.Errorf("unexpected table:\n%s", &out)
	}
	left, err := filepath.Glob(filepath.Join(dir, "entente-bench-*"))
	if err != nil || len(left) > 0 {
		t.Errorf("temporary directories remain: %v, %v", left, err)
	}
}

func TestWindowIsExtendedUntilSamplesArrive(t *testing.T) {
	late, err := client.RecordLatencies(t.Context(), time.Millisecond, func(to *client.Latencies) {
		if to != nil {
			time.AfterFunc(50*time.Millisecond, func() { to.Add(time.Millisecond) })
		}
	})
	if err != nil || late.Count() == 0 {
		t.Errorf("%v, %d samples", err, late.Count())
	}
	ended, end := context.WithCancel(t.Context())
	end()
	if _, err := client.RecordLatencies(ended, 0, func(*client.Latencies) {}); err == nil {
		t.Error("no error although no sample arrived")
	}
}
