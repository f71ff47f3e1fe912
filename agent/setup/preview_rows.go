package setup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/readable"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// maxEntryRows limits the rows for the comments that are copied, and those for the comments that stay. It applies to files too.
	maxEntryRows = 3
	// maxTriedFields is the most fields for which every edit is tried.
	maxTriedFields = 20
	// maxShownLength limits the text of a value, in characters.
	maxShownLength = 4000
)

// shownRecord is one side of a preview.
type shownRecord struct {
	*sampledSystem
	record connectors.Record
	// rules is the binding, fitted to the system and the record. It is nil for a shared record, whose texts need no conversion.
	rules *binding.Binding
	// inRows has the local fields and the entries that a row shows.
	inRows map[string]bool
	// titles has the ID and then the title of each shared record that this one may refer to.
	titles []string
}

func showRecord(s *sampledSystem, rec connectors.Record) *shownRecord {
	rules := s.fitted.ForRecord(&rec).(*binding.Binding)
	return &shownRecord{sampledSystem: s, record: *s.WithNumberAndURL(&rec), rules: rules, inRows: map[string]bool{}}
}

// showShared returns the record that the ops of a dry run describe. Its fields are those of the view, each with a list of
// values, and the parts of the record's number.
func (p *copyPreview) showShared(view *pact.Pact) *shownRecord {
	r := &shownRecord{sampledSystem: &sampledSystem{}, inRows: map[string]bool{}}
	texts, inFull := map[string][]string{}, func(v value.Value) string { return service.Value(v).Text }
	for _, op := range p.dryRun.Ops {
		v, _ := p.dryRun.Config.Keyring.Open(&op) // only a link is sealed, which no partner can read
		switch f, isField := view.FieldForKey(op.Key); {
		case isField && partOf(v, "parent").Equal(value.Bytes(p.dryRun.ID[:])):
			c, author := binding.CollectionOf(f.Type), partOf(v, "author")
			e := connectors.Entry{Key: op.Key.Record.String(), Body: partOf(v, "body").AsText(), Name: partOf(v, "name").AsText(), Internal: partOf(v, "internal").AsBool()}
			e.Author.Name = strings.TrimSpace(partOf(author, "name").AsText() + " " + partOf(author, "email").AsText())
			r.record.SetEntries(c, append(r.record.Children[c], e))
		case op.Key.Field == service.TitleField(p.terms.ViewFor(op.Key.Type)) && op.Key.Record != p.dryRun.ID:
			r.titles = append(r.titles, op.Key.Record.String(), v.AsText())
		case op.Key.Record != p.dryRun.ID, v.IsNull():
		case op.Key.Field == crdt.NumberField(p.files.Site, p.original.System()):
			n, _ := model.ParseNumber(v, nil)
			for label, text := range map[string]string{"Number": n.Number, "Link": n.URL, "System": n.Title, "Requester": n.Requester} {
				texts[label] = []string{text}
			}
		case isField && f.Type == pact.TypeEnum:
			texts[string(f.Name)] = []string{fieldtable.Words(f.ValueName(v.AsText()))}
		case isField && f.Type == pact.TypeCounter:
			texts[string(f.Name)] = []string{strings.TrimPrefix(service.RegisterValue(view, op.Key, v).Text, "+")}
		case isField && f.Type.IsRef() && v.Kind() == value.KindBytes:
			texts[string(f.Name)] = []string{inFull(v)}
		case isField:
			texts[string(f.Name)] = append(texts[string(f.Name)], textsOf(v, inFull)...)
		}
	}
	r.record.Fields = map[string]value.Value{}
	for name, list := range texts {
		r.record.Fields[name] = value.List(lists.Map(list, value.Text)...)
	}
	return r
}

// partOf returns a member of a map, or null.
func partOf(v value.Value, name string) value.Value {
	part, _ := v.Get(name)
	return part
}

// textsOf returns a value as text, or the elements of a list. It leaves out what is empty. describe writes an element
// that has several parts, such as an address.
func textsOf(v value.Value, describe func(value.Value) string) (texts []string) {
	if v.Kind() != value.KindList {
		v = value.List(v)
	}
	for i := range v.Len() {
		text := mapping.StatusText(v.At(i))
		if v.At(i).Kind() == value.KindMap {
			text = describe(v.At(i))
		}
		if text != "" {
			texts = append(texts, text)
		}
	}
	return texts
}

func newPreviewValue(label string, form adminv1.PreviewValue_Form, texts ...string) *adminv1.PreviewValue {
	out := &adminv1.PreviewValue{Label: label, Form: form}
	if form == adminv1.PreviewValue_FORM_CHOICES {
		out.Choices = texts
	} else {
		out.Text = strings.ToValidUTF8(fmt.Sprintf("%.*s", maxShownLength, strings.Join(texts, ", ")), "?")
	}
	return out
}

