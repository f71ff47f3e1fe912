package rt

import (
	"context"
	"encoding/json"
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
	"github.com/entente-sync/entente/proto/platform/lists"
)

// changeMessages are parts of the messages with which RT confirms a change.
var changeMessages = []string{" changed from ", " changed to ", " added", " is no longer a value for custom field "}

// Write applies IfRevision to updates and deletes. RT ignores it for messages.
func (q *queue) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(ctx, ws, func(ctx context.Context, w connectors.Write) (result connectors.WriteResult) {
		if w.Kind == connectors.WriteCreate {
			result.Key, result.Err = q.create(ctx, w)
			return result
		}
		t, err := q.ticketForWrite(ctx, w)
		if err != nil {
			return connectors.WriteResult{Err: connectors.NotWritten(err)}
		}
		op := w.Kind.String() + " ticket " + string(w.Key)
		switch result.Key = w.Key; {
		case w.Kind == connectors.WriteUpdate:
			result.Record, result.Err = q.update(ctx, op, t, w)
		case w.Kind == connectors.WriteDelete && t.Status == statusDeleted:
			result.Err = q.NotFound(op, "the ticket is already deleted")
		case w.Kind == connectors.WriteDelete:
			w.Fields = map[string]value.Value{fieldStatus: value.Text(statusDeleted)}
			result.Record, result.Err = q.put(ctx, op, w, map[string]any{fieldStatus: statusDeleted}, 1)
		case w.Kind == connectors.WriteAddEntry && (w.Collection == connectors.Comments || w.Collection == connectors.Worklogs):
			result.Entry, result.Err = q.addMessage(ctx, op, w)
		case w.Kind == connectors.WriteAddEntry && w.Collection == connectors.Attachments:
			result.Err = q.attach(ctx, op, w)
		default:
			result.Err = q.Rejected(op, "", "RT does not support this operation for "+string(w.Collection))
		}
		return result
	})
}

// ticketForWrite returns the ticket if it is in the queue. A conditional write needs
// no call if the last read had the same revision: a move to another queue changes
// the revision, so RT would reject the write.
func (q *queue) ticketForWrite(ctx context.Context, w connectors.Write) (*ticket, error) {
	conditional := w.Kind == connectors.WriteUpdate || w.Kind == connectors.WriteDelete
	if t := q.tickets.Peek(w.Key); conditional && t != nil && t.revision == w.IfRevision {
		return t, nil
	}
	return q.getTicket(ctx, w.Key)
}

func (q *queue) create(ctx context.Context, w connectors.Write) (connectors.Key, error) {
	const op = "create ticket"
	m, body, custom, err := q.encode(ctx, w)
	if err != nil {
		return "", connectors.NotWritten(err)
	}
	if w.Correlation != "" {
		id, err := q.correlationField(m, op)
		if err != nil {
			return "", err
		}
		custom[id] = w.Correlation
	}
	if body[fieldContent] != nil {
		body["ContentType"] = mimePlain
	}
	maps.DeleteFunc(custom, func(_ string, v any) bool { return v == nil })
	body["Queue"], body[customValues] = m.queueID, custom
	var out struct{ ID json.Number }
	if _, err := q.JSON(ctx, httpx.Post(op, apiPath("ticket"), body), &out); err != nil {
		return "", err
	}
	if !schema.IsID(out.ID) {
		return "", q.Failure(op, connectors.ClassAmbiguous, "id", "the response has no valid id")
	}
	return connectors.Key(out.ID), nil
}

// SetPairKey implements connectors.PairKeyWriter with the correlation field.
func (q *queue) SetPairKey(ctx context.Context, key connectors.Key, pairKey string) error {
	op := "set pair key of ticket " + string(key)
	m, err := q.metadata.Get(ctx, q.loadMetadata)
	if err != nil {
		return connectors.NotWritten(err)
	}
	id, err := q.correlationField(m, op)
	if err != nil {
		return err
	}
	t, err := q.getTicket(ctx, key)
	if err != nil {
		return connectors.NotWritten(err)
	}
	if other, _ := connectors.SplitKeyField(m.correlation(t.Custom)); other != "" {
		return q.NoLink("the correlation field is in use")
	}
	_, err = q.put(ctx, op, connectors.Write{Key: key}, map[string]any{customValues: map[string]any{id: pairKey}}, 1)
	return err
}

