package systemio

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	// positionDelay is the time from a change to the position that covers it. Until then, a lost store can cause needless conflicts.
	positionDelay = time.Second
	// bulkPositionDelay is added during a bulk change, when a position lists thousands of rows and is outdated at once.
	bulkPositionDelay = 10 * time.Second
	// maxPositionDelay is the time between two attempts while the position cannot be stored, or lists held records.
	maxPositionDelay = time.Minute
)

// A PositionKeeper is a table whose database keeps the position from which a lost store is rebuilt.
type PositionKeeper interface {
	// LoadPosition returns the last position that was saved, or nil, and event.PositionLoaded.LastMark.
	LoadPosition(ctx context.Context) (position []byte, lastMark int64, err error)
	// SavePosition stores a position, unless that is nil. It is called only while the agent knows the outcome of every write
	// that has ended. If again is not 0, the table asks for another call after that time.
	SavePosition(ctx context.Context, position []byte) (again time.Duration, err error)
}

// A changeLog is a table with connectors.Capabilities.Log.
type changeLog interface {
	// Unchanged reports, for each row that was just read, whether it has not changed since a cursor of Changes. An item without
	// a revision is a missing row, for which false means that it may well have been deleted since.
	Unchanged(ctx context.Context, since connectors.Cursor, rows []connectors.Item) ([]bool, error)
	// Idle is like Changes for a table to which nothing has happened until age ago. It does no I/O, and returns nil if it cannot tell.
	Idle(cursor connectors.Cursor) (next connectors.Cursor, age time.Duration)
	// Behind reports whether the log had further entries when the last call of Changes ended. The server may be slow to send them,
	// so that the page announces no more.
	Behind() bool
}

// positions is the state of a poller's work on the position.
type positions struct {
	changed atomic.Bool                       // a row was listed or written since Run last looked
	since   atomic.Pointer[connectors.Cursor] // of the position, during a recovery; nil otherwise
	// Only Run uses these.
	dueAt time.Time // zero if the position is current
	delay time.Duration
}

// followRecovery loads the position if the core waits for it. Only the connector's errors are *connectors.Error.
func (l *Poller) followRecovery(ctx context.Context) error {
	keeper, ok := l.config.Connector.(PositionKeeper)
	if !ok || l.config.Shadows == nil {
		return nil
	}
	r, err := l.config.Shadows.Recovery()
	if err != nil || !r.Active {
		if l.positions.since.Swap(nil) != nil {
			l.positions.changed.Store(true)
		}
		return err
	}
	if !r.Loaded {
		position, lastMark, err := keeper.LoadPosition(ctx)
		if err != nil {
			return l.asConnectorError(err)
		}
		l.positions.since.Store(new(model.CursorOf(position))) // first, because the step starts reads
		l.config.Listed.clear()                                // its records lack Unchanged
		retry.Wake(l.checkNow)
		return l.config.Engine.StepAll(func(now int64) event.Event {
			return event.PositionLoaded{NowMillis: now, System: l.config.System, Position: position, LastMark: lastMark}
		})
	}
	l.positions.since.Store(&r.Since)
	return nil
}

// unchanged returns the result of changeLog.Unchanged during a recovery. Otherwise, or if the log cannot tell, it returns nil.
func (l *Poller) unchanged(ctx context.Context, rows []connectors.Item) []bool {
	log, ok := l.config.Connector.(changeLog)
	since := l.positions.since.Load()
	if !ok || since == nil || len(*since) == 0 || len(rows) == 0 {
		return nil
	}
	unchanged, err := log.Unchanged(ctx, *since, rows)
	if err != nil {
		l.config.Log.Debug("cannot tell which rows have changed since the position", "error", err)
	}
	return unchanged
}

// markUnchanged sets Record.Unchanged.
func (l *Poller) markUnchanged(ctx context.Context, items []connectors.Item) {
	if l.positions.since.Load() == nil {
		return
	}
	items = lists.Without(items, func(item connectors.Item) bool { return item.Record == nil || item.Revision == "" })
	for i, unchanged := range l.unchanged(ctx, items) {
		items[i].Record.Unchanged = unchanged
	}
}

// isLoggedAsDeleted reports whether the log explains, during a recovery, why all of some rows are missing.
func (l *Poller) isLoggedAsDeleted(ctx context.Context, keys []connectors.Key) bool {
	rows := make([]connectors.Item, len(keys))
	for i, key := range keys {
		rows[i].Key = key
	}
	unchanged := l.unchanged(ctx, rows)
	return unchanged != nil && !slices.Contains(unchanged, true)
}

// savePosition stores the table's position if that is due. more means that another page is waiting. It returns an error only if the store fails.
func (l *Poller) savePosition(ctx context.Context, more bool) error {
	keeper, ok := l.config.Connector.(PositionKeeper)
	if !ok || l.config.Shadows == nil {
		return nil
	}
	p, now := &l.positions, l.config.Now()
	if p.changed.Swap(false) {
		if p.delay = positionDelay; p.dueAt.IsZero() || p.dueAt.Sub(now) > positionDelay {
			p.dueAt = now.Add(positionDelay)
		}
	}
	if wait := p.dueAt.Sub(now); p.dueAt.IsZero() || wait > 0 && wait <= maxPositionDelay { // otherwise the clock was set back
		return nil
	}
	if more && now.Sub(p.dueAt).Abs() < bulkPositionDelay {
		return nil
	}
	position, err := l.config.Shadows.Position()
	if err != nil {
		return err
	}
	var again time.Duration
	if position.Resolved {
		if again, err = keeper.SavePosition(ctx, position.Encoded); err != nil {
			l.config.Log.Debug("cannot store the position; trying again", "error", err)
		}
	}
	switch p.delay = min(2*p.delay, maxPositionDelay); {
	case err != nil || !position.Settled:
		p.dueAt = now.Add(p.delay / 2)
	case again > 0:
		p.dueAt = now.Add(min(again, maxPositionDelay))
	default:
		p.dueAt = time.Time{}
	}
	return nil
}

// untilDue shortens a pause between polls, so that it ends when the position is due.
func (p *positions) untilDue(now time.Time, pause time.Duration) time.Duration {
	if p.dueAt.IsZero() {
		return pause
	}
	return min(pause, p.dueAt.Sub(now))
}

// isPending reports whether a position is yet to be stored, or a recovery is under way.
func (p *positions) isPending() bool {
	return p.changed.Load() || !p.dueAt.IsZero() || p.since.Load() != nil
}
