package links

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file keeps track of existing records: the records that a system had before the sync began. The other side may already
// have copies of them, so they may have to wait for the decision whether they are copied or linked. [IsExisting] recognizes
// such a record, and [AwaitDecision] puts it on a waiting list. A system has one list for each model.ExistingKind:
//
//   - ExistingWaiting: local records that are shared after the decision.
//   - ExistingReleased: local records whose wait has ended, and that are queued to be shared or linked.
//   - ExistingIndexed: local records that are indexed for linking, and are shared if no shared record matches them.
//   - ExistingPassive: local records that are too old to be shared, but may be linked.
//   - ExistingIncoming: shared records that are linked or created after the decision.
//   - ExistingUnmatched: shared records that are held, because they may have a local copy.
//
// A system's first load is the sharing of its existing records. The system announces the start and the end of that load to the
// other sites. With backfill_before, a binding leaves out the records that were last changed before that date.

const (
	// maxWakeups limits the records that one step enqueues.
	maxWakeups = 1000
	// recentBackfill is how far the binding's backfill_before may precede the system's first start, and still mean that only
	// new records are to be shared. The margin is needed because backfill_before is a date in UTC.
	recentBackfill = 48 * time.Hour
)

// DecisionHold returns the hold that asks what to do with a system's existing records, if it is open.
func DecisionHold(t *txn.Txn, system string) (model.Hold, bool, error) {
	return waits.LoadHold(t, system, holdID(), "")
}

// Undecided returns the first n shared records whose create in a system waits for the answer to the hold of [DecisionHold].
func Undecided(t *txn.Txn, system string, n int) (ids []crdt.RecordID, err error) {
	waiting, err := untilDecided(system, model.ExistingIncoming).First(t.Tx, n)
	if err != nil {
		return nil, err
	}
	for _, w := range waiting {
		it, err := model.ParseItem(w.Subject)
		if err != nil {
			return nil, err
		}
		ids = append(ids, it.ID())
	}
	return ids, nil
}

// state is a system's stored progress with its existing records. Its field Listed counts the records on all waiting lists, so
// that empty lists need no lookup.
type state = agentv1.ExistingRecords

func loadExisting(t *txn.Txn, system string) (*state, error) {
	st, err := waits.LoadSystemState(t.Tx, system)
	return st.GetExisting(), err
}

func phaseOf(st *state) model.Phase { return model.Phase(st.GetPhase()) }

// update applies change to the stored state of a system's existing records.
func update(t *txn.Txn, system string, change func(*state)) error {
	return waits.UpdateSystemState(t, system, func(st *waits.SystemState) {
		if st.Existing == nil {
			st.Existing = &state{}
		}
		change(st.Existing)
	})
}

// isGuarded reports whether a system has no key, and must choose between copying and linking its existing records. It is false
// in a dry run.
func isGuarded(t *txn.Txn, system string) bool {
	return t.IsGuarded(system) && !txn.IsDryRun(t)
}

// latestUpdate returns the latest time, on the agent's clock, at which a record may have been changed.
func latestUpdate(rc *plan.Context) int64 {
	at := rc.Rec.Updated
	// The system may report whole seconds, so the change may have come at the end of that second.
	if at.Nanosecond() == 0 {
		at = at.Add(time.Second - time.Millisecond)
	}
	if rc.ClockAhead.Abs() >= plan.MinClockCorrection {
		at = at.Add(-rc.ClockAhead)
	}
	return model.Millis(at)
}

// ForgetExisting removes an unlinked local record from the waiting lists, and from the index by which existing records are
// linked.
func ForgetExisting(t *txn.Txn, system string, key connectors.Key) error {
	st, err := loadExisting(t, system)
	// The index is in use only if the system has chosen to link. With a key, the same rows are the index by natural key, and
	// must stay.
	if err == nil && phaseOf(st).Links() && len(t.PactOf(system).Key) == 0 {
		_, _, err = shadow.DropUnlinked(t.Tx, system, key)
	}
	for _, k := range []model.ExistingKind{model.ExistingWaiting, model.ExistingReleased, model.ExistingIndexed, model.ExistingPassive} {
		if err == nil && st.GetListed() > 0 {
			_, err = unlist(t, system, k, model.KeyItem(key))
		}
	}
	return err
}

// untilDecided returns a system's waiting list of kind k.
func untilDecided(system string, k model.ExistingKind) wait.Until {
	return wait.Until{Owner: system, Event: wait.Decided, Target: string(k)}
}

// has reports whether any of a system's waiting lists of the given kinds has a record.
func has(t *txn.Txn, system string, kinds ...model.ExistingKind) (bool, error) {
	for _, k := range kinds {
		if found, err := untilDecided(system, k).IsAwaited(t.Tx); err != nil || found {
			return found, err
		}
	}
	return false, nil
}

