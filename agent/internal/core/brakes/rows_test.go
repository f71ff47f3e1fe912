package brakes

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/internal/store/table/tabletest"
	"github.com/entente-sync/entente/crdt"
)

func TestRowsRoundTrip(t *testing.T) {
	op := crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 3}, Seq: 9}
	tabletest.Check(t, passes, Pass{Kind: model.BrakeChangeIn, Version: op})
}
