package systemio

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	// reloadWait is how long rows must stay absent, with none coming back, to count as deleted. A table that is
	// emptied and loaded again within that time loses nothing.
	reloadWait = 5 * time.Second
	// A check for absent rows is repeated once the records that were seen before it have been linked, if there were any, and then hourly.
	recheckDelay, checkInterval = maxListedAge + reloadWait, time.Hour
	// checkPauseFactor keeps the checks of a large table from taking more than a fifth of the time.
	checkPauseFactor = 4
	// A page with this many deleted or other items may belong to an accident.
	minBulkDeletes, minBulkChanges = 10, 100
	// minGuardPause is the least time between two samples for a guard. It grows if the guard lasts, as in a paused sync.
	minGuardPause = time.Second
)

// A rewrittenError is the cause of an expired cursor if a statement such as TRUNCATE may have replaced the rows.
type rewrittenError interface {
	error
	TableRewritten()
}

// Shadows reads the linked records of a table.
type Shadows interface {
	// ActiveKeys returns up to limit keys of synced records that follow after, in the store's order. "" precedes
	// all keys.
	ActiveKeys(after connectors.Key, limit int) ([]connectors.Key, error)
	// WithoutPendingDelete returns those of keys whose deletion the core is not working on.
	WithoutPendingDelete(keys []connectors.Key) ([]connectors.Key, error)
	// SampleKeys returns the keys for a model.Sample.
	SampleKeys() ([]connectors.Key, error)
	// Compare is core.CompareSample.
	Compare(keys []connectors.Key, results []connectors.ReadResult) (model.Sample, error)
	// CountActive returns the number of synced records.
	CountActive() (int, error)
	// GuardsDeletes and GuardsEdits are the methods of model.Config, and IsGuardReading is waits.IsGuardReading.
	GuardsDeletes() bool
	GuardsEdits() bool
	IsGuardReading() (bool, error)
	// IsCheckingRestore reports whether the core waits for event.RestoreChecked.
	IsCheckingRestore() (bool, error)
	// Recovery and Position return the results of links.RecoveryOf and links.CurrentPosition.
	Recovery() (model.Recovery, error)
	Position() (model.Position, error)
}

// sample reads a random sample of the table. Only the connector's errors are *connectors.Error.
func (l *Poller) sample(ctx context.Context) (model.Sample, error) {
	keys, err := l.config.Shadows.SampleKeys()
	if err != nil {
		return model.Sample{}, err
	}
	if len(keys) == 0 {
		return model.Sample{}, nil
	}
	l.config.Gate.Wait(ctx)
	results := ReadAll(ctx, l.config.Connector, keys, l.config.Select())
	for _, r := range results {
		if class := connectors.ClassOf(r.Err); class != "" && class != connectors.ClassNotFound && class != connectors.ClassInvalid {
			return model.Sample{}, l.asConnectorError(r.Err)
		}
	}
	return l.config.Shadows.Compare(keys, results)
}

// sampleAndCount is sample, and also counts the absent rows if they may be a mass loss. It first gives such a table the time to
// be loaded again.
func sampleAndCount(ctx context.Context, l *Poller) (model.Sample, error) {
	s, err := l.sample(ctx)
	checker, canCount := l.config.Connector.(connectors.AbsenceChecker)
	if err != nil || !canCount || !s.MayShowMassLoss() || !l.config.Shadows.GuardsDeletes() {
		return s, err
	}
	absent, err := l.findAbsent(ctx, checker)
	if err != nil {
		return s, err
	}
	absent, err = l.awaitReload(ctx, checker, absent)
	s.Absent = len(absent)
	return s, err
}

