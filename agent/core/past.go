package core

import (
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
)

const tableSelected = '+' // system, local key -> nothing

const selectedVersion = 1

// predatesBackfill reports whether a record was last changed before System.BackfillBefore.
func (t *step) predatesBackfill(system string, rec *connectors.Record) bool {
	return !rec.Updated.IsZero() && rec.Updated.Before(t.cfg.Systems[system].BackfillBefore)
}

// selectForBackfill marks an old unlinked record as selected by a backfill. The mark outlasts the
// job, because a brake may hold the record for longer.
func (t *step) selectForBackfill(system string, rec *connectors.Record) error {
	if _, linked, err := t.recordByKey(system, rec.Key); err != nil || linked || !t.predatesBackfill(system, rec) || t.cfg.Systems[system].Manual {
		return err
	}
	return t.tx.Set(pack.Key(tableSelected, system, string(rec.Key)), []byte{selectedVersion})
}

// awaitsBackfill reports whether a record is old and no backfill has selected it.
func (t *step) awaitsBackfill(rc *recordCtx) (bool, error) {
	if !t.predatesBackfill(rc.system, rc.rec) {
		return false, nil
	}
	_, selected, err := t.tx.Get(pack.Key(tableSelected, rc.system, string(rc.rec.Key)))
	return !selected, err
}
