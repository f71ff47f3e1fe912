package crdt

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/entente-sync/entente/crdt/value"
)

// A set has one register per element, named by the element's hash, so changes to different elements
// never conflict. The register holds the element's text if it is present, and null otherwise.

const elementHexDigits = 32

// ElementField returns the name of the register of a set element. The hash includes the pact, so
// the same element has unrelated names in different pacts.
func ElementField(pact Pact, set Field, element string) Field {
	b := append(make([]byte, 0, 256), "entente set element 1\x00"...)
	b = appendString(b, string(pact))
	b = appendString(b, string(set))
	b = appendString(b, element)
	sum := sha256.Sum256(b)
	return set + "/" + Field(hex.EncodeToString(sum[:elementHexDigits/2]))
}

// ElementOf returns the set whose element register is f. It checks only the syntax; the pact
// defines which fields are sets.
func (f Field) ElementOf() (set Field, ok bool) {
	name, digits, ok := strings.Cut(string(f), "/")
	if !ok || name == "" || f.Reserved() || !isLowerHex(digits, elementHexDigits) {
		return "", false
	}
	return Field(name), true
}

// Present returns the value of an element that is in the set.
func Present(element string) value.Value { return value.Text(element) }

// Absent returns the value of an element that was removed.
func Absent() value.Value { return value.Null() }

// ElementValue decodes an element's register. It returns ErrMalformed if v is neither null nor the
// text that the register's name was derived from.
func ElementValue(key Key, v value.Value) (element string, present bool, err error) {
	set, ok := key.Field.ElementOf()
	switch {
	case !ok:
		return "", false, fmt.Errorf("set element: %w: field %s", ErrMalformed, key.Field)
	case v.IsNull():
		return "", false, nil
	case v.Kind() != value.KindText || ElementField(key.Pact, set, v.AsText()) != key.Field:
		return "", false, fmt.Errorf("set element %s: %w: the value does not match the register's name", key.Field, ErrMalformed)
	}
	return v.AsText(), true, nil
}

func isLowerHex(s string, digits int) bool {
	if len(s) != digits {
		return false
	}
	for i := range len(s) {
		if c := s[i]; (c < '0' || c > '9') && (c < 'a' || c > 'f') {
			return false
		}
	}
	return true
}
