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

// side is the part of the form for one of the site's systems.
type side struct {
	fieldtable.Cell
	Hash string
	// LocalField is nil for a custom rule.
	LocalField *web.Field
	Options    []web.Field
	// Proposals has the options that need a change of the pact. The name of each is its key.
	Proposals []web.Field
	// NewConstant has the controls that add a constant: when, the field, and its value.
	NewConstant []web.Field
}

func (s *side) addOptions(f *editForm, submitted *web.Form) {
	for _, key := range s.Rule.OfferedKeys {
		switch field := s.option(key); {
		case key == "with":
			s.addNewConstant(submitted)
		case key == fieldtable.KeyReapply: // editForm.Reapply sets it for all systems
		case key == "send_internal" && field.Value == "" && !s.reachesInternal(f.Row):
		case s.NeedsTerms(key) && field.Value != "true":
			field.Name = key
			s.Proposals = append(s.Proposals, field)
		default:
			s.Options = append(s.Options, f.add(field, func(e fieldtable.Edits, value string) {
				e.Add(s.Cell, adminv1.DraftEdit_KIND_RULE_KEY, key, strings.TrimSpace(value))
			}))
		}
	}
}

// reachesInternal reports whether another column may be able to add internal entries. Otherwise each would be held.
func (s *side) reachesInternal(row fieldtable.Row) bool {
	return slices.ContainsFunc(row.Cells, func(other fieldtable.Cell) bool {
		return other.Column != s.Column && (other.Rule == nil || slices.Contains(other.Rule.OfferedKeys, "receive_as"))
	})
}

// option returns the control for a key of the rule.
func (s *side) option(key string) web.Field {
	field := web.Field{Name: "key/" + s.System + "/" + key, Label: KeyLabel(key), Value: s.Rule.Keys[key], Lazy: true}
	check := func(help string) {
		if field.Type, field.Help = "checkbox", help; field.Value != "true" {
			field.Value = ""
		}
	}
	switch key {
	case fieldtable.KeyNumbered:
		check("The other side then sees “[1234] Printer jams”, and can no longer change the text.")
	case fieldtable.KeyAsAuthor:
		check("Both sides then share the authors' e-mail addresses. Nobody can verify them, so the other side can write in the name of your users.")
	case "send_internal":
		check("The other side can then read what only your staff sees, including existing entries.")
	case "all_files":
		check("Also those that no shared comment or description shows. The file of a restricted comment or a work note can then leave too.")
	case "live_mentions":
		check("“@Full Name” notifies that user, if exactly one has the name.")
	case "create_missing":
		check("The other side then decides which ones appear here. Your account needs the permission to create them.")
	case "skip_tag":
		field.Help = "Optional, such as #private."
	case "fallback":
		field.Help = "Optional. The user name or e-mail address to assign if the other side's person is not found and your field is empty."
	case "currency":
		field.Help = "Only if your field has an amount without a currency."
	case "time_zone":
		field.Help = "The zone of your users, such as Europe/Berlin. If it is empty, Entente uses the zone that the system reports, or asks."
		if s.Field.Type == pact.TypeComments {
			field.Help = "The zone of the time in a copied comment's first line, such as Europe/Berlin. Empty means UTC."
		}
	case "receive_as":
		field.Options = web.Options("internal=Internal notes, for staff only", "public=Public, also for customers")
		if s.Field.Type != pact.TypeComments {
			field.Options = web.Options("=Like the comments", "internal=Internal, for staff only", "public=Public, also for customers")
		}
	case "default":
		field.Options = ValueOptions("Nothing", fieldtable.Agreed(s.Rule.PactValues))
	case "unmapped":
		field.Value = cmp.Or(field.Value, "hold")
		field.Options = web.Options("hold=Send it to the inbox", "category=Treat it like others of its category", "keep=Leave the field as it is", "clear=Empty the field")
		if !slices.ContainsFunc(s.Local().Options, func(v *adminv1.ValueChoice) bool { return v.Category != "" }) {
			field.Options = slices.Delete(field.Options, 1, 2)
		}
		if s.Field.Type == pact.TypePerson {
			field.Label, field.Value, field.Help = "If a person is not found", cmp.Or(s.Rule.Keys[key], "keep"), "People are matched by e-mail address."
			field.Options = web.Options("keep=Each side keeps its own person", "clear=Empty the field", "hold=Send it to the inbox")
		}
	}
	return field
}

