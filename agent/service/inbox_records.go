package service

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxTextRunes limits InboxValue.text.
const maxTextRunes = 2000

func clipText(text string) string {
	if runes := []rune(text); len(runes) > maxTextRunes {
		return string(runes[:maxTextRunes-1]) + "…"
	}
	return text
}

// spaced returns a name of the pact as words: "in progress" for in_progress.
func spaced(name string) string { return strings.ReplaceAll(name, "_", " ") }

// describeChange returns the record and the value of a hold.
func (v *inboxView) describeChange(h *model.Hold) (*adminv1.InboxRecord, error) {
	out := &adminv1.InboxRecord{Id: changeID(h.System, h.Record, h.Field), Since: Time(h.SinceMillis), Actions: v.withBoth(h, recordActions(h))}
	if !v.readOnly { // it may quote a value
		out.Message = h.Message
	}
	d, err := waits.DecisionOn(v.tx, h)
	if err != nil {
		return nil, err
	}
	if d.Resolves(h) {
		out.Decision, out.DecidedBy = admin.Acknowledge, d.By
	}
	if d.Skips(h) {
		out.Decision = admin.Skip
	}
	if h.Rival != "" {
		number, err := waits.LocalNumber(v.tx, &model.Hold{System: h.System, Key: h.Rival})
		if err != nil {
			return nil, err
		}
		out.Rival = cmp.Or(number, string(h.Rival))
	}
	if system := v.System(h.System); system != nil && !h.IsDropReport() {
		if err := v.addChange(out, system, h); err != nil {
			return nil, err
		}
	}
	if h.Key == "" || len(out.Copies) > 0 && out.Copies[0].Key == string(h.Key) {
		return out, nil
	}
	number, err := waits.LocalNumber(v.tx, h)
	own := &adminv1.InboxCopy{System: v.describeSystem(h.System), Key: string(h.Key), Number: cmp.Or(number, string(h.Key))}
	out.Copies = slices.Insert(out.Copies, 0, own)
	return out, err
}

// addChange adds what the pact and the shadows have about the record of a hold.
func (v *inboxView) addChange(out *adminv1.InboxRecord, system *System, h *model.Hold) (err error) {
	key, name := system.RecordKey(h.Record), h.PactField()
	entry, err := v.findEntry(system.Pact, h.Record)
	if err != nil {
		return err
	}
	if entry != nil {
		key.Record, name = ParentRecord(v.Keyring(), system.Pact, entry), system.Pact.FieldOf(entry.Key)
	}
	stored, err := isStored(v.tx, key)
	if err != nil {
		return err
	}
	if !stored && h.Key != "" { // a comment or file that was not sent
		if key.Record, stored, err = shadow.ByKey(v.tx, h.System, h.Key); err != nil {
			return err
		}
	}
	out.Field = describeField(system, name)
	if stored {
		if err := v.addRecord(out, key.Sibling(name), system.Name); err != nil {
			return err
		}
	}
	if entry != nil {
		out.Waiting = v.describeOp(system.Pact, entry)
		return nil
	}
	out.Waiting, err = v.waitingValue(system, h)
	return err
}

// findEntry returns the content of the comment, worklog or file with an ID, or nil if there is none.
func (v *inboxView) findEntry(p *pact.Pact, id crdt.RecordID) (*crdt.Op, error) {
	key := recordKey(p, id).Sibling(pact.FieldEntry)
	for _, key.Type = range p.IDTypes() {
		if !IsEntry(p, key) {
			continue
		}
		r, _, err := txn.Desired(v.tx, key)
		if err != nil {
			return nil, err
		}
		if !r.IsZero() {
			return &r.Op, nil
		}
	}
	return nil, nil
}

