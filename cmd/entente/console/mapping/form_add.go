package mapping

import (
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// addForm is the data of add.html.
type addForm struct {
	target
	// Rows has the fields that the sync knows but does not sync.
	Rows []fieldtable.Row
	// Lists has the controls of each system.
	Lists [][]web.Field
	// Flow is nil if the direction is not the user's choice.
	Flow  *web.Field
	Notes []string
	// Blocked is why nothing can be added now, or "".
	Blocked string
	// Action is this form's name in [target.URL].
	Action, Intro, Button string
}

func newAddForm(t target, table *fieldtable.Table, action, button string) *addForm {
	data := &addForm{target: t, Action: action, Button: button}
	if len(t.Partners) > 0 {
		data.Button = "Propose to " + t.Partners[0]
	}
	if len(t.Partners) > 1 {
		data.Button = "Propose to your partners"
	}
	if reason := table.ReadOnly(); reason != "" {
		data.Blocked = "This sync cannot be changed here, because " + reason + ". Ask the person who runs Entente."
	} else if err := t.CheckChangeable(); err != nil {
		data.Blocked = web.ErrorText(err)
	}
	for _, c := range table.Own() {
		if c.Draft.SchemaError != "" {
			data.Notes = append(data.Notes, "The fields of "+c.Title+" cannot be loaded, so its list may be incomplete.")
		}
	}
	return data
}

func (p *pages) addField(r *web.Request, t target) (web.Response, error) {
	table, err := t.nextTable(r)
	if err != nil {
		return nil, err
	}
	data := newAddForm(t, table, "new", "Add the field")
	data.Rows = lists.Without(table.Rows(), fieldtable.Row.Syncs)
	saving := r.Posted && r.Get("save") != ""
	data.Intro = "Choose a field of each system. The sync keeps running, and the values that your records have already are synced too."
	if len(table.Own()) == 1 {
		data.Intro = "Choose one of your fields. Your partner accepts it and chooses a field of its own. The values that your records have already are synced too."
	}
	if table.Terms.PrimaryKey {
		data.Intro += " Where both sides have different values, the inbox asks you."
	} else {
		data.Intro += " Where both sides have one, the newer wins, and you can restore the other."
	}
	picks := data.pickFields(table, r.Form, saving)
	if fieldtable.Source(picks) < 0 && len(table.Columns) == 2 {
		left, right := fieldtable.Cell{Column: table.Columns[0]}, fieldtable.Cell{Column: table.Columns[1]}
		if right.Draft != nil {
			right.Rule = &adminv1.FieldRule{}
		}
		data.Flow = &web.Field{Name: "flow", Label: "Direction", Options: flowOptions(fieldtable.Pair{Left: left, Right: right}, fieldtable.Both, fieldtable.Right, fieldtable.Left)}
	}
	if saving && r.Valid() {
		e := &adminv1.FieldEdit{Kind: adminv1.FieldEdit_KIND_ADD}
		e.Direction, _ = fieldtable.Flow(r.Get("flow")).Directions()
		for i, c := range table.Own() {
			e.Choices = append(e.Choices, &adminv1.FieldEdit_Choice{System: c.System, Value: picks[i].Name})
		}
		response, err := t.apply(r, e, "Added the field "+fieldtable.Words(picks[0].Label)+".")
		if err == nil {
			return response, nil
		}
		r.SetError(err)
	}
	return p.views.Page("add.html", "Add a field", data).WithForm(r.Form), nil
}

// pickFields adds each system's list, which fits the choices before it, and returns the choices up to the first gap.
func (data *addForm) pickFields(table *fieldtable.Table, form *web.Form, saving bool) (picks []*adminv1.LocalField) {
	for i, c := range table.Own() {
		list := web.Field{Name: fmt.Sprint("field.", i), Label: "Field in " + c.Title}
		if i > len(picks) {
			list.Options, list.Disabled = web.Options("=Choose the other field first"), true
			data.Lists = append(data.Lists, []web.Field{list})
			continue
		}
		candidates := table.Candidates(picks)
		names := lists.Map(candidates, (*adminv1.LocalField).GetName)
		list.Options = FieldOptions(c.Draft.LocalFields, "Choose…", names)
		switch {
		case i == 0:
			list.Help = "The list has the fields that do not sync yet. A text field can also name the other system's customer or organization."
		case len(candidates) == 0:
			list.Help = c.Title + " has no free field for " + fieldtable.Words(picks[0].Label) + ". Add a custom text field there, and come back."
		default:
			list.Help = "The list has the fields that fit " + fieldtable.Words(picks[0].Label) + "."
		}
		controls := []web.Field{list}
		if chosen := slices.Index(names, form.Values.Get(list.Name)); chosen >= 0 {
			pick := candidates[chosen]
			if path := fmt.Sprint("path.", i); pick.Paths {
				controls = append(controls, web.Field{Name: path, Label: "Field of the related record", Help: "Optional, such as email or manager.name. It can only be sent."})
				if form.Get(path) != "" {
					pick = fieldtable.Related(pick, form.Get(path))
				}
			}
			if picks = append(picks, pick); pick.ReadOnly {
				controls[0].Help = "This field is read-only, so it syncs only from " + c.Title + "."
			}
		} else if saving {
			form.Fail(list.Name, "choose a field")
		}
		data.Lists = append(data.Lists, controls)
	}
	return picks
}

func flowOptions(pair fieldtable.Pair, flows ...fieldtable.Flow) (options []web.Option) {
	for _, f := range flows {
		options = append(options, web.Option{Value: string(f), Label: pair.Describe(f)})
	}
	return options
}

func (p *pages) addValue(r *web.Request, t target) (web.Response, error) {
	table, err := t.nextTable(r)
	if err != nil {
		return nil, err
	}
	row, err := t.row(table)
	if err != nil {
		return nil, err
	}
	data, e := newAddForm(t, table, "value", "Add the value"), &adminv1.FieldEdit{Kind: adminv1.FieldEdit_KIND_ADD_VALUE}
	saving := r.Posted && r.Get("save") != ""
	data.Intro = "Give a value, such as a status, a counterpart of its own. Records that have it now are updated on the other side, and the sync keeps running."
	for i, cell := range row.Cells[:len(table.Own())] {
		values := cell.Values()
		if len(values) == 0 || len(cell.Local().Options) == 0 {
			continue
		}
		if len(table.Own()) == 1 {
			values = cell.SpareValues()
		}
		list := web.Field{Name: fmt.Sprint("value.", i), Label: "Value in " + cell.Title, Type: "select", Options: ValueOptions("Choose…", values)}
		if chosen := r.Values.Get(list.Name); lists.ContainsBy(values, (*adminv1.ValueChoice).GetValue, chosen) {
			e.Choices = append(e.Choices, &adminv1.FieldEdit_Choice{System: cell.System, Value: chosen})
		} else if saving {
			r.Fail(list.Name, "choose a value")
		}
		data.Lists = append(data.Lists, []web.Field{list})
	}
	if saving && r.Valid() {
		response, err := t.apply(r, e, "Added the value to "+row.Name()+".")
		if err == nil {
			return response, nil
		}
		r.SetError(err)
	}
	return p.views.Page("add.html", "Add a value to "+row.Name(), data).WithForm(r.Form), nil
}

// turnOn turns on an option that needs a change of the pact.
func (p *pages) turnOn(r *web.Request, t target) (web.Response, error) {
	e := &adminv1.FieldEdit{Kind: adminv1.FieldEdit_KIND_OPTION, Key: r.Get("key"), Choices: []*adminv1.FieldEdit_Choice{{System: r.Get("system"), Value: "true"}}}
	response, err := t.apply(r, e, "Saved the change of "+fieldtable.Words(t.Field)+".")
	if err != nil {
		return web.RedirectError(t.URL("edit"), err), nil
	}
	return response, nil
}
