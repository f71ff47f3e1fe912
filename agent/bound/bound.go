// Package bound adapts a compiled binding to the core's Binding interface, so that neither package
// imports the other.
package bound

import (
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Adapt returns b as a core.Binding.
func Adapt(b *binding.Binding) core.Binding {
	out := adapter{Binding: b}
	for _, rule := range b.Logs() {
		out.collections = append(out.collections, collectionAdapter{rule})
	}
	return out
}

var (
	_ core.Truncater    = adapter{}
	_ core.ImageBinding = adapter{}
	_ core.ImageRule    = collectionAdapter{}
)

type adapter struct {
	*binding.Binding
	collections []core.CollectionRule
}

func (b adapter) Get(f crdt.Field, local map[string]value.Value) (value.Value, *core.Problem) {
	v, p := b.Binding.Get(f, local)
	return v, convertProblem(p)
}

func (b adapter) Put(f crdt.Field, v value.Value, local map[string]value.Value) (map[string]value.Value, *core.Problem) {
	writes, p := b.Binding.Put(f, v, local)
	return writes, convertProblem(p)
}

func (b adapter) NextTransition(f crdt.Field, goal map[string]value.Value, rec *connectors.Record, passed []value.Value) (map[string]value.Value, *core.Problem) {
	writes, p := b.Binding.Step(f, goal, rec, passed)
	return writes, convertProblem(p)
}

// Merge implements core.Merger.
func (b adapter) Merge(f crdt.Field, had value.Value, before, after map[string]value.Value) (value.Value, *core.Problem) {
	v, p := b.Binding.Merge(f, had, before, after)
	return v, convertProblem(p)
}

// ForAttachments implements core.ImageBinding.
func (b adapter) ForAttachments(attachments []connectors.Entry) core.Binding {
	return Adapt(b.Binding.ForAttachments(attachments))
}

func (b adapter) InScope(local map[string]value.Value) (bool, *core.Problem) {
	in, p := b.Binding.Enters(local)
	return in, convertProblem(p)
}

func (b adapter) Collections() []core.CollectionRule { return b.collections }

type collectionAdapter struct{ binding.LogRule }

func (l collectionAdapter) Sends(e connectors.Entry) (bool, *core.Problem) {
	sends, p := l.LogRule.Sends(e)
	return sends, convertProblem(p)
}

func convertProblem(p *binding.Problem) *core.Problem {
	if p == nil {
		return nil
	}
	return &core.Problem{Code: p.Code, Message: p.Message, Keep: p.Keep, Clear: p.Clear}
}
