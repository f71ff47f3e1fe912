// Package mapping converts values between a system's local fields and a pact's fields.
//
// A [Rule] maps one field, such as a ticket's status. A [CollectionRule] maps one child collection, such as the comments.
// Package binding builds and validates both kinds of rule from a binding file. The conversions cover tables, expressions,
// people, sets, structured values, rich text formats and length limits. All conversions are pure functions.
//
// A value that cannot be converted results in a model.Problem. The problem quotes a field's value only if the value was looked
// up in a table.
//
// Within agent, it may import core/... and expr.
package mapping

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/entente-sync/entente/agent/binding/expr"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// This file converts the value of one field. Rule.Get converts local values to the pact's value, for sending. Rule.Put converts
// a received value to the local values to write. Both handle the common cases here, and call other files for sets, structured
// values, SQL columns and rich text.
//
// Most statuses and priorities are mapped by a table, which has two kinds of rows. A list gives the local values for one value
// of the pact, as in `done: [Closed, Rejected]`. A pair is an exception that connects one local value directly with one value of
// another system, such as Redmine's Rejected with Jira's Won't Do. The pact's value for a pair is a pact.OwnValue, such as
// "done/redmine/Rejected". Its general value is "done".

// Direction specifies in which direction a field syncs.
type Direction string

// The directions of a field.
const (
	Both    Direction = "both"
	Send    Direction = "send"    // only from the system to the pact
	Receive Direction = "receive" // only from the pact to the system
)

// The codes of a model.Problem. See also the codes of package expr.
const (
	CodeUnmapped    = "value.unmapped"     // no table row or person matches the value
	CodeType        = "value.type"         // the value has the wrong type
	CodeInvalid     = "value.invalid"      // the pact's field does not allow the value
	CodeNotReturned = "value.not_returned" // the system did not return the field
	CodeNoPath      = "value.no_path"      // no transitions lead to the status
	CodeCurrency    = "value.currency"     // the system cannot store the currency of an amount
	CodeTimeZone    = "value.time_zone"    // the day of a time is unknown without a time zone
	CodeTooComplex  = "value.too_complex"  // a text exceeds the limits of package markup
)

