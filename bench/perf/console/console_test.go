//go:build long

package main

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestBenchmark builds a small state, and then reuses it with a limit that no page can meet.
func TestBenchmark(t *testing.T) {
	t.Chdir("../../..")
	args := []string{"-records", "1000", "-rounds", "1", "-depth", "3", "-one-restart", "-state", filepath.Join(t.TempDir(), "s")}
	var out strings.Builder
	if err := run(t.Context(), append(args, "-limit", "1h"), &out); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"1000 linked records, 100 holds, 10 open conflicts", `"Retry all" on 98 holds`,
		"`/`", "`/backfills`", "`/connections/tracker`", "`/partners/tickets`", "`/mappings/tracker`", "`/inbox/brake?", "`/inbox/conflict?",
		"`/records/timeline?", "`/records` page 3", "`/audit` page 3", "field=priority` page 2", "`/audit/export", "`/inbox/holds/export?",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the report lacks %q:\n%s", want, &out)
		}
	}

	err := run(t.Context(), append(args, "-limit", "1ns", "-retry=false"), &out)
	if err == nil || !strings.Contains(err.Error(), "slower than 1ns") || strings.Contains(err.Error(), "/export") {
		t.Errorf("with a limit of 1ns: got %v, want an error that lists the pages and no export", err)
	}
}
