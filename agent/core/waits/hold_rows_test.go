package waits

import (
	"testing"

	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/crdt"
)

func TestHoldRowsRoundTrip(t *testing.T) {
	op := crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 3}, Seq: 9}
	storetest.CheckRows(t, holdTable, Hold{
		System: "tracker", Record: crdt.RecordID{1}, Field: "title", Key: "12", Number: "INC12", Code: "code", Message: "message",
		SinceMillis: 1, Outgoing: true, Quiet: true, Version: op, Value: "Urgent", Rival: "13",
		Refusal: Refusal{Group: "denied title", Parent: crdt.RecordID{2}, FirstMillis: 2, LastMillis: 3, AlertMillis: 4, RetryMillis: 5, Retries: 6, Due: true},
	})
	storetest.CheckRows(t, resolutions, Resolution{Skip: true, AtMillis: 1, By: "ana", Reason: "reason", Code: "code", Version: op})
}
