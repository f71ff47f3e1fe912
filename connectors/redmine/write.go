package redmine

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// Write ignores IfRevision, because Redmine has no conditional writes.
func (p *project) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(ctx, ws, func(ctx context.Context, w connectors.Write) (result connectors.WriteResult) {
		switch w.Kind {
		case connectors.WriteCreate:
			result.Key, result.Record, result.Err = p.create(ctx, w)
		case connectors.WriteUpdate:
			result.Key = w.Key
			result.Record, result.Err = p.update(ctx, w)
		case connectors.WriteAddEntry, connectors.WriteUpdateEntry, connectors.WriteDeleteEntry:
			result.Key = w.Key
			result.Entry, result.Files, result.Err = p.writeEntry(ctx, w)
		default:
			result.Err = p.Rejected(w.Kind.String(), "", "Entente does not support this operation in Redmine")
		}
		return result
	})
}

func (p *project) create(ctx context.Context, w connectors.Write) (connectors.Key, *connectors.Record, error) {
	const op = "create issue"
	m, table, body, err := p.encode(ctx, w, nil)
	if err != nil {
		return "", nil, connectors.NotWritten(err)
	}
	body["project_id"] = m.projectID
	p.options.storeDescription(body, "")
	if w.Correlation != "" {
		id, err := p.correlationField(m, op)
		if err != nil {
			return "", nil, err
		}
		custom := map[string]any{strconv.Itoa(id): w.Correlation}
		others, _ := body[customValues].(map[string]any)
		maps.Copy(custom, others)
		body[customValues] = custom
	}
	i, err := p.fetchIssue(ctx, httpx.Post(op, "issues.json", map[string]any{"issue": body}))
	if err != nil {
		return "", nil, withField(err, table)
	}
	// From here on the issue exists, so failures only leave the record out, and the
	// caller's own read shows the outcome.
	if status, ok := body["status_id"]; ok && status != i.Status.ID {
		// The default workflow ignores the status of a new issue, but allows a transition.
		rec, _ := p.update(ctx, connectors.Write{Key: i.key(), Fields: map[string]value.Value{fieldStatus: w.Fields[fieldStatus]}, Select: w.Select})
		return i.key(), rec, nil
	}
	// A new issue has no journals, files or subtasks, so the response is complete
	// except for the allowed statuses.
	if rec, err := p.record(ctx, i, w.Select); err == nil && !p.options.ReadTransitions {
		return i.key(), &rec, nil
	}
	return i.key(), nil, nil
}

// SetPairKey implements connectors.PairKeyWriter with the correlation field.
func (p *project) SetPairKey(ctx context.Context, key connectors.Key, pairKey string) error {
	op := "set pair key of issue " + string(key)
	m, err := p.metadata.Get(ctx, p.loadMetadata)
	if err != nil {
		return connectors.NotWritten(err)
	}
	id, err := p.correlationField(m, op)
	if err != nil {
		return err
	}
	i, err := p.getIssue(ctx, key, "")
	if err != nil {
		return connectors.NotWritten(err)
	}
	if other, _ := connectors.SplitKeyField(i.customText(p.options.CorrelationField)); other != "" {
		return p.NoLink("the correlation field is in use")
	}
	return p.putIssue(ctx, op, key, map[string]any{customValues: map[string]any{strconv.Itoa(id): pairKey}})
}

