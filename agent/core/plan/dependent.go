package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
)

// A field depends on a status if the binding maps it and also gives it a constant for that status, as it does with a
// resolution. Systems accept such a field only with the status, and set it themselves if they ignore the written
// value. Neither the constant nor the system's choice may replace the value that a partner has chosen.

// statusOf returns the status on which f depends, or "".
func statusOf(p *FieldPlanner, f crdt.Field) crdt.Field {
	if b, ok := p.BindingOf(p.System).(model.DependentBinding); ok {
		return b.DependsOn(f)
	}
	return ""
}

// awaitsStatus reports whether the planned write only takes a step toward the status on which f depends.
func awaitsStatus(p *FieldPlanner, f crdt.Field, planned *FieldWrites) bool {
	status := statusOf(p, f)
	return planned.Has(status) && atIntermediateStatus(p, status, planned.Get(status).Writes)
}

// withDependents returns the writes of a status with the pact's values in place of the constants.
func withDependents(p *FieldPlanner, status crdt.Field, writes model.Tuple) model.Tuple {
	if len(writes) < 2 {
		return writes
	}
	b := p.Sys.Binding
	for _, f := range b.Fields() {
		if _, written := writes.Only(b.Locals(f)); statusOf(p, f) != status || !written {
			continue
		}
		if val, ok := desiredRegister(p, f).readable(); ok && !val.IsNull() {
			own, _ := put(p, f, val, nil) // with a problem, the constant stays and f is held
			writes = model.Overlay(writes, own)
		}
	}
	return writes
}
