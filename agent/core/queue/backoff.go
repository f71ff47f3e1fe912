package queue

import (
	"time"

	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/connectors"
)

// ResetBackoff forgets the failed attempts of a queued item and makes it due now.
func ResetBackoff(t *txn.Txn, system string, it Item) error {
	k, queued, err := Load(t, system, it)
	if err != nil {
		return err
	}
	if !queued || k.Attempts == 0 {
		return nil
	}
	old := k
	k.Attempts, k.Missing = 0, false
	if !k.Issued {
		k.DueMillis = t.Now
	}
	return Put(t, system, it, &old, &k)
}

// BackOffMissing schedules the next read of a record that the system did not return. before is the
// work state of the failed read.
func BackOffMissing(t *txn.Txn, system string, it Item, before State, wait time.Duration) error {
	if before.Requeue { // the record may have come back while it was read
		wait = 0
	}
	if err := RetryLater(t, system, it, before.Attempts, wait); err != nil {
		return err
	}
	k, _, err := Load(t, system, it)
	if err != nil {
		return err
	}
	k.Missing = true
	return work.At(system, it.String()).Put(t.Tx, k)
}

// WakeMissing makes the read of a missing record due now, because a listing or a webhook
// suggests that it is back. Reads that back off for another reason keep waiting.
func WakeMissing(t *txn.Txn, system string, key connectors.Key) error {
	k, _, err := Load(t, system, KeyItem(key))
	if err != nil {
		return err
	}
	if !k.Missing || k.Issued {
		return nil
	}
	old := k
	k.Missing, k.DueMillis = false, t.Now
	return Put(t, system, KeyItem(key), &old, &k)
}

// RetryNow makes an item due at once, and counts one failed attempt.
func RetryNow(t *txn.Txn, system string, it Item) error {
	if err := EnqueueNow(t, system, it); err != nil {
		return err
	}
	old, _, err := Load(t, system, it)
	if err != nil {
		return err
	}
	k := old
	k.Attempts = max(k.Attempts, 1)
	return Put(t, system, it, &old, &k)
}

// RetryRead schedules the next attempt of a read whose failure leaves open whether the record
// exists. before is the work state of that read.
func RetryRead(t *txn.Txn, system string, it Item, before State, wait time.Duration) error {
	if err := RetryLater(t, system, it, before.Attempts, wait); err != nil {
		return err
	}
	k, _, err := Load(t, system, it)
	if err != nil {
		return err
	}
	k.Cause = before.Cause.next()
	return work.At(system, it.String()).Put(t.Tx, k)
}

// MaxUnlinkedReads limits the attempts to read a listed record that is not synced and that the
// system does not return.
const MaxUnlinkedReads = 10
