package mailchimp

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

const maxTagLength = 100

// Write implements connectors.Sink.
func (m *members) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(ctx, ws, func(ctx context.Context, w connectors.Write) connectors.WriteResult {
		var rec *connectors.Record
		var err error
		switch {
		case w.Kind == connectors.WriteCreate:
			w.Key, rec, err = m.create(ctx, w)
		case !idSyntax.MatchString(string(w.Key)):
			err = m.notFound(w.Kind.String())
		case w.Kind == connectors.WriteUpdate:
			rec, err = m.update(ctx, w)
		case w.Kind == connectors.WriteDelete && w.Permanent:
			err = m.deletePermanently(ctx, string(w.Key))
		case w.Kind == connectors.WriteDelete:
			err = m.archive(ctx, string(w.Key))
		default:
			err = m.Rejected(w.Kind.String(), string(w.Collection), "a member has no comments or files")
		}
		return connectors.WriteResult{Receipt: connectors.Receipt{Key: w.Key}, Record: rec, Err: err}
	})
}

// change is a validated create or update.
type change struct {
	table schema.Table
	// body has the fields besides the tags.
	body map[string]any
	tags connectors.Delta
	// replacesTags means that all tags besides tags.Add are to be removed.
	replacesTags bool
}

func (m *members) prepare(ctx context.Context, w connectors.Write) (c change, err error) {
	reject := func(field, message string) (change, error) {
		return c, m.Rejected(w.Kind.String(), field, message)
	}
	if c.table, err = m.fields.Get(ctx, m.loadFields); err != nil {
		return c, connectors.NotWritten(err)
	}
	if c.body, err = c.table.Write(m.env.Name, w.Fields); err != nil {
		// An administrator may have just added the merge field or the choice.
		if c.table, err = m.fields.GetFresh(ctx, metadataRetry, m.loadFields); err != nil {
			return c, connectors.NotWritten(err)
		}
		if c.body, err = c.table.Write(m.env.Name, w.Fields); err != nil {
			return c, err
		}
	}
	if address, set := c.body[fieldEmail]; address == "" || !set && w.Kind == connectors.WriteCreate {
		return reject(fieldEmail, "a member needs an e-mail address")
	}
	for name := range w.Deltas {
		if name != fieldTags {
			return reject(name, "only tags can be changed relative to their value")
		}
	}
	_, c.replacesTags = w.Fields[fieldTags]
	c.tags.Add = slices.Concat(connectors.Elements(w.Fields[fieldTags]), w.Deltas[fieldTags].Add)
	c.tags.Remove = slices.Clone(w.Deltas[fieldTags].Remove)
	for _, tag := range c.tags.Add {
		if utf8.RuneCountInString(tag) > maxTagLength {
			return reject(fieldTags, "a tag is longer than 100 characters")
		}
	}
	delete(c.body, fieldTags)
	err = m.moveLeadStatusToTags(w.Kind, &c)
	return c, err
}

// save sends a member and returns it as stored. The record is nil if the response is not enough
// for one. Without skip_merge_validation, any required merge field that is empty would fail the
// request, even an unsubscribe.
func (m *members) save(ctx context.Context, w connectors.Write, c change, method string, path ...string) (connectors.Key, *connectors.Record, error) {
	r := httpx.Request{
		Op: w.Kind.String() + " member", Method: method, Path: apiPath(path...), Body: c.body,
		Query: url.Values{"skip_merge_validation": {"true"}},
	}
	var doc member
	if _, err := m.JSON(ctx, r, &doc); err != nil {
		return "", nil, err
	}
	if !idSyntax.MatchString(doc.key()) {
		return "", nil, m.Fail(r, connectors.ClassAmbiguous, "", "the response lacks the contact_id")
	}
	tags, complete := doc.tags()
	if rec, err := m.record(c.table, doc, tags, w.Select); err == nil && complete {
		return rec.Key, &rec, nil
	}
	return connectors.Key(doc.key()), nil, nil
}

// create uses POST and not the upsert, which would overwrite a member who has just signed up or
// unsubscribed. A person without a status is added as non-subscribed.
func (m *members) create(ctx context.Context, w connectors.Write) (connectors.Key, *connectors.Record, error) {
	c, err := m.prepare(ctx, w)
	if err != nil {
		return "", nil, err
	}
	c.body[fieldStatus] = cmp.Or(member(c.body).text(fieldStatus), statusNone)
	if len(c.tags.Add) > 0 {
		c.body[fieldTags] = c.tags.Add
	}
	key, rec, err := m.save(ctx, w, c, http.MethodPost, "lists", m.id, "members")
	return key, rec, m.explainMissing("create member", err)
}

