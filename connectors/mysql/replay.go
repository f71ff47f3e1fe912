package mysql

import (
	"bytes"
	"context"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// replay collects the keys that the binary log names after a cursor.
type replay struct {
	mu      sync.Mutex
	since   connectors.Cursor
	reader  *binlogTable // has a subscription of its own; nil before the first call
	at      position
	changed map[connectors.Key]bool // nil after a cascade, which may have changed any row
}

// Unchanged reports, for each row, whether the binary log lacks its key after a cursor.
func (t *binlogTable) Unchanged(ctx context.Context, since connectors.Cursor, rows []connectors.Item) ([]bool, error) {
	r := &t.replay
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reader == nil || !bytes.Equal(r.since, since) {
		at, err := cursor.Decode[binlogCursor](t.Env.Name, sqlkit.CursorVersion, since)
		if err != nil {
			return nil, err
		}
		r.reset()
		r.since, r.at, r.reader = since, at.position, &binlogTable{Table: t.Table, conn: t.conn}
		if !at.Scanning && at.Searching|at.Pending == 0 {
			r.changed = map[connectors.Key]bool{}
		}
	}
	if err := r.catchUp(ctx); err != nil {
		return nil, t.Fail("replay the log of", err)
	}
	unchanged := make([]bool, len(rows))
	for i, row := range rows {
		unchanged[i] = r.changed != nil && !r.changed[row.Key]
	}
	return unchanged, nil
}

// catchUp reads the log to its present end.
func (r *replay) catchUp(ctx context.Context) error {
	l, err := r.reader.Layout(ctx, nil)
	if err != nil {
		return err
	}
	end, err := r.reader.conn.logEnd(ctx, l)
	for err == nil && r.changed != nil && r.at.Before(end) {
		logged, next, _, err := r.reader.readLog(ctx, l, r.at, sqlkit.BatchSize)
		if err != nil {
			return err
		}
		if !r.at.Before(next) {
			return context.DeadlineExceeded
		}
		if err := r.add(ctx, logged); err != nil {
			return err
		}
		r.at = next
	}
	return err
}

func (r *replay) add(ctx context.Context, logged []loggedChange) error {
	var changes []change
	for i := range logged {
		if changes = append(changes, logged[i].Change); changes[i].cascade != 0 {
			r.changed = nil
		}
	}
	if r.changed == nil || len(changes) == 0 {
		return nil
	}
	list, err := r.reader.resolve(ctx, changes)
	for _, c := range list {
		r.changed[c.Key] = true
	}
	return err
}

// reset ends the replay. The caller holds r.mu.
func (r *replay) reset() {
	if r.reader != nil {
		r.reader.subscription.Close()
	}
	r.reader, r.changed = nil, nil
}

// SavePosition is like that of sqlkit.Table. It ends the replay, because the agent has recovered.
func (t *binlogTable) SavePosition(ctx context.Context, position []byte) (time.Duration, error) {
	t.replay.mu.Lock()
	t.replay.reset()
	t.replay.mu.Unlock()
	return t.Table.SavePosition(ctx, position)
}
