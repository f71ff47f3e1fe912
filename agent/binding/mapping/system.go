package mapping

import (
	"cmp"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file adapts a rule to the system that it is used with. A binding file does not say that Jira's summary has at most 255
// characters, or which markup a description uses. ForField takes these facts from the system's schema.

// ForField returns a copy of r that uses the type, text format, syntax and length limit of the local field f. isKey is true if
// the field is part of the natural key. The text of a key is never shortened or adapted to the syntax, because it could then
// identify another record.
func (r *Rule) ForField(f connectors.FieldSchema, isKey bool) *Rule {
	out := *r.ForParts(f.Items)
	out.localKind = f.Kind
	out.account, out.isKey = &f, isKey
	if r.ByCategory && r.Table != nil {
		out.Table = r.Table.withCategories(&f)
	}
	if r.isText() && !isKey || r.Field.Type == pact.TypeTextSet {
		out.limit, out.syntax = limit{characters: f.MaxLength, bytes: f.MaxBytes, utf16: f.Syntax.UTF16 && f.MaxLength > 0}, f.Syntax
	}
	format := markup.Format(f.Format)
	if f.Kind == connectors.FieldText {
		format = markup.Plain
	}
	switch {
	case IsDerived(r) && r.Table == nil && f.Kind == connectors.FieldRichText && r.Field.Type != pact.TypeText:
		out.Format = cmp.Or(r.FormatOverride, format)
	case !r.isText() || r.Read != nil:
	case r.Field.Type == pact.TypeRichText:
		out.Format = cmp.Or(r.FormatOverride, format)
	case format == markup.ADF || format == markup.HTML: // a plain text needs no conversion for the other formats
		out.Format = format
	}
	out.limit = out.limit.in(out.Format)
	return &out
}

// InZone returns a copy of r that takes the day of a local time in the zone of the system, unless the binding names a zone. zone
// may be nil. It is not part of the rule's digest, so a date that has synced already is converted again only when it changes.
func InZone(r *Rule, zone *time.Location) *Rule {
	if r.ExplicitZone || r.Field.Type != pact.TypeDate {
		return r
	}
	out := *r
	out.systemZone, out.lacksZone = zone, zone == nil
	return &out
}

// isText reports whether the rule maps a text or rich text to one local field, without a table. It is false for an exact field,
// which copies an SQL column unchanged.
func (r *Rule) isText() bool {
	return (r.Field.Type == pact.TypeText || r.Field.Type == pact.TypeRichText) && !r.Field.Exact && r.Table == nil && len(r.Locals) == 1
}

// forValue returns the rule with which to read the local value v, and the value to give it. These are usually r and v. A
// connector may tag a single value with a format of its own, such as an HTML e-mail in a plain text field (see
// connectors.Formatted). forValue then removes the tag, and returns either a rule for that format or the value as plain text.
func (r *Rule) forValue(v value.Value) (*Rule, value.Value) {
	text, format, ok := connectors.SplitFormatted(v)
	if !ok || r.Field.Type == pact.TypeJSON {
		return r, v
	}
	if !r.isText() || r.Read != nil {
		return r, asPlain(v)
	}
	out := *r
	out.Format = cmp.Or(r.FormatOverride, markup.Format(format))
	return &out, value.Text(text)
}

// asPlain renders a value that has a format of its own as plain text, for tables and
// expressions. A text that cannot be converted keeps its markup.
func asPlain(v value.Value) value.Value {
	text, format, ok := connectors.SplitFormatted(v)
	if !ok {
		return v
	}
	if markdown, err := markup.Read(markup.Format(format), text); err == nil {
		if plain, err := markup.Write(markup.Plain, markdown, ""); err == nil {
			text = plain
		}
	}
	return value.Text(text)
}

// VisibleText returns a text as filters see it; see markup.VisibleText. An empty format means plain.
func VisibleText(format markup.Format, text string) (string, *model.Problem) {
	visible, err := markup.VisibleText(cmp.Or(format, markup.Plain), text)
	if err != nil {
		return "", textProblem("the text cannot be read as "+string(format), err)
	}
	return Canonical(value.Text(visible)).AsText(), nil
}
