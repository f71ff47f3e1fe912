package binding

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Rule maps one pact field to one or more local fields, by a table, by read and write expressions,
// or by direct conversion. It must not be modified after its first use.
type Rule struct {
	Field          *pact.Field
	Checker        pact.Checker
	Path           string // of the rule in the binding file
	Locals         []string
	Direction      Direction
	KeepUnmapped   bool          // an unmapped value opens a quiet hold
	ClearUnmapped  bool          // an unmapped value is treated as empty
	Default        value.Value   // the pact value of empty local fields
	Format         markup.Format // of the local text; "" means no conversion
	FormatOverride markup.Format // the binding's format key, or ""
	limit          limit         // of the local field
	localKind      connectors.FieldKind
	Zone           *time.Location
	People         *People // nil if every person has one address
	Table          *Table
	ExplicitTable  bool            // Table is written in the file
	Except         map[string]bool // set elements that do not sync
	Read           *Program
	Write          *Program
	With           map[string]map[string]value.Value // extra writes, by pact value
	ViaTransition  bool                              // via: transition
	Workflow       connectors.Workflow               // the binding's workflow key
	Debounce       time.Duration
	files          markup.Attachments // of one record; see ForAttachments
}

func (r *Rule) blame(p *Problem) *Problem {
	if p == nil {
		return nil
	}
	out := *p
	out.Field = r.Field.Name
	if out.Local == "" && len(r.Locals) == 1 {
		out.Local = r.Locals[0]
	}
	return &out
}

func (r *Rule) Get(local map[string]value.Value) (value.Value, *Problem) {
	current := make([]value.Value, 0, 4)
	for _, name := range r.Locals {
		v, ok := local[name]
		if !ok {
			return value.Null(), &Problem{
				Code: CodeNotReturned, Local: name, Keep: true,
				Message: fmt.Sprintf("the system did not show %q", name),
			}
		}
		current = append(current, v)
	}
	if r.Field.Type.IsSet() {
		return r.getSet(current[0])
	}
	v, p := r.Decode(current)
	if p != nil {
		return value.Null(), p
	}
	if err := r.Checker.Check(v); err != nil {
		return value.Null(), &Problem{Code: CodeInvalid, Message: err.Error()}
	}
	return v, nil
}

// Decode converts one value per local field to the pact's value, without validating it.
func (r *Rule) Decode(current []value.Value) (value.Value, *Problem) {
	for i := range current {
		r, current[i] = r.forValue(current[i])
	}
	switch {
	case r.Table != nil:
		if v, ok := r.Table.Read(current); ok {
			return v, nil
		}
		if allNull(current) {
			return r.Default, nil
		}
		return value.Null(), r.unmapped("no row of the table reads " + Labels(current))
	case allNull(current) && !r.Default.IsNull():
		return r.Default, nil
	case r.People != nil && current[0].Kind() == value.KindText:
		if v, ok := r.People.read(current[0].AsText()); ok {
			return v, nil
		}
	case r.Read != nil:
		v, p := r.Read.EvalExact(r.readInput(current))
		if p != nil {
			return value.Null(), p
		}
		return Coerce(r.Field.Type, v)
	}
	v, p := Coerce(r.Field.Type, r.dateOf(current[0]))
	if p != nil && p.Code == CodeUnmapped {
		return v, r.unmapped(p.Message)
	}
	if p != nil {
		return v, p
	}
	return r.fromMarkup(v)
}

// unmapped returns the problem for a value without a mapping, or nil if such values are treated as
// empty.
func (r *Rule) unmapped(message string) *Problem {
	if r.ClearUnmapped {
		return nil
	}
	p := &Problem{Code: CodeUnmapped, Message: message, Keep: r.KeepUnmapped}
	if r.KeepUnmapped && r.Field.Type == pact.TypePerson {
		// Keeping the previous person elsewhere would assign the record to the wrong one.
		p.Keep, p.Clear = !r.Field.Required, !r.Field.Required
	}
	if !r.KeepUnmapped {
		p.Suggestion = "add a row, or state unmapped: keep"
	}
	return p
}

// readInput returns `it` for a read expression: {value: v} for one local field, or each field under
// its name. Empty fields are omitted.
func (r *Rule) readInput(current []value.Value) value.Value {
	m := make(map[string]value.Value, len(current))
	for i, v := range current {
		name := "value"
		if len(current) > 1 {
			name = r.Locals[i]
		}
		if v = Canonical(v); !v.IsNull() {
			m[name] = v
		}
	}
	return value.Map(m)
}

