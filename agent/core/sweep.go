package core

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

const tableSweep = 'W' // system -> sweepState

const sweepVersion = 1

// DefaultSweepInterval is the default of System.SweepInterval.
const DefaultSweepInterval = 24 * time.Hour

// sweepPaceMillis is the least time between two calls of a sweep.
const sweepPaceMillis = 1000

// tableVerified marks the linked records that the running sweep has already checked.
const tableVerified = 'm' // system, key -> nothing

// maxSweepSkips limits how many verified records one step passes over.
const maxSweepSkips = 256

// sweepState is the progress of a sweep, which finds what the change stream missed: a skipped
// change or record, a deleted record, a restored backup. A sweep first scans the system and reads
// the records whose revision is not known. It then reads the linked records that the scan did not
// list.
type sweepState struct {
	DueMillis int64          // of the next record or page
	After     connectors.Key // the last record that was queued or passed over
	// Scanning is set in the first phase, and CheckingLinked in the second.
	Scanning, CheckingLinked bool
	// Pending holds the keys from the last page that still have to be read. Cursor is
	// the next page, unless LastPage is set.
	Pending  []connectors.Key
	Cursor   connectors.Cursor
	LastPage bool
	// ScanMillis is when the first phase last made progress.
	ScanMillis int64
}

func encodeSweep(state sweepState) []byte {
	w := pack.NewWriter(sweepVersion)
	w.Int(state.DueMillis)
	w.String(string(state.After))
	w.Int(state.ScanMillis)
	w.Bool(state.Scanning)
	w.Bool(state.CheckingLinked)
	w.Bool(state.LastPage)
	w.String(string(state.Cursor))
	w.Uint(uint64(len(state.Pending)))
	for _, key := range state.Pending {
		w.String(string(key))
	}
	return w.Bytes()
}

func decodeSweep(b []byte) (sweepState, error) {
	r := pack.NewReader(b, sweepVersion)
	state := sweepState{DueMillis: r.Int(), After: connectors.Key(r.String())}
	state.ScanMillis = r.Int()
	state.Scanning, state.CheckingLinked, state.LastPage, state.Cursor = r.Bool(), r.Bool(), r.Bool(), connectors.Cursor(r.String())
	for range r.Count() {
		state.Pending = append(state.Pending, connectors.Key(r.String()))
	}
	return state, r.Close("sweep")
}

func (t *step) loadSweep(system string) (state sweepState, ok bool, err error) {
	b, ok, err := t.tx.Get(pack.Key(tableSweep, system))
	if ok {
		state, err = decodeSweep(b)
	}
	return state, ok, err
}

func (t *step) saveSweep(system string, state sweepState) error {
	t.addEffect(Wake{AtMillis: state.DueMillis})
	return t.tx.Set(pack.Key(tableSweep, system), encodeSweep(state))
}

// advanceSweep processes the next batch or page of a system's sweep, if it is due.
func (t *step) advanceSweep(system string) error {
	intervalMillis := orDuration(t.cfg.Systems[system].SweepInterval, DefaultSweepInterval).Milliseconds()
	state, ok, err := t.loadSweep(system)
	switch {
	case err != nil:
		return err
	case !ok || state.DueMillis > t.now+intervalMillis: // the clock stepped back, or the interval was shortened
		state.DueMillis = t.now + intervalMillis
		return t.saveSweep(system, state)
	case state.Scanning || state.CheckingLinked:
		t.addEffect(Wake{AtMillis: max(state.DueMillis, t.now+sweepPaceMillis)})
	}
	if state.DueMillis > t.now {
		return nil
	}
	mayWait := t.now-state.DueMillis < intervalMillis // one record may fail forever
	if waits, err := t.readOutstanding(system, state.After); err != nil || waits && mayWait {
		return err
	}
	if !state.Scanning && !state.CheckingLinked {
		state.Scanning, state.ScanMillis = true, t.now
	}
	// A scan that keeps failing must not prevent the second phase.
	if state.Scanning && (state.LastPage || t.now-state.ScanMillis >= intervalMillis) && len(state.Pending) == 0 {
		state = sweepState{CheckingLinked: true}
	}
	switch {
	case state.CheckingLinked:
		err = t.sweepLinked(system, &state, intervalMillis)
	case len(state.Pending) > 0:
		err = t.sweepPending(system, &state)
	default: // a page that fails, or is lost with the process, is requested again
		state.After, state.DueMillis = "", t.now+t.cfg.MaxRetryDelay().Milliseconds()
		t.addEffect(List{System: system, Cursor: state.Cursor})
	}
	if err != nil {
		return err
	}
	return t.saveSweep(system, state)
}

// startSweep starts a sweep now, unless one is running.
func (t *step) startSweep(system string) error {
	state, _, err := t.loadSweep(system)
	if err != nil {
		return err
	}
	if state.Scanning || state.CheckingLinked {
		return nil
	}
	return t.saveSweep(system, sweepState{DueMillis: t.now})
}

