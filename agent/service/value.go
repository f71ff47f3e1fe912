package service

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Value formats a value for display. A reference to a record becomes the record's ID.
func Value(v value.Value) *adminv1.FieldValue {
	if v.Kind() == value.KindText {
		return &adminv1.FieldValue{Text: v.AsText()}
	}
	return &adminv1.FieldValue{Text: format(v), Empty: v.IsNull()}
}

// format is like v.String, but shows references as record IDs, money as "12.5 USD", and SQL literals as their text,
// also inside lists and maps.
func format(v value.Value) string {
	if kind, text := literal.Split(v); kind != "" {
		return text
	}
	if amount, currency, ok := connectors.SplitMoney(v); ok {
		return amount + " " + currency
	}
	parts := make([]string, v.Len())
	for i := range parts {
		parts[i] = format(v.At(i))
	}
	switch b := v.AsBytes(); {
	case len(b) == len(crdt.RecordID{}):
		return crdt.RecordID(b).String()
	case v.Kind() == value.KindList:
		return "[" + strings.Join(parts, ", ") + "]"
	case v.Kind() == value.KindMap:
		for i, key := range v.Keys() {
			parts[i] = key + ": " + parts[i]
		}
		return "{" + strings.Join(parts, ", ") + "}"
	}
	return v.String()
}

// RegisterValue formats a value according to the type of its register.
func RegisterValue(p *pact.Pact, key crdt.Key, v value.Value) *adminv1.FieldValue {
	_, _, isShare := key.Field.ShareOf()
	_, isBaseline := key.Field.BaselineOf()
	switch {
	case IsEntry(p, key) && key.Field == pact.FieldEntry:
		return &adminv1.FieldValue{Text: scan.EntryText(v)}
	case isShare:
		return &adminv1.FieldValue{Kind: adminv1.FieldValue_KIND_COUNTER_SHARE, Text: signed(scaleOf(p, key), v.AsInt())}
	case isBaseline:
		found, _ := v.Get("found")
		if found.Kind() == value.KindInt {
			return &adminv1.FieldValue{Text: scaleOf(p, key).Format(found.AsInt())}
		}
		return Value(found)
	case key.Field.IsPart() && v.IsNull():
		return &adminv1.FieldValue{Kind: adminv1.FieldValue_KIND_REMOVED}
	}
	out := Value(v)
	if f, ok := p.Field(key.Field); ok && key.Type == p.Record {
		out.Text, out.Choice = f.ValueName(out.Text), f.Type == pact.TypeEnum && !out.Empty
	}
	return out
}

// scaleOf returns the scale of the counter that key names or belongs to, or 0.
func scaleOf(p *pact.Pact, key crdt.Key) pact.Scale {
	f, _ := p.Field(model.VisibleField(key.Field))
	if t, ok := p.RecordType(key.Type); ok {
		f, _ = t.Field(model.VisibleField(key.Field))
	}
	return pact.CounterScale(f)
}

// signed formats a change of a counter, such as +3 or -0.50.
func signed(s pact.Scale, units int64) string {
	if units < 0 {
		return s.Format(units)
	}
	return "+" + s.Format(units)
}

// IsEntry reports whether key belongs to a comment or another entry, rather than to a record.
func IsEntry(p *pact.Pact, key crdt.Key) bool {
	_, isRecord := p.RecordType(key.Type)
	return !isRecord
}

// Version describes a version whose value is not known.
func Version(id crdt.OpID, stamp crdt.Stamp) *adminv1.FieldVersion {
	return &adminv1.FieldVersion{Op: id.String(), Site: string(id.Author.Site), Agent: string(id.Author.Agent), At: Time(stamp.Millis())}
}

