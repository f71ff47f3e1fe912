package setup

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

const (
	// trackLabel is the label that shares an issue under the template track-from.
	trackLabel = "track"

	// resolutionOfLabels is for a system that has no reason for closing. It takes the field of the status, and its value for done.
	resolutionOfLabels = `record[%q] == %q && it.?value.orValue([]).exists(l, l.matches("(?i)(^|/)(won.?t.?fix|duplicate|invalid)$")) ? "wont_fix" : ""`
	// typeOfLabels takes a list of names that precede the labels.
	typeOfLabels = `(%s + it.?value.orValue([])).map(l, l.lowerAscii() in tables.types, tables.types[l.lowerAscii()])[?0].orValue("task")`
	notPlanned   = `["wont_fix", "duplicate"]`
)

// typesByLabel has the type of a ticket for each usual label.
var typesByLabel = map[string]string{
	"task": "task", "bug": "bug", "enhancement": "feature", "feature": "feature", "question": "question", "epic": "epic",
	"kind/bug": "bug", "kind/enhancement": "feature", "kind/feature": "feature", "type::bug": "bug", "type::feature": "feature",
}

// trackFrom makes the binding of an upstream tracker.
func (e *templateEditor) trackFrom() {
	e.shareByLabel(trackLabel)
	e.SetKey("role", string(model.RoleUpstream))
	e.RemoveRule("assignee")
	oneWay(e.Rules, mapping.Send)
	labels, ownType := e.Local("labels"), "[]"
	if labels != "" && e.HasRule("type", "default") { // many issues have no type, and their labels say more than the default
		ownType = fmt.Sprintf("(record[%[1]q] == null ? [] : [record[%[1]q]])", e.Local("type"))
		e.RemoveRule("type")
	}
	if labels != "" && e.addRule("type", labels) {
		e.SetKey("tables", yamlfile.Line{{Key: "types", Value: typesByLabel}})
		e.SetInRule("type", fmt.Sprintf(typeOfLabels, ownType), "read")
	}
	if status, canceled := e.canceledStatuses(); len(canceled) > 0 && e.addRule("resolution", status) {
		e.SetInRule("resolution", `string(it.value) in [`+strings.Join(canceled, ", ")+`] ? "wont_fix" : ""`, "read")
	} else if done := e.doneStatus(); labels != "" && status != "" && done != "" && e.addRule("resolution", labels) {
		e.SetInRule("resolution", fmt.Sprintf(resolutionOfLabels, status, done), "read")
	}
	if f, ok := e.milestoneField(); ok && e.addRule("milestone", f.Name) && f.Kind == connectors.FieldSet {
		e.SetInRule("milestone", "it.?value[?0]", "read")
	}
}

// trackTo makes the binding of a tracker that follows upstream issues.
func (e *templateEditor) trackTo() {
	if !e.hasMatch {
		e.SetKey("match", "false")
	}
	e.SetKey("role", string(model.RoleTracker))
	e.RemoveRule("assignee")
	oneWay(e.Rules, mapping.Receive)
	if f, ok := e.milestoneField(); ok && !f.ReadOnly && e.addRule("milestone", f.Name) && f.Kind == connectors.FieldSet {
		e.SetInRule("milestone", "[it]", "write")
	}
	if _, shared := e.terms.Field("resolution"); shared && e.HasRule("status", "map") && !e.Has("write_only") {
		e.keepUnplannedFromDone()
	}
}

// createVersions lets the binding of a tracker create the version for a new milestone, if the account may do that.
func (d *Source) createVersions(ctx context.Context, out *Draft) {
	if !strings.HasPrefix(d.template.Name, "track-") || !d.template.sharesNone {
		return
	}
	local := out.rules[0].Local("milestone")
	if f, _ := d.subject.Schema.Field(local); f.Lookup == nil || !f.Lookup.Creatable {
		return
	}
	if c, ok := d.Object.(connectors.WriteChecker); ok {
		if _, err := c.CheckWrites(ctx, connectors.Needs{CreateMissing: []string{local}}); err != nil {
			out.Notes = append(out.Notes, "the account may not create versions, so a milestone waits in the inbox until a version has its name")
			return
		}
	}
	out.rules[0].SetInRule("milestone", true, "create_missing")
}

// keepUnplannedFromDone gives work that was not planned a resolution or a status that says so, or else leaves it open.
func (e *templateEditor) keepUnplannedFromDone() {
	const write = `it == "done" && record.resolution in ` + notPlanned + ` ? %s : it`
	// No API tells whether a transition takes a resolution until an issue can make it. The workflows that end in a
	// status Done usually do not, and set the resolution Done themselves.
	if e.HasRule("resolution") && (!e.HasRule("status", "via") || e.doneStatus() != "Done") {
		return
	}
	e.RemoveRule("resolution")
	if _, canceled := e.canceledStatuses(); len(canceled) > 0 {
		e.SetInRule("status", fmt.Sprintf(write, canceled[0]), "write")
		return
	}
	e.SetInRule("status", fmt.Sprintf(write, `""`), "write")
	outcome := "keeps its status here"
	if c := e.caps.Collections[connectors.Comments]; c.Add && (c.Internal || e.audience == connectors.AudienceStaff) {
		atStart := yamlfile.Pair{Key: "at_start", Value: true}
		e.SetKey("on_change", []any{
			append(changeNote("resolution", wording.NotPlanned, "wont_fix"), atStart), append(changeNote("resolution", wording.Duplicate, "duplicate"), atStart),
		})
		outcome += " and gets a comment"
	}
	e.note("an issue that is closed as not planned %s, because this system has no status for canceled work", outcome)
}

// doneStatus returns the local status that is written for done, or "".
func (e *templateEditor) doneStatus() string {
	done := e.Rule("status", "map", "done")
	return append(done.Items(), done)[0].AsText()
}

// canceledStatuses returns the local field of the status, and its values for canceled work as CEL strings.
func (e *templateEditor) canceledStatuses() (local string, quoted []string) {
	local = e.Local("status")
	f, _ := e.schema.Field(local)
	return local, lists.Map(f.Categories[connectors.CategoryCanceled], strconv.Quote)
}

// milestoneField returns the field for the release that an issue is planned for.
func (e *templateEditor) milestoneField() (connectors.FieldSchema, bool) {
	for _, name := range []string{"milestone", "fixVersions", "fixed_version"} {
		if f, ok := e.schema.Field(name); ok {
			return f, true
		}
	}
	return connectors.FieldSchema{}, false
}

// addRule binds a field to a local one if the pact has it and the binding does not, and reports whether it did.
func (e *templateEditor) addRule(field crdt.Field, local string) bool {
	if _, shared := e.terms.Field(field); !shared || e.HasRule(string(field)) {
		return false
	}
	e.out.addRule(e.Rules, field, yamlfile.Block{{Key: "field", Value: local}})
	return true
}
