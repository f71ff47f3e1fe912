package schema

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// Codec converts between a field's JSON and its value. Errors must not contain
// the value.
type Codec struct {
	// Decode is never called with nil.
	Decode func(raw any) (value.Value, error)
	// Encode is also called with null, and returns what clears the field.
	Encode func(v value.Value) (any, error)
}

// CodecOf returns the default codec of a kind: RFC 3339 for times, an array of
// strings for sets, and a string for every kind that is text.
func CodecOf(kind connectors.FieldKind) Codec {
	switch kind {
	case connectors.FieldNumber:
		return Codec{decodeNumber, encodeNumber}
	case connectors.FieldBool:
		return Codec{decodeBool, encodeBool}
	case connectors.FieldDate:
		return Codec{TimeDecoder(value.Date, time.DateOnly), timeEncoder(time.DateOnly, value.KindDate)}
	case connectors.FieldTime:
		return Time(time.RFC3339)
	case connectors.FieldSet, connectors.FieldRefs:
		return Set(CodecOf(connectors.FieldText))
	}
	return Codec{decodeText, encodeText}
}

// WithEmpty returns c changed so that it writes null as empty, for a system that does not clear a field with null.
func (c Codec) WithEmpty(empty any) Codec {
	return Codec{Decode: c.Decode, Encode: func(v value.Value) (any, error) {
		if v.IsNull() {
			return empty, nil
		}
		return c.Encode(v)
	}}
}

// Time returns the codec of a time in the given layout. Times are written in UTC.
func Time(layout string) Codec {
	return Codec{TimeDecoder(value.Time, layout), timeEncoder(layout, value.KindTime)}
}

// Member returns the codec of an object that is identified by one text member,
// such as {"name": "High"}.
func Member(key string) Codec {
	return Codec{
		Decode: func(raw any) (value.Value, error) {
			object, ok := raw.(map[string]any)
			if !ok {
				return value.Null(), errors.New("want a JSON object")
			}
			return decodeText(object[key])
		},
		Encode: func(v value.Value) (any, error) {
			raw, err := encodeText(v)
			if raw == nil {
				return nil, err
			}
			return map[string]any{key: raw}, nil
		},
	}
}

// Set returns the codec of an array whose elements decode to text.
func Set(element Codec) Codec {
	return Codec{
		Decode: func(raw any) (value.Value, error) {
			list, ok := raw.([]any)
			if !ok {
				return value.Null(), errors.New("want a JSON array")
			}
			var texts []string
			for _, item := range list {
				if item == nil {
					continue
				}
				v, err := element.Decode(item)
				if err != nil {
					return value.Null(), err
				}
				texts = append(texts, v.AsText())
			}
			return connectors.SetOf(texts), nil
		},
		Encode: func(v value.Value) (any, error) {
			if !v.IsNull() && v.Kind() != value.KindList {
				return nil, wrongKind(v, "a list")
			}
			list := make([]any, v.Len())
			for i := range list {
				var err error
				if list[i], err = element.Encode(v.At(i)); err != nil {
					return nil, err
				}
			}
			return list, nil
		},
	}
}

// Text returns s as a field value: null if it is empty.
func Text(s string) value.Value {
	if s == "" {
		return value.Null()
	}
	return value.Text(s)
}

func wrongKind(v value.Value, want string) error {
	return fmt.Errorf("the value is %s, want %s", v.Kind(), want)
}

// decodeText also accepts numbers, because many APIs use them as ids.
func decodeText(raw any) (value.Value, error) {
	switch raw := raw.(type) {
	case string:
		return Text(raw), nil
	case json.Number:
		return Text(raw.String()), nil
	}
	return value.Null(), errors.New("want a JSON string")
}

func encodeText(v value.Value) (any, error) {
	switch v.Kind() {
	case value.KindNull:
		return nil, nil
	case value.KindText:
		return v.AsText(), nil
	}
	return nil, wrongKind(v, "text")
}

// decodeNumber also accepts numbers in strings. Whole numbers become integers,
// however they are written.
func decodeNumber(raw any) (value.Value, error) {
	text, err := decodeText(raw)
	if err == nil && text.IsNull() {
		return text, nil
	}
	v, ok := value.ParseDecimal(text.AsText())
	if !ok {
		return value.Null(), errors.New("want a number")
	}
	if n, err := json.Number(v.AsDecimal()).Int64(); err == nil {
		return value.Int(n), nil
	}
	return v, nil
}

func encodeNumber(v value.Value) (any, error) {
	switch v.Kind() {
	case value.KindNull:
		return nil, nil
	case value.KindInt:
		return v.AsInt(), nil
	case value.KindDecimal:
		return json.Number(v.AsDecimal()), nil
	}
	return nil, wrongKind(v, "a number")
}

func decodeBool(raw any) (value.Value, error) {
	b, ok := raw.(bool)
	if !ok {
		return value.Null(), errors.New("want true or false")
	}
	return value.Bool(b), nil
}

func encodeBool(v value.Value) (any, error) {
	switch v.Kind() {
	case value.KindNull:
		return nil, nil
	case value.KindBool:
		return v.AsBool(), nil
	}
	return nil, wrongKind(v, "true or false")
}

func timeEncoder(layout string, kind value.Kind) func(value.Value) (any, error) {
	return func(v value.Value) (any, error) {
		switch v.Kind() {
		case value.KindNull:
			return nil, nil
		case kind:
			return v.AsTime().UTC().Format(layout), nil
		}
		return nil, wrongKind(v, kind.String())
	}
}

// TimeDecoder returns a decoder for texts in any of the layouts. wrap is value.Time or value.Date.
func TimeDecoder(wrap func(time.Time) value.Value, layouts ...string) func(any) (value.Value, error) {
	return func(raw any) (value.Value, error) {
		if raw == "" {
			return value.Null(), nil
		}
		text, _ := raw.(string)
		for _, layout := range layouts {
			if t, err := time.Parse(layout, text); err == nil {
				return wrap(t), nil
			}
		}
		return value.Null(), fmt.Errorf("want a time in the layout %s", layouts[0])
	}
}

// JoinedEncoder returns an encoder that writes a set as one text. It reports problem if an element is not valid.
func JoinedEncoder(separator string, valid func(element string) bool, problem string) func(value.Value) (any, error) {
	return func(v value.Value) (any, error) {
		if !v.IsNull() && v.Kind() != value.KindList {
			return nil, wrongKind(v, "a list")
		}
		elements := connectors.Elements(v)
		for _, e := range elements {
			if !valid(e) {
				return nil, errors.New(problem)
			}
		}
		return strings.Join(elements, separator), nil
	}
}
