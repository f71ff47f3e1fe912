package binding

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/mention"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file has the methods through which the core converts values. Most of them look up the rule of the pact field f, and call
// the method of the same name on mapping.Rule. They implement model.Binding and its optional interfaces. ForSystem and ForRecord
// adapt all rules to one system and to one record.

// noRule stands for the rule of a field that is not mapped. It has no settings, and cannot convert values.
var noRule = &mapping.Rule{Field: &pact.Field{}}

// ruleOf returns the rule of f, or noRule.
func ruleOf(b *Binding, f crdt.Field) *mapping.Rule {
	if r := b.fields[f]; r != nil {
		return r
	}
	return noRule
}

// Get converts local values to the pact's value of f. If it returns a problem, the field is held.
func (b *Binding) Get(f crdt.Field, local model.Tuple) (value.Value, *model.Problem) {
	if r := b.fields[f]; r != nil {
		return r.Get(local)
	}
	return value.Null(), notMapped()
}

// Put returns the local values to write for the pact's value v of f; see mapping.Rule.Put. If it
// returns a problem, the field is held.
func (b *Binding) Put(f crdt.Field, v value.Value, local map[string]value.Value) (model.Tuple, *model.Problem) {
	r := b.fields[f]
	if r == nil {
		return nil, notMapped()
	}
	return r.Put(v, local)
}

// Meanings returns all values of the enum f that the local values stand for.
func (b *Binding) Meanings(f crdt.Field, local model.Tuple) []value.Value {
	return ruleOf(b, f).Meanings(local)
}

// Paired reports in ok whether the local values are paired directly with a value of another system, by a row {send: VALUE}.
// listed is the pact value that they would be sent as without that row.
func (b *Binding) Paired(f crdt.Field, local model.Tuple) (listed value.Value, ok bool) {
	return mapping.Paired(ruleOf(b, f), local)
}

// Known returns the form of v that the binding can write. That is v itself, unless v is another system's own value without a row
// here. For "done/redmine/Rejected", the result is then "done".
func (b *Binding) Known(f crdt.Field, v value.Value) value.Value { return ruleOf(b, f).Known(v) }

// ReappliesPairs reports whether a changed pair of values of f also applies to existing records.
func (b *Binding) ReappliesPairs(f crdt.Field) bool { return ruleOf(b, f).Reapply }

// CurrentName returns the label that users now see for the local value which b sends as v. v is a pact.OwnValue, such as
// "done/redmine/Rejected", whose text keeps the name that the status first had. The result is "" if b does not send v.
func CurrentName(b *Binding, f crdt.Field, v value.Value) string {
	r := ruleOf(b, f)
	if r.Table == nil || len(r.Locals) != 1 {
		return ""
	}
	row := lists.Find(r.Table.Rows, func(row mapping.Row) bool { return row.Kind == mapping.RowSend && row.Value.Equal(v) })
	if row.Tuples == nil {
		return ""
	}
	local := mapping.LabelText(row.Tuples[0][0])
	return cmp.Or(b.view.schema[r.Locals[0]].ValueLabels[local], local)
}

// Translates reports whether the rule of f has a table, an expression or another setting that changes values.
func (b *Binding) Translates(f crdt.Field) bool {
	return mapping.Translates(ruleOf(b, f))
}

// IsUnwritable reports whether the system refuses updates of f.
func (b *Binding) IsUnwritable(f crdt.Field) bool {
	return mapping.IsUnwritable(ruleOf(b, f))
}

// PersonPolicy returns the action for a received person whom the system does not know, in the person field f.
func (b *Binding) PersonPolicy(f crdt.Field) model.PersonPolicy {
	r := b.fields[f]
	if r == nil {
		return model.PersonPolicy{}
	}
	return model.PersonPolicy{Hold: !r.KeepUnmapped && !r.ClearUnmapped, Clear: r.ClearUnmapped, Fallback: r.Fallback}
}

// PutUser returns the write that sets the person field f to a user, as the system names that user.
func (b *Binding) PutUser(f crdt.Field, user string, local map[string]value.Value) (model.Tuple, *model.Problem) {
	r := b.fields[f]
	if r == nil {
		return nil, notMapped()
	}
	return model.Tuple{{Name: r.Locals[0], Value: value.Text(user)}}, nil
}

// RuleDigests returns a short hash of each field's rule, concatenated in the order of Fields. A hash changes only if its field
// is converted differently.
func (b *Binding) RuleDigests() string { return b.ruleDigests }