func isBlank(v *adminv1.PreviewValue) bool { return v.GetText() == "" && len(v.GetChoices()) == 0 }

// texts returns the values of local fields as the system's users see them.
func (r *shownRecord) texts(locals ...string) (texts []string) {
	for _, name := range locals {
		field, _ := r.schema.Field(name)
		for _, text := range textsOf(r.record.Fields[name], readable.Text) {
			texts = append(texts, cmp.Or(field.ValueLabels[text], r.record.People[text].Name, strings.NewReplacer(r.titles...).Replace(text)))
		}
		r.inRows[name] = true
	}
	return texts
}

// value returns the record's value for a cell of the field table.
func (r *shownRecord) value(cell fieldtable.Cell, form adminv1.PreviewValue_Form) *adminv1.PreviewValue {
	f, label, locals := cell.Field, cell.Label, cell.Rule.GetLocalFields()
	switch {
	case r.rules == nil:
		locals = []string{string(f.Name)}
	case label == "": // a status that only arrives as a note
		namesake, _ := r.schema.Field(string(f.Name))
		locals = []string{cmp.Or(namesake.Name, cell.Rule.Suggestion)}
		label = fieldtable.Label(cell.Draft.LocalFields, locals[0])
	case label[0] == '$':
		label = ""
	}
	texts := r.texts(locals...)
	if form == adminv1.PreviewValue_FORM_MARKDOWN && r.rules != nil && len(texts) > 0 {
		if v, ok := model.PactValue(r.rules, f.Name, r.record.Fields); ok {
			texts = []string{v.AsText()}
			if f.Name == binding.IntroField(r.rules, connectors.AudienceStaff) {
				texts[0] = wording.WithIntro(strings.TrimRight(r.rules.Intro(r.record.Fields), " \u200b"), texts[0])
			}
		}
	}
	return newPreviewValue(cmp.Or(label, fieldtable.Words(string(f.Name))), form, texts...)
}

// rule returns the rule for a collection, which is zero if there is none.
func (r *shownRecord) rule(c connectors.Collection) (rule mapping.CollectionRule) {
	if r.rules != nil {
		rule = lists.FindBy(r.rules.CollectionRules(), mapping.CollectionRule.Collection, c)
	}
	return rule
}

// entry returns the value of a comment or a file, or an empty one if the record has no entry with the key.
func (r *shownRecord) entry(c connectors.Collection, key string) *adminv1.PreviewValue {
	e := lists.Find(r.record.Children[c], func(e connectors.Entry) bool { return e.Key == key })
	out := newPreviewValue("", adminv1.PreviewValue_FORM_MARKDOWN, r.rule(c).Text(e.Body, e.Format))
	if c == connectors.Attachments {
		out = newPreviewValue("", adminv1.PreviewValue_FORM_UNSPECIFIED, e.Name)
	}
	out.Author, out.Internal, r.inRows[key] = e.Author.Name, e.Internal, true
	return out
}

// messenger is the object of a chat.
type messenger interface {
	// Message returns the text that a create with these fields posts. It does no I/O.
	Message(fields map[string]value.Value) string
}

// addRows completes the response.
func (p *copyPreview) addRows(ctx context.Context) error {
	out, original := p.preview, p.original
	choices := []*adminv1.FieldEdit_Choice{{System: original.Systems()[0]}}
	t, err := p.table(ctx, string(original.Record()), choices)
	if err != nil {
		return err
	}
	ticket := wording.NewTicket(wording.Side{}, cmp.Or(original.record.Number, string(original.record.Key)), original.record.URL)
	out.Original = &adminv1.PreviewedRecord{System: choices[0].System, Noun: p.nounOf(original.Binding), Number: ticket.ShownNumber(), Url: ticket.URL}
	p.shared = p.showShared(t.Terms)
	p.copy, out.Copy = p.shared, &adminv1.PreviewedRecord{Noun: service.NounOf(t.Terms)}
	other := len(t.Columns) - 1
	if target := p.system(cmp.Or(p.dryRun.System, t.Columns[other].System)); target != nil && !p.hasPartner() {
		p.copy, other = showRecord(target, p.dryRun.Copy), slices.IndexFunc(t.Columns, func(c *fieldtable.Column) bool { return c.System == target.Systems()[0] })
		p.copy.titles, out.Copy.System, out.Copy.Noun = p.shared.titles, target.System(), p.nounOf(target.Binding)
	}
	for _, row := range t.Rows() {
		p.addRow(ctx, t.Terms, fieldtable.Pair{Left: row.Cells[0], Right: row.Cells[other]})
	}
	p.addType(ctx, t.Columns[other])
	p.addOwnValues()
	out.Rows = moveToFront(out.Rows, func(row *adminv1.PreviewRow) bool { return row.Original.GetForm() == adminv1.PreviewValue_FORM_TITLE })
	slices.SortStableFunc(out.Rows, func(a, b *adminv1.PreviewRow) int { return int(a.Kind - b.Kind) })
	p.addUnsynced()
	return nil
}

