package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// A user's edit that an automation rewrites is still synced, even if the agent's own write
// triggered the automation.
func TestUserEditNormalizedByAutomationIsSynced(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil, memory.Fault{
		Kind: memory.Automation, Field: "description", Form: memory.FormMarkup, Duration: 3 * time.Second,
	})
	acme.edit(a, "description", "burns")
	for range 1000 {
		if globex.sys.Counts().Kinds[connectors.WriteUpdate] > 0 {
			break
		}
		acme.list()
		acme.work()
		acme.publish()
		globex.feed()
		globex.work()
	}
	for globex.work() {
		continue
	}
	globex.edit(b, "description", "**out**")
	w.now += 5000
	w.runUntilIdle()
	globex.wantField(b, "description", "__out__")
	acme.wantField(a, "description", "__out__")
}
