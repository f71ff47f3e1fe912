package conformance_test

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/connectors"
)

// onNotFound changes the results of reads that fail with ClassNotFound.
func onNotFound(change func(*connectors.ReadResult, *connectors.Error)) mutation {
	return onReadResults(func(results []connectors.ReadResult) []connectors.ReadResult {
		for i := range results {
			if e, ok := errors.AsType[*connectors.Error](results[i].Err); ok && e.Class == connectors.ClassNotFound {
				change(&results[i], e)
			}
		}
		return results
	})
}

func moveMutants() []mutant {
	listed := map[connectors.Key]bool{}
	return []mutant{
		{"moved-out", "reports a deletion", onNotFound(func(r *connectors.ReadResult, _ *connectors.Error) {
			*r = connectors.ReadResult{Record: record{Key: "1", Deleted: true}}
		})},
		{"moved-back", "lists a record only once", onChanges(func(_ connectors.Query, p *connectors.Page) {
			p.Items = slices.DeleteFunc(p.Items, func(item connectors.Item) bool {
				again := listed[item.Key]
				listed[item.Key] = true
				return again
			})
		})},
		{"merged", "does not name the survivor", onNotFound(func(_ *connectors.ReadResult, e *connectors.Error) { e.MergedInto = "" })},
		{"merged", "does not set MergedFrom", onEntry(func(e *connectors.Entry) { e.MergedFrom = "" })},
	}
}
