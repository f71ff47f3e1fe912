package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// foreignFields returns the fields and set elements whose local values came from a sync that does not pass them on to
// this one. A consent is never one of them, because an unsubscribe must reach every system.
func foreignFields(rc *Context) (foreign []crdt.Field) {
	if len(rc.Origin.Values)+len(rc.Origin.Entries) == 0 || rc.Rec == nil {
		return nil
	}
	for _, f := range rc.Sys.Binding.Fields() {
		if rc.PactField(f).Type == pact.TypeConsent {
			continue
		}
		readsEntries := slices.ContainsFunc(rc.Locals(f), func(name string) bool { return slices.Contains(rc.Origin.Entries, name) })
		if readsEntries || slices.ContainsFunc(rc.Origin.Values, func(written model.Tuple) bool { return hasWritten(rc, f, written) }) {
			foreign = append(foreign, f)
		}
	}
	return foreign
}

// hasWritten reports whether a local value of f is one of written. Each pact has its own names for the elements of a
// set, so those are compared by their items.
func hasWritten(rc *Context, f crdt.Field, written model.Tuple) bool {
	if _, isElement := f.ElementOf(); !isElement {
		return slices.ContainsFunc(rc.Locals(f), func(name string) bool {
			v, ok := written.Lookup(name)
			return ok && model.NormalizeText(v).Equal(model.NormalizeText(rc.Rec.Fields[name]))
		})
	}
	_, items := DecodeElementValue(rc.Rec.Fields[string(f)])
	for name, v := range written.All() {
		if _, isElement := crdt.Field(name).ElementOf(); isElement {
			if _, theirs := DecodeElementValue(v); slices.ContainsFunc(theirs, func(item string) bool { return slices.Contains(items, item) }) {
				return true
			}
		}
	}
	return false
}
