package schema

import (
	"encoding/json"
	"errors"

	"github.com/entente-sync/entente/crdt/value"
)

// FromJSON converts decoded JSON of up to depth levels to a value. number decodes each json.Number.
func FromJSON(raw any, depth int, number func(any) (value.Value, error)) (v value.Value, err error) {
	if depth == 0 {
		return v, errors.New("the JSON of a field is nested too deeply")
	}
	switch raw := raw.(type) {
	case string:
		return value.Text(raw), nil
	case bool:
		return value.Bool(raw), nil
	case json.Number:
		return number(raw)
	case []any:
		list := make([]value.Value, len(raw))
		for i := range raw {
			if list[i], err = FromJSON(raw[i], depth-1, number); err != nil {
				return v, err
			}
		}
		return value.List(list...), nil
	case map[string]any:
		members := make(map[string]value.Value, len(raw))
		for name := range raw {
			if members[name], err = FromJSON(raw[name], depth-1, number); err != nil {
				return v, err
			}
		}
		return value.Map(members), nil
	}
	return v, nil
}

// ToJSON reverses FromJSON. other encodes the values for which JSON has no type, such as times and bytes.
func ToJSON(v value.Value, other func(value.Value) (any, error)) (raw any, err error) {
	switch v.Kind() {
	case value.KindNull:
		return nil, nil
	case value.KindText:
		return v.AsText(), nil
	case value.KindBool:
		return v.AsBool(), nil
	case value.KindInt, value.KindDecimal:
		return json.Number(v.String()), nil
	case value.KindList:
		list := make([]any, v.Len())
		for i := range list {
			if list[i], err = ToJSON(v.At(i), other); err != nil {
				return nil, err
			}
		}
		return list, nil
	case value.KindMap:
		members := make(map[string]any, v.Len())
		for _, key := range v.Keys() {
			member, _ := v.Get(key)
			if members[key], err = ToJSON(member, other); err != nil {
				return nil, err
			}
		}
		return members, nil
	default:
		return other(v)
	}
}
