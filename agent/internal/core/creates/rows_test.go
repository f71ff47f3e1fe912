package creates

import (
	"testing"

	"github.com/entente-sync/entente/agent/internal/core/plan"
	"github.com/entente-sync/entente/agent/internal/store/table/tabletest"
	"github.com/entente-sync/entente/connectors"
)

func TestRowsRoundTrip(t *testing.T) {
	create := &plan.Intent{ID: 1, Kind: connectors.WriteCreate, State: plan.IntentInDoubt}
	tabletest.Check(t, duplicates, &duplicate{Create: create, CreatedMillis: 2, Deleted: true})
}
