//go:build long && linux

package replication

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
)

// The targets of TestVerify. In a smaller table than verifyTargetRows, fixed costs decide the speedup.
const (
	verifyTargetRows = 100_000
	verifySpeedup    = 2
	verifyMemoryMB   = 200
)

// TestVerify compares the time of a table's first load with that of "entente verify" at each site.
func TestVerify(t *testing.T) {
	source, target := startServer(t), startServer(t)
	r := &round{
		T: t, tool: "Entente", items: table{columns: narrowColumns, rows: *rows}, results: &report.Run{}, binary: rig.Binary(t), processes: map[string]int{},
	}
	r.source, r.target = r.newDatabase(source), r.newDatabase(target)
	r.exec(r.source, r.items.insert(), r.items.rows)
	agents := connectEntente(r)
	start := time.Now()
	r.await("the first load", func() bool { return r.count(r.target, "SELECT count(*) FROM items") == r.items.rows })
	load := time.Since(start)
	r.add("first load", "s", load.Seconds())
	r.awaitIdle()
	for _, name := range []string{"source agent", "target agent"} {
		took, peakMB := r.verify(agents[name])
		speedup := load.Seconds() / took.Seconds()
		r.add("verify at the "+name, "s", took.Seconds())
		r.add("verify at the "+name+", speedup", "times", speedup)
		r.add("verify at the "+name+", memory at its peak", "MB", peakMB)
		if r.items.rows >= verifyTargetRows && (speedup < verifySpeedup || peakMB > verifyMemoryMB) {
			t.Errorf("%s: %.1f times as fast as the first load in %.0f MB, want at least %d times in at most %d MB", name, speedup, peakMB, verifySpeedup, verifyMemoryMB)
		}
	}
}

// verify runs "entente verify", which must find all rows equal. It returns the time and the agent's peak memory.
func (r *round) verify(agent *rig.Server) (took time.Duration, peakMB float64) {
	if *profiles != "" {
		defer r.startProfiles(map[string]*rig.Server{"agent": agent}, "verify")()
	}
	peak := r.watchMemory(agent)
	start := time.Now()
	out := agent.Entente("verify")
	took, peakMB = time.Since(start), peak()
	if want := fmt.Sprintf("%d items in sync.", r.items.rows); !strings.HasPrefix(strings.ReplaceAll(out, ",", ""), want) {
		r.Fatalf("want %q in:\n%s", want, out)
	}
	return took, peakMB
}
