package core

import (
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
)

const tableSelected = '+' // system, local key -> nothing

const selectedVersion = 1

// predatesBackfill reports whether a record was last changed before System.BackfillBefore.
func (s *step) predatesBackfill(system string, rec *connectors.Record) bool {
	return !rec.Updated.IsZero() && rec.Updated.Before(s.cfg.Systems[system].BackfillBefore)
}

// selectForBackfill marks an old unlinked record as selected by a backfill. The mark outlasts the
// job, because a brake may hold the record for longer.
func (s *step) selectForBackfill(system string, rec *connectors.Record) error {
	if _, linked, err := s.recordByKey(system, rec.Key); err != nil || linked || !s.predatesBackfill(system, rec) || s.cfg.Systems[system].Manual {
		return err
	}
	return s.tx.Set(pack.Key(tableSelected, system, string(rec.Key)), []byte{selectedVersion})
}

// awaitsBackfill reports whether a record is old and no backfill has selected it.
func (s *step) awaitsBackfill(v *recordCtx) (bool, error) {
	if !s.predatesBackfill(v.system, v.rec) {
		return false, nil
	}
	_, selected, err := s.tx.Get(pack.Key(tableSelected, v.system, string(v.rec.Key)))
	return !selected, err
}
