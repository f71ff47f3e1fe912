package refs

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// ForeignKey is a mapped field that holds the primary key of a row in System. As a target, that row is named by the
// natural ID of its key, in place of a record ID. Package links has the rules for sharing and creating.
type ForeignKey struct {
	Field  *pact.Field
	System string
}

// ForeignKeys returns the foreign keys that a system maps, if the agent syncs their targets.
func ForeignKeys(t *txn.Txn, system string) (all []ForeignKey) {
	targets := t.Config.Systems[system].KeyTargets
	if len(targets) == 0 {
		return nil
	}
	p, b := t.PactOf(system), t.Config.Systems[system].Binding
	for _, name := range b.Fields() {
		if f, ok := p.Field(name); ok && f.IsForeignKey() && targets[f.To] != "" {
			all = append(all, ForeignKey{f, targets[f.To]})
		}
	}
	return all
}

// LocalTarget returns the natural ID of the row that k names in the local values of a row of system.
func (k ForeignKey) LocalTarget(t *txn.Txn, system string, local map[string]value.Value) (natural crdt.RecordID, ok bool) {
	b := t.Config.Systems[system].Binding
	observed, complete := model.TupleOf(local, b.Locals(k.Field.Name))
	if !complete {
		return natural, false
	}
	v, problem := b.Get(k.Field.Name, observed)
	if problem != nil || v.IsNull() {
		return natural, false
	}
	return t.NaturalID(t.PactOf(k.System), []value.Value{v}), true
}

// IsKeyTarget reports whether any binding maps a foreign key to the rows of a system.
func IsKeyTarget(t *txn.Txn, system string) bool {
	p := t.PactOf(system)
	if p == nil || !p.PrimaryKey || len(p.Key) != 1 {
		return false
	}
	for name := range t.Config.Systems { // order does not matter
		if t.Config.Systems[name].KeyTargets[p.Record] == system {
			return true
		}
	}
	return false
}

// keyPlace returns the row in rc as the target of foreign keys. ok is false if it cannot be one.
func keyPlace(t *txn.Txn, rc *record.Context) (p place, ok bool) {
	if !IsKeyTarget(t, rc.System) {
		return p, false
	}
	key, _ := rc.Pact.Field(rc.Pact.Key[0])
	natural, ok := ForeignKey{key, rc.System}.LocalTarget(t, rc.System, rc.Rec.Fields)
	return sharedPlace(rc.System, natural), ok
}

// Await stores that referrer, an item of referrerSystem, waits for [WakeByID] of id in system. An unlinked referrer
// is woken only if it has the hold model.CodeRefWaiting or that of a refusal.
func Await(t *txn.Txn, system string, id crdt.RecordID, referrerSystem string, referrer model.Item) error {
	_, err := addPending(t, sharedPlace(system, id), wait.Linked, place{referrerSystem, referrer})
	return err
}
