package editor

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// emptyValue stands for a local value that is null.
const emptyValue = "(empty)"

// table is a value table or people table.
type table struct {
	local     *connectors.FieldSchema
	field     *pact.Field // nil for a people table
	isRenamed bool        // the file has former names of some local values
	rows      []row
	notation  map[string]string // of the local values that are not texts
}

// row is a pact value with its local values. The first is written, and the kind says how they are read.
type row struct {
	value  string
	locals []string
	kind   mapping.RowKind
}

// without returns the local values of r except one.
func (r row) without(local string) []string {
	return lists.Without(r.locals, func(l string) bool { return l == local })
}

// pactValues returns the values of an enum or bool, or else those in the field's table.
func (d *draft) pactValues(f *pact.Field) (values []string) {
	if fixed := scaffold.ValuesOf(f); len(fixed) > 0 {
		return fixed
	}
	for _, e := range d.node("fields", string(f.Name), "map").Entries() {
		values = append(values, e.Key)
	}
	return values
}

// table returns the value table of f's rule, which is implicit for an enum without one. It returns
// nil if the rule cannot have a table that edits can change.
func (d *draft) table(f *pact.Field) *table {
	field := string(f.Name)
	// The map of a set only renames some elements, so it has no gaps to fill.
	if f.Type.IsSet() || !d.has("fields", field) || d.isCustom(field) || d.has("fields", field, "read") || d.has("fields", field, "opt_out") {
		return nil
	}
	local := d.local(d.locals(field)[0])
	if d.has("fields", field, "map") {
		return readRuleTable(d, f, local)
	}
	if len(f.Choices()) == 0 && (f.Type != pact.TypeBool || local.Kind == connectors.FieldBool || local.Kind == "") {
		return nil
	}
	t := &table{local: local, field: f}
	for _, v := range f.Choices() {
		if options := optionsOf(local); len(options) == 0 || slices.Contains(options, v) {
			t.rows = append(t.rows, row{value: v, locals: []string{v}})
		}
	}
	return t
}

// readRuleTable is readTable for the rule of f, with the current names of the local values.
func readRuleTable(d *draft, f *pact.Field, local *connectors.FieldSchema) *table {
	t := readTable(d.node("fields", string(f.Name), "map"), local)
	if t == nil {
		return nil
	}
	t.field = f
	renames := mapping.FindRenames(d.ids(f), local)
	for i, r := range t.rows {
		t.rows[i].locals = nil
		for _, name := range r.locals {
			t.rows[i].locals = lists.Add(t.rows[i].locals, renames.Name(name))
			t.isRenamed = t.isRenamed || renames.Name(name) != name
		}
	}
	return t
}

// ids returns the key ids of the rule of f.
func (d *draft) ids(f *pact.Field) map[string]string {
	ids := map[string]string{}
	for _, e := range d.node("fields", string(f.Name), keyIDs).Entries() {
		ids[e.Key] = scalarText(e.Value)
	}
	return ids
}

// isOwn reports whether a pact value is a pact.OwnValue.
func (t *table) isOwn(value string) bool {
	_, ok := t.field.OwnValue(value)
	return ok
}

// readTable returns nil if the table at n is invalid.
func readTable(n yamlfile.Node, local *connectors.FieldSchema) *table {
	t := &table{local: local, notation: map[string]string{}}
	for _, e := range n.Entries() {
		r, cells := row{value: e.Key}, []yamlfile.Node{e.Value}
		if keys := e.Value.Entries(); len(keys) > 0 {
			r.kind, cells[0] = mapping.RowKind(keys[0].Key), keys[0].Value
		} else if e.Value.Shape() == yamlfile.List {
			cells = e.Value.Items()
		}
		for _, cell := range cells {
			text, isText := cell.Text()
			switch {
			case cell.Shape() == yamlfile.Null:
				text, t.notation[emptyValue] = emptyValue, "null"
			case cell.Shape() != yamlfile.Scalar:
				return nil
			case !isText:
				text = scalarText(cell)
				t.notation[text] = cell.Raw()
			}
			r.locals = append(r.locals, text)
		}
		t.rows = append(t.rows, r)
	}
	return t
}

// row returns the row of a pact value. It has no local values if the table lacks it.
func (t *table) row(value string) row {
	if i := slices.IndexFunc(t.rows, func(r row) bool { return r.value == value }); i >= 0 {
		return t.rows[i]
	}
	return row{value: value}
}

// sent returns the pact value that a local value is sent as, or "".
func (t *table) sent(local string) string {
	return cmp.Or(t.find(mapping.RowSend, local), t.find(mapping.RowList, local))
}

// find returns the pact value of the first row of a kind that has a local value, or "".
func (t *table) find(kind mapping.RowKind, local string) string {
	return lists.Find(t.rows, func(r row) bool { return r.kind == kind && slices.Contains(r.locals, local) }).value
}

// written returns the local value that a pact value is written as, or "".
func (t *table) written(value string) string {
	if r := t.row(value); len(r.locals) > 0 {
		return r.locals[0]
	}
	return ""
}

// send returns the rows that change if local is sent as value, or not at all if that is "".
func (t *table) send(local, value string) (changed []row) {
	if t.sent(local) == value {
		return nil
	}
	if paired := t.find(mapping.RowSend, local); paired != "" {
		changed = []row{{value: paired}}
	}
	switch {
	case t.find(mapping.RowList, local) == value:
		return changed
	case t.isOwn(value):
		return append(changed, row{value, []string{local}, mapping.RowSend})
	}
	for _, r := range t.rows {
		if r.kind != mapping.RowList || r.value == value || !slices.Contains(r.locals, local) {
			continue
		}
		if len(r.locals) == 1 && value != "" {
			r.kind = mapping.RowWrite // receiving the previous value keeps working
		} else {
			r.locals = r.without(local)
		}
		changed = append(changed, r)
	}
	if value == "" {
		return changed
	}
	r := t.row(value)
	if r.kind != mapping.RowList {
		r = row{value: value}
	}
	r.locals = lists.Add(slices.Clone(r.locals), local)
	return append(changed, r)
}

