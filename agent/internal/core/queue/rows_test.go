package queue

import (
	"testing"

	"github.com/entente-sync/entente/agent/internal/store/table/tabletest"
)

func TestRowsRoundTrip(t *testing.T) {
	tabletest.Check(t, work, State{
		DueMillis: 1, Issued: true, Requeue: true, Stale: true, Attempts: 2, InBacklog: true, Cause: CauseSweep, Missing: true, Revision: "r1",
	})
}