// when returns the pact's values with the labels of the values that the system gets for them.
func (s *side) when() (all []*adminv1.ValueChoice) {
	for _, row := range s.Rule.Receive {
		choice := &adminv1.ValueChoice{Value: row.From.Value, Label: s.ValueLabel(row.From.Value)}
		if _, isOwn := s.Field.OwnValue(row.From.Value); isOwn && lists.ContainsBy(s.Rule.Send, (*adminv1.ValueRow).GetTo, row.From.Value) {
			continue // the system only sends it
		}
		for _, o := range s.Local().Options {
			if o.Value == row.To && !strings.EqualFold(o.Label, choice.Label) {
				choice.Label += " (" + o.Label + ")"
			}
		}
		all = append(all, choice)
	}
	return all
}

// ValueLabel returns a value of the pact as users read it.
func (s *side) ValueLabel(value string) string { return fieldtable.Words(s.Field.ValueName(value)) }

func (s *side) constantName(part string) string { return "constant/" + s.System + "/" + part }

func (s *side) addNewConstant(submitted *web.Form) {
	var names []string
	for _, f := range s.Draft.LocalFields {
		if TakesConstant(f) && f.Name != s.Local().Name {
			names = append(names, f.Name)
		}
	}
	shown := submitted.Values
	if s.newConstant(submitted) != nil { // it has been added
		shown = nil
	}
	control := func(part, label string, options []web.Option) web.Field {
		name := s.constantName(part)
		return web.Field{Name: name, ID: fmt.Sprintf("c%x", name), Label: label, Value: shown.Get(name), Options: options, Lazy: true}
	}
	local := fieldtable.Find(s.Draft.LocalFields, shown.Get(s.constantName("field")))
	s.NewConstant = []web.Field{
		control("when", "When it becomes", ValueOptions("Choose…", s.when())),
		control("field", "Also set", FieldOptions(s.Draft.LocalFields, "Choose…", names)),
		control("value", "To", ValueOptions("Choose…", local.Options)),
	}
}

// newConstant returns the edit for the constant that the user has entered and confirmed, or nil.
func (s *side) newConstant(submitted *web.Form) *adminv1.DraftEdit {
	e := &adminv1.DraftEdit{
		Kind: adminv1.DraftEdit_KIND_CONSTANT, Field: s.Rule.Field,
		When: submitted.Values.Get(s.constantName("when")), Key: submitted.Values.Get(s.constantName("field")), Value: submitted.Get(s.constantName("value")),
	}
	if e.When == "" || e.Key == "" || e.Value == "" || submitted.Get("save") == "" && !submitted.Has("action", "constant="+s.System) {
		return nil
	}
	return e
}

// readActions adds the edits of the side's buttons.
func (s *side) readActions(edits fieldtable.Edits, submitted *web.Form) {
	if submitted.Has("action", "suggestion="+s.System) {
		edits.Add(s.Cell, adminv1.DraftEdit_KIND_ACCEPT_SUGGESTION, "", "")
	}
	for i, c := range s.Rule.Constants {
		if submitted.Has("action", fmt.Sprintf("remove=%s/%d", s.System, i)) {
			edits[s.System] = append(edits[s.System], &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_CONSTANT, Field: s.Rule.Field, When: c.When, Key: c.LocalField})
		}
	}
	if e := s.newConstant(submitted); e != nil {
		edits[s.System] = append(edits[s.System], e)
	}
}

// LocalLabel returns the label of one of the system's fields.
func (s *side) LocalLabel(name string) string { return fieldtable.Label(s.Draft.LocalFields, name) }

// OtherSettings describes the rule's settings that have no control.
func (s *side) OtherSettings() (all []string) {
	descriptions := map[string]string{
		"via": "status changes follow the workflow step by step", "workflow": "the workflow's steps", "people": "a table of people",
		"map": "a table of values", "debounce": "a delay before a change is sent", "max": "a size limit", "system_max": "a size limit",
		"except": "values that are not synced",
		"format": "the text format", "read": "an expression for sending", "write": "an expression for receiving",
		"send": "a filter for the entries to send", "byline": "the first line of a received entry",
	}
	for _, key := range s.Rule.OtherKeys {
		all = append(all, cmp.Or(descriptions[key], strings.ReplaceAll(key, "_", " ")))
	}
	return all
}
