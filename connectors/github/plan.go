package github

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const maxLabelName = 50

var loginPattern = regexp.MustCompile(`^[\w.-]+(\[bot\])?$`)

// plan is a validated create or update.
type plan struct {
	op string
	w  connectors.Write
	// members is the body of a REST request. It lacks the marker and the parent.
	members map[string]any
	// parent is the new parent's number, or 0.
	parent int
}

func (p *plan) sets(field string) bool {
	_, ok := p.w.Fields[field]
	return ok
}

// plan validates all fields and deltas, so that a bad one fails the write before
// anything is sent.
func (o *object) plan(ctx context.Context, op string, w connectors.Write) (*plan, error) {
	p := &plan{op: op, w: w, members: map[string]any{}}
	for _, name := range lists.SortedKeys(w.Deltas) {
		if problem := o.checkDelta(p, name); problem != "" {
			return nil, o.Rejected(op, name, problem)
		}
	}
	names := lists.SortedKeys(w.Fields)
	for _, name := range names {
		if problem := o.checkField(name, w.Fields[name]); problem != "" {
			return nil, o.Rejected(op, name, problem)
		}
	}
	if p.sets(fieldAssignee) && p.sets(fieldAssignees) {
		return nil, o.Rejected(op, fieldAssignee, "bind either assignee or assignees")
	}
	for _, name := range names {
		if err := o.encode(ctx, p, name, w.Fields[name]); err != nil {
			return nil, connectors.NotWritten(err)
		}
	}
	return p, nil
}

// checkDelta returns the reason why a delta is invalid, or "".
func (o *object) checkDelta(p *plan, name string) string {
	d := p.w.Deltas[name]
	switch {
	case name != fieldLabels && name != fieldAssignees, d.By != 0, p.w.Kind != connectors.WriteUpdate:
		return "only an update of labels or assignees can add and remove elements"
	case p.sets(name), name == fieldAssignees && p.sets(fieldAssignee):
		return "the write both replaces the field and changes its elements"
	}
	return o.checkElements(name, slices.Concat(d.Add, d.Remove))
}

// checkField returns the reason why a value is invalid, or "".
func (o *object) checkField(name string, v value.Value) string {
	f, known := connectors.Schema{Fields: o.fields()}.Field(name)
	if !known {
		return "GitHub issues have no such field"
	}
	switch text := v.AsText(); {
	case f.ReadOnly:
		return "the field is read-only"
	case f.Kind == connectors.FieldSet && (v.IsNull() || v.Kind() == value.KindList):
		return o.checkElements(name, connectors.Elements(v))
	case f.Kind == connectors.FieldSet, !v.IsNull() && v.Kind() != value.KindText:
		return fmt.Sprintf("a value of kind %s does not fit a %s field", v.Kind(), f.Kind)
	case strings.TrimSpace(text) == "" && (f.Required || name == fieldState):
		return "the field must not be empty"
	case f.MaxLength > 0 && utf8.RuneCountInString(text) > f.MaxLength:
		return fmt.Sprintf("the text is longer than %d characters", f.MaxLength)
	case text != "" && f.Values != nil && !slices.Contains(f.Values, text):
		return "the value must be one of " + strings.Join(f.Values, ", ")
	case text != "" && name == fieldAssignee:
		return o.checkElements(name, []string{text})
	}
	return ""
}

func (o *object) checkElements(field string, elements []string) string {
	for _, e := range elements {
		switch {
		case field != fieldLabels && !loginPattern.MatchString(e):
			return "GitHub needs a login; map e-mail addresses to logins in the rules"
		case strings.TrimSpace(e) == "" || utf8.RuneCountInString(e) > maxLabelName && field == fieldLabels:
			return fmt.Sprintf("a label must have 1 to %d characters", maxLabelName)
		case field == fieldLabels && o.isScopeLabel(e):
			return "a label that selects the issues cannot be synced; exclude it in the rules"
		}
	}
	return ""
}

// encode adds a valid value to the plan.
func (o *object) encode(ctx context.Context, p *plan, name string, v value.Value) error {
	text := v.AsText()
	switch {
	case name == fieldLabels:
		p.members[name] = append(connectors.Elements(v), o.scope.Labels...)
	case name == fieldAssignees:
		p.members[name] = connectors.Elements(v)
	case name == fieldAssignee:
		p.members[fieldAssignees] = connectors.Elements(connectors.SetOf([]string{text}))
	case name == fieldParent && text == "":
	case name == fieldParent:
		p.parent = numberOf(connectors.Key(text))
		if _, err := o.target(ctx, p.parent); httpx.IsNotFound(err) {
			return o.Rejected(p.op, name, "the parent is not a synced issue")
		} else if err != nil {
			return err
		}
	case name == fieldType:
		return o.encodeType(ctx, p, text)
	case text == "" && name != fieldBody:
		p.members[name] = nil
	case name == fieldMilestone:
		number, err := o.milestones().ID(ctx, name, text, slices.Contains(p.w.CreateMissing, name))
		if err != nil {
			return err
		}
		p.members[name] = json.Number(number)
	default:
		p.members[name] = text
	}
	return nil
}

// ignoredField returns a field of members that the issue does not reflect, or "".
// GitHub answers 200 even if it drops one.
func (p *plan) ignoredField(members map[string]any, is issue) string {
	sameSet := func(want any, got []string) bool {
		list, _ := want.([]string)
		return !slices.ContainsFunc(list, func(e string) bool { return !containsFold(got, strings.TrimSpace(e)) }) && len(got) <= len(list)
	}
	for _, name := range lists.SortedKeys(members) {
		text := p.w.Fields[name].AsText()
		if name == fieldLabels && !sameSet(members[name], is.labelNames()) ||
			name == fieldAssignees && !sameSet(members[name], is.logins()) ||
			name == fieldMilestone && text != is.Milestone.Title ||
			name == fieldType && !strings.EqualFold(text, is.Type.Name) ||
			name == fieldState && text != is.State ||
			name == fieldStateReason && text != "" && text != is.StateReason {
			return p.fieldOf(name)
		}
	}
	return ""
}

// fieldOf returns the field that a member of the request came from.
func (p *plan) fieldOf(member string) string {
	if member == fieldAssignees && p.sets(fieldAssignee) {
		return fieldAssignee
	}
	if member == fieldAssignee && p.sets(fieldAssignees) {
		return fieldAssignees
	}
	return member
}
