package schema

import (
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Lines is like Text, but converts CRLF line endings to LF.
func Lines(s string) value.Value { return Text(strings.ReplaceAll(s, "\r\n", "\n")) }

// Untyped returns the codec of a field that the system stores as a string,
// whatever its type. It reads text with LF line endings. It writes null as "",
// booleans as yes and no, and numbers and dates in their usual notation.
func Untyped(yes, no string) Codec {
	return Codec{
		Decode: func(raw any) (value.Value, error) {
			v, err := decodeText(raw)
			return Lines(v.AsText()), err
		},
		Encode: func(v value.Value) (any, error) {
			switch v.Kind() {
			case value.KindNull:
				return "", nil
			case value.KindText:
				return v.AsText(), nil
			case value.KindInt, value.KindDecimal, value.KindDate:
				return v.String(), nil
			case value.KindBool:
				if v.AsBool() {
					return yes, nil
				}
				return no, nil
			}
			return nil, wrongKind(v, "text, a number, a date or a boolean")
		},
	}
}

// Unapplied returns the first field of the update w that the system ignored, for
// systems that report success regardless. rec is the record as read after w.
//
// A field counts as applied if rec has the written value, or if the history shows
// that the account set it, because another user may have changed it since. Fields
// that rec lacks are not checked, and neither are those in rewritten, whose text
// the system changes.
func (t Table) Unapplied(w connectors.Write, rec *connectors.Record, rewritten ...string) (field string, found bool) {
	wanted := make(map[string]value.Value, len(w.Fields)+len(w.Deltas))
	maps.Copy(wanted, w.Fields)
	for name, delta := range w.Deltas {
		wanted[name] = delta.Apply(rec.Fields[name])
	}
	for _, name := range lists.SortedKeys(wanted) {
		f, _ := t.Lookup(name)
		got, ok := rec.Fields[name]
		if !ok || slices.Contains(rewritten, name) || f.matches(got, wanted[name], rec) {
			continue
		}
		setByAccount := func(c connectors.Change) bool {
			return c.Actor.Self && c.Field == name && f.matches(c.New, wanted[name], rec)
		}
		if !slices.ContainsFunc(rec.History, setByAccount) {
			return name, true
		}
	}
	return "", false
}

// matches reports whether got is what a read returns after want was written.
func (f Field) matches(got, want value.Value, rec *connectors.Record) bool {
	switch {
	case want.Kind() == value.KindList:
		return got.Equal(connectors.SetOf(connectors.Elements(want)))
	case f.Kind == connectors.FieldPerson:
		id := rec.People[got.AsText()].ID
		return strings.EqualFold(got.AsText(), want.AsText()) || id != "" && strings.EqualFold(id, want.AsText())
	case f.Kind == connectors.FieldEnum:
		return strings.EqualFold(got.AsText(), want.AsText())
	case got.Equal(want):
		return true
	}
	raw, err := f.Encode(want)
	if err != nil {
		return false
	}
	stored, err := f.Decode(raw)
	return err == nil && got.Equal(stored)
}
