package core

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// When two sites concurrently share records with the same natural key, the hub keeps the newer
// value of each field. The losing site then applies its System.OnInitialSync.

// isConcurrentCreate reports whether System.OnInitialSync, not time, decides between a local op and
// a remote version. That requires that neither has a base and both predate the local link, so that
// neither author can have seen the other.
func (s *step) isConcurrentCreate(v *recordCtx, mine, theirs *crdt.Op) (bool, error) {
	if len(v.pact.Key) == 0 || v.sys.OnInitialSync == "" || v.sys.OnInitialSync == InitialSyncNewest || mine.Key.Field.IsPart() || isCounter(v.pact, mine.Key.Field) ||
		mine.Base != (crdt.Base{}) || theirs.Base != (crdt.Base{}) || v.shadow.Fields[mine.Key.Field].Version.ID != mine.ID() {
		return false, nil
	}
	link, err := s.desiredRegister(v.key(crdt.LinkField(s.cfg.Site, v.system)))
	return max(mine.Stamp, theirs.Stamp).Millis() <= link.Op.Stamp.Millis(), err
}

// resolveConcurrentCreate applies System.OnInitialSync to the conflict of a concurrent create.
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

// closeConflictHolds closes the holds of a losing edit whose conflict has been resolved.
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
