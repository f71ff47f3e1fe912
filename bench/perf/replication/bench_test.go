//go:build long && linux

package replication

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

var (
	rows     = flag.Int("rows", 2000, "rows of 5 columns to load; a wider table gets as many values in fewer rows")
	updates  = flag.Int("updates", 2000, "random rows to update, at most all")
	columns  = flag.String("columns", "5,30,90", "the number of text columns in each table, separated by commas")
	rounds   = flag.Int("rounds", 1, "number of rounds; the report shows their medians")
	edits    = flag.Int("edits", 20, "single edits to time")
	load     = flag.Duration("pgbench", 2*time.Second, "how long pgbench writes to both sides of the table of 5 columns; 0 skips it")
	peers    = flag.String("peers", "", "Bucardo, pglogical, or both with a comma; all tools then start with an empty table, and inserts replace the first load")
	baseline = flag.String("baseline", "", "another entente binary, which runs as the tool \"baseline\"; a relative path starts at the top directory")
	profiles = flag.String("profile", "", "directory for CPU and heap profiles")
	jsonFile = flag.String("json", "", "write all figures to this file")
)

// peerTools start a two-way sync of the empty table items, which ends with the test.
var peerTools = map[string]func(*round){"Bucardo": startBucardo, "pglogical": startPglogical}

const (
	// rowsPerUpdate is the number of random rows that one transaction updates.
	rowsPerUpdate = 20
	// maxBytesPerUpdate limits what Entente writes to its disk for an updated row of five columns. Unlike a rate,
	// that hardly depends on the machine.
	maxBytesPerUpdate = 15_000
)

// baselineTool is the name under which the binary of -baseline runs.
const baselineTool = "baseline"

// waitLimit bounds every wait.
const waitLimit = 100 * time.Minute

