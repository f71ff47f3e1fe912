package zendesk

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
)

// timestampWindow is how long after updated_at a further update can still get the same updated_at.
const timestampWindow = 2 * time.Second

// snapshot is a ticket with its audits. It is read-only.
type snapshot struct {
	ticket *ticket
	audits []audit
	// at is the local time of the response.
	at time.Time
	// timestampFinal means that every later update changes updated_at, so safe_update detects it.
	timestampFinal bool
	// returned means that Read returned this state, so the caller's next write is based on it.
	returned bool
}

// mergedInto returns the ticket into which this one was merged, or zero.
func (s *snapshot) mergedInto() int64 {
	for _, a := range s.audits {
		closes := slices.ContainsFunc(a.Events, func(e event) bool { return e.FieldName == fieldStatus && e.Value == statusClosed })
		if into := a.Via.Source.From.TicketID; a.isMerge() && closes && into != s.ticket.ID {
			return into
		}
	}
	return 0
}

// Read implements connectors.Source. Zendesk has no call for the audits or the comments
// of several given tickets.
func (o *object) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	// One call returns all of a ticket, so a repeated key is read only once.
	return batch.ReadChunks(ctx, o.env.Name, keys, 1, func(ctx context.Context, keys []connectors.Key) (batch.Records, error) {
		s, err := o.fetch(ctx, keys[0], true)
		if err != nil {
			return nil, err
		}
		rec, err := o.record(ctx, s, sel)
		return batch.Records{keys[0]: {Record: rec}}, err
	})
}

// fetch reads a ticket in the scope, and keeps it for the next write.
func (o *object) fetch(ctx context.Context, key connectors.Key, returned bool) (*snapshot, error) {
	id := parseID(key)
	if id == 0 {
		return nil, o.NotFound("read ticket", "the key is not a ticket id")
	}
	o.snapshots.Delete(id)
	s, err := o.readAudits(ctx, id)
	if err != nil {
		return nil, err
	}
	if err := o.checkScope(ctx, s); err != nil {
		return nil, err
	}
	s.returned = returned
	o.snapshots.Put(id, s)
	return s, nil
}

// checkScope returns ClassNotFound for a ticket that is outside the scope or was merged.
func (o *object) checkScope(ctx context.Context, s *snapshot) error {
	op := "read ticket " + formatID(s.ticket.ID)
	scope, err := o.filter(ctx)
	if err != nil {
		return err
	}
	if s.ticket.Status == statusDeleted {
		return o.NotFound(op, "the ticket was deleted")
	}
	if !scope.includes(s.ticket.GroupID, s.ticket.BrandID) {
		return connectors.MovedOut(o.env.Name, op, "not in the synced group or brand")
	}
	if into := s.mergedInto(); into != 0 {
		e := o.NotFound(op, "the ticket was merged into ticket "+formatID(into))
		e.MergedInto = connectors.Key(formatID(into))
		return e
	}
	return nil
}

func (c *connection) readAudits(ctx context.Context, id int64) (*snapshot, error) {
	op, path := "read ticket "+formatID(id), "tickets/"+formatID(id)
	s := &snapshot{}
	err := c.eachPage(ctx, op, path+"/audits", url.Values{"include": {"users,tickets"}}, func(p listPage) error {
		if len(p.Audits)+len(s.audits) == 0 {
			return c.Lacks(op, "audits")
		}
		s.audits = append(s.audits, p.Audits...)
		for _, u := range p.Users {
			c.users.Put(u.ID, u)
		}
		// If the ticket changes between two pages, its first state causes another read.
		if i := slices.IndexFunc(p.Tickets, func(t ticket) bool { return t.ID == id }); i >= 0 && s.ticket == nil {
			s.ticket = &p.Tickets[i]
			s.timestampFinal = p.date.Sub(s.ticket.UpdatedAt) >= timestampWindow
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if s.ticket == nil { // Zendesk omits a sideload without an error
		var body struct{ Ticket *ticket }
		if err := c.Get(ctx, op, apiPath+path, nil, &body); err != nil {
			return nil, err
		}
		if s.ticket = body.Ticket; s.ticket == nil || s.ticket.ID != id {
			return nil, c.Lacks(op, "the ticket")
		}
	}
	slices.SortStableFunc(s.audits, func(a, b audit) int { return cmp.Compare(a.CreatedAt.Unix(), b.CreatedAt.Unix()) })
	s.at = c.env.Now()
	return s, nil
}

// Find implements connectors.Finder. The lookup by external id is not a search: it has
// no lag and no query language. It includes a ticket that a trigger moved out of the
// scope, which would otherwise be created again.
func (o *object) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	const op = "find ticket"
	if correlation == "" {
		return nil, nil
	}
	var keys []connectors.Key
	err := o.eachPage(ctx, op, "tickets", url.Values{"external_id": {externalIDPrefix + correlation}}, func(p listPage) error {
		if p.Tickets == nil {
			return o.Lacks(op, "tickets")
		}
		for _, t := range p.Tickets {
			if t.correlation() == correlation {
				keys = append(keys, t.key())
			}
		}
		return nil
	})
	return keys, err
}
