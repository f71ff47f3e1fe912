package core

import (
	"time"

	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
)

// handleHinted enqueues reads for the keys of a webhook. A webhook reaches every binding of a
// partition, and most of them may not have the key in scope. So an unlinked key that is queued only
// for causeHint is dropped at the first read that does not find it. Any other reason to read it
// restores the retries.

func (t *step) handleHinted(e Hinted) error {
	if _, ok := t.cfg.Systems[e.System]; !ok {
		return nil
	}
	for _, key := range e.Keys {
		if err := t.enqueueNamed(e.System, key, e.Revisions[key], causeHint); err != nil {
			return err
		}
	}
	return nil
}

// enqueueNamed enqueues a read of a key that a webhook or an operator named.
func (t *step) enqueueNamed(system string, key connectors.Key, revision string, cause readCause) error {
	if err := t.wakeMissing(system, key); err != nil {
		return err
	}
	return t.enqueueRevision(system, key, revision, true, cause)
}

// next returns the cause of a read that repeats one with cause c.
func (c readCause) next() readCause {
	if c == causeHint {
		return causeHint
	}
	return causeOther
}

// retryRead schedules the next attempt of a read whose failure leaves open whether the record
// exists. before is the work state of that read.
func (t *step) retryRead(system string, it workItem, before workState, wait time.Duration) error {
	if err := t.retryLater(system, it, before.Attempts, wait); err != nil {
		return err
	}
	k, _, err := t.loadWork(system, it)
	if err != nil {
		return err
	}
	k.Cause = before.Cause.next()
	return t.tx.Set(pack.Key(tableWork, system, it.String()), encodeWork(k))
}