// addRecord adds the title and the copies of a shared record, with the present values of key.Field. The copy in the
// system first leads.
func (v *inboxView) addRecord(out *adminv1.InboxRecord, key crdt.Key, first string) (err error) {
	p := v.PactFor(key)
	if out.Title, err = v.titleOf(p, key); err != nil {
		return err
	}
	out.Record = key.Record.String()
	systems := v.SystemsFor(key)
	slices.SortStableFunc(systems, func(a, b *System) int { return cmp.Compare(boolRank(b.Name == first), boolRank(a.Name == first)) })
	for _, system := range systems {
		sh, linked, err := localfeed.Shadow(v.tx, system.Name, key.Record)
		if err != nil {
			return err
		}
		if !linked {
			continue
		}
		c := &adminv1.InboxCopy{System: v.describeSystem(system.Name), Key: string(sh.Key), Number: shadowNumber(sh)}
		field, known := p.Field(key.Field)
		if known && isShort(field) && !sh.State().IsPaused() && sh.Field(key.Field).Observed != "" {
			c.Present = &adminv1.InboxValue{Text: clipText(localText(system, key.Field, sh.Field(key.Field).Observed.Tuple()))}
		}
		out.Copies = append(out.Copies, c)
	}
	numbers, err := reports.NumbersOf(v.tx, v.Keyring(), key)
	for _, n := range numbers {
		if link, ok := n.Ticket(v.Engine.Core()); ok && n.Site != v.Site {
			out.Copies = append(out.Copies, &adminv1.InboxCopy{System: &adminv1.InboxSystem{Title: string(n.Site)}, Number: link.Number})
		}
	}
	return err
}

func boolRank(b bool) int {
	if b {
		return 1
	}
	return 0
}

// isShort reports whether the local value of a field reads well in one line.
func isShort(f *pact.Field) bool {
	return f.Type != pact.TypeRichText && f.Type != pact.TypeJSON && !f.Type.IsCollection() && !f.Type.HasParts() && !f.Type.IsSet()
}

// titleOf is like [Title]. It names a row without a title by its primary key, as in "id 7".
func (v *inboxView) titleOf(p *pact.Pact, key crdt.Key) (string, error) {
	title, err := Title(v.view(v.tx), p, key)
	if err != nil || title != "" || !p.PrimaryKey {
		return clipText(title), err
	}
	var columns []string
	for _, f := range p.Key {
		r, _, err := txn.Desired(v.tx, key.Sibling(f))
		if err != nil {
			return "", err
		}
		if column, err := v.Keyring().Open(&r.Op); !r.IsZero() && err == nil {
			columns = append(columns, string(f)+" "+Value(column).Text)
		}
	}
	return clipText(strings.Join(columns, ", ")), nil
}

// describeField returns nil unless name is a field of the system's pact. A ticket's fields have the same names in most
// systems, so only a field that an administrator has added goes by its local label.
func describeField(system *System, name crdt.Field) *adminv1.InboxField {
	field, ok := system.Pact.Field(name)
	if !ok {
		return nil
	}
	out := &adminv1.InboxField{Name: string(name), Type: string(field.Type), Label: spaced(string(name))}
	if locals := system.Binding.Locals(name); len(locals) == 1 && localSchema(system, locals[0]).Custom {
		out.Label = cmp.Or(localSchema(system, locals[0]).Label, out.Label)
	}
	return out
}

// localSchema returns the last known description of a local field, or the zero value.
func localSchema(system *System, name string) (field connectors.FieldSchema) {
	if schema := system.Schema.Load(); schema != nil {
		field, _ = schema.Field(name)
	}
	return field
}

// localText returns the local values of a pact's field as the system's users see them.
func localText(system *System, field crdt.Field, values model.Tuple) string {
	var parts []string
	byName := values.Map()
	for _, name := range system.Binding.Locals(field) {
		if local := byName[name]; !local.IsNull() {
			text := Value(local).Text
			parts = lists.Add(parts, cmp.Or(localSchema(system, name).ValueLabels[text], text)) // a status and its resolution may both be Done
		}
	}
	return strings.Join(parts, " / ")
}

// termIn returns the value that a system's rules write for one of a field's choices, or "" if they write none.
func termIn(system *System, field crdt.Field, choice value.Value) string {
	b := system.adaptedBinding()
	if !slices.Contains(b.Fields(), field) {
		return ""
	}
	local, problem := b.Put(field, choice, nil)
	if problem != nil {
		return ""
	}
	return localText(system, field, local)
}

