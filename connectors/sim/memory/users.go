package memory

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// ErrNoRecord is wrapped by the errors for a record or entry that does not exist.
var ErrNoRecord = errors.New("no such record")

// The methods in this file act as the system's users. They never fail because of a
// fault, but faults of normalization, clocks and history apply to them. A zero
// time means the system's current time.

// Create adds a record as user.
func (s *System) Create(user string, fields map[string]value.Value, at time.Time) connectors.Key {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.create(user, "", fields, s.timeOrNow(at)).key
}

// Edit changes fields as user.
func (s *System) Edit(user string, key connectors.Key, fields map[string]value.Value, at time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, err := s.liveRecord(key)
	if err != nil {
		return err
	}
	s.setAll(r, user, fields, s.timeOrNow(at))
	return nil
}

// AddEntry adds an entry as user and returns its key. For attachments, use
// AddAttachment.
func (s *System) AddEntry(user string, key connectors.Key, name connectors.Collection, input connectors.EntryInput, at time.Time) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, err := s.liveRecord(key)
	if err != nil {
		return "", err
	}
	return s.addEntry(r, user, name, input, "", s.timeOrNow(at)), nil
}

// AddComment adds a comment as user and returns its key.
func (s *System) AddComment(user string, key connectors.Key, body string, internal bool, at time.Time) (string, error) {
	return s.AddEntry(user, key, connectors.Comments, connectors.EntryInput{Body: body, Internal: internal}, at)
}

// AddWorklog adds a worklog as user and returns its key.
func (s *System) AddWorklog(user string, key connectors.Key, spent time.Duration, body string, at time.Time) (string, error) {
	return s.AddEntry(user, key, connectors.Worklogs, connectors.EntryInput{Body: body, Seconds: int64(spent / time.Second)}, at)
}

// SetRestricted sets Record.Restricted. That counts as a change of the record.
func (s *System) SetRestricted(key connectors.Key, restricted bool) error {
	return s.change(key, func(r *record) { r.restricted = restricted })
}

// UpdateEntry replaces the content of the entry d.Key, regardless of its author.
func (s *System) UpdateEntry(key connectors.Key, name connectors.Collection, input connectors.EntryInput) error {
	return s.withEntry(key, name, input.Key, func(r *record, i int) { s.updateEntry(r, name, i, input) })
}

// DeleteEntry deletes an entry, regardless of its author.
func (s *System) DeleteEntry(key connectors.Key, name connectors.Collection, entry string) error {
	return s.withEntry(key, name, entry, func(r *record, i int) { s.removeEntry(r, name, i) })
}

func (s *System) withEntry(key connectors.Key, name connectors.Collection, entry string, do func(*record, int)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, err := s.liveRecord(key)
	if err != nil {
		return err
	}
	i := r.entry(name, entry)
	if i < 0 {
		return fmt.Errorf("%w: %s of %s has no entry %s", ErrNoRecord, name, key, entry)
	}
	do(r, i)
	return nil
}

// Delete deletes a record.
func (s *System) Delete(key connectors.Key) error {
	return s.change(key, func(r *record) { r.deleted = true })
}

// change edits a record that is not deleted, and gives it a new revision.
func (s *System) change(key connectors.Key, edit func(*record)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, err := s.liveRecord(key)
	if err != nil {
		return err
	}
	edit(r)
	s.touch(r, s.clock())
	return nil
}

// Move copies a record with its entries and history to a new key, and deletes it
// under the old one.
func (s *System) Move(key connectors.Key) (connectors.Key, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	old, err := s.liveRecord(key)
	if err != nil {
		return "", err
	}
	s.keys++
	r := old.clone()
	r.key, old.deleted = connectors.Key(fmt.Sprint(s.keys)), true
	s.records[r.key] = r
	s.touch(old, s.clock())
	s.touch(r, s.clock())
	return r.key, nil
}

// Undelete restores a deleted record, as from a recycle bin.
func (s *System) Undelete(key connectors.Key) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.records[key]
	if r == nil || !r.deleted {
		return fmt.Errorf("%w: %s is not deleted", ErrNoRecord, key)
	}
	r.deleted = false
	s.touch(r, s.clock())
	return nil
}

// DeleteAll deletes every record and returns how many there were.
func (s *System) DeleteAll() int {
	n := 0
	for _, key := range s.Keys() {
		if s.Delete(key) == nil {
			n++
		}
	}
	return n
}

// Get returns a record, even a deleted one, unaffected by faults and capabilities.
// Actor.Self marks the system's account.
func (s *System) Get(key connectors.Key) (connectors.Record, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.runAutomations()
	r := s.records[key]
	if r == nil {
		return connectors.Record{}, false
	}
	return s.view(r, syncAccount), true
}

// Keys lists the records that are not deleted, oldest first.
func (s *System) Keys() []connectors.Key {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(s.sortedKeys(), func(k connectors.Key) bool { return s.records[k].deleted })
}

func (s *System) sortedKeys() []connectors.Key {
	return slices.SortedFunc(maps.Keys(s.records), func(a, b connectors.Key) int { return keyNumber(a) - keyNumber(b) })
}

// keyNumber returns the number in a key that the system generated.
func keyNumber(k connectors.Key) int {
	n, _ := strconv.Atoi(string(k))
	return n
}

func (s *System) liveRecord(key connectors.Key) (*record, error) {
	s.runAutomations()
	if r := s.records[key]; r != nil && !r.deleted {
		return r, nil
	}
	return nil, fmt.Errorf("%w: %s", ErrNoRecord, key)
}

func (s *System) timeOrNow(at time.Time) time.Time {
	if at.IsZero() {
		return s.clock()
	}
	return s.truncate(at.UTC())
}

// Snapshot is a system's content at one moment.
type Snapshot struct {
	records            map[connectors.Key]*record
	keys, seq, changes uint64
}

// Snapshot copies the content.
func (s *System) Snapshot() Snapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Snapshot{copyAll(s.records), s.keys, s.seq, s.changes}
}

// Restore returns to a snapshot, like restoring a backup. Revisions, positions and
// keys go back too, so the later ones are issued again.
func (s *System) Restore(old Snapshot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.records, s.keys, s.seq, s.changes, s.due = copyAll(old.records), old.keys, old.seq, old.changes, nil
}

func copyAll(records map[connectors.Key]*record) map[connectors.Key]*record {
	copied := make(map[connectors.Key]*record, len(records))
	for key, r := range records {
		copied[key] = r.clone()
	}
	return copied
}

func (r *record) clone() *record {
	c := *r
	c.fields, c.collections, c.history = maps.Clone(r.fields), collections{}, slices.Clone(r.history)
	for name, entries := range r.collections {
		c.collections[name] = slices.Clone(entries)
	}
	return &c
}
