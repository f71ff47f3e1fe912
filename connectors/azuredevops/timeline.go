package azuredevops

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// timeline is the history of a work item from its first revision on. Revisions are
// immutable, so one from any response can extend it: the feed, a read or a write.
// A timeline is not modified after it was stored.
type timeline struct {
	steps  []step // steps[i] made the revision i+1
	fields map[string]storedValue
	// comments is the discussion as of the last step, or nil if it is unknown.
	comments     []connectors.Entry
	commentCount string
	bytes        int
}

// step holds the fields that one revision changed, sorted by name.
type step struct {
	at      time.Time
	by      identity
	changes []fieldChange
}

type fieldChange struct {
	field    string
	old, new storedValue
}

// storedValue is a field's JSON. format is "" if the response did not state one.
type storedValue struct {
	raw    any
	format string
}

func (t timeline) rev() int { return len(t.steps) }

// extend returns t with the next revision added.
func (t timeline) extend(w *workItem) timeline {
	const overhead = 200 // bytes for a step or a change, apart from its text
	s := step{at: w.time(fieldChangedDate), by: identityOf(w.Fields[fieldChangedBy])}
	fields := map[string]storedValue{}
	for name, raw := range w.Fields {
		if _, ok := raw.(map[string]any); ok {
			raw = identityOf(raw)
		}
		if !isComputed(name) {
			fields[name] = storedValue{raw, w.MultilineFieldsFormat[name]}
		}
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(fields)), maps.Keys(t.fields))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if old := t.fields[name]; !reflect.DeepEqual(old.raw, fields[name].raw) {
			s.changes = append(s.changes, fieldChange{name, old, fields[name]})
			text, _ := fields[name].raw.(string)
			t.bytes += overhead + 2*len(text)
		}
	}
	// An edit or deletion of a comment makes a revision that changes no field.
	count := fmt.Sprint(w.Fields[fieldCommentCount])
	if len(s.changes) == 0 && !w.patched || count != t.commentCount || w.CommentVersionRef != nil || w.text(fieldDiscussion) != "" {
		t.comments = nil
	}
	t.steps, t.fields, t.commentCount = append(slices.Clip(t.steps), s), fields, count
	t.bytes += overhead
	return t
}

// history converts the steps after the creation. current is the last revision.
func (c *connection) history(t timeline, m *metadata, current *workItem) ([]connectors.Change, error) {
	var history []connectors.Change
	for i, s := range t.steps[1:] {
		for _, change := range s.changes {
			f, ok := m.fields.Lookup(change.field)
			if !ok {
				continue
			}
			format := current.MultilineFieldsFormat[f.Name]
			before, err := c.decode(f, change.old.raw, cmp.Or(change.old.format, format))
			if err != nil {
				return nil, err
			}
			after, err := c.decode(f, change.new.raw, cmp.Or(change.new.format, format))
			if err != nil {
				return nil, err
			}
			if !before.Equal(after) {
				history = append(history, connectors.Change{
					ID: fmt.Sprintf("%d/%s", i+2, f.Name), At: s.at, Actor: s.by.actor(m.selfID), Field: f.Name, Old: before, New: after,
				})
			}
		}
	}
	return history, nil
}

// timelineOf returns the timeline that ends with w. It calls the API only for revisions
// that no earlier response contained.
func (o *object) timelineOf(ctx context.Context, w *workItem) (timeline, error) {
	t := o.timelines.get(w.ID)
	if t.rev() > w.Rev { // the feed is ahead of this read
		return timeline{steps: t.steps[:w.Rev]}, nil
	}
	for t.rev() < w.Rev-1 {
		r := o.getRequest(fmt.Sprint("read the revisions of work item ", w.ID), o.wit("workItems", strconv.Itoa(w.ID), "revisions"),
			"$skip", strconv.Itoa(t.rev()), "$top", strconv.Itoa(min(pageSize, w.Rev-1-t.rev())))
		revisions, err := list[*workItem](ctx, o.connection, r)
		if err != nil {
			return t, err
		}
		before := t.rev()
		for _, revision := range revisions {
			if revision.isValid() && revision.Rev == t.rev()+1 && revision.Rev < w.Rev {
				t = t.extend(revision)
			}
		}
		if t.rev() == before {
			return t, o.incomplete(r, "rev")
		}
	}
	if t.rev() < w.Rev {
		t = t.extend(w)
		o.timelines.put(w.ID, t)
	}
	return t, nil
}

// timelineCache keeps the recently stored timelines within about twice generationBytes.
type timelineCache struct {
	mu           sync.Mutex
	newer, older map[int]timeline
	bytes        int // of newer
}

const generationBytes = 8 << 20

func (c *timelineCache) get(id int) timeline {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t, ok := c.newer[id]; ok {
		return t
	}
	return c.older[id]
}

// put ignores a timeline that is shorter than the stored one.
func (c *timelineCache) put(id int, t timeline) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t.rev() < max(c.newer[id].rev(), c.older[id].rev()) || t.fields == nil {
		return
	}
	if c.newer == nil || c.bytes > generationBytes {
		c.newer, c.older, c.bytes = map[int]timeline{}, c.newer, 0
	}
	c.bytes += t.bytes - c.newer[id].bytes
	c.newer[id] = t
}

// observe adds a revision if it is the next one of its work item.
func (c *timelineCache) observe(w *workItem) {
	if t := c.get(w.ID); t.rev() == w.Rev-1 {
		c.put(w.ID, t.extend(w))
	}
}
