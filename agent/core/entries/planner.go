package entries

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
)

// Planner is the input of the rules for comments, worklogs and files.
type Planner struct {
	*plan.Planner
	*plan.EntryFacts
	// LastWriteFailed is true if this read has shown that the agent's last write of an entry had no effect; see [ConfirmWrite].
	LastWriteFailed bool

	duplicates []shadow.EntryLink // collects the result of [Capture]
}
