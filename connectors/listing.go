package connectors

import (
	"slices"
	"time"
)

// Key is a record's immutable id in its system, unique within one object.
type Key string

// Cursor is a position in a listing. Only the connector that returned it can
// interpret it. It includes its own format version.
type Cursor []byte

// Query is the argument of Source.Scan and Source.Changes.
type Query struct {
	Cursor Cursor
	// Limit is the most items to return. Zero lets the connector choose.
	Limit int
	// Select applies to Item.Record.
	Select Selection
	// KeysOnly means that the caller ignores Item.Record.
	KeysOnly bool
}

// Selection names the parts of a record that the caller needs, so that a
// connector can skip the calls for the rest. A connector may return more. The
// zero Selection selects everything.
type Selection struct {
	// Fields lists the needed fields. Nil means all.
	Fields []string
	// Collections lists the needed child collections. Nil means all, and an empty
	// slice means none.
	Collections []Collection
}

// HasField reports whether the field is selected.
func (s Selection) HasField(name string) bool {
	return s.Fields == nil || slices.Contains(s.Fields, name)
}

// HasCollection reports whether the collection is selected.
func (s Selection) HasCollection(c Collection) bool {
	return s.Collections == nil || slices.Contains(s.Collections, c)
}

// Page is one page of a listing.
type Page struct {
	Items []Item
	// Next is the cursor of the following page. It is never empty.
	Next Cursor
	// More reports that another page is available now.
	More bool
}

// Item is a record in a listing.
type Item struct {
	Key Key
	// Revision is as in Record, or "" if the listing does not include it. A sweep does not read a
	// record whose revision is unchanged, so Scan must leave this empty if a selected collection
	// can change without a new revision.
	Revision string
	// Provisional means that the record may change again without a new revision, because the
	// revision is a coarse timestamp. The caller reads the record even if the revision is
	// unchanged.
	Provisional bool
	// Record saves the caller a Read. It is nil unless it is as complete and as recent as the
	// result of a Read that started when the listing call did. A record from a lagging search index
	// or from a change log does not qualify.
	Record *Record
	// Deleted is set if the system reported that the record was deleted. A later
	// Read of the key may return ClassNotFound. If it returns a record, that record
	// was restored or created again.
	Deleted *Tombstone
}

// Tombstone is evidence that a record was deleted.
type Tombstone struct {
	At time.Time // on the system's clock; zero if unknown
	By Actor
}

// ReadResult is the outcome of reading one key.
type ReadResult struct {
	Record Record // valid if Err is nil
	Err    error
}
