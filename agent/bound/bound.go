// Package bound fits a compiled binding to what the core asks of one: the two
// packages know nothing of each other.
package bound

import (
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Adapt returns b as the core sees it.
func Adapt(b *binding.Binding) core.Binding {
	out := bound{Binding: b}
	for _, rule := range b.Logs() {
		out.logs = append(out.logs, boundLog{rule})
	}
	return out
}

var (
	_ core.Truncater    = bound{}
	_ core.ImageBinding = bound{}
	_ core.ImageRule    = boundLog{}
)

type bound struct {
	*binding.Binding
	logs []core.CollectionRule
}

func (b bound) Get(f crdt.Field, local map[string]value.Value) (value.Value, *core.Problem) {
	v, p := b.Binding.Get(f, local)
	return v, problem(p)
}

func (b bound) Put(f crdt.Field, v value.Value, local map[string]value.Value) (map[string]value.Value, *core.Problem) {
	writes, p := b.Binding.Put(f, v, local)
	return writes, problem(p)
}

func (b bound) NextTransition(f crdt.Field, goal map[string]value.Value, rec *connectors.Record, passed []value.Value) (map[string]value.Value, *core.Problem) {
	writes, p := b.Binding.Step(f, goal, rec, passed)
	return writes, problem(p)
}

// Merge implements core.Merger.
func (b bound) Merge(f crdt.Field, had value.Value, before, after map[string]value.Value) (value.Value, *core.Problem) {
	v, p := b.Binding.Merge(f, had, before, after)
	return v, problem(p)
}

// ForAttachments implements core.ImageBinding.
func (b bound) ForAttachments(attachments []connectors.Entry) core.Binding {
	return Adapt(b.Binding.ForAttachments(attachments))
}

func (b bound) InScope(local map[string]value.Value) (bool, *core.Problem) {
	in, p := b.Binding.Enters(local)
	return in, problem(p)
}

func (b bound) Collections() []core.CollectionRule { return b.logs }

type boundLog struct{ binding.LogRule }

func (l boundLog) Sends(e connectors.Entry) (bool, *core.Problem) {
	sends, p := l.LogRule.Sends(e)
	return sends, problem(p)
}

func problem(p *binding.Problem) *core.Problem {
	if p == nil {
		return nil
	}
	return &core.Problem{Code: p.Code, Message: p.Message, Keep: p.Keep, Clear: p.Clear}
}
