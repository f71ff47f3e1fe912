package creates

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/store/table/tabletest"
	"github.com/entente-sync/entente/connectors"
)

func TestRowsRoundTrip(t *testing.T) {
	create := &intents.Intent{ID: 1, Kind: connectors.WriteCreate, State: intents.StateInDoubt}
	tabletest.Check(t, duplicates, &duplicate{Create: create, CreatedMillis: 2, Deleted: true})
}
