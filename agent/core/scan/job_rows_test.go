package scan

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/store/storetest"
)

func TestRowsRoundTrip(t *testing.T) {
	storetest.CheckRows(t, jobTable, Job{
		Kind: model.JobBackfill, State: model.JobPaused, DryRun: true, SinceMillis: -1, Filter: "filter", Rate: 2, By: "ana",
		StartedMillis: 3, ActiveMillis: 4, RunMillis: 5, EndedMillis: 6, TotalFinal: true, Total: 7,
		WaitReason: "job.rate", WaitUntilMillis: 8, RebindPending: true, cursor: []byte("c"), listing: true, listingDone: true, linksDone: true,
		Count:  pipeline.Counts{Shared: 1, Linked: 2, Changed: 3, Held: 4, Unchanged: 5, Skipped: 6, Failed: 7},
		Writes: intents.WriteCount{Records: 1, Comments: 2, Worklogs: 3, Attachments: 4},
	})
}