// update makes three calls. The first checks the scope and rejects the changes that Redmine is
// known to ignore. The last reads the issue back and detects other ignored fields.
func (p *project) update(ctx context.Context, w connectors.Write) (*connectors.Record, error) {
	before, err := p.getIssue(ctx, w.Key, "allowed_statuses,children")
	if err != nil {
		return nil, connectors.NotWritten(err)
	}
	op := "update issue " + string(w.Key)
	m, table, body, err := p.encode(ctx, w, before.Custom)
	if err != nil {
		return nil, connectors.NotWritten(err)
	}
	description, _ := before.doc[fieldDescription].(string)
	p.options.storeDescription(body, description)
	for field := range w.Deltas {
		return nil, p.Rejected(op, field, "Redmine can only replace the whole field")
	}
	for _, field := range derivedFields {
		if _, ok := w.Fields[field]; ok && p.isDerived(before, field) {
			return nil, p.Rejected(op, field, "Redmine computes this field from the issue's subtasks; if not, list it among the system's independent fields")
		}
	}
	tracker, setsTracker := body["tracker_id"].(int)
	status, setsStatus := body["status_id"].(int)
	switch {
	case setsTracker && tracker != before.Tracker.ID: // the allowed statuses are those of the old tracker
		if !setsStatus {
			body["status_id"] = before.Status.ID // Redmine would replace the old tracker's default status by that of the new one
		}
	case setsStatus && status != before.Status.ID && before.Allowed != nil: // Redmine 4 does not report them
		if _, allowed := before.Allowed.Name(status); !allowed {
			return nil, p.Rejected(op, fieldStatus, whyStatusIsRefused(m, before, status))
		}
	}
	if err := p.putIssue(ctx, op, w.Key, body); err != nil {
		return nil, withField(err, table)
	}
	rec, err := connectors.ReadOne(ctx, p, w.Key, w.Select)
	if err != nil {
		return nil, nil //nolint:nilerr,nilnil // the write succeeded, and the caller reads the issue later
	}
	if field, ok := ignoredText(w, before, &rec); ok {
		return nil, p.Failure(op, connectors.ClassDenied, field, `Redmine ignored the text; the role lacks "Edit issues", or the workflow makes the field read-only`)
	}
	if field, ok := table.Unapplied(w, &rec, fieldSubject, fieldDescription); ok {
		return nil, p.Rejected(op, field, whyIgnored(field))
	}
	for _, field := range rec.Inapplicable {
		if !w.Fields[field].IsNull() {
			return nil, p.Rejected(op, field, "in Redmine, the issue's tracker does not have this field, or the role cannot see it")
		}
	}
	return &rec, nil
}

// whyStatusIsRefused explains why a status is not among the allowed ones of an issue. Redmine gives no reason.
func whyStatusIsRefused(m *metadata, i *issue, status int) string {
	const workflow = "the workflow does not allow this transition for the account"
	switch closes := slices.Contains(m.closedStatuses, status); {
	case closes && len(i.Children) > 0:
		return "in Redmine, an issue cannot be closed while it has open subtasks; if it has none, " + workflow
	case !closes && slices.Contains(m.closedStatuses, i.Status.ID) && i.doc[fieldParent] != nil:
		return "in Redmine, a subtask cannot be reopened while its parent is closed; if the parent is open, " + workflow
	}
	return workflow
}

// whyIgnored explains why Redmine accepted an update without changing a field.
func whyIgnored(field string) string {
	switch field {
	case fieldParent:
		return `Redmine ignored the parent; the issue's tracker has no field "Parent task", or the role of Entente's account lacks "Manage subtasks"`
	case fieldTracker:
		return "Redmine ignored the tracker; the project no longer has it, or the role of Entente's account may not use it"
	}
	return "Redmine ignored the value; the role, tracker or workflow makes the field read-only"
}

// ignoredText returns a text field that w changes and that still has its old value. Redmine normalizes white space,
// so a text cannot simply be compared with the written one.
func ignoredText(w connectors.Write, before *issue, after *connectors.Record) (field string, ok bool) {
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	for _, name := range []string{fieldSubject, fieldDescription} {
		old, _ := before.doc[name].(string)
		written, isWritten := w.Fields[name]
		now, isRead := after.Fields[name]
		if isWritten && isRead && words(now.AsText()) == words(old) && words(written.AsText()) != words(old) {
			return name, true
		}
	}
	return "", false
}