// wake takes up to maxWakeups records from the waiting lists of the given kinds, and enqueues them. done is true if the lists
// are empty now. Otherwise wake asks for another step, in which the caller continues.
func wake(t *txn.Txn, system string, kinds ...model.ExistingKind) (done bool, err error) {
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
			t.WakeAt(t.Now)
			return false, nil
		}
	}
	return true, nil
}

// release enqueues a record that was taken from the waiting list of kind k. A local record that has been linked meanwhile is
// skipped. Any other local record moves to the list ExistingReleased, unless it comes from the list ExistingIndexed.
func release(t *txn.Txn, system string, k model.ExistingKind, subject string) error {
	it, err := model.ParseItem(subject)
	if err != nil {
		return err
	}
	if err := update(t, system, func(st *state) { st.Listed-- }); err != nil {
		return err
	}
	if k == model.ExistingIncoming {
		return waits.EnqueueNow(t, system, it)
	}
	if _, linked, err := t.RecordByKey(system, it.Key()); err != nil || linked {
		return err
	}
	if k != model.ExistingIndexed {
		if err := list(t, system, model.ExistingReleased, it); err != nil {
			return err
		}
	}
	// The local record may be gone by now. With CauseHint, a read that does not find it is not repeated.
	return waits.EnqueueItem(t, system, it, t.Now, false, model.CauseHint)
}

// list adds a record to the waiting list of kind k.
func list(t *txn.Txn, system string, k model.ExistingKind, it model.Item) error {
	if added, err := untilDecided(system, k).At(0, it.String()).Add(t.Tx, nil); err != nil || !added {
		return err
	}
	return update(t, system, func(st *state) { st.Listed++ })
}

// unlist removes a record from the waiting list of kind k, and reports whether the record was on that list.
func unlist(t *txn.Txn, system string, k model.ExistingKind, it model.Item) (bool, error) {
	if st, err := loadExisting(t, system); err != nil || st.GetListed() == 0 {
		return false, err
	}
	if removed, err := untilDecided(system, k).At(0, it.String()).Remove(t.Tx); err != nil || !removed {
		return false, err
	}
	return true, update(t, system, func(st *state) { st.Listed-- })
}

// IsExisting reports whether the unlinked record rc.Rec was in its system before the sync began. Only a table with a primary
// key and a guarded system (see isGuarded) tell existing records from new records. In any other system, the result is true only
// for a record that is still on a waiting list.
func IsExisting(t *txn.Txn, rc *plan.Context) (bool, error) {
	if listed, err := isListed(t, rc.System, rc.Rec.Key); err != nil || listed || !rc.Pact.PrimaryKey && !isGuarded(t, rc.System) {
		return listed, err
	}
	st, err := waits.LoadSystemState(t.Tx, rc.System)
	if err != nil {
		return false, err
	}
	times, err := intents.LoadBackfillTimes(t, rc.System)
	if err != nil {
		return false, err
	}
	switch {
	case rc.Sys.Manual: // Records are shared only on request, so no record counts as existing.
	case rc.Sys.PredatesBackfill(rc.Rec):
		// The record is older than backfill_before, so it counts only if a backfill is sharing it.
		return rc.Backfill, nil
	case times.ConnectedMillis == 0:
		// The store replaces a lost store, so only the system's announcement shows whether its first load is still running.
		own, err := ownAnnouncement(t, rc.System)
		return own.loading && !st.InitialScanDone, err
	case rc.Sys.BackfillBefore.After(time.UnixMilli(times.ConnectedMillis).Add(-recentBackfill)):
		// The binding is meant to share only new records.
	case rc.Pact.PrimaryKey || rc.Rec.Created.IsZero() || rc.Rec.Updated.IsZero():
		// The record's times are missing or are not used, so every record of the system's first listing counts as existing.
		return !st.InitialScanDone, nil
	default:
		// A record that has not changed since the sync began is an existing record.
		return latestUpdate(rc) < times.BeforeMillis, nil
	}
	return false, nil
}

// isListed reports whether a local record is on a waiting list of the existing records that are to be shared.
func isListed(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	if st, err := loadExisting(t, system); err != nil || st.GetListed() == 0 {
		return false, err
	}
	for _, k := range []model.ExistingKind{model.ExistingWaiting, model.ExistingReleased, model.ExistingIndexed} {
		if listed, err := untilDecided(system, k).At(0, model.KeyItem(key).String()).Exists(t.Tx); err != nil || listed {
			return listed, err
		}
	}
	return false, nil
}

// AwaitDecision puts a record on the waiting list of kind k; see [plan.AwaitDecision].
func AwaitDecision(t *txn.Txn, system string, k model.ExistingKind, it model.Item) error {
	if err := list(t, system, k, it); err != nil || !slices.Contains(parkedKinds, k) {
		return err
	}
	// Parked says that some records wait to be enqueued, which AdvanceExisting does after the decision.
	return update(t, system, func(st *state) { st.Parked = true })
}
