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
func (t *step) detectRestore(rc *recordCtx) (bool, error) {
	h, held, err := t.loadHold(rc.system, rc.shadow.ID, "")
	if err != nil {
		return false, err
	}
	held = held && (h.Code == BrakeRestored.Code() || h.Code == codeReplaced)
	if isReplacedRecord(rc) {
		return true, t.openHold(Hold{
			System: rc.system, Record: rc.shadow.ID, Key: rc.shadow.Key, Code: codeReplaced, Outgoing: true,
			Message: "another record stands under this key now; nothing travels from it or to it",
		})
	}
	if !held && !isOlderThanShadow(rc) {
		if released, err := t.hasRestorePass(rc); err != nil || !released {
			return false, err
		}
	}
	if differ, err := t.collectionsDiffer(rc); err != nil {
		return false, err
	} else if !differ && !rc.rec.Deleted && !t.differsFromShadow(rc) {
		return false, t.clearRestoreState(rc, held)
	}
	if res, ok, err := ResolutionOf(t.tx, &h); err != nil {
		return false, err
	} else if held && ok && res.Skip {
		return t.discardRestoredState(rc)
	}
	row := brakePassKey(rc.system, rc.shadow.ID, "")
	release, released, err := t.tx.Get(row)
	if err != nil {
		return false, err
	}
	stopped, err := t.applyBrake(BrakeRestored, Hold{
		System: rc.system, Record: rc.shadow.ID, Key: rc.shadow.Key, Outgoing: true,
		Message: "the system shows an older state of this record than before, as after a restored backup",
	})
	if err != nil {
		return false, err
	}
	if !stopped {
		more, err := t.relinkEntries(rc, false)
		if !more {
			rc.released, rc.shadow.HistoryID = true, lastMark(rc.rec.History)
		} else if released { // keep the pass for the next batch
			err = errors.Join(err, t.tx.Set(row, release))
		}
		return more, err
	}
	if held {
		return true, nil
	}
	stale := max(rc.sys.Capabilities.MaxStaleness, t.cfg.MinRetryDelay())
	return true, t.enqueueAt(rc.system, keyItem(rc.rec.Key), t.now+stale.Milliseconds())
}

// hasRestorePass reports whether an operator released a restored record. A later edit may hide the
// signs of the restore.
func (t *step) hasRestorePass(rc *recordCtx) (bool, error) {
	b, ok, err := t.tx.Get(brakePassKey(rc.system, rc.shadow.ID, ""))
	if err != nil || !ok {
		return false, err
	}
	p, err := decodeBrakePass(b)
	return p.kind == BrakeRestored, err
}

// clearRestoreState closes the hold, or consumes the pass, of a restored record that matches its
// shadow.
func (t *step) clearRestoreState(rc *recordCtx, held bool) error {
	if held {
		return t.closeHold(rc.system, rc.shadow.ID, "")
	}
	_, err := t.useBrakePass(BrakeRestored, &Hold{System: rc.system, Record: rc.shadow.ID, Outgoing: true})
	return err
}

// isReplacedRecord reports whether a record's creation time differs from that in its shadow.
func isReplacedRecord(rc *recordCtx) bool {
	created := millis(rc.rec.Created)
	return created != 0 && rc.shadow.Created != 0 && created != rc.shadow.Created
}

// isOlderThanShadow reports whether a record's update time went back, or its history lacks the last
// captured entry.
func isOlderThanShadow(rc *recordCtx) bool {
	if at := millis(rc.rec.Updated); at != 0 && at < rc.shadow.Updated {
		return true
	}
	if rc.rec.Deleted && len(rc.rec.History) == 0 {
		return false // a tombstone has no history
	}
	return rc.sys.Capabilities.History && rc.shadow.HistoryID != "" &&
		!slices.ContainsFunc(rc.rec.History, func(c connectors.Change) bool { return c.ID == rc.shadow.HistoryID })
}

// differsFromShadow reports whether any mapped field differs from its shadow.
func (t *step) differsFromShadow(rc *recordCtx) bool {
	for f, old := range rc.shadow.Fields { // order does not matter
		if old.Observed == nil {
			continue
		}
		if observed, complete := tupleOf(rc.rec.Fields, rc.sys.Binding.Locals(f)); complete && !equalTuple(observed, old.Observed) {
			return true
		}
	}
	return false
}

// discardRestoredState resets the shadow of a restored record so that the pact's values overwrite
// the local ones. more reports that relinkEntries needs another batch.
func (t *step) discardRestoredState(rc *recordCtx) (more bool, err error) {
	in, err := t.loadIntent(rc.system, rc.shadow.ID)
	if err != nil {
		return false, err
	}
	if in != nil {
		if in.awaitsDriver() {
			return false, nil // wait for the result
		}
		if err := t.deleteIntent(rc.system, in); err != nil {
			return false, err
		}
	}
	if more, err := t.relinkEntries(rc, true); err != nil || more {
		return more, err
	}
	for _, f := range rc.sys.Binding.Fields() {
		if observed, complete := tupleOf(rc.rec.Fields, rc.sys.Binding.Locals(f)); complete {
			if err := t.discardRestoredField(rc, f, observed); err != nil {
				return false, err
			}
		}
	}
	rc.shadow.HistoryID = lastMark(rc.rec.History)
	return false, t.closeHold(rc.system, rc.shadow.ID, "")
}

// discardRestoredField discards the local value of one field. If the pact never had a value, there
// is nothing to write back, and the local value is captured as an edit. A set element is removed
// instead, because it may be the system's spelling of one that was removed.
func (t *step) discardRestoredField(rc *recordCtx, f crdt.Field, observed tuple) error {
	want, err := t.desiredRegister(rc.key(f))
	if err != nil {
		return err
	}
	if want.IsZero() && !isCounter(rc.pact, f) {
		_, element := f.ElementOf()
		val, problem := rc.sys.Binding.Get(f, observed)
		if !element || problem != nil || val.IsNull() || !rc.sys.Binding.Sends(f) {
			return nil
		}
		if _, _, err := t.emitEdit(rc, f, crdt.Absent(), editBase{}, editTime{class: crdt.EvidencePoll}); err != nil {
			return err
		}
	}
	return t.revertToPactValue(rc, f, observed)
}
