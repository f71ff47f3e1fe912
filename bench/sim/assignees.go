package sim

import (
	"slices"

	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// assign assigns a record to a user who has an account in its system.
func (w *world) assign(p place) {
	missing := p.system.plan.Profile
	w.set(p, scenario.AssigneeField, oneOf(w, slices.Delete(scenario.Accounts(), missing, missing+1)))
}

// isUnassignable reports whether want is an assignee who has no account in sys, which then keeps its own.
func isUnassignable(sys *system, name crdt.Field, want value.Value) bool {
	return name == scenario.AssigneeField && want.Equal(scenario.Accounts()[sys.plan.Profile])
}