// update changes the fields first, so that no problem with a tag can delay an unsubscribe.
func (m *members) update(ctx context.Context, w connectors.Write) (*connectors.Record, error) {
	c, err := m.prepare(ctx, w)
	if err != nil {
		return nil, err
	}
	key, method := string(w.Key), http.MethodPatch
	if c.body[fieldStatus] == "" {
		if err := m.prepareClearStatus(ctx, key, c.body); err != nil {
			return nil, connectors.NotWritten(err)
		}
		method = http.MethodPut
	}
	if c.replacesTags {
		others, err := m.tagsBesides(ctx, key, c.tags.Add)
		if err != nil {
			return nil, connectors.NotWritten(err)
		}
		c.tags.Remove = append(c.tags.Remove, others...)
	}
	var rec *connectors.Record
	if len(c.body) > 0 {
		if _, rec, err = m.save(ctx, w, c, method, "lists", m.id, "members", key); err != nil {
			return nil, err
		}
	}
	if len(c.tags.Add)+len(c.tags.Remove) == 0 {
		return rec, nil
	}
	return nil, httpx.Amend(m.changeTags(ctx, key, c.tags, w.Quiet), func(e *connectors.Error) {
		switch _, setsLead := w.Fields[fieldLeadStatus]; {
		case e.Class == connectors.ClassInvalid && setsLead && !c.replacesTags && len(w.Deltas) == 0:
			e.Field = fieldLeadStatus
		case e.Class == connectors.ClassInvalid:
			e.Field = fieldTags
		case len(c.body) > 0: // the other fields are written
			e.Class = connectors.ClassAmbiguous
		}
	})
}

// prepareClearStatus completes the body of a PUT that makes a member non-subscribed, which PATCH
// cannot do.
func (m *members) prepareClearStatus(ctx context.Context, key string, body map[string]any) error {
	current, err := m.getMember(ctx, key)
	if err != nil {
		return err
	}
	if status := current.text(fieldStatus); status == "unsubscribed" || status == "cleaned" {
		return m.Rejected("update member", fieldStatus, "the member is "+status+", and the agent does not erase that status")
	}
	body[fieldEmail] = cmp.Or(member(body).text(fieldEmail), current.text(fieldEmail))
	body[fieldStatus], body["status_if_new"] = statusNone, statusNone
	return nil
}

// tagsBesides returns the tags of a member that are not in keep.
func (m *members) tagsBesides(ctx context.Context, key string, keep []string) ([]string, error) {
	doc, err := m.getMember(ctx, key)
	if err != nil {
		return nil, err
	}
	tags, err := m.allTags(ctx, doc)
	return slices.DeleteFunc(tags, func(tag string) bool {
		return m.isLeadTag(tag) || slices.ContainsFunc(keep, func(kept string) bool { return strings.EqualFold(kept, tag) })
	}), err
}

// changeTags adds and removes tags. With quiet set, the change starts no automation. It reads the
// member first, because this endpoint is documented only for the hash of the address, while the
// others also accept a contact_id.
// https://mailchimp.com/developer/marketing/api/list-member-tags/add-or-remove-member-tags/
func (m *members) changeTags(ctx context.Context, key string, d connectors.Delta, quiet bool) error {
	doc, err := m.getMember(ctx, key)
	if err != nil {
		return connectors.NotWritten(err)
	}
	var tags []map[string]string
	for _, name := range d.Remove {
		tags = append(tags, map[string]string{"name": name, "status": "inactive"})
	}
	for _, name := range d.Add {
		tags = append(tags, map[string]string{"name": name, "status": "active"})
	}
	return m.Send(ctx, httpx.Post("change tags of member "+key, apiPath("lists", m.id, "members", doc.text("id"), "tags"),
		map[string]any{"tags": tags, "is_syncing": quiet}))
}

// archive reads first, because Mailchimp rejects an archived member like one that it cannot archive.
func (m *members) archive(ctx context.Context, key string) error {
	op := "archive member " + key
	doc, err := m.getMember(ctx, key)
	if err != nil {
		return connectors.NotWritten(err)
	}
	if doc.text(fieldStatus) == statusArchived {
		return m.notFound(op)
	}
	return m.Send(ctx, httpx.Delete(op, apiPath("lists", m.id, "members", key)))
}

// deletePermanently removes a member's personal data. Only the person can then add the address again.
// It reads first, because this endpoint accepts only the hash of the address.
// https://mailchimp.com/developer/marketing/api/list-members/delete-list-member/
func (m *members) deletePermanently(ctx context.Context, key string) error {
	doc, err := m.getMember(ctx, key)
	if err != nil {
		return connectors.NotWritten(err)
	}
	return m.Send(ctx, httpx.Post("permanently delete member "+key, apiPath("lists", m.id, "members", doc.text("id"), "actions", "delete-permanent"), nil))
}
