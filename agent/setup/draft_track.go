package setup

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/agent/binding/bindingfile"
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

	typesByLabel = `{types: {task: task, bug: bug, enhancement: feature, feature: feature, question: question, epic: epic, ` +
		`kind/bug: bug, kind/enhancement: feature, kind/feature: feature, "type::bug": bug, "type::feature": feature}}`
	// resolutionOfLabels is for a system that has no reason for closing. It takes the field of the status, and its value for done.
	resolutionOfLabels = `record[%q] == %q && it.?value.orValue([]).exists(l, l.matches("(?i)(^|/)(won.?t.?fix|duplicate|invalid)$")) ? "wont_fix" : ""`
	// typeOfLabels takes a list of names that precede the labels.
	typeOfLabels = `(%s + it.?value.orValue([])).map(l, l.lowerAscii() in tables.types, tables.types[l.lowerAscii()])[?0].orValue("task")`
	notPlanned   = `["wont_fix", "duplicate"]`
)

// trackFrom makes the binding of an upstream tracker.
func (e *templateEditor) trackFrom() {
	e.shareByLabel(trackLabel)
	e.set("role", string(model.RoleUpstream))
	e.remove("fields", "assignee")
	e.oneWay(mapping.Send)
	labels, ownType := e.local("labels"), "[]"
	if labels != "" && e.has("fields", "type", "default") { // many issues have no type, and their labels say more than the default
		ownType = fmt.Sprintf("(record[%[1]q] == null ? [] : [record[%[1]q]])", e.local("type"))
		e.remove("fields", "type")
	}
	if labels != "" && e.addRule("type", labels) {
		e.set("tables", typesByLabel)
		e.setExpression("type", "read", fmt.Sprintf(typeOfLabels, ownType))
	}
	if status, canceled := e.canceledStatuses(); len(canceled) > 0 && e.addRule("resolution", status) {
		e.setExpression("resolution", "read", `string(it.value) in [`+strings.Join(canceled, ", ")+`] ? "wont_fix" : ""`)
	} else if done := e.doneStatus(); labels != "" && status != "" && done != "" && e.addRule("resolution", labels) {
		e.setExpression("resolution", "read", fmt.Sprintf(resolutionOfLabels, status, done))
	}
	if f, ok := e.milestoneField(); ok && e.addRule("milestone", f.Name) && f.Kind == connectors.FieldSet {
		e.setExpression("milestone", "read", "it.?value[?0]")
	}
}

// trackTo makes the binding of a tracker that follows upstream issues.
func (e *templateEditor) trackTo() {
	if !e.hasMatch {
		e.set("match", `"false"`)
	}
	e.set("role", string(model.RoleTracker))
	e.remove("fields", "assignee")
	e.oneWay(mapping.Receive)
	if f, ok := e.milestoneField(); ok && !f.ReadOnly && e.addRule("milestone", f.Name) && f.Kind == connectors.FieldSet {
		e.setExpression("milestone", "write", "[it]")
	}
	if _, shared := e.terms.Field("resolution"); shared && e.has("fields", "status", "map") && !e.has("write_only") {
		e.keepUnplannedFromDone()
	}
}

// createVersions lets the binding of a tracker create the version for a new milestone, if the account may do that.
func (d *Source) createVersions(ctx context.Context, out *Draft) error {
	if !strings.HasPrefix(d.template.Name, "track-") || !d.template.sharesNone {
		return nil
	}
	e := templateEditor{binding: &out.Binding}
	local := e.local("milestone")
	if f, _ := d.subject.Schema.Field(local); f.Lookup == nil || !f.Lookup.Creatable {
		return nil
	}
	if c, ok := d.Object.(connectors.WriteChecker); ok {
		if _, err := c.CheckWrites(ctx, connectors.Needs{CreateMissing: []string{local}}); err != nil {
			out.Notes = append(out.Notes, "the account may not create versions, so a milestone waits in the inbox until a version has its name")
			return nil
		}
	}
	e.setInRule("milestone", "create_missing", "true")
	return e.err
}

// keepUnplannedFromDone gives work that was not planned a resolution or a status that says so, or else leaves it open.
func (e *templateEditor) keepUnplannedFromDone() {
	const write = `it == "done" && record.resolution in ` + notPlanned + ` ? %s : it`
	// No API tells whether a transition takes a resolution until an issue can make it. The workflows that end in a
	// status Done usually do not, and set the resolution Done themselves.
	if e.has("fields", "resolution") && (!e.has("fields", "status", "via") || e.doneStatus() != "Done") {
		return
	}
	e.remove("fields", "resolution")
	if _, canceled := e.canceledStatuses(); len(canceled) > 0 {
		e.setExpression("status", "write", fmt.Sprintf(write, canceled[0]))
		return
	}
	e.setExpression("status", "write", fmt.Sprintf(write, `""`))
	outcome := "keeps its status here"
	if c := e.caps.Collections[connectors.Comments]; c.Add && (c.Internal || e.audience == connectors.AudienceStaff) {
		e.set("on_change", `[{field: resolution, to: [wont_fix], at_start: true, note: "`+wording.NotPlanned+`"},`+
			` {field: resolution, to: [duplicate], at_start: true, note: "`+wording.Duplicate+`"}]`)
		outcome += " and gets a comment"
	}
	e.notes = append(e.notes, "an issue that is closed as not planned "+outcome+", because this system has no status for canceled work")
}

// doneStatus returns the local status that is written for done, or "".
func (e *templateEditor) doneStatus() string {
	done := bindingfile.Node(e.text(), "fields", "status", "map", "done")
	return append(done.Items(), done)[0].AsText()
}

// canceledStatuses returns the local field of the status, and its values for canceled work as CEL strings.
func (e *templateEditor) canceledStatuses() (local string, quoted []string) {
	local = e.local("status")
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
	if _, shared := e.terms.Field(field); !shared || e.err != nil || e.has("fields", string(field)) {
		return false
	}
	e.setRule(field, "\nfield: "+yamlfile.FormatText(local))
	return true
}

func (e *templateEditor) setExpression(field, key, source string) {
	e.setInRule(field, key, "'"+strings.ReplaceAll(source, "'", "''")+"'")
}
