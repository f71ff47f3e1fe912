package record

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// NewContext returns a Context for a system, without a record or a shadow.
func NewContext(t *txn.Txn, system string) *plan.Context {
	return &plan.Context{System: system, View: plan.View{Sys: t.Config.Systems[system]}, Pact: t.PactOf(system)}
}

// Overwrite emits edit on top of old, the register's current version. The op has old as its base and gets a greater stamp, so
// it replaces old without a conflict. It is like [plan.Planner.Overwrite], but appends the op to the outbox at once.
func Overwrite(t *txn.Txn, system string, old *crdt.Register, edit *plan.Op) error {
	version, err := t.ShadowVersionOf(old)
	if err != nil {
		return err
	}
	edit.Base, edit.Above = version.Base(), old.Op.Stamp
	_, _, err = EmitOp(t, system, edit)
	return err
}

// EmitAfter is like [Overwrite], but loads the register's current version itself.
func EmitAfter(t *txn.Txn, system string, edit *plan.Op) error {
	old, err := t.DesiredRegister(edit.Key)
	if err != nil {
		return err
	}
	return Overwrite(t, system, &old, edit)
}

// SetRegister emits an op that sets a register to v, unless the register already has that value. An unwritten register counts
// as null. It is like [plan.Planner.SetRegister], but appends the op to the outbox at once.
func SetRegister(t *txn.Txn, system string, key crdt.Key, v value.Value) error {
	r, err := t.DesiredRegister(key)
	if err != nil || r.IsZero() && v.IsNull() {
		return err
	}
	if old, unreadable := t.Open(&r.Op); unreadable == nil && old.Equal(v) {
		return nil
	}
	return Overwrite(t, system, &r, plan.PolledOp(key, v))
}

// KeyValues returns the values of a shared record's natural key, in the registers that load returns. ok is false if the pact has no
// key, or if a value is null or unreadable.
func KeyValues(t *txn.Txn, p *pact.Pact, id crdt.RecordID, load func(crdt.Key) (crdt.Register, error)) (values []value.Value, ok bool, err error) {
	for _, f := range p.Key {
		r, err := load(plan.RegisterKey(p, id, f))
		if err != nil {
			return nil, false, err
		}
		val, ok := txn.ReadableValue(t, p, &r)
		if !ok || val.IsNull() {
			return nil, false, nil
		}
		values = append(values, val)
	}
	return values, len(values) > 0, nil
}
