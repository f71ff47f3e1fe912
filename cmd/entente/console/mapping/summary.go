package mapping

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// comparison is the difference between two texts of a binding.
type comparison struct {
	// Title names the system.
	Title string
	// Changes covers what the form shows, and Lines everything.
	Changes []change
	Lines   []diffLine
}

// change is a setting with its two values. An empty one is not set.
type change struct{ Part, Setting, Before, After string }

// setting is a value that the form shows.
type setting struct{ part, name, value string }

func (p *pages) compare(ctx context.Context, system, before, after string) (*comparison, error) {
	var all []setting // those of after come first
	values := [2]map[[2]string]string{{}, {}}
	for i, source := range []string{before, after} {
		resp, err := p.api.EditDraft(ctx, &adminv1.EditDraftRequest{System: system, Source: &source})
		if err != nil {
			return nil, err
		}
		settings := (&editor{EditDraftResponse: resp}).settings(web.Names(ctx))
		for _, s := range settings {
			values[i][[2]string{s.part, s.name}] = s.value
		}
		all = append(settings, all...)
	}
	c := &comparison{Lines: diffLines(before, after)}
	for _, s := range all {
		key := [2]string{s.part, s.name}
		if one := (change{s.part, s.name, values[0][key], values[1][key]}); one.Before != one.After {
			c.Changes = lists.Add(c.Changes, one)
		}
	}
	return c, nil
}

// KeyLabel returns the name that users see for a key of a rule.
func KeyLabel(key string) string {
	return cmp.Or(map[string]string{
		"unmapped": "If a value is not mapped", "default": "If your field is empty, send", "fallback": "Fallback user",
		"send_internal": "Also send internal entries", "skip_tag": "Do not send comments that begin with", "receive_as": "Add received entries as",
		"as_author": "Write comments as their authors", "live_mentions": "Keep mentions live", "create_missing": "Create missing items",
		"numbered": "Put the number in front", "reapply": "Apply the pairs to existing records", "all_files": "Send all files",
	}[key], fieldtable.Words(key))
}

// keyValues has the words of the forms for the values of a rule's keys.
var keyValues = map[string]string{
	"true": "On", "false": "Off", "both": "Both ways", "send": "Only sends", "receive": "Only receives",
	"hold": "Send it to the inbox", "category": "Treat it like others of its category", "keep": "Leave the field as it is", "clear": "Empty the field",
}

// settings lists the draft's settings as users read them.
func (e *editor) settings(n *names.Names) []setting {
	words := fieldtable.Words
	all := []setting{{"Records to share", "Condition", e.MatchConditions().text()}, {"Records to receive", "Condition", e.AcceptConditions().text()}}
	for _, key := range lists.SortedKeys(e.Switches) {
		all = append(all, setting{"Options", switchTexts[key][0], map[bool]string{true: "On", false: "Off"}[e.Switches[key]]})
	}
	for _, r := range e.Rules {
		locals := lists.Map(r.LocalFields, e.LocalLabel)
		part := words(r.Field)
		all = append(all, setting{part, "Your field", strings.Join(locals, ", ")})
		for _, key := range lists.SortedKeys(r.Keys) {
			all = append(all, setting{part, KeyLabel(key), cmp.Or(keyValues[r.Keys[key]], r.Keys[key])})
		}
		valueLabels, field := map[string]string{}, pact.Field{Type: pact.FieldType(r.Type), Values: r.PactValues}
		shared := func(v string) string {
			if own, ok := field.OwnValue(v); ok {
				return "“" + own.Name + "” from " + n.System(own.System)
			}
			return words(v)
		}
		for _, v := range r.Send {
			if valueLabels[v.From.Value] != "" { // the default that a pair replaces
				continue
			}
			all, valueLabels[v.From.Value] = append(all, setting{part, "Send " + v.From.Label + " as", shared(v.To)}), v.From.Label
		}
		for _, v := range r.Receive {
			if _, isOwn := field.OwnValue(v.From.Value); !isOwn || !lists.ContainsBy(r.Send, (*adminv1.ValueRow).GetTo, v.From.Value) {
				all = append(all, setting{part, "Receive " + shared(v.From.Value) + " as", valueLabels[v.To]})
			}
		}
		for _, c := range r.Constants {
			all = append(all, setting{part, "With " + shared(c.When) + ", set " + e.LocalLabel(c.LocalField) + " to", c.Value})
		}
	}
	addValues := func(part string, values map[string]string, label func(string) string) {
		for _, name := range lists.SortedKeys(values) {
			all = append(all, setting{part, label(name), values[name]})
		}
	}
	addValues("New records", e.CreateValues, e.LocalLabel)
	for i, r := range e.Routes {
		part := fmt.Sprint("Route ", i+1)
		if r.When.GetExpression() != "" {
			all = append(all, setting{part, "Condition", e.routeConditions(i, r).text()})
		}
		addValues(part, r.Scope, words)
		addValues(part, r.Set, e.LocalLabel)
	}
	for i, note := range e.Notes {
		all = append(all, setting{fmt.Sprint("Note ", i+1), strings.TrimSpace("When " + words(note.Field) + " changes " + strings.Join(note.To, ", ")), note.Text})
	}
	return all
}

// text returns the text that the control shows.
func (c control) text() string {
	for _, o := range c.Options {
		if o.Value == c.Value {
			return o.Label
		}
	}
	return c.Value
}
