package core

import (
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

// handleFound handles the result of a lookup by correlation key, which shows whether a create took
// effect. It links the record that was found, repeats the lookup, or retries the create.
func handleFound(t *txn.Txn, e event.Found) error {
	system := e.System
	in, err := intents.LoadByRef(t, system, e.Intent)
	if err != nil || in == nil || in.State != plan.IntentLookingUp {
		return err
	}
	in.State = plan.IntentInDoubt
	if err := waits.AddInFlight(t, system, -t.Config.Cost(system, model.CallFind)); err != nil {
		return err
	}
	if err := intents.Save(t, system, in); err != nil {
		return err
	}
	it := model.RecordItem(in.Record)
	if e.Fault != nil && in.IsLookupBeforeCreate() && t.PactOf(system) != nil {
		return failLookupBeforeCreate(t, e, in)
	}
	if e.Fault != nil {
		return waits.RetryLater(t, system, it, in.Attempts, e.Fault.RetryAfter)
	}
	if t.PactOf(system) == nil {
		return waits.EnqueueNow(t, system, it) // the system was removed or its pact is inactive; look again later
	}
	for _, key := range e.Keys {
		if taken, err := isKeyTaken(t, system, key); err != nil {
			return err
		} else if taken {
			continue // a user's copy of a record has the same correlation key
		}
		if unlinked, err := shadow.IsMarkedUnlinked(t.Tx, system, key); err != nil {
			return err
		} else if unlinked {
			continue
		}
		if earlier, err := mayBeEarlierCopy(t, system, in, key); err != nil {
			return err
		} else if earlier {
			continue
		}
		if err := lifecycle.LinkCreatedRecord(t, system, in, key); err != nil {
			return err
		}
		in.State, in.SinceMillis = plan.IntentDone, t.Now
		if err := intents.Save(t, system, in); err != nil {
			return err
		}
		return waits.EnqueueNow(t, system, model.KeyItem(key))
	}
	if in.CalledMillis > t.Now {
		return waits.EnqueueSoon(t, system, it) // the clock went back
	}
	// Nothing was found. The result may be as old as the start of the lookup, so it proves that the
	// create failed only if the lookup started after the deadline.
	if wait := intents.AmbiguityDeadline(t, system, in) - in.CalledMillis; wait > 0 {
		return lifecycle.RevisitCreate(t, system, in.Record, intents.NextCheckTime(t, wait))
	}
	return lifecycle.RetryCreate(t, system, in)
}

// mayBeEarlierCopy reports whether a lookup found a deleted record that the create did not necessarily
// make, because the shared record was linked here before and has been restored since.
func mayBeEarlierCopy(t *txn.Txn, system string, in *plan.Intent, key connectors.Key) (bool, error) {
	link, err := links.Register(t, system, in.Record)
	if err != nil || link.IsZero() {
		return false, err
	}
	return waits.HasTombstone(t, system, key)
}

// isKeyTaken reports whether a key that a lookup found belongs to a linked record. It does not if a
// read has shown that the system reused the key. A taken key is read, so that the next lookup knows.
func isKeyTaken(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	id, linked, err := t.RecordByKey(system, key)
	if err != nil || !linked {
		return false, err
	}
	if h, _, err := waits.LoadHold(t, system, id, ""); err != nil || h.Code == model.CodeReplaced {
		return false, err
	}
	return true, waits.EnqueueNow(t, system, model.KeyItem(key))
}

// failLookupBeforeCreate handles a failed lookup that only checked whether a lost or restored store
// had created the record already. No write is in doubt, so it counts as a failed create: the record
// is held or retried, and the intent is deleted, so that intents do not pile up while a system is
// down.
func failLookupBeforeCreate(t *txn.Txn, e event.Found, in *plan.Intent) error {
	if err := intents.Delete(t, e.System, in); err != nil {
		return err
	}
	it := model.RecordItem(in.Record)
	if c := e.Fault.Class; c == connectors.ClassInvalid || c == connectors.ClassDenied {
		return handleWriteRejected(t, event.Written{System: e.System, Fault: e.Fault}, in)
	}
	return waits.RetryLater(t, e.System, it, in.Attempts, e.Fault.RetryAfter)
}