// Put returns the local values to write for the pact's value v. local holds the current values, or
// is nil before a create. The result has only the fields that differ, and no empty ones for a
// create. It is empty if local already reads as v.
func (r *Rule) Put(v value.Value, local map[string]value.Value) (map[string]value.Value, *Problem) {
	if r.Field.Type.IsSet() {
		return r.putSet(v, local)
	}
	v = r.canonicalMarkdown(Canonical(v))
	if err := r.Checker.Check(v); err != nil {
		return nil, &Problem{Code: CodeInvalid, Message: err.Error()}
	}
	if current, p := r.Get(local); p == nil && current.Equal(v) {
		return map[string]value.Value{}, nil
	}
	out, p := r.Encode(v)
	if p != nil && p.Clear {
		out, p = make([]value.Value, len(r.Locals)), nil
	}
	if p == nil {
		p = r.toMarkup(out, local)
	}
	if p != nil {
		return nil, p
	}
	writes := make(map[string]value.Value, len(out))
	for i, name := range r.Locals {
		if local == nil && out[i].IsNull() {
			continue // a create has nothing to clear
		}
		if current, ok := local[name]; !ok || !SameLocal(current, out[i]) {
			writes[name] = out[i]
		}
	}
	if len(writes) > 0 && v.Kind() == value.KindText {
		for name, extra := range r.With[v.AsText()] {
			if current, ok := local[name]; !ok || !SameLocal(current, extra) {
				writes[name] = extra
			}
		}
	}
	return writes, nil
}

// Encode converts a pact value to one value per local field. Null clears the fields unless the
// table has a row for it. If a row reads empty fields as a value, null reads back as that value,
// like a write-only row; the core's shadow keeps that from being sent as an edit.
func (r *Rule) Encode(v value.Value) ([]value.Value, *Problem) {
	switch {
	case r.Table != nil:
		if out, ok := r.Table.Write(v); ok {
			return out, nil
		}
		if v.IsNull() {
			break
		}
		if p := r.unmapped(fmt.Sprintf("no row of the table writes %s", Labels([]value.Value{v}))); p != nil {
			return nil, p
		}
	case v.IsNull(): // expressions never see null
	case r.People != nil:
		return r.encodePerson(v)
	case r.Write != nil:
		return r.evalWrite(v)
	default:
		return []value.Value{r.timeOf(v)}, nil
	}
	return make([]value.Value, len(r.Locals)), nil
}

// encodePerson returns the local name of a person. A person without a row keeps the address, unless
// the table gives that address to another person.
func (r *Rule) encodePerson(v value.Value) ([]value.Value, *Problem) {
	if name, ok := r.People.write(v); ok {
		return []value.Value{name}, nil
	}
	if other, ok := r.People.read(v.AsText()); ok && !other.Equal(v) {
		return make([]value.Value, 1), r.unmapped("the table of people gives this person's address to somebody else")
	}
	return []value.Value{v}, nil
}

func (r *Rule) evalWrite(v value.Value) ([]value.Value, *Problem) {
	out, p := r.Write.EvalExact(v)
	if p != nil {
		return nil, p
	}
	if len(r.Locals) == 1 {
		return []value.Value{out}, nil
	}
	if out.Kind() != value.KindList || out.Len() != len(r.Locals) {
		return nil, &Problem{
			Code:    CodeExpression,
			Message: fmt.Sprintf("write: gives %s, want a list of %d", out.Kind(), len(r.Locals)),
		}
	}
	list := make([]value.Value, out.Len())
	for i := range list {
		list[i] = out.At(i)
	}
	return list, nil
}

func allNull(vs []value.Value) bool {
	return !slices.ContainsFunc(vs, func(v value.Value) bool { return !Canonical(v).IsNull() })
}

// Labels formats values for a message, and truncates long ones.
func Labels(vs []value.Value) string {
	const bytesMax = 80
	parts := make([]string, len(vs))
	for i, v := range vs {
		if parts[i] = v.String(); len(parts[i]) > bytesMax {
			parts[i] = strings.ToValidUTF8(parts[i][:bytesMax], "") + "..."
		}
	}
	return strings.Join(parts, ", ")
}