func digestRules(b *Binding) string {
	var all []byte
	for _, name := range b.names {
		h := sha256.New()
		b.fields[name].WriteDigestInput(h)
		all = append(all, h.Sum(nil)[:model.RuleDigestBytes]...)
	}
	return string(all)
}

func notMapped() *model.Problem {
	return &model.Problem{Code: mapping.CodeUnmapped, Message: "the rules do not map this field", Keep: true}
}

// Merge applies a local edit of f, from before to after, to base, the pact's value that before represented. It keeps the parts
// of a text that the system cannot store.
func (b *Binding) Merge(f crdt.Field, base value.Value, before, after model.Tuple) (value.Value, *model.Problem) {
	if r := b.fields[f]; r != nil {
		return r.Merge(base, before, after)
	}
	return value.Null(), notMapped()
}

// MappedParts returns the parts of f that the binding maps, such as the city of an address. It returns nil if the binding maps f
// as a whole.
func (b *Binding) MappedParts(f crdt.Field) []string {
	return ruleOf(b, f).MappedParts()
}

// Shortened returns the local values that represent the text v, if v exceeds the system's length limit for f.
func (b *Binding) Shortened(f crdt.Field, v value.Value) (local model.Tuple, ok bool) {
	return ruleOf(b, f).Shortened(v)
}

// Truncated reports whether local has the start of the text v, without its end.
func (b *Binding) Truncated(f crdt.Field, v value.Value, local model.Tuple) bool {
	return ruleOf(b, f).Truncated(v, local)
}

// Clipped returns the local text of f cut to the pact's length limit, if the text exceeds that limit.
func (b *Binding) Clipped(f crdt.Field, local model.Tuple) (v value.Value, ok bool) {
	return ruleOf(b, f).Clipped(local)
}

// LinkImages returns the write that gives the images in the rich text f the URLs of their attachments, or nil.
func (b *Binding) LinkImages(f crdt.Field, v value.Value, local map[string]value.Value) model.Tuple {
	return ruleOf(b, f).LinkImages(v, local)
}

// ForSystem returns a copy of b that uses the text formats and length limits of a system. A format
// key in the binding takes precedence. Without ForSystem, a text with no format key is neither
// converted nor shortened.
func (b *Binding) ForSystem(schema connectors.Schema, caps connectors.Capabilities) *Binding {
	comments := lists.FindBy(b.collections, mapping.CollectionRule.Collection, connectors.Comments).ReceiveAs
	if b.Checks().CheckAudience(schema) != nil {
		b = mute(b)
	}
	caps.Audience = connectors.AudienceOf(caps, schema)
	zone := zoneOf(schema)
	getsFiles := caps.Collections[connectors.Attachments].Add && slices.ContainsFunc(b.collections, func(r mapping.CollectionRule) bool {
		return r.Local == connectors.Attachments && r.Receives()
	})
	b, schema = withPaths(withRenames(b, schema), schema)
	out := withRules(b, func(r *mapping.Rule) *mapping.Rule {
		if r.Parts != nil && !r.Nested {
			return r.ForParts(schema.Fields)
		}
		if len(r.Inputs) > 0 {
			r = mapping.ForInputs(r, schema)
		}
		f, ok := schema.Field(r.Locals[0])
		if !ok || len(r.Locals) != 1 {
			return r
		}
		if r = mapping.InZone(r.ForField(f, slices.Contains(b.pact.Key, r.Field.Name)), zone); !getsFiles {
			return mapping.WithoutFiles(r)
		}
		return r
	}, func(r mapping.CollectionRule) mapping.CollectionRule {
		return r.ForSystem(caps, comments)
	})
	out.view.schema = fieldsByName(schema.Fields)
	out.exclusions = findExclusions(out, out.view.schema)
	return out
}

// zoneOf returns the time zone that a system reports, or nil if it reports no IANA name.
func zoneOf(schema connectors.Schema) *time.Location {
	zone, err := time.LoadLocation(schema.Zone)
	if schema.Zone == "" || err != nil || zone == time.Local {
		return nil
	}
	return zone
}

// ForRecord returns a binding for the rich text of one record. With it, an image refers to the URL of the attachment that has
// the image's name, and a mention of a user reads as the user's name. ForRecord returns b if the record has neither attachments
// with URLs nor mentions.
func (b *Binding) ForRecord(rec *connectors.Record) model.Binding {
	var files markup.Attachments
	for i := range rec.Attachments() {
		if a := &rec.Attachments()[i]; a.URL != "" {
			files = append(files, markup.Attachment{Name: a.Name, URL: a.URL, Synced: a.Author.Self})
		}
	}
	mentions := mention.Of(rec)
	if len(files)+len(mentions) == 0 {
		return b
	}
	return withRules(b,
		func(r *mapping.Rule) *mapping.Rule { return r.ForRecord(files, mentions) },
		func(r mapping.CollectionRule) mapping.CollectionRule { return r.ForRecord(files, mentions) })
}