// sweepBatch returns how many records a sweep queues at a time: as many as one
// call reads.
func (t *step) sweepBatch(system string) int {
	return min(max(t.cfg.Systems[system].Capabilities.ReadBatch, 1), maxBatch)
}

// sweepPending queues the next records from the scan.
func (t *step) sweepPending(system string, state *sweepState) error {
	n := min(t.sweepBatch(system), len(state.Pending))
	for _, key := range state.Pending[:n] {
		if err := t.enqueueSweepRead(system, key); err != nil {
			return err
		}
	}
	state.After, state.Pending, state.DueMillis, state.ScanMillis = state.Pending[n-1], state.Pending[n:], t.now+sweepPaceMillis, t.now
	return nil
}

// sweepLinked queues the next linked records that the scan did not list, and ends
// the sweep after the last one.
func (t *step) sweepLinked(system string, state *sweepState, intervalMillis int64) error {
	var keys []connectors.Key
	err := shadow.Keys(t.tx, system, &state.After, func(key connectors.Key) error {
		if keys = append(keys, key); len(keys) == maxSweepSkips {
			return store.ErrStop
		}
		return nil
	})
	if err != nil {
		return err
	}
	state.DueMillis = t.now + sweepPaceMillis
	room := t.sweepBatch(system)
	for _, key := range keys {
		state.After = key
		mark := pack.Key(tableVerified, system, string(key))
		_, verified, err := t.tx.Get(mark)
		if err != nil {
			return err
		}
		if verified {
			err = t.tx.Delete(mark)
		} else {
			room--
			err = t.enqueueSweepRead(system, key)
		}
		if err != nil {
			return err
		}
		if room == 0 {
			return nil
		}
	}
	if len(keys) < maxSweepSkips {
		*state = sweepState{DueMillis: t.now + intervalMillis}
	}
	return nil
}

// handleSweepPage processes a page of the sweep's scan. If the system rejects the scan, the sweep
// continues with the linked records.
func (t *step) handleSweepPage(e JobListed) error {
	state, _, err := t.loadSweep(e.System)
	if err != nil {
		return err
	}
	if !state.Scanning || len(state.Pending) > 0 {
		return nil // a duplicate result
	}
	if f := e.Fault; f != nil {
		transient := []connectors.Class{connectors.ClassUnavailable, connectors.ClassThrottled, connectors.ClassUnauthenticated}
		state.LastPage = !slices.Contains(transient, f.Class)
		state.DueMillis = max(state.DueMillis, t.now+f.RetryAfter.Milliseconds())
		return t.saveSweep(e.System, state)
	}
	for _, ref := range e.Items {
		known, err := t.markVerified(e.System, ref)
		if err != nil {
			return err
		}
		if !known {
			state.Pending = append(state.Pending, ref.Key)
		}
	}
	state.DueMillis, state.ScanMillis, state.Cursor, state.LastPage = t.now+sweepPaceMillis, t.now, e.Next, !e.More
	return t.saveSweep(e.System, state)
}

// markVerified marks a scanned record if it is linked, so that the second phase
// passes over it. It reports whether the record's revision is known.
func (t *step) markVerified(system string, ref connectors.Item) (known bool, err error) {
	_, linked, err := t.recordByKey(system, ref.Key)
	if err != nil {
		return false, err
	}
	if !linked {
		return false, nil
	}
	if err := t.tx.Set(pack.Key(tableVerified, system, string(ref.Key)), []byte{sweepVersion}); err != nil {
		return false, err
	}
	return t.isKnownRevision(system, ref)
}

// readOutstanding reports whether a record has a pending read and no hold. The sweep waits for that
// read, so that it builds no backlog in a system that is down, paused or busy.
func (t *step) readOutstanding(system string, key connectors.Key) (bool, error) {
	if _, waits, err := t.loadWork(system, keyItem(key)); err != nil || !waits {
		return false, err
	}
	id, _, err := t.recordByKey(system, key)
	if err != nil {
		return false, err
	}
	_, held, err := t.loadHold(system, id, "")
	return !held, err
}

// enqueueSweepRead enqueues a read of a record, unless it is detached or out of scope.
func (t *step) enqueueSweepRead(system string, key connectors.Key) error {
	id, _, err := t.recordByKey(system, key)
	if err != nil {
		return err
	}
	if sh, err := t.loadShadow(system, id); err != nil || sh != nil && (sh.Detached || sh.Scope != shadow.InScope) {
		return err
	}
	if k, queued, err := t.loadWork(system, keyItem(key)); err != nil || queued && k.Revision == "" {
		return err
	}
	return t.enqueueItem(system, keyItem(key), t.now, false, causeSweep)
}