// Rule maps one pact field to one or more local fields, by a table, by read and write expressions,
// or by direct conversion. It must not be modified after its first use.
type Rule struct {
	// Field is the pact's definition of the field.
	Field *pact.Field
	// Checker validates a pact value against Field.
	Checker pact.Checker
	// Path is the rule's place in the binding file, such as "/fields/status".
	Path string
	// Locals lists the names of the local fields. Most rules have only one local field.
	Locals    []string
	Direction Direction
	// KeepUnmapped is true if a value without a mapping leaves the field unchanged, and opens at most a quiet hold.
	KeepUnmapped bool
	// ClearUnmapped is true if a value without a mapping is treated as empty.
	ClearUnmapped bool
	// ByCategory is true if a local value that Table lacks is read like the other values of its category. A new status In Review
	// is then read like In Progress.
	ByCategory bool
	// Default is the pact value to send if the local fields are empty.
	Default value.Value
	// Format is the markup of the local text, such as HTML. If it is "", the text is not converted.
	Format markup.Format
	// FormatOverride is the value of the rule's key `format`, or "". It takes precedence over the format that the connector
	// reports.
	FormatOverride markup.Format
	// Zone is the time zone for converting between the pact's date and a local field that stores a time.
	Zone *time.Location
	// ExplicitZone is true if the file names Zone. Otherwise the zone of the system takes precedence.
	ExplicitZone bool
	// WallZone is the parsed Field.Zone. It is nil unless the field has the times of an SQL column that stores no zone.
	WallZone *time.Location
	// People gives the local names of people. It is nil if every person has the same e-mail address here as in the pact.
	People *People
	// Fallback is the local user who stands in for a person whom the system does not know, or "".
	Fallback string
	// Table maps between pact values and local values. It is nil if the rule has no table.
	Table *Table
	// ExplicitTable is true if Table is written in the file. An enum without the key `map` gets a table that maps each value to
	// itself.
	ExplicitTable bool
	// IDs has the system's ID for each local name in Table. FindRenames uses the IDs to follow a status that has been renamed.
	IDs map[string]string
	// Reapply is true if a changed pair of values also applies to existing records, and not only from a record's next change.
	Reapply bool
	// Except has the elements of a set that do not sync in either direction.
	Except map[string]bool
	// Reserved reports whether a local element of a set, such as a label, selects records for another pact. A reserved element
	// does not sync. Reserved may be nil.
	Reserved func(element string) bool
	// Read is the expression that computes the pact value from the local values, or nil.
	Read *expr.Program
	// Write is the expression that computes the local values from the pact value, or nil. A rule that has Write but no Read is
	// called derived.
	Write *expr.Program
	// With has constants to write to other local fields, by pact value and then by local field. For example, writing the status
	// "done" may also fill an empty resolution with "Fixed".
	With map[string]map[string]value.Value
	// Matched lists the local fields that the binding's match reads. A constant of With overwrites these fields even if they are
	// filled.
	Matched []string
	// ViaTransition is true if the status cannot be set directly, and must be changed step by step along the workflow.
	ViaTransition bool
	// Workflow has the transitions that the rule lists under its key `workflow`.
	Workflow connectors.Workflow
	// Debounce is how long a local value must stay unchanged before it is sent.
	Debounce time.Duration
	// Currency is the fixed currency of a money field whose local field has only the amount, or "".
	Currency string
	// OptOut is true if a consent is stored as a boolean in which true means unsubscribed. Table is then the result of
	// OptOutTable.
	OptOut bool
	// Parts has one rule for each mapped part of a money value, an address or an item.
	Parts []*Rule
	// Nested is true if the Locals of Parts name entries inside this rule's only local field. Otherwise they name fields of the
	// record.
	Nested bool
	// JoinsLines is true if the local field of an address's line1 has its line2 too. Parts then lacks line2.
	JoinsLines bool
	// IsPart is true if this rule is among the Parts of another rule.
	IsPart bool
	// SafetyStock is subtracted from a counter when it is written. Get does not add it, because the
	// agent sends only the differences between local numbers. It is in the units of Scale.
	SafetyStock int64
	// Scale is the number of decimal places of a counter.
	Scale pact.Scale
	// Needs lists the other shared fields that the Write expression of a derived rule reads, or the sale of a price.
	Needs model.Needs
	// Seed is true if the value is sent only when its record is shared; see model.System.Seeds.
	Seed bool
	// Inputs lists the local fields that Read gets through variables other than `it`, as in record.NAME. These fields are also
	// in Locals, so that their edits are captured.
	Inputs []string
	// Added is the number of fields at the end of Locals that are there only because they are Inputs.
	Added int

	// ForField sets the next five fields from the system's schema.
	//
	// limit is the length limit of the local text.
	limit limit
	// syntax restricts the characters of the local text.
	syntax connectors.Syntax
	// localKind is the type of the local field.
	localKind connectors.FieldKind
	// account describes the local field as the connected account has it, or is nil.
	account *connectors.FieldSchema
	// isKey is true if the field is part of the natural key.
	isKey bool
	// needsPlaceNames is true if the local field of an address's country takes only names. ForParts sets it.
	needsPlaceNames bool
	// systemZone is the time zone of the system or its account, or nil. InZone sets it.
	systemZone *time.Location
	// lacksZone is true if neither the system nor the binding names a zone. InZone sets it.
	lacksZone bool
	// labelsImages is true if an image of an attachment is written as a label. WithoutFiles sets it.
	labelsImages bool
	// files has the attachments of one record, which its rich text may display. ForRecord sets it.
	files markup.Attachments
	// mentions has the people who are mentioned in one record. ForRecord sets it.
	mentions markup.Mentions
	// formats has the markup of each field in Inputs. ForInputs sets it.
	formats map[string]markup.Format
	// renames has the current names of the local values that have been renamed. WithRenames sets it.
	renames Renames
}

