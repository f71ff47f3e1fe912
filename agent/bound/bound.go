// Package bound adapts a compiled binding to the core's Binding interface, so that neither package
// imports the other.
package bound

import (
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Adapt returns b as a core.Binding.
func Adapt(b *binding.Binding) model.Binding {
	out := adapter{Binding: b}
	for _, rule := range b.CollectionRules() {
		out.collections = append(out.collections, collectionAdapter{rule})
	}
	return out
}

var (
	_ model.Truncater    = adapter{}
	_ model.ImageBinding = adapter{}
	_ model.ImageRule    = collectionAdapter{}
)

type adapter struct {
	*binding.Binding
	collections []model.CollectionRule
}

func (b adapter) Get(f crdt.Field, local map[string]value.Value) (value.Value, *model.Problem) {
	v, p := b.Binding.Get(f, local)
	return v, convertProblem(p)
}

func (b adapter) Put(f crdt.Field, v value.Value, local map[string]value.Value) (map[string]value.Value, *model.Problem) {
	writes, p := b.Binding.Put(f, v, local)
	return writes, convertProblem(p)
}

func (b adapter) NextTransition(f crdt.Field, goal map[string]value.Value, rec *connectors.Record, passed []value.Value) (map[string]value.Value, *model.Problem) {
	writes, p := b.Binding.NextTransition(f, goal, rec, passed)
	return writes, convertProblem(p)
}

// Merge implements core.Merger.
func (b adapter) Merge(f crdt.Field, had value.Value, before, after map[string]value.Value) (value.Value, *model.Problem) {
	v, p := b.Binding.Merge(f, had, before, after)
	return v, convertProblem(p)
}

// ForAttachments implements core.ImageBinding.
func (b adapter) ForAttachments(attachments []connectors.Entry) model.Binding {
	return Adapt(b.Binding.ForAttachments(attachments))
}

func (b adapter) InScope(local map[string]value.Value) (bool, *model.Problem) {
	in, p := b.Binding.InScope(local)
	return in, convertProblem(p)
}

func (b adapter) Collections() []model.CollectionRule { return b.collections }

type collectionAdapter struct{ binding.CollectionRule }

func (l collectionAdapter) Sends(e connectors.Entry) (bool, *model.Problem) {
	sends, p := l.CollectionRule.Sends(e)
	return sends, convertProblem(p)
}

func convertProblem(p *binding.Problem) *model.Problem {
	if p == nil {
		return nil
	}
	return &model.Problem{Code: p.Code, Message: p.Message, Keep: p.Keep, Clear: p.Clear}
}
