package waits

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/crdt"
)

func TestBrakeRowsRoundTrip(t *testing.T) {
	op := crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 3}, Seq: 9}
	storetest.CheckRows(t, passes, Pass{Kind: model.BrakeChangeIn, Version: op})
}
