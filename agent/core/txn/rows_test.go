package txn

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/agent/store/table"
)

func TestRowsRoundTrip(t *testing.T) {
	storetest.CheckRows(t, table.Convert(table.Identity, encodeIdentity, decodeIdentity), plan.Identity{
		Seed: [32]byte{1}, Incarnation: 2, Generation: 3, AheadMillis: -4, NextIntent: 5, Leased: 6, Superseded: 7, LeaseRefused: 8,
	})
}
