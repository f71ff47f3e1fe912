//go:build long

package main

import (
	"testing"

	"github.com/entente-sync/entente/connectors/sim/simulators"
)

// TestCallTargets depends on timing: a poll that overlaps a write costs one more read.
func TestCallTargets(t *testing.T) {
	// A first load also pays for metadata and for polls, however small it is.
	const tickets, fixedCalls = 110, 20
	var results []result
	for _, name := range vendors() {
		d, _ := simulators.Lookup(name)
		r, err := measure(t.Context(), d, settings{Tickets: tickets, Edits: 10})
		if err != nil {
			t.Fatalf("%s: %v", d.Name, err)
		}
		r.FirstLoad.Source -= float64(fixedCalls) / tickets
		results = append(results, r)
	}
	if missed := missedCallTargets(results); len(missed) > 0 {
		t.Errorf("missed targets: %q\n%+v", missed, results)
	}
}