// Get converts local values to the pact's value and validates it.
func (r *Rule) Get(local model.Tuple) (value.Value, *model.Problem) {
	current := make([]value.Value, 0, 4)
	for i, name := range r.Locals {
		v, ok := local.At(i, name)
		if !ok {
			return value.Null(), &model.Problem{
				Code: CodeNotReturned, Keep: true,
				Message: fmt.Sprintf("the system did not return field %q", name),
			}
		}
		current = append(current, v)
	}
	if r.Field.Type.IsSet() {
		return r.getSet(current[0])
	}
	if IsDerived(r) && r.Table == nil {
		return decodeDerived(r, current)
	}
	v, p := r.Decode(current)
	if p != nil {
		return value.Null(), p
	}
	if r.exceedsOp(v) {
		v = value.Text(beginning(v.AsText()))
	}
	if err := r.Checker.Check(v); err != nil {
		return value.Null(), invalidValue(err)
	}
	return v, nil
}

// Decode converts one value per local field to the pact's value, without validating it.
func (r *Rule) Decode(current []value.Value) (value.Value, *model.Problem) {
	for i := range current {
		r, current[i] = r.forValue(current[i])
	}
	switch {
	case r.Parts != nil:
		return r.decodeParts(current)
	case r.Currency != "":
		return coerceMoney(value.Map(map[string]value.Value{pact.PartAmount: current[0], pact.PartCurrency: value.Text(r.Currency)}))
	case r.Table != nil:
		current[0] = r.renames.Value(current[0])
		if v, ok := r.Table.Read(current); ok {
			return v, nil
		}
		if allNull(current) {
			return r.Default, nil
		}
		return value.Null(), r.unmappedLocal(fmt.Sprintf("no counterpart for %s %s", r.Field.Name, Labels(current...)), current)
	case allNull(current) && !r.Default.IsNull():
		return r.Default, nil
	case r.Field.Type == pact.TypeCounter:
		return decodeCounter(r, current[0])
	case isExact(r):
		v, p := exactRule{r}.decode(current[0])
		if !r.IsPart {
			v = v.Abbreviated()
		}
		return v, p
	case r.People != nil && current[0].Kind() == value.KindText:
		if v, ok := r.People.read(current[0].AsText()); ok {
			return v, nil
		}
	case r.Read != nil:
		v, p := evalRead(r, current)
		if p != nil {
			return value.Null(), p
		}
		return Coerce(r.Field.Type, v)
	}
	coerce := Coerce
	if r.IsPart {
		coerce = coercePart
	}
	v, p := r.dateOf(current[0])
	if p != nil {
		return v, p
	}
	v, p = coerce(r.Field.Type, v)
	if p != nil && p.Code == CodeUnmapped {
		return v, r.unmappedLocal(p.Message, current)
	}
	if p != nil {
		return v, p
	}
	return r.fromMarkup(v)
}

// unmapped returns the problem for a value without a mapping, or nil if such values are treated as
// empty.
func (r *Rule) unmapped(message string) *model.Problem {
	if r.ClearUnmapped {
		return nil
	}
	p := &model.Problem{Code: CodeUnmapped, Message: message, Keep: r.KeepUnmapped}
	if r.KeepUnmapped && r.Field.Type == pact.TypePerson {
		// Without a required field, no other site could create the record.
		p.Keep, p.UnknownPerson = !r.Field.Required, !r.Field.Required
	}
	if !r.KeepUnmapped {
		p.Suggestion = "choose its counterpart, or let the field keep its value in such cases"
	}
	return p
}

// unmappedLocal is like unmapped, for a local value. The problem names the value, so that an operator can add a row for it.
func (r *Rule) unmappedLocal(message string, current []value.Value) *model.Problem {
	const bytesMax = 200
	p := r.unmapped(message)
	if text := LabelText(current[0]); p != nil && len(current) == 1 && !r.IsPart && len(text) <= bytesMax {
		p.Value = text
	}
	return p
}

