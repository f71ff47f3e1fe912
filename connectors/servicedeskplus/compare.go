package servicedeskplus

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"sync"

	"github.com/entente-sync/entente/connectors"
)

// changedRows is Changes for problems and changes, which cannot be searched by update
// time. Each pass lists all rows and reports those that differ from an earlier pass.
func (o *object) changedRows(ctx context.Context, q connectors.Query, pos position) (connectors.Page, error) {
	page, _, err := o.listItems(ctx, q, after(pos.LastID))
	if err != nil {
		return connectors.Page{}, err
	}
	tracker, versions, latest := o.rows.observe(page.rows)
	if pos.Tracker != tracker { // after a restart, every record may have changed
		if pos.LastID != "" {
			return o.changedRows(ctx, q, position{})
		}
		pos = position{Tracker: tracker}
	}
	var items []connectors.Item
	for i, row := range page.rows {
		if versions[i] > pos.Version {
			items = append(items, connectors.Item{Key: keyOf(row)})
		}
	}
	if pos.LastID = page.lastID(); pos.LastID == "" {
		pos.Version = latest
		o.rows.endPass()
	}
	return pos.page(items), nil
}

// rowTracker numbers the differences that it observes in rows. A cursor holds such a
// number, so a page that is requested again lists the same records again.
type rowTracker struct {
	mu     sync.Mutex
	id     string // random, to recognize the cursors of an earlier process
	latest int64
	// current has the rows of this pass, and previous those of the one before. A
	// record that was missing from a whole pass counts as changed when it returns.
	current, previous map[connectors.Key]trackedRow
}

type trackedRow struct {
	digest  [sha256.Size]byte
	version int64
}

// observe returns the tracker's id, the version at which each row last changed, and
// the latest version of any row.
func (t *rowTracker) observe(rows []document) (id string, versions []int64, latest int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.id == "" {
		t.id, t.current = rand.Text(), map[connectors.Key]trackedRow{}
	}
	for _, row := range rows {
		encoded, _ := json.Marshal(row) // it was decoded from JSON
		key, digest := keyOf(row), sha256.Sum256(encoded)
		known, ok := t.current[key]
		if !ok {
			known = t.previous[key]
		}
		if known.digest != digest {
			t.latest++
			known = trackedRow{digest, t.latest}
		}
		t.current[key], versions = known, append(versions, known.version)
	}
	return t.id, versions, t.latest
}

func (t *rowTracker) endPass() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.previous, t.current = t.current, map[connectors.Key]trackedRow{}
}
