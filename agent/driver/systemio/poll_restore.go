package systemio

import (
	"context"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// restoreCheckPause is the time between two attempts to end the check that follows a restore.
const restoreCheckPause = 500 * time.Millisecond

// A RestoreDetector is a table that notices when its database goes back in time; see [connectors.Rollback].
type RestoreDetector interface {
	// FindRollback returns nil unless the table may lack changes that were written or marked as synced. It returns a result until
	// AcceptRollback is called. suspected means that the server was replaced, so that changes may be lost which have no mark yet.
	FindRollback(ctx context.Context, suspected bool) (*connectors.Rollback, error)
	AcceptRollback(ctx context.Context, r *connectors.Rollback) error
	// MarkSynced is called after each poll. changed means that the core has received changes that may be newer than the last mark.
	MarkSynced(ctx context.Context, changed bool)
	// NextMark returns connectors.Record.Mark for the rows that were just read.
	NextMark() int64
}

// detectRestore passes the core event.Restored if the table has gone back in time, and sets the mark of the given rows. It must be
// called after reading the table, and before the core gets the result. seen is Poller.rollbacks from before the read.
//
// isStale means that the table has gone back during the read or just after it. The rows may then have a state that the table has lost,
// and must be read again. Only the connector's errors are *connectors.Error.
func (l *Poller) detectRestore(ctx context.Context, seen int64, rows []connectors.Item) (isStale bool, err error) {
	detector, ok := l.config.Connector.(RestoreDetector)
	if !ok {
		return false, nil
	}
	suspected := l.replaced.Load()
	l.rollbackMu.RLock()
	found, err := detector.FindRollback(ctx, suspected)
	mark, isStale := detector.NextMark(), l.rollbacks.Load() != seen
	l.rollbackMu.RUnlock()
	switch {
	case err != nil:
		return false, l.asConnectorError(err)
	case found != nil:
		return true, l.reportRollback(ctx, detector)
	case suspected: // the table has no mark
		l.replaced.Store(false)
	}
	for _, row := range rows {
		if row.Record != nil {
			row.Record.Mark = mark
		}
	}
	return isStale, nil
}

// reportRollback passes the core event.Restored, unless another call has done that meanwhile.
func (l *Poller) reportRollback(ctx context.Context, detector RestoreDetector) error {
	l.rollbackMu.Lock()
	defer l.rollbackMu.Unlock()
	found, err := detector.FindRollback(ctx, l.replaced.Load())
	if err != nil || found == nil {
		return l.asConnectorError(err)
	}
	defer l.rollbacks.Add(1)
	l.config.Log.Info("the database may have gone back in time; comparing all rows with what was synced", "failover", found.Failover, "replaced", found.Replaced)
	l.relist.Store(true)
	l.config.Listed.clear()
	err = l.config.Engine.StepAll(func(now int64) event.Event {
		return event.Restored{NowMillis: now, System: l.config.System, Rollback: *found}
	})
	if err != nil {
		return err
	}
	l.replaced.Store(false)
	l.PollNow()
	retry.Wake(l.checkNow)
	return l.asConnectorError(detector.AcceptRollback(ctx, found))
}

// notePage remembers a page, and reports whether it has changes that the last mark may not cover. Rows with one revision and
// time are from one transaction, so the mark after the first page of a bulk change covers the others.
func (p *progress) notePage(page *connectors.Page) (needsMark bool) {
	marked := p.marked
	p.marked = nil
	if page.More && len(page.Items) > 0 {
		p.marked = page.Items[len(page.Items)-1].Record
	}
	return slices.ContainsFunc(page.Items, func(item connectors.Item) bool {
		r := item.Record
		return marked == nil || r == nil || item.Deleted != nil || r.Revision != marked.Revision || !r.Updated.Equal(marked.Updated)
	})
}

// markSynced raises the table's mark if changed is set. At the end of a listing, it also covers the rows that the core has got since
// the last mark.
func (l *Poller) markSynced(ctx context.Context, changed, more bool) {
	l.positions.changed.CompareAndSwap(false, changed)
	if changed || !more {
		changed = l.unmarked.Swap(false) || changed
	}
	if detector, ok := l.config.Connector.(RestoreDetector); ok {
		detector.MarkSynced(ctx, changed)
	}
}

// endRestoreCheck reports a search for absent rows that began at the given time, if the core waits for one. It
// repeats the search until the core has compared all rows.
func (l *Poller) endRestoreCheck(ctx context.Context, beganMillis int64) error {
	if checking, err := l.config.Shadows.IsCheckingRestore(); err != nil || !checking && l.positions.since.Load() == nil {
		return err
	}
	retry.Sleep(ctx, restoreCheckPause)
	l.PollNow()
	retry.Wake(l.checkNow)
	if l.relist.Load() || l.relisting.Load() {
		return nil
	}
	return l.config.Engine.StepAll(func(now int64) event.Event {
		return event.RestoreChecked{NowMillis: now, System: l.config.System, BeganMillis: beganMillis}
	})
}
