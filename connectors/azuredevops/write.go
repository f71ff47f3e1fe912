package azuredevops

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// maxPatchAttempts limits how often a write without IfRevision follows concurrent edits.
const maxPatchAttempts = 3

// Write implements connectors.Sink. Creates and updates that need no read first are sent
// together through $batch.
func (o *object) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	results := make([]connectors.WriteResult, len(ws))
	var patches []patch
	for i, w := range ws {
		p, err := o.prepare(ctx, w)
		switch {
		case err != nil:
			results[i].Err = err
		case p != nil:
			p.index = i
			patches = append(patches, *p)
		default:
			results[i] = o.writeOne(ctx, w)
		}
	}
	for chunk := range slices.Chunk(patches, writeBatch) {
		o.sendPatches(ctx, chunk)
		var transitions []patch
		for _, p := range chunk {
			w := ws[p.index]
			if p.err != nil || p.state == "" {
				results[p.index] = o.result(ctx, w, p.item, p.err)
				continue
			}
			// If the state cannot be set, the create has still succeeded. The agent then reads the work item and writes the state again.
			results[p.index].Key = keyOf(p.item.ID)
			o.timelines.observe(p.item)
			update := connectors.Write{Kind: connectors.WriteUpdate, Key: keyOf(p.item.ID), Quiet: w.Quiet}
			ops := []operation{testRev(p.item.Rev), {"add", "/fields/" + fieldState, p.state}}
			transitions = append(transitions, patch{index: p.index, request: o.patchRequest(update, ops)})
		}
		o.sendPatches(ctx, transitions)
		for _, p := range transitions {
			if p.err == nil {
				results[p.index] = o.result(ctx, ws[p.index], p.item, nil)
			}
		}
	}
	return results
}

// prepare returns the patch of a write if it can be built without a read, and otherwise nil. That holds for
// an update of a revision that was seen in the scope: the test of /rev then also proves
// that the work item is still there.
func (o *object) prepare(ctx context.Context, w connectors.Write) (*patch, error) {
	if w.Kind == connectors.WriteCreate {
		return o.prepareCreate(ctx, w)
	}
	state := o.states.Peek(idOf(w.Key))
	if w.Kind != connectors.WriteUpdate || state.rev == 0 || state.rev != revOf(w.IfRevision) || len(linksOf(w)) > 0 || needsDescription(w) {
		return nil, nil
	}
	var err error
	if w.Fields, err = o.fitToType(ctx, w, state); err != nil {
		return nil, err
	}
	ops, err := o.operations(ctx, w, state, nil)
	if err != nil {
		return nil, err
	}
	if len(ops) == 0 {
		return nil, nil
	}
	return &patch{request: o.patchRequest(w, append([]operation{testRev(state.rev)}, ops...))}, nil
}

// prepareCreate returns the patch of a create. A work item begins in its type's initial state, so any other state
// is left for a second patch.
func (o *object) prepareCreate(ctx context.Context, w connectors.Write) (*patch, error) {
	if w.Correlation != "" && !schema.IsCorrelation(w.Correlation) {
		return nil, o.Invalid("", "the correlation key must be 32 hex digits")
	}
	var err error
	if w.Fields, err = o.withScope(ctx, w.Fields); err != nil {
		return nil, connectors.NotWritten(err)
	}
	if w.Fields, err = o.fitToType(ctx, w, itemState{}); err != nil {
		return nil, err
	}
	var p patch
	t := o.metadata.Peek().typeNamed(w.Fields[fieldType].AsText()) // fitToType has loaded the metadata
	if s := t.stateNamed(w.Fields[fieldState].AsText()); s.Name != "" && s.Name != t.initialState() {
		p.state = s.Name
		delete(w.Fields, fieldState)
	}
	ops, err := o.operations(ctx, w, itemState{}, nil)
	if err != nil {
		return nil, err
	}
	if w.Correlation != "" {
		ops = append(ops, o.correlationOperation(w.Correlation))
	}
	if len(ops) == 0 {
		return nil, o.Invalid(fieldTitle, "a work item needs a title")
	}
	p.request = o.patchRequest(w, ops)
	return &p, nil
}

func (o *object) writeOne(ctx context.Context, w connectors.Write) connectors.WriteResult {
	switch {
	case w.Kind == connectors.WriteUpdate:
		item, err := o.modify(ctx, w, func(item *workItem) ([]operation, error) {
			return o.updateOperations(ctx, w, item)
		})
		return o.result(ctx, w, item, err)
	case w.Kind == connectors.WriteDelete:
		return o.sendInScope(ctx, w.Key, o.request("delete work item "+string(w.Key), http.MethodDelete, o.wit("workitems", string(w.Key))))
	case w.Entry.Internal:
		return connectors.WriteResult{Err: o.Invalid(string(w.Collection), "work items have no internal comments or attachments")}
	case w.Collection == connectors.Comments:
		return o.writeComment(ctx, w)
	case w.Collection == connectors.Attachments && w.Kind == connectors.WriteAddEntry:
		return o.attach(ctx, w)
	case w.Collection == connectors.Attachments && w.Kind == connectors.WriteDeleteEntry:
		return o.detach(ctx, w)
	}
	return connectors.WriteResult{Err: o.Invalid(string(w.Collection), "Azure DevOps does not support this operation")}
}

// sendInScope sends a call without a useful response, if the work item is in the scope.
func (o *object) sendInScope(ctx context.Context, key connectors.Key, r httpx.Request) connectors.WriteResult {
	if _, err := o.fetchOne(ctx, key); err != nil {
		return connectors.WriteResult{Err: connectors.NotWritten(err)}
	}
	return batch.Result(connectors.Receipt{Key: key}, o.Send(ctx, r))
}

