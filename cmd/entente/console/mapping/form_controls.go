package mapping

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// valuePrefix begins the names of the lists of a valueMap.
const valuePrefix = "value/"

// editForm is the data of edit.html.
type editForm struct {
	target
	Row     fieldtable.Row
	Systems []*side
	Flows   []web.Field
	Maps    []valueMap
	// Reapply is the offer to apply the pairs of two systems to existing records, or nil.
	Reapply *web.Field
	// ReadOnly is why the form cannot be saved, or "".
	ReadOnly string

	controls []formControl
	// pairs has the counterparts that the user has chosen between two systems. Each may change both drafts,
	// so they stay in their lists until the form is saved.
	pairs []*adminv1.FieldEdit
}

// formControl is a form control with the edit that its change stands for.
type formControl struct {
	web.Field
	edit func(e fieldtable.Edits, value string)
}

// valueMap has a list for each value of one column, with the values of the other.
type valueMap struct {
	Title string
	Lists []web.Field
}

// add adds a control. Its list, if it has one, always includes its value.
func (f *editForm) add(field web.Field, edit func(fieldtable.Edits, string)) web.Field {
	field.Options = withValue(field.Options, field.Value)
	field.ID = fmt.Sprintf("c%x", field.Name)
	f.controls = append(f.controls, formControl{field, edit})
	return field
}

func newEditForm(t target, table *fieldtable.Table, row fieldtable.Row, submitted *web.Form) *editForm {
	f := &editForm{target: t, Row: row, ReadOnly: table.ReadOnly()}
	for _, cell := range row.Cells[:len(table.Own())] {
		s := &side{Cell: cell, Hash: cmp.Or(submitted.Get("hash/"+cell.System), cell.Draft.FileHash)}
		if f.Systems = append(f.Systems, s); !cell.Rule.Custom {
			s.LocalField = new(f.addLocalField(cell))
		}
	}
	for i, pair := range row.Pairs() {
		if pair.Left.Label == "" || pair.Right.Label == "" {
			continue
		}
		label, flows := "Direction", pair.Choices()
		if len(row.Cells) > 2 {
			label += " in " + pair.Left.Title
		}
		flows = lists.Add(flows, pair.Flow())
		f.Flows = append(f.Flows, f.add(web.Field{Name: fmt.Sprint("flow/", i), Label: label, Value: string(pair.Flow()), Options: flowOptions(pair, flows...)},
			func(e fieldtable.Edits, flow string) { pair.SetFlow(e, fieldtable.Flow(flow)) }))
		for _, p := range []fieldtable.Pair{pair, pair.Reversed()} {
			if p.HasValues() && p.Flows() {
				f.addValueMap(p, submitted)
			}
		}
	}
	for _, s := range f.Systems {
		s.addOptions(f, submitted)
	}
	f.addReapply()
	return f
}

// addReapply adds one checkbox for the key fieldtable.KeyReapply of both systems.
func (f *editForm) addReapply() {
	if len(f.Systems) != 2 || slices.ContainsFunc(f.Systems, func(s *side) bool { return !slices.Contains(s.Rule.OfferedKeys, fieldtable.KeyReapply) }) {
		return
	}
	field := web.Field{
		Name: fieldtable.KeyReapply, Label: KeyLabel(fieldtable.KeyReapply), Type: "checkbox", Lazy: true,
		Help: "Entente then corrects the values that it has set, after you have reviewed the effect. Otherwise a changed pair applies from each record's next change.",
	}
	if !slices.ContainsFunc(f.Systems, func(s *side) bool { return s.Rule.Keys[fieldtable.KeyReapply] != "true" }) {
		field.Value = "true"
	}
	f.Reapply = new(f.add(field, func(e fieldtable.Edits, value string) {
		for _, s := range f.Systems {
			e.Add(s.Cell, adminv1.DraftEdit_KIND_RULE_KEY, fieldtable.KeyReapply, value)
		}
	}))
}

