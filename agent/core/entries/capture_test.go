package entries

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A connector may guess that an entry was merged, and guess otherwise after a restart.
func TestUnknownOriginDoesNotChangeAnEntryID(t *testing.T) {
	p := &Planner{Planner: &plan.Planner{Env: &plan.Env{Config: &model.Config{Site: "acme"}}, Context: &plan.Context{}}}
	id := func(key, from connectors.Key) crdt.RecordID {
		return LocalEntryID(p, key, connectors.Comments, &connectors.Entry{Key: "1", MergedFrom: from}, false)
	}
	if id("7", connectors.UnknownRecord) != id("7", "") {
		t.Error("the guess changes the ID")
	}
	if id("7", "8") != id("8", "") || id("7", "8") == id("7", "") {
		t.Error("a merge changes the ID")
	}
}