// readInput returns the variable `it` for a read expression. With one local field, the expression sees it.value. With several
// local fields, it sees each field as it.NAME. Empty fields are omitted.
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

// Put returns the local values to write for the pact's value v. local holds the record's current values, or is nil before a
// create.
//
// The result has only the fields that must change, so it is empty if the current values already stand for v. For a create, the
// result omits empty fields. The exception is an SQL column with a default, which needs an explicit null.
func (r *Rule) Put(v value.Value, local map[string]value.Value) (model.Tuple, *model.Problem) {
	if IsDerived(r) {
		return Derive(r, v, model.Inputs{}, local)
	}
	if isRefused(r, local) {
		return model.Tuple{}, nil
	}
	if r.Field.Type.IsSet() {
		return r.putSet(v, local)
	}
	if isExact(r) {
		return exactRule{r}.put(v, local)
	}
	v = r.withoutUnmappedRefs(r.canonicalMarkdown(r.Known(Canonical(v))))
	if err := r.Checker.Check(v); err != nil {
		return nil, invalidValue(err)
	}
	if r.SafetyStock > 0 && !v.IsNull() {
		v = value.Int(max(v.AsInt(), math.MinInt64+r.SafetyStock) - r.SafetyStock)
	}
	if local == nil {
		v = r.localAddress(v, value.Null())
	} else {
		own := model.Pick(local, r.Locals)
		current, p := r.Get(own)
		if v = r.localAddress(v, current); p == nil && (keeps(r, v, current, own) || r.keepsUnsubscribe(current, v)) {
			return model.Tuple{}, nil
		}
	}
	if r.Parts != nil {
		return r.putParts(v, local)
	}
	if r.Field.Type == pact.TypeCounter && !v.IsNull() {
		return changes(r, v, []value.Value{r.Scale.Number(v.AsInt(), literal.Plain(local[r.Locals[0]]))}, local), nil
	}
	out, p := r.Encode(r.withLocalEnd(v, local))
	if p == nil {
		p = r.toMarkup(out, local)
	}
	if p != nil {
		return nil, p
	}
	return changes(r, v, out, local), nil
}

// Known returns the form of v that the rule can write. That is usually v itself. If v is a pact.OwnValue for which the table has
// no row, such as "done/redmine/Rejected", Known returns the general value, "done".
func (r *Rule) Known(v value.Value) value.Value {
	if r.Table != nil {
		if _, ok := r.Table.Write(v); ok {
			return v
		}
	}
	return r.Field.General(v)
}

// isRefused reports whether the system would refuse the write because the local field is not on its edit screen. A nil local
// means a create, which is refused only if the create screen lacks the field too. A set is refused even in a create, because its
// elements are converted in the same way for a create and an update.
//
// Put skips a refused field without a problem. Checks.CheckSchema in package binding warns once, instead of a hold for each
// record.
func isRefused(r *Rule, local map[string]value.Value) bool {
	f := r.account
	return f != nil && f.NoUpdate && (f.NoCreate || local != nil || r.Field.Type.IsSet())
}

// changes returns the result of Put for the pact's value v. out has the wanted value of each local field. The result has the
// fields in which local differs from out, and the constants of r.With that go with v.
func changes(r *Rule, v value.Value, out []value.Value, local map[string]value.Value) model.Tuple {
	writes := make(model.Tuple, 0, len(out))
	for i, name := range r.Locals {
		if local == nil && out[i].IsNull() && !(exactRule{r}).defaultsNull() {
			continue // a create has nothing to clear
		}
		if current, ok := local[name]; !ok || !SameLocal(current, out[i]) {
			writes.Set(name, out[i])
		}
	}
	if len(writes) > 0 && v.Kind() == value.KindText {
		r.addConstants(&writes, v, local)
	}
	return writes
}

