package zendesk

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// ticketBody is the member "ticket" of a create or an update.
type ticketBody = map[string]any

// writeResponse is the response to a create or an update. An update that changed
// nothing has no audit.
type writeResponse struct {
	Ticket *ticket
	Audit  *audit
}

// Write implements connectors.Sink. Zendesk's bulk writes are not used: they are
// background jobs without an Idempotency-Key, whose results arrive seconds later.
func (o *object) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(ctx, ws, func(ctx context.Context, w connectors.Write) connectors.WriteResult {
		switch {
		case w.Kind == connectors.WriteCreate:
			return o.create(ctx, w)
		case w.Kind == connectors.WriteUpdate:
			return o.update(ctx, w)
		case w.Kind == connectors.WriteDelete:
			return batch.Result(connectors.Receipt{Key: w.Key}, o.delete(ctx, w.Key))
		case w.Kind == connectors.WriteAddEntry && w.Collection == connectors.Comments:
			return o.addComment(ctx, w)
		case w.Kind == connectors.WriteAddEntry && w.Collection == connectors.Attachments:
			return o.addAttachment(ctx, w)
		case w.Kind == connectors.WriteDeleteEntry && (w.Collection == connectors.Comments || w.Collection == connectors.Attachments),
			w.Kind == connectors.WriteUpdateEntry && w.Collection == connectors.Comments && w.Redact:
			return batch.Result(connectors.Receipt{Key: w.Key}, o.redact(ctx, w))
		}
		return connectors.WriteResult{Err: o.Rejected(w.Kind.String(), string(w.Collection),
			"a ticket has only comments and attachments, and neither can be changed")}
	})
}

// edit is a validated create or update.
type edit struct {
	body  ticketBody
	meta  *metadata
	self  int64
	scope filter
}

// encode validates the fields and deltas of w, and converts the fields except the description.
func (o *object) encode(ctx context.Context, w connectors.Write) (*edit, error) {
	self, err := o.account(ctx)
	if err != nil {
		return nil, err
	}
	scope, err := o.filter(ctx)
	if err != nil {
		return nil, err
	}
	m, err := o.metadata(ctx)
	if err != nil {
		return nil, err
	}
	if w.Fields, err = o.resolveNames(ctx, m, scope, w); err != nil {
		return nil, err
	}
	m, err = o.metadataWith(ctx, func(m *metadata) bool {
		_, err := m.table.Write(o.env.Name, w.Fields)
		return err == nil
	})
	if err != nil {
		return nil, err
	}
	for name, d := range w.Deltas {
		if name != fieldTags || d.By != 0 {
			return nil, o.Invalid(name, "only tags can be added and removed")
		}
		if _, err := m.encodeTags(connectors.SetOf(d.Add)); err != nil {
			return nil, o.Invalid(name, err.Error())
		}
	}
	body, err := m.table.Write(o.env.Name, w.Fields)
	if err != nil {
		return nil, err
	}
	delete(body, fieldDescription)
	if custom, ok := body[customMember].(map[string]any); ok {
		var list []customValue
		for _, id := range lists.SortedKeys(custom) {
			list = append(list, customValue{parseID(id), custom[id]})
		}
		body[customMember] = list
	}
	if group, ok := body["group_id"]; ok && scope.group != 0 && group != scope.group {
		return nil, o.Invalid(fieldGroup, "another group would take the ticket out of the sync")
	}
	e := &edit{body, m, self.ID, scope}
	return e, o.encodePeople(ctx, e)
}

// encodePeople replaces the e-mail addresses in e.body.
func (o *object) encodePeople(ctx context.Context, e *edit) error {
	if ref, _ := e.body["assignee_id"].(string); ref != "" {
		id, err := o.agentID(ctx, ref)
		if err != nil {
			return err
		}
		e.body["assignee_id"] = id
	}
	raw, ok := e.body["requester_id"]
	switch ref, _ := raw.(string); {
	case !ok:
	case ref == "" || parseID(ref) != 0:
		e.body["requester_id"] = cmp.Or(parseID(ref), e.self)
	case isEmailAddress(ref): // Zendesk finds the user, or creates one
		delete(e.body, "requester_id")
		e.body["requester"] = map[string]string{"email": ref, "name": ref[:strings.Index(ref, "@")]}
	default:
		return o.Invalid(fieldRequester, "want an e-mail address or a user id")
	}
	return nil
}

