package agent

import (
	"fmt"
	"testing"

	"github.com/entente-sync/entente/connectors"
)

// A webhook endpoint passes up to 4,096 hints at once, whose rows may exceed one transaction.
func TestManyHintsDoNotStopTheAgent(t *testing.T) {
	t.Parallel()
	a := start(t, newConfig(t, &hub{}, newDesk())).agent
	hints := make([]connectors.Hint, 4096)
	for i := range hints {
		hints[i].Key = connectors.Key(fmt.Sprintf("%0150d", i))
	}
	if err := a.Hint(a.config.Systems[0].Connection, hints); err != nil {
		t.Error(err)
	}
}
