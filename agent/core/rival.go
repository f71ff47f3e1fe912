package core

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Two sides that share the same natural key before either hears of the other meet in the
// merge, where the newer value stands. The side that lost then follows its OnInitialSync.

// isConcurrentCreate reports whether OnInitialSync, and not time, decides between an own op and a version from
// elsewhere. Both were made on nothing, and were there when the record was tied here: neither
// can be an edit by somebody who had seen the other.
func (s *step) isConcurrentCreate(v *recordCtx, mine, theirs *crdt.Op) (bool, error) {
	if len(v.pact.Key) == 0 || v.sys.OnInitialSync == "" || v.sys.OnInitialSync == InitialSyncNewest || mine.Key.Field.IsPart() || isCounter(v.pact, mine.Key.Field) ||
		mine.Base != (crdt.Base{}) || theirs.Base != (crdt.Base{}) || v.shadow.Fields[mine.Key.Field].Version.ID != mine.ID() {
		return false, nil
	}
	link, err := s.desiredRegister(v.key(crdt.LinkField(s.cfg.Site, v.system)))
	return max(mine.Stamp, theirs.Stamp).Millis() <= link.Op.Stamp.Millis(), err
}

// resolveConcurrentCreate answers the conflict of two rivals; what is decided closes its record.
func (s *step) resolveConcurrentCreate(v *recordCtx, c *Conflict, mine value.Value) error {
	switch v.sys.OnInitialSync {
	case InitialSyncLocal:
		return s.emitPreferred(v, c, mine, c.Current.Origin)
	case InitialSyncHold:
		return s.holdConflict(v, c, codeConflictAsk, "both sides had a value when they first met; a person decides which one stands")
	default:
		return s.restateWinner(v, c, &defendedEdit{})
	}
}

// closeConflictHolds ends the holds of a rival whose conflict record was closed.
func (s *step) closeConflictHolds(loser *crdt.Op) error {
	for _, system := range s.systemsOf(loser.Key.Pact) {
		h, _, err := s.loadHold(system, loser.Key.Record, loser.Key.Field)
		if err == nil && isConflictHold(&h) && h.Version == loser.ID() {
			err = s.closeHold(system, h.Record, h.Field)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
