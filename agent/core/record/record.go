package record

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// NewContext returns a Context for a system, without a record or a shadow.
func NewContext(t *txn.Txn, system string) *plan.Context {
	return &plan.Context{System: system, Sys: t.Config.Systems[system], Pact: t.PactOf(system)}
}

// Overwrite is like [plan.Planner.Overwrite], and appends the op to the outbox at once.
func Overwrite(t *txn.Txn, system string, old *crdt.Register, edit *plan.Op) (ok bool, err error) {
	version, err := t.ShadowVersionOf(old)
	if err != nil {
		return false, err
	}
	edit.Base, edit.Above = version.Base(), old.Op.Stamp
	_, ok, err = EmitOp(t, system, edit)
	return ok, err
}

// SetRegister is like [plan.Planner.SetRegister], and acts at once.
func SetRegister(t *txn.Txn, system string, key crdt.Key, v value.Value) error {
	r, err := t.DesiredRegister(key)
	if err != nil || r.IsZero() && v.IsNull() {
		return err
	}
	if old, unreadable := t.Open(&r.Op); unreadable == nil && old.Equal(v) {
		return nil
	}
	_, err = Overwrite(t, system, &r, &plan.Op{Key: key, Value: v, When: plan.EditTime{Class: crdt.EvidencePoll}})
	return err
}
