package jobs

import (
	"bytes"
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/internal/core/pipeline"
	"github.com/entente-sync/entente/agent/internal/core/queue"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// sweepPaceMillis is the least time between two calls of a sweep.
const sweepPaceMillis = 1000

// maxSweepSkips limits how many linked records one step passes over because the scan listed them.
const maxSweepSkips = 256

// saveSweep stores the state of a sweep and requests a wakeup at its due time.
func saveSweep(t *txn.Txn, system string, state *agentv1.Sweep) error {
	t.AddEffect(effect.Wake{AtMillis: state.DueMillis})
	return table.Sweeps.At(system).Put(t.Tx, state)
}

// AdvanceSweep processes the next batch or page of a system's sweep, if it is due.
func AdvanceSweep(t *txn.Txn, system string) error {
	intervalMillis := t.Config.SweepInterval(system).Milliseconds()
	state, ok, err := table.Sweeps.At(system).Get(t.Tx)
	switch {
	case err != nil:
		return err
	case !ok || state.DueMillis > t.Now+intervalMillis: // the clock stepped back, or the interval was shortened
		state.DueMillis = t.Now + intervalMillis
		return saveSweep(t, system, state)
	case state.Scanning || state.CheckingLinked:
		t.AddEffect(effect.Wake{AtMillis: max(state.DueMillis, t.Now+sweepPaceMillis)})
	}
	if state.DueMillis > t.Now {
		return nil
	}
	mayWait := t.Now-state.DueMillis < intervalMillis // limit the wait, because one record may fail forever
	if waits, err := readOutstanding(t, system, connectors.Key(state.After)); err != nil || waits && mayWait {
		return err
	}
	if !state.Scanning && !state.CheckingLinked {
		state.Scanning, state.ScanMillis = true, t.Now
	}
	// A scan that keeps failing must not prevent the second phase.
	if state.Scanning && (state.LastPage || t.Now-state.ScanMillis >= intervalMillis) && len(state.Pending) == 0 {
		state = &agentv1.Sweep{CheckingLinked: true, Again: state.Again, LinkedOnly: state.LinkedOnly}
	}
	switch {
	case state.CheckingLinked:
		err = sweepLinked(t, system, state, intervalMillis)
	case len(state.Pending) > 0:
		err = sweepPending(t, system, state)
	default: // a page that fails, or is lost with the process, is requested again
		state.After, state.DueMillis = "", t.Now+t.Config.MaxRetryDelay().Milliseconds()
		t.AddEffect(effect.List{System: system, Cursor: state.Cursor})
	}
	if err != nil {
		return err
	}
	return saveSweep(t, system, state)
}

// ResumeSweep makes a sweep request its page again at once, because a restart drops the call in progress.
func ResumeSweep(t *txn.Txn, system string) error {
	state, _, err := table.Sweeps.At(system).Get(t.Tx)
	if err != nil {
		return err
	}
	if !state.GetScanning() {
		return nil
	}
	state.DueMillis = min(state.DueMillis, t.Now)
	return saveSweep(t, system, state)
}

// StartSweep starts a sweep now, or after the running one, which may have passed the records that
// are gone.
func StartSweep(t *txn.Txn, system string) error {
	state, _, err := table.Sweeps.At(system).Get(t.Tx)
	if err != nil {
		return err
	}
	if state.Scanning || state.CheckingLinked || state.LinkedOnly > 0 {
		state.Again = true
		return saveSweep(t, system, state)
	}
	return saveSweep(t, system, &agentv1.Sweep{DueMillis: t.Now})
}

// SweepBy makes the next sweep start no later than atMillis. A sweep that is running is repeated.
func SweepBy(t *txn.Txn, system string, atMillis int64) error {
	state, ok, err := table.Sweeps.At(system).Get(t.Tx)
	switch {
	case err != nil:
		return err
	case state.Scanning || state.CheckingLinked || state.LinkedOnly > 0:
		state.Again = true
	case !ok || state.DueMillis > atMillis:
		state.DueMillis = atMillis
	}
	return saveSweep(t, system, state)
}

// StartLinkedSweep is like StartSweep, but first checks only the linked records. A system may have far more
// unlinked ones, and a sweep may have to read all of those.
func StartLinkedSweep(t *txn.Txn, system string) error {
	state, _, err := table.Sweeps.At(system).Get(t.Tx)
	if err != nil {
		return err
	}
	if state.Scanning || state.CheckingLinked {
		state.LinkedOnly, state.Pending = 2, nil
		return saveSweep(t, system, state)
	}
	return saveSweep(t, system, &agentv1.Sweep{DueMillis: t.Now, LinkedOnly: 1})
}

// IsLinkedSweepOver reports whether the check of [StartLinkedSweep] has ended. Its last reads may still be
// outstanding; see [AwaitsSweepRead].
func IsLinkedSweepOver(t *txn.Txn, system string) (bool, error) {
	state, _, err := table.Sweeps.At(system).Get(t.Tx)
	return state.GetLinkedOnly() == 0, err
}

// AwaitsSweepRead reports whether a sweep has queued a read of a record that has no result yet.
func AwaitsSweepRead(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	state, queued, err := queue.Load(t, system, queue.KeyItem(key))
	return queued && state.Cause == queue.CauseSweep && state.Attempts == 0 && !state.Missing, err
}

// sweepBatch returns how many records a sweep queues at a time: as many as one
// call reads.
func sweepBatch(t *txn.Txn, system string) int {
	return min(max(t.Config.Systems[system].Capabilities.ReadBatch, 1), model.MaxBatch)
}

// sweepPending queues the next records from the scan.
func sweepPending(t *txn.Txn, system string, state *agentv1.Sweep) error {
	n := min(sweepBatch(t, system), len(state.Pending))
	for _, key := range state.Pending[:n] {
		if err := enqueueSweepRead(t, system, connectors.Key(key)); err != nil {
			return err
		}
	}
	state.After, state.Pending, state.DueMillis, state.ScanMillis = state.Pending[n-1], state.Pending[n:], t.Now+sweepPaceMillis, t.Now
	return nil
}

// nextSweepKeys returns up to maxSweepSkips keys after the given one that are linked or have a tombstone.
func nextSweepKeys(t *txn.Txn, system string, after connectors.Key) (keys []connectors.Key, err error) {
	limit := maxSweepSkips
	add := func(key connectors.Key) error {
		if keys = append(keys, key); len(keys) >= limit {
			return store.ErrStop
		}
		return nil
	}
	if err := shadow.Keys(t.Tx, system, &after, add); err != nil {
		return nil, err
	}
	limit = len(keys) + maxSweepSkips
	if err := queue.TombstoneKeys(t, system, after, add); err != nil {
		return nil, err
	}
	slices.SortFunc(keys, func(a, b connectors.Key) int {
		return bytes.Compare(table.Join(0, string(a)), table.Join(0, string(b)))
	})
	keys = slices.Compact(keys)
	return keys[:min(len(keys), maxSweepSkips)], nil
}

// sweepLinked queues the next linked records that the scan did not list, and ends
// the sweep after the last one. On the way it expires the tombstones of unlinked keys.
func sweepLinked(t *txn.Txn, system string, state *agentv1.Sweep, intervalMillis int64) error {
	keys, err := nextSweepKeys(t, system, connectors.Key(state.After))
	if err != nil {
		return err
	}
	state.DueMillis = t.Now + sweepPaceMillis
	room := sweepBatch(t, system)
	for _, key := range keys {
		state.After = string(key)
		if _, linked, err := t.RecordByKey(system, key); err != nil {
			return err
		} else if !linked {
			if err := queue.ExpireTombstone(t, system, key); err != nil {
				return err
			}
			continue
		}
		verified, err := table.SweptRecords.At(system, string(key)).Remove(t.Tx)
		if err != nil {
			return err
		}
		if verified {
			continue
		}
		if err := enqueueSweepRead(t, system, key); err != nil {
			return err
		}
		if room--; room == 0 {
			return nil
		}
	}
	if len(keys) < maxSweepSkips {
		if state.Again || state.LinkedOnly > 0 {
			intervalMillis = sweepPaceMillis
		}
		left := max(state.LinkedOnly, 1) - 1
		state.Reset()
		state.DueMillis, state.LinkedOnly = t.Now+intervalMillis, left
	}
	return nil
}

// handleSweepPage processes a page of the sweep's scan. If the system rejects the scan, the sweep
// continues with the linked records.
func handleSweepPage(t *txn.Txn, e event.JobListed) error {
	state, _, err := table.Sweeps.At(e.System).Get(t.Tx)
	if err != nil {
		return err
	}
	if !state.Scanning || len(state.Pending) > 0 {
		return nil // a duplicate result
	}
	if f := e.Fault; f != nil {
		transient := []connectors.Class{connectors.ClassUnavailable, connectors.ClassThrottled, connectors.ClassUnauthenticated}
		state.LastPage = !slices.Contains(transient, f.Class)
		state.DueMillis = max(state.DueMillis, t.Now+f.RetryAfter.Milliseconds())
		return saveSweep(t, e.System, state)
	}
	for _, item := range e.Items {
		linked, known, err := markVerified(t, e.System, item)
		if err != nil {
			return err
		}
		if known || !linked && state.LinkedOnly > 0 {
			continue
		}
		skip, err := pipeline.NeedsNoRead(t, e.System, item, t.Config.Systems[e.System].BackfillBefore)
		if err != nil {
			return err
		}
		if !skip {
			state.Pending = append(state.Pending, string(item.Key))
		}
	}
	state.DueMillis, state.ScanMillis, state.Cursor, state.LastPage = t.Now+sweepPaceMillis, t.Now, e.Next, !e.More
	return saveSweep(t, e.System, state)
}

// markVerified marks a scanned record if it is linked, so that the second phase
// passes over it. It reports that, and whether the record's revision is known.
func markVerified(t *txn.Txn, system string, item connectors.Item) (linked, known bool, err error) {
	_, linked, err = t.RecordByKey(system, item.Key)
	if err != nil {
		return false, false, err
	}
	if !linked {
		return false, false, nil
	}
	if err := table.SweptRecords.At(system, string(item.Key)).Put(t.Tx, nil); err != nil {
		return false, false, err
	}
	known, err = t.IsKnownRevision(system, item)
	return true, known, err
}

// readOutstanding reports whether a record has a pending read and no hold. The sweep waits for that
// read, so that it builds no backlog in a system that is down, paused or busy.
func readOutstanding(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	if _, waits, err := queue.Load(t, system, queue.KeyItem(key)); err != nil || !waits {
		return false, err
	}
	id, _, err := t.RecordByKey(system, key)
	if err != nil {
		return false, err
	}
	_, held, err := holds.Load(t, system, id, "")
	return !held, err
}

// enqueueSweepRead enqueues a read of a record, unless it is detached or out of scope.
func enqueueSweepRead(t *txn.Txn, system string, key connectors.Key) error {
	id, _, err := t.RecordByKey(system, key)
	if err != nil {
		return err
	}
	if sh, err := t.LoadShadow(system, id); err != nil || sh != nil && sh.State() != shadow.Synced {
		return err
	}
	if state, queued, err := queue.Load(t, system, queue.KeyItem(key)); err != nil || queued && state.Revision == "" {
		return err
	}
	return queue.EnqueueItem(t, system, queue.KeyItem(key), t.Now, false, queue.CauseSweep)
}
