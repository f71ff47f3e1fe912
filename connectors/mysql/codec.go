package mysql

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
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

// jsonCodec is the sqlkit.Codec of MySQL's JSON, which stores a number as an integer of 64 bits or as a double. The
// next edit of a document would send a rounded number to all sites. MariaDB's JSON is a text, and keeps every number.
type jsonCodec struct{ sqlkit.Codec }

var errJSONNumber = errors.New("the document has a number that MySQL's json type would round, because it fits neither a 64-bit integer " +
	"nor a double; write the number as a string, or change the column to longtext")

func (c jsonCodec) Encode(v value.Value) ([]byte, error) {
	raw, err := c.Codec.Encode(v)
	if err != nil {
		return nil, err
	}
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	// The server rejects a malformed document.
	for token, end := d.Token(); end == nil; token, end = d.Token() {
		if n, ok := token.(json.Number); ok && !keepsNumber(string(n)) {
			return nil, errJSONNumber
		}
	}
	return raw, nil
}

// keepsNumber reports whether a JSON number fits an integer of 64 bits, or has the same value after a round trip
// through a double.
func keepsNumber(text string) bool {
	if _, err := strconv.ParseInt(text, 10, 64); err == nil {
		return true
	}
	if _, err := strconv.ParseUint(text, 10, 64); err == nil {
		return true
	}
	f, err := strconv.ParseFloat(text, 64)
	return err == nil && significantDigits(text) == significantDigits(strconv.FormatFloat(f, 'e', -1, 64))
}

func significantDigits(number string) string {
	mantissa, _, _ := strings.Cut(strings.ToLower(number), "e")
	return strings.Trim(strings.Replace(mantissa, ".", "", 1), "-0")
}
