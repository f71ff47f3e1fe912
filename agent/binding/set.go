package binding

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// set reads what only a set has: except, the elements that stay at home in both
// directions, and a table of those that have another name here. All others have one
// name everywhere.
func (l *loader) set(n yamlfile.Node, r *rule, in *fieldFile) bool {
	r.except = map[string]bool{}
	for _, item := range in.Except.Items() {
		text, ok := item.Text()
		if !ok || strings.TrimSpace(text) == "" {
			item.Fail("binding.except", "", "is no element")
			continue
		}
		r.except[strings.TrimSpace(text)] = true
	}
	if in.Except.Shape() != yamlfile.Absent {
		in.Except.Want(yamlfile.List)
	}
	if len(r.locals) > 1 || in.Unmapped != "" || in.Default.Shape() != yamlfile.Absent || expressed(in) {
		n.Fail("binding.set", "keep field, direction, except and map", "a set is one local field, whose elements are mapped one by one")
		return false
	}
	return true
}

func expressed(in *fieldFile) bool {
	return in.Read.Shape() != yamlfile.Absent || in.Write.Shape() != yamlfile.Absent
}

// element reads one local element as the pact has it; ok is false for one that
// stays at home.
func (r *rule) element(local string) (text string, ok bool) {
	local = strings.TrimSpace(canonical(value.Text(local)).AsText())
	if r.except[local] {
		return "", false
	}
	if r.table != nil {
		if v, ok := r.table.read([]value.Value{value.Text(local)}); ok {
			return v.AsText(), true
		}
	}
	return local, local != ""
}

// form is how an element of the pact is written here; ok is false for one that
// only this side may have.
func (r *rule) form(text string) (local string, ok bool) {
	if r.table != nil {
		if out, ok := r.table.write(value.Text(text)); ok {
			return out[0].AsText(), true
		}
	}
	return text, !r.except[text]
}

// getSet reads the elements that travel, in order and each once.
func (r *rule) getSet(shown value.Value) (value.Value, *Problem) {
	if shown.Kind() != value.KindList && !shown.IsNull() {
		return value.Null(), &Problem{Code: CodeType, Message: shown.Kind().String() + " cannot be read as a set"}
	}
	var out []string
	for _, local := range texts(shown) {
		text, travels := r.element(local)
		if !travels {
			continue
		}
		if err := r.check.Check(value.Text(text)); err != nil {
			return value.Null(), &Problem{Code: CodeInvalid, Message: err.Error()}
		}
		out = append(out, text)
	}
	return setOf(out), nil
}

// putSet keeps what stays at home and what reads as an element of v already, and
// adds the rest.
func (r *rule) putSet(v value.Value, local map[string]value.Value) (map[string]value.Value, *Problem) {
	if err := allowed(r.check, r.field, v); err != nil {
		return nil, &Problem{Code: CodeInvalid, Message: err.Error()}
	}
	want, shown := texts(v), texts(local[r.locals[0]])
	var next []string
	has := map[string]bool{}
	for _, element := range shown {
		if text, travels := r.element(element); !travels || slices.Contains(want, text) {
			next, has[text] = append(next, element), true
		}
	}
	changed := len(next) < len(shown)
	for _, text := range want {
		if form, here := r.form(text); here && !has[text] && !slices.Contains(next, form) {
			next, changed = append(next, form), true
		}
	}
	if !changed {
		return map[string]value.Value{}, nil
	}
	return map[string]value.Value{r.locals[0]: setOf(next)}, nil
}

// allowed checks a value of f, element by element where f is a set.
func allowed(c pact.Checker, f *pact.Field, v value.Value) error {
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

// texts returns the texts of a list.
func texts(v value.Value) []string {
	var out []string
	for i := range v.Len() {
		if v.Kind() == value.KindList && v.At(i).Kind() == value.KindText {
			out = append(out, v.At(i).AsText())
		}
	}
	return out
}

// setOf is a set as a value: in order, each element once.
func setOf(all []string) value.Value {
	all = slices.Clone(all)
	slices.Sort(all)
	var out []value.Value
	for _, text := range slices.Compact(all) {
		out = append(out, value.Text(text))
	}
	return value.List(out...)
}
