package txn

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
)

// KeepsPosition reports whether a system recovers from a position in its database, and so publishes no checkpoints. A position
// says nothing about sets, counters and entries, nor about what another sync has written to the same rows.
func (t *Txn) KeepsPosition(system string) bool {
	if c := &t.positioned; c.system != system {
		sys, p := t.Config.Systems[system], t.PactOf(system)
		c.system = system
		c.keeps = sys.Capabilities.Log && p != nil && len(sys.Neighbors)+len(sys.Siblings)+len(sys.Peers)+len(sys.Binding.Collections()) == 0 &&
			!slices.ContainsFunc(sys.Binding.Fields(), func(name crdt.Field) bool {
				f, ok := p.Field(name)
				return ok && f.Type.IsSet() || model.IsCounter(p, name)
			})
	}
	return t.positioned.keeps
}
