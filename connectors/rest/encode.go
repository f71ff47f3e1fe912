package rest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/rest/jsonpath"
	"github.com/entente-sync/entente/crdt/value"
)

// put writes v into doc at the field's path, and returns the new document.
func (o *object) put(ctx context.Context, f *field, doc any, v value.Value) (any, error) {
	if f.hasParts() && !f.isList() && f.encode == nil && (!v.IsNull() || len(f.write) == 0) {
		// The parts go into the existing object, which keeps the members that are not parts.
		existing, _ := f.write.Get(doc) // nil if there is none
		object, err := o.putParts(ctx, f, existing, v)
		return f.write.Set(doc, object), err
	}
	raw, err := o.encode(ctx, f, v)
	return f.write.Set(doc, raw), err
}

func (o *object) putParts(ctx context.Context, f *field, doc any, v value.Value) (_ any, err error) {
	if !v.IsNull() && v.Kind() != value.KindMap {
		return nil, fmt.Errorf("the value is %s, want %s", v.Kind(), f.kind)
	}
	for _, p := range f.parts {
		part, _ := v.Get(p.name)
		// Items are written whole, so an empty part needs no clearing, and a new item has no ID.
		if p.ReadOnly || part.IsNull() && f.isList() {
			continue
		}
		if doc, err = o.put(ctx, p, doc, part); err != nil {
			return nil, fmt.Errorf("%s: %w", p.name, err)
		}
	}
	return doc, nil
}

// encode returns the JSON that is written for v.
func (o *object) encode(ctx context.Context, f *field, v value.Value) (raw any, err error) {
	switch {
	case v.IsNull() && f.empty != nil:
		return f.empty.Eval(o.vars)
	case v.IsNull() && f.isList():
		return []any{}, nil
	case v.IsNull() && f.isText() && f.Format != string(connectors.FormatADF):
		return "", nil
	case v.IsNull():
		return nil, nil
	case !f.isList():
		raw, err = o.encodeOne(ctx, f, v)
	case v.Kind() != value.KindList:
		err = fmt.Errorf("the value is %s, want a list", v.Kind())
	default:
		list := make([]any, v.Len())
		for i := 0; i < len(list) && err == nil; i++ {
			list[i], err = o.encodeOne(ctx, f, v.At(i))
		}
		raw = list
	}
	if err != nil || f.encode == nil {
		return raw, err
	}
	if raw, err = f.encode.Eval(o.vars.With("it", raw)); err != nil {
		return nil, &settingError{f.setting + ".encode", err}
	}
	return raw, nil
}

// encodeOne converts a single value, or one element of a collection.
func (o *object) encodeOne(ctx context.Context, f *field, v value.Value) (raw any, err error) {
	switch kind := v.Kind(); {
	case f.hasParts():
		return o.putParts(ctx, f, nil, v)
	case f.kind == connectors.FieldJSON:
		return schema.ToJSON(v, func(v value.Value) (any, error) { return v.String(), nil })
	case f.kind == connectors.FieldNumber && decimalText(v) != "":
		d, _ := value.ParseDecimal(decimalText(v))
		n := json.Number(shift(d, f.Scale).AsDecimal())
		if _, err := n.Int64(); err != nil && f.Scale > 0 {
			return nil, fmt.Errorf("the number has more than %d decimal places or is too large", f.Scale)
		}
		raw = n
	case f.kind == connectors.FieldBool && kind == value.KindBool:
		raw = v.AsBool()
	case f.kind == connectors.FieldTime && kind == value.KindTime:
		raw = f.times.format(v.AsTime())
	case f.kind == connectors.FieldDate && kind == value.KindDate:
		year, month, day := v.AsTime().UTC().Date()
		raw = f.times.format(time.Date(year, month, day, 0, 0, 0, 0, f.times.zone))
	case kind != value.KindText, slices.Contains([]string{"number", "bool", "date", "datetime"}, f.Type):
		return nil, fmt.Errorf("the value is %s, want %s", kind, f.kind)
	case f.Values != nil && !slices.Contains(f.Values, v.AsText()):
		return nil, mismatch(f.setting+".values", "the value is not listed")
	case f.Format == string(connectors.FormatADF) && f.As == "":
		err = httpx.DecodeJSON([]byte(v.AsText()), &raw)
	default:
		raw, err = o.idOf(ctx, f, v.AsText())
	}
	if err != nil {
		return nil, err
	}
	return convert(raw, f.As)
}

// convert returns a scalar in the JSON type that Part.As names.
func convert(raw any, as string) (any, error) {
	text, _ := jsonpath.Text(raw)
	switch {
	case as == "":
		return raw, nil
	case as == "string":
		return text, nil
	case raw == true:
		return json.Number("1"), nil
	case raw == false:
		return json.Number("0"), nil
	}
	d, ok := value.ParseDecimal(text)
	if !ok {
		return nil, errors.New("the value is not a number")
	}
	return json.Number(d.AsDecimal()), nil
}
