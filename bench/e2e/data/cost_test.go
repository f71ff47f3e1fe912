//go:build servers && long && linux

package data_test

import (
	"flag"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"github.com/entente-sync/entente/bench/rig"
)

var (
	costRows   = flag.Int("rows", 20_000, "rows that BenchmarkUp copies")
	idleTables = flag.Int("idle-tables", 100, "tables of BenchmarkUpIdle")
	idleTime   = flag.Duration("idle", 2*time.Minute, "how long BenchmarkUpIdle measures")
)

// cpuTime returns the CPU time that the site's "entente up" has used.
func (s *site) cpuTime() time.Duration {
	s.t.Helper()
	process, err := procfs.NewProc(s.agent.PID())
	must(s.t, err)
	stat, err := process.Stat()
	must(s.t, err)
	return time.Duration(stat.CPUTime() * float64(time.Second))
}

// diskBytes returns the space that the files below a directory of the site's "entente up" take.
func (s *site) diskBytes(dir string) (total int64) {
	s.t.Helper()
	must(s.t, filepath.WalkDir(filepath.Join(s.agent.Dir, dir), func(_ string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			total += info.Sys().(*syscall.Stat_t).Blocks * 512
		}
		return err
	}))
	return total
}

// fill inserts n rows, in statements of 1,000. row returns the values of row i, which counts from 1.
func (s *site) fill(name string, n int, row func(i int) string) {
	for first := 1; first <= n; first += 1000 {
		var rows []string
		for i := first; i <= min(n, first+999); i++ {
			rows = append(rows, "("+row(i)+")")
		}
		s.exec("INSERT INTO " + name + " VALUES " + strings.Join(rows, ", "))
	}
}

func forEachServer(b *testing.B, f func(b *testing.B, source, target *site)) {
	b.Helper()
	for _, kind := range []string{postgres, mysql} {
		b.Run(kind, func(b *testing.B) {
			f(b, newSite(b, "shop", kind), newSite(b, "reports", kind))
			b.ReportMetric(0, "ns/op")
		})
	}
}

// BenchmarkUp copies three tables with foreign keys through one "entente up", which is the agent of both and the hub.
func BenchmarkUp(b *testing.B) {
	forEachServer(b, func(b *testing.B, source, target *site) {
		source.administer(`
CREATE TABLE customers (id integer PRIMARY KEY, name varchar(60), city varchar(40));
CREATE TABLE orders (id integer PRIMARY KEY, customer_id integer NOT NULL, note varchar(60), FOREIGN KEY (customer_id) REFERENCES customers (id));
CREATE TABLE items (id integer PRIMARY KEY, order_id integer NOT NULL, name varchar(60), amount integer, FOREIGN KEY (order_id) REFERENCES orders (id));`)
		customers, orders := *costRows/10, *costRows*3/10
		items := *costRows - customers - orders
		source.fill("customers", customers, func(i int) string { return fmt.Sprintf("%d, 'Customer number %d', 'City %d'", i, i, i%100) })
		source.fill("orders", orders, func(i int) string { return fmt.Sprintf("%d, %d, 'The note of order %d'", i, 1+i%customers, i) })
		source.fill("items", items, func(i int) string { return fmt.Sprintf("%d, %d, 'The name of item %d', 1", i, 1+i%orders, i) })

		onOneAgent(source, target, "")
		target.awaitCount(items, "items")
		loaded := source.cpuTime()
		b.ReportMetric(float64(loaded.Microseconds())/float64(*costRows), "µs/loaded-row")

		source.exec("UPDATE items SET amount = 2 WHERE id % 2 = 0")
		target.awaitCount(items/2, "items WHERE amount = 2")
		b.ReportMetric(float64((source.cpuTime()-loaded).Microseconds())/float64(items/2), "µs/updated-row")

		must(b, source.agent.Stop(time.Minute))
		b.ReportMetric(float64(source.diskBytes("data/store"))/float64(*costRows), "agent-B/row")
		b.ReportMetric(float64(source.diskBytes("."))/float64(*costRows), "all-B/row")
	})
}

// BenchmarkSetup measures "entente sync create" for tables of 8 columns and 10 rows: both of its runs, and the statements
// between them. 300 tables should take 30 s.
func BenchmarkSetup(b *testing.B) {
	for _, n := range []int{30, 100, 300} {
		b.Run(fmt.Sprint(n, "-tables"), func(b *testing.B) {
			forEachServer(b, func(b *testing.B, source, target *site) {
				var schema strings.Builder
				for i := range n {
					fmt.Fprintf(&schema, "CREATE TABLE t%d (id %s, parent integer, name varchar(60), n integer, total numeric(10,2), day date, note text, ok boolean, "+
						"FOREIGN KEY (parent) REFERENCES t%d (id));\n", i, generatedKey[source.kind], i/10)
					fmt.Fprintf(&schema, "INSERT INTO t%d (name) VALUES %s('last');\n", i, strings.Repeat("('row'), ", 9))
				}
				source.administer(schema.String())
				source.install(target)
				began := time.Now()
				createSync(source, target, source.name, target.name)
				b.ReportMetric(time.Since(began).Seconds(), "setup-s")
				b.ReportMetric(source.cpuTime().Seconds(), "setup-CPU-s")
				for i := range n {
					target.awaitCount(10, fmt.Sprint("t", i))
				}
				b.ReportMetric(time.Since(began).Seconds(), "loaded-s")
				b.ReportMetric(source.cpuTime().Seconds(), "loaded-CPU-s")
			})
		})
	}
}

// BenchmarkUpIdle measures an "entente up" whose tables do not change. It has each table twice, as source and as target.
// Another one without a sync runs beside it, and shows what the processes cost without any table.
func BenchmarkUpIdle(b *testing.B) {
	forEachServer(b, func(b *testing.B, source, target *site) {
		copySmallTables(source, target, *idleTables)
		b.ReportMetric(source.cpuTime().Seconds(), "setup-CPU-s")

		empty := &site{t: b, agent: rig.Up(b, rig.Binary(b), "--site", "empty")}
		time.Sleep(2 * time.Minute) // the checks that follow a first load
		cpu, emptyCPU, statements := source.cpuTime(), empty.cpuTime(), source.statements()
		time.Sleep(*idleTime)
		b.ReportMetric(100*float64(source.cpuTime()-cpu)/float64(*idleTime), "%core")
		b.ReportMetric(100*float64(empty.cpuTime()-emptyCPU)/float64(*idleTime), "%core-without-tables")
		b.ReportMetric(float64(source.statements()-statements)/idleTime.Seconds(), "statements/s")

		began := time.Now()
		source.exec("INSERT INTO t1 VALUES (3, 1, 'third')")
		target.awaitCount(3, "t1")
		b.ReportMetric(time.Since(began).Seconds(), "first-edit-s")
	})
}