// bodyFor returns the request for a ticket in the state t, with the additional fields that
// Zendesk's rules require.
func (e *edit) bodyFor(t *ticket) ticketBody {
	body := maps.Clone(e.body)
	status, setsStatus := body["status"].(string)
	if id, ok := body["custom_status_id"].(int64); ok {
		status, setsStatus = e.meta.status(id).Category, true
	}
	status = cmp.Or(status, t.Status)
	raw, setsAssignee := body["assignee_id"]
	assignee, _ := raw.(int64)
	if !setsAssignee {
		assignee = t.AssigneeID
	}
	if (setsStatus || setsAssignee) && assignee == 0 && (status == statusSolved || status == statusClosed) {
		body["assignee_id"] = e.self // solving needs an assignee
	}
	// Without a group, Zendesk would move the ticket to the default group of the assignee.
	if body["assignee_id"] != nil && e.scope.group != 0 {
		body["group_id"] = e.scope.group
	}
	if tags, ok := body["tags"].([]string); ok { // removing the tag of a custom field would clear it
		body["tags"] = append(slices.Clip(tags), lists.Filter(t.Tags, func(tag string) bool { return e.meta.fieldTags[tag] })...)
	}
	return body
}

func (o *object) create(ctx context.Context, w connectors.Write) connectors.WriteResult {
	e, err := o.encode(ctx, w)
	if err != nil {
		return connectors.WriteResult{Err: connectors.NotWritten(err)}
	}
	body := e.bodyFor(&ticket{})
	body["comment"] = map[string]any{"html_body": descriptionHTML(w.Fields[fieldDescription]), "public": true}
	if e.scope.group != 0 {
		body["group_id"] = e.scope.group
	}
	if e.scope.brand != 0 {
		body["brand_id"] = e.scope.brand
	}
	r := httpx.Post("create ticket", apiPath+"tickets", map[string]any{"ticket": body})
	if w.Correlation != "" {
		body["external_id"] = externalIDPrefix + w.Correlation
		r.Header = http.Header{"Idempotency-Key": {externalIDPrefix + w.Correlation}}
	}
	var created writeResponse
	resp, err := o.JSON(ctx, r, &created)
	switch {
	case err != nil:
		return connectors.WriteResult{Err: nameField(err, w)}
	case created.Ticket == nil || created.Ticket.ID <= 0:
		return connectors.WriteResult{Err: o.Unconfirmed(r.Op, "the response lacks the ticket")}
	case resp.Header.Get("X-Idempotency-Lookup") == "hit" || created.Audit == nil: // the response may be two hours old
		return connectors.WriteResult{Receipt: connectors.Receipt{Key: created.Ticket.key()}}
	}
	return o.result(ctx, w, o.keep(&snapshot{}, created), true)
}

// SetPairKey implements connectors.PairKeyWriter with the ticket's external ID.
func (o *object) SetPairKey(ctx context.Context, key connectors.Key, pairKey string) error {
	s, _, err := o.safeUpdate(ctx, connectors.Write{Key: key}, func(s *snapshot) ticketBody {
		if other, current := connectors.SplitKeyField(s.ticket.ExternalID); other != "" || current == pairKey || s.ticket.Status == statusClosed {
			return nil
		}
		return ticketBody{"external_id": pairKey}
	})
	if err == nil && s.ticket.ExternalID != pairKey {
		return o.NoLink("the ticket is closed, or has another external ID")
	}
	return err
}

// keep stores and returns the state of a ticket after a write.
func (c *connection) keep(before *snapshot, resp writeResponse) *snapshot {
	s := &snapshot{ticket: resp.Ticket, audits: before.audits, at: c.env.Now()}
	if resp.Audit != nil && len(resp.Audit.Events) > 0 {
		s.audits = append(slices.Clip(s.audits), *resp.Audit)
	}
	c.snapshots.Put(s.ticket.ID, s)
	return s
}

// result returns the outcome of a successful write. It has a record if s is complete,
// that is, if no update can be missing from its audits.
func (o *object) result(ctx context.Context, w connectors.Write, s *snapshot, complete bool) connectors.WriteResult {
	result := connectors.WriteResult{Receipt: connectors.Receipt{Key: s.ticket.key()}}
	if complete && len(s.audits) > 0 && o.checkScope(ctx, s) == nil {
		if rec, err := o.record(ctx, s, w.Select); err == nil { // otherwise the caller reads it
			result.Record = &rec
		}
	}
	return result
}

func (o *object) delete(ctx context.Context, key connectors.Key) error {
	s, err := o.fetch(ctx, key, false)
	if err != nil {
		return connectors.NotWritten(err)
	}
	o.snapshots.Delete(s.ticket.ID)
	return o.Send(ctx, httpx.Delete("delete ticket "+string(key), apiPath+"tickets/"+string(key)))
}

// nameField replaces the API's name of a rejected field with that of a field that w
// writes, or with "" if the rejection concerns the ticket as a whole.
func nameField(err error, w connectors.Write) error {
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok || e.Status != http.StatusUnprocessableEntity {
		return err
	}
	name := strings.TrimSuffix(e.Field, "_id")
	candidates := []string{name, customPrefix + name}
	if name == fieldStatus || name == fieldAssignee || name == fieldGroup || name == "base" {
		// "base" reports the fields that are required for solving.
		candidates = append(candidates, fieldStatus, fieldCustomStatus, fieldAssignee)
	}
	e.Field = ""
	for _, c := range candidates {
		if _, written := w.Fields[c]; written {
			e.Field = c
			break
		}
	}
	return err
}
