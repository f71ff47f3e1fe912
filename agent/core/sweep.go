package core

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

const tableSweep = 'W' // system -> sweep

const sweepVersion = 1

// SweepRestDefault is the time between two sweeps unless System says otherwise.
const SweepRestDefault = 24 * time.Hour

// sweepPaceMillis is the least time between two calls of a sweep.
const sweepPaceMillis = 1000

// tableVerified marks the linked records that the running sweep has already checked.
const tableVerified = 'm' // system, key -> nothing

// maxSweepSkips limits how many verified records one step passes over.
const maxSweepSkips = 256

// sweep finds what the change stream missed: a skipped change or record, a deleted
// record, a restored backup. It first scans the system and reads the records whose
// revision is not known. It then reads the linked records that the scan did not list.
type sweep struct {
	DueMillis int64          // of the next record or page
	After     connectors.Key // the last record that was queued or passed over
	// Scanning is set in the first phase, and Walking in the second.
	Scanning, Walking bool
	// Pending holds the keys from the last page that still have to be read. Cursor is
	// the next page, unless LastPage is set.
	Pending  []connectors.Key
	Cursor   connectors.Cursor
	LastPage bool
	// ScanMillis is when the first phase last made progress.
	ScanMillis int64
}

func encodeSweep(at sweep) []byte {
	w := pack.NewWriter(sweepVersion)
	w.Int(at.DueMillis)
	w.String(string(at.After))
	w.Int(at.ScanMillis)
	w.Bool(at.Scanning)
	w.Bool(at.Walking)
	w.Bool(at.LastPage)
	w.String(string(at.Cursor))
	w.Uint(uint64(len(at.Pending)))
	for _, key := range at.Pending {
		w.String(string(key))
	}
	return w.Bytes()
}

func decodeSweep(b []byte) (sweep, error) {
	r := pack.NewReader(b, sweepVersion)
	at := sweep{DueMillis: r.Int(), After: connectors.Key(r.String())}
	at.ScanMillis = r.Int()
	at.Scanning, at.Walking, at.LastPage, at.Cursor = r.Bool(), r.Bool(), r.Bool(), connectors.Cursor(r.String())
	for range r.Count() {
		at.Pending = append(at.Pending, connectors.Key(r.String()))
	}
	return at, r.Close("sweep")
}

func (s *step) sweepOf(system string) (at sweep, ok bool, err error) {
	b, ok, err := s.tx.Get(pack.Key(tableSweep, system))
	if ok {
		at, err = decodeSweep(b)
	}
	return at, ok, err
}

func (s *step) keepSweep(system string, at sweep) error {
	s.emit(Wake{AtMillis: at.DueMillis})
	return s.tx.Set(pack.Key(tableSweep, system), encodeSweep(at))
}

// sweepOn takes a system's sweep a record or a page further, if its time has come.
func (s *step) sweepOn(system string) error {
	restMillis := orDuration(s.cfg.Systems[system].SweepInterval, SweepRestDefault).Milliseconds()
	at, ok, err := s.sweepOf(system)
	switch {
	case err != nil:
		return err
	case !ok || at.DueMillis > s.now+restMillis: // or the clock stepped back, or the rest is shorter now
		at.DueMillis = s.now + restMillis
		return s.keepSweep(system, at)
	case at.Scanning || at.Walking:
		s.emit(Wake{AtMillis: max(at.DueMillis, s.now+sweepPaceMillis)})
	}
	if at.DueMillis > s.now {
		return nil
	}
	patient := s.now-at.DueMillis < restMillis // one record may fail for ever
	if waits, err := s.unanswered(system, at.After); err != nil || waits && patient {
		return err
	}
	if !at.Scanning && !at.Walking {
		at.Scanning, at.ScanMillis = true, s.now
	}
	// A scan that keeps failing must not prevent the second phase.
	if at.Scanning && (at.LastPage || s.now-at.ScanMillis >= restMillis) && len(at.Pending) == 0 {
		at = sweep{Walking: true}
	}
	switch {
	case at.Walking:
		err = s.sweepLinked(system, &at, restMillis)
	case len(at.Pending) > 0:
		err = s.sweepPending(system, &at)
	default: // a page that fails, or is lost with the process, is requested again
		at.After, at.DueMillis = "", s.now+s.cfg.backoffMax().Milliseconds()
		s.emit(List{System: system, Cursor: at.Cursor})
	}
	if err != nil {
		return err
	}
	return s.keepSweep(system, at)
}

// startSweep starts a sweep now, unless one is running.
func (s *step) startSweep(system string) error {
	at, _, err := s.sweepOf(system)
	if err != nil {
		return err
	}
	if at.Scanning || at.Walking {
		return nil
	}
	return s.keepSweep(system, sweep{DueMillis: s.now})
}

