package intents

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Writes that only copy a record's existing content are quiet: they ask the system not to notify
// its users. A record's age does not distinguish a backfill from a live edit, because a user may
// share an old record today. So the site that shares a record by a backfill marks it in a
// crdt.BackfillField, and everything up to the stamp of that mark counts as backfill. So does
// everything from before a system was first connected.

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

// InitBackfillTimes records when a system was first connected, if that is new. A store that
// replaces a lost one has no first load: the changes that it missed were live edits.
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

// CorrectBackfillTimes moves the backfill times of a system to the present if the agent's clock has been set back
// to before them. New records would otherwise count as old ones until the clock has caught up.
func CorrectBackfillTimes(t *txn.Txn, system string) error {
	times, err := LoadBackfillTimes(t, system)
	if err != nil {
		return err
	}
	if max(times.ConnectedMillis, times.BeforeMillis) <= t.Now+plan.MinClockCorrection.Milliseconds() {
		return nil
	}
	times.ClockSetBack = times.ClockSetBack || times.ConnectedMillis > t.Now
	times.ConnectedMillis, times.BeforeMillis = min(times.ConnectedMillis, t.Now), min(times.BeforeMillis, t.Now)
	return PutBackfillTimes(t, system, times)
}

// ForgetFirstLoad undoes InitBackfillTimes for the systems of a pact, in a store that turns out to
// replace a lost one. A time that a job has set stays.
func ForgetFirstLoad(t *txn.Txn, name crdt.Pact) error {
	for _, system := range t.SystemsOf(name) {
		times, err := LoadBackfillTimes(t, system)
		if err != nil {
			return err
		}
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

// backfillBounds returns the times, on the hub's clock, at which a record was created, at which its
// origin marked it as backfill (0 if it did not), and just before the system was first connected.
func backfillBounds(t *txn.Txn, system string, id crdt.RecordID) (created, marked, connected int64, err error) {
	p := t.PactOf(system)
	life, err := t.DesiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil {
		return 0, 0, 0, err
	}
	mark, err := t.DesiredRegister(life.Op.Key.Sibling(crdt.BackfillField(life.Op.Author.Site, life.Op.Author.Agent)))
	if err != nil {
		return 0, 0, 0, err
	}
	times, err := LoadBackfillTimes(t, system)
	if err != nil {
		return 0, 0, 0, err
	}
	return life.Op.Stamp.Millis(), mark.Op.Stamp.Millis(), times.ConnectedMillis - t.Self.AheadMillis - 1, nil
}

// BackfilledUntil returns the time, on the hub's clock, up to which the content of a record certainly
// counts as backfill, or 0 if none does.
func BackfilledUntil(t *txn.Txn, system string, id crdt.RecordID) (millis int64, err error) {
	created, marked, connected, err := backfillBounds(t, system, id)
	if err != nil {
		return 0, err
	}
	times, err := LoadBackfillTimes(t, system)
	if err != nil {
		return 0, err
	}
	if times.ClockSetBack {
		connected = 0
	}
	// A system that reports whole seconds makes a record look older than it is.
	if millis = max(marked, connected-plan.MinClockCorrection.Milliseconds()); created > millis {
		return 0, nil
	}
	return millis, nil
}

// isQuietWrite reports whether a write contains only backfilled content.
func isQuietWrite(t *txn.Txn, system string, in *plan.Intent) (bool, error) {
	created, marked, connected, err := backfillBounds(t, system, in.Record)
	if err != nil {
		return false, err
	}
	pastMillis := max(marked, connected)
	switch in.Kind {
	case connectors.WriteCreate:
		return created <= pastMillis, nil
	case connectors.WriteAddEntry:
		return created <= pastMillis && !in.Entry.At.IsZero() && model.Millis(in.Entry.At) <= pastMillis, nil
	case connectors.WriteUpdate: // such as the transitions to a status
		for _, f := range in.Fields.All() {
			if f.Version.Stamp == 0 || f.Version.Stamp.Millis() > pastMillis {
				return false, nil
			}
		}
		return true, nil
	}
	return false, nil
}
