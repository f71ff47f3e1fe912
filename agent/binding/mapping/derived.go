package mapping

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/expr"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles one-way rules, whose expressions may read more than the field's own value.
//
// A derived rule only receives. Its write expression computes the local value, and may also read other fields of the shared
// record and of the records that it refers to, as in linked.company.name. Derive evaluates it.
//
// A rule that only sends is the mirror image. Its read expression may also read other local fields, and the record's worklogs
// and comments. evalRead evaluates it.

// IsEntriesField reports whether name is one of the pseudo-fields that hold a record's worklogs or comments for expressions. See
// model.EntriesField.
func IsEntriesField(name string) bool { return name == "$"+expr.Worklogs || name == "$"+expr.Comments }

// The limits of the variable expr.Comments, which keep it below expr.MaxBytes.
const (
	maxInputComments     = 20
	maxInputCommentBytes = 2000
)

// EntriesInput returns the value of the variable expr.Worklogs or expr.Comments, depending on the collection of r. For comments,
// it has only the beginnings of the last comments.
//
// It includes only the entries that r sends. It omits the entries of the agent's own account. It also omits the entries that
// came from a merged ticket, which may belong to another customer.
func EntriesInput(r CollectionRule, entries []connectors.Entry) value.Value {
	var all []value.Value
	for _, e := range slices.Backward(entries) {
		if sends, _ := r.Sends(e); !sends || e.Author.Self || e.MergedFrom != "" {
			continue
		}
		members := map[string]value.Value{"author": value.Text(e.Author.Name), "time": value.Time(e.At)}
		if r.Local == connectors.Worklogs {
			members["seconds"] = value.Int(e.Seconds)
		} else {
			// The error is ignored, because Sends has already converted this body.
			text, _ := VisibleText(r.formatOf(e.Format), e.Body)
			members["body"] = value.Text(strings.ToValidUTF8(text[:min(len(text), maxInputCommentBytes)], ""))
		}
		if all = append(all, value.Map(members)); r.Local == connectors.Comments && len(all) == maxInputComments {
			break
		}
	}
	slices.Reverse(all)
	return value.List(all...)
}

// IsDerived reports whether r has a write expression but no read expression. See model.Deriver.
func IsDerived(r *Rule) bool { return r.Write != nil && r.Read == nil }

// Variables returns the variables for an expression on the shared record.
func Variables(needs model.Needs, in model.Inputs) expr.Variables {
	return expr.Variables{expr.Record: MapOf(needs.Record, in.Record), expr.Linked: MapOf(needs.Refs, in.Linked)}
}

// MapOf returns a map value with an entry for each of names. A name that values lacks is null.
func MapOf(names []crdt.Field, values map[crdt.Field]value.Value) value.Value {
	m := make(map[string]value.Value, len(names))
	for _, name := range names {
		m[string(name)] = Canonical(values[name])
	}
	return value.Map(m)
}

// Derive is Put for a derived rule: it returns the local values to write for the pact's value v. in has the other shared values
// that the expression reads. local holds the current values, or is nil before a create.
//
// The rule may have a table besides its expression. An empty result of the expression then leaves the field alone. A result that
// is a value of the pact, such as "done", is translated by the table. Any other result is written as it is.
func Derive(r *Rule, v value.Value, in model.Inputs, local map[string]value.Value) (model.Tuple, *model.Problem) {
	if isRefused(r, local) {
		return model.Tuple{}, nil
	}
	out, p := make([]value.Value, len(r.Locals)), in.Problem
	if v = Canonical(v); p == nil && (!v.IsNull() || len(r.Needs.Record)+len(r.Needs.Refs) > 0) {
		out, p = r.evalWrite(r.Write.With(Variables(r.Needs, in)), r.Field.General(v))
	}
	if p != nil {
		return nil, p
	}
	for i := range out {
		out[i] = r.renames.Value(asStored(r, out[i]))
	}
	if r.Table != nil {
		if out[0].IsNull() {
			return model.Tuple{}, nil
		}
		// The expression sees only the general value, such as "done" for "done/redmine/Rejected". If it returns that value
		// unchanged, the table's row for the specific value applies.
		if out[0].Equal(r.Field.General(v)) {
			out[0] = r.Known(v)
		}
		if _, listed := r.Table.Write(out[0]); listed || slices.Contains(r.Field.Choices(), out[0].AsText()) {
			plain := *r
			plain.Write = nil
			return plain.Put(out[0], local)
		}
	}
	if p := r.toMarkup(out, nil); p != nil {
		return nil, p
	}
	if current, complete := model.TupleOf(local, r.Locals); complete && r.Table == nil && len(out) == 1 {
		stored, unreadable := r.Get(current)
		if written, _ := decodeDerived(r, out); unreadable == nil && stored.Equal(written) {
			return model.Tuple{}, nil
		}
	}
	return changes(r, v, out, local), nil
}

// asStored converts a result of the write expression to the form in which the system will return it.
func asStored(r *Rule, v value.Value) value.Value {
	switch v = Canonical(v); {
	case v.Kind() == value.KindList && r.localKind == connectors.FieldSet:
		return connectors.SetOf(Texts(v))
	case r.localKind == connectors.FieldDate:
		if day, p := Coerce(pact.TypeDate, v); p == nil {
			return day
		}
	}
	return v
}

// decodeDerived is Get for a derived rule without a table. The expression cannot be reversed, so the result is not the pact's
// value. It is the local value in a normalized form, which can be compared with other results of decodeDerived.
func decodeDerived(r *Rule, current []value.Value) (value.Value, *model.Problem) {
	if len(current) > 1 {
		return value.List(current...), nil
	}
	r, v := r.forValue(current[0])
	if n, ok := asInt(Canonical(v)); ok {
		return n, nil
	}
	return r.fromMarkup(Canonical(v))
}

// ForInputs returns a copy of r whose variable expr.Record has the visible text of the system's rich text fields.
func ForInputs(r *Rule, schema connectors.Schema) *Rule {
	out := *r
	out.formats = map[string]markup.Format{}
	for _, name := range r.Inputs {
		f, _ := schema.Field(name)
		out.formats[name] = markup.Format(f.Format)
	}
	return &out
}

// evalRead evaluates the rule's read expression. current has one value for each of r.Locals.
func evalRead(r *Rule, current []value.Value) (value.Value, *model.Problem) {
	if len(r.Inputs) == 0 {
		return r.Read.EvalExact(r.readInput(current))
	}
	record, variables := map[string]value.Value{}, expr.Variables{expr.Worklogs: value.List(), expr.Comments: value.List()}
	for _, name := range r.Inputs {
		v := Canonical(current[slices.Index(r.Locals, name)])
		if format := r.formats[name]; format != "" && v.Kind() == value.KindText {
			text, p := VisibleText(format, v.AsText())
			if p != nil {
				return value.Null(), p
			}
			v = Canonical(value.Text(text))
		}
		if !IsEntriesField(name) {
			record[name] = v
		} else if !v.IsNull() {
			variables[name[1:]] = v
		}
	}
	variables[expr.Record] = value.Map(record)
	return r.Read.With(variables).EvalExact(r.readInput(current[:len(current)-r.Added]))
}
