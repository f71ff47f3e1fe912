package shadow

import (
	"encoding/binary"
	"iter"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt/value"
)

// Values holds local values by name, in their stored form. Most are only compared with a later read,
// which needs no decoding. ShadowDigests hash the form, so it is canonical and not protobuf: equal values
// have equal forms. "" stands for a nil Tuple.
//
// The form is a 1, followed by each name and its [table.EncodeValue] in the order of the names. Each
// is preceded by its length as a varint.
type Values string

// ValuesOf encodes local values.
func ValuesOf(values Tuple) Values {
	if values == nil {
		return ""
	}
	if !slices.IsSortedFunc(values, byName) {
		values = slices.SortedFunc(slices.Values(values), byName)
	}
	b, scratch := append(make([]byte, 0, 256), 1), make([]byte, 0, 256)
	for name, v := range values.All() {
		b = protowire.AppendBytes(protowire.AppendString(b, name), table.AppendValue(scratch, v))
	}
	return Values(b)
}

// Tuple decodes v into a new tuple. An invalid value becomes null.
func (v Values) Tuple() Tuple {
	if v == "" {
		return nil
	}
	values := Tuple{}
	for name, encoded := range v.all() {
		decoded, _ := value.Decode([]byte(encoded))
		values = append(values, Local{name, decoded})
	}
	return values
}

// Get returns the value with a name, or null if there is none.
func (v Values) Get(name string) (found value.Value) {
	for other, encoded := range v.all() {
		if other == name {
			found, _ = value.Decode([]byte(encoded))
		}
	}
	return found
}

// Equal reports whether v has exactly the given values.
func (v Values) Equal(values Tuple) bool {
	n := 0
	for name, encoded := range v.all() {
		current, ok := values.At(n, name)
		if n++; !ok || !isEncodedAs(current, encoded) {
			return false
		}
	}
	return n == len(values)
}

// Matches reports whether v has exactly the given names, with the values that they have in a record's
// fields. It is false if v is "".
func (v Values) Matches(fields map[string]value.Value, names []string) bool {
	n := 0
	for name, encoded := range v.all() {
		current, ok := fields[name]
		if n++; !ok || !slices.Contains(names, name) || !isEncodedAs(current, encoded) {
			return false
		}
	}
	return v != "" && n == len(names)
}

func isEncodedAs(v value.Value, encoded string) bool {
	return string(table.AppendValue(make([]byte, 0, 256), v)) == encoded
}

// all returns each name with its encoded value.
func (v Values) all() iter.Seq2[string, string] {
	return func(yield func(name, encoded string) bool) {
		for rest := string(v[min(1, len(v)):]); rest != ""; {
			var name, encoded string
			name, rest = cutPart(rest)
			if encoded, rest = cutPart(rest); !yield(name, encoded) {
				return
			}
		}
	}
}

// cutPart splits s after a part that begins with its length. Both results are empty if s is too short.
func cutPart(s string) (part, rest string) {
	size, n := binary.Uvarint([]byte(s[:min(len(s), binary.MaxVarintLen32)]))
	if n <= 0 || size > uint64(len(s)-n) {
		return "", ""
	}
	return s[n:][:size], s[n:][size:]
}
