package refs

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
)

// IsKeyTarget reports whether any binding maps a foreign key to the rows of a system.
func IsKeyTarget(t *txn.Txn, system string) bool {
	p := t.PactOf(system)
	return p != nil && p.PrimaryKey && len(p.Key) == 1 && t.Referenced(system).ByKey
}

// keyPlace returns the row in rc as the target of foreign keys. ok is false if it cannot be one.
func keyPlace(t *txn.Txn, rc *plan.Context) (p plan.Place, ok bool) {
	if !IsKeyTarget(t, rc.System) {
		return p, false
	}
	key, _ := rc.Pact.Field(rc.Pact.Key[0])
	natural, ok := plan.ForeignKey{Field: key, System: rc.System}.LocalTarget(&t.Env, rc.System, rc.Rec.Fields)
	return plan.SharedPlace(rc.System, natural), ok
}
