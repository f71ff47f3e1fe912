package core

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// codeReplaced is the code of the hold of a record whose key now belongs to another record.
const codeReplaced = "record.replaced"

// detectRestore holds a record that is in an older state than at the last read, as after its system
// was restored from a backup. It reports whether syncing must stop for this read. The old values
// are not edits, and a write would be based on state that no longer exists. The hold closes by
// itself if the record matches its shadow again, as it does after a stale read from a replica.
func (s *step) detectRestore(v *recordCtx) (bool, error) {
	h, held, err := s.loadHold(v.system, v.shadow.ID, "")
	if err != nil {
		return false, err
	}
	held = held && (h.Code == BrakeRestored.Code() || h.Code == codeReplaced)
	if isReplacedRecord(v) {
		return true, s.openHold(Hold{
			System: v.system, Record: v.shadow.ID, Key: v.shadow.Key, Code: codeReplaced, Outgoing: true,
			Message: "another record stands under this key now; nothing travels from it or to it",
		})
	}
	if !held && !isOlderThanShadow(v) {
		if released, err := s.hasRestorePass(v); err != nil || !released {
			return false, err
		}
	}
	if differ, err := s.collectionsDiffer(v); err != nil {
		return false, err
	} else if !differ && !v.rec.Deleted && !s.differsFromShadow(v) {
		return false, s.clearRestoreState(v, held)
	}
	if res, ok, err := ResolutionOf(s.tx, &h); err != nil {
		return false, err
	} else if held && ok && res.Skip {
		return s.discardRestoredState(v)
	}
	row := brakePassKey(v.system, v.shadow.ID, "")
	release, released, err := s.tx.Get(row)
	if err != nil {
		return false, err
	}
	stopped, err := s.applyBrake(BrakeRestored, Hold{
		System: v.system, Record: v.shadow.ID, Key: v.shadow.Key, Outgoing: true,
		Message: "the system shows an older state of this record than before, as after a restored backup",
	})
	if err != nil {
		return false, err
	}
	if !stopped {
		more, err := s.relinkEntries(v, false)
		if !more {
			v.released, v.shadow.HistoryID = true, lastMark(v.rec.History)
		} else if released { // keep the pass for the next batch
			err = errors.Join(err, s.tx.Set(row, release))
		}
		return more, err
	}
	if held {
		return true, nil
	}
	stale := max(v.sys.Capabilities.MaxStaleness, s.cfg.backoffMin())
	return true, s.enqueueAt(v.system, keyItem(v.rec.Key), s.now+stale.Milliseconds())
}

// hasRestorePass reports whether an operator released a restored record. A later edit may hide the
// signs of the restore.
func (s *step) hasRestorePass(v *recordCtx) (bool, error) {
	b, ok, err := s.tx.Get(brakePassKey(v.system, v.shadow.ID, ""))
	if err != nil || !ok {
		return false, err
	}
	p, err := decodeBrakePass(b)
	return p.kind == BrakeRestored, err
}

// clearRestoreState closes the hold, or consumes the pass, of a restored record that matches its
// shadow.
func (s *step) clearRestoreState(v *recordCtx, held bool) error {
	if held {
		return s.closeHold(v.system, v.shadow.ID, "")
	}
	_, err := s.useBrakePass(BrakeRestored, &Hold{System: v.system, Record: v.shadow.ID, Outgoing: true})
	return err
}

// isReplacedRecord reports whether a record's creation time differs from that in its shadow.
func isReplacedRecord(v *recordCtx) bool {
	created := millis(v.rec.Created)
	return created != 0 && v.shadow.Created != 0 && created != v.shadow.Created
}

// isOlderThanShadow reports whether a record's update time went back, or its history lacks the last
// captured entry.
func isOlderThanShadow(v *recordCtx) bool {
	if at := millis(v.rec.Updated); at != 0 && at < v.shadow.Updated {
		return true
	}
	if v.rec.Deleted && len(v.rec.History) == 0 {
		return false // a tombstone has no history
	}
	return v.sys.Capabilities.History && v.shadow.HistoryID != "" &&
		!slices.ContainsFunc(v.rec.History, func(c connectors.Change) bool { return c.ID == v.shadow.HistoryID })
}

// differsFromShadow reports whether any mapped field differs from its shadow.
func (s *step) differsFromShadow(v *recordCtx) bool {
	for f, old := range v.shadow.Fields { // order does not matter
		if old.Observed == nil {
			continue
		}
		if observed, complete := tupleOf(v.rec.Fields, v.sys.Binding.Locals(f)); complete && !equalTuple(observed, old.Observed) {
			return true
		}
	}
	return false
}

// discardRestoredState resets the shadow of a restored record so that the pact's values overwrite
// the local ones. more reports that relinkEntries needs another batch.
func (s *step) discardRestoredState(v *recordCtx) (more bool, err error) {
	in, err := s.loadIntent(v.system, v.shadow.ID)
	if err != nil {
		return false, err
	}
	if in != nil {
		if in.awaitsDriver() {
			return false, nil // wait for the result
		}
		if err := s.deleteIntent(v.system, in); err != nil {
			return false, err
		}
	}
	if more, err := s.relinkEntries(v, true); err != nil || more {
		return more, err
	}
	for _, f := range v.sys.Binding.Fields() {
		if observed, complete := tupleOf(v.rec.Fields, v.sys.Binding.Locals(f)); complete {
			if err := s.discardRestoredField(v, f, observed); err != nil {
				return false, err
			}
		}
	}
	v.shadow.HistoryID = lastMark(v.rec.History)
	return false, s.closeHold(v.system, v.shadow.ID, "")
}

// discardRestoredField discards the local value of one field. If the pact never had a value, there
// is nothing to write back, and the local value is captured as an edit. A set element is removed
// instead, because it may be the system's spelling of one that was removed.
func (s *step) discardRestoredField(v *recordCtx, f crdt.Field, observed tuple) error {
	want, err := s.desiredRegister(v.key(f))
	if err != nil {
		return err
	}
	if want.IsZero() && !isCounter(v.pact, f) {
		_, element := f.ElementOf()
		val, problem := v.sys.Binding.Get(f, observed)
		if !element || problem != nil || val.IsNull() || !v.sys.Binding.Sends(f) {
			return nil
		}
		if _, _, err := s.emitEdit(v, f, crdt.Absent(), editBase{}, editTime{class: crdt.EvidencePoll}); err != nil {
			return err
		}
	}
	return s.revertToPactValue(v, f, observed)
}
