package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
)

// This file handles a field that depends on a status, as a ticket's resolution does. A field depends on a status if the binding
// maps the field, and also writes a constant to it along with that status. Systems accept such a field only together with the
// status, and set the field themselves if they ignore the written value. Neither the constant nor the system's choice may replace
// the value that a partner has chosen.
//
// An intermediate transition is any but the last on the way to a status. "Writes" are local fields with the values that the agent
// is about to set.

// statusOf returns the status on which f depends, or "".
func statusOf(p *FieldPlanner, f crdt.Field) crdt.Field {
	if b, ok := p.BindingOf(p.System).(model.DependentBinding); ok {
		return b.DependsOn(f)
	}
	return ""
}

// awaitsStatus reports whether f must wait, because the planned write only makes an intermediate workflow transition toward the
// status on which f depends.
func awaitsStatus(p *FieldPlanner, f crdt.Field, planned *FieldWrites) bool {
	status := statusOf(p, f)
	return planned.Has(status) && atIntermediateStatus(p, status, planned.Get(status).Writes)
}

// withDependents returns the writes of a status, in which the constant for each dependent field is replaced with the pact's value
// of that field. The constant stays if the pact has no value.
func withDependents(p *FieldPlanner, status crdt.Field, writes model.Tuple) model.Tuple {
	// The status is written alone, so there is no constant to replace.
	if len(writes) < 2 {
		return writes
	}
	b := p.Sys.Binding
	for _, f := range b.Fields() {
		if _, written := writes.Only(b.Locals(f)); statusOf(p, f) != status || !written {
			continue
		}
		if val, ok := desiredRegister(p, f).readable(); ok && !val.IsNull() {
			own, _ := put(p, f, val, nil) // if the value cannot be converted, the constant stays and f is held
			writes = model.Overlay(writes, own)
		}
	}
	return writes
}
