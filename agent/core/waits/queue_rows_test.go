package waits

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/storetest"
)

func TestQueueRowsRoundTrip(t *testing.T) {
	storetest.CheckRows(t, work, WorkState{
		DueMillis: 1, Issued: true, Requeue: true, Stale: true, Attempts: 2, InBacklog: true, Cause: model.CauseSweep, Missing: true, Revision: "r1", Reason: "why",
	})
}
