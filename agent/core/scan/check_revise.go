package scan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file keeps the result of a check (a sweep or a verification) up to date. A check stores a finding for each record that is
// not in sync. Such a finding is open, and its record is compared again each time it is synced. For example, once a refused
// priority has been written after all, the warning about that ticket ends without another check.
//
// A finding has the record's [verified.Outcome], and is open from UnderWay on. The sweep and the verification have their own
// findings. To judge a record is to compare it with the pact, which gives a Verdict.

var checkSlots = [...]model.ScanSlot{model.SweepSlot, model.VerifySlot}

// HasOpenFinding reports whether the last sweep or verification has found a record to be under way, unreadable or differing. The
// caller must then sync the record from a read of the work queue, because only such a read revises the finding.
func HasOpenFinding(t *txn.Txn, system string, s verified.Subject) (bool, error) {
	for _, slot := range checkSlots {
		found, _, err := verified.Findings{System: system, Slot: string(slot)}.Get(t.Tx, s)
		if err != nil {
			return false, err
		}
		if found.Outcome >= verified.UnderWay {
			return true, nil
		}
	}
	return false, nil
}

// RecheckKey queues a read of a local record if it has an open finding.
func RecheckKey(t *txn.Txn, system string, key connectors.Key) error {
	open, err := HasOpenFinding(t, system, verified.Subject{Key: key})
	if err != nil {
		return err
	}
	if !open || key == "" {
		return nil
	}
	return waits.EnqueueKey(t, system, key)
}

// RecheckRecord queues a shared record if it has an open finding. The finding may be stored under the record's local key, or
// under its ID if the record was not linked at the time of the check. The record need not be linked now either.
func RecheckRecord(t *txn.Txn, system string, id crdt.RecordID) error {
	if verified.HasNoFindings(t.Tx) {
		return nil
	}
	sh, err := t.LoadShadow(system, id)
	if err != nil {
		return err
	}
	missing, err := HasOpenFinding(t, system, verified.Subject{ID: id})
	switch {
	case err != nil:
		return err
	case sh != nil && missing:
		return waits.EnqueueKey(t, system, sh.Key)
	case sh != nil:
		return RecheckKey(t, system, sh.Key)
	case missing:
		return waits.EnqueueRecord(t, system, id)
	}
	return nil
}

// RecheckHeld is RecheckKey for the record that a hold belongs to.
func RecheckHeld(t *txn.Txn, h *model.Hold) error {
	if h.Key != "" {
		return RecheckKey(t, h.System, h.Key)
	}
	return RecheckRecord(t, h.System, h.Record)
}

// ReviseUncreated is called after an attempt to create a shared record. If a check has found the record to be missing, and the
// record still has no link, ReviseUncreated judges it again.
func ReviseUncreated(t *txn.Txn, system string, id crdt.RecordID) error {
	// If the record is linked now, the read of its new copy revises the finding.
	if sh, err := t.LoadShadow(system, id); err != nil || sh != nil {
		return err
	}
	for _, slot := range checkSlots {
		if err := revise(t, system, slot, verified.Subject{ID: id}, func() (Verdict, error) { return VerifyUncreated(t, system, id) }); err != nil {
			return err
		}
	}
	return nil
}

// reviseRead revises the findings of a local record that the work queue has just read. verify compares that read with the pact.
//
// The record may also have a finding under its shared ID, from before it was linked. That finding is revised too. If the record
// has both findings, the finding under the ID is no longer counted, so that the record counts once.
func reviseRead(t *txn.Txn, system string, key connectors.Key, verify func() (Verdict, error)) error {
	if verified.HasNoFindings(t.Tx) {
		return nil
	}
	id, linked, err := t.RecordByKey(system, key)
	if err != nil {
		return err
	}
	for _, slot := range checkSlots {
		if err := revise(t, system, slot, verified.Subject{Key: key}, verify); err != nil {
			return err
		}
		if !linked {
			continue
		}
		err := revise(t, system, slot, verified.Subject{ID: id}, func() (Verdict, error) {
			if _, counted, err := (verified.Findings{System: system, Slot: string(slot)}).Get(t.Tx, verified.Subject{Key: key}); err != nil || counted {
				return Verdict{Ignored: true}, err
			}
			return verify()
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// revise replaces a record's open finding in the check of a slot with the result of verify, and corrects the check's counts. It
// does nothing if the record has no open finding.
func revise(t *txn.Txn, system string, slot model.ScanSlot, s verified.Subject, verify func() (Verdict, error)) error {
	found, _, err := verified.Findings{System: system, Slot: string(slot)}.Get(t.Tx, s)
	if err != nil {
		return err
	}
	if found.Outcome < verified.UnderWay || t.PactOf(system) == nil {
		return nil
	}
	loaded, err := load(t, system, slot)
	if err != nil {
		return err
	}
	c := check{loaded}
	// A check begins with the phase Clearing, which deletes the findings of the previous check. Until then, the findings in the
	// slot are not this check's. A canceled or failed check is in the lower phase Idle, and is not revised either. An Uncounted
	// check has no result to correct.
	leftOver := c.State != model.ScanDone && c.CurrentPhase() <= Clearing
	if c.Uncounted || leftOver {
		return nil
	}
	v, err := verify()
	if err != nil {
		return err
	}
	// Ignore edits that are on their way to the hub. No read follows when the hub accepts an edit, so nothing would end the
	// finding.
	v.Differences = slices.DeleteFunc(v.Differences, func(d verified.Difference) bool { return d.Reason == verified.Sending })
	outcome := verified.OutcomeOf(v.Differences)
	// Move the record from its old outcome to the new outcome. An Ignored record is not meant to be shared, and no longer counts.
	if c.count(found.Outcome, found.Differences, -1); !v.Ignored {
		c.count(outcome, v.Differences, 1)
	}
	// The finding is stored even if the record is now equal, so that a running check does not count the record again.
	if err := c.put(s, &v, outcome, ""); err != nil {
		return err
	}
	if err := c.save(); err != nil {
		return err
	}
	return c.reviseResult()
}

// reviseResult copies the counts of a finished check to the system's latest result, if that result came from this check.
func (c check) reviseResult() error {
	result, _, err := verified.Latest(c.t.Tx, c.system)
	if err != nil {
		return err
	}
	if c.State != model.ScanDone || result.StartedMillis != c.StartedMillis || result.Counts == c.Checked() {
		return nil
	}
	result.Counts = c.Checked()
	return verified.PutLatest(c.t.Tx, c.system, result)
}
