package editor

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// readyBinding returns the connector's ready binding for the ticket pact with all extra fields, or "".
func readyBinding(system System, site crdt.Site, schema connectors.Schema) string {
	if view := system.view(); view == nil || view.Record != builtin.Ticket {
		return ""
	}
	var names []string
	for _, f := range builtin.ExtraFields() {
		names = append(names, string(f.Name))
	}
	_, full, err := builtin.PactWith(builtin.Ticket, names, system.Pact.Name, site)
	if err != nil {
		return ""
	}
	text, _ := builtin.Binding(full, builtin.Target{ // most errors mean that the connector has none
		Site: site, Name: "ready", Connection: "ready", Spec: system.Connector, Options: system.Options, Schema: schema,
	})
	return string(text)
}

// extras returns the extra of the ticket pact for each local field that the ready binding uses for one.
func (d *draft) extras() map[string]string {
	byLocal := map[string]string{}
	for _, f := range builtin.ExtraFields() {
		if locals := d.ready.locals(string(f.Name)); len(locals) == 1 {
			byLocal[locals[0]] = string(f.Name)
		}
	}
	return byLocal
}

// chooseLocal is like bind. A desk that begins to sync the status only receives it, or an open ticket would reopen the
// team's finished issue.
func (d *draft) chooseLocal(f *pact.Field, local string) error {
	isNew := local != "" && !d.has("fields", string(f.Name))
	if err := d.bind(f, local); err != nil {
		return err
	}
	if isNew && d.text("role") == "desk" && (f.Name == "status" || f.Name == "resolution") {
		return d.setDirection(f, string(mapping.Receive))
	}
	return nil
}

// removeTestsOf removes the test cases that name a field of the pact, because they need its rule. A list on one line stays as it is.
func removeTestsOf(d *draft, field string) {
	const itemStart = "\n- "
	cases, texts := d.node("tests").Items(), strings.Split(bindingfile.Value(d.Text, "tests"), itemStart)[1:]
	if len(cases) != len(texts) {
		return
	}
	var kept []string
	for i, c := range cases {
		parts := []yamlfile.Node{c.Child("receive"), c.Child("expect", "sent"), c.Child("expect", "steps")}
		isNamed := slices.ContainsFunc(parts, func(n yamlfile.Node) bool { return n.Child(field).Shape() != yamlfile.Absent })
		if !isNamed && c.Child("entry", "collection").AsText() != field {
			kept = append(kept, itemStart+texts[i])
		}
	}
	if len(kept) < len(cases) {
		d.set(strings.Join(kept, ""), "tests")
	}
}

// bind sets the local field of f's rule. The rule gets a new value table, and keeps its other keys.
func (d *draft) bind(f *pact.Field, local string) error {
	field := string(f.Name)
	switch {
	case local == "":
		d.set("", "fields", field)
		removeTestsOf(d, field)
		return nil
	case slices.Contains(d.locals(field), local):
		return nil
	}
	// A wrong choice in a list must lose no value table.
	if rule := draftOf(d.file.Source()).ruleFor(field, local); rule != "" {
		d.set(rule, "fields", field)
		return nil
	}
	if rule := d.readyRule(f, local); rule != "" {
		d.set(rule, "fields", field)
		d.allowPartialTable(f)
		if len(f.Writers) == 0 {
			return nil
		}
		return d.setDirection(f, d.directions(f)[0])
	}
	if joinsNames(f, d.local(local)) {
		const read = `'has(it.value) ? optional.of(it.value.join(", ")) : optional.none()'`
		d.set("{field: "+yamlfile.FormatText(local)+", direction: send, read: "+read+"}", "fields", field)
		return nil
	}
	d.pair(f, d.local(local))
	if d.local(local).ReadOnly && f.MayWrite(d.site) {
		if err := d.setDirection(f, string(mapping.Send)); err != nil {
			return err
		}
	}
	return d.mapByLabel(f)
}

// pair writes a generated rule for f.
func (d *draft) pair(f *pact.Field, local *connectors.FieldSchema) {
	field, m := string(f.Name), scaffold.Pair(f, local)
	if d.node("fields", field).Shape() != yamlfile.Mapping || d.numbered(field) != "" {
		d.set(m.Rule(d.site), "fields", field)
		return
	}
	d.setInRule(field, yamlfile.FormatText(local.Name), "field")
	if !d.has("fields", field, "read") {
		d.setInRule(field, m.Table(), "map")
		d.setInRule(field, "", keyIDs) // they are those of the previous field
		d.allowPartialTable(f)
	}
}

// mapByLabel adds the options that a system stores as codes to the table of an enum, if their labels are its values.
func (d *draft) mapByLabel(f *pact.Field) error {
	t := d.table(f)
	if t == nil || f.Type != pact.TypeEnum || len(t.local.Values) == 0 {
		return nil
	}
	if !d.has("fields", string(f.Name), "map") { // no option is like a value, so none may be written as it is
		d.setInRule(string(f.Name), "{}", "map")
	}
	for _, option := range choices(t.local, t.local.Values) {
		i := slices.IndexFunc(f.Values, func(v string) bool { return strings.EqualFold(strings.ReplaceAll(v, "_", " "), option.Label) })
		if i >= 0 && t.sent(option.Value) != f.Values[i] {
			if err := d.mapValue(f, true, option.Value, f.Values[i]); err != nil {
				return err
			}
		}
	}
	d.allowPartialTable(f)
	return nil
}

// readyRule returns the ready binding's rule if f is an enum or an extra of the ticket pact, as ruleFor does.
func (d *draft) readyRule(f *pact.Field, local string) string {
	var values []string
	for _, e := range d.ready.node("fields", string(f.Name), "map").Entries() {
		values = append(values, e.Key)
	}
	if (len(f.Values) == 0 || !slices.Equal(f.Values, values)) && !slices.ContainsFunc(builtin.ExtraFields(), func(extra pact.Field) bool {
		return extra.Name == f.Name && extra.Type == f.Type && slices.Equal(extra.Values, f.Values)
	}) {
		return ""
	}
	return d.ready.ruleFor(string(f.Name), local)
}

// ruleFor returns a field's rule as a value for set, or "" unless the rule has just that local field.
func (d *draft) ruleFor(field, local string) string {
	if !slices.Equal(d.locals(field), []string{local}) {
		return ""
	}
	rule := bindingfile.Value(d.Text, "fields", field)
	if strings.Index(rule, "\n") > 0 { // neither one line nor a block
		return ""
	}
	return rule
}
