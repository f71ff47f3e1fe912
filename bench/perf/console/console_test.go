//go:build long

package console

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// TestBenchmark builds a small state, and then reuses it with a limit that no page can meet.
func TestBenchmark(t *testing.T) {
	args := []string{"-records", "1000", "-rounds", "1", "-depth", "3", "-one-restart", "-state", filepath.Join(t.TempDir(), "s")}
	var out strings.Builder
	if err := Run(t, append(args, "-limit", "1h"), &out); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"1000 linked records, 100 holds, 10 open conflicts", `"Retry all" on 98 holds`,
		"`/`", "`/backfills`", "`/connections/tracker`", "`/partners/tickets`", "`/mappings/tracker`", "`/inbox/",
		"`/records/timeline?", "`/records` page 3", "`/audit` page 3", "more=*` page 2", "`/audit/export", "/export`",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the report lacks %q:\n%s", want, &out)
		}
	}

	err := Run(t, append(args, "-limit", "1ns", "-retry=false"), &out)
	if err == nil || !strings.Contains(err.Error(), "slower than 1ns") || strings.Contains(err.Error(), "/export") {
		t.Errorf("with a limit of 1ns: got %v, want an error that lists the pages and no export", err)
	}
}

// BenchmarkConsole takes the flags of Run after "-args --". Their paths are relative to the repository.
func BenchmarkConsole(b *testing.B) {
	b.Chdir(rig.Root(b))
	must(b, Run(b, flag.Args(), os.Stdout))
}
