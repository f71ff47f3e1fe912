package verified

import (
	"testing"

	"github.com/entente-sync/entente/agent/internal/store/table/tabletest"
)

func TestRowsRoundTrip(t *testing.T) {
	counts := Counts{Equal: 1, Intended: 2, UnderWay: 3, Unreadable: 4, Differing: 5}
	tabletest.Check(t, results, Result{StartedMillis: 6, FinishedMillis: 7, Full: true, Counts: counts})
}
