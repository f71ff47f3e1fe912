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

// advance moves p past a page, and reports whether the pass has another.
func (p *position) advance(page listPage) (more bool) {
	if p.After = page.next; page.next == "" {
		p.EndPass()
	}
	return page.next != ""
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
	return cursor.Advance(r.env.Name, cursorVersion, q, func(p *position, page *connectors.Page) error {
		listed, err := r.listFrom(ctx, p, r.collection, r.expansion("data."), q)
		if err != nil {
			return err
		}
		page.More = p.advance(listed)
		for _, n := range listed.nodes {
			page.Items = append(page.Items, connectors.Item{Key: connectors.Key(n.id())})
		}
		if q.KeysOnly {
			return nil
		}
		records, err := r.records(ctx, listed.nodes...)
		if err != nil {
			return err
		}
		for i := range records {
			page.Items[i].Record = &records[i]
		}
		return nil
	})
}

// Changes implements connectors.Source.
func (r *resource) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return r.changes(ctx, q, func(event) {})
}

// changes returns a page of Changes, and calls visit for each event behind it, newest first.
func (r *resource) changes(ctx context.Context, q connectors.Query, visit func(event)) (connectors.Page, error) {
	return cursor.Advance(r.env.Name, cursorVersion, q, func(p *position, page *connectors.Page) error {
		if p.Since.IsZero() {
			var err error
			*page, err = r.Scan(ctx, q)
			return err
		}
		filter := indexed("types", r.events...)
		filter.Set("created[gte]", strconv.FormatInt(p.Since.Unix(), 10))
		listed, err := r.listFrom(ctx, p, "events", filter, q)
		if err != nil {
			return err
		}
		age := listed.clock.Sub(p.Since)
		if age > eventRetention {
			return cursor.Expired(r.env.Name, "Stripe keeps events for 30 days, and the last poll was too long ago")
		}
		if len(listed.nodes) == 0 && p.After == "" && age < time.Hour {
			page.Next = q.Cursor // the agent need not store a new cursor
			return nil
		}
		for _, n := range listed.nodes {
			e, mark := event{n}, digest(n.id())[:12]
			if p.WasListed(mark, e.time("created")) || e.key() == "" {
				continue
			}
			p.MarkListed(mark, e.time("created"), maxListed)
			visit(e)
			if r.log != nil {
				r.log.expect(e)
			}
			if slices.ContainsFunc(page.Items, func(item connectors.Item) bool { return item.Key == e.key() }) {
				continue
			}
			item := connectors.Item{Key: e.key()}
			if e.text("type") == r.kind+".deleted" {
				item.Deleted = &connectors.Tombstone{At: e.time("created"), By: e.actor(r.tag)}
			}
			page.Items = append(page.Items, item)
		}
		page.More = p.advance(listed)
		return nil
	})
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
