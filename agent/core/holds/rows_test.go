package holds

import (
	"testing"

	"github.com/entente-sync/entente/agent/internal/store/table/tabletest"
	"github.com/entente-sync/entente/crdt"
)

func TestRowsRoundTrip(t *testing.T) {
	op := crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 3}, Seq: 9}
	tabletest.Check(t, holdTable, Hold{
		System: "tracker", Record: crdt.RecordID{1}, Field: "title", Key: "12", Number: "INC12", Code: "code", Message: "message",
		SinceMillis: 1, Outgoing: true, Quiet: true, Version: op, Value: "Urgent", Rival: "13",
		Refusal: Refusal{Group: "denied title", Parent: crdt.RecordID{2}, FirstMillis: 2, LastMillis: 3, AlertMillis: 4, RetryMillis: 5, Retries: 6, Due: true},
	})
	tabletest.Check(t, resolutions, Resolution{Skip: true, AtMillis: 1, By: "ana", Reason: "reason", Code: "code", Version: op})
}
