package links

import (
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// A kind is the reason why the table lists a record.
type kind string

const (
	waiting   kind = "w" // a local record that is shared after the decision
	released  kind = "r" // a local record that is being shared or linked
	passive   kind = "p" // a local record in scope that is not to be shared, as one from before backfill_before
	indexed   kind = "i" // a local record that is shared unless it is linked first
	incoming  kind = "s" // a shared record that is linked or created after the decision
	unmatched kind = "u" // a shared record that is held because it may have a local copy
)

const (
	// maxWakeups limits the records that one step enqueues.
	maxWakeups = 1000
	// recentBackfill is how far backfill_before may precede the first start for a system that is meant to share
	// only new records. It is a date in UTC.
	recentBackfill = 48 * time.Hour
)

// DecisionHold returns the hold that asks what to do with a system's existing records, if it is open.
func DecisionHold(t *txn.Txn, system string) (waits.Hold, bool, error) {
	return waits.LoadHold(t, system, holdID(), "")
}

type state = agentv1.ExistingRecords

func loadExisting(t *txn.Txn, system string) (*state, error) {
	st, err := waits.LoadSystemState(t.Tx, system)
	return st.GetExisting(), err
}

func update(t *txn.Txn, system string, change func(*state)) error {
	return waits.UpdateSystemState(t, system, func(st *waits.SystemState) {
		if st.Existing == nil {
			st.Existing = &state{}
		}
		change(st.Existing)
	})
}

// isGuarded reports whether a system has no key, and must choose between copying and linking.
func isGuarded(t *txn.Txn, system string) bool {
	return t.Config.Systems[system].OnExisting != "" && len(t.PactOf(system).Key) == 0 && !txn.IsDryRun(t)
}

// ClassifyExisting sets rc.Existing for an unlinked record, and removes the record from the table. The caller must call
// [DeferSharingExisting] or [RememberExisting] unless it shares, links or refuses the record.
func ClassifyExisting(t *txn.Txn, rc *record.Context) (err error) {
	if rc.Existing, err = ForgetExisting(t, rc.System, rc.Rec.Key); err != nil || rc.Existing || !rc.Pact.PrimaryKey && !isGuarded(t, rc.System) {
		return err
	}
	st, err := waits.LoadSystemState(t.Tx, rc.System)
	if err != nil {
		return err
	}
	times, err := intents.LoadBackfillTimes(t, rc.System)
	if err != nil {
		return err
	}
	switch {
	case rc.Sys.Manual:
	case rc.Sys.PredatesBackfill(rc.Rec):
		rc.Existing = rc.Backfill
	case times.ConnectedMillis == 0: // the store replaces a lost one
		own, err := ownAnnouncement(t, rc.System)
		rc.Existing = own.loading && !st.InitialScanDone
		return err
	case rc.Sys.BackfillBefore.After(time.UnixMilli(times.ConnectedMillis).Add(-recentBackfill)):
	case rc.Pact.PrimaryKey || rc.Rec.Created.IsZero() || rc.Rec.Updated.IsZero():
		rc.Existing = !st.InitialScanDone
	default:
		rc.Existing = latestUpdate(rc) < times.BeforeMillis
	}
	return nil
}

// latestUpdate returns the latest time, on the agent's clock, at which a record may have been changed.
func latestUpdate(rc *record.Context) int64 {
	at := rc.Rec.Updated
	if at.Nanosecond() == 0 { // the system may report whole seconds
		at = at.Add(time.Second - time.Millisecond)
	}
	if rc.ClockAhead.Abs() >= plan.MinClockCorrection {
		at = at.Add(-rc.ClockAhead)
	}
	return model.Millis(at)
}

// RememberExisting keeps rc.Existing for the next read of a record that is not shared or linked yet.
func RememberExisting(t *txn.Txn, rc *record.Context) error {
	if !rc.Existing {
		return nil
	}
	return row(rc.System, released, waits.KeyItem(rc.Rec.Key)).Put(t.Tx, nil)
}

// ForgetExisting removes an unlinked local record from the table, and reports whether it was to be shared as an existing one.
func ForgetExisting(t *txn.Txn, system string, key connectors.Key) (was bool, err error) {
	st, err := loadExisting(t, system)
	if err != nil {
		return false, err
	}
	if phase(st.GetPhase()).links() && len(t.PactOf(system).Key) == 0 {
		if _, _, err := shadow.DropUnlinked(t.Tx, system, key); err != nil {
			return false, err
		}
	}
	if table.ExistingRecords.IsKnownEmpty(t.Tx) {
		return false, nil
	}
	for _, k := range []kind{waiting, released, indexed, passive} {
		removed, err := row(system, k, waits.KeyItem(key)).Remove(t.Tx)
		if err != nil {
			return false, err
		}
		was = was || removed && k != passive
	}
	return was, nil
}

func row(system string, k kind, it waits.Item) table.Row[*agentv1.Marker] {
	return table.ExistingRecords.At(system, string(k), it.String())
}

// park lists a record that Advance enqueues later.
func park(t *txn.Txn, system string, k kind, it waits.Item) error {
	if err := row(system, k, it).Put(t.Tx, nil); err != nil {
		return err
	}
	return update(t, system, func(st *state) { st.Parked = true })
}

// has reports whether the table lists any record of the given kinds.
func has(t *txn.Txn, system string, kinds ...kind) (found bool, err error) {
	for _, k := range kinds {
		err := table.ExistingRecords.Range(system, string(k)).Keys(t.Tx, func(table.Key) error {
			found = true
			return store.ErrStop
		})
		if err != nil || found {
			return found, err
		}
	}
	return false, nil
}

// wake enqueues the records of the given kinds, and reports whether all are done. Otherwise it asks for another step.
func wake(t *txn.Txn, system string, kinds ...kind) (done bool, err error) {
	woken := 0
	for _, k := range kinds {
		err := table.ExistingRecords.Range(system, string(k)).Keys(t.Tx, func(key table.Key) error {
			if woken++; woken > maxWakeups {
				return store.ErrStop
			}
			it, err := waits.ParseItem(key.Text(2))
			if err != nil {
				return err
			}
			if err := t.Tx.Delete(key); err != nil {
				return err
			}
			return release(t, system, k, it)
		})
		if err != nil {
			return false, err
		}
	}
	if woken > maxWakeups {
		t.AddEffect(effect.Wake{AtMillis: t.Now})
	}
	return woken <= maxWakeups, nil
}

// release enqueues a record that was listed as k.
func release(t *txn.Txn, system string, k kind, it waits.Item) error {
	if k == incoming {
		return waits.EnqueueNow(t, system, it)
	}
	if _, linked, err := t.RecordByKey(system, connectors.Key(it.Name)); err != nil || linked {
		return err
	}
	if k != indexed {
		if err := row(system, released, it).Put(t.Tx, nil); err != nil {
			return err
		}
	}
	return waits.EnqueueItem(t, system, it, t.Now, false, waits.CauseHint) // it may be gone
}
