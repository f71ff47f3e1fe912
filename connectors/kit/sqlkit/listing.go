package sqlkit

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// BatchSize is the most rows in one query, transaction or page.
	BatchSize = 500
	// CursorVersion is the format version of all cursors.
	CursorVersion = 1
	// LayoutTTL is how long a table's definition is used without reading it again.
	LayoutTTL = 5 * time.Second
)

// Records holds the rows that a query found.
type Records map[connectors.Key]*connectors.Record

// ByKey indexes a list of rows.
func ByKey(list []*connectors.Record) Records {
	found := make(Records, len(list))
	for _, r := range list {
		found[r.Key] = r
	}
	return found
}

// List returns the rows in any order.
func (r Records) List() []*connectors.Record {
	return slices.AppendSeq(make([]*connectors.Record, 0, len(r)), maps.Values(r))
}

// Keys returns the keys of a list of rows.
func Keys(list []*connectors.Record) []connectors.Key {
	keys := make([]connectors.Key, len(list))
	for i, r := range list {
		keys[i] = r.Key
	}
	return keys
}

// ScanPosition is the position of a listing in key order.
type ScanPosition struct {
	Table string         `json:"table"` // Layout.ListingID, or "" at the start
	After connectors.Key `json:"after,omitempty"`
}

// resume binds p to l. It fails if the table changed since p was returned.
func (p *ScanPosition) resume(l *Layout, sel connectors.Selection) error {
	_, ok := SplitKey(p.After, len(l.Key))
	if p.Table != "" && p.Table != l.ListingID(sel) || p.After != "" && !ok {
		return ErrTableChanged()
	}
	p.Table = l.ListingID(sel)
	return nil
}

// NoFields selects only the key and the revision.
func NoFields() connectors.Selection { return connectors.Selection{Fields: []string{}} }

// selection returns the fields that the page for q needs.
func selection(q connectors.Query) connectors.Selection {
	if q.KeysOnly {
		return NoFields()
	}
	return q.Select
}

func listed(r *connectors.Record, q connectors.Query) connectors.Item {
	if q.KeysOnly {
		return connectors.Item{Key: r.Key, Revision: r.Revision}
	}
	return connectors.Item{Key: r.Key, Revision: r.Revision, Record: r}
}

// Change is a change of a record in a database's log.
type Change struct {
	Key     connectors.Key
	At      time.Time // on the server's clock
	Deleted bool
	// NewKey is set with Deleted if an update has changed the row's key. The change of that key follows.
	NewKey connectors.Key
	// Child means that a row of a child table changed, and Key is that of its parent.
	Child bool
}

// ListChanges reads the rows of up to BatchSize changes, returns their items, and prunes the entries of the deleted ones. A row
// that is missing but was not deleted is out of scope, or its delete follows later in the log. amend, unless it is nil,
// may change the rows that were found. later returns the changes that follow in the log until now.
func (t *Table[L]) ListChanges(ctx context.Context, q connectors.Query, changes []Change, later LaterChanges, amend func(Records)) ([]connectors.Item, error) {
	keys, last := make([]connectors.Key, 0, len(changes)), make(map[connectors.Key]Change, len(changes))
	for _, c := range changes {
		if _, seen := last[c.Key]; !seen {
			keys = append(keys, c.Key)
		} else if c.Child {
			continue // a cascade may be logged after the delete of the parent
		}
		last[c.Key] = c
	}
	if len(keys) == 0 {
		return nil, nil
	}
	if key := changes[len(changes)-1].NewKey; key != "" && last[key].Key == "" { // the page ends between the two changes
		keys = append(keys, key)
	}
	found, err := t.readKeys(ctx, keys, selection(q))
	if err != nil {
		return nil, err
	}
	if amend != nil {
		amend(found)
	}
	successors, err := t.findSuccessors(ctx, q, changes, later, found)
	if err != nil {
		return nil, err
	}
	var deleted []connectors.Key
	items := make([]connectors.Item, 0, len(keys))
	for _, key := range keys {
		if r, c := found[key], last[key]; r != nil {
			r.Logged = c.At
			items = append(items, listed(r, q))
		} else if c.Deleted {
			tombstone := &connectors.Tombstone{At: c.At, Successor: successors[key]}
			items, deleted = append(items, connectors.Item{Key: key, Deleted: tombstone}), append(deleted, key)
		}
	}
	return items, t.prune(ctx, deleted)
}

// LaterChanges returns the changes that follow a page in a database's log, as far as they have arrived.
type LaterChanges func(context.Context) ([]Change, error)

// maxKeySearches limits how often a page looks again for the rows whose keys keep changing.
const maxKeySearches = 3

// findSuccessors returns the present row for each key that the changes have replaced by another. found has the rows of the changes'
// keys. A row that is missing under its new key may have got yet another one, which only the rest of the log shows.
func (t *Table[L]) findSuccessors(ctx context.Context, q connectors.Query, changes []Change, later LaterChanges, found Records) (Records, error) {
	successors := Records{}
	var lost []connectors.Key
	for old, key := range followKeys(changes) {
		if successors[old] = found[key]; key != "" && found[key] == nil && found[old] == nil {
			lost = append(lost, old)
		}
	}
	for i := 0; i < maxKeySearches && len(lost) > 0; i++ {
		rest, err := later(ctx)
		if err != nil || len(rest) == 0 {
			return successors, err
		}
		newKeys := followKeys(slices.Concat(changes, rest))
		if lost = slices.DeleteFunc(lost, func(old connectors.Key) bool { return newKeys[old] == "" }); len(lost) == 0 {
			break // they were deleted
		}
		rows, err := t.readKeys(ctx, lists.Map(lost, func(old connectors.Key) connectors.Key { return newKeys[old] }), selection(q))
		if err != nil {
			return nil, err
		}
		lost = slices.DeleteFunc(lost, func(old connectors.Key) bool {
			successors[old] = rows[newKeys[old]]
			return successors[old] != nil
		})
	}
	return successors, nil
}

// followKeys maps the key that a row had before the changes to the key that it has after them, or to "" if it was deleted. It has only
// the rows whose key was changed or deleted.
func followKeys(changes []Change) map[connectors.Key]connectors.Key {
	last, first := map[connectors.Key]connectors.Key{}, map[connectors.Key]connectors.Key{}
	for _, c := range changes {
		if !c.Deleted {
			continue
		}
		origin := first[c.Key]
		if _, hasLeft := last[c.Key]; origin == "" && !hasLeft { // otherwise the row was inserted after the first one had left
			origin = c.Key
		}
		if delete(first, c.Key); origin != "" {
			last[origin], first[c.NewKey] = c.NewKey, origin
		}
	}
	return last
}
