package conflicts

import (
	"testing"

	"github.com/entente-sync/entente/agent/internal/core/plan"
	"github.com/entente-sync/entente/agent/internal/store/table/tabletest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

func TestRowsRoundTrip(t *testing.T) {
	op := crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 3}, Seq: 9}
	tabletest.Check(t, defendedEdits, plan.DefendedEdit{
		Op: op, Merges: 1, Restates: crdt.Base{Pred: op, Origin: crdt.Position{Epoch: 1, Offset: 2}},
		Ancestors: []plan.Ancestor{{ID: op, Origin: crdt.Position{Epoch: 3, Offset: 4}, Value: value.Text("text")}},
	})
}
