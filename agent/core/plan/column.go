package plan

import (
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// This file handles changes to the columns of a synced table. If a column is added, its rows get a default that nobody has
// chosen, and that must not overwrite a real value at another site; see syncNewColumn. If a column is renamed, the shadow follows
// it; see followRename.

// syncNewColumn is the initial sync of one field of a linked row with a primary key, as after a column was added. A real value
// wins over a default. Two different real values are held, unless the binding has a policy for the initial sync.
//
// val is the converted local value, and want is the pact's version. decided is false if the usual rules for an initial sync
// apply.
func syncNewColumn(p *FieldPlanner, f crdt.Field, observed model.Tuple, val value.Value, want *Register) (decided bool) {
	field, known := p.Pact.Field(f)
	isRowField := known && p.Pact.PrimaryKey
	// The usual rules apply after a lost store, to a null, to a consent (in which an unsubscribe wins), and to a field that
	// carries the record's number or URL.
	if !isRowField || p.IsRebuilding() || val.IsNull() || isRanked(p, f) || p.Sys.Binding.UsesNumberOrURL(f) {
		return false
	}
	when, unset := editTimeOf(p, f, observed), isDefault(field, val)
	shared, readable := want.readable()
	switch {
	case want.IsZero() && unset:
		// The default is sent, because the other sites may have no such default.
		emitEdit(p, f, observed, val, editBase{}, defaultTime())
		return true
	case !readable:
		return false
	case unset:
		setFirstValue(p, f, observed, shadow.UnsharedDefault) // Update writes the pact's value
		closeHoldIfReverted(p, f)
		return true
	case field.Column != nil && field.Column.Generate != "":
		return false // a default such as the current time looks like any other value
	case want.Op.Base == (crdt.Base{}) && isDefault(field, shared):
		// The pact has only another site's default. If its version had a base, a user would have chosen the value.
		emitEditOver(p, f, observed, val, want, when)
		return true
	case p.Sys.OnInitialSync != "", chosenSide(p, f) != "":
		return false
	}
	if needsNoWrite(p, f, shared, observed) {
		return false // writing the pact's value would change nothing
	}
	holdMismatch(p, f)
	return true
}

// followRename moves the shadow of f to the column that the binding now reads for f, so that a value which has changed meanwhile
// counts as an edit. It reports whether it has moved the shadow. It does not if the value has changed to an empty or default
// value, because the column may then be new and not renamed.
func followRename(p *FieldPlanner, f crdt.Field) bool {
	field, known := p.Pact.Field(f)
	sh, locals := p.Shadow.Fields.Get(f), p.Locals(f)
	before := sh.Observed.Tuple()
	observed, complete := p.Observed(f)
	// The field must be a whole column with one register, so no counter or set element. An exact field carries its values as an
	// SQL column stores them.
	isScalarColumn := known && (field.Exact || p.Pact.PrimaryKey) && KindOf(p.Pact, f).Versioned() && !f.IsPart()
	hasOneLocal := len(before) == 1 && len(locals) == 1
	if !isScalarColumn || !complete || !hasOneLocal || !p.Sys.Binding.Sends(f) {
		return false
	}
	sh.Observed = shadow.ValuesOf(model.Tuple{{Name: locals[0], Value: before[0].Value}})
	if val, problem := p.Sys.Binding.Get(f, observed); !sh.Observed.Equal(observed) && problem == nil && isDefault(field, val) {
		return false
	}
	setShadow(p, f, sh)
	return true
}

// isDefault reports whether a row may have v only because the column of f was added to it: v is null, an empty text or the
// constant default of the pact's column. For a NOT NULL column without a declared default, zero and false count as the default.
func isDefault(f *pact.Field, v value.Value) bool {
	text, ok := literal.Format(v)
	switch {
	case v.IsNull() || ok && text == "":
		return true
	case !ok || f.Column == nil || f.Column.Default == nil && (!f.Column.NotNull || f.Type == pact.TypeText):
		// Without a declared default, only a NOT NULL column that is no text has a default besides the empty values above.
		return false
	}
	constant := "0"
	if f.Column.Default != nil {
		constant = *f.Column.Default
	}
	switch {
	case text == constant:
		return true
	case v.Kind() == value.KindBool:
		return constant == "1" && v.AsBool() || constant == "0" && !v.AsBool()
	case f.Type == pact.TypeNumber || f.Type == pact.TypeDecimal:
		a, isNumber := literal.ParseFixed(text)
		b, _ := literal.ParseFixed(constant)
		return isNumber && a.Equal(b)
	case f.Type == pact.TypeDateTime:
		a, _, isTime := literal.ParseTime(text)
		b, _, _ := literal.ParseTime(constant)
		return isTime && a.Equal(b)
	case f.Type == pact.TypeText: // char(n) is padded
		return strings.TrimRight(text, " ") == constant
	}
	parsed, isJSON := literal.ParseJSON(constant)
	return isJSON && (parsed.Equal(v) || literal.SameJSON(parsed, v)) || constant == "{}" && text == "[]" // "{}" is SQL's empty array
}

// defaultTime returns the edit time for a row's value that is only the default of a new column. The time is before 1970 on every
// clock, so the op has the lowest stamp and loses to any other site's value. The agent closes that conflict by itself.
func defaultTime() EditTime {
	return EditTime{At: time.Date(1900, time.January, 1, 0, 0, 0, 0, time.UTC), Class: crdt.EvidencePoll}
}
