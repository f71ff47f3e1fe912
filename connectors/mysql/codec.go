package mysql

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// dateCodec is the sqlkit.Codec of a date, with or without a time of day.
type dateCodec struct {
	sqlkit.Codec
	// zeroDefault means that the column's default is the zero date, so that the application expects it.
	zeroDefault bool
}

func (c dateCodec) Empty() []byte {
	if c.zeroDefault {
		return []byte(literal.ZeroDate)
	}
	return nil
}

func (c dateCodec) Decode(raw []byte) value.Value { return c.Codec.Decode(trimFraction(raw)) }

// durationCodec is the sqlkit.Codec of a TIME.
type durationCodec struct{ sqlkit.Codec }

func (c durationCodec) Decode(raw []byte) value.Value { return c.Codec.Decode(trimFraction(raw)) }

// trimFraction removes the zeros with which the server pads seconds to the column's precision.
func trimFraction(raw []byte) []byte {
	if bytes.IndexByte(raw, '.') < 0 {
		return raw
	}
	return bytes.TrimSuffix(bytes.TrimRight(raw, "0"), []byte("."))
}

// setCodec is the sqlkit.Codec of a SET, whose text has commas between the elements.
type setCodec struct{ labels []string }

func (setCodec) FieldKind() connectors.FieldKind { return connectors.FieldSet }

func (setCodec) Empty() []byte { return []byte{} }

// Decode keeps the order of the column's labels. The empty set is an empty list.
func (setCodec) Decode(raw []byte) value.Value {
	if raw == nil {
		return value.Null()
	}
	var list []value.Value
	for _, label := range bytes.FieldsFunc(raw, func(r rune) bool { return r == ',' }) {
		list = append(list, value.Text(string(label)))
	}
	return value.List(list...)
}

func (c setCodec) Encode(v value.Value) ([]byte, error) {
	if v.IsNull() {
		return nil, nil
	}
	elements := connectors.Elements(v)
	if v.Kind() != value.KindList || slices.ContainsFunc(elements, func(e string) bool { return !slices.Contains(c.labels, e) }) {
		return nil, errors.New("the column needs a list of the values in its SET")
	}
	return []byte(strings.Join(elements, ",")), nil
}
