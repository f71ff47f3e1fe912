package systemio

import (
	"slices"
	"sync"
	"sync/atomic"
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
// The zero value is ready to use, and a nil pointer holds nothing. It is safe for concurrent use.
type ListedRecords struct {
	sawRows atomic.Bool // see expectRows

	mu       sync.Mutex
	records  map[connectors.Key]listedRecord
	listings []*listing // in progress
	// readBack has the revision of each row that the core has got as the result of a write, until it is next listed, read
	// or written. It is nil unless the system is a table.
	readBack map[connectors.Key]string
}

// listing is one call of Changes.
type listing struct {
	touched map[connectors.Key]bool // the keys that were read, written or otherwise listed during the call
}

type listedRecord struct {
	record *connectors.Record
	at     time.Time
}

// expectRows must be called before the core gets the first record, and before the first write. From then on, a row may be deleted
// before [Poller.WatchDeletes] looks, but linked afterward.
func (l *ListedRecords) expectRows() {
	if l != nil {
		l.sawRows.Store(true)
	}
}

// Invalidate must be called after a key was read or written, before the core gets
// the result.
func (l *ListedRecords) Invalidate(key connectors.Key) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.invalidate(key)
	delete(l.readBack, key)
}

// maxReadBack limits ListedRecords.readBack, in case the writes are never listed.
const maxReadBack = 16 << 10

// noteReadBack must be called after Invalidate if the result of a write has its record, which may be nil.
func (l *ListedRecords) noteReadBack(r *connectors.Record) {
	if l == nil || r == nil || r.Revision == "" {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.readBack) == maxReadBack {
		clear(l.readBack)
	}
	if l.readBack != nil {
		l.readBack[r.Key] = r.Revision
	}
}

// withoutReadBack returns the items except those whose revisions the core has already got as results of writes.
func (l *ListedRecords) withoutReadBack(items []connectors.Item) []connectors.Item {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.readBack) == 0 {
		return items
	}
	var news []connectors.Item
	for _, item := range items {
		revision, ok := l.readBack[item.Key]
		if delete(l.readBack, item.Key); ok && item.Revision == revision && item.Deleted == nil && !item.Provisional {
			delete(l.records, item.Key)
		} else {
			news = append(news, item)
		}
	}
	return news
}

func (l *ListedRecords) invalidate(key connectors.Key) {
	delete(l.records, key)
	for _, call := range l.listings {
		call.touched[key] = true
	}
}

func (l *ListedRecords) beginListing() *listing {
	l.mu.Lock()
	defer l.mu.Unlock()
	call := &listing{touched: map[connectors.Key]bool{}}
	l.listings = append(l.listings, call)
	return call
}

func (l *ListedRecords) endListing(call *listing, items []connectors.Item, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.listings = slices.DeleteFunc(l.listings, func(other *listing) bool { return other == call })
	if l.records == nil {
		l.records = map[connectors.Key]listedRecord{}
	}
	for key, r := range l.records {
		if now.Sub(r.at) > maxListedAge {
			delete(l.records, key)
		}
	}
	for _, item := range items {
		l.invalidate(item.Key) // of two listings that overlap, either may have the newer record
		if item.Record != nil && item.Record.Key == item.Key && item.Deleted == nil && !call.touched[item.Key] {
			l.records[item.Key] = listedRecord{item.Record, now}
		}
	}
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
