package azuredevopssim

import (
	"encoding/json"
	"fmt"
	"html"
	"maps"
	"math"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const patchMediaType = "application/json-patch+json"

type operation struct {
	Op, Path string
	Value    any
}

// draft is a work item while a patch is applied. Nothing is stored unless all of it is valid.
type draft struct {
	*revision
	relations []relation
	// onBehalfOf is the System.ChangedBy of a patch that bypasses the rules.
	onBehalfOf *user
}

func (c *call) patchItem() (any, error) {
	var ops []operation
	if err := c.Decode(&ops); err != nil {
		return nil, badRequest("You must pass a valid patch document in the body of the request.")
	}
	mediaType, _, _ := strings.Cut(c.Header.Get("Content-Type"), ";")
	return c.patch(c.PathValue("id"), mediaType, ops)
}

// patch changes the work item with an ID, or creates one if ref is "$" and a type.
func (c *call) patch(ref, mediaType string, ops []operation) (object, error) {
	if mediaType != patchMediaType || len(ops) == 0 {
		return nil, badRequest("You must pass a valid patch document in the body of the request.")
	}
	d, err := c.newDraft(ref)
	if err != nil {
		return nil, err
	}
	if !c.mayWrite() {
		return nil, failure(http.StatusForbidden, "UnauthorizedAccessException",
			"TF237111: The current user does not have permissions to save work items under the specified area path.")
	}
	if c.flag("suppressNotifications") && !c.isAdmin() { // assumed: only the permission is documented
		return nil, denied("Suppress notifications for work item updates")
	}
	if c.flag("bypassRules") && !c.isAdmin() {
		return nil, denied("Bypass rules on work item updates")
	}
	for _, op := range ops {
		if err := c.apply(d, op); err != nil {
			return nil, err
		}
	}
	if err := d.validate(); err != nil {
		return nil, err
	}
	if c.flag("validateOnly") {
		return c.render(d.revision, false), nil
	}
	c.commit(d)
	return c.render(d.item.current(), c.expands("relations")), nil
}

func (c *call) newDraft(ref string) (*draft, error) {
	name, create := strings.CutPrefix(ref, "$")
	if !create || c.project == nil {
		it, err := c.lookup(ref, false)
		if err != nil {
			return nil, err
		}
		return &draft{revision: it.current().next(), relations: slices.Clone(it.relations)}, nil
	}
	p := c.project
	t, err := p.itemType(name)
	if err != nil {
		return nil, err
	}
	return &draft{revision: &revision{item: &item{project: p}, rev: 1, formats: map[string]string{}, fields: object{
		"System.TeamProject": p.name, fieldType: t.name, fieldArea: p.name, fieldIteration: p.name, fieldState: t.states[0].name, fieldPriority: 2.0,
	}}}, nil
}

func (c *call) apply(d *draft, op operation) error {
	section, name, _ := strings.Cut(strings.TrimPrefix(op.Path, "/"), "/")
	switch {
	case op.Op == "test" && op.Path == "/rev":
		if op.Value != float64(d.rev-1) {
			return failure(http.StatusPreconditionFailed, "TestPatchOperationFailedException",
				"VS403351: Test Operation for path /rev failed, value %d was not equal to test value %v.", d.rev-1, op.Value)
		}
		return nil
	case op.Op != "add" && op.Op != "replace" && op.Op != "remove":
	case op.Op != "remove" && op.Value == nil:
		return badRequest("Value cannot be null.")
	case section == "fields":
		return c.setField(d, name, op)
	case section == "relations":
		return c.changeRelation(d, name, op)
	case section == "multilineFieldsFormat" && c.isServices() && strings.EqualFold(text(op.Value), "markdown"):
		d.formats[name] = "markdown"
		return nil
	}
	return badRequest("The operation %s is not supported for the path %s.", op.Op, op.Path)
}

func ruleError(f *field, flags, format string, args ...any) error {
	e := failure(http.StatusBadRequest, "RuleValidationException", format, args...)
	e.Body["customProperties"] = object{"RuleValidationErrors": []object{{"fieldReferenceName": f.ref, "fieldStatusFlags": flags, "errorMessage": e.Error()}}}
	return e
}

func unsupportedValue(f *field, v any) error {
	return ruleError(f, "hasValues, limitedToValues, invalidListValue",
		"The field '%s' contains the value '%v' that is not in the list of supported values", f.name, v)
}

// setField accepts every field of the organization. Users report that a work item keeps one that its type lacks, and
// shows it after a change of type. Microsoft does not document that.
func (c *call) setField(d *draft, name string, op operation) error {
	f := findField(name)
	if f == nil {
		return failure(http.StatusBadRequest, "WorkItemTrackingFieldDefinitionNotFoundException", "TF51535: Cannot find field %s.", name)
	}
	if f.ref == "System.ChangedBy" && c.flag("bypassRules") {
		v, err := c.convert(d.item.project, f, text(op.Value))
		d.onBehalfOf, _ = v.(*user)
		return err
	}
	if f.ref == fieldType {
		return c.changeType(d, text(op.Value))
	}
	if f.computed {
		return ruleError(f, "readOnly", "TF401326: Invalid field status 'ReadOnly' for field '%s'.", f.ref)
	}
	given := text(op.Value)
	if f.ref == fieldTags && op.Op == "add" {
		given = text(d.fields[fieldTags]) + ";" + given
	}
	v, err := c.convert(d.item.project, f, strings.TrimSpace(given))
	if err != nil {
		return err
	}
	if d.fields[f.ref] = v; v == "" {
		delete(d.fields, f.ref)
	}
	return nil
}

// convert returns the value to store, which is "" for none.
func (c *call) convert(p *project, f *field, s string) (any, error) {
	allowed := f.values
	switch {
	case s == "":
		return "", nil
	case allowed != nil && findFold(allowed, s) == "":
		return nil, unsupportedValue(f, s)
	case f.ref == fieldTags && strings.ContainsFunc(s, isInvalidInTag):
		return nil, badRequest("TF401407: The tag name is invalid. It contains invalid characters.")
	case f.ref == fieldTags:
		return normalizeTags(s), nil
	case f.kind == "string" && allowed != nil:
		return findFold(allowed, s), nil
	}
	switch f.kind {
	case "identity":
		if u := c.findUser(s); u != nil {
			return u, nil
		}
		e := failure(http.StatusBadRequest, "WorkItemFieldInvalidException", "The identity value '%s' for field '%s' is an unknown identity.", s, f.name)
		e.Body["customProperties"] = object{"ReferenceName": f.ref}
		return nil, e
	case "treePath":
		if path := findFold(c.paths(p, f.ref), s); path != "" {
			return path, nil
		}
		return nil, failure(http.StatusBadRequest, "WorkItemFieldInvalidTreeNameException", "TF401347: Invalid tree name given for work item -1, field '%s'.", f.ref)
	case "integer", "double":
		if n, err := strconv.ParseFloat(s, 64); err == nil && !math.IsNaN(n) && !math.IsInf(n, 0) {
			return n, nil
		}
	case "boolean":
		if b, err := strconv.ParseBool(s); err == nil {
			return b, nil
		}
	case "dateTime":
		if t, err := time.Parse(time.RFC3339, s); err == nil {
			return formatTime(t), nil
		}
	default:
		if f.kind != "string" || utf8.RuneCountInString(s) <= 255 {
			return s, nil
		}
		return nil, ruleError(f, "invalidTooLong", "TF401324: Value was too long for field '%s'.", f.ref)
	}
	return nil, ruleError(f, "invalidType", "TF401326: Invalid field status 'InvalidType' for field '%s'.", f.ref)
}

// isInvalidInTag has the characters that are known to be refused: those that need a surrogate pair, and the
// emoji of https://github.com/danhellem/github-actions-issue-to-work-item/issues/106.
func isInvalidInTag(c rune) bool { return c > 0xFFFF || c == '✨' }

func normalizeTags(s string) string {
	var tags []string
	for _, tag := range strings.FieldsFunc(s, func(r rune) bool { return r == ';' || r == ',' }) {
		if tag = strings.TrimSpace(tag); tag != "" && findFold(tags, tag) == "" {
			tags = append(tags, tag)
		}
	}
	slices.Sort(tags)
	return strings.Join(tags, "; ")
}

var (
	scripts         = regexp.MustCompile(`(?is)<script\b.*?</script>`)
	blockEnds       = regexp.MustCompile(` ?</(p|div|li)>`)
	markdownEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")
)

// sanitize rewrites a text in the ways that clients most often notice.
func sanitize(s, format string) string {
	if format == "markdown" {
		return markdownEscaper.Replace(html.UnescapeString(s))
	}
	return blockEnds.ReplaceAllString(scripts.ReplaceAllString(s, ""), " </$1>")
}

func (d *draft) validate() error {
	required := []string{fieldTitle, fieldState, fieldArea, fieldIteration}
	states := d.itemType().stateNames()
	if given := text(d.fields[fieldState]); given != "" {
		state := findFold(states, given)
		if state == "" || d.rev == 1 && state != states[0] {
			return unsupportedValue(findField(fieldState), given)
		}
		d.fields[fieldState] = state
	}
	if d.item.project.name == AgileProject && d.fields[fieldState] == "Closed" && d.fields["Custom.Blocking"] == true {
		required = append(required, "Custom.Resolution")
	}
	for _, ref := range required {
		if f := findField(ref); d.fields[ref] == nil {
			return ruleError(f, "required, invalidEmpty", "TF401320: Rule Error for field %s. Error code: Required, InvalidEmpty.", f.name)
		}
	}
	return nil
}

// commit stores a draft. Links to other work items make no revision.
func (c *call) commit(d *draft) {
	it, event := d.item, "workitem.updated"
	for name, v := range d.fields {
		if kind := findField(name).kind; kind == "html" || kind == "history" {
			d.fields[name] = sanitize(text(v), d.formats[name])
			if _, known := d.formats[name]; !known && kind == "html" {
				d.formats[name] = "html"
			}
		}
	}
	changed := d.rev == 1 || !maps.Equal(d.fields, it.current().next().fields) || !maps.Equal(d.formats, it.current().formats) ||
		!slices.Equal(resources(d.relations), resources(it.relations))
	if d.rev == 1 {
		c.items = append(c.items, it)
		it.id, event = len(c.items), "workitem.created"
	}
	c.stamp(d.revision)
	if d.onBehalfOf != nil {
		d.fields["System.ChangedBy"] = d.onBehalfOf
	}
	c.applyStateRules(d.revision)
	if body := text(d.fields[fieldDiscussion]); body != "" {
		d.comment = &comment{id: c.nextID(), version: 1, text: body, author: c.user, onBehalfOf: d.onBehalfOf, created: d.at, modified: d.at}
		d.version, it.comments = 1, append(it.comments, d.comment)
	}
	others := c.storeRelations(d)
	if changed {
		c.save(d.revision, event)
	}
	if len(others) > 0 {
		for _, end := range append(others, it) {
			c.publish("workitem.updated", end.current(), true)
		}
	}
}

var batchPath = regexp.MustCompile(`(?i)^(?:/([^/]+))?/_apis/wit/workitems/([^/]+)$`)

func (c *call) writeBatch() (any, error) {
	var requests []struct {
		Method, URI string
		Headers     map[string]string
		Body        []operation
	}
	if err := c.Decode(&requests); err != nil {
		return nil, err
	}
	if len(requests) > maxBatch {
		return nil, badRequest("A batch can have at most %d requests.", maxBatch)
	}
	responses := make([]object, len(requests))
	for i, r := range requests {
		status := http.StatusOK
		body, err := c.patchURI(r.Method, r.URI, r.Headers["Content-Type"], r.Body)
		if err != nil {
			status, body = errorResponse(err)
		}
		encoded, err := json.Marshal(body)
		if err != nil {
			return nil, err
		}
		responses[i] = object{"code": status, "headers": object{"Content-Type": "application/json; charset=utf-8"}, "body": string(encoded)}
	}
	return collection(responses), nil
}

func (c *call) patchURI(method, uri, mediaType string, ops []operation) (object, error) {
	u, err := url.Parse(uri)
	if err != nil {
		return nil, err
	}
	m := batchPath.FindStringSubmatch(u.Path)
	// Only the forms that Microsoft documents are accepted: a create has a project, and an update has none.
	if m == nil || method != http.MethodPatch || (m[1] != "") != strings.HasPrefix(m[2], "$") {
		return nil, fmt.Errorf("a batch cannot contain %s %s", method, u.Path)
	}
	inner := *c
	inner.Call = &simkit.Call{Request: c.Request, Params: u.Query()}
	if err := inner.resolve(m[1]); err != nil {
		return nil, err
	}
	return inner.patch(m[2], mediaType, ops)
}
