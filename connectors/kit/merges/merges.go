// Package merges finds the comments and files that a merge of two tickets may have moved, in a system that does not say where an
// entry was written. It sets [connectors.Entry.MergedFrom], so that the agent asks before it sends another customer's words.
//
// If the system shows when a ticket has absorbed another one, use [MarkUntil]. Otherwise use a [Log].
//
// Within connectors, it may import connectors.
package merges

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// MarkUntil marks the entries that rec had at the time of its last merge. Its own entries are among them, which delays only those
// that were not sent yet. A zero time marks nothing.
func MarkUntil(rec *connectors.Record, merged time.Time) {
	if merged.IsZero() {
		return
	}
	for _, entries := range rec.Children {
		for i := range entries {
			if !entries[i].At.After(merged) {
				entries[i].MergedFrom = connectors.UnknownRecord
			}
		}
	}
}

// A Log recognizes moved entries by their time. An entry that is written on a record changes that record, so that a poll lists it.
// A moved entry keeps its earlier time of creation, at which the polls have seen no change. Such an entry is called late.
//
// A nil Log remembers nothing, and so takes an entry for late only if it is older than its record.
type Log struct {
	State connectors.State
	// Name returns the key in State under which the entries of a record are remembered.
	Name func(connectors.Key) string

	mu sync.Mutex
	// polled is the time up to which all changes were listed, or nil before the first poll.
	polled *time.Time
}

// arrivals is what a Log stores about one record.
type arrivals struct {
	// Moved has the entries that were read, with true for those from a merge. It is nil before the first read.
	Moved map[string]bool `json:"moved"`
	// Revision is that of the last read, if the system has revisions.
	Revision string `json:"revision,omitempty"`
	// Unchanged is the time until which the record stayed as it was read. It is stored when a poll lists a change.
	Unchanged *time.Time `json:"unchanged,omitempty"`
}

// Polling notes that a poll begins, and that the earlier polls have listed all changes up to since.
func (l *Log) Polling(since time.Time) {
	if l != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.polled = &since
	}
}

// Listed notes that the current poll has listed a record, which has yet to be read. revision may be "".
func (l *Log) Listed(key connectors.Key, revision string) error {
	return l.update(key, func(a *arrivals) {
		if revision != "" && revision == a.Revision {
			a.Unchanged = nil // polls overlap, and this change was read already
		}
	})
}

// Mark sets MergedFrom in entries, which belong to rec and are ordered from the oldest to the newest. It uses rec's key, revision and
// time of creation. source returns MergedFrom for entries[i], given whether that entry is or once was late.
func (l *Log) Mark(rec *connectors.Record, entries []*connectors.Entry, source func(i int, late bool) connectors.Key) error {
	return l.update(rec.Key, func(a *arrivals) {
		// A late entry shows that there was a merge. Unless a later entry marks its end, as the merge's note does, each new entry
		// may have come with it, however young that entry is.
		isOpenMerge := false
		// If the record has not changed at all, its new entries were merely not listed.
		hasChanged := a.Moved != nil && (rec.Revision == "" || rec.Revision != a.Revision)
		for i, e := range entries {
			moved, known := a.Moved[e.Key]
			wasUnchanged := hasChanged && a.Unchanged != nil && !e.At.After(*a.Unchanged)
			late := !known && (wasUnchanged || !e.At.IsZero() && e.At.Before(rec.Created))
			if e.MergedFrom = source(i, moved || late); !known && e.MergedFrom != "" {
				isOpenMerge = late
			}
		}
		moved := map[string]bool{}
		maps.Copy(moved, a.Moved) // an incomplete read must not release an entry
		for i, e := range entries {
			if _, known := a.Moved[e.Key]; !known && isOpenMerge {
				e.MergedFrom = source(i, true)
			}
			moved[e.Key] = e.MergedFrom != ""
		}
		*a = arrivals{Moved: moved, Revision: rec.Revision}
	})
}

// update lets change edit the arrivals of a record, whose Unchanged is that of all records unless one is stored. Only a Log that
// polls stores the result.
func (l *Log) update(key connectors.Key, change func(*arrivals)) error {
	var a arrivals
	if l == nil {
		change(&a)
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	before, err := l.State.Get(l.Name(key))
	if err == nil && before != nil {
		err = json.Unmarshal(before, &a)
	}
	if err != nil {
		return stateError(key, err)
	}
	a.Unchanged = cmp.Or(a.Unchanged, l.polled)
	change(&a)
	after, _ := json.Marshal(a) // texts and times can be encoded
	if l.polled == nil || a.Moved == nil || bytes.Equal(before, after) {
		return nil
	}
	return stateError(key, l.State.Set(l.Name(key), after))
}

func stateError(key connectors.Key, err error) error {
	if err == nil {
		return nil
	}
	return &connectors.Error{Class: connectors.ClassUnavailable, Op: "access the known comments of " + string(key) + " in the connection's directory", Err: err}
}
