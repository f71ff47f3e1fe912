package notes

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// label returns the name under which the system's users know a field of the pact.
func (p *planner) label(f crdt.Field) string {
	locals := p.binding.Locals(f)
	if len(locals) == 0 {
		return string(f)
	}
	return strings.Join(lists.Map(locals, p.localLabel), " / ")
}

func (p *planner) localLabel(name string) string { return cmp.Or(p.field(name).Label, name) }

// showOp is showShared for the value of op.
func (p *planner) showOp(op *crdt.Op) string {
	v, err := p.config.Keyring().Open(op)
	if err != nil {
		return "(a value that cannot be read)"
	}
	return p.showShared(op.Key.Field, v)
}

// showShared returns a value of the pact as text, in the system's own terms where it has any.
func (p *planner) showShared(f crdt.Field, v value.Value) string {
	field, known := p.config.Pact.Field(f)
	if !known { // an element of a set
		return show(v)
	}
	if locals := p.binding.Locals(f); field.Type == pact.TypeRichText && v.Kind() == value.KindText && len(locals) == 1 {
		return typedText(p.field(locals[0]).Format, v.AsText())
	}
	if field.Type == pact.TypeRef && !v.IsNull() {
		return p.showTarget(plan.RecordIDOf(v))
	}
	if len(field.Choices()) > 0 {
		if local, problem := p.binding.Put(f, v, nil); problem == nil && len(local) > 0 {
			return p.showLocal(f, local.Map())
		}
	}
	return show(v)
}

// showTarget returns the number that the target of a reference has in this system.
func (p *planner) showTarget(id crdt.RecordID) string {
	number := "(another ticket)"
	_ = p.config.Store.View(func(tx store.Tx) error { // after an error, the note is still worth writing
		sh, err := p.synced(tx, id)
		if sh != nil {
			number = cmp.Or(sh.Number, string(sh.Key))
		}
		return err
	})
	return number
}

// showLocal returns the local values of a field of the pact as text. Several local fields
// get a line each, with their labels.
func (p *planner) showLocal(f crdt.Field, fields map[string]value.Value) string {
	locals := p.binding.Locals(f)
	if len(locals) == 1 {
		return showField(p.field(locals[0]), fields[locals[0]])
	}
	var lines []string
	for _, name := range locals {
		lines = append(lines, p.localLabel(name)+": "+cmp.Or(showField(p.field(name), fields[name]), "(empty)"))
	}
	return strings.Join(lines, "\n")
}

// isEmpty reports whether users see no value in any local field of f.
func (p *planner) isEmpty(f crdt.Field, fields map[string]value.Value) bool {
	return !slices.ContainsFunc(p.binding.Locals(f), func(name string) bool { return showField(p.field(name), fields[name]) != "" })
}

// showField returns the value of one local field as its users see it.
func showField(field connectors.FieldSchema, v value.Value) string {
	if text, format, ok := connectors.SplitFormatted(v); ok {
		return plainText(format, text)
	}
	if v.Kind() == value.KindText {
		_, text := wording.CutIntro(plainText(field.Format, v.AsText()))
		return cmp.Or(field.ValueLabels[v.AsText()], text)
	}
	return show(v)
}

// plainText removes the markup that users do not type. A text that cannot be converted keeps it.
func plainText(format connectors.TextFormat, text string) string {
	if format != connectors.FormatADF && format != connectors.FormatHTML {
		return text
	}
	markdown, err := markup.Read(markup.Format(format), text)
	if err != nil {
		return text
	}
	return typedText(format, markdown)
}

// typedText returns CommonMark as users type it into a field of the given format, so that they can copy
// it from a note. A text that cannot be converted is returned as it is.
func typedText(format connectors.TextFormat, markdown string) string {
	if format == "" || format == connectors.FormatADF || format == connectors.FormatHTML {
		format = connectors.FormatPlain
	}
	text, err := markup.Write(markup.Format(format), markdown, "")
	if err != nil {
		return markdown
	}
	return text
}

func show(v value.Value) string {
	if amount, currency, ok := connectors.SplitMoney(v); ok {
		return amount + " " + currency
	}
	var parts []string
	switch v.Kind() {
	case value.KindNull:
	case value.KindText:
		return v.AsText()
	case value.KindDate:
		return v.AsTime().UTC().Format(time.DateOnly)
	case value.KindTime:
		return v.AsTime().UTC().Format("2006-01-02 15:04 MST")
	case value.KindBytes:
		return "(a link to another record)"
	case value.KindList:
		for i := range v.Len() {
			parts = append(parts, show(v.At(i)))
		}
		if v.Len() > 0 && v.At(0).Kind() == value.KindMap {
			return strings.Join(parts, "\n") // one line for each item
		}
	case value.KindMap:
		for i, key := range v.Keys() {
			parts = append(parts, key+": "+show(v.At(i)))
		}
	default:
		return v.String()
	}
	return strings.Join(parts, ", ")
}
