package caldav

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/caldav/event"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

func (c *calendar) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	ws = slices.Clone(ws)
	for i := range ws {
		if w := &ws[i]; w.Kind == connectors.WriteCreate && w.Correlation == "" {
			w.Correlation = schema.NewCorrelation()
		}
	}
	results := c.apply(ctx, ws)
	// Servers rewrite events, so they are read back, with one request for the whole batch.
	var keys []connectors.Key
	var written []int
	for i := range results {
		if results[i].Err == nil && ws[i].Kind != connectors.WriteDelete {
			keys, written = append(keys, results[i].Key), append(written, i)
		}
	}
	for i, read := range c.Read(ctx, keys, connectors.Selection{}) {
		if read.Err != nil { // the agent reads it
			continue
		}
		r := &results[written[i]]
		if r.Revision == "" {
			read.Record = asWritten(read.Record, ws[written[i]])
			r.Revision = read.Record.Revision
		}
		r.Record = &read.Record
	}
	return results
}

// asWritten returns the event as the server has stored it, from the read-back of a write that returned no ETag.
// A server omits that if it has changed the event (RFC 4791, section 5.3.4). Without a revision, the agent would
// send those changes as edits, and so remove from the original what this server cannot store.
//
// Another title or location is not the server's doing but a user's, who came between the write and the read. The
// result then has the written one and a revision of its own, so that the next listing shows the edit.
func asWritten(rec connectors.Record, w connectors.Write) connectors.Record {
	for _, name := range []string{event.Title, event.Location} {
		if v, ok := w.Fields[name]; ok && !slices.Equal(strings.Fields(v.AsText()), strings.Fields(rec.Fields[name].AsText())) {
			rec.Fields[name], rec.Revision = v, rec.Revision+" before an edit"
		}
	}
	return rec
}

// apply performs the writes, and gives new events their keys.
func (c *calendar) apply(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	if !c.keepsNames.Load() {
		c.naming.RLock()
		defer c.naming.RUnlock()
	}
	results := batch.WriteEach(ctx, ws, func(ctx context.Context, w connectors.Write) connectors.WriteResult {
		op := strings.TrimSpace(w.Kind.String() + " event " + string(w.Key))
		switch {
		case len(w.Deltas) > 0:
			return connectors.WriteResult{Err: c.Rejected(op, "", "events have no sets or counters")}
		case w.Kind == connectors.WriteCreate:
			return batch.Result(c.create(ctx, op, w))
		case w.Kind == connectors.WriteUpdate, w.Kind == connectors.WriteDelete:
			return batch.Result(c.change(ctx, op, w))
		}
		return connectors.WriteResult{Err: c.Rejected(op, "", "events have no comments or files")}
	})
	c.nameCreated(ctx, ws, results)
	return results
}

// create puts an event under a name that contains the correlation key, so repeating it has no effect.
func (c *calendar) create(ctx context.Context, op string, w connectors.Write) (connectors.Receipt, error) {
	key := keyFor(w.Correlation)
	if !schema.IsCorrelation(w.Correlation) {
		return connectors.Receipt{}, c.Rejected(op, "", "the correlation key is not 32 hex digits")
	}
	if earlier, err := c.beginCreate(ctx, creationOf(w)); err != nil || earlier != "" {
		return connectors.Receipt{Key: earlier}, connectors.NotWritten(c.missingCalendar(op, err))
	}
	receipt, err := c.put(ctx, op, key, event.New(creationOf(w).UID), w, http.Header{"If-None-Match": {"*"}})
	failure, failed := errors.AsType[*connectors.Error](err)
	switch {
	case !failed || failure.Class == connectors.ClassAmbiguous:
		return receipt, err
	case failure.Class == connectors.ClassConflict && failure.Status == http.StatusPreconditionFailed:
		return connectors.Receipt{Key: key}, nil // an earlier attempt took effect
	case failure.Class == connectors.ClassConflict: // no parent (RFC 4918, section 9.7.1), or Google's word for a taken UID
		if _, err = c.path.GetFresh(ctx, 0, c.locate); err == nil {
			err = c.Rejected(op, "", "the server rejected the event with HTTP 409; another entry may have the same UID")
		}
	}
	c.forget(c.attemptKey(w.Correlation))
	return receipt, connectors.NotWritten(c.missingCalendar(op, err))
}

