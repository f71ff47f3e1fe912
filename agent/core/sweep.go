package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/shadow"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
)

const tableSweep = 'W' // system -> sweep

const sweepVersion = 1

// sweepPaceMillis is the least time between two records of a sweep.
const sweepPaceMillis = 1000

// sweep is the slow walk over all linked records of a system. It finds what no listing
// tells: a change that was skipped, a record that is gone, a restored backup.
type sweep struct {
	DueMillis int64          // of the next record
	After     connectors.Key // the one before; "" between two sweeps
}

func encodeSweep(at sweep) []byte {
	w := pack.NewWriter(sweepVersion)
	w.Int(at.DueMillis)
	w.String(string(at.After))
	return w.Bytes()
}

func decodeSweep(b []byte) (sweep, error) {
	r := pack.NewReader(b, sweepVersion)
	at := sweep{DueMillis: r.Int(), After: connectors.Key(r.String())}
	return at, r.Close("sweep")
}

// sweepOn puts the next record of a system's sweep on the work list, if its time has
// come.
func (s *step) sweepOn(system string) error {
	row, rest := pack.Key(tableSweep, system), sweep{DueMillis: s.now + s.cfg.sweepRest().Milliseconds()}
	b, ok, err := s.tx.Get(row)
	if err != nil {
		return err
	}
	if !ok {
		return s.tx.Set(row, encodeSweep(rest))
	}
	at, err := decodeSweep(b)
	switch {
	case err != nil:
		return err
	case at.DueMillis > rest.DueMillis: // the clock stepped back
		at.DueMillis = rest.DueMillis
		return s.tx.Set(row, encodeSweep(at))
	case at.After != "":
		s.emit(Wake{AtMillis: s.now + sweepPaceMillis})
	}
	if at.DueMillis > s.now {
		return nil
	}
	patient := s.now-at.DueMillis < s.cfg.sweepRest().Milliseconds() // one record may fail for ever
	if waits, err := s.unanswered(system, at.After); err != nil || waits && patient {
		return err
	}
	next := rest
	err = shadow.Keys(s.tx, system, &at.After, func(key connectors.Key) error {
		next = sweep{DueMillis: s.now + sweepPaceMillis, After: key}
		return store.ErrStop
	})
	if err == nil && next.After != "" {
		err = s.sweepOver(system, next.After)
	}
	return errors.Join(err, s.tx.Set(row, encodeSweep(next)))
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
	if sh, err := s.shadow(system, id); err != nil || sh == nil || sh.Detached || sh.Away != shadow.Here {
		return err
	}
	return s.look(system, keyItem(key))
}
