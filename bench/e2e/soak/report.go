package soak

import (
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// minExpiries is how often each kind of thing must expire at each process that has it.
const minExpiries = 3

// report logs the figures, and fails the test if something grows or has not expired.
func (r *run) report() {
	var text strings.Builder
	fmt.Fprintf(&text, "%d actions and %d records in %s; the oracle found %d violations\n\n",
		r.actions, r.hub.nodes[0].records.Load(), time.Since(r.began).Round(time.Second), r.violations)
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, "lowest level > last level")
	for _, resource := range resources() {
		fmt.Fprint(w, "\t", resource.name)
	}
	for _, m := range r.members {
		fmt.Fprint(w, "\n", m.name)
		for _, resource := range resources() {
			fmt.Fprint(w, "\t", r.judge(m, resource))
		}
	}
	fmt.Fprint(w, "\n\nexpired or renewed\ttimes, at the process with the fewest\n")
	for _, kind := range lists.SortedKeys(r.expiries.counts) {
		n, process := r.expiries.fewest(kind)
		fmt.Fprintf(w, "%s\t%d\n", kind, n)
		if n < minExpiries {
			r.failFullRun("%s: %d expiries at %s, want at least %d", kind, n, process, minExpiries)
		}
	}
	fmt.Fprint(w, "\nfault\trounds\n")
	for _, f := range r.faults() {
		fmt.Fprintf(w, "%s\t%d\n", f.name, r.rounds[f.name])
	}
	must(r.T, w.Flush())
	r.Log(text.String())
}

// failFullRun fails the test, unless the run is a trial.
func (r *run) failFullRun(format string, args ...any) {
	r.Helper()
	if r.Duration < FullDuration {
		r.Logf("not judged in a trial: "+format, args...)
		return
	}
	r.Errorf(format, args...)
}

// judge fails the test unless a resource has leveled off, and returns its cell of the table.
func (r *run) judge(m *member, resource resource) string {
	if m.killed && resource != disk {
		return "(killed)"
	}
	g, err := m.samples[resource].growth(resource.tolerance)
	if err != nil {
		r.failFullRun("%s of %s: %v", resource.name, m.name, err)
		return "?"
	}
	if !g.levelsOff() {
		r.failFullRun("%s of %s has risen from %.1f to %.1f, want at most %.1f", resource.name, m.name, g.lowest, g.last, g.limit)
	}
	return fmt.Sprintf(resource.format+" > "+resource.format, g.lowest, g.last)
}
