package poller

import (
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
)

const (
	// maxListedRecords is the number of cached records at which listing waits for
	// the core to catch up.
	maxListedRecords = 1000
	// maxListedAge is how long an unused record stays cached. Some are never used, because the core
	// does not ask for a record whose revision it already has.
	maxListedAge = time.Minute
)

// ListedRecords caches the full records that some connectors include in a listing, which saves a
// read when the core asks for them. A record is never returned if its key was read or written after
// its listing started, because the core may then have seen a newer state.
//
// The zero value is ready to use, and a nil pointer holds nothing. It is safe for concurrent use
// with one listing at a time.
type ListedRecords struct {
	mu      sync.Mutex
	records map[connectors.Key]listedRecord
	touched map[connectors.Key]bool // keys read or written during the current listing; nil between listings
}

type listedRecord struct {
	record *connectors.Record
	at     time.Time
}

// Invalidate must be called after a key was read or written, before the core gets
// the result.
func (l *ListedRecords) Invalidate(key connectors.Key) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.records, key)
	if l.touched != nil {
		l.touched[key] = true
	}
}

func (l *ListedRecords) beginListing() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.touched = map[connectors.Key]bool{}
}

func (l *ListedRecords) endListing(items []connectors.Item, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.records == nil {
		l.records = map[connectors.Key]listedRecord{}
	}
	for key, r := range l.records {
		if now.Sub(r.at) > maxListedAge {
			delete(l.records, key)
		}
	}
	for _, item := range items {
		delete(l.records, item.Key)
		if item.Record != nil && item.Record.Key == item.Key && item.Deleted == nil && !l.touched[item.Key] {
			l.records[item.Key] = listedRecord{item.Record, now}
		}
	}
	l.touched = nil
}

// holdsAll reports whether the records of all items are cached, and thus current.
func (l *ListedRecords) holdsAll(items []connectors.Item) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !slices.ContainsFunc(items, func(item connectors.Item) bool { return l.records[item.Key].record != item.Record })
}

// take removes and returns the record of a key, or returns nil.
func (l *ListedRecords) take(key connectors.Key) *connectors.Record {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := l.records[key]
	delete(l.records, key)
	return r.record
}

func (l *ListedRecords) len() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.records)
}

func (l *ListedRecords) clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.records)
}