// addRow adds the row of a field, or those of a collection, unless that does not sync.
func (p *copyPreview) addRow(ctx context.Context, view *pact.Pact, pair fieldtable.Pair) {
	f := pair.Left.Field
	row := &adminv1.PreviewRow{Kind: adminv1.PreviewRow_KIND_FIELD, RecordType: string(view.Record), Field: string(f.Name), Direction: string(mapping.Receive)}
	row.ReturnsAsNote = f.Name != model.StatusName && slices.ContainsFunc(binding.OnChange(p.original.rules), func(n binding.ChangeNote) bool {
		return n.Field == f.Name || n.Field == model.StatusName && f.Name == "status"
	})
	switch {
	case pair.Flow() != fieldtable.None:
		row.Direction, _ = pair.Flow().Directions()
		p.addEdits(ctx, row, view, pair)
	case row.ReturnsAsNote:
		row.Directions = []string{row.Direction}
	default:
		return
	}
	if !pair.Flows() {
		row.Stays = adminv1.PreviewRow_STAYS_DIRECTION
	}
	if f.Type.IsCollection() {
		p.addEntries(row, binding.CollectionOf(f.Type))
		return
	}
	var form adminv1.PreviewValue_Form
	switch {
	case f.Name == service.TitleField(view):
		form = adminv1.PreviewValue_FORM_TITLE
	case f.Type == pact.TypeRichText:
		form = adminv1.PreviewValue_FORM_MARKDOWN
	case len(f.Choices()) > 0, f.Type.IsSet():
		form = adminv1.PreviewValue_FORM_CHOICES
	}
	row.Original, row.Copy = p.original.value(pair.Left, form), p.copy.value(pair.Right, form)
	if titles := p.shared.texts(row.Field); f.Type.IsRef() && len(titles) > 0 {
		row.Original = newPreviewValue(row.Original.Label, form, titles...)
	}
	switch status, _ := p.copy.schema.Field(pair.Right.Local().Name); {
	case !isBlank(row.Copy), p.preview.Examples == 0:
	case !pair.Flows():
		if open := status.Categories[connectors.CategoryOpen]; len(open) == 1 {
			row.Copy.Choices = []string{cmp.Or(status.ValueLabels[open[0]], open[0])}
		}
	case slices.ContainsFunc(p.dryRun.Holds, func(h model.Hold) bool { return h.PactField() == f.Name && !h.Quiet }):
		row.Stays = adminv1.PreviewRow_STAYS_NO_MATCH
	case !isBlank(row.Original):
		row.Stays = adminv1.PreviewRow_STAYS_RULE
	}
	if f.Name != "time_zones" || p.hasPartner() { // an event's definitions of its zones mean nothing to a reader
		p.preview.Rows = append(p.preview.Rows, row)
	}
}

// addEdits sets the edits of a row that can be saved. Trying each takes too long in a wide table, so there one column
// stands for all that have the same constraints and the same rule.
func (p *copyPreview) addEdits(ctx context.Context, row *adminv1.PreviewRow, view *pact.Pact, pair fieldtable.Pair) {
	if f := pair.Left.Field; len(view.Fields) > maxTriedFields {
		kind := fmt.Sprint(f.Required, f.Writers, f.To, f.Type.IsSet(), f.Type == pact.TypeCounter, slices.Contains(view.Key, f.Name), pair.Flow(), pair.Choices())
		for _, cell := range []fieldtable.Cell{pair.Left, pair.Right} {
			kind += fmt.Sprint(cell.Local().Required, cell.Rule.GetOtherKeys())
		}
		if tried := p.edits[kind]; tried != nil {
			row.Directions, row.Removable = tried.Directions, tried.Removable
			return
		}
		p.edits[kind] = row
	}
	canSave := func(kind adminv1.FieldEdit_Kind, direction string) bool {
		return p.canSave(ctx, &adminv1.SyncChange{Fields: []*adminv1.FieldEdit{{
			Kind: kind, Record: row.RecordType, Field: row.Field, Direction: direction, Choices: []*adminv1.FieldEdit_Choice{{System: pair.Left.System}},
		}}})
	}
	for _, flow := range lists.Add(pair.Choices(), pair.Flow()) {
		if direction, _ := flow.Directions(); flow == pair.Flow() || canSave(adminv1.FieldEdit_KIND_DIRECTION, direction) {
			row.Directions = append(row.Directions, direction)
		}
	}
	row.Removable = canSave(adminv1.FieldEdit_KIND_REMOVE, "")
}

