package editor

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file edits the keys that belong to a whole binding.

// sharedKinds has the types of the pact's fields that conditions can test.
var sharedKinds = map[pact.FieldType]connectors.FieldKind{
	pact.TypeText: connectors.FieldText, pact.TypeRichText: connectors.FieldRichText, pact.TypeEmail: connectors.FieldText, pact.TypeEnum: connectors.FieldEnum,
	pact.TypeBool: connectors.FieldBool, pact.TypeNumber: connectors.FieldNumber, pact.TypeTextSet: connectors.FieldSet,
}

// shared is the fieldLookup for conditions on the shared record.
func (d *draft) shared(name string) *connectors.FieldSchema {
	f, ok := d.pact.Field(crdt.Field(name))
	if !ok || len(f.Refs()) > 0 {
		return &connectors.FieldSchema{Name: name}
	}
	return &connectors.FieldSchema{Name: name, Kind: sharedKinds[f.Type], Values: f.Values}
}

func (d *draft) comments() connectors.CollectionCapabilities {
	return d.system.Object.Capabilities().Collections[connectors.Comments]
}

func (d *draft) isOn(path ...string) bool { return d.text(path...) == "true" }

// takesNotes reports whether the agent can add notes to the system's records.
func (d *draft) takesNotes() bool {
	return d.comments().Add && !d.isOn("read_only") && !d.isOn("write_only")
}

// selectsSome reports whether the system shares some of its own records, but not all.
func selectsSome(d *draft) bool {
	match := d.text("match")
	return match != "" && match != "false" || d.isOn("manual") && d.text("role") != "team"
}

// switches returns the state of each switch that fits the system, or is on.
func (d *draft) switches() map[string]bool {
	all, notes := map[string]bool{}, d.takesNotes()
	for key, fits := range map[string]bool{
		"manual": !d.isOn("write_only"), "notes/links": notes, "notes/edits": notes,
		"share_children": d.has("fields", "parent") && selectsSome(d),
		"notes/commands": notes && d.comments().RecognizesInternal(), "notes/public": notes && !d.comments().Internal,
	} {
		if on := d.isOn(strings.Split(key, "/")...); on || fits {
			all[key] = on
		}
	}
	return all
}

func (d *draft) setSwitch(key string, on bool) error {
	if key == "pass_through" { // false is a choice too, and differs from the default
		d.set(strconv.FormatBool(on), key)
		return nil
	}
	switch _, fits := d.switches()[key]; {
	case fits:
	case key == "share_children" && (!on || !selectsSome(d)): // "entente sync edit" sets it for all systems of a sync
		return nil
	case key == "share_children":
		return errors.New("children cannot follow their parents yet; first add the parent to the fields of the sync")
	default:
		return errors.New("this system has no such setting")
	}
	value := ""
	if on {
		value = "true"
	}
	d.set(value, strings.Split(key, "/")...)
	return nil
}

// setAccept sets the shared records that the system creates.
func (d *draft) setAccept(t *adminv1.Trigger) error {
	expression, err := formatTrigger(t, d.shared)
	if err != nil {
		return err
	}
	create := ""
	if t.GetNone() { // unlike accept, this also needs no values for required fields
		expression, create = "", "false"
	}
	d.set(formatExpression(expression), "accept")
	d.set(create, "create")
	return nil
}

// scalars returns the scalars and lists of a mapping as formatLocal takes them, and whether it has nothing else.
func scalars(n yamlfile.Node) (values map[string]string, complete bool) {
	values = map[string]string{}
	for _, e := range n.Entries() {
		if text, ok := formText(e.Value); ok {
			values[e.Key] = text
		}
	}
	return values, len(values) == len(n.Entries())
}

// formText is the inverse of formatLocal. It reports false if a form cannot show n.
func formText(n yamlfile.Node) (string, bool) {
	if n.Shape() != yamlfile.List {
		return scalarText(n), n.Shape() == yamlfile.Scalar
	}
	var elements []string
	for _, item := range n.Items() {
		text, ok := item.Text()
		if !ok || strings.Contains(text, ",") {
			return "", false
		}
		elements = append(elements, text)
	}
	return strings.Join(elements, ", "), true
}

