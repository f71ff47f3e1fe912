package connectors

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/crdt/value"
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
	// Summarize, unless it is nil, asks for Item.Summary with these fields. It may be empty.
	Summarize []string

	// Since and Until are times on the system's clock. They apply only to Changes, in an object with
	// Capabilities.TimeRanges.
	//
	// With an empty cursor, Since lets the listing leave out the records that were last changed earlier.
	// It is at least a few minutes in the past.
	Since time.Time
	// Until marks a listing of the past, all of whose pages have the same Since and Until. It has the records
	// whose Record.Updated is in that range, and ends at the first page without More. It may run while another
	// caller follows the changes.
	Until time.Time
}

// ListsPast reports whether the query belongs to a listing of the past; see Query.Until.
func (q Query) ListsPast() bool { return !q.Until.IsZero() }

// InRange reports whether a record that was last changed at updated is in the range of a listing of the past. It
// is true for any other listing.
func (q Query) InRange(updated time.Time) bool {
	return !q.ListsPast() || !updated.Before(q.Since) && updated.Before(q.Until)
}

// Summarizes reports whether Item.Summary should have a field. Rich text is left out, because it is large, and
// listings often show it in another form than a Read.
func (q Query) Summarizes(f FieldSchema) bool {
	return f.Kind != FieldRichText && slices.Contains(q.Summarize, f.Name)
}

// Selection names the parts of a record that the caller needs, so that a
// connector can skip the calls for the rest. A connector may return more. The
// zero Selection selects everything.
type Selection struct {
	// Fields lists the needed fields. Nil means all, except those that cost further calls, such as SLA values.
	Fields []string
	// Paths lists the needed paths through references; see [Schema.Path]. Fields may name them too, but a nil
	// Fields does not include them. A connector ignores those that it does not have.
	Paths []string
	// Collections lists the needed child collections. Nil means all, and an empty
	// slice means none.
	Collections []Collection
	// OptionalComments means that the caller can do without the selected comments. It repeats a read
	// that was denied without them, so a connector may ignore this.
	OptionalComments bool
	// Abbreviate lists the fields whose values the caller needs only as value.Value.Abbreviated returns them.
	// That keeps a page of large values out of memory.
	Abbreviate []string
	// Exact lists the fields whose values a table must not round or cut. Such a write is ClassInvalid.
	Exact []string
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
	// UnlistedDeletes means that records may have been deleted that Changes will not list. The Object must be
	// an [AbsenceChecker].
	UnlistedDeletes bool
}

// PageSize returns the number of items to ask a system for that returns at most so many in a page.
func (q Query) PageSize(most int) int {
	if q.Limit <= 0 {
		return most
	}
	return min(q.Limit, most)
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
	// Summary lets the caller decide not to read a record. It may be nil even if Query.Summarize is set.
	Summary *Summary
	// Deleted is set if the system reported that the record was deleted. A later
	// Read of the key may return ClassNotFound. If it returns a record, that record
	// was restored or created again.
	Deleted *Tombstone
}

// Summary is what a listing shows of a record. Unlike Item.Record it may be outdated, provided that
// Changes lists the record again.
type Summary struct {
	// Fields has those of Query.Summarize that need no call per record, with the values that a Read
	// returns. A missing field is unknown.
	Fields map[string]value.Value
	// Updated is Record.Updated.
	Updated time.Time
	// Foreign means that no Write created the record: it has another creator, or lacks a correlation key. It is false for a
	// record with a pair key, if the listing can show that key.
	Foreign bool
}

// Tombstone is evidence that a record was deleted.
type Tombstone struct {
	At time.Time // on the system's clock; zero if unknown
	By Actor
	// Successor is the row under its new key, if it was not deleted but an update has changed its key. It is listed too.
	Successor *Record
	// Doubtful means that the row is only missing from a file, which may be cut off. The agent asks before it sends the
	// deletion. Listing the key again without Doubtful settles that. It requires Capabilities.File.
	Doubtful bool
}

// ReadResult is the outcome of reading one key.
type ReadResult struct {
	Record Record // valid if Err is nil
	Err    error
}