// FullText returns the whole local text of f without markup, if it is so long that only its beginning is shared.
func (b *Binding) FullText(f crdt.Field, local map[string]value.Value) (text string, ok bool) {
	if r := b.fields[f]; r != nil {
		return r.FullText(local)
	}
	return "", false
}

// Overflow returns the received text v without markup, if the system's length limit lets local hold only its beginning.
func (b *Binding) Overflow(f crdt.Field, v value.Value, local map[string]value.Value) (text string, ok bool) {
	return ruleOf(b, f).Overflow(v, local)
}

// MayOverflow is a fast test that is true whenever Overflow returns a text.
func (b *Binding) MayOverflow(f crdt.Field, local map[string]value.Value) bool {
	return ruleOf(b, f).MayOverflow(local)
}

// UnknownValues returns the values of a record that schema lacks, each as FIELD=VALUE. An administrator has probably added or
// renamed these values since the schema was read. Only the values that matter are returned: a value that a table would map by
// its ID or its category, and a name in a field that the match compares with names.
func (b *Binding) UnknownValues(schema connectors.Schema, local map[string]value.Value) (unknown []string) {
	for _, name := range b.names {
		r := b.fields[name]
		if r.Table == nil {
			continue
		}
		f, _ := schema.Field(r.Locals[0])
		text := local[f.Name].AsText()
		lacksCategory := r.ByCategory && text != "" && f.CategoryOf(text) == "" && !r.Table.HasLabel(0, text)
		if mayBeRenamed(&f, text) || lacksCategory {
			unknown = append(unknown, f.Name+"="+text)
		}
	}
	return append(unknown, unknownNames(b, schema, local)...)
}

// UsesTransitions reports whether f is a status that changes only by transitions.
func (b *Binding) UsesTransitions(f crdt.Field) bool {
	return ruleOf(b, f).ViaTransition
}

// NextTransition returns the next write that moves a ticket's status along its workflow. goal is the result of Put for f. On the
// way from To Do to Done, for example, the next write may be In Progress. NextTransition returns goal itself if the goal is one
// transition away, or if the transitions from the current status are unknown.
//
// The path avoids the statuses in passed. It also avoids a status that would take the record out of scope. If no path is known,
// mapping.Rule.Detour chooses a status.
func (b *Binding) NextTransition(f crdt.Field, goal model.Tuple, rec *connectors.Record, passed []value.Value) (model.Tuple, *model.Problem) {
	if !b.UsesTransitions(f) {
		return goal, nil
	}
	r := b.fields[f]
	local := r.Locals[0]
	from, to := rec.Fields[local], goal.Get(local)
	start, end := mapping.StatusText(from), mapping.StatusText(to)
	workflow := connectors.Workflow{}
	maps.Copy(workflow, r.Workflow)
	maps.Copy(workflow, rec.Workflows[local])
	if _, known := workflow[start]; !known || to.IsNull() {
		return goal, nil
	}
	canVisit := func(status string) bool {
		step := r.IntermediateWrite(status, rec.Fields)
		return !lists.ContainsBy(passed, mapping.StatusText, status) &&
			!leavesScope(b, rec.Fields, step.Map())
	}
	path := workflow.Path(start, end, canVisit)
	switch len(path) {
	case 0:
		next := lists.Filter(workflow[start], canVisit)
		if status := r.Detour(start, end, next); status != "" {
			return r.IntermediateWrite(status, rec.Fields), nil
		}
		return nil, &model.Problem{
			Code:       mapping.CodeNoPath,
			Message:    fmt.Sprintf("no known transitions lead from %s to %s", mapping.Labels(from), mapping.Labels(to)),
			Suggestion: "add the transitions under workflow, or change the status manually",
		}
	case 1:
		return goal, nil
	}
	return r.IntermediateWrite(path[0], rec.Fields), nil
}

// leavesScope reports whether writes would stop a record from syncing.
func leavesScope(b *Binding, local, writes map[string]value.Value) bool {
	after := map[string]value.Value{}
	maps.Copy(after, local)
	maps.Copy(after, writes)
	was, _ := b.InScope(local)
	is, _ := b.InScope(after)
	return was && !is && !KeepsOutOfScope(b)
}
