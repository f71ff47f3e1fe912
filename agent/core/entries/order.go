package entries

import (
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/connectors"
)

// retryEarlierComments keeps the order of comments if the system has refused one before e, and reports whether e must
// wait. It overtakes that comment only once the hold alerts, and after one more attempt. If e is then refused as well,
// the cause is not the earlier comment's text, so e waits until that is written or skipped.
func retryEarlierComments(t *txn.Txn, rc *record.Context, rule model.CollectionRule, e *entry) (wait bool, err error) {
	if rule.Collection() != connectors.Comments {
		return false, nil
	}
	refused, err := waits.WaitingRefusals(t, rc.System, rc.Shadow.ID)
	if err != nil || len(refused) == 0 {
		return false, err
	}
	own, _, err := waits.LoadHold(t, rc.System, e.child, "")
	if err != nil {
		return false, err
	}
	for _, h := range refused {
		if blocks, err := holdsEarlierComment(t, rc, rule, &h, e); err != nil {
			return false, err
		} else if !blocks {
			continue
		}
		if h.Refusal.AlertMillis != 0 || own.IsRefusal() && !isDeniedUpdate(&own) {
			return true, nil
		}
		if wait, err := retryIfOlder(t, rc, h, e.atMillis); err != nil || wait {
			return wait, err
		}
	}
	return false, nil
}

// holdsEarlierComment reports whether the refusal h is that of a comment before e, which is still to be written.
func holdsEarlierComment(t *txn.Txn, rc *record.Context, rule model.CollectionRule, h *model.Hold, e *entry) (bool, error) {
	earlier, ok, err := loadEntry(t, rc, rule, h.Record)
	if err != nil {
		return false, err
	}
	if !ok || earlier.deleted || earlier.atMillis >= e.atMillis || h.Code == model.CodeEntryNotRemoved {
		return false, nil
	}
	skipped, err := waits.IsSkipped(t.Tx, h)
	return !skipped, err
}

// retryIfOlder retries a refused comment unless it was attempted since a time, and reports whether a retry will follow.
func retryIfOlder(t *txn.Txn, rc *record.Context, h model.Hold, atMillis int64) (bool, error) {
	attempted, deadline := h.Refusal.LastMillis, t.Now
	for _, in := range rc.Unconfirmed { // the hold of an ambiguous write opens later, and the write may still take effect
		if in.Child == h.Record && h.Code == model.CodeFailed {
			attempted, deadline = in.SinceMillis, intents.AmbiguityDeadline(t, rc.System, in)
		}
	}
	switch {
	case attempted >= atMillis, atMillis > t.Now: // a time in the future would repeat this without end
		return false, nil
	case deadline > t.Now:
		return true, waits.EnqueueAt(t, rc.System, model.KeyItem(rc.Rec.Key), deadline)
	}
	h.Refusal.RetryMillis = 0
	return waits.Release(t, h)
}
