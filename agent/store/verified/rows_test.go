package verified

import (
	"testing"

	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/crdt"
)

func TestRowsRoundTrip(t *testing.T) {
	counts := Counts{Equal: 1, Intended: 2, UnderWay: 3, Unreadable: 4, Differing: 5, InInbox: 2}
	storetest.CheckRows(t, results, Result{StartedMillis: 6, FinishedMillis: 7, Full: true, Counts: counts})
	storetest.CheckRows(t, findings, Finding{
		Outcome: Differing, Number: "OPS-1", Record: crdt.RecordID{1}, Omitted: 2, Fingerprint: "\xff", Reads: 3,
		Differences: []Difference{{Kind: KindEntry, Field: "comments", Entry: "7", Reason: Held, Code: "code", Message: "message", Outgoing: true, InInbox: true}},
	})
}
