package postgres

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
)

// kinds maps the OIDs of built-in types to their kind.
var kinds = map[uint64]sqlkit.Kind{
	pgtype.TextOID: sqlkit.Text, pgtype.VarcharOID: sqlkit.Text, pgtype.BPCharOID: sqlkit.Padded,
	pgtype.BoolOID: sqlkit.Bool,
	pgtype.Int2OID: sqlkit.Int, pgtype.Int4OID: sqlkit.Int, pgtype.Int8OID: sqlkit.Int,
	pgtype.NumericOID: sqlkit.Decimal, pgtype.Float4OID: sqlkit.Decimal, pgtype.Float8OID: sqlkit.Decimal,
	pgtype.DateOID: sqlkit.Date, pgtype.TimestampOID: sqlkit.Timestamp, pgtype.TimestamptzOID: sqlkit.TimestampTZ,
	pgtype.ByteaOID: sqlkit.Bytes,
	pgtype.JSONOID:  sqlkit.JSON, pgtype.JSONBOID: sqlkit.JSON,
}

// arrayCodec is the sqlkit.Codec of an array.
type arrayCodec struct{ element sqlkit.Kind }

func (c arrayCodec) FieldKind() connectors.FieldKind {
	if k := c.element.FieldKind(); k == connectors.FieldText || k == connectors.FieldEnum {
		return connectors.FieldSet
	}
	return connectors.FieldJSON
}

func (c arrayCodec) Empty() []byte { return []byte("{}") }

func (c arrayCodec) Decode(raw []byte) (value.Value, bool) {
	if raw == nil {
		return value.Null(), true
	}
	// Bounds other than the default precede the elements: [0:1]={a,b}.
	text := string(raw)
	v, rest, ok := c.decodeArray(text[max(0, strings.IndexByte(text, '{')):])
	return v, ok && rest == ""
}

func (c arrayCodec) Encode(v value.Value) ([]byte, error) {
	if v.IsNull() {
		return nil, nil
	}
	text, err := c.encodeArray(v)
	return []byte(text), err
}

// decodeArray parses the array at the start of text and returns the rest. See
// https://www.postgresql.org/docs/17/arrays.html#ARRAYS-IO.
func (c arrayCodec) decodeArray(text string) (v value.Value, rest string, ok bool) {
	if rest, ok = strings.CutPrefix(text, "{"); !ok {
		return v, "", false
	}
	var list []value.Value
	for !strings.HasPrefix(rest, "}") {
		var element value.Value
		if element, rest, ok = c.decodeElement(rest); !ok {
			return v, "", false
		}
		list, rest = append(list, element), strings.TrimPrefix(rest, ",")
	}
	return value.List(list...), rest[1:], true
}

func (c arrayCodec) decodeElement(text string) (v value.Value, rest string, ok bool) {
	if strings.HasPrefix(text, "{") {
		return c.decodeArray(text)
	}
	if !strings.HasPrefix(text, `"`) {
		end := strings.IndexAny(text, ",}")
		if end <= 0 {
			return v, "", false
		}
		if text[:end] == "NULL" {
			return value.Null(), text[end:], true
		}
		v, ok = c.element.Parse(text[:end])
		return v, text[end:], ok
	}
	var element []byte
	for i := 1; i < len(text); i++ {
		if text[i] == '"' {
			v, ok = c.element.Parse(string(element))
			return v, text[i+1:], ok
		}
		if text[i] == '\\' && i+1 < len(text) {
			i++
		}
		element = append(element, text[i])
	}
	return v, "", false
}

func (c arrayCodec) encodeArray(v value.Value) (string, error) {
	if v.Kind() != value.KindList {
		return "", errors.New("an array column needs a list")
	}
	elements := make([]string, v.Len())
	for i := range elements {
		var err error
		switch e := v.At(i); {
		case e.IsNull():
			elements[i] = "NULL"
		case e.Kind() == value.KindList && c.element != sqlkit.JSON:
			elements[i], err = c.encodeArray(e)
		default:
			elements[i], err = c.element.Format(e)
			elements[i] = string(appendElement(nil, elements[i]))
		}
		if err != nil {
			return "", err
		}
	}
	return "{" + strings.Join(elements, ",") + "}", nil
}

// appendElement appends text as a quoted element of an array.
func appendElement[S ~string | ~[]byte](b []byte, text S) []byte {
	b = append(b, '"')
	for i := range len(text) {
		if text[i] == '"' || text[i] == '\\' {
			b = append(b, '\\')
		}
		b = append(b, text[i])
	}
	return append(b, '"')
}

// textArray returns the text format of a text[].
func textArray[S ~string](elements []S) string {
	b := []byte{'{'}
	for i, e := range elements {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendElement(b, e)
	}
	return string(append(b, '}'))
}

// arrayParam returns the expression for parameter n, which is a text[]. The subquery hides its length
// from the planner, which assumes ten elements and looks each one up by index. For a few hundred, it
// would read a table of up to 100,000 rows from start to end.
func arrayParam(n int) string { return "(SELECT $" + strconv.Itoa(n) + "::text[])" }

// parseTextArray reverses textArray. NULL is the empty array.
func parseTextArray(raw []byte) []string {
	v, _ := arrayCodec{sqlkit.Text}.Decode(raw)
	return connectors.Elements(v)
}

// parseTimestamp returns the zero time for NULL.
func parseTimestamp(raw []byte) time.Time {
	t, _ := time.Parse(sqlkit.TimestampLayout, string(raw))
	return t.UTC()
}
