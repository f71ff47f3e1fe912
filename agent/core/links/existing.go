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
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/wait"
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
func DecisionHold(t *txn.Txn, system string) (model.Hold, bool, error) {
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
	return list(t, rc.System, released, model.KeyItem(rc.Rec.Key))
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

	for _, k := range []kind{waiting, released, indexed, passive} {
		removed, err := unlist(t, system, k, model.KeyItem(key))
		if err != nil {
			return false, err
		}
		was = was || removed && k != passive
	}
	return was, nil
}

func untilDecided(system string, k kind) wait.Until {
	return wait.Until{Owner: system, Event: wait.Decided, Target: string(k)}
}

// park lists a record that Advance enqueues later.
func park(t *txn.Txn, system string, k kind, it model.Item) error {
	if err := list(t, system, k, it); err != nil {
		return err
	}
	return update(t, system, func(st *state) { st.Parked = true })
}

// has reports whether the table lists any record of the given kinds.
func has(t *txn.Txn, system string, kinds ...kind) (bool, error) {
	for _, k := range kinds {
		if found, err := untilDecided(system, k).IsAwaited(t.Tx); err != nil || found {
			return found, err
		}
	}
	return false, nil
}

// wake enqueues the records of the given kinds, and reports whether all are done. Otherwise it asks for another step.
func wake(t *txn.Txn, system string, kinds ...kind) (done bool, err error) {
	left := maxWakeups
	for _, k := range kinds {
		ended, more, err := untilDecided(system, k).End(t.Tx, left)
		if err != nil {
			return false, err
		}
		for _, w := range ended {
			if err := release(t, system, k, w.Subject); err != nil {
				return false, err
			}
		}
		if left -= len(ended); more {
			t.AddEffect(effect.Wake{AtMillis: t.Now})
			return false, nil
		}
	}
	return true, nil
}

// release enqueues a record that was listed as k.
func release(t *txn.Txn, system string, k kind, subject string) error {
	it, err := model.ParseItem(subject)
	if err != nil {
		return err
	}
	if err := update(t, system, func(st *state) { st.Listed-- }); err != nil {
		return err
	}
	if k == incoming {
		return waits.EnqueueNow(t, system, it)
	}
	if _, linked, err := t.RecordByKey(system, connectors.Key(it.Name)); err != nil || linked {
		return err
	}
	if k != indexed {
		if err := list(t, system, released, it); err != nil {
			return err
		}
	}
	return waits.EnqueueItem(t, system, it, t.Now, false, waits.CauseHint) // it may be gone
}

// list adds a record to those of a kind.
func list(t *txn.Txn, system string, k kind, it model.Item) error {
	row := untilDecided(system, k).At(0, it.String())
	if known, err := row.Exists(t.Tx); err != nil || known {
		return err
	}
	if err := row.Put(t.Tx, nil); err != nil {
		return err
	}
	return update(t, system, func(st *state) { st.Listed++ })
}

// unlist reverses list, and reports whether the record was listed.
func unlist(t *txn.Txn, system string, k kind, it model.Item) (bool, error) {
	if st, err := loadExisting(t, system); err != nil || st.GetListed() == 0 {
		return false, err
	}
	if removed, err := untilDecided(system, k).At(0, it.String()).Remove(t.Tx); err != nil || !removed {
		return false, err
	}
	return true, update(t, system, func(st *state) { st.Listed-- })
}
