package binding

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file finds the fields that two rules write. For example, a binding maps the resolution, and the rule of the status also
// fills the resolution with a constant when it closes a ticket. The resolution then depends on the status.

var _ model.DependentBinding = (*Binding)(nil)

// DependsOn returns the field whose rule has a constant for the local field of f, or "". Both fields must be received. It
// implements model.DependentBinding.
func (b *Binding) DependsOn(f crdt.Field) crdt.Field { return b.dependsOn[f] }

// dependentTypes lists the types that a dependent field can have. They cover a resolution and close notes.
var dependentTypes = []pact.FieldType{pact.TypeEnum, pact.TypeText, pact.TypeRichText}

// findDependents returns the results of DependsOn.
func findDependents(b *Binding) map[crdt.Field]crdt.Field {
	dependsOn := map[crdt.Field]crdt.Field{}
	for _, status := range b.names {
		for _, constants := range b.fields[status].With {
			for name, r := range b.fields {
				canDepend := slices.Contains(dependentTypes, r.Field.Type) && len(r.Locals) == 1
				bothReceived := b.Receives(name) && b.Receives(status)
				if !canDepend || name == status || !bothReceived {
					continue
				}
				if _, ok := constants[r.Locals[0]]; ok {
					dependsOn[name] = status
				}
			}
		}
	}
	return dependsOn
}
