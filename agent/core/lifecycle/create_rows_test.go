package lifecycle

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/connectors"
)

func TestRowsRoundTrip(t *testing.T) {
	create := &plan.Intent{ID: 1, Kind: connectors.WriteCreate, State: plan.IntentInDoubt}
	storetest.CheckRows(t, duplicates, &duplicate{Create: create, CreatedMillis: 2, Deleted: true})
}