// sweepBatch returns how many records a sweep queues at a time: as many as one
// call reads.
func (s *step) sweepBatch(system string) int {
	return min(max(s.cfg.Systems[system].Capabilities.ReadBatch, 1), maxBatch)
}

// sweepPending queues the next records from the scan.
func (s *step) sweepPending(system string, at *sweep) error {
	n := min(s.sweepBatch(system), len(at.Pending))
	for _, key := range at.Pending[:n] {
		if err := s.sweepOver(system, key); err != nil {
			return err
		}
	}
	at.After, at.Pending, at.DueMillis, at.ScanMillis = at.Pending[n-1], at.Pending[n:], s.now+sweepPaceMillis, s.now
	return nil
}

// sweepLinked queues the next linked records that the scan did not list, and ends
// the sweep after the last one.
func (s *step) sweepLinked(system string, at *sweep, restMillis int64) error {
	var keys []connectors.Key
	err := shadow.Keys(s.tx, system, &at.After, func(key connectors.Key) error {
		if keys = append(keys, key); len(keys) == maxSweepSkips {
			return store.ErrStop
		}
		return nil
	})
	if err != nil {
		return err
	}
	at.DueMillis = s.now + sweepPaceMillis
	room := s.sweepBatch(system)
	for _, key := range keys {
		at.After = key
		mark := pack.Key(tableVerified, system, string(key))
		_, verified, err := s.tx.Get(mark)
		if err != nil {
			return err
		}
		if verified {
			err = s.tx.Delete(mark)
		} else {
			room--
			err = s.sweepOver(system, key)
		}
		if err != nil {
			return err
		}
		if room == 0 {
			return nil
		}
	}
	if len(keys) < maxSweepSkips {
		*at = sweep{DueMillis: s.now + restMillis}
	}
	return nil
}

// sweepListed processes a page of the sweep's scan. If the system rejects the scan,
// the sweep continues with the linked records.
func (s *step) sweepListed(e JobListed) error {
	at, _, err := s.sweepOf(e.System)
	if err != nil {
		return err
	}
	if !at.Scanning || len(at.Pending) > 0 {
		return nil // a repeated answer
	}
	if f := e.Fault; f != nil {
		transient := []connectors.Class{connectors.ClassUnavailable, connectors.ClassThrottled, connectors.ClassUnauthenticated}
		at.LastPage = !slices.Contains(transient, f.Class)
		at.DueMillis = max(at.DueMillis, s.now+f.RetryAfter.Milliseconds())
		return s.keepSweep(e.System, at)
	}
	for _, ref := range e.Items {
		known, err := s.markVerified(e.System, ref)
		if err != nil {
			return err
		}
		if !known {
			at.Pending = append(at.Pending, ref.Key)
		}
	}
	at.DueMillis, at.ScanMillis, at.Cursor, at.LastPage = s.now+sweepPaceMillis, s.now, e.Next, !e.More
	return s.keepSweep(e.System, at)
}

// markVerified marks a scanned record if it is linked, so that the second phase
// passes over it. It reports whether the record's revision is known.
func (s *step) markVerified(system string, ref connectors.Item) (known bool, err error) {
	_, linked, err := s.linked(system, ref.Key)
	if err != nil {
		return false, err
	}
	if !linked {
		return false, nil
	}
	if err := s.tx.Set(pack.Key(tableVerified, system, string(ref.Key)), []byte{sweepVersion}); err != nil {
		return false, err
	}
	return s.unchanged(system, ref)
}

// unanswered reports whether the read of a record is outstanding, and not because the
// system hides it: a system that is down, paused or busy gets no backlog from a sweep.
func (s *step) unanswered(system string, key connectors.Key) (bool, error) {
	if _, waits, err := s.work(system, keyItem(key)); err != nil || !waits {
		return false, err
	}
	id, _, err := s.linked(system, key)
	if err != nil {
		return false, err
	}
	_, held, err := s.holdOf(system, id, "")
	return !held, err
}

// sweepOver looks at a record, unless nothing travels to it.
func (s *step) sweepOver(system string, key connectors.Key) error {
	id, _, err := s.linked(system, key)
	if err != nil {
		return err
	}
	if sh, err := s.shadow(system, id); err != nil || sh != nil && (sh.Detached || sh.Scope != shadow.InScope) {
		return err
	}
	if k, queued, err := s.work(system, keyItem(key)); err != nil || queued && k.Revision == "" {
		return err
	}
	return s.enlist(system, keyItem(key), s.now, false, causeSweep)
}
