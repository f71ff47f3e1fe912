package mapping

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file converts sets, such as the labels of a ticket, element by element. An element without a row in the rule's table maps
// to itself. Some elements do not sync at all (see Rule.Except and Rule.Reserved), and a write leaves them in place.

// decodeElement converts a local element to the pact's element. ok is false if the element does not sync.
func (r *Rule) decodeElement(local string) (text string, ok bool) {
	local = strings.TrimSpace(Canonical(value.Text(local)).AsText())
	if r.Except[local] || r.isReserved(local) {
		return "", false
	}
	if r.Table != nil {
		if v, ok := r.Table.Read([]value.Value{value.Text(local)}); ok {
			return v.AsText(), true
		}
	}
	return local, local != ""
}

// encodeElement converts a pact element to a local element. Unless the table has a row for the element, it is adapted to the
// system's syntax and length limit, so that "needs review" may become "needs_review". ok is false if the element does not sync.
func (r *Rule) encodeElement(text string) (local string, ok bool) {
	if r.Table != nil {
		if out, ok := r.Table.Write(value.Text(text)); ok {
			return out[0].AsText(), !r.isReserved(out[0].AsText())
		}
	}
	if local = adapt(r.syntax, text); !r.limit.allows(local) {
		local = strings.TrimSpace(r.limit.cut(local))
	}
	return local, !r.Except[text] && !r.Except[local] && !r.isReserved(text) && !r.isReserved(local)
}

func (r *Rule) isReserved(local string) bool { return r.Reserved != nil && r.Reserved(local) }

// getSet returns the elements that sync, sorted and without duplicates.
func (r *Rule) getSet(current value.Value) (value.Value, *model.Problem) {
	if current = literal.Plain(current); current.Kind() != value.KindList && !current.IsNull() {
		return value.Null(), &model.Problem{Code: CodeType, Message: "cannot convert " + current.Kind().String() + " to a set"}
	}
	var out []string
	for _, local := range Texts(current) {
		text, synced := r.decodeElement(local)
		if !synced {
			continue
		}
		if err := r.Checker.Check(value.Text(text)); err != nil {
			return value.Null(), invalidValue(err)
		}
		out = append(out, text)
	}
	return SetOf(out), nil
}

// putSet is Put for a set. It keeps the local elements that do not sync or that represent an element of v. It removes the other
// local elements, and adds the elements of v that are missing.
func (r *Rule) putSet(v value.Value, local map[string]value.Value) (model.Tuple, *model.Problem) {
	if err := CheckValue(r.Checker, r.Field, v); err != nil {
		return nil, invalidValue(err)
	}
	want, current := Texts(v), Texts(local[r.Locals[0]])
	var next []string
	has, forms := map[string]bool{}, map[string]bool{}
	for _, text := range want {
		form, _ := r.encodeElement(text)
		forms[form] = true
	}
	for _, element := range current {
		if text, synced := r.decodeElement(element); !synced || forms[element] || slices.Contains(want, text) {
			next, has[text] = append(next, element), true
		}
	}
	changed := len(next) < len(current)
	for _, text := range want {
		if form, synced := r.encodeElement(text); synced && !has[text] && !slices.Contains(next, form) {
			next, changed = append(next, form), true
		}
	}
	if !changed {
		return model.Tuple{}, nil
	}
	return model.Tuple{{Name: r.Locals[0], Value: SetOf(next)}}, nil
}

// CheckValue validates a value of f. It validates each element of a set.
func CheckValue(c pact.Checker, f *pact.Field, v value.Value) error {
	if !f.Type.IsSet() {
		return c.Check(v)
	}
	for i := range v.Len() {
		if err := c.Check(v.At(i)); err != nil {
			return err
		}
	}
	return nil
}

// Texts returns the text elements of a list.
func Texts(v value.Value) []string {
	var out []string
	for i := range v.Len() {
		if v.Kind() == value.KindList && v.At(i).Kind() == value.KindText {
			out = append(out, v.At(i).AsText())
		}
	}
	return out
}

// SetOf returns a list value with the texts sorted and without duplicates.
func SetOf(all []string) value.Value {
	all = slices.Clone(all)
	slices.Sort(all)
	return value.List(lists.Map(slices.Compact(all), value.Text)...)
}