// round is one tool's run on new databases.
type round struct {
	*testing.T
	tool           string
	items          table
	source, target *pgtest.Database
	results        *report.Run
	binary         string      // of Entente; empty for other tools
	up             *rig.Server // "entente up"; nil for other tools, and with connectEntente
	brakesOff      bool        // for connectEntente
	// processes has the ID of each process whose usage is reported, including its descendants'.
	processes map[string]int
	// idle reports whether the tool has no work left. It may be nil.
	idle func() bool
	// approve, if set, approves the changes that wait for an administrator.
	approve func()
	// profile, if set, starts profiles of a phase, and returns the function that ends them.
	profile func(phase string) func()
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startServer(t *testing.T) *pgtest.Server {
	t.Helper()
	settings := []string{"fsync=on", "track_commit_timestamp=on", "max_wal_size=2GB"}
	if strings.Contains(*peers, "pglogical") {
		settings = append(settings, "shared_preload_libraries=pglogical", "max_worker_processes=20", "output_plugin_libraries='pgoutput,pglogical_output'")
	}
	server, err := pgtest.Start(15, settings...)
	if errors.Is(err, pgtest.ErrNotInstalled) {
		t.Skip(err)
	}
	must(t, err)
	t.Cleanup(server.Close)
	return server
}

func beginRun(t *testing.T, name string) *report.Run {
	results := &report.Run{Benchmark: name, Durability: "fsync on both servers, in the agent and at the hub", Settings: map[string]int{
		"rows": *rows, "updates": *updates, "edits": *edits, "pgbench_seconds": int(load.Seconds()),
	}}
	dir, err := new(report.Flags).Begin(results)
	must(t, err)
	must(t, os.Remove(dir))
	return results
}

// writeResults writes the figures so far to the file of -json, so that an interrupted run keeps them.
func writeResults(t *testing.T, results *report.Run) {
	if *jsonFile != "" {
		must(t, results.WriteJSON(*jsonFile))
	}
}

// TestReplication runs the tools in interleaved rounds on the same two servers.
func TestReplication(t *testing.T) {
	results := beginRun(t, "replication")
	if *rows < minRows || *updates < minRows || *edits < 1 {
		t.Fatalf("-rows and -updates must be at least %d, and -edits at least 1", minRows)
	}
	tables, err := parseTables(*columns, *rows)
	must(t, err)
	names, binaries := selectTools(t)
	source, target := startServer(t), startServer(t)
	for i := range *rounds {
		for _, items := range tables {
			for _, name := range names {
				t.Run(fmt.Sprintf("%s-%d-columns-%d", name, items.columns, i+1), func(t *testing.T) {
					r := &round{
						T: t, tool: name, items: items, results: results, binary: binaries[name],
						processes: map[string]int{"source database": source.PID(), "target database": target.PID()},
					}
					r.source, r.target = r.newDatabase(source), r.newDatabase(target)
					r.run()
				})
				writeResults(t, results)
			}
		}
	}
	text := fmt.Sprintf("\n%s.\nDurability: %s.\n", results.Machine, results.Durability)
	for _, items := range tables {
		text += fmt.Sprintf("\n%d rows of %d text columns:\n\n%s", items.rows, items.columns, compare(results, items.prefix(), names))
	}
	fmt.Print(text)
}

// selectTools returns the names of the tools to run, and the binaries of those that are builds of Entente. The
// baseline runs right after Entente, so that both meet the same load on the machine.
func selectTools(t *testing.T) (names []string, binaries map[string]string) {
	names, binaries = []string{"Entente"}, map[string]string{"Entente": rig.Binary(t)}
	if path := *baseline; path != "" {
		if !filepath.IsAbs(path) {
			path = filepath.Join(rig.Root(t), path)
		}
		_, err := os.Stat(path)
		must(t, err)
		names, binaries[baselineTool] = append(names, baselineTool), path
	}
	for name := range strings.FieldsFuncSeq(*peers, func(r rune) bool { return r == ',' }) {
		if peerTools[name] == nil {
			t.Fatalf("unknown peer %q; want one of %v", name, slices.Sorted(maps.Keys(peerTools)))
		}
		names = append(names, name)
	}
	return names, binaries
}

func (r *round) newDatabase(server *pgtest.Server) *pgtest.Database {
	db, err := server.NewDatabase(r.Context(), r.items.schema(), "items")
	must(r, err)
	// Slots, decoders and the vacuuming of the tables would burden the later rounds. The database stays,
	// because DROP DATABASE waits forever for the supervisor process of pglogical 2.4.2.
	r.Cleanup(func() {
		defer db.Close()
		ctx, slots := context.WithoutCancel(r.Context()), " FROM pg_replication_slots WHERE database = '"+db.Name+"'"
		r.await("the slots to be dropped", func() bool {
			return server.Exec(ctx, "SELECT pg_terminate_backend(active_pid)"+slots, "SELECT pg_drop_replication_slot(slot_name)"+slots) == nil
		})
		_, err := db.Admin.Exec(ctx, "DROP EXTENSION IF EXISTS pglogical CASCADE; DROP SCHEMA IF EXISTS public, bucardo, entente CASCADE")
		must(r, err)
		must(r, server.Exec(ctx, "CHECKPOINT"))
	})
	return db
}

func (r *round) run() {
	switch {
	case *peers == "":
		r.firstLoad()
	case r.binary == "":
		peerTools[r.tool](r)
		r.bulk("inserts", "true", r.items.insert())
	default:
		startEntente(r)
		r.bulk("inserts", "true", r.items.insert())
	}
	r.randomUpdates()
	r.singleEdits()
	r.concurrentEdits()
	if *load > 0 && r.items.columns == narrowColumns {
		r.pgbench()
	}
}

// measure runs a phase that changes n rows. The rate covers the time from the end of prepare to the end of run. The CPU time and
// the bytes also include prepare, and the work that remains after run. It returns the bytes that Entente has written per row.
func (r *round) measure(phase string, n int, prepare, run func()) (writtenPerRow float64) {
	if r.profile != nil {
		defer r.profile(phase)()
	}
	before, backupsBefore := usageOf(r.T, r.processes), r.backupSizes()
	prepare()
	start := time.Now()
	run()
	took := time.Since(start).Seconds()
	r.awaitIdle()
	if r.up != nil {
		r.awaitCompactions()
	}
	r.add(phase, "rows/s", float64(n)/took)
	r.add(phase+", time", "s", took)
	after, total := usageOf(r.T, r.processes), 0.0
	for _, name := range slices.Sorted(maps.Keys(after)) {
		perRow := (after[name].cpuSeconds - before[name].cpuSeconds) * 1e6 / float64(n)
		r.add(phase+", CPU of "+name, "µs/row", perRow)
		total += perRow
	}
	r.add(phase+", CPU in total", "µs/row", total)
	if r.up != nil {
		// A backup copies the whole store at its own pace, so its size says nothing about the cost of a change. The hub writes
		// that copy twice: first to a temporary file of the same size, and then to the backup.
		const writesPerBackup = 2
		var backups float64
		for name, size := range r.backupSizes() {
			backups += writesPerBackup * float64(size-backupsBefore[name])
		}
		r.add(phase+", written for backups", "MB", backups/1e6)
		writtenPerRow = (after[upProcess].written - before[upProcess].written - backups) / float64(n)
		r.add(phase+", written by "+upProcess, "B/row", writtenPerRow)
	}
	return writtenPerRow
}

// bulk measures the time from the commit of a statement at the source until all rows of the target meet a condition.
func (r *round) bulk(phase, condition, statement string) {
	r.measure(phase, r.items.rows, func() { r.exec(r.source, statement, r.items.rows) }, func() { r.awaitAllRows(condition) })
}

// awaitAllRows waits until all rows of the target meet a condition.
func (r *round) awaitAllRows(condition string) {
	// Counting all rows at every poll would be a large part of the target's CPU time.
	const samples = 20
	count := "SELECT count(*) FROM items WHERE " + condition
	sample := fmt.Sprintf("SELECT sum((%s AND id = %d * n / %d))::int FROM generate_series(1, %[3]d) n", count, r.items.rows, samples)
	r.await("all rows", func() bool { return r.count(r.target, sample) == samples && r.count(r.target, count) == r.items.rows })
}

// randomUpdates changes one column in random rows, as fast as the source commits. It measures the time from the first
// transaction until the target has all changes.
func (r *round) randomUpdates() {
	ids := rand.New(rand.NewPCG(1, 1)).Perm(r.items.rows)[:min(*updates, r.items.rows)]
	for i := range ids {
		ids[i]++
	}
	arrived := func(ids []int) bool {
		return r.count(r.target, "SELECT count(*) FROM items WHERE c = 'closed' AND id = ANY ($1)", ids) == len(ids)
	}
	written := r.measure("updates", len(ids), func() {}, func() {
		for chunk := range slices.Chunk(ids, rowsPerUpdate) {
			r.exec(r.source, "UPDATE items SET c = 'closed' WHERE id = ANY ($1)", chunk)
		}
		r.await("the updates", func() bool { return arrived(ids[len(ids)-rowsPerUpdate:]) && arrived(ids) })
	})
	switch {
	case r.tool != "Entente" || r.items.columns != narrowColumns:
	case written == 0:
		r.Error("the kernel has counted no written bytes; put TMPDIR on a disk")
	case written > maxBytesPerUpdate:
		r.Errorf("Entente has written %.0f bytes for each updated row, want at most %d", written, maxBytesPerUpdate)
	}
}

// singleEdits measures the time from the commit of one edit until the target shows it.
func (r *round) singleEdits() {
	var latencies []time.Duration
	for i := range *edits {
		time.Sleep(time.Duration(20+i*37%100) * time.Millisecond) // not in step with any timer
		value := fmt.Sprint("edit ", i)
		r.exec(r.source, "UPDATE items SET e = $1 WHERE id = $2", value, 1+i%r.items.rows)
		start := time.Now()
		r.await("one edit", func() bool {
			return r.count(r.target, "SELECT count(*) FROM items WHERE e = $1 AND id = $2", value, 1+i%r.items.rows) == 1
		})
		latencies = append(latencies, time.Since(start))
	}
	slices.Sort(latencies)
	r.add("one edit", "ms", latencies[*edits/2].Seconds()*1e3)
}

// concurrentEdits changes different columns of 100 rows in two transactions that are open at once.
func (r *round) concurrentEdits() {
	r.awaitIdle()
	tx, err := r.source.Admin.Begin(r.Context())
	must(r, err)
	_, err = tx.Exec(r.Context(), "UPDATE items SET a = 'source' WHERE id <= 100")
	must(r, err)
	r.exec(r.target, "UPDATE items SET b = 'target' WHERE id <= 100")
	must(r, tx.Commit(r.Context()))
	r.settle()
	const kept = "SELECT count(*) FROM items WHERE a = 'source' AND b = 'target'"
	both := min(r.count(r.source, kept), r.count(r.target, kept))
	r.add("rows that keep two concurrent edits", "of 100", float64(both))
	if r.binary != "" && both != 100 {
		r.Errorf("%d of 100 rows keep both edits", both)
	}
}

func (r *round) add(name, unit string, value float64) {
	r.Logf("%s: %s %s", name, report.Short(value), unit)
	r.results.Add(r.items.prefix()+r.tool+": "+name, unit, value)
}

func (r *round) exec(db *pgtest.Database, statement string, args ...any) {
	r.Helper()
	_, err := db.Admin.Exec(r.Context(), statement, args...)
	must(r, err)
}

// count runs a query that returns one number. It is planned anew each time, because a plan for the
// empty table would read all rows.
func (r *round) count(db *pgtest.Database, query string, args ...any) (n int) {
	r.Helper()
	must(r, db.Admin.QueryRow(r.Context(), query, append([]any{pgx.QueryExecModeExec}, args...)...).Scan(&n))
	return n
}

// await polls at intervals of 2 % of the time so far, so that it takes little CPU from a long phase. It approves
// waiting changes, and checks Entente's health, too rarely to delay a single edit.
func (r *round) await(what string, done func() bool) {
	r.Helper()
	const approvalInterval, checkInterval, maxPollInterval = 200 * time.Millisecond, 10 * time.Second, 2 * time.Second
	approved, checked := time.Now(), time.Now()
	for start := time.Now(); !done(); time.Sleep(min(max(time.Since(start)/50, 200*time.Microsecond), maxPollInterval)) {
		if time.Since(start) > waitLimit {
			r.Fatalf("timed out waiting for %s", what)
		}
		if r.approve != nil && time.Since(approved) > approvalInterval {
			r.approve()
			approved = time.Now()
		}
		if r.up != nil && time.Since(checked) > checkInterval {
			r.checkHealth()
			checked = time.Now()
		}
	}
}

func (r *round) awaitIdle() {
	if r.idle != nil {
		r.await("the end of the remaining work", r.idle)
	}
}

// settle waits until the tables are equal, or else until neither has changed for a while. Entente
// gets longer, because a difference fails the test, and a busy machine can pause it for seconds.
func (r *round) settle() {
	patience := 3 * time.Second
	if r.binary != "" {
		patience = time.Minute
	}
	const digest = "SELECT coalesce(sum(hashtext(items::text)), 0) FROM items"
	var last [2]int
	changed := time.Now()
	r.await("the tables to stop changing", func() bool {
		r.awaitIdle()
		if now := [2]int{r.count(r.source, digest), r.count(r.target, digest)}; now != last {
			last, changed = now, time.Now()
		}
		if last[0] == last[1] || time.Since(changed) > patience {
			return true
		}
		time.Sleep(250 * time.Millisecond)
		return false
	})
}

// compare formats the medians of the figures that have a prefix, and the ratio of the first tool to each
// other one.
func compare(results *report.Run, prefix string, names []string) string {
	header := append([]string{""}, names...)
	for _, name := range names[1:] {
		header = append(header, names[0]+"/"+name)
	}
	lines, seen := [][]string{header}, map[string]bool{}
	for _, f := range results.Figures {
		owner, measure, _ := strings.Cut(f.Name, ": ")
		if seen[measure] || !slices.ContainsFunc(names, func(name string) bool { return owner == prefix+name }) {
			continue
		}
		seen[measure] = true
		line, first := make([]string, len(header)), results.Figure(prefix+names[0]+": "+measure)
		line[0] = measure
		for i, name := range names {
			if f := results.Figure(prefix + name + ": " + measure); f != nil {
				line[1+i] = f.String() + " (" + f.FormatSpread() + ")"
				if i > 0 && first != nil && f.Median != 0 {
					line[len(names)+i] = fmt.Sprintf("%.3g", first.Median/f.Median)
				}
			}
		}
		lines = append(lines, line)
	}
	return report.Table(lines)
}
