package stripe

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// eventLog keeps the field history of one type of object in memory, because Stripe cannot list the
// events of one record. Its first use loads all events that Stripe has.
type eventLog struct {
	*connection
	kind   string
	fields []field

	loading sync.Mutex // held during a load

	mu      sync.Mutex
	records map[connectors.Key]*timeline
	// loaded has the time of each event that was added, by id.
	loaded map[string]time.Time
	// clock is Stripe's time at the last load, and pruned that of the last removal of old events.
	clock, pruned time.Time
}

// timeline is what the events show of one record.
type timeline struct {
	correlation string
	creator     connectors.Actor
	deleted     bool
	updated     time.Time
	changes     []connectors.Change
	// fields are the values after the last event. They are nil if a further event is likely.
	fields map[string]value.Value
}

func newEventLog(c *connection, kind string, fields []field) *eventLog {
	// An event has only the id of a price.
	fields = lists.Without(fields, func(f field) bool { return f.write == nil || f.Name == fieldPrice })
	return &eventLog{connection: c, kind: kind, fields: fields, records: map[connectors.Key]*timeline{}, loaded: map[string]time.Time{}}
}

// load adds the events since the last load.
func (l *eventLog) load(ctx context.Context) error {
	l.loading.Lock()
	defer l.loading.Unlock()
	filter := indexed("types", l.kind+".created", l.kind+".updated", l.kind+".deleted")
	var fresh []node
	var clock time.Time
	for after, limit := "", 10; ; limit = maxLimit { // most loads find one event
		page, err := l.list(ctx, "events", filter, after, limit)
		if err != nil {
			return err
		}
		known := len(fresh) + len(page.nodes)
		fresh = append(fresh, slices.DeleteFunc(page.nodes, func(n node) bool { return l.has(n.id()) })...)
		if clock, after = page.clock, page.next; after == "" || len(fresh) < known {
			break
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, n := range slices.Backward(fresh) {
		l.add(event{n})
	}
	if l.clock = clock; clock.Sub(l.pruned) > time.Hour {
		l.prune()
	}
	return nil
}

func (l *eventLog) has(id string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, ok := l.loaded[id]
	return ok
}

// prune removes the events that Stripe no longer lists. The caller holds l.mu.
func (l *eventLog) prune() {
	isOld := func(at time.Time) bool { return l.clock.Sub(at) > eventRetention+48*time.Hour }
	maps.DeleteFunc(l.loaded, func(_ string, at time.Time) bool { return isOld(at) })
	maps.DeleteFunc(l.records, func(_ connectors.Key, t *timeline) bool {
		t.changes = slices.DeleteFunc(t.changes, func(c connectors.Change) bool { return isOld(c.At) })
		return isOld(t.updated)
	})
	l.pruned = l.clock
}

// add records one event. The caller holds l.mu.
func (l *eventLog) add(e event) {
	at, actor, object := e.time("created"), e.actor(l.tag), e.object()
	l.loaded[e.id()] = at
	t := l.records[e.key()]
	if t == nil {
		t = &timeline{}
		l.records[e.key()] = t
	}
	t.fields = readFields(l.fields, object)
	if at.After(t.updated) {
		t.updated = at
	}
	switch e.text("type") {
	case l.kind + ".created":
		t.correlation, t.creator, t.deleted = object.metadata(correlationKey), actor, false
	case l.kind + ".deleted":
		t.deleted = true
	case l.kind + ".updated":
		before := overlay(object, e.child("data").child("previous_attributes"))
		for _, f := range l.fields {
			if old := f.read(before); !old.Equal(t.fields[f.Name]) {
				t.changes = append(t.changes, connectors.Change{ID: e.id() + "/" + f.Name, At: at, Actor: actor, Field: f.Name, Old: old, New: t.fields[f.Name]})
			}
		}
		slices.SortStableFunc(t.changes, func(a, b connectors.Change) int { return a.At.Compare(b.At) })
	}
}

// overlay returns an object as it was before an event. previous has only the members that changed,
// also within nested objects.
func overlay(object, previous node) node {
	before := make(node, len(object))
	maps.Copy(before, object)
	for name, old := range previous {
		if before[name] = old; previous.child(name) != nil {
			before[name] = map[string]any(overlay(object.child(name), previous.child(name)))
		}
	}
	return before
}

// invalidate makes the next read of a record load events, even if its fields look unchanged.
func (l *eventLog) invalidate(key connectors.Key) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if t := l.records[key]; t != nil {
		t.fields = nil
	}
}

// expect invalidates the record of an event that a poll found, if the log lacks the event.
func (l *eventLog) expect(e event) {
	if e.object().text("object") == l.kind && !l.has(e.id()) {
		l.invalidate(e.key())
	}
}

// isCurrent reports whether the log ends with the record's values.
func (l *eventLog) isCurrent(rec connectors.Record) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.records[rec.Key]
	return rec.Deleted || t != nil && t.fields != nil &&
		!slices.ContainsFunc(l.fields, func(f field) bool { return !t.fields[f.Name].Equal(rec.Fields[f.Name]) })
}

// annotate sets the history, the creator and the update time of records that were just read.
func (l *eventLog) annotate(ctx context.Context, records []connectors.Record) error {
	if slices.ContainsFunc(records, func(rec connectors.Record) bool { return !l.isCurrent(rec) }) {
		if err := l.load(ctx); err != nil {
			return err
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range records {
		rec := &records[i]
		t := l.records[rec.Key]
		if t == nil || rec.Deleted {
			continue
		}
		rec.History = slices.Clone(t.changes)
		rec.CreatedBy = connectors.Actor{Person: t.creator.Person, Self: t.creator.Self || rec.CreatedBy.Self}
		if rec.Updated.IsZero() { // a customer has no update time of its own
			rec.Updated = t.updated
		}
	}
	return nil
}

// Find implements connectors.Finder with the event log. Stripe's search is no alternative: it can
// lag by an hour, and some accounts lack it.
func (r *writable) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	l := r.log
	if err := l.load(ctx); err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var keys []connectors.Key
	for key, t := range l.records {
		if correlation != "" && t.correlation == correlation && !t.deleted {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys, nil
}