// receive returns the rows that change if value is written as local, or not at all if that is "".
func (t *table) receive(f *pact.Field, value, local string) ([]row, error) {
	r, sent := t.row(value), t.find(mapping.RowList, local)
	if r.kind != mapping.RowList {
		r = row{value: value}
	}
	switch {
	case local == t.written(value):
		return nil, nil
	case local == "":
		return []row{{value: value}}, nil
	case t.isOwn(value):
		return []row{{value, []string{local}, mapping.RowSet}}, nil
	case sent == "" || sent == value:
		r.locals = append([]string{local}, r.without(local)...)
		return []row{r}, nil
	case len(r.locals) == 0 && f.Type == pact.TypeEnum && local != t.written(sent): // RowWrite would leave the list's first value
		return []row{{value, []string{local}, mapping.RowSet}}, nil
	case len(r.locals) == 0:
		return []row{{value, []string{local}, mapping.RowWrite}}, nil
	}
	return nil, fmt.Errorf("%q is sent as %q, so %q cannot be written as it; change how it is sent first", local, sent, value)
}

// format returns the local values of r as YAML, or "" if it has none.
func (t *table) format(r row) string {
	cells := make([]string, len(r.locals))
	for i, local := range r.locals {
		cells[i] = cmp.Or(t.notation[local], formatLocal(t.local, local), `""`)
	}
	switch text := strings.Join(cells, ", "); {
	case r.kind != mapping.RowList:
		return "{" + string(r.kind) + ": " + text + "}"
	case len(cells) > 1:
		return "[" + text + "]"
	default:
		return text
	}
}

// describe returns a row for each local value, and one for each of the pact's values. A local value that is
// paired directly has a second row, with the value that it would otherwise be sent as.
func (t *table) describe(values []string) (send, receive []*adminv1.ValueRow) {
	locals := slices.Clone(optionsOf(t.local))
	for _, r := range t.rows {
		for _, local := range r.locals {
			locals = lists.Add(locals, local)
		}
	}
	for _, from := range choices(t.local, locals) {
		send = append(send, &adminv1.ValueRow{From: from, To: t.sent(from.Value)})
		if listed := t.find(mapping.RowList, from.Value); listed != "" && listed != t.sent(from.Value) {
			send = append(send, &adminv1.ValueRow{From: from, To: listed})
		}
	}
	for _, r := range t.rows {
		values = lists.Add(slices.Clip(values), r.value) // the own values of pairs
	}
	for _, from := range choices(nil, values) {
		receive = append(receive, &adminv1.ValueRow{From: from, To: t.written(from.Value)})
	}
	return send, receive
}

var errNoTable = errors.New("the field's rule has no table of single values")

// mapValue maps a local value to a pact value if outgoing is set, and otherwise the reverse.
func (d *draft) mapValue(f *pact.Field, outgoing bool, from, to string) (err error) {
	t := d.table(f)
	if t == nil {
		return errNoTable
	}
	if from == "" {
		return errors.New("the value is empty")
	}
	var changed []row
	if outgoing {
		changed = t.send(from, to)
	} else if changed, err = t.receive(f, from, to); err != nil {
		return err
	}
	if len(changed) == 0 {
		return nil
	}
	if t.isRenamed || !d.has("fields", string(f.Name), "map") {
		changed = append(slices.Clone(t.rows), changed...)
	}
	for _, r := range changed {
		d.setInRule(string(f.Name), t.format(r), "map", r.value)
	}
	if len(t.local.ValueIDs) > 0 { // the former names stay, because records were last read with them
		ids := d.ids(f)
		maps.Copy(ids, t.local.ValueIDs)
		d.setInRule(string(f.Name), yamlfile.FormatMapping(ids), keyIDs)
	}
	if !outgoing && t.isOwn(from) && to == "" {
		removeConstants(d, string(f.Name), from)
	}
	if !outgoing && f.Name == "status" {
		if err := d.addWaitingConstants(from, to); err != nil {
			return err
		}
	}
	d.allowPartialTable(f)
	return nil
}

// addWaitingConstants gives a status of the pact the constants that the system requires if local is its status for
// tickets on hold. A binding lacks them as long as it never writes that status.
func (d *draft) addWaitingConstants(status, local string) error {
	if d.has("fields", "status", keyConstants, status) {
		return nil
	}
	stock := builtin.StockTicketRules(d.system.Connector, d.system.Options)
	constants := builtin.WaitingConstants(stock, connectors.Schema{Fields: d.offered}, local)
	for _, name := range lists.SortedKeys(constants) {
		if err := d.setConstant("status", status, name, constants[name]); err != nil {
			return err
		}
	}
	return nil
}

// removeConstants removes the constants that a rule has for one value of the pact.
func removeConstants(d *draft, field, when string) {
	d.set("", "fields", field, keyConstants, when)
	if len(d.node("fields", field, keyConstants).Entries()) == 0 {
		d.set("", "fields", field, keyConstants)
	}
}

// allowPartialTable states the default action for unmapped values, without which a table must be complete.
func (d *draft) allowPartialTable(f *pact.Field) {
	field := string(f.Name)
	if f.Type != pact.TypePerson && !d.has("fields", field, "unmapped") && d.has("fields", field, "map") {
		d.setInRule(field, "hold", "unmapped")
	}
}
