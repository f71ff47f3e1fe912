package core

import (
	"errors"
	"time"

	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
)

// resetBackoff forgets the failed attempts of a queued item and makes it due now.
func (t *step) resetBackoff(system string, it workItem) error {
	k, queued, err := t.loadWork(system, it)
	if err != nil {
		return err
	}
	if !queued || k.Attempts == 0 {
		return nil
	}
	old := k
	k.Attempts, k.Missing = 0, false
	if !k.Issued {
		k.DueMillis = t.now
	}
	return t.putWork(system, it, &old, &k)
}

// resetBackoffOfHold resets the backoff of everything that a hold may be waiting for:
// the read or the create of its record, and the transfer of its file.
func (t *step) resetBackoffOfHold(h *Hold) error {
	if err := t.resetBackoff(h.System, recordItem(h.Record)); err != nil {
		return err
	}
	key := h.Key
	sh, err := t.loadShadow(h.System, h.Record)
	if err != nil {
		return err
	}
	if sh != nil {
		key = sh.Key
	}
	parent, _, err := t.recordByKey(h.System, key)
	if err != nil {
		return err
	}
	return errors.Join(t.resetBackoff(h.System, keyItem(key)), t.resetBackoff(transferQueue(h.System), fetchFileItem(parent, h.Record)))
}

// backOffMissing schedules the next read of a record that the system did not return. before is the
// work state of the failed read.
func (t *step) backOffMissing(system string, it workItem, before workState, wait time.Duration) error {
	if before.Requeue { // the record may have come back while it was read
		wait = 0
	}
	if err := t.retryLater(system, it, before.Attempts, wait); err != nil {
		return err
	}
	k, _, err := t.loadWork(system, it)
	if err != nil {
		return err
	}
	k.Missing = true
	return t.tx.Set(pack.Key(tableWork, system, it.String()), encodeWork(k))
}

// wakeMissing makes the read of a missing record due now, because a listing or a webhook
// suggests that it is back. Reads that back off for another reason keep waiting.
func (t *step) wakeMissing(system string, key connectors.Key) error {
	k, _, err := t.loadWork(system, keyItem(key))
	if err != nil {
		return err
	}
	if !k.Missing || k.Issued {
		return nil
	}
	old := k
	k.Missing, k.DueMillis = false, t.now
	return t.putWork(system, keyItem(key), &old, &k)
}

// readBackWithBackoff reads a record after an ambiguous write. That read repeats an update
// that has not taken effect, so every read but the first is delayed.
func (t *step) readBackWithBackoff(e Written, in *intent) error {
	if in.Key == "" || in.Kind == connectors.WriteAddEntry {
		return t.readBackWrite(e, in) // creates and new entries wait before their retry
	}
	it := keyItem(in.Key)
	k, _, err := t.loadWork(e.System, it)
	if err != nil {
		return err
	}
	switch {
	case k.Issued: // readBackWrite replaces the read in progress
	case in.Attempts > 0:
		return t.retryLater(e.System, it, in.Attempts, e.Fault.RetryAfter)
	case e.Record == nil:
		return t.retryNow(e.System, it)
	}
	t.attempts = in.Attempts + 1
	return t.readBackWrite(e, in)
}

// retryNow makes an item due at once, and counts one failed attempt.
func (t *step) retryNow(system string, it workItem) error {
	if err := t.enqueueNow(system, it); err != nil {
		return err
	}
	old, _, err := t.loadWork(system, it)
	if err != nil {
		return err
	}
	k := old
	k.Attempts = max(k.Attempts, 1)
	return t.putWork(system, it, &old, &k)
}
