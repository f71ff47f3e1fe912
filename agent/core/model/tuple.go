package model

import (
	"cmp"
	"crypto/sha256"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt/value"
)

// Tuple holds local values by field name, usually those that make up one field of the pact.
type Tuple = map[string]value.Value

// TupleOf selects the local fields that make up one shared field. ok is false if any of them is
// missing.
func TupleOf(observed Tuple, locals []string) (t Tuple, ok bool) {
	t = make(Tuple, len(locals))
	for _, name := range locals {
		v, ok := observed[name]
		if !ok {
			return nil, false
		}
		t[name] = v
	}
	return t, true
}

// HasAll reports whether observed has all of locals.
func HasAll(observed Tuple, locals []string) bool {
	for _, name := range locals {
		if _, ok := observed[name]; !ok {
			return false
		}
	}
	return true
}

// EqualTuple reports whether two tuples have the same names and values.
func EqualTuple(a, b Tuple) bool {
	if len(a) != len(b) {
		return false
	}
	for name, v := range a {
		w, ok := b[name]
		if !ok || !v.Equal(w) {
			return false
		}
	}
	return true
}

// Overlay returns a copy of base with the values that over has for the same names.
func Overlay(base, over Tuple) Tuple {
	out := make(Tuple, len(base))
	for name, v := range base {
		if w, ok := over[name]; ok {
			v = w
		}
		out[name] = v
	}
	return out
}

// EqualNormalized compares two tuples, applying NormalizeText to the named fields.
func EqualNormalized(a, b Tuple, normalizes []string) bool {
	if len(a) != len(b) {
		return false
	}
	for name, v := range a {
		w, ok := b[name]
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

// NormalizeText reduces a text to its lowercase letters and digits, so that case, white space and
// markup do not matter. A text without any is only trimmed.
func NormalizeText(v value.Value) value.Value {
	if v.Kind() != value.KindText {
		return v
	}
	letters := strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsNumber(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, v.AsText())
	if letters == "" {
		return TrimTextValue(v)
	}
	return value.Text(letters)
}

// HasWords reports whether text has the letters and digits of part in their order, in any case. It may have others
// between the words, as markup adds.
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
func ChangedValues(writes, observed map[string]value.Value) Tuple {
	out := Tuple{}
	for name, w := range writes {
		if current, ok := observed[name]; !ok || !current.Equal(w) {
			out[name] = w
		}
	}
	return out
}

// Digest returns the SHA-256 of a tuple.
func Digest(values Tuple) string {
	sum := sha256.Sum256([]byte(cmp.Or(shadow.ValuesOf(values), shadow.ValuesOf(Tuple{}))))
	return string(sum[:])
}

// IsEmpty reports whether a local value is null, a blank text or an unchecked box.
func IsEmpty(v value.Value) bool {
	return TrimTextValue(v).IsNull() || v.Kind() == value.KindBool && !v.AsBool()
}