// keeps reports whether the local values can stay as they are when v is received. current is the pact value that the local
// values read as. They usually stay if current equals v. With a table, they may also stay because they stand for several pact
// values, and Table.keeps alone decides about a local value that is in a pair.
func keeps(r *Rule, v, current value.Value, local model.Tuple) bool {
	if r.Table == nil {
		return current.Equal(v)
	}
	tuple := r.tupleOf(local)
	return current.Equal(v) && !r.Table.IsPaired(tuple) || r.Table.keeps(v, tuple)
}

// Translates reports whether r or one of its parts has a setting that changes values.
func Translates(r *Rule) bool {
	return r.Table != nil || r.Read != nil || r.Write != nil || r.ClearUnmapped || !r.Default.IsNull() || r.SafetyStock > 0 ||
		slices.ContainsFunc(r.Parts, Translates)
}

// IsUnwritable reports whether the system refuses updates of the local field.
func IsUnwritable(r *Rule) bool { return r.account != nil && r.account.NoUpdate }

// tupleOf returns the values of the rule's local fields in the form in which the table lists them: in the order of r.Locals,
// under their current names, and without markup.
func (r *Rule) tupleOf(local model.Tuple) []value.Value {
	tuple := make([]value.Value, len(r.Locals))
	for i, name := range r.Locals {
		_, tuple[i] = r.forValue(r.renames.Value(local.Get(name)))
	}
	return tuple
}

// Meanings returns all values of an enum that the local values stand for in the rule's table. For example, a status Pending may
// be listed under both open and in_progress.
func (r *Rule) Meanings(local model.Tuple) (all []value.Value) {
	if r.Table == nil || r.Field.Type != pact.TypeEnum {
		return nil
	}
	tuple := r.tupleOf(local)
	for _, row := range r.Table.Rows {
		if r.Table.Lists(row, tuple) {
			all = append(all, row.Value)
		}
	}
	return all
}

// Paired reports in ok whether the local values are sent as the value of a pair, by a row of the kind RowSend. listed is the
// pact value that they would be sent as without the pair, or null if no list has them.
func Paired(r *Rule, local model.Tuple) (listed value.Value, ok bool) {
	if r.Table == nil {
		return listed, false
	}
	tuple := r.tupleOf(local)
	_, ok = r.Table.find(RowSend, tuple)
	return r.Table.FirstList(tuple), ok
}

// constantsOf returns the constants that are written together with the pact value v, by local field.
//
// If the row of v is a pair, v also inherits the constants of the list that contains the pair's local value. For example, a pair
// writes the status Closed, and Closed is listed under done. The pair then also writes the resolution that r.With has for done.
// If both have a constant for the same field, the pair's constant wins.
func constantsOf(r *Rule, v value.Value) map[string]value.Value {
	own := r.With[v.AsText()]
	if r.Table == nil {
		return own
	}
	if row, _ := r.Table.row(v); row.isPair() {
		all := map[string]value.Value{}
		maps.Copy(all, r.With[r.Table.FirstList(row.Tuples[0]).AsText()])
		maps.Copy(all, own)
		return all
	}
	return own
}

// addConstants adds to writes the constants that go with v, for the fields that no user has filled.
func (r *Rule) addConstants(writes *model.Tuple, v value.Value, local map[string]value.Value) {
	for name, constant := range constantsOf(r, v) {
		if current, ok := local[name]; !ok || !SameLocal(current, constant) && r.isUnfilled(name, current) {
			writes.Set(name, constant)
		}
	}
}

// isUnfilled reports whether a constant of r.With may overwrite the local field name, whose value is current. That is so in
// three cases:
//   - The field is empty.
//   - The field has a constant that the rule writes with some pact value, so the agent has probably filled it.
//   - The binding's match reads the field. Such a field is never empty, and its constant exists to move the record to another
//     binding.
func (r *Rule) isUnfilled(name string, current value.Value) bool {
	for _, constants := range r.With {
		if constant, ok := constants[name]; ok && SameLocal(current, constant) {
			return true
		}
	}
	return model.IsEmpty(current) || slices.Contains(r.Matched, name)
}

