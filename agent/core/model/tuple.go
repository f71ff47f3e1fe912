package model

import (
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Tuple holds local values by field name, usually those that make up one field of the pact.
type Tuple = shadow.Tuple

// TupleOf selects the local fields that make up one shared field. ok is false if any of them is
// missing.
func TupleOf(observed map[string]value.Value, locals []string) (t Tuple, ok bool) {
	if t = Pick(observed, locals); len(t) < len(locals) && !HasAll(observed, locals) {
		return nil, false
	}
	return t, true
}

// PactValue converts the local values of f to the pact's value. ok is false if a local value is missing, or if b cannot convert
// the values.
func PactValue(b Binding, f crdt.Field, local map[string]value.Value) (v value.Value, ok bool) {
	observed, complete := TupleOf(local, b.Locals(f))
	if !complete {
		return v, false
	}
	v, problem := b.Get(f, observed)
	return v, problem == nil
}

// Pick is like TupleOf, but leaves out the missing fields.
func Pick(observed map[string]value.Value, locals []string) Tuple {
	t := make(Tuple, 0, len(locals))
	for _, name := range locals {
		if v, ok := observed[name]; ok {
			t.Set(name, v) // two parts of a rule may read the same field
		}
	}
	return t
}

// HasAll reports whether observed has all of locals.
func HasAll(observed map[string]value.Value, locals []string) bool {
	for _, name := range locals {
		if _, ok := observed[name]; !ok {
			return false
		}
	}
	return true
}

// EqualTuple reports whether two tuples have the same names and values.
func EqualTuple(a, b Tuple) bool {
	return EqualNormalized(a, b, nil)
}

// Overlay returns a copy of base in which the values of over replace the values with the same names. Names that base lacks are
// not added.
func Overlay(base, over Tuple) Tuple {
	out := append(Tuple{}, base...)
	for name, v := range over.All() {
		if _, ok := base.Lookup(name); ok {
			out.Set(name, v)
		}
	}
	return out
}

// OverlayFields is Overlay for the fields of a record.
func OverlayFields(base map[string]value.Value, over Tuple) map[string]value.Value {
	return Overlay(shadow.TupleFrom(base), over).Map()
}

// EqualNormalized reports whether two tuples have the same names and values. The fields named in normalizes are compared after
// NormalizeText.
func EqualNormalized(a, b Tuple, normalizes []string) bool {
	if len(a) != len(b) {
		return false
	}
	for name, v := range a.All() {
		w, ok := b.Lookup(name)
		if !ok {
			return false
		}
		if slices.Contains(normalizes, name) {
			v, w = NormalizeText(v), NormalizeText(w)
		}
		if !v.Equal(w) {
			return false
		}
	}
	return true
}

// TrimTextValue applies TrimText to a text value. An empty text becomes null.
func TrimTextValue(v value.Value) value.Value {
	if v.Kind() != value.KindText {
		return v
	}
	s := TrimText(v.AsText())
	if s == "" {
		return value.Null()
	}
	return value.Text(s)
}

// NormalizeText reduces a text to its lowercase letters and digits, so that case, white space and markup do not matter. A text
// without letters or digits is only trimmed.
func NormalizeText(v value.Value) value.Value {
	if v.Kind() != value.KindText {
		return v
	}
	letters := Letters(v.AsText())
	if letters == "" {
		return TrimTextValue(v)
	}
	return value.Text(letters)
}

// HasWords reports whether text contains the words of part in the same order, ignoring case and punctuation. text may have
// further letters between the words, such as the tags that markup adds.
func HasWords(text, part string) bool {
	rest := NormalizeText(value.Text(text)).AsText()
	for word := range strings.FieldsFuncSeq(part, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsNumber(r) }) {
		var found bool
		if _, rest, found = strings.Cut(rest, strings.ToLower(word)); !found {
			return false
		}
	}
	return true
}

// TrimText normalizes line ends, and removes white space at the end of lines and around the text.
func TrimText(s string) string {
	lines := strings.Split(strings.ReplaceAll(s, "\r\n", "\n"), "\n")
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " \t\r\u00a0")
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}

// ChangedValues returns the writes that differ from the observed values.
func ChangedValues(writes Tuple, observed map[string]value.Value) Tuple {
	out := Tuple{}
	for name, w := range writes.All() {
		if current, ok := observed[name]; !ok || !current.Equal(w) {
			out.Set(name, w)
		}
	}
	return out
}

// Digest returns the SHA-256 of a tuple.
func Digest(values map[string]value.Value) string { return shadow.TupleFrom(values).Digest() }

// IsEmpty reports whether a local value is null, a blank text or an unchecked box.
func IsEmpty(v value.Value) bool {
	return TrimTextValue(v).IsNull() || v.Kind() == value.KindBool && !v.AsBool()
}

// Letters returns the letters and numerals of text in lower case.
func Letters(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsNumber(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, text)
}
