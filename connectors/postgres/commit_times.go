package postgres

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// maxCommitTimes is the size of one generation of commitTimes. It covers the changes that a subscription can buffer.
const maxCommitTimes = 20 * sqlkit.BatchSize

// commitTimes has the times of a table's recent transactions, from the stream. Without track_commit_timestamp, a query cannot
// return them, and an edit that is read before it is listed would count as made at that read.
type commitTimes struct {
	mu            sync.Mutex
	recent, older map[uint32]time.Time
}

// add keeps the first time of a transaction, unless at is zero.
func (c *commitTimes) add(xid uint32, at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, known := c.recent[xid]; known && !at.IsZero() {
		return
	}
	if c.recent == nil || len(c.recent) == maxCommitTimes {
		c.older, c.recent = c.recent, map[uint32]time.Time{}
	}
	c.recent[xid] = at
}

// get returns the zero time for an unknown transaction.
func (c *commitTimes) get(xid uint32) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if at, known := c.recent[xid]; known {
		return at
	}
	return c.older[xid]
}

// Read implements connectors.Source.
func (t *logicalTable) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	results := t.table.Read(ctx, keys, sel)
	for i := range results {
		if r := &results[i].Record; r.Updated.IsZero() && len(t.children) == 0 {
			r.Updated = t.times.get(xidOf(r.Revision))
		}
	}
	return results
}

// xidOf returns the transaction in the revision of a row without child tables.
func xidOf(revision string) uint32 {
	xmin, _, _ := strings.Cut(revision, ".")
	return uint32(parseUint([]byte(xmin))) //nolint:gosec // an xid has 32 bits
}
