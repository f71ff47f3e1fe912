package waits

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

func TestHoldRowsRoundTrip(t *testing.T) {
	op := crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 3}, Seq: 9}
	storetest.CheckRows(t, holdRows, model.Holds{Watched: true, State: "state", Open: []*model.Hold{{
		Field: "title", Key: "12", Number: "INC12", Code: "code", Message: "message",
		SinceMillis: 1, Outgoing: true, Quiet: true, Version: op, Value: "Urgent", Rival: "13",
		Referrer: connectors.Referrer{Name: "bills.order", Grant: "GRANT", Cascades: true}, Reused: true,
		Refusal: model.Refusal{Group: "denied title", Parent: crdt.RecordID{2}, FirstMillis: 2, LastMillis: 3, AlertMillis: 4, RetryMillis: 5, Retries: 6, Due: true},
	}}, Decisions: []model.Decision{{
		Field: "title", Kind: model.Skipped, Code: "code", Version: op, AtMillis: 1, SinceMillis: 2, Choice: model.ChooseMine, By: "ana", Reason: "reason",
	}}})
}
