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

// A RestoreDetector is a table that notices when its database goes back in time, as when a dump is restored.
type RestoreDetector interface {
	// IsRestored reports whether the table may lack changes that were written or marked as synced. It does so
	// until AcceptRestore is called.
	IsRestored(ctx context.Context) (bool, error)
	AcceptRestore() error
	// MarkSynced is called after each poll. changed means that the core has received changes that may be newer than the last mark.
	MarkSynced(ctx context.Context, changed bool)
}

// detectRestore passes the core event.Restored if the table was restored. It must be called after reading the table,
// and before the core gets the result. Only the connector's errors are *connectors.Error.
func (l *Poller) detectRestore(ctx context.Context) error {
	detector, ok := l.config.Connector.(RestoreDetector)
	if !ok {
		return nil
	}
	if restored, err := detector.IsRestored(ctx); err != nil {
		return l.asConnectorError(err)
	} else if !restored {
		return nil
	}
	l.config.Log.Info("the database may have been restored; comparing all rows with what was synced")
	l.relist.Store(true)
	err := l.config.Engine.StepAll(func(now int64) event.Event { return event.Restored{NowMillis: now, System: l.config.System} })
	if err != nil {
		return err
	}
	l.PollNow()
	retry.Wake(l.checkNow)
	return l.asConnectorError(detector.AcceptRestore())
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

func (l *Poller) markSynced(ctx context.Context, changed bool) {
	l.positions.changed.CompareAndSwap(false, changed)
	if detector, ok := l.config.Connector.(RestoreDetector); ok {
		detector.MarkSynced(ctx, changed)
	}
}

// resumeRestoreCheck makes Run list all rows if the agent stopped during the check that follows a restore.
func (l *Poller) resumeRestoreCheck() error {
	if l.config.Shadows == nil {
		return nil
	}
	checking, err := l.config.Shadows.IsCheckingRestore()
	if checking {
		l.relist.Store(true)
	}
	return err
}

// endRestoreCheck reports a search for absent rows that began at the given time, if the core waits for one. It
// repeats the search until the core has compared all rows.
func (l *Poller) endRestoreCheck(ctx context.Context, beganMillis int64) error {
	if checking, err := l.config.Shadows.IsCheckingRestore(); err != nil || !checking && l.positions.since.Load() == nil {
		return err
	}
	if retry.Sleep(ctx, restoreCheckPause); l.relist.Load() || l.relisting.Load() {
		retry.Wake(l.checkNow)
		return nil
	}
	l.PollNow()
	retry.Wake(l.checkNow)
	return l.config.Engine.StepAll(func(now int64) event.Event {
		return event.RestoreChecked{NowMillis: now, System: l.config.System, BeganMillis: beganMillis}
	})
}
