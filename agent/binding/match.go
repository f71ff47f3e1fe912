package binding

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/binding/expr"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file evaluates the key `match`, which selects the local records that a binding shares. InScope decides for a whole
// record. Excludes decides from a few fields, such as a listing returns, so that the agent can skip a record without reading it.

// InScope reports whether a local record satisfies the match expression. If the binding has no match, every record is in scope.
// After [Binding.ForSystem], the expression sees rich text without its markup. The result is false if there is a problem. The
// problem's message has no field values.
func (b *Binding) InScope(local map[string]value.Value) (bool, *model.Problem) {
	if b.match == nil {
		return true, nil
	}
	matches, problem := b.view.evaluate(b.match, matchInput(b, local))
	if matches {
		problem = checkExclusions(b.exclusions, local)
	}
	return matches && problem == nil, problem
}

// MatchFields returns the local fields that [Binding.Excludes] needs. It returns nil if Excludes can never exclude a record:
// there is no match, or the match reads the whole record, its number or its URL.
func MatchFields(b *Binding) []string {
	if b.match == nil || b.match.Reads("") || b.match.Reads(localNumber) || b.match.Reads(localURL) {
		return nil
	}
	return slices.DeleteFunc(append([]string{}, b.match.Names()...), isPseudoField)
}

// Excludes reports whether the values in local are enough to tell that a record is out of scope, whether or not the record is
// restricted. It returns false if local lacks a field of the match, or if the match fails.
func (b *Binding) Excludes(local map[string]value.Value) bool {
	names := MatchFields(b)
	if names == nil {
		return false
	}
	input := make(map[string]value.Value, len(names)+1)
	for _, name := range names {
		v, known := local[name]
		if !known {
			return false
		}
		input[name] = v
	}
	isFalse := func(restricted bool) bool {
		input[localRestricted] = value.Bool(restricted)
		matches, problem := b.InScope(input)
		return !matches && problem == nil
	}
	return isFalse(false) && (!b.match.Reads(localRestricted) || isFalse(true))
}

// filterView prepares local records for conditions, which see texts without markup. Its maps are keyed by local field.
type filterView struct {
	schema  map[string]connectors.FieldSchema // nil before ForSystem
	formats map[string]markup.Format          // from the format keys of rules
}

func newFilterView(b *Binding) filterView {
	view := filterView{formats: map[string]markup.Format{}}
	for _, name := range b.names {
		if r := b.fields[name]; r.FormatOverride != "" {
			view.formats[r.Locals[0]] = r.FormatOverride
		}
	}
	return view
}

// evaluate evaluates a condition on a local record. The input has only the fields that the condition reads, so that a long or
// malformed text in another field does not make it fail.
//
// If the condition reads a field that local lacks, the result is a problem, because the field may be misspelled or hidden from
// the account. Lists are an exception, because some APIs omit an empty list. A condition that is false for an empty list is also
// false for a missing list.
func (view filterView) evaluate(condition *expr.Program, local map[string]value.Value) (bool, *model.Problem) {
	input, unreadable := map[string]value.Value{}, map[string]*model.Problem{}
	for name, v := range local {
		if !condition.Reads(name) {
			continue
		}
		if visible, p := view.visibleValue(name, v); p != nil {
			unreadable[name] = p
		} else {
			input[name] = visible
		}
	}
	if len(unreadable) > 0 {
		name := lists.SortedKeys(unreadable)[0]
		p := unreadable[name]
		p.Message = fmt.Sprintf("field %q: %s", name, p.Message)
		return false, p
	}
	missing, assumed := "", maps.Clone(input)
	for _, name := range condition.Names() {
		if _, given := input[name]; given {
			continue
		}
		switch missing = name; view.schema[name].Kind {
		case connectors.FieldSet, connectors.FieldList, connectors.FieldRefs, connectors.FieldItems:
			assumed[name] = value.Null()
		default:
		}
	}
	matches, p := condition.EvalPartial(value.Map(input), value.Map(assumed))
	if p != nil && missing != "" {
		p.Message += fmt.Sprintf("; the system returned no field %q", missing)
	}
	return matches, p
}

// visibleValue returns a local value as conditions see it: without markup, and null if it is empty.
func (view filterView) visibleValue(name string, v value.Value) (value.Value, *model.Problem) {
	v = literal.Plain(v)
	text, own, formatted := connectors.SplitFormatted(v)
	if formatted {
		v = value.Text(text)
	}
	if format := cmp.Or(view.formats[name], markup.Format(own), markup.Format(view.schema[name].Format)); format != "" && v.Kind() == value.KindText {
		visible, p := mapping.VisibleText(format, v.AsText())
		if p != nil {
			return value.Null(), p
		}
		v = value.Text(visible)
	}
	isEmptyText := v.Kind() == value.KindText && v.AsText() == ""
	isEmptyList := v.Kind() == value.KindList && v.Len() == 0
	if isEmptyText || isEmptyList {
		return value.Null(), nil
	}
	return v, nil
}

// CompleteExample returns a copy of a handwritten record, such as a test case has. It adds an empty value for each field that
// the match reads and that the record omits.
func (b Checks) CompleteExample(local map[string]value.Value) map[string]value.Value {
	out := map[string]value.Value{}
	if b.match != nil {
		for _, name := range b.match.Names() {
			if !isPseudoField(name) {
				out[name] = value.Null()
			}
		}
	}
	maps.Copy(out, local)
	return out
}

// Warnings returns the warnings that [LoadFrom] returned with the binding.
func (b Checks) Warnings() []Finding { return slices.Clone(b.warnings) }

// checkEmptyFields warns of a match that fails on an empty field.
func (l *loader) checkEmptyFields() {
	if l.b.match == nil {
		return
	}
	for _, name := range slices.DeleteFunc(l.b.match.FailsIfEmpty(), isPseudoField) {
		l.doc.Warn("binding.expression", "/match", fmt.Sprintf("test it first, as in it.%s != null && ...; compare a boolean with == true", name),
			"the condition for sharing fails if %s is empty; such a record waits in the inbox and does not sync", name)
	}
}
