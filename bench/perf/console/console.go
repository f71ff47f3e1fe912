// Package console measures how long an agent's web console takes to answer each of its pages when the agent has many
// records, holds and conflicts. Run it with "make bench NAME=console".
package console

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// settings are the flags of a run.
type settings struct {
	report.Flags
	records, depth int
	limit          time.Duration
	oneRestart     bool
	retry          bool
	state          string
}

// Run runs the benchmark with the flags args, and prints its report. It returns an error if the median of a page
// exceeds the limit.
func Run(tb testing.TB, args []string, out io.Writer) error {
	var s settings
	flags := flag.NewFlagSet("bench-console", flag.ContinueOnError)
	flags.IntVar(&s.records, "records", 100_000, "linked records and audit events; a tenth as many holds, and a hundredth as many conflicts")
	flags.IntVar(&s.depth, "depth", 200, "how many pages of a list to follow for its deep page")
	flags.DurationVar(&s.limit, "limit", 200*time.Millisecond, "the longest acceptable median of a page")
	flags.BoolVar(&s.oneRestart, "one-restart", false, "restart the agent once, instead of once for each page")
	flags.BoolVar(&s.retry, "retry", true, "also measure a retry of all holds")
	flags.StringVar(&s.state, "state", "", "keep the hub and the agents in this directory, and reuse them if it is not empty")
	must(tb, s.Parse(flags, args))
	if s.records < 500 || s.records%500 != 0 || s.depth < 2 {
		tb.Fatal("-records must be a multiple of 500, and -depth at least 2")
	}
	if s.state != "" {
		must(tb, os.MkdirAll(s.state, 0o700))
		must(tb, flags.Set("dir", filepath.Dir(filepath.Clean(s.state)))) // to describe its file system
	}
	r := &report.Run{}
	temp, err := s.Begin(r)
	must(tb, err)
	defer os.RemoveAll(temp)
	b := newTestbed(tb, cmp.Or(s.state, temp))
	defer b.close()
	b.open(s.records)
	pages := b.measurePages(s)
	if s.retry {
		b.measureRetry(r)
	}
	must(tb, s.Write(out, r, formatResults(r, s, b.state, pages)))
	return checkLimit(pages, s.limit)
}

// measurePages finds the pages, and requests each repeatedly and then after a restart.
func (b *testbed) measurePages(s settings) []*page {
	c := signIn(b.acme)
	progress("finding the pages")
	pages := c.crawl(unlinkedPages(b.state), s.depth)
	progress("measuring %d pages", len(pages))
	for _, p := range pages {
		for range s.Rounds {
			resp := c.fetch(p)
			p.wall, p.cpu = append(p.wall, resp.wall), append(p.cpu, resp.cpu)
			if p.export {
				break
			}
		}
	}
	progress("measuring after a restart")
	for i, p := range pages {
		if i == 0 || !s.oneRestart {
			b.restart()
			c = signIn(b.acme)
		}
		resp := c.fetch(p)
		p.firstWall, p.firstCPU = resp.wall, resp.cpu
	}
	return pages
}

// measureRetry presses "Retry" on every item of changes. The causes remain,
// so all holds return and the state can be reused.
func (b *testbed) measureRetry(r *report.Run) {
	progress("retrying all holds")
	c := signIn(b.acme)
	items, err := b.acme.api.Inbox(b.Context())
	must(b, err)
	var total response
	var holds uint32
	began := time.Now()
	for _, item := range items {
		if item.Kind != adminv1.InboxItem_KIND_CHANGE {
			continue
		}
		resp := c.fetch(retryPage(item))
		holds, total.wall, total.cpu = holds+item.Changes, total.wall+resp.wall, total.cpu+resp.cpu
	}
	b.awaitFull()
	r.Note("\"Retry all\" on %d holds was answered in %.1f s (%.1f s of CPU). All records had been read again after %.1f s",
		holds, total.wall.Seconds(), total.cpu.Seconds(), time.Since(began).Seconds())
}

func formatResults(r *report.Run, s settings, st state, pages []*page) string {
	rows := [][]string{{"page", "median", "worst", "first", "CPU, median", "CPU, first"}}
	exports := [][]string{{"CSV export", "size", "time", "first", "CPU", "CPU, first"}}
	for _, p := range pages {
		name := "`" + p.name + "`"
		if p.note != "" {
			name += " " + p.note
		}
		rest := []string{millis(p.firstWall), millis(report.Median(p.cpu)), millis(p.firstCPU)}
		if p.export {
			exports = append(exports, append([]string{name, fmt.Sprintf("%d kB", p.bytes/1000), millis(report.Median(p.wall))}, rest...))
		} else {
			rows = append(rows, append([]string{name, millis(report.Median(p.wall)), millis(slices.Max(p.wall))}, rest...))
		}
	}
	restarts := "a restart of the agent for each page"
	if s.oneRestart {
		restarts = "one restart of the agent"
	}
	return fmt.Sprintf("%s.\n%d linked records, %d holds, %d open conflicts, %d audit events. Times in ms, of %d requests.\n"+
		"\"First\" is the first request after %s.\n\n%s\n%s",
		r.Machine, st.Records, st.holds(), st.conflicts(), st.Records, s.Rounds, restarts, report.Table(rows), report.Table(exports))
}

// checkLimit returns an error that lists the pages whose median exceeds limit. Exports have no limit.
func checkLimit(pages []*page, limit time.Duration) error {
	var missed []string
	for _, p := range pages {
		if m := report.Median(p.wall); !p.export && m > limit {
			missed = append(missed, fmt.Sprintf("%s: %s ms", strings.TrimSpace(p.name+" "+p.note), millis(m)))
		}
	}
	if len(missed) > 0 {
		return fmt.Errorf("slower than %s:\n  %s", limit, strings.Join(missed, "\n  "))
	}
	return nil
}

func millis(d time.Duration) string { return fmt.Sprintf("%.1f", d.Seconds()*1000) }

func progress(format string, args ...any) {
	fmt.Fprintf(os.Stderr, time.Now().Format("15:04:05 ")+format+"\n", args...)
}

var must = rig.Must
