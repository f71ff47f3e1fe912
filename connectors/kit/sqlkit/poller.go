package sqlkit

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"sync"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
)

// maxQuietPages limits how many pages without a change one call of Table.Changes reads.
const maxQuietPages = 20

// poller finds changes by reading the whole table in passes and comparing each row's revision with the
// one it remembers. That needs no timestamp column and cannot miss a late commit. It leaves deletes
// to the object's connectors.AbsenceChecker.
//
// The revisions are kept in memory, so the first pass after a restart lists every row. The zero poller
// is ready to use, and it is safe for concurrent use.
type poller struct {
	mu     sync.Mutex
	run    string // random; identifies rows, to which the passes of a cursor refer
	latest int    // the highest pass in any cursor of this run
	rows   map[connectors.Key]polledRow
}

type polledRow struct {
	revision string
	// changed and seen are the passes in which the revision was first and last read.
	changed, seen int
}

// pollPosition is the cursor of a poller.
type pollPosition struct {
	ScanPosition
	Run  string `json:"run"`
	Pass int    `json:"pass"`
}

// Changes implements connectors.Source by comparing the revisions of all rows.
func (t *Table[L]) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	const op = "poll"
	p := &t.poller
	at, err := cursor.Decode[pollPosition](t.Env.Name, CursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, t.Fail(op, err)
	}
	at = p.resume(at)
	var page connectors.Page
	for range maxQuietPages {
		if page, err = t.ScanFrom(ctx, q, &at.ScanPosition); err != nil {
			return connectors.Page{}, t.Fail(op, err)
		}
		page.Items = p.changed(page.Items, at.Pass)
		if !page.More || len(page.Items) > 0 {
			break
		}
	}
	if !page.More {
		p.endPass(at.Pass)
		at.After, at.Pass, page.UnlistedDeletes = "", at.Pass+1, true
	}
	page.Next = cursor.Encode(CursorVersion, at)
	return page, t.Fail(op, t.exec.SaveKey(ctx))
}

// resume starts a new run unless at belongs to the current one.
func (p *poller) resume(at pollPosition) pollPosition {
	p.mu.Lock()
	defer p.mu.Unlock()
	if at.Run != "" && at.Run == p.run {
		return at
	}
	p.run, p.latest, p.rows = rand.Text(), 0, map[connectors.Key]polledRow{}
	return pollPosition{ScanPosition: ScanPosition{Table: at.Table}, Run: p.run}
}

// changed returns the items that a pass must list. It returns them again if the caller repeats a cursor.
func (p *poller) changed(items []connectors.Item, pass int) []connectors.Item {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(items, func(item connectors.Item) bool {
		r := p.rows[item.Key]
		if r.revision != item.Revision {
			r.revision, r.changed = item.Revision, p.latest
		}
		r.seen = p.latest
		p.rows[item.Key] = r
		return r.changed < pass
	})
}

// endPass forgets the rows that the pass did not read.
func (p *poller) endPass(pass int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.rows, func(_ connectors.Key, r polledRow) bool { return r.seen < pass })
	p.latest = max(p.latest, pass+1)
}

// Observe must be called with every revision that the agent gets by other means than Changes, and with
// "" for a missing row. A row that returns to its remembered state before the next pass is then listed.
func (p *poller) Observe(key connectors.Key, revision string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.rows[key].revision != revision {
		delete(p.rows, key)
	}
}

// ObserveRead calls Observe with the outcome of reading keys.
func (p *poller) ObserveRead(keys []connectors.Key, found Records) {
	for _, key := range keys {
		if r := found[key]; r != nil {
			p.Observe(key, r.Revision)
		} else {
			p.Observe(key, "")
		}
	}
}