// waitingValue returns the value of a field's hold, or nil if that is not known.
func (v *inboxView) waitingValue(system *System, h *model.Hold) (*adminv1.InboxValue, error) {
	if h.Subject != "" || h.Outgoing && h.Value != "" {
		return v.heldLocalValue(system, h)
	}
	_, isElement := h.Field.ElementOf()
	field, isField := system.Pact.Field(h.PactField())
	if !isField || h.Outgoing && !isElement || field.Type.IsCollection() {
		return nil, nil
	}
	r, _, err := txn.Desired(v.tx, system.RecordKey(h.Record).Sibling(h.Field))
	if err != nil {
		return nil, err
	}
	shared, unreadable := v.Keyring().Open(&r.Op)
	if r.IsZero() || unreadable != nil || !isElement && r.Op.ID() != h.Version {
		return nil, nil
	}
	out := v.describeOp(system.Pact, &r.Op)
	if len(field.Refs()) > 0 {
		named := Value(shared)
		err := v.NameRefs(v.tx, system.Pact, string(h.Field), named)
		out.Text = clipText(named.Text)
		return out, err
	}
	if key := Value(field.General(shared)).Text; !shared.IsNull() && len(key) <= maxValueBytes {
		out.Key = key
	}
	if len(field.Choices()) == 0 || shared.IsNull() {
		return out, nil
	}
	if _, isOwn := field.OwnValue(shared.AsText()); !isOwn { // an own value has its name already
		out.Text = spaced(out.Text)
		for _, other := range v.counterparts(system) {
			out.Text = cmp.Or(termIn(other, field.Name, shared), out.Text)
		}
	}
	if out.Missing = missingOption(system, h, shared); out.Missing != "" {
		out.Key = Value(shared).Text
	}
	return out, nil
}

// missingOption returns the local value that the rules write for a received one, if the system no longer has it.
func missingOption(system *System, h *model.Hold, shared value.Value) string {
	locals := system.Binding.Locals(h.Field)
	if len(locals) == 0 || h.Code != model.CodeInvalid && h.Code != mapping.CodeUnmapped && h.Code != mapping.CodeNoPath {
		return ""
	}
	written, problem := system.adaptedBinding().Put(h.Field, shared, nil)
	option, schema := written.Map()[locals[0]].AsText(), localSchema(system, locals[0])
	isListed := len(schema.Values) == 0 || slices.Contains(schema.Values, option)
	if problem != nil || option == "" || isListed {
		return ""
	}
	return cmp.Or(schema.ValueLabels[option], option)
}

// heldLocalValue returns Hold.Value. A read-only caller gets it only for a shared record.
func (v *inboxView) heldLocalValue(system *System, h *model.Hold) (*adminv1.InboxValue, error) {
	shared, err := IsShared(v.tx, h.System, h.Key)
	if err != nil || h.Value == "" || !shared && v.readOnly {
		return nil, err
	}
	if !shared {
		v.unshared[h.System] = append(v.unshared[h.System], string(h.Key))
	}
	out := &adminv1.InboxValue{Text: h.Value, Key: h.Value, Origin: h.System}
	if locals := system.Binding.Locals(h.PactField()); len(locals) > 0 {
		out.Text = cmp.Or(localSchema(system, locals[0]).ValueLabels[h.Value], h.Value)
	}
	return out, nil
}

// describeOp returns the value of an op, with the author of an entry. It returns nil if the op cannot be opened.
func (v *inboxView) describeOp(p *pact.Pact, op *crdt.Op) *adminv1.InboxValue {
	out := v.describeVersion(v.OpVersion(p, op))
	if content, err := v.Keyring().Open(op); err == nil && out != nil && IsEntry(p, op.Key) {
		size, _ := content.Get("bytes")
		out.Author, out.Bytes = cmp.Or(authorName(content), v.EntryAuthor(p, op)), size.AsInt()
	}
	return out
}

// describeVersion returns nil for a version without a value.
func (v *inboxView) describeVersion(version *adminv1.FieldVersion) *adminv1.InboxValue {
	if version.GetValue() == nil {
		return nil
	}
	out := &adminv1.InboxValue{Author: version.User, At: version.At, Deleted: version.Value.Kind == adminv1.FieldValue_KIND_DELETED}
	if !version.Value.Empty {
		out.Text = clipText(version.Value.Text)
	}
	if version.Site != string(v.Site) {
		out.Origin = version.Site
	}
	return out
}

// labelChoices gives the pact's values the names that they have in the only other system.
func (e *Env) labelChoices(item *adminv1.InboxItem, choices *adminv1.InboxChoices) {
	if !item.Outgoing {
		return
	}
	other := e.System(item.Other.GetName())
	labels := lists.Map(choices.Values, func(c *adminv1.ValueChoice) string {
		if other == nil { // a partner keeps its names to itself
			return spaced(c.Label)
		}
		return termIn(other, crdt.Field(item.Field.Name), value.Text(c.Value))
	})
	for i, c := range choices.Values {
		if isUnique := slices.Index(labels, labels[i]) == i; labels[i] != "" && isUnique {
			c.Label = labels[i]
		} else if labels[i] != "" {
			c.Label = labels[i] + " (" + c.Label + ")"
		}
	}
}
