package mapping

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// comparison is the difference between two texts of a binding.
type comparison struct {
	// Changes covers what the form shows, and Lines everything.
	Changes []change
	Lines   []diffLine
}

// change is a setting with its two values. An empty one is not set.
type change struct{ Part, Setting, Before, After string }

// setting is a value that the form shows.
type setting struct{ part, name, value string }

func (p *pages) compare(ctx context.Context, system, before, after string) (*comparison, error) {
	var settings [2][]setting
	for i, source := range []string{before, after} {
		resp, err := p.api.EditDraft(ctx, &adminv1.EditDraftRequest{System: system, Source: &source})
		if err != nil {
			return nil, err
		}
		settings[i] = (&editor{EditDraftResponse: resp}).settings()
	}
	c := &comparison{Lines: diffLines(before, after)}
	values := [2]map[[2]string]string{{}, {}}
	for i, list := range settings {
		for _, s := range list {
			values[i][[2]string{s.part, s.name}] = s.value
		}
	}
	for _, s := range slices.Concat(settings[1], settings[0]) {
		key := [2]string{s.part, s.name}
		if one := (change{s.part, s.name, values[0][key], values[1][key]}); one.Before != one.After && !slices.Contains(c.Changes, one) {
			c.Changes = append(c.Changes, one)
		}
	}
	return c, nil
}

// settings lists the draft's settings as users read them.
func (e *editor) settings() []setting {
	all := []setting{{"Records to share", "Condition", e.triggerText()}}
	labels := map[string]string{
		"direction": "Direction", "unmapped": "If a value is not mapped", "default": "If your field is empty, send", "currency": "Currency",
		"read": "Expression for sending", "write": "Expression for receiving", "send": "Entries to send", "byline": "First line of a received entry",
		"send_internal": "Also send internal entries", "fallback": "Fallback user",
	}
	for _, r := range e.Rules {
		var locals []string
		for _, name := range r.LocalFields {
			locals = append(locals, e.LocalLabel(name))
		}
		part := words(r.Field)
		all = append(all, setting{part, "Your field", strings.Join(locals, ", ")})
		for _, key := range slices.Sorted(maps.Keys(r.Keys)) {
			all = append(all, setting{part, labels[key], r.Keys[key]})
		}
		valueLabels := map[string]string{}
		for _, v := range r.Send {
			all, valueLabels[v.From.Value] = append(all, setting{part, "Send " + v.From.Label + " as", words(v.To)}), v.From.Label
		}
		for _, v := range r.Receive {
			all = append(all, setting{part, "Receive " + words(v.From.Value) + " as", valueLabels[v.To]})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(e.CreateValues)) {
		all = append(all, setting{"New records", e.LocalLabel(name), e.CreateValues[name]})
	}
	return all
}

// triggerText returns the trigger in the words of its controls.
func (e *editor) triggerText() string {
	switch {
	case e.Trigger.GetExpression() == "":
		return "All records"
	case e.Trigger.Custom:
		return e.Trigger.Expression
	}
	var terms []string
	for _, c := range e.Conditions()[:len(e.Trigger.Conditions)] {
		term := c.Field.text() + " " + c.Operator.text()
		if c.Value != nil {
			term += fmt.Sprintf(" “%s”", c.Value.text())
		}
		terms = append(terms, term)
	}
	if e.Trigger.Any {
		return strings.Join(terms, " or ")
	}
	return strings.Join(terms, " and ")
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