// routes returns the binding's routes, and whether they show all that it has.
func (d *draft) routes() (all []*adminv1.DraftRoute, complete bool) {
	complete = true
	for _, item := range d.node("routes").Items() {
		scope, wholeScope := scalars(item.Child("scope"))
		set, wholeSet := scalars(item.Child("set"))
		all = append(all, &adminv1.DraftRoute{When: parseTrigger(scalarText(item.Child("when")), d.shared), Scope: scope, Set: set})
		complete = complete && wholeScope && wholeSet
	}
	return all, complete
}

func (d *draft) setRoutes(routes []*adminv1.DraftRoute) error {
	if _, complete := d.routes(); !complete {
		return errors.New("these routes can be changed only in the YAML")
	}
	var list strings.Builder
	for _, r := range routes {
		when, err := formatTrigger(r.When, d.shared)
		if err != nil {
			return err
		}
		var keys, set []string
		if when != "" {
			keys = append(keys, "when: "+formatExpression(when))
		}
		if len(r.Scope) > 0 {
			keys = append(keys, "scope: "+yamlfile.FormatMapping(r.Scope))
		}
		for _, name := range lists.SortedKeys(r.Set) {
			value := yamlfile.FormatText("")
			if r.Set[name] != "" {
				value = formatLocal(d.local(name), r.Set[name])
			}
			set = append(set, yamlfile.FormatText(name)+": "+value)
		}
		if len(set) > 0 {
			keys = append(keys, "set: {"+strings.Join(set, ", ")+"}")
		}
		list.WriteString("\n- {" + strings.Join(keys, ", ") + "}")
	}
	d.set(list.String(), "routes")
	return nil
}

func (d *draft) notes() (all []*adminv1.DraftNote) {
	for _, item := range d.node("on_change").Items() {
		to := item.Child("to")
		note := &adminv1.DraftNote{Field: scalarText(item.Child("field")), Text: scalarText(item.Child("note"))}
		for _, n := range append(to.Items(), to) {
			if n.Shape() == yamlfile.Scalar {
				note.To = append(note.To, scalarText(n))
			}
		}
		all = append(all, note)
	}
	return all
}

func (d *draft) setNotes(notes []*adminv1.DraftNote) error {
	for _, item := range d.node("on_change").Items() {
		if slices.ContainsFunc(item.Entries(), func(e yamlfile.Entry) bool { return e.Key == "when" || e.Key == "public" || e.Key == "at_start" }) {
			return errCustom
		}
	}
	var list strings.Builder
	for _, n := range notes {
		list.WriteString("\n- {field: " + yamlfile.FormatText(n.Field))
		if len(n.To) > 0 {
			list.WriteString(", to: " + scaffold.FormatList(n.To))
		}
		list.WriteString(", note: " + yamlfile.FormatText(n.Text) + "}")
	}
	d.set(list.String(), "on_change")
	return nil
}

// describeSettings sets the parts of resp that are about the keys of this file.
func (d *draft) describeSettings(resp *adminv1.EditDraftResponse) {
	resp.Accept = parseTrigger(d.text("accept"), d.shared)
	if d.text("create") == "false" || d.isOn("read_only") {
		resp.Accept = &adminv1.Trigger{Expression: selectsNone, None: true}
	}
	for _, f := range d.fields() {
		if shared := d.shared(string(f.Name)); shared.Kind != "" {
			resp.SharedFields = append(resp.SharedFields, describeField(shared))
		}
	}
	resp.Collections = lists.Strings(lists.SortedKeys(d.system.Object.Capabilities().Collections))
	resp.Routes, _ = d.routes()
	resp.RouteKeys = d.system.Header.RouteKeys(d.system.Connector)
	resp.Notes, resp.TakesNotes, resp.Switches = d.notes(), d.takesNotes(), d.switches()
}