func (f *editForm) addLocalField(cell fieldtable.Cell) web.Field {
	field := web.Field{Name: "local/" + cell.System, Label: "Field in " + cell.Title, Value: strings.Join(cell.Rule.LocalFields, ""), Help: explainUnfit(cell)}
	if field.Lazy = len(cell.Draft.LocalFields) == 0 && !cell.Rule.Collection; !field.Lazy { // otherwise the system's fields are unknown
		field.Options = FieldOptions(cell.Draft.LocalFields, "Not synced", cell.FittingFields())
	}
	return f.add(field, func(e fieldtable.Edits, local string) { e.Add(cell, adminv1.DraftEdit_KIND_LOCAL_FIELD, "", local) })
}

// explainUnfit returns why an unmapped field has no choices, or lacks the local field of the same name.
func explainUnfit(cell fieldtable.Cell) string {
	rule, locals := cell.Rule, cell.Draft.LocalFields
	if rule.Source != "" || len(locals) == 0 {
		return ""
	}
	field := lists.Find(locals, func(f *adminv1.LocalField) bool {
		return strings.EqualFold(fieldtable.Words(f.Name), fieldtable.Words(rule.Field))
	})
	switch {
	case rule.Collection && len(rule.CompatibleFields) == 0:
		return fmt.Sprintf("Your system has no %s.", rule.Type)
	case !rule.Collection && field != nil && !slices.Contains(rule.CompatibleFields, field.Name):
		label := fieldtable.Label(locals, field.Name)
		if field.ReadOnly {
			return fmt.Sprintf("Your field %s cannot be chosen: it is read-only, or does not fit the sync's type, %s.", label, rule.Type)
		}
		return fmt.Sprintf("Your field %s cannot be chosen: its type is %s, and the sync needs %s.", label, field.Kind, rule.Type)
	case len(rule.CompatibleFields) == 0:
		return fmt.Sprintf("None of your fields fits the sync's type, %s.", rule.Type)
	}
	return ""
}

func (f *editForm) addValueMap(p fieldtable.Pair, submitted *web.Form) {
	m := valueMap{Title: "From " + p.Left.Title + " to " + p.Right.Title}
	if p.Right.Rule == nil {
		m.Title = p.Left.Title + " sends"
	} else if p.Left.Rule == nil {
		m.Title = p.Right.Title + " receives"
	}
	for _, v := range p.Left.Values() {
		list := web.Field{Name: valuePrefix + p.Left.System + "/" + p.Right.System + "/" + v.Value, Label: v.Label, Value: p.Target(v.Value)}
		if list.Lazy = p.Left.Rule == nil && len(p.Right.Local().Options) == 0; !list.Lazy { // otherwise the system takes any text
			list.Options = append(web.Options("=Not mapped"), ValueOptions("", p.Right.Values())...)
		}
		if !p.CanUnmap(v.Value) {
			list.Options = list.Options[1:]
		}
		to, isChosen := submitted.Values.Get(list.Name), submitted.Values.Has(list.Name)
		if namesake := p.Namesake(v.Label); !isChosen && namesake != nil && slices.ContainsFunc(f.Systems, (*side).isNew) {
			to, isChosen = namesake.Value, true
		}
		if p.IsDirect() && isChosen && to != list.Value {
			list.Value = to // so it is no edit of the drafts
			f.pairs = append(f.pairs, &adminv1.FieldEdit{
				Kind: adminv1.FieldEdit_KIND_MAP, Record: f.Record, Field: string(f.Row.Field.Name),
				Choices: []*adminv1.FieldEdit_Choice{{System: p.Left.System, Value: v.Value}, {System: p.Right.System, Value: to}},
			})
		}
		m.Lists = append(m.Lists, f.add(list, func(e fieldtable.Edits, to string) { p.Map(e, v.Value, to) }))
	}
	f.Maps = append(f.Maps, m)
}

// CanAddValue reports whether a system has a value that could get a counterpart of its own.
func (f *editForm) CanAddValue() bool {
	return f.Row.Field.Type == pact.TypeEnum && slices.ContainsFunc(f.Row.Cells, func(c fieldtable.Cell) bool { return len(c.SpareValues()) > 0 })
}

// Agreed returns the column of the agreement, or nil.
func (f *editForm) Agreed() *fieldtable.Cell {
	if last := f.Row.Cells[len(f.Row.Cells)-1]; last.Rule == nil {
		return &last
	}
	return nil
}
