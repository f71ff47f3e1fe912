package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// This file keeps an update from overwriting a change that a user makes between the agent's read and its write. The driver checks
// a field again just before the write, unless the system guards the field. A counter is written as a delta, such as +3, where
// possible.
//
// A system guards a field if a concurrent edit cannot get lost there: either the system rejects the write because the record's
// revision has changed since the read, or its history records the edit.

// UnguardedFields returns the fields of w that the system does not guard against a concurrent change, with the values that the
// read had. It returns nil if the system guards all fields of w.
func UnguardedFields(rc *Context, w *connectors.Write) *effect.Unguarded {
	var u *effect.Unguarded
	for name := range w.Fields {
		if read, ok := rc.Rec.Fields[name]; ok && !rc.Sys.Capabilities.Guards(name) {
			if u == nil {
				u = &effect.Unguarded{Fields: map[string]value.Value{}, ReadAt: rc.Rec.ReadAt}
			}
			u.Fields[name] = read
		}
	}
	return u
}

// ConvertToDeltas replaces the counters in an update with deltas, where the system accepts deltas. replaces is true if a counter
// without a history is still written as an absolute number. Only a check of the revision then protects a concurrent change. With a
// history, the agent could find such a change afterward.
func ConvertToDeltas(rc *Context, w *connectors.Write) (replaces bool) {
	for _, f := range rc.Sys.Binding.Fields() {
		if !model.IsCounter(rc.Pact, f) {
			continue
		}
		local := rc.Locals(f)[0]
		total, written := w.Fields[local]
		observed := rc.Rec.Fields[local]
		switch {
		case !written:
		case slices.Contains(rc.Sys.Capabilities.Deltas, local):
			SetInMap(&w.Deltas, local, connectors.DeltaBetween(literal.Plain(observed), total))
			delete(w.Fields, local)
		default:
			replaces = replaces || !rc.HasHistory([]string{local})
		}
	}
	return replaces
}

// SeparateDeltas applies to a system that takes counters as idempotent deltas: it applies a delta once, however often the same
// write is sent. If the update (the intent in) has other fields too, SeparateDeltas removes these counters from it, because only
// an update without other content can safely be sent again. The counters follow in the next update. The result is true if the
// update consists only of such counters.
func SeparateDeltas(rc *Context, in *Intent) bool {
	caps := &rc.Sys.Capabilities
	if !caps.IdempotentDeltas {
		return false
	}
	others := in.Fields.Clone()
	others.DeleteFunc(func(f crdt.Field, _ FieldWrite) bool {
		return model.IsCounter(rc.Pact, f) && slices.Contains(caps.Deltas, rc.Locals(f)[0])
	})
	if others.Len() > 0 {
		in.Fields = others
	}
	return others.Len() == 0
}

// withoutRefs returns b without the wrapper that translates references. It returns b itself if b has no such wrapper.
func withoutRefs(b model.Binding) model.Binding {
	switch b := b.(type) {
	case *refBinding:
		return b.Binding
	case *expandedBinding:
		if wrapper, ok := b.Binding.(*refBinding); ok {
			unwrapped := *b
			unwrapped.Binding, unwrapped.plain.Sys.Binding = wrapper.Binding, wrapper.Binding
			return &unwrapped
		}
	}
	return b
}
