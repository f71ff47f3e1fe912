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
func (t *step) isConcurrentCreate(rc *recordCtx, mine, theirs *crdt.Op) (bool, error) {
	if len(rc.pact.Key) == 0 || rc.sys.OnInitialSync == "" || rc.sys.OnInitialSync == InitialSyncNewest || mine.Key.Field.IsPart() || isCounter(rc.pact, mine.Key.Field) ||
		mine.Base != (crdt.Base{}) || theirs.Base != (crdt.Base{}) || rc.shadow.Fields[mine.Key.Field].Version.ID != mine.ID() {
		return false, nil
	}
	link, err := t.desiredRegister(rc.key(crdt.LinkField(t.cfg.Site, rc.system)))
	return max(mine.Stamp, theirs.Stamp).Millis() <= link.Op.Stamp.Millis(), err
}

// resolveConcurrentCreate applies System.OnInitialSync to the conflict of a concurrent create.
func (t *step) resolveConcurrentCreate(rc *recordCtx, c *Conflict, mine value.Value) error {
	switch rc.sys.OnInitialSync {
	case InitialSyncLocal:
		return t.emitPreferred(rc, c, mine, c.Current.Origin)
	case InitialSyncHold:
		return t.holdConflict(rc, c, codeConflictAsk, "both sides had a value when they first met; a person decides which one stands")
	default:
		return t.restateWinner(rc, c, &defendedEdit{})
	}
}

// closeConflictHolds closes the holds of a losing edit whose conflict has been resolved.
func (t *step) closeConflictHolds(loser *crdt.Op) error {
	for _, system := range t.systemsOf(loser.Key.Pact) {
		h, _, err := t.loadHold(system, loser.Key.Record, loser.Key.Field)
		if err == nil && isConflictHold(&h) && h.Version == loser.ID() {
			err = t.closeHold(system, h.Record, h.Field)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
