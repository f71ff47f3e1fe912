//go:build long

package main

import (
	"testing"

	"github.com/entente-sync/entente/connectors/sim/simulators"
)

// TestCallTargets judges the typical edit. The mean, which the benchmark judges, depends on timing: now and then a
// listing falls into the same second as an edit or a webhook, and costs one more read.
func TestCallTargets(t *testing.T) {
	// A first load also pays for metadata, for polls and for reading two records again, however small it is.
	const tickets, fixedCalls, rereads = 110, 20, 2
	var results []result
	for _, name := range vendors() {
		d, _ := simulators.Lookup(name)
		r, err := measure(t.Context(), d, settings{Tickets: tickets, Edits: 10})
		if err != nil {
			t.Fatalf("%s: %v", d.Name, err)
		}
		r.FirstLoad.Source -= (fixedCalls + rereads*callAllowances[r.Connector].extraFirstLoad) / tickets
		for _, usages := range [][]usage{r.Polling, r.Webhooks} {
			for i, u := range usages {
				usages[i].Source, usages[i].Target = float64(u.sourceMedian), float64(u.targetMedian)
			}
		}
		results = append(results, r)
	}
	if missed := missedCallTargets(results); len(missed) > 0 {
		t.Errorf("missed targets: %q\n%+v", missed, results)
	}
}
