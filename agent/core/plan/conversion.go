package plan

import (
	"math/big"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// This file helps "entente verify" with a local value that is not exactly the pact's value, although the field is synced. The
// system may only have stored the value in its own form, such as a time without milliseconds, or the value may really differ.
// explainValue is the entry point. The guide to "entente verify" lists the same conversions.
//
// A substitute is the nearest value that a system allows, which it stores in place of the written value. The results are:
//
//	Converted    the local value is the system's form of the pact's value
//	Kept         the binding means the local value to differ
//	Unsupported  the system cannot store the pact's value exactly
//	Drifted      the values really differ

// explainValue returns why the local values observed do not convert to the value in r. The shadow claims that they represent that
// value, so explainValue ignores the shadow's version and compares the values themselves.
func explainValue(p *FieldPlanner, f crdt.Field, observed model.Tuple, r *Register) verified.Reason {
	val, ok := r.readable()
	if !ok {
		return verified.Drifted
	}
	stored, unreadable := p.Sys.Binding.Get(f, observed)
	stored = withUnmappedParts(p, f, stored, r)
	column := isColumn(p, f)
	// First the local value is converted to a pact value and compared. A shortened text counts as equal, except in a table's
	// column.
	if unreadable == nil && !isDerived(p, f) && (matches(p, f, val, stored) || !column && isShortened(p, f, val, observed)) {
		return verified.Converted
	}
	if unreadable == nil && isSubstitute(p, f, stored, val) && p.Shadow.Field(f).Unshared == "" {
		return verified.Converted
	}
	// Then the pact's value is converted to the local values that the agent would write, and those are compared.
	writes, problem := put(p, f, val, p.Rec.Fields)
	rules, _ := p.BindingOf(p.System).(model.LossyBinding)
	switch {
	case problem != nil && problem.Keep:
		return verified.Kept
	case problem == nil && rules != nil && rules.IsUnwritable(ruleOf(f)):
		return verified.Unsupported
	case problem != nil:
		return verified.Drifted
	}
	switch reason := explainWrite(p, f, observed, writes); {
	case reason != verified.Converted:
		return reason
	case rules != nil && rules.Translates(ruleOf(f)) && !hasParts(p, f):
		return verified.Kept
	case column, changesNumber(val, stored):
		return verified.Unsupported
	}
	return verified.Converted
}

// isColumn reports whether f carries the values of a database to a table.
func isColumn(p *FieldPlanner, f crdt.Field) bool {
	field := p.PactField(f)
	return p.Sys.Capabilities.Table && (field.Exact || slices.ContainsFunc(field.Parts, func(part pact.Field) bool { return part.Exact }))
}

// isShortened reports whether observed is the text full, cut off where it no longer fits into the system. A user may since have
// edited the text, which moves the cut, or may have written below the notice that shows the cut (model.ShortenedMark).
func isShortened(p *FieldPlanner, f crdt.Field, full value.Value, observed model.Tuple) bool {
	truncater, ok := truncaterOf(p)
	if !ok {
		return false
	}
	if _, tooLong := truncater.Shortened(f, full); !tooLong {
		return false
	}
	local := p.Locals(f)[0]
	start, end, marked := strings.Cut(observed.Get(local).AsText(), model.ShortenedMark)
	if truncater.Truncated(f, full, observed) {
		return true
	}
	hasEndBelowMark := marked && strings.HasSuffix(model.Letters(full.AsText()), model.Letters(end))
	return hasEndBelowMark && truncater.Truncated(f, full, model.Tuple{{Name: local, Value: value.Text(start + model.ShortenedMark)}})
}

// explainWrite compares observed with writes, the local values that the agent would write. It returns Converted if observed is
// the system's form of those values, Unsupported if the system cannot store them exactly, and otherwise Drifted.
func explainWrite(p *FieldPlanner, f crdt.Field, observed, writes model.Tuple) verified.Reason {
	want, _ := model.Overlay(observed, writes).Only(p.Locals(f))
	stored, unreadable := p.Sys.Binding.Get(f, observed)
	written, problem := p.Sys.Binding.Get(f, want)
	switch {
	case model.EqualTuple(observed, want), sameConverted(p, f, observed, want), truncatedBySystem(p, f, want, observed):
		return verified.Converted
	case hasParts(p, f) && !valueIgnored(p, f, observed, want): // systems normalize parts, and fill in defaults
		return verified.Converted
	case hasParts(p, f), unreadable != nil, problem != nil:
		return verified.Drifted
	case matches(p, f, written, stored):
		return verified.Converted
	case isRounded(written, stored), isColumn(p, f) && isSameContent(written, stored):
		return verified.Unsupported
	}
	return verified.Drifted
}

// matches reports whether the value stored counts as equal to the value written. In plain text, case and spacing may differ, but
// punctuation must not. Punctuation may differ in a text without letters, such as a phone number.
func matches(p *FieldPlanner, f crdt.Field, written, stored value.Value) bool {
	if isColumn(p, f) {
		return isSameDatum(written, stored)
	}
	if p.PactField(f).Type == pact.TypeText && strings.ContainsFunc(written.AsText(), unicode.IsLetter) {
		withoutSpaces := func(v value.Value) string { return strings.Join(strings.Fields(v.AsText()), "") }
		return strings.EqualFold(withoutSpaces(written), withoutSpaces(stored))
	}
	return isSameContent(written, stored)
}

// isSameContent reports whether the value stored is the value written in a system's format: a text with other case, spacing or
// markup, or a time with the system's precision.
func isSameContent(written, stored value.Value) bool {
	if written.Kind() == value.KindTime && stored.Kind() == value.KindTime {
		return slices.ContainsFunc([]time.Duration{time.Millisecond, time.Second, time.Minute, 24 * time.Hour}, func(unit time.Duration) bool {
			return stored.AsTime().Truncate(unit).Equal(stored.AsTime()) && written.AsTime().Sub(stored.AsTime()).Abs() < unit
		})
	}
	return !changesNumber(written, stored) && model.NormalizeText(written).Equal(model.NormalizeText(stored))
}

// isSameDatum reports whether two values of columns differ only in their notation.
func isSameDatum(a, b value.Value) bool {
	s, aIsWall, aIsTime := literal.TimeOf(a)
	t, bIsWall, bIsTime := literal.TimeOf(b)
	switch x, y := rationalOf(a), rationalOf(b); {
	case a.Abbreviated().Equal(b.Abbreviated()), literal.SameJSON(a, b):
		return true
	case x != nil && y != nil:
		return x.Cmp(y) == 0
	case aIsWall && bIsWall: // in an array, each site gives a time without a zone the offset of its own zone
		return s.Format(literal.WallLayout) == t.Format(literal.WallLayout)
	case aIsTime && bIsTime: // SQLite keeps the notation that an application wrote
		return s.Equal(t)
	case a.Kind() != b.Kind():
		return false
	case a.Kind() == value.KindList, a.Kind() == value.KindMap && slices.Equal(a.Keys(), b.Keys()):
		return a.Len() == b.Len() && !anyPart(a, b, func(x, y value.Value) bool { return !isSameDatum(x, y) })
	}
	return false
}

// changesNumber reports whether a and b are different numbers, or lists of different lengths. It also compares their parts and
// items.
func changesNumber(a, b value.Value) bool {
	if x, y := rationalOf(a), rationalOf(b); x != nil && y != nil {
		return x.Cmp(y) != 0
	}
	return a.Kind() == value.KindList && b.Kind() == value.KindList && a.Len() != b.Len() || anyPart(a, b, changesNumber)
}

// isRounded reports whether the value stored is the number or amount written with fewer decimal places, such as 1.23 for 1.234.
func isRounded(written, stored value.Value) bool {
	x, y := rationalOf(written), rationalOf(stored)
	if x == nil || y == nil {
		return written.Kind() == value.KindMap && slices.Equal(written.Keys(), stored.Keys()) &&
			!anyPart(written, stored, func(a, b value.Value) bool { return !a.Equal(b) && !isRounded(a, b) })
	}
	// unit is one in the last decimal place of the stored number, such as 0.01 for 1.23.
	places, _ := y.FloatPrec()
	unit := new(big.Rat).SetFrac(big.NewInt(1), new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(places)), nil))
	return x.Abs(x.Sub(x, y)).Cmp(unit) < 0
}

// anyPart reports whether test is true for any two elements at the same index of two lists, or under the same key of two maps.
func anyPart(a, b value.Value, test func(x, y value.Value) bool) bool {
	if a.Kind() == value.KindList && b.Kind() == value.KindList {
		for i := range min(a.Len(), b.Len()) {
			if test(a.At(i), b.At(i)) {
				return true
			}
		}
	}
	return slices.ContainsFunc(a.Keys(), func(name string) bool {
		x, _ := a.Get(name)
		y, ok := b.Get(name)
		return ok && test(x, y)
	})
}

// rationalOf returns the value of a finite number, or nil.
func rationalOf(v value.Value) *big.Rat {
	if k := literal.KindOf(v); v.Kind() != value.KindInt && v.Kind() != value.KindDecimal && k != literal.Number && k != literal.Numeral {
		return nil
	}
	text, _ := literal.Format(v)
	n, _ := new(big.Rat).SetString(text)
	return n
}
