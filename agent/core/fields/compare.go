package fields

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
	"github.com/entente-sync/entente/proto/pact"
)

// MapsTo reports whether local values of f convert to the value of r, or stand for it.
func MapsTo(t *txn.Txn, rc *record.Context, f crdt.Field, local model.Tuple, r *crdt.Register) bool {
	wanted, ok := txn.ReadableValue(t, rc.Pact, r)
	if !ok {
		return false
	}
	val, problem := rc.Sys.Binding.Get(f, local)
	return problem == nil && (wanted.Equal(record.WithUnmappedParts(t, rc, f, val, r)) || standsFor(t, rc, f, local, wanted))
}

// convertsTo reports whether local values of f convert to val.
func convertsTo(rc *record.Context, f crdt.Field, local model.Tuple, val value.Value) bool {
	converted, problem := rc.Sys.Binding.Get(f, local)
	return problem == nil && converted.Equal(val)
}

// meaningsOf returns [model.EnumBinding.Meanings] for local values of f.
func meaningsOf(t *txn.Txn, rc *record.Context, f crdt.Field, local model.Tuple) []value.Value {
	if b, ok := t.Config.Systems[rc.System].Binding.(model.EnumBinding); ok {
		return b.Meanings(f, local)
	}
	return nil
}

// standsFor reports whether val is among the values of an enum that local values of f stand for.
func standsFor(t *txn.Txn, rc *record.Context, f crdt.Field, local model.Tuple, val value.Value) bool {
	return slices.ContainsFunc(meaningsOf(t, rc, f, local), val.Equal)
}

// keepsMeaning reports whether after, which converts to val, stands for every value that before does.
func keepsMeaning(t *txn.Txn, rc *record.Context, f crdt.Field, before, after model.Tuple, val value.Value) bool {
	old := meaningsOf(t, rc, f, before)
	if len(old) == 0 {
		return convertsTo(rc, f, before, val)
	}
	return !slices.ContainsFunc(old, func(v value.Value) bool { return !v.Equal(val) && !standsFor(t, rc, f, after, v) })
}

// hasValue reports whether the register r has the value val.
func hasValue(t *txn.Txn, rc *record.Context, r *crdt.Register, val value.Value) bool {
	wanted, ok := txn.ReadableValue(t, rc.Pact, r)
	return ok && wanted.Equal(val)
}

// isFreeText reports whether f is a text or rich text that is not exact.
func isFreeText(rc *record.Context, f crdt.Field) bool {
	field, ok := rc.Pact.Field(f)
	return ok && !field.Exact && (field.Type == pact.TypeText || field.Type == pact.TypeRichText)
}

// isExact reports whether f is an exact field.
func isExact(rc *record.Context, f crdt.Field) bool {
	field, ok := rc.Pact.Field(f)
	return ok && field.Exact
}

// hasParts reports whether f is an address or a list of items.
func hasParts(rc *record.Context, f crdt.Field) bool {
	field, ok := rc.Pact.Field(f)
	return ok && field.Type.HasParts()
}

// Equivalent reports whether two local values of f differ at most by a system's normalization.
func Equivalent(rc *record.Context, f crdt.Field, a, b model.Tuple) bool {
	return model.EqualNormalized(a, b, slices.Collect(maps.Keys(a))) || sameConverted(rc, f, a, b)
}

// differsOnlyInForm reports whether two local values of f differ at most in case, spacing or markup.
func differsOnlyInForm(rc *record.Context, f crdt.Field, a, b model.Tuple) bool {
	return model.EqualNormalized(a, b, rc.Sys.Binding.Locals(f)) || sameConverted(rc, f, a, b)
}

// sameConverted reports whether both local values convert to the same pact value, if f has a type
// that systems parse and return in their own encoding: rich text, a structured value, or the value of an
// SQL column.
func sameConverted(rc *record.Context, f crdt.Field, a, b model.Tuple) bool {
	field, ok := rc.Pact.Field(f)
	if !ok || field.Type != pact.TypeRichText && field.Type != pact.TypeMoney && !field.Type.HasParts() && !field.Exact && !hasSQLForm(a) && !hasSQLForm(b) {
		return false
	}
	first, problem := rc.Sys.Binding.Get(f, a)
	return problem == nil && convertsTo(rc, f, b, first) || sameDocuments(a, b)
}

// hasSQLForm reports whether local values have a form that only a database returns.
func hasSQLForm(local model.Tuple) bool {
	for _, v := range local {
		if literal.Contains(v) || v.Kind() == value.KindText && v.AsText() == "" {
			return true
		}
	}
	return false
}

// sameDocuments reports whether local values are the same JSON documents, which a database may reformat.
func sameDocuments(a, b model.Tuple) bool {
	return len(a) > 0 && maps.EqualFunc(a, b, literal.SameJSON)
}

// valueIgnored reports whether the system stored a different value from the written one, not just a
// normalized form. For example, some systems give every new record the initial status and accept
// another one only in an update.
func valueIgnored(rc *record.Context, f crdt.Field, observed, want model.Tuple) bool {
	if _, ok := rc.Pact.FieldForRegister(f); !ok || isFreeText(rc, f) || sameDocuments(observed, want) {
		return false
	}
	wanted, problem := rc.Sys.Binding.Get(f, want)
	if problem != nil {
		return false
	}
	val, problem := rc.Sys.Binding.Get(f, observed)
	if problem == nil && hasParts(rc, f) {
		return val.IsNull() && !wanted.IsNull() // systems normalize parts, and fill in defaults
	}
	return problem != nil && !problem.Keep || problem == nil && !val.Equal(wanted)
}
