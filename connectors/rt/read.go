package rt

import (
	"context"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

// maxReadAttempts limits how often a ticket is read again because it changed
// between two calls.
const maxReadAttempts = 3

// ticket is a ticket in an API response. It is immutable.
type ticket struct {
	ID                         json.Number
	Type, Subject, Status, Due string
	Priority                   json.Number
	Owner, Creator             user
	Requestor                  []struct {
		Type string // "user" or "group"
		ID   any    // a user's login name
	}
	Queue                struct{ ID json.Number }
	Created, LastUpdated time.Time
	Custom               []customField `json:"CustomFields"`
	Links                []struct {
		Ref, Type string
		To        string // the status that an action of the lifecycle leads to
		ID        any    // a string for links between tickets
	} `json:"_hyperlinks"`

	revision string // the ETag without quotes
}

// isBehind reports whether the ticket changed after it was read and before its history was.
func (t *ticket) isBehind(history []transaction) bool {
	return len(history) > 0 && number(history[len(history)-1].ID) > number(json.Number(t.revision))
}

// Read makes one call for a ticket's fields. Its history, and its messages and files
// if they are selected, take one call each unless they are cached.
func (q *queue) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadEach(ctx, keys, sel, func(ctx context.Context, key connectors.Key, sel connectors.Selection) (connectors.Record, error) {
		for attempt := 1; ; attempt++ {
			t, err := q.getTicket(ctx, key)
			if err != nil {
				return connectors.Record{}, err
			}
			history, err := q.history(ctx, t)
			if err != nil {
				return connectors.Record{}, err
			}
			if !t.isBehind(history) || attempt == maxReadAttempts {
				return q.record(ctx, t, history, sel)
			}
		}
	})
}

// getTicket enforces the scope: a ticket of another queue is ClassNotFound.
func (q *queue) getTicket(ctx context.Context, key connectors.Key) (*ticket, error) {
	if !schema.IsID(key) {
		return nil, q.NotFound("read ticket", "the key is not a ticket id")
	}
	m, err := q.metadata.Get(ctx, q.loadMetadata)
	if err != nil {
		return nil, err
	}
	op, t := "read ticket "+string(key), &ticket{}
	query := url.Values{"fields[Owner]": {userFields}, "fields[Creator]": {userFields}}
	res, err := q.JSON(ctx, httpx.Get(op, apiPath("ticket", string(key)), query), t)
	if err != nil {
		return nil, err
	}
	t.revision = strings.Trim(strings.TrimPrefix(res.Header.Get("ETag"), "W/"), `"`)
	_, errPriority := t.Priority.Int64()
	for member, invalid := range map[string]bool{
		"id": !schema.IsID(t.ID), "ETag": t.revision == "", "Queue": t.Queue.ID == "", fieldStatus: t.Status == "", fieldOwner: t.Owner.Login == "",
		fieldPriority: errPriority != nil, "Created": t.Created.Unix() <= 0, "LastUpdated": t.LastUpdated.Unix() <= 0,
	} {
		if invalid {
			return nil, q.Missing(op, member)
		}
	}
	switch {
	case t.ID.String() != string(key):
		return nil, &connectors.Error{
			Class: connectors.ClassNotFound, System: q.env.Name, Op: op,
			MergedInto: connectors.Key(t.ID), Message: "the ticket was merged into " + t.ID.String(),
		}
	case t.Queue.ID.String() != m.queueID || t.Type != "ticket":
		return nil, connectors.MovedOut(q.env.Name, op, "in another queue")
	}
	q.tickets.Put(key, t)
	return t, nil
}

func (q *queue) record(ctx context.Context, t *ticket, history []transaction, sel connectors.Selection) (connectors.Record, error) {
	m, err := q.metadata.Get(ctx, q.loadMetadata)
	if err == nil && !m.covers(t) {
		m, err = q.metadata.GetFresh(ctx, refreshInterval, q.loadMetadata)
	}
	if err != nil {
		return connectors.Record{}, err
	}
	id := t.ID.String()
	rec := connectors.Record{
		Key: connectors.Key(id), Number: "#" + id, URL: q.env.BaseURL() + "/Ticket/Display.html?id=" + id,
		Revision: t.revision, Deleted: t.Status == statusDeleted,
		Created: t.Created.UTC(), Updated: t.LastUpdated.UTC(), CreatedBy: t.Creator.actor(m),
	}
	rec.Correlation, rec.PairKey = connectors.SplitKeyField(m.correlation(t.Custom))
	if rec.Fields, err = m.table.Read(q.env.Name, m.document(t), connectors.Selection{}); err != nil {
		return rec, err
	}
	if rec.Fields[fieldOwner] = t.Owner.asOwner(); t.Owner.Login != loginNobody {
		rec.SetPerson(t.Owner.person().Ref(), t.Owner.person())
	}
	if err := q.readChanges(ctx, m, history, &rec); err != nil {
		return rec, err
	}
	if err := q.readRequestor(ctx, m, t, history, &rec); err != nil {
		return rec, err
	}
	if err := q.readMessages(ctx, m, history, sel, &rec); err != nil {
		return rec, err
	}
	slices.SortStableFunc(rec.History, func(a, b connectors.Change) int { return schema.CompareIDs(a.ID, b.ID) })
	err = q.markCustomers(ctx, &rec)
	return rec, err
}

// document arranges the fields of a ticket as in a request body, where the field
// table expects them. It leaves out a custom field that holds files, or that has
// several values and is not listed in options.sets.
func (m *metadata) document(t *ticket) map[string]any {
	custom := map[string]any{}
	for id := range m.custom {
		custom[id] = nil
	}
	for _, c := range t.Custom {
		id := c.ID.String()
		f, _ := m.customField(id)
		switch texts, ok := c.texts(); {
		case ok && f.Kind == connectors.FieldSet:
			custom[id] = texts
		case ok && len(texts) == 1:
			custom[id] = texts[0]
		case !ok || len(texts) > 1:
			delete(custom, id)
		}
	}
	doc := map[string]any{fieldSubject: t.Subject, fieldStatus: t.Status, fieldPriority: t.Priority, fieldDue: t.Due, customValues: custom}
	for ref, field := range linkFieldByRef {
		ids := []any{}
		for _, link := range t.Links {
			if link.Ref == ref && link.Type == "ticket" {
				ids = append(ids, link.ID)
			}
		}
		doc[field] = ids
	}
	return doc
}

func (m *metadata) correlation(fields []customField) string {
	for _, c := range fields {
		if texts, _ := c.texts(); c.ID.String() == m.correlationID && len(texts) == 1 {
			text, _ := texts[0].(string)
			return text
		}
	}
	return ""
}
