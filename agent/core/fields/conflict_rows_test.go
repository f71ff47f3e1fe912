package fields

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

func TestRowsRoundTrip(t *testing.T) {
	op := crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 3}, Seq: 9}
	storetest.CheckRows(t, defendedEdits, plan.DefendedEdit{
		Op: op, Merges: 1, Restates: crdt.Base{Pred: op, Origin: crdt.Position{Epoch: 1, Offset: 2}},
		Ancestors: []plan.Ancestor{{ID: op, Origin: crdt.Position{Epoch: 3, Offset: 4}, Value: value.Text("text")}},
	})
}