// Encode converts a pact value to one value per local field. Null clears the fields, unless the table has a row for null.
//
// If a row maps empty fields to a pact value, a written null reads back as that value. The core does not send this difference as
// an edit, because it keeps the read-back in the shadow.
func (r *Rule) Encode(v value.Value) ([]value.Value, *model.Problem) {
	switch {
	case r.Table != nil:
		if out, ok := r.Table.Write(v); ok {
			return out, nil
		}
		if v.IsNull() {
			break
		}
		if p := r.unmapped(fmt.Sprintf("no counterpart for received %s %s", r.Field.Name, Labels(nameOf(r, v)))); p != nil {
			return nil, p
		}
	case v.IsNull(): // expressions never see null
	case r.Currency != "":
		return r.encodeAmount(v)
	case r.People != nil:
		return r.encodePerson(v)
	case r.Write != nil:
		return r.evalWrite(r.Write, v)
	case len(r.Locals) > 1:
		return nil, &model.Problem{Code: expr.CodeExpression, Message: "the rule has no write"}
	default:
		return []value.Value{r.localForm(v)}, nil
	}
	return make([]value.Value, len(r.Locals)), nil
}

// nameOf returns a pact value as users know it, such as "Rejected" for "done/redmine/Rejected".
func nameOf(r *Rule, v value.Value) value.Value {
	if own, ok := r.Field.OwnValue(v.AsText()); ok {
		return value.Text(own.Name)
	}
	return v
}

// encodePerson returns the local name of the person whose e-mail address is v. A person without a row in the people table is
// written as that address. If the table has the address as the local name of somebody else, the person counts as unmapped.
func (r *Rule) encodePerson(v value.Value) ([]value.Value, *model.Problem) {
	if name, ok := r.People.Table.Write(v); ok {
		return slices.Clone(name), nil
	}
	if other, ok := r.People.read(v.AsText()); ok && !other.Equal(v) {
		return make([]value.Value, 1), r.unmapped("the people table assigns this person's address to another person")
	}
	return []value.Value{v}, nil
}

// evalWrite evaluates a write expression on v, and returns one value per local field.
func (r *Rule) evalWrite(write *expr.Program, v value.Value) ([]value.Value, *model.Problem) {
	out, p := write.EvalExact(v)
	if p != nil {
		return nil, p
	}
	if len(r.Locals) == 1 {
		return []value.Value{out}, nil
	}
	if out.Kind() != value.KindList || out.Len() != len(r.Locals) {
		return nil, &model.Problem{
			Code:    expr.CodeExpression,
			Message: fmt.Sprintf("write: returns %s, want a list of %d", out.Kind(), len(r.Locals)),
		}
	}
	return plan.MergeElements(out), nil
}

func allNull(vs []value.Value) bool {
	return !slices.ContainsFunc(vs, func(v value.Value) bool { return !Canonical(v).IsNull() })
}

// IsWriteOnly reports whether the table writes v as a local value that reads back as another pact value.
func (r *Rule) IsWriteOnly(v value.Value) bool {
	if r.Table == nil {
		return false
	}
	tuple, ok := r.Table.Write(v)
	read, _ := r.Table.Read(tuple)
	return ok && !read.Equal(v)
}

// IntermediateWrite returns the write for a status that a ticket passes on its way to another status. The write includes the
// constants that go with the status. local holds the ticket's current values. If the current status is a number, the new status
// is written as a number too.
func (r *Rule) IntermediateWrite(status string, local map[string]value.Value) model.Tuple {
	writes := model.Tuple{{Name: r.Locals[0], Value: value.Text(status)}}
	if n, err := strconv.ParseInt(status, 10, 64); err == nil && local[r.Locals[0]].Kind() == value.KindInt {
		writes.Set(r.Locals[0], value.Int(n))
	}
	if v, p := r.Get(writes); p == nil {
		r.addConstants(&writes, v, local)
	}
	return writes
}