// awaitReload waits until no more of the absent keys come back, and returns the rest. It returns none if ctx ends.
func (l *Poller) awaitReload(ctx context.Context, checker connectors.AbsenceChecker, keys []connectors.Key) (_ []connectors.Key, err error) {
	for before := 0; len(keys) != before && len(keys) > 0; {
		if before = len(keys); !retry.Sleep(ctx, reloadWait) {
			return nil, nil
		}
		if keys, err = l.absent(ctx, checker, keys); err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// reportSample passes the core a sample, if that may engage a guard.
func (l *Poller) reportSample(s model.Sample) error {
	if s.Absent+s.Changed == 0 {
		return nil
	}
	defer retry.Wake(l.guardNow)
	return stepSample(l, s)
}

func stepSample(l *Poller, s model.Sample) error {
	return l.config.Engine.StepAll(func(now int64) event.Event { return event.Sampled{NowMillis: now, System: l.config.System, Sample: s} })
}

// WatchGuards samples and polls the table of l for as long as one of its guards is reading a statement, so that the core can
// tell when that has ended. It returns when ctx ends, or at once if the connector is no table. It returns an error only
// if the store fails.
func WatchGuards(ctx context.Context, l *Poller) error {
	if l.config.Shadows == nil {
		return nil
	}
	for began := l.config.Now(); ctx.Err() == nil; {
		reading, err := l.config.Shadows.IsGuardReading()
		if err != nil {
			return err
		}
		if !reading {
			select {
			case <-ctx.Done():
			case <-l.guardNow:
			case <-time.After(l.config.Poll): // the count of deletes engages a guard without a sample
			}
			began = l.config.Now()
			continue
		}
		l.config.AwaitRun(ctx)
		err = resample(ctx, l)
		if _, failed := errors.AsType[*connectors.Error](err); failed {
			l.config.Log.Debug("sampling the table failed; trying again", "error", err)
		} else if err != nil && ctx.Err() == nil {
			return err
		}
		retry.Sleep(ctx, min(max(minGuardPause, l.config.Now().Sub(began)/idleFraction), l.config.IdlePoll))
	}
	return nil
}

// resample passes the core a sample for its guards, and starts the poll that must follow.
func resample(ctx context.Context, l *Poller) error {
	l.reporting.Lock()
	defer l.reporting.Unlock()
	s, err := l.sample(ctx)
	if err != nil {
		return err
	}
	defer l.PollNow()
	return stepSample(l, s)
}

// bulk is a set of kinds of changes.
type bulk struct{ deletes, changes bool }

// screenPage passes the core a sample of the table before the first large page of a run of pages, so that a brake
// can engage before any of those changes is sent.
func (l *Poller) screenPage(ctx context.Context, p *progress, page *connectors.Page) error {
	if l.config.Shadows == nil {
		return nil
	}
	deleted, changed := 0, 0
	for _, item := range page.Items {
		switch {
		case item.Deleted == nil:
			changed++
		case item.Deleted.Successor == nil:
			deleted++
		default: // the row has only got another key, under which it is listed too
			changed--
		}
	}
	many := deleted >= minBulkDeletes && l.config.Shadows.GuardsDeletes()
	seen := bulk{deletes: p.sampled.deletes || many, changes: p.sampled.changes || changed >= minBulkChanges && l.config.Shadows.GuardsEdits()}
	if seen != p.sampled {
		s, err := sampleAndCount(ctx, l)
		if err != nil {
			return err
		}
		if err := l.reportSample(s); err != nil {
			return err
		}
	}
	if p.sampled = seen; !page.More {
		p.sampled = bulk{}
	}
	return nil
}

// keySpaces caches the result of keepsKeys by key space.
type keySpaces struct {
	mu   sync.Mutex
	kept map[string]keptKeys
}

// keptKeys is the judgment of a key space. If the table was emptied, a later reload may change it, so it ends at until.
type keptKeys struct {
	kept  bool
	until time.Time
}

// keepsKeys returns connectors.Record.KeysKept. It samples the table before the core gets the first record of a
// key space.
func (l *Poller) keepsKeys(ctx context.Context, space string) bool {
	if l.config.Shadows == nil || space == "" {
		return false
	}
	const maxCached = 4096
	k := &l.keySpaces
	k.mu.Lock()
	defer k.mu.Unlock()
	cached, known := k.kept[space]
	if known && (cached.until.IsZero() || l.config.Now().Before(cached.until)) {
		return cached.kept
	}
	s, err := l.sample(ctx)
	if !known && err != nil && retry.Sleep(ctx, reloadWait) {
		s, err = l.sample(ctx)
	}
	if err != nil {
		return false // the record is held if it has changed, until it is read again
	}
	next := keptKeys{kept: s.KeepsKeys(space)}
	if !next.kept && s.LacksMostRows() {
		next.until = l.config.Now().Add(reloadWait)
	}
	if k.kept == nil || len(k.kept) == maxCached {
		k.kept = map[string]keptKeys{}
	}
	k.kept[space] = next
	return next.kept
}

// WatchDeletes finds the deleted rows that polls do not list, until ctx ends. It returns at once unless the connector
// is a table and a connectors.AbsenceChecker. It returns an error only if the store fails.
func (l *Poller) WatchDeletes(ctx context.Context) error {
	checker, ok := l.config.Connector.(connectors.AbsenceChecker)
	if !ok || l.config.Shadows == nil {
		return nil
	}
	for wait := checkInterval; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-l.checkNow:
			if wait = checkInterval; l.config.Listed.sawRows.Load() || l.rewritten.Load() || l.restored.Load() {
				wait = recheckDelay
			}
		case <-time.After(wait):
			wait = checkInterval
		}
		l.config.AwaitRun(ctx)
		if l.ListFailure() != nil { // the next poll may show that the database was restored
			retry.Wake(l.checkNow)
			retry.Sleep(ctx, l.config.Poll)
			continue
		}
		began, restored, rewritten := l.config.Now(), l.restored.Swap(false), l.rewritten.Swap(false)
		absent, err := l.findAbsent(ctx, checker)
		pause := checkPauseFactor * l.config.Now().Sub(began)
		if err == nil && len(absent) > 0 {
			err = l.reportAbsent(ctx, checker, absent, restored)
		}
		if err == nil {
			err = l.endRestoreCheck(ctx, began.UnixMilli())
		}
		if _, failed := errors.AsType[*connectors.Error](err); failed {
			l.config.Log.Debug("looking for deleted rows failed; trying again", "error", err)
			pause = l.config.Poll
			l.restored.CompareAndSwap(false, restored)
			l.rewritten.CompareAndSwap(false, rewritten)
			retry.Wake(l.checkNow)
		} else if err != nil && ctx.Err() == nil {
			return err
		}
		retry.Sleep(ctx, pause)
	}
}

