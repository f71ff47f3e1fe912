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

// syncNewColumn is the initial sync of a field of a linked row with a primary key, as after a column was added. It
// reports false if the rules for other records apply.
func syncNewColumn(p *FieldPlanner, f crdt.Field, observed model.Tuple, val value.Value, want *Register) (decided bool) {
	field, known := p.Pact.Field(f)
	if !known || !p.Pact.PrimaryKey || p.IsRebuilding() || val.IsNull() || isRanked(p, f) || p.Sys.Binding.UsesNumberOrURL(f) {
		return false
	}
	when, unset := editTimeOf(p, f, observed), isDefault(field, val)
	shared, readable := want.readable()
	switch {
	case want.IsZero() && unset: // the other sites may have no such default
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
	case want.Op.Base == (crdt.Base{}) && isDefault(field, shared): // with a base, a user has set it
		emitEditOver(p, f, observed, val, want, when)
		return true
	case p.Sys.OnInitialSync != "":
		return false
	}
	if needsNoWrite(p, f, shared, observed) {
		return false // writing it would change nothing
	}
	holdMismatch(p, f)
	return true
}

// followRename moves the shadow of f to the column that its rule now reads, so that a value which has changed
// meanwhile is an edit. It reports false for an empty or default value, because the column may be a new one.
func followRename(p *FieldPlanner, f crdt.Field) bool {
	field, known := p.Pact.Field(f)
	sh, locals := p.Shadow.Fields.Get(f), p.Locals(f)
	before := sh.Observed.Tuple()
	observed, complete := p.Observed(f)
	if !known || !complete || !field.Exact && !p.Pact.PrimaryKey || !KindOf(p.Pact, f).Versioned() || f.IsPart() ||
		len(before) != 1 || len(locals) != 1 || !p.Sys.Binding.Sends(f) {
		return false
	}
	sh.Observed = shadow.ValuesOf(model.Tuple{{Name: locals[0], Value: before[0].Value}})
	if val, problem := p.Sys.Binding.Get(f, observed); !sh.Observed.Equal(observed) && problem == nil && isDefault(field, val) {
		return false
	}
	setShadow(p, f, sh)
	return true
}

// isDefault reports whether a row may have v only because the column of f was added to it: v is null, an empty text
// or the constant default of the pact's column. A NOT NULL column without one is filled with zero or false.
func isDefault(f *pact.Field, v value.Value) bool {
	text, ok := literal.Format(v)
	switch {
	case v.IsNull() || ok && text == "":
		return true
	case !ok || f.Column == nil || f.Column.Default == nil && (!f.Column.NotNull || f.Type == pact.TypeText):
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
	return isJSON && (parsed.Equal(v) || literal.SameJSON(parsed, v)) || constant == "{}" && text == "[]" // the latter is an empty array
}

// defaultTime returns the edit time for a row's value that is only the default of a new column. It is before 1970 on
// every clock, so the op has the lowest stamp and loses to any other site's value. That conflict closes by itself.
func defaultTime() EditTime {
	return EditTime{At: time.Date(1900, time.January, 1, 0, 0, 0, 0, time.UTC), Class: crdt.EvidencePoll}
}
