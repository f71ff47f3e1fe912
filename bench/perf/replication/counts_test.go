//go:build long && linux

package replication

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
)

// statement is a statement whose executions are counted. Its text must occur once in its file.
type statement struct{ file, text string }

var (
	agentRead  = statement{"agent/store/localfeed/rows.go", "in.Flags(&r.spilled, &r.erased)"}
	agentWrite = statement{"agent/store/localfeed/rows.go", "w.Flags(r.spilled, r.erased)"}
	hubRead    = statement{"hub/state/record.go", "r.recordFlags = recordFlags{deleted: in.Bool()"}
	hubWrite   = statement{"hub/state/record.go", "b = append(b, boolByte(r.deleted)"}
	encoding   = statement{"crdt/batch_codec.go", "m.Base = encodeBase(o.Base)"}
	hashing    = statement{"crdt/digest.go", "b := o.appendHeader(make([]byte, 0, digestBufferBytes))"}
	// These reads are not on a row's way. An agent samples a table to notice that it was restored, and saves its position.
	periodicReads = []statement{
		{"agent/store/localfeed/shadows.go", "c := row.copyOf(system)"},
		{"agent/core/table.go", "sh, err := t.ShadowByKey(system, key)"},
		{"agent/core/links/position.go", "linked, err := localfeed.HasShadow(t.Tx, system, id)"},
	}
)

// TestWorkPerRow inserts rows and then updates each, and counts the work of each process with Go's coverage counters. A record
// row that does not exist yet counts as no read.
//
// Each count may be 5 percent higher: the leases and heads have a record row too, which is read once for each transaction, and a
// write that the database answers late is committed twice.
func TestWorkPerRow(t *testing.T) {
	const rows = 20_000
	binary := filepath.Join(t.TempDir(), "entente")
	rig.Run(t, rig.Root(t), "go", "build", "-cover", "-covermode=atomic", "-coverpkg=./cmd/entente,./crdt,./agent/store/...,./agent/core,./agent/core/links,./hub/state",
		"-o", binary, "./cmd/entente")
	t.Setenv("GOCOVERDIR", ".") // each process has its own directory
	r := &round{
		T: t, tool: "Entente", items: table{columns: narrowColumns, rows: rows}, results: &report.Run{}, binary: binary, processes: map[string]int{},
		brakesOff: true,
	}
	r.source, r.target = r.newDatabase(startServer(t)), r.newDatabase(startServer(t))
	servers := connectEntente(r)
	r.awaitIdle()
	r.bulk("inserts", "true", r.items.insert())
	r.bulk("updates", "c = 'closed'", "UPDATE items SET c = 'closed' WHERE id <= $1")
	status, err := servers["source agent"].API().Status(t.Context())
	must(t, err)
	ops := int(status.Pacts[0].Head)

	for _, name := range []string{"source agent", "target agent", "hub"} {
		must(t, servers[name].Stop(rig.Timeout))
		count := r.statementCounter(servers[name].Dir)
		reads := count(agentRead) + count(hubRead)
		for _, s := range periodicReads {
			reads -= count(s)
		}
		check := func(what string, n, units int) {
			t.Logf("%s: %.3f %s", name, float64(n)/float64(units), what)
			if n > units+units/20 {
				t.Errorf("%s: %d %s, want at most %d", name, n, what, units)
			}
		}
		check("record rows read per update", reads, rows)
		check("record rows written per change", count(agentWrite)+count(hubWrite), 2*rows)
		check("encodings per op", count(encoding), ops)
		check("hashes per op", count(hashing), ops)
	}
}

// statementCounter reads the counters that the processes in dir have left.
func (r *round) statementCounter(dir string) func(statement) int {
	rig.Run(r.T, dir, "go", "tool", "covdata", "textfmt", "-i=.", "-o=counts.txt")
	profile, err := os.ReadFile(filepath.Join(dir, "counts.txt"))
	must(r, err)
	return func(s statement) int {
		source, err := os.ReadFile(filepath.Join(rig.Root(r.T), s.file))
		must(r, err)
		before, after, found := strings.Cut(string(source), s.text)
		line := strings.Count(before, "\n") + 1
		for block := range strings.Lines(string(profile)) {
			var first, last, count, ignored int
			_, place, _ := strings.Cut(block, "/"+s.file+":")
			_, err := fmt.Sscanf(place, "%d.%d,%d.%d %d %d", &first, &ignored, &last, &ignored, &ignored, &count)
			if err == nil && found && !strings.Contains(after, s.text) && first <= line && line <= last {
				return count
			}
		}
		r.Fatalf("%s has no single statement %q", s.file, s.text)
		return 0
	}
}