// modify reads a work item, and patches it provided that it still has that revision.
func (o *object) modify(ctx context.Context, w connectors.Write, build func(*workItem) ([]operation, error)) (*workItem, error) {
	for attempt := 1; ; attempt++ {
		item, err := o.fetchOne(ctx, w.Key)
		if err != nil {
			return nil, connectors.NotWritten(err)
		}
		if w.IfRevision != "" && w.IfRevision != item.revision() {
			return nil, o.Fail(o.patchRequest(w, nil), connectors.ClassConflict, "", "the work item has changed")
		}
		o.timelines.observe(item)
		ops, err := build(item)
		if err != nil {
			return nil, err
		}
		if len(ops) == 0 {
			return item, nil
		}
		item, err = o.sendPatch(ctx, o.patchRequest(w, append([]operation{testRev(item.Rev)}, ops...)))
		if connectors.ClassOf(err) != connectors.ClassConflict || w.IfRevision != "" || attempt == maxPatchAttempts {
			return item, err
		}
	}
}

func (o *object) sendPatch(ctx context.Context, r httpx.Request) (*workItem, error) {
	var item workItem
	_, err := o.JSON(ctx, r, &item)
	if isQuietDenied(r, err) {
		return o.sendWithNotifications(ctx, r)
	}
	if err != nil {
		return nil, err
	}
	if !item.isValid() {
		return nil, o.incomplete(r, "id")
	}
	item.patched = true
	o.timelines.observe(&item)
	return &item, nil
}

// isQuietDenied reports whether a write may have been denied only because it suppresses notifications.
// That needs a permission which contributors lack.
func isQuietDenied(r httpx.Request, err error) bool {
	return httpx.IsDenied(err) && r.Query.Has(quietParameter)
}

// sendWithNotifications repeats a write for which isQuietDenied is true. If it succeeds, the object
// no longer tries to suppress notifications.
func (o *object) sendWithNotifications(ctx context.Context, r httpx.Request) (*workItem, error) {
	r.Query = maps.Clone(r.Query)
	r.Query.Del(quietParameter)
	item, err := o.sendPatch(ctx, r)
	if err == nil && !o.mustNotify.Swap(true) {
		o.env.Log.WarnContext(ctx, `all writes notify users; to prevent that, grant the account "Suppress notifications for work item updates" and reload the agent`,
			"project", o.scope.Project)
	}
	return item, err
}

// result converts the outcome of a patch. It includes the record if the scope is certain.
func (o *object) result(ctx context.Context, w connectors.Write, item *workItem, err error) connectors.WriteResult {
	if err != nil {
		return connectors.WriteResult{Err: nameField(o.blameIteration(err, w), w)}
	}
	if w.Kind == connectors.WriteCreate {
		o.correlations.Store(item.ID, correlationOf(item))
	}
	result := connectors.WriteResult{Receipt: connectors.Receipt{Key: keyOf(item.ID), Revision: item.revision()}}
	if f, err := o.filter(ctx); err != nil || f.WIQL != "" || !f.matches(item) {
		return result
	}
	o.states.Put(item.ID, stateOf(item))
	if rec, err := o.record(ctx, item, w.Select); err == nil { // otherwise the caller reads
		result.Record = &rec
	}
	return result
}

// nameField makes a rejection name a field of the write, so that the agent can write the other fields.
func nameField(err error, w connectors.Write) error {
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok || e.Class != connectors.ClassInvalid && e.Class != connectors.ClassNotFound {
		return err
	}
	links := linksOf(w)
	_, written := w.Fields[e.Field]
	_, described := w.Fields[fieldDescription]
	retypes := w.Kind == connectors.WriteUpdate && !w.Fields[fieldType].IsNull()
	switch {
	case written:
	case described && (e.Field == fieldSystemDescription || e.Field == fieldReproSteps):
		e.Field = fieldDescription
	case e.Status == 0:
	case len(links) > 0 && strings.HasPrefix(e.Message, "TF401232"): // the work item was just read, so the target is missing
		e.Class, e.Field = connectors.ClassInvalid, links[0].name
	case e.Class != connectors.ClassInvalid || strings.HasPrefix(e.Field, "scope."):
	case retypes && (e.Field != "" || len(links) == 0): // the server allows no change of type, or a rule of the new type is broken
		e.Field = fieldType
	case !retypes && len(links) > 0: // the rejection of a link names no field
		return withField(err, links[0].name)
	}
	return err
}

// DryRun implements connectors.DryRunner with the parameter validateOnly.
func (o *object) DryRun(ctx context.Context, w connectors.Write) error {
	w.CreateMissing = nil
	p, err := o.dryRunPatch(ctx, w)
	if err != nil {
		return err
	}
	if p == nil {
		return nil
	}
	p.request.Safe = true
	p.request.Query.Set("validateOnly", "true")
	_, err = o.JSON(ctx, p.request, &struct{}{})
	return nameField(err, w)
}

// dryRunPatch returns nil if the write changes nothing.
func (o *object) dryRunPatch(ctx context.Context, w connectors.Write) (*patch, error) {
	switch w.Kind {
	case connectors.WriteCreate:
		return o.prepareCreate(ctx, w)
	case connectors.WriteUpdate:
		item, err := o.fetchOne(ctx, w.Key)
		if err != nil {
			return nil, err
		}
		ops, err := o.updateOperations(ctx, w, item)
		if err != nil {
			return nil, err
		}
		if len(ops) == 0 {
			return nil, nil
		}
		return &patch{request: o.patchRequest(w, ops)}, nil
	}
	return nil, o.Invalid("", "only a create or an update can be validated")
}
