//go:build long && linux

package replication

import (
	"fmt"

	"github.com/entente-sync/entente/bench/perf/report"
)

// requirement is a limit for the median of one of Entente's figures.
type requirement struct {
	measure  string
	relative bool // the limit applies to the ratio to Bucardo's figure
	atMost   bool
	limit    float64
}

var requirements = []requirement{
	{measure: "inserts", relative: true, limit: 0.25},
	{measure: "updates", relative: true, limit: 0.4},
	{measure: "one edit", relative: true, atMost: true, limit: 0.1},
	{measure: "rows that keep two concurrent edits", limit: 100},
	{measure: "memory of source agent at rest", atMost: true, limit: 80},
	{measure: "memory of target agent at rest", atMost: true, limit: 80},
	{measure: "memory of source agent at its peak", atMost: true, limit: 200},
	{measure: "memory of target agent at its peak", atMost: true, limit: 200},
}

// verdicts formats whether each requirement is met. A miss does not fail the test, because the
// figures depend on the machine's load.
func verdicts(results *report.Run) string {
	lines := [][]string{{"required of Entente with 100,000 rows", "limit", "measured", ""}}
	for _, r := range requirements {
		name, bound := r.measure, "at least"
		if r.relative {
			name += ", ratio to Bucardo"
		}
		if r.atMost {
			bound = "at most"
		}
		measured, verdict := "", "not measured"
		if value, ok := r.value(results); ok {
			measured, verdict = fmt.Sprintf("%.3g", value), "met"
			if r.atMost && value > r.limit || !r.atMost && value < r.limit {
				verdict = "MISSED"
			}
		}
		lines = append(lines, []string{name, fmt.Sprint(bound, " ", r.limit), measured, verdict})
	}
	return report.Table(lines) + "\n"
}

func (r *requirement) value(results *report.Run) (float64, bool) {
	own, peer := results.Figure("Entente: "+r.measure), results.Figure("Bucardo: "+r.measure)
	switch {
	case own == nil || r.relative && peer == nil:
		return 0, false
	case r.relative:
		return own.Median / peer.Median, true
	}
	return own.Median, true
}