// findAbsent returns the synced keys that have no row, unless the core knows that.
func (l *Poller) findAbsent(ctx context.Context, checker connectors.AbsenceChecker) (all []connectors.Key, err error) {
	for after := connectors.Key(""); ; {
		keys, err := l.config.Shadows.ActiveKeys(after, max(l.config.ReadBatch, 1))
		if err != nil {
			return nil, err
		}
		if len(keys) == 0 {
			return all, nil
		}
		after = keys[len(keys)-1]
		if keys, err = l.absent(ctx, checker, keys); err != nil {
			return nil, err
		}
		if keys, err = l.config.Shadows.WithoutPendingDelete(keys); err != nil {
			return nil, err
		}
		all = append(all, keys...)
	}
}

func (l *Poller) absent(ctx context.Context, checker connectors.AbsenceChecker, keys []connectors.Key) (all []connectors.Key, err error) {
	for chunk := range slices.Chunk(keys, max(l.config.ReadBatch, 1)) {
		l.config.Gate.Wait(ctx)
		absent, err := checker.Absent(connectors.WithPriority(ctx, connectors.PriorityBackfill), chunk)
		if err != nil {
			return nil, l.asConnectorError(err)
		}
		all = append(all, absent...)
	}
	return all, nil
}

// reportAbsent waits until no more of the keys come back, and passes the core the rest.
func (l *Poller) reportAbsent(ctx context.Context, checker connectors.AbsenceChecker, keys []connectors.Key, restored bool) error {
	keys, err := l.awaitReload(ctx, checker, keys)
	if err != nil || ctx.Err() != nil {
		return err
	}
	if _, err := l.detectRestore(ctx, 0, nil); err != nil { // the core reads each key, so a stale key does no harm
		return err
	}
	l.reporting.Lock()
	defer l.reporting.Unlock()
	defer retry.Wake(l.guardNow) // the core may also doubt a few of the keys
	if len(keys) > 0 && l.config.Shadows.GuardsDeletes() {
		s, err := l.sample(ctx)
		if err != nil {
			return err
		}
		if s.MayShowMassLoss() { // otherwise a restore or another side's deletes may explain the keys
			// A statement may have deleted far more rows during the wait.
			absent, err := l.findAbsent(ctx, checker)
			if err != nil {
				return err
			}
			s.Absent = len(absent)
		}
		if err := l.reportSample(s); err != nil {
			return err
		}
	}
	for chunk := range slices.Chunk(keys, maxItemsPerStep) {
		logged := l.isLoggedAsDeleted(ctx, chunk)
		err := l.config.Engine.StepAll(func(now int64) event.Event {
			return event.Vanished{NowMillis: now, System: l.config.System, Keys: chunk, Logged: logged, Restored: restored || l.restored.Load()}
		})
		if err != nil {
			return err
		}
	}
	l.markSynced(ctx, len(keys) > 0, false)
	return nil
}
