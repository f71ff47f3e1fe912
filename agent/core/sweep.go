package core

import (
	"errors"
	"time"

	"github.com/entente-sync/entente/agent/shadow"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
)

const tableSweep = 'W' // system -> sweep

// sweepVersion 2 lists the system.
const sweepVersion = 2

// SweepRestDefault is the time between two sweeps unless System says otherwise.
const SweepRestDefault = 24 * time.Hour

// sweepPaceMillis is the least time between two records of a sweep.
const sweepPaceMillis = 1000

// sweep is the slow walk over all records of a system: the linked ones, then those
// others that it lists from its beginning. It finds what the listing of changes did not
// tell: a change or a record that was skipped, one that is gone, a restored backup.
type sweep struct {
	DueMillis int64          // of the next record or page
	After     connectors.Key // the record before; "" between two sweeps
	// Listing: the linked records are done. Unlinked is what is left of a page, Cursor
	// where the next one begins, Last that there is none.
	Listing, Last bool
	Unlinked      []connectors.Key
	Cursor        connectors.Cursor
}

func encodeSweep(at sweep) []byte {
	w := pack.NewWriter(sweepVersion)
	w.Int(at.DueMillis)
	w.String(string(at.After))
	w.Bool(at.Listing)
	w.Bool(at.Last)
	w.String(string(at.Cursor))
	w.Uint(uint64(len(at.Unlinked)))
	for _, key := range at.Unlinked {
		w.String(string(key))
	}
	return w.Bytes()
}

func decodeSweep(b []byte) (sweep, error) {
	r := pack.NewReader(b, sweepVersion)
	at := sweep{DueMillis: r.Int(), After: connectors.Key(r.String())}
	if len(b) > 0 && b[0] > 1 {
		at.Listing, at.Last, at.Cursor = r.Bool(), r.Bool(), connectors.Cursor(r.String())
		for range r.Count() {
			at.Unlinked = append(at.Unlinked, connectors.Key(r.String()))
		}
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
	restMillis := orDuration(s.cfg.Systems[system].SweepRest, SweepRestDefault).Milliseconds()
	at, ok, err := s.sweepOf(system)
	switch {
	case err != nil:
		return err
	case !ok || at.DueMillis > s.now+restMillis: // or the clock stepped back, or the rest is shorter now
		at.DueMillis = s.now + restMillis
		return s.keepSweep(system, at)
	case at.After != "" || at.Listing:
		s.emit(Wake{AtMillis: max(at.DueMillis, s.now+sweepPaceMillis)})
	}
	if at.DueMillis > s.now {
		return nil
	}
	patient := s.now-at.DueMillis < restMillis // one record may fail for ever
	if waits, err := s.unanswered(system, at.After); err != nil || waits && patient {
		return err
	}
	if err := s.sweepNext(system, &at); err != nil {
		return err
	}
	switch {
	case at.After != "":
		at.DueMillis, err = s.now+sweepPaceMillis, s.sweepOver(system, at.After)
	case at.Last:
		at = sweep{DueMillis: s.now + restMillis}
	default: // a page that fails, or is lost with the process, is asked for again
		at.DueMillis = s.now + s.cfg.backoffMax().Milliseconds()
		s.emit(List{System: system, Cursor: at.Cursor})
	}
	return errors.Join(err, s.keepSweep(system, at))
}

// sweepNext moves After to the next record, or to "" if none is at hand.
func (s *step) sweepNext(system string, at *sweep) (err error) {
	var next connectors.Key
	if !at.Listing {
		err = shadow.Keys(s.tx, system, &at.After, func(key connectors.Key) error {
			next = key
			return store.ErrStop
		})
		at.Listing = next == ""
	} else if len(at.Unlinked) > 0 {
		next, at.Unlinked = at.Unlinked[0], at.Unlinked[1:]
	}
	at.After = next
	return err
}

// sweepListed takes a page of the sweep's listing in. A listing that the system refuses
// ends the round, so that the next one comes.
func (s *step) sweepListed(e JobListed) error {
	at, _, err := s.sweepOf(e.System)
	if err != nil || !at.Listing || len(at.Unlinked) > 0 {
		return err // answered twice
	}
	if f := e.Fault; f != nil {
		at.Last = f.Class != connectors.ClassUnavailable && f.Class != connectors.ClassThrottled
		at.DueMillis = max(at.DueMillis, s.now+f.RetryAfter.Milliseconds())
		return s.keepSweep(e.System, at)
	}
	for _, ref := range e.Refs {
		if _, linked, err := s.linked(e.System, ref.Key); err != nil {
			return err
		} else if !linked {
			at.Unlinked = append(at.Unlinked, ref.Key)
		}
	}
	at.DueMillis, at.Cursor, at.Last = s.now+sweepPaceMillis, e.Next, !e.More
	return s.keepSweep(e.System, at)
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
	if sh, err := s.shadow(system, id); err != nil || sh != nil && (sh.Detached || sh.Away != shadow.Here) {
		return err
	}
	return s.look(system, keyItem(key))
}
