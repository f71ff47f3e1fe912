package github

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// target holds the data that a write needs about an issue that is in scope.
type target struct {
	id     int64
	nodeID string
	number int
	own    bool // the account created the issue
	marker marker
}

func targetOf(is issue, self string) target {
	_, m := cutMarker(is.Body, is.User, self)
	return target{id: is.ID, nodeID: is.NodeID, number: is.Number, own: is.User.is(self), marker: m}
}

// target verifies that an issue is in scope before a write. GitHub's endpoints
// would accept the number of a pull request as well.
func (o *object) target(ctx context.Context, number int) (target, error) {
	if len(o.scope.Labels) > 0 {
		o.targets.Delete(number) // labels can change at any time
	}
	t, err := o.targets.Get(ctx, number, func(ctx context.Context) (target, error) {
		is, err := o.getIssue(ctx, number)
		if err != nil {
			return target{}, err
		}
		self, err := o.self(ctx)
		return targetOf(is, self), err
	})
	return t, connectors.NotWritten(err)
}

// Write implements connectors.Sink.
func (o *object) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(ctx, ws, func(ctx context.Context, w connectors.Write) connectors.WriteResult {
		if w.Correlation != "" && !schema.IsCorrelation(w.Correlation) {
			return connectors.WriteResult{Err: o.Rejected(w.Kind.String(), "", "the correlation key must be 32 hex digits")}
		}
		result := connectors.WriteResult{Receipt: connectors.Receipt{Key: w.Key}}
		switch w.Kind {
		case connectors.WriteCreate:
			result.Key, result.Err = o.create(ctx, w)
		case connectors.WriteUpdate:
			result.Record, result.Err = o.update(ctx, w)
		case connectors.WriteDelete:
			result.Err = o.deleteIssue(ctx, w.Key)
		default:
			result.Entry, result.Files, result.Err = o.writeEntry(ctx, w)
		}
		return result
	})
}

func (o *object) create(ctx context.Context, w connectors.Write) (connectors.Key, error) {
	p, err := o.plan(ctx, "create an issue", w)
	if err != nil {
		return "", err
	}
	if !p.sets(fieldTitle) {
		return "", o.Rejected(p.op, fieldTitle, "a new issue needs a title")
	}
	members := maps.Clone(p.members)
	if !p.sets(fieldLabels) {
		members[fieldLabels] = o.scope.Labels
	}
	maps.DeleteFunc(members, func(name string, v any) bool {
		list, isList := v.([]string)
		return v == nil || isList && len(list) == 0 || name == fieldState || name == fieldStateReason
	})
	members[fieldBody] = marker{correlation: w.Correlation}.appendTo(o.pasted.Shield(w.Fields[fieldBody].AsText(), connectors.Entry{}))
	if err := o.checkPushAccess(ctx, p, members); err != nil {
		return "", err
	}
	is, err := fetch[issue](ctx, o.connection, httpx.Post(p.op, o.path("issues"), members))
	if err != nil {
		return "", httpx.Amend(o.repositoryError(err), func(e *connectors.Error) { e.Field = p.fieldOf(e.Field) })
	}
	t := targetOf(is, is.User.Login)
	o.targets.Put(is.Number, t)

	// A new issue is always open and has no parent.
	var actions []action
	if w.Fields[fieldState].AsText() == "closed" {
		closing := maps.Clone(p.members)
		maps.DeleteFunc(closing, func(name string, _ any) bool { return name != fieldState && name != fieldStateReason })
		actions = append(actions, o.patchAction(p, t, closing))
	}
	if err := perform(ctx, actions); err != nil {
		return "", httpx.Ambiguous(err)
	}
	if p.parent != 0 {
		// If GitHub refuses the parent, the caller reads the issue without it, and its update gets the reason.
		if err := o.parentAction(p, t).run(ctx); err != nil && !httpx.IsInvalid(err) && !httpx.IsDenied(err) {
			return "", httpx.Ambiguous(err)
		}
	}
	return keyOf(is.Number), nil
}

// checkPushAccess fails if GitHub would create the issue without some of members.
func (o *object) checkPushAccess(ctx context.Context, p *plan, members map[string]any) error {
	for _, name := range []string{fieldLabels, fieldAssignees, fieldMilestone, fieldType} {
		if members[name] == nil {
			continue
		}
		repo, err := o.repository.Get(ctx, o.loadRepository)
		if err != nil {
			return connectors.NotWritten(err)
		}
		if o.lacksPushAccess(repo) {
			o.repository.Invalidate()
			return o.Failure(p.op, connectors.ClassDenied, p.fieldOf(name), "the account needs write access to the repository to set this field")
		}
	}
	return nil
}

func (o *object) update(ctx context.Context, w connectors.Write) (*connectors.Record, error) {
	p, err := o.plan(ctx, "update issue "+string(w.Key), w)
	if err != nil {
		return nil, err
	}
	t, err := o.target(ctx, numberOf(w.Key))
	if err != nil {
		return nil, err
	}
	if p.sets(fieldBody) {
		body, err := o.shieldBody(ctx, t.number, w.Fields[fieldBody].AsText())
		if err != nil {
			return nil, err
		}
		if p.members[fieldBody] = body; t.own {
			p.members[fieldBody] = t.marker.appendTo(body)
		}
	}
	if input, ok := p.mutationInput(t); ok && o.usesGraphQL() {
		return o.mutateIssue(ctx, p.op, input, w.Select)
	}
	var actions []action
	if len(p.members) > 0 {
		actions = append(actions, o.patchAction(p, t, p.members))
	}
	actions = slices.Concat(actions, o.labelActions(p, t), o.assigneeActions(p, t))
	if p.sets(fieldParent) {
		actions = append(actions, o.parentAction(p, t))
	}
	return nil, perform(ctx, actions)
}

