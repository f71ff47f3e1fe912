package stripe

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
)

const (
	cursorVersion = 2
	// eventRetention is how long Stripe lists an event, less a day for safety.
	// https://docs.stripe.com/api/events/list
	eventRetention = 29 * 24 * time.Hour
	// eventLag is how long after its time an event may first be listed.
	eventLag = 30 * time.Second
	// maxListed limits the events in a cursor, which are those of the last pass and of the current one.
	// Further events are reported again by the next poll.
	maxListed = 1000
)

// position is the content of a cursor. Lists are sorted newest first, so Changes works in passes,
// each of which pages backward through the events to Since. While that is zero, all records are listed.
type position struct {
	cursor.Watermark
	// After is the last id of the previous page of this pass.
	After string `json:"after,omitempty"`
}

// advance moves p past a page.
func (p position) advance(page listPage) position {
	if p.After = page.next; page.next == "" {
		p.EndPass()
	}
	return p
}

// listFrom returns the page at p, and records its time in p.
func (r *resource) listFrom(ctx context.Context, p *position, collection string, filter url.Values, q connectors.Query) (listPage, error) {
	page, err := r.list(ctx, collection, filter, p.After, q.PageSize(maxLimit))
	if e, ok := errors.AsType[*connectors.Error](err); ok && p.After != "" && (e.Field == "starting_after" || e.Class == connectors.ClassNotFound) {
		return page, cursor.Expired(r.env.Name, "the last record of the previous page no longer exists")
	}
	p.Observe(page.clock.Add(-eventLag))
	return page, err
}

// Scan implements connectors.Source.
func (r *resource) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	p, err := cursor.Decode[position](r.env.Name, cursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	page, err := r.listFrom(ctx, &p, r.collection, r.expansion("data."), q)
	if err != nil {
		return connectors.Page{}, err
	}
	out := connectors.Page{Next: cursor.Encode(cursorVersion, p.advance(page)), More: page.next != ""}
	for _, n := range page.nodes {
		out.Items = append(out.Items, connectors.Item{Key: connectors.Key(n.id())})
	}
	if q.KeysOnly {
		return out, nil
	}
	records, err := r.records(ctx, page.nodes...)
	if err != nil {
		return connectors.Page{}, err
	}
	for i := range records {
		out.Items[i].Record = &records[i]
	}
	return out, nil
}

// Changes implements connectors.Source.
func (r *resource) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	page, _, err := r.changes(ctx, q)
	return page, err
}

// changes returns a page of Changes and the events behind it.
func (r *resource) changes(ctx context.Context, q connectors.Query) (connectors.Page, []event, error) {
	p, err := cursor.Decode[position](r.env.Name, cursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, nil, err
	}
	if p.Since.IsZero() {
		page, err := r.Scan(ctx, q)
		return page, nil, err
	}
	filter := indexed("types", r.events...)
	filter.Set("created[gte]", strconv.FormatInt(p.Since.Unix(), 10))
	page, err := r.listFrom(ctx, &p, "events", filter, q)
	if err != nil {
		return connectors.Page{}, nil, err
	}
	age := page.clock.Sub(p.Since)
	if age > eventRetention {
		return connectors.Page{}, nil, cursor.Expired(r.env.Name, "Stripe keeps events for 30 days, and the last poll was too long ago")
	}
	if len(page.nodes) == 0 && p.After == "" && age < time.Hour {
		return connectors.Page{Next: q.Cursor}, nil, nil // the agent need not store a new cursor
	}
	out := connectors.Page{More: page.next != ""}
	var events []event
	for _, n := range page.nodes {
		e, mark := event{n}, digest(n.id())[:12]
		if p.WasListed(mark, e.time("created")) || e.key() == "" {
			continue
		}
		p.MarkListed(mark, e.time("created"), maxListed)
		events = append(events, e)
		if slices.ContainsFunc(out.Items, func(item connectors.Item) bool { return item.Key == e.key() }) {
			continue
		}
		item := connectors.Item{Key: e.key()}
		if e.text("type") == r.kind+".deleted" {
			item.Deleted = &connectors.Tombstone{At: e.time("created"), By: e.actor(r.tag)}
		}
		out.Items = append(out.Items, item)
	}
	if r.log != nil {
		r.log.expect(events)
	}
	out.Next = cursor.Encode(cursorVersion, p.advance(page))
	return out, events, nil
}

// event is an element of the list of events, or the body of a webhook. Its object has the shape of
// the account's default API version, not that of apiVersion.
// https://docs.stripe.com/api/events/object
type event struct{ node }

func (e event) object() node { return e.child("data").child("object") }

// key returns the record that changed. A price counts as a part of its product.
func (e event) key() connectors.Key {
	if strings.HasPrefix(e.text("type"), "price.") {
		return connectors.Key(e.object().ref("product"))
	}
	return connectors.Key(e.object().id())
}

// actor returns the author of a change. Stripe names no user, so its ID is that of the request,
// which leads to the user in the Dashboard's logs. A change without a request, such as one in the
// customer portal, is still a person's edit.
func (e event) actor(tag string) connectors.Actor {
	request := e.child("request")
	actor := connectors.Actor{Self: strings.HasPrefix(request.text("idempotency_key"), tag)}
	actor.ID, actor.Name = request.id(), "Stripe"
	return actor
}
