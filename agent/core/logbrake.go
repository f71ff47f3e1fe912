package core

import (
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// An entry of a log that is new or changed counts among the changes, as a field does. What a
// record had when it was tied here came with it, and was counted as one create.

// sinceTied reports whether something was written after its record was tied to the local one;
// atMillis is on this agent's clock.
func (s *step) sinceTied(v *view, atMillis int64) (bool, error) {
	link, err := s.desired(v.key(crdt.LinkField(s.cfg.Site, v.system)))
	return atMillis-s.self.AheadMillis > link.Op.Stamp.Millis(), err
}

// newEntryBraked reports whether the brake holds a local entry that the pact does not have.
// What it holds stays held when the record is tied anew.
func (s *step) newEntryBraked(v *view, rule LogRule, c *connectors.Entry, child crdt.RecordID) (bool, error) {
	fresh, err := s.sinceTied(v, millis(c.At)-v.ahead.Milliseconds())
	if err != nil {
		return false, err
	}
	if fresh {
		return s.entryBrakedOut(v, rule, child)
	}
	h, _, err := s.holdOf(v.system, child, rule.Field())
	return h.Code == BrakeChangeOut.Code(), err
}

// entryBrakedOut reports whether the brake holds a local entry that is new or changed.
func (s *step) entryBrakedOut(v *view, rule LogRule, child crdt.RecordID) (bool, error) {
	if h, _, err := s.holdOf(v.system, child, rule.Field()); err != nil || h.Code == BrakeChangeOut.Code() {
		return true, err // it takes no room in this step, so that those behind it have their turn
	}
	return s.entryBraked(BrakeChangeOut, Hold{
		System: v.system, Record: child, Field: rule.Field(), Key: v.sh.Key, Outgoing: true,
		Message: "more was written or changed here within an hour than the brake lets travel",
	})
}

// entryBrakedIn reports whether the brake holds a write of an entry from elsewhere.
func (s *step) entryBrakedIn(v *view, e *entry, kind connectors.WriteKind) (bool, error) {
	if kind == connectors.WriteWithdraw {
		return false, nil
	}
	if kind == connectors.WriteAppend {
		if fresh, err := s.sinceTied(v, e.atMillis); err != nil || !fresh {
			return false, err
		}
	}
	return s.entryBraked(BrakeChangeIn, Hold{
		System: v.system, Record: e.child, Key: v.sh.Key, Version: e.standing,
		Message: "more was to be written or changed here within an hour than the brake allows",
	})
}

// entryBraked is braked, and counts the room that a hold takes in this step.
func (s *step) entryBraked(kind BrakeKind, h Hold) (bool, error) {
	stopped, err := s.braked(kind, h)
	if stopped {
		s.saidBytes += opBytes
	}
	return stopped, err
}
