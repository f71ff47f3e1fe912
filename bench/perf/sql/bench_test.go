//go:build system

package sql

import (
	"flag"
	"slices"
	"testing"
	"time"
)

var benchRows = flag.Int("rows", 10000, "rows that TestBench inserts and updates")

// TestBench measures a sync from PostgreSQL 15 to 17, with fsync on. The servers,
// the hub and both agents share this machine.
func TestBench(t *testing.T) {
	rows, edits := *benchRows, 200
	if testing.Short() {
		rows, edits = 200, 10
	}
	p := newPair(t, "fsync=on")
	p.start()

	// measure returns the time from a commit at acme until globex has want matching rows.
	measure := func(change, condition string, want int, interval time.Duration, args ...any) time.Duration {
		p.acme.exec(change, args...)
		start := time.Now()
		p.await(change, interval, func() bool { return p.globex.count("SELECT count(*) FROM customers WHERE "+condition) == want })
		return time.Since(start)
	}
	for _, step := range []struct{ name, change, condition string }{
		{"inserts", "INSERT INTO customers (name, tier, seats, balance, token) SELECT 'c' || n, 'pro', 0, n, gen_random_uuid() FROM generate_series(1, $1::int) n", "true"},
		{"updates", "UPDATE customers SET seats = 1 WHERE id <= $1", "seats = 1"},
	} {
		took := measure(step.change, step.condition, rows, 50*time.Millisecond, rows)
		t.Logf("%s: %.0f rows/s (%d rows in %.1f s)", step.name, float64(rows)/took.Seconds(), rows, took.Seconds())
		p.converge()
	}

	// Commit times make the latency independent of the test's polling interval.
	var latencies []time.Duration
	id := p.globex.count("SELECT id FROM customers WHERE name = 'c1'")
	const commitSQL = "SELECT (extract(epoch FROM pg_xact_commit_timestamp(xmin)) * 1e6)::bigint FROM customers WHERE id = $1"
	for seats := 2; seats < 2+edits; seats++ {
		p.acme.exec("UPDATE customers SET seats = $1 WHERE id = 1", seats)
		p.await("one edit", 10*time.Millisecond, func() bool { return p.globex.count("SELECT seats FROM customers WHERE id = $1", id) == seats })
		latencies = append(latencies, time.Duration(p.globex.count(commitSQL, id)-p.acme.count(commitSQL, 1))*time.Microsecond)
	}
	slices.Sort(latencies)
	t.Logf("commit to commit, one edit: p50 %s, p99 %s (%d edits)", latencies[edits/2], latencies[edits*99/100], edits)

	// Both transactions are open at once, so neither site has seen the other's edit.
	const first100 = " WHERE name IN (SELECT 'c' || generate_series(1, 100))"
	tx, err := p.acme.db.Admin.Begin(t.Context())
	must(t, err)
	_, err = tx.Exec(t.Context(), "UPDATE customers SET seats = -1"+first100)
	must(t, err)
	p.globex.exec("UPDATE customers SET balance = -1" + first100)
	must(t, tx.Commit(t.Context()))
	p.converge()
	const keptSQL = "SELECT count(*) FROM customers WHERE seats = -1 AND balance = -1"
	t.Logf("concurrent edits to different columns: %d of 100 rows keep both", p.acme.count(keptSQL))
	p.want(keptSQL, 100)
}