// mutationInput returns the plan as an UpdateIssueInput, if one can express it
// without looking up node ids. The mutation saves the read after the write.
func (p *plan) mutationInput(t target) (map[string]any, bool) {
	input := map[string]any{"id": t.nodeID}
	for name := range p.w.Fields {
		switch name {
		case fieldTitle, fieldBody:
			input[name] = p.members[name]
		case fieldState:
			input[name] = strings.ToUpper(p.w.Fields[name].AsText())
		default:
			return nil, false
		}
	}
	return input, len(p.w.Fields) > 0 && len(p.w.Deltas) == 0
}

// action is one idempotent request of a write. field is "" if it sets several.
type action struct {
	field string
	run   func(context.Context) error
}

// perform runs actions in order. Once one has succeeded, a failure is ambiguous, unless it rejects
// a named field.
func perform(ctx context.Context, actions []action) error {
	for i, a := range actions {
		if err := a.run(ctx); err != nil {
			return httpx.StepFailed(err, a.field, i > 0)
		}
	}
	return nil
}

func (o *object) ignored(p *plan, field string) error {
	reason := "the account needs write access to the repository"
	switch field {
	case fieldStateReason:
		reason = "it changes the reason only together with the state"
	case fieldAssignee, fieldAssignees:
		reason = "the account needs write access, and assignees need access to the repository"
	}
	return o.Rejected(p.op, field, "GitHub ignored the field: "+reason)
}

func (o *object) patchAction(p *plan, t target, members map[string]any) action {
	return action{run: func(ctx context.Context) error {
		is, err := fetch[issue](ctx, o.connection, httpx.Patch(p.op, o.path("issues", t.number), members))
		if err != nil {
			return httpx.Amend(err, func(e *connectors.Error) { e.Field = p.fieldOf(e.Field) })
		}
		if field := p.ignoredField(members, is); field != "" {
			o.milestones().Invalidate() // one may have been renamed
			return o.ignored(p, field)
		}
		return nil
	}}
}

func (o *object) labelActions(p *plan, t target) []action {
	var actions []action
	d := p.w.Deltas[fieldLabels]
	for _, name := range d.Remove {
		actions = append(actions, action{fieldLabels, func(ctx context.Context) error {
			r := httpx.Delete(p.op, o.path("issues", t.number, "labels", name))
			_, err := o.JSON(ctx, r, &[]label{}) // only the remaining labels confirm the removal
			if !httpx.IsNotFound(err) {
				return err
			}
			// A 404 may be about the label, the issue or a missing permission.
			is, err := o.getIssue(ctx, t.number)
			if err == nil && containsFold(is.labelNames(), name) {
				return o.ignored(p, fieldLabels)
			}
			return connectors.NotWritten(err)
		}})
	}
	if len(d.Add) > 0 {
		actions = append(actions, action{fieldLabels, func(ctx context.Context) error {
			r := httpx.Post(p.op, o.path("issues", t.number, "labels"), map[string]any{"labels": d.Add})
			_, err := o.JSON(ctx, r, &[]label{})
			return err
		}})
	}
	return actions
}

func (o *object) assigneeActions(p *plan, t target) []action {
	var actions []action
	change := func(method string, logins []string, assigned bool) {
		if len(logins) == 0 {
			return
		}
		actions = append(actions, action{fieldAssignees, func(ctx context.Context) error {
			r := httpx.Request{Op: p.op, Method: method, Path: o.path("issues", t.number, "assignees"), Body: map[string]any{"assignees": logins}}
			is, err := fetch[issue](ctx, o.connection, r)
			if err == nil && slices.ContainsFunc(logins, func(l string) bool { return containsFold(is.logins(), l) != assigned }) {
				return o.ignored(p, fieldAssignees)
			}
			return err
		}})
	}
	change(http.MethodDelete, p.w.Deltas[fieldAssignees].Remove, false)
	change(http.MethodPost, p.w.Deltas[fieldAssignees].Add, true)
	return actions
}

// subIssueLimits is from https://docs.github.com/issues/tracking-your-work-with-issues/using-issues/adding-sub-issues.
const subIssueLimits = "in GitHub, a parent can have at most 100 sub-issues, on at most 8 levels, and cannot be below its own sub-issue"

// parentAction reads the issue first: GitHub rejects adding a sub-issue twice, and
// removes one only by way of its parent.
func (o *object) parentAction(p *plan, t target) action {
	return action{fieldParent, func(ctx context.Context) error {
		is, err := o.getIssue(ctx, t.number)
		if err != nil {
			return connectors.NotWritten(err)
		}
		old := o.numberIn(is.ParentURL)
		if old == p.parent {
			return nil
		}
		r := httpx.Request{Op: p.op, Method: http.MethodDelete, Path: o.path("issues", old, "sub_issue"), Body: map[string]any{"sub_issue_id": t.id}}
		if p.parent != 0 {
			r.Method, r.Path = http.MethodPost, o.path("issues", p.parent, "sub_issues")
			r.Body = map[string]any{"sub_issue_id": t.id, "replace_parent": true}
		}
		_, err = fetch[issue](ctx, o.connection, r)
		if p.parent != 0 && httpx.IsInvalid(err) {
			return httpx.Amend(err, func(e *connectors.Error) { e.Unsupported, e.Message = true, subIssueLimits+" ("+e.Message+")" })
		}
		return reclassifyNotFound(err, connectors.ClassInvalid, "the parent is gone, or this server has no sub-issues")
	}}
}