// change updates or deletes an event. It needs the current text, to keep the rest of it and to
// leave to-dos alone.
func (c *calendar) change(ctx context.Context, op string, w connectors.Write) (connectors.Receipt, error) {
	var res resource
	var known bool
	if res.props, known = c.recent.read(w.Key, w.IfRevision); !known {
		res = c.fetchOne(ctx, w.Key)
	}
	e, _, err := c.parse(w.Key, res)
	if err != nil {
		return connectors.Receipt{}, connectors.NotWritten(err)
	}
	if w.IfRevision != "" && w.IfRevision != res.ETag {
		return connectors.Receipt{}, c.Failure(op, connectors.ClassConflict, "", "the event has changed")
	}
	header := http.Header{"If-Match": {res.ETag}}
	if w.Kind == connectors.WriteUpdate {
		receipt, err := c.put(ctx, op, w.Key, e, w, header)
		if e, ok := errors.AsType[*connectors.Error](err); ok && e.Class == connectors.ClassConflict && e.Status == http.StatusConflict {
			e.Class, e.Message = connectors.ClassInvalid, "the server rejected the change of the event" // an outdated ETag is a 412
		}
		receipt.Key = w.Key
		return receipt, err
	}
	header.Set("Schedule-Reply", "F") // do not decline the invitation (RFC 6638, section 8.1)
	_, err = c.send(ctx, w.Key, httpx.Request{Op: op, Method: http.MethodDelete, Header: header})
	if err == nil && !ownName.MatchString(string(w.Key)) {
		c.forget(c.nameKey(w.Key))
	}
	return connectors.Receipt{Key: w.Key}, err
}

// put stores e with the fields of w.
func (c *calendar) put(ctx context.Context, op string, key connectors.Key, e *event.Event, w connectors.Write, condition http.Header) (connectors.Receipt, error) {
	if invalid, ok := errors.AsType[*event.FieldError](e.Set(w.Fields, c.env.Now())); ok {
		return connectors.Receipt{}, c.Rejected(op, invalid.Field, invalid.Error())
	}
	resp, err := c.send(ctx, key, httpx.Request{
		Op: op, Method: http.MethodPut, Header: condition, ContentType: "text/calendar; charset=utf-8", Body: e.Bytes(),
	})
	if err != nil {
		return connectors.Receipt{}, err
	}
	if w.Kind == connectors.WriteCreate {
		path, _ := c.path.Get(ctx, c.locate) // send has used it
		key = cmp.Or((&response{Href: resp.Header.Get("Location")}).member(path), key)
	} else {
		c.recent.addWrite(key)
	}
	return connectors.Receipt{Key: key, Revision: resp.Header.Get("ETag")}, nil
}

// send sends a request that changes one member.
func (c *calendar) send(ctx context.Context, key connectors.Key, req httpx.Request) (*httpx.Response, error) {
	path, err := c.path.Get(ctx, c.locate)
	if err != nil {
		return nil, connectors.NotWritten(c.missingCalendar(req.Op, err))
	}
	req.Path = c.url(path + string(key))
	resp, err := c.Do(ctx, req)
	if err != nil || resp.Status != http.StatusMultiStatus {
		return resp, err
	}
	// Xandikos wraps a failed precondition in a multistatus.
	var status multistatus
	if xml.Unmarshal(resp.Body, &status) != nil || len(status.Responses) != 1 || statusCode(status.Responses[0].Status) >= http.StatusInternalServerError {
		return nil, c.Unconfirmed(req.Op, "the response does not confirm the write")
	}
	return resp, c.responseError(req.Op, &status.Responses[0])
}
