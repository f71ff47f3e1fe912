package intents

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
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
	// BeforeMillis is the time before which a record's last change makes it part of a backfill.
	BeforeMillis int64
}

func LoadBackfillTimes(t *txn.Txn, system string) (times backfillTimes, ok bool, err error) {
	b, ok, err := t.Tx.Get(pack.Key(tableBackfill, system))
	if err != nil {
		return times, false, err
	}
	if !ok {
		return times, false, nil
	}
	r := pack.NewReader(b, backfillTimesVersion)
	times = backfillTimes{connectedMillis: r.Int(), BeforeMillis: r.Int()}
	return times, true, r.Close("backfill times")
}

func PutBackfillTimes(t *txn.Txn, system string, times backfillTimes) error {
	w := pack.NewWriter(backfillTimesVersion)
	w.Int(times.connectedMillis)
	w.Int(times.BeforeMillis)
	return t.Tx.Set(pack.Key(tableBackfill, system), w.Bytes())
}

// NoteConnected starts the first load of a system, unless it is known. A store that
// replaces a lost one has no first load: the changes that it missed were live edits.
func NoteConnected(t *txn.Txn, system string, replacesLostStore bool) error {
	times, known, err := LoadBackfillTimes(t, system)
	if err != nil {
		return err
	}
	if known {
		return nil
	}
	if !replacesLostStore {
		times = backfillTimes{connectedMillis: t.Now, BeforeMillis: t.Now}
	}
	return PutBackfillTimes(t, system, times)
}

// isQuietWrite reports whether a write contains only backfilled content.
func isQuietWrite(t *txn.Txn, system string, in *Intent) (bool, error) {
	p := t.PactOf(system)
	life, err := t.DesiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: in.Record, Field: crdt.FieldLifecycle})
	if err != nil {
		return false, err
	}
	mark, err := t.DesiredRegister(life.Op.Key.Sibling(crdt.BackfillField(life.Op.Author.Site, life.Op.Author.Agent)))
	if err != nil {
		return false, err
	}
	times, _, err := LoadBackfillTimes(t, system)
	if err != nil {
		return false, err
	}
	pastMillis := max(mark.Op.Stamp.Millis(), times.connectedMillis-t.Self.AheadMillis-1)
	switch in.Kind {
	case connectors.WriteCreate:
		return life.Op.Stamp.Millis() <= pastMillis, nil
	case connectors.WriteAddEntry:
		return life.Op.Stamp.Millis() <= pastMillis && !in.Entry.At.IsZero() && model.Millis(in.Entry.At) <= pastMillis, nil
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