// encode converts the fields of w to a request body. custom lists the custom fields of the
// issue, if it exists. The metadata is reloaded before a field is rejected, because
// the field or its option may be new.
func (p *project) encode(ctx context.Context, w connectors.Write, custom []customField) (m *metadata, table schema.Table, body map[string]any, err error) {
	fields, err := p.resolveNames(ctx, w)
	if err != nil {
		return nil, nil, nil, err
	}
	for _, reload := range []bool{false, true} {
		if reload {
			p.metadata.Invalidate()
		}
		if m, err = p.metadata.Get(ctx, p.loadMetadata); err != nil {
			return nil, nil, nil, err
		}
		table = p.table(m, slices.Concat(custom, m.custom))
		if body, err = table.Write(p.env.Name, fields); err == nil {
			break
		}
	}
	if ref, _ := body["assigned_to_id"].(string); ref != "" {
		body["assigned_to_id"], err = p.userID(ctx, ref)
	}
	return m, table, body, err
}

// withField sets the field of a validation error. Redmine's messages start with
// the field's label, as in "Subject cannot be blank".
func withField(err error, table schema.Table) error {
	var e *connectors.Error
	if !errors.As(err, &e) || e.Status != http.StatusUnprocessableEntity {
		return err
	}
	if strings.Contains(e.Message, "Project cannot be blank") { // Redmine ignores a project_id that the account may not use
		e.Class, e.Message = connectors.ClassDenied, "the account may not add issues to the project: "+e.Message
		return err
	}
	if strings.Contains(e.Message, "closed parent task") { // "An open issue cannot be attached to a closed parent task"
		e.Field = fieldParent
		return err
	}
	longest := 0
	for _, f := range table {
		if strings.HasPrefix(e.Message, f.Label+" ") && len(f.Label) > longest {
			longest, e.Field = len(f.Label), f.Name
		}
	}
	return err
}

func (p *project) putIssue(ctx context.Context, op string, key connectors.Key, body map[string]any) error {
	return p.Send(ctx, httpx.Put(op, issuePath(key), map[string]any{"issue": body}))
}

// writeEntry returns the keys of an added entry and of its files, if the responses include them. Entries
// have global ids, so each operation checks that the entry belongs to the issue.
func (p *project) writeEntry(ctx context.Context, w connectors.Write) (key string, files []string, err error) {
	i, err := p.getIssue(ctx, w.Key, "journals,attachments")
	if err != nil {
		return "", nil, connectors.NotWritten(err)
	}
	op := w.Kind.String() + " of issue " + string(w.Key)
	switch {
	case w.Collection == connectors.Comments && w.Kind == connectors.WriteAddEntry:
		files, err = p.addNoteWithFiles(ctx, op, i, w)
	case w.Collection == connectors.Comments:
		err = p.writeNote(ctx, op, i, w, nil)
	case w.Collection == connectors.Worklogs:
		key, err = p.writeTimeEntry(ctx, op, w)
	case w.Collection == connectors.Attachments && w.Kind == connectors.WriteAddEntry:
		key, err = p.attach(ctx, op, w)
	case w.Collection != connectors.Attachments || w.Kind != connectors.WriteDeleteEntry:
		err = p.Rejected(op, "", "Redmine does not support this operation for "+string(w.Collection))
	case !i.hasAttachment(w.Entry.Key):
		err = p.noSuchEntry(op)
	default:
		err = p.changeEntry(ctx, op, http.MethodDelete, "attachments", w.Entry.Key, nil)
	}
	return key, files, err
}

func (p *project) changeEntry(ctx context.Context, op, method, resource, id string, body any) error {
	return p.Send(ctx, httpx.Request{Op: op, Method: method, Path: httpx.Path(resource, id+".json"), Body: body, Idempotent: true})
}

func (p *project) noSuchEntry(op string) error {
	return p.NotFound(op, "the issue has no such entry")
}