func (q *queue) update(ctx context.Context, op string, t *ticket, w connectors.Write) (*connectors.Record, error) {
	_, body, custom, err := q.encode(ctx, w)
	if err != nil {
		return nil, connectors.NotWritten(err)
	}
	for field, delta := range w.Deltas {
		if !slices.Contains(linkFields(), field) {
			return nil, q.Rejected(op, field, "RT can only replace the whole field")
		}
		if len(delta.Add) > 0 {
			body["Add"+field] = delta.Add
		}
		if len(delta.Remove) > 0 {
			body["Delete"+field] = delta.Remove
		}
	}
	// Clearing an empty custom field would store an empty value and add a transaction.
	for _, c := range t.Custom {
		if texts, ok := c.texts(); ok && len(texts) == 0 && custom[c.ID.String()] == nil {
			delete(custom, c.ID.String())
		}
	}
	if _, ok := body[fieldRequestor]; ok && len(t.Requestor) > 1 {
		return nil, q.Rejected(op, fieldRequestor, "the ticket has several requestors, which a write would remove; change them in RT")
	}
	description, setsDescription := w.Fields[fieldContent]
	if setsDescription {
		w.Fields = maps.Clone(w.Fields)
		delete(w.Fields, fieldContent)
		delete(body, fieldContent)
	}
	changes := len(body) + len(custom)
	if len(custom) > 0 {
		body[customValues] = custom
	}
	rec, err := q.put(ctx, op, w, body, changes) // even without changes, to check IfRevision
	if err != nil || !setsDescription {
		return rec, err
	}
	return nil, q.addDescription(ctx, op, w.Key, description.AsText(), changes > 0)
}

// put updates a ticket. Unless RT confirms the expected number of changes and nothing
// else, it reads the ticket back to find a rejected field, and returns the record.
func (q *queue) put(ctx context.Context, op string, w connectors.Write, body map[string]any, changes int) (*connectors.Record, error) {
	r := httpx.Request{Op: op, Method: http.MethodPut, Path: apiPath("ticket", string(w.Key)), Body: body, Header: http.Header{}}
	if w.IfRevision != "" {
		r.Header.Set("If-Match", strconv.Quote(w.IfRevision))
	}
	res, err := q.Do(ctx, r)
	if err != nil {
		return nil, err
	}
	var messages []string
	_ = res.Decode(&messages) // an unexpected response confirms nothing, which leads to the read
	// Confirmations quote old values, so only the other messages may go into an error.
	rejections := lists.Without(messages, func(message string) bool {
		return slices.ContainsFunc(changeMessages, func(part string) bool { return strings.Contains(message, part) })
	})
	if len(rejections) == 0 && len(messages) == changes {
		return nil, nil //nolint:nilnil // the record is optional
	}
	rec, err := connectors.ReadOne(ctx, q, w.Key, w.Select)
	if err != nil {
		return nil, nil //nolint:nilerr,nilnil // RT accepted the request, and the caller reads the ticket later
	}
	var rewritten []string
	if withoutSpace(rec.Fields[fieldSubject]) == withoutSpace(w.Fields[fieldSubject]) { // RT removes line endings
		rewritten = []string{fieldSubject}
	}
	field, ignored := q.metadata.Peek().table.Unapplied(w, &rec, rewritten...)
	if !ignored {
		return &rec, nil
	}
	class, reason := connectors.ClassInvalid, strings.Join(rejections, "; ")
	if strings.Contains(reason, "Permission Denied") {
		class = connectors.ClassDenied
	}
	return nil, q.Fail(r, class, field, "RT did not apply the value: "+reason)
}

func withoutSpace(text value.Value) string { return strings.Join(strings.Fields(text.AsText()), "") }

// encode converts the fields of w to a request body and to custom field values by id, where
// nil clears a field. The metadata is reloaded before an unknown field is rejected.
func (q *queue) encode(ctx context.Context, w connectors.Write) (m *metadata, body, custom map[string]any, err error) {
	fields := w.Fields
	if m, err = q.metadata.Get(ctx, q.loadMetadata); err != nil {
		return nil, nil, nil, err
	}
	unknown := func(name string) bool { _, ok := m.table.Lookup(name); return !ok }
	if slices.ContainsFunc(slices.Collect(maps.Keys(fields)), unknown) {
		if m, err = q.metadata.GetFresh(ctx, 0, q.loadMetadata); err != nil {
			return nil, nil, nil, err
		}
	}
	if err := q.createMissing(ctx, m, w); err != nil {
		return nil, nil, nil, err
	}
	if body, err = m.table.Write(q.env.Name, fields); err != nil {
		return nil, nil, nil, err
	}
	custom = map[string]any{}
	values, _ := body[customValues].(map[string]any)
	for id, v := range values {
		if custom[id] = v; v == "" {
			custom[id] = nil
		}
	}
	delete(body, customValues)
	if requestor, ok := fields[fieldRequestor]; ok {
		if body[fieldRequestor], err = q.encodeRequestor(requestor.AsText()); err != nil {
			return nil, nil, nil, err
		}
	}
	if owner, ok := fields[fieldOwner]; ok {
		body[fieldOwner], err = q.ownerLogin(ctx, owner.AsText())
	}
	return m, body, custom, err
}
