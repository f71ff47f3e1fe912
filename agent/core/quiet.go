package core

import (
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Writes that only copy a record's existing content are quiet: they ask the system not to notify
// its users. A record's age does not distinguish a backfill from a live edit, because a user may
// share an old record today. So the site that shares a record by a backfill marks it in a
// crdt.BackfillField, and everything up to the stamp of that mark counts as backfill. So does
// everything from before a system was first connected.

const tableBackfill = '%' // system -> backfillTimes

const backfillTimesVersion = 1

// backfillTimes holds two times of one system, on the agent's clock.
type backfillTimes struct {
	// connectedMillis is when the agent first ran with the system, or 0 if that is unknown.
	connectedMillis int64
	// beforeMillis is the time before which a record's last change makes it part of a backfill.
	beforeMillis int64
}

func (t *step) loadBackfillTimes(system string) (times backfillTimes, ok bool, err error) {
	b, ok, err := t.tx.Get(pack.Key(tableBackfill, system))
	if err != nil {
		return times, false, err
	}
	if !ok {
		return times, false, nil
	}
	r := pack.NewReader(b, backfillTimesVersion)
	times = backfillTimes{connectedMillis: r.Int(), beforeMillis: r.Int()}
	return times, true, r.Close("backfill times")
}

func (t *step) putBackfillTimes(system string, times backfillTimes) error {
	w := pack.NewWriter(backfillTimesVersion)
	w.Int(times.connectedMillis)
	w.Int(times.beforeMillis)
	return t.tx.Set(pack.Key(tableBackfill, system), w.Bytes())
}

// noteConnected starts the first load of a system, unless it is known. A store that
// replaces a lost one has no first load: the changes that it missed were live edits.
func (t *step) noteConnected(system string, replacesLostStore bool) error {
	times, known, err := t.loadBackfillTimes(system)
	if err != nil {
		return err
	}
	if known {
		return nil
	}
	if !replacesLostStore {
		times = backfillTimes{connectedMillis: t.now, beforeMillis: t.now}
	}
	return t.putBackfillTimes(system, times)
}

// noteBackfillJob makes the records that a job shares count as a backfill, except those
// that changed since the last poll.
func (t *step) noteBackfillJob(system string, j *Job) error {
	if j.DryRun {
		return nil
	}
	st, err := loadSystemState(t.tx, system)
	if err != nil {
		return err
	}
	times, _, err := t.loadBackfillTimes(system)
	if err != nil {
		return err
	}
	times.beforeMillis = max(times.beforeMillis, min(j.StartedMillis, st.ListedMillis))
	return t.putBackfillTimes(system, times)
}

// markBackfill marks a record that is being shared, unless a live edit caused that.
func (t *step) markBackfill(rc *recordCtx) error {
	times, _, err := t.loadBackfillTimes(rc.system)
	if err != nil {
		return err
	}
	updatedMillis := millis(rc.rec.Updated)
	if rc.clockAhead.Abs() >= minClockCorrection {
		updatedMillis -= rc.clockAhead.Milliseconds()
	}
	if rc.rec.Updated.IsZero() || updatedMillis >= times.beforeMillis {
		return nil
	}
	key := rc.key(crdt.BackfillField(t.cfg.Site, t.cfg.Agent))
	r, err := t.desiredRegister(key)
	if err != nil {
		return err
	}
	if !r.IsZero() {
		return nil
	}
	_, _, err = t.emitOp(opSpec{key: key, value: value.Bool(true), system: rc.system, when: editTime{class: crdt.EvidencePoll}})
	return err
}

// isQuietWrite reports whether a write contains only backfilled content.
func (t *step) isQuietWrite(system string, in *intent) (bool, error) {
	p := t.pactOf(system)
	life, err := t.desiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: in.Record, Field: crdt.FieldLifecycle})
	if err != nil {
		return false, err
	}
	mark, err := t.desiredRegister(life.Op.Key.Sibling(crdt.BackfillField(life.Op.Author.Site, life.Op.Author.Agent)))
	if err != nil {
		return false, err
	}
	times, _, err := t.loadBackfillTimes(system)
	if err != nil {
		return false, err
	}
	pastMillis := max(mark.Op.Stamp.Millis(), times.connectedMillis-t.self.AheadMillis-1)
	switch in.Kind {
	case connectors.WriteCreate:
		return life.Op.Stamp.Millis() <= pastMillis, nil
	case connectors.WriteAddEntry:
		return life.Op.Stamp.Millis() <= pastMillis && !in.Entry.At.IsZero() && millis(in.Entry.At) <= pastMillis, nil
	case connectors.WriteUpdate: // such as the transitions to a status
		for _, f := range in.Fields {
			if f.Version.Stamp == 0 || f.Version.Stamp.Millis() > pastMillis {
				return false, nil
			}
		}
		return true, nil
	}
	return false, nil
}
