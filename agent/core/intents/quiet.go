package intents

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Writes that only copy a record's existing content are quiet: they ask the system not to notify its users. A record's age does
// not distinguish a backfill from a live edit, because a user may share an old record today. So the site that shares a record by
// a backfill says so in a register of the record, its crdt.BackfillField. All content up to the stamp of that register counts as
// backfill.
//
// All content from before a system was first connected also counts as backfill, and is called the system's first load. This file
// stores the times that decide which content that is. ConnectedMillis is when the system was first connected. BeforeMillis starts
// out equal to it, and a job, such as a backfill, may move it.

var backfillTimes = table.BackfillTimes.Buffered()

// LoadBackfillTimes returns the times before which a system's content counts as backfill. A caller that
// changes them must call PutBackfillTimes.
func LoadBackfillTimes(t *txn.Txn, system string) (*agentv1.BackfillTimes, error) {
	return backfillTimes.At(system).Load(t.Tx)
}

// PutBackfillTimes stores the backfill times of a system.
func PutBackfillTimes(t *txn.Txn, system string, times *agentv1.BackfillTimes) error {
	return backfillTimes.At(system).Put(t.Tx, times)
}

// InitBackfillTimes records the present as the time when a system was first connected, unless the system has backfill times
// already. If replacesLostStore is true, the times stay zero. Such a store has no first load, because the changes that it has
// missed were live edits.
func InitBackfillTimes(t *txn.Txn, system string, replacesLostStore bool) error {
	row := backfillTimes.At(system)
	times, known, err := row.Get(t.Tx)
	if err != nil {
		return err
	}
	if known {
		return nil
	}
	if !replacesLostStore {
		times.ConnectedMillis, times.BeforeMillis = t.Now, t.Now
	}
	return row.Put(t.Tx, times)
}

// CorrectBackfillTimes moves the backfill times of a system to the present, if the agent's clock has been set back to before
// those times. New records would otherwise count as old records until the clock has caught up.
func CorrectBackfillTimes(t *txn.Txn, system string) error {
	times, err := LoadBackfillTimes(t, system)
	if err != nil {
		return err
	}
	if max(times.ConnectedMillis, times.BeforeMillis) <= t.Now+plan.MinClockCorrection.Milliseconds() {
		return nil
	}
	// Remember that the time of the connection is no longer the real one, so that the rules do not rely on it.
	times.ClockSetBack = times.ClockSetBack || times.ConnectedMillis > t.Now
	times.ConnectedMillis, times.BeforeMillis = min(times.ConnectedMillis, t.Now), min(times.BeforeMillis, t.Now)
	return PutBackfillTimes(t, system, times)
}

// ForgetFirstLoad undoes InitBackfillTimes for the systems of a pact, in a store that turns out to replace a lost store. A time
// that a job has set stays.
func ForgetFirstLoad(t *txn.Txn, name crdt.Pact) error {
	for _, system := range t.SystemsOf(name) {
		times, err := LoadBackfillTimes(t, system)
		if err != nil {
			return err
		}
		// The two times are equal unless a job has moved BeforeMillis.
		if times.BeforeMillis == times.ConnectedMillis {
			times.BeforeMillis = 0
		}
		times.ConnectedMillis = 0
		if err := PutBackfillTimes(t, system, times); err != nil {
			return err
		}
	}
	return nil
}
