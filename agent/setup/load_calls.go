package setup

import (
	"context"
	"fmt"

	"github.com/dustin/go-humanize"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file estimates what a first load costs in a system with a daily quota; see connectors.Spec.DailyQuota.

// The calls of a first load. The figures come from the tests of quotas in bench/e2e/stories.
const (
	callsToStart   = 40 // for each record type
	createsPerCall = 6  // with the lookups, the read-backs and the polls that list the new records
	callsPerCreate = 3  // if each create needs a request of its own
	readsPerCall   = 50
)

// estimateCalls returns the calls for one record type: to read the system's own records, and to create those that arrive.
func estimateCalls(caps connectors.Capabilities, own, arriving uint64) uint64 {
	creates := arriving * callsPerCreate
	if caps.WriteBatch > 1 && (caps.Correlation || len(caps.Identity) > 0) {
		creates = arriving / createsPerCall
	}
	return callsToStart + own/readsPerCall + creates
}

// noteCalls adds the estimate for each connection with a daily quota, from the counts of the previews. bindings are those that wait
// for their start.
func (s sampler) noteCalls(ctx context.Context, bindings []*binding.Binding) {
	calls, isCut := map[string]uint64{}, false
	for _, b := range bindings {
		if !s.specOf(b).DailyQuota {
			continue
		}
		system, err := s.describe(ctx, b)
		if err != nil { // the preview reports it
			continue
		}
		var own, arriving uint64
		for _, preview := range lists.FilterBy(s.resp.Previews, (*adminv1.SetupPreview).GetRecordType, string(b.Record())) {
			if preview.System == b.System() {
				own += preview.Count.GetTotal()
			} else {
				arriving += preview.Count.GetTotal()
			}
			isCut = isCut || preview.Count.GetMore()
		}
		calls[b.Connection()] += estimateCalls(system.object.Capabilities(), own, arriving)
	}
	for _, connection := range lists.SortedKeys(calls) {
		amount := "about"
		if isCut || len(s.terms.Members) > 1 { // a partner's records are not counted
			amount = "more than"
		}
		s.noteOn(connection, []string{fmt.Sprintf("loading the existing records takes %s %s calls of the daily API limit", amount, humanize.Comma(int64(calls[connection])))})
	}
}