// addEntries adds a row like empty for each of the first entries of a collection, or empty itself if there are none.
func (p *copyPreview) addEntries(empty *adminv1.PreviewRow, c connectors.Collection) {
	out, rule := p.preview, p.original.rule(c)
	empty.Kind, empty.Original, empty.Copy = adminv1.PreviewRow_KIND_COMMENT, &adminv1.PreviewValue{}, &adminv1.PreviewValue{}
	if c == connectors.Attachments {
		empty.Kind = adminv1.PreviewRow_KIND_FILE
	}
	if c == connectors.Comments {
		out.RepliesAreInternal = empty.Direction != string(mapping.Send) && rule.Hides()
	}
	p.original.inRows[string(c)] = true
	var copied, staying uint32
	add := func(original connectors.Entry, copyKey string) {
		row := proto.CloneOf(empty)
		row.Original, row.Copy = p.original.entry(c, original.Key), p.copy.entry(c, copyKey)
		count, limit := &staying, p.copy.rule(c).MaxBytes
		switch {
		case model.IndexOfEntry(p.copy.record.Children[c], copyKey) >= 0:
			count = &copied
		case original.Internal && !rule.SendInternal:
			row.Stays = adminv1.PreviewRow_STAYS_INTERNAL
		case original.Bytes > min(rule.MaxBytes, cmp.Or(limit, rule.MaxBytes)):
			row.Stays = cmp.Or(row.Stays, adminv1.PreviewRow_STAYS_TOO_LARGE)
		default:
			row.Stays = cmp.Or(row.Stays, adminv1.PreviewRow_STAYS_RULE)
		}
		if *count++; *count <= maxEntryRows {
			out.Rows = append(out.Rows, row)
		}
	}
	for _, e := range p.original.record.Children[c] {
		link, _ := p.dryRun.Entries.At(c, e.Key)
		add(e, link.Child.String())
	}
	for _, e := range p.copy.record.Children[c] {
		if !p.copy.inRows[e.Key] { // such as the file with the whole of a shortened text
			add(connectors.Entry{}, e.Key)
		}
	}
	if copied+staying == 0 {
		out.Rows = append(out.Rows, empty)
	}
	out.MoreCopied += max(copied, maxEntryRows) - maxEntryRows
	out.MoreStaying += max(staying, maxEntryRows) - maxEntryRows
}

// addOwnValues adds a row for each value that only the copy has. For a chat, that is the message.
func (p *copyPreview) addOwnValues() {
	add := func(label string, texts ...string) {
		p.preview.Rows = append(p.preview.Rows, &adminv1.PreviewRow{
			Kind: adminv1.PreviewRow_KIND_FIELD, Original: &adminv1.PreviewValue{}, Copy: newPreviewValue(label, adminv1.PreviewValue_FORM_UNSPECIFIED, texts...),
		})
	}
	fields := p.copy.record.Fields
	if chat, ok := p.copy.object.(messenger); ok && len(fields) > 0 {
		add("Message", chat.Message(fields))
		return
	}
	for _, name := range lists.SortedKeys(fields) {
		if field, _ := p.copy.schema.Field(name); !p.copy.inRows[name] && name[0] != '$' && readable.Text(fields[name]) != "" {
			add(cmp.Or(field.Label, fieldtable.Words(name)), p.copy.texts(name)...)
		}
	}
}

// addUnsynced lists the original's fields and collections that have a value and no row. It leaves out those that the
// system keeps by itself, such as the time of the last change.
func (p *copyPreview) addUnsynced() {
	original, whole, out := p.original, p.original.record, p.preview
	var synced []string // two fields may have one label, such as a reference by its name and by its id
	for _, f := range original.schema.Fields {
		switch label := cmp.Or(f.Label, fieldtable.Words(f.Name)); {
		case original.inRows[f.Name]:
			synced = append(synced, label)
		case !f.ReadOnly && !model.IsEmpty(whole.Fields[f.Name]) && readable.Text(whole.Fields[f.Name]) != "":
			out.UnsyncedFields = lists.Add(out.UnsyncedFields, label)
		}
	}
	out.UnsyncedFields = lists.Without(out.UnsyncedFields, func(label string) bool { return slices.Contains(synced, label) })
	for _, c := range lists.SortedKeys(whole.Children) {
		if !original.inRows[string(c)] && len(whole.Children[c]) > 0 {
			out.UnsyncedFields = append(out.UnsyncedFields, fieldtable.Words(string(c)))
		}
	}
}