// OpVersion describes an op with its value, which is nil if it cannot be opened.
func (e *Env) OpVersion(p *pact.Pact, op *crdt.Op) *adminv1.FieldVersion {
	out := Version(op.ID(), op.Stamp)
	switch v, err := e.Keyring().Open(op); {
	case err != nil:
	case IsDelete(op):
		out.Value = &adminv1.FieldValue{Kind: adminv1.FieldValue_KIND_DELETED}
	default:
		out.Value = RegisterValue(p, op.Key, v)
		if out.Value.Choice && out.Value.Text != v.AsText() {
			out.Value.Text = cmp.Or(e.currentName(op.Key, v), out.Value.Text)
		}
	}
	return out
}

// currentName returns the name that a pact.OwnValue has in its system now, or "" if that is unknown.
func (e *Env) currentName(key crdt.Key, v value.Value) string {
	for _, s := range e.SystemsFor(key) {
		if name := binding.CurrentName(s.adaptedBinding(), key.Field, v); name != "" {
			return name
		}
	}
	return ""
}

// fieldValue is like Value for a register of a record, and shows a pact.OwnValue by its name.
func fieldValue(p *pact.Pact, register crdt.Field, v value.Value) *adminv1.FieldValue {
	out := Value(v)
	if f, ok := p.Field(register); ok {
		out.Text = f.ValueName(out.Text)
	}
	return out
}

// IsDelete reports whether op deletes a record or an entry of a collection.
func IsDelete(op *crdt.Op) bool {
	l, err := crdt.DecodeLifecycle(op.Value)
	return op.Key.Field == crdt.FieldLifecycle && err == nil && l.Deleted
}

// EntryAuthor returns the author of a comment or another entry. It returns "" if op is
// not an entry.
func (e *Env) EntryAuthor(p *pact.Pact, op *crdt.Op) string {
	v, err := e.Keyring().Open(op)
	if err != nil || !IsEntry(p, op.Key) {
		return ""
	}
	author, _ := v.Get("author")
	email, _ := author.Get("email")
	return cmp.Or(email.AsText(), authorName(v))
}

// authorName returns the name of the author in the content of an entry, or "".
func authorName(entry value.Value) string {
	author, _ := entry.Get("author")
	name, _ := author.Get("name")
	return name.AsText()
}

// NameRefs replaces record IDs in the values of a field with references, also inside items, by the
// names that users know: the target's natural key, or else "tracker:OPS-12". It ignores other fields,
// nil values and records without such a name. p is the view for the referring record.
func (e *Env) NameRefs(tx store.Tx, p *pact.Pact, register string, values ...*adminv1.FieldValue) error {
	field, ok := p.Field(p.FieldOf(crdt.Key{Type: p.Record, Field: crdt.Field(register)}))
	if !ok {
		return nil
	}
	for _, ref := range field.Refs() {
		for _, v := range values {
			for _, text := range recordIDPattern.FindAllString(v.GetText(), -1) {
				name, err := e.nameRecord(tx, p.ViewFor(p.Target(ref)), text)
				if err != nil {
					return err
				}
				v.Text = strings.Replace(v.Text, text, name, 1)
			}
		}
	}
	return nil
}

var recordIDPattern = regexp.MustCompile(`\b[0-9a-f]{32}\b`)

// nameRecord returns the name of the record of type p.Record whose ID is text, or else text.
func (e *Env) nameRecord(tx store.Tx, p *pact.Pact, text string) (string, error) {
	id, _ := crdt.ParseRecordID(text) // it matches recordIDPattern
	key := recordKey(p, id)
	if f := nameField(p); f != nil {
		r, _, err := txn.Desired(tx, key.Sibling(f.Name))
		if err != nil {
			return "", err
		}
		if v, err := e.Keyring().Open(&r.Op); !r.IsZero() && err == nil && v.AsText() != "" {
			return v.AsText(), nil
		}
	}
	locals, err := e.LocalRecords(tx, key)
	var names []string
	for _, l := range locals {
		names = append(names, l.System+":"+cmp.Or(l.Number, l.Key))
	}
	return cmp.Or(strings.Join(names, " "), text), err
}
