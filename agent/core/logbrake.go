package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// An entry of a log that is new or changed counts among the changes, as a field does. What a
// record had when it was tied here came with it, and was counted as one create.

// isAfterLink reports whether something was written after its record was tied to the local one;
// atMillis is on this agent's clock.
func (s *step) isAfterLink(v *recordCtx, atMillis int64) (bool, error) {
	link, err := s.desiredRegister(v.key(crdt.LinkField(s.cfg.Site, v.system)))
	return atMillis-s.self.AheadMillis > link.Op.Stamp.Millis(), err
}

// brakeNewEntry reports whether the brake holds a local entry that the pact does not have.
// What it holds stays held when the record is tied anew.
func (s *step) brakeNewEntry(v *recordCtx, rule CollectionRule, c *connectors.Entry, child crdt.RecordID) (bool, error) {
	fresh, err := s.isAfterLink(v, millis(c.At)-v.clockAhead.Milliseconds())
	if err != nil {
		return false, err
	}
	if fresh {
		return s.brakeOutgoingEntry(v, rule, child)
	}
	h, _, err := s.loadHold(v.system, child, rule.Field())
	return h.Code == BrakeChangeOut.Code(), err
}

// brakeOutgoingEntry reports whether the brake holds a local entry that is new or changed.
func (s *step) brakeOutgoingEntry(v *recordCtx, rule CollectionRule, child crdt.RecordID) (bool, error) {
	if h, _, err := s.loadHold(v.system, child, rule.Field()); err != nil || h.Code == BrakeChangeOut.Code() {
		return true, err // it takes no room in this step, so that those behind it have their turn
	}
	return s.applyBrake(BrakeChangeOut, Hold{
		System: v.system, Record: child, Field: rule.Field(), Key: v.shadow.Key, Outgoing: true,
		Message: "more was written or changed here within an hour than the brake lets travel",
	})
}

// brakeIncomingEntry reports whether the brake holds a write of an entry from elsewhere.
func (s *step) brakeIncomingEntry(v *recordCtx, e *entry, kind connectors.WriteKind) (bool, error) {
	if kind == connectors.WriteDeleteEntry {
		return false, nil
	}
	if kind == connectors.WriteAddEntry {
		if fresh, err := s.isAfterLink(v, e.atMillis); err != nil || !fresh {
			return false, err
		}
	}
	return s.applyBrake(BrakeChangeIn, Hold{
		System: v.system, Record: e.child, Key: v.shadow.Key, Version: e.version,
		Message: "more was to be written or changed here within an hour than the brake allows",
	})
}

// moveEntryHolds takes the holds of entries along to a record's new key, until the step is full.
func (s *step) moveEntryHolds(v *recordCtx) error {
	children, err := inbox.Children(s.tx, v.pact.Name, v.shadow.ID)
	if err != nil {
		return err
	}
	fields := []crdt.Field{""}
	for _, rule := range v.sys.Binding.Collections() {
		fields = append(fields, rule.Field())
		if err := s.moveUnsentEntryHolds(v, rule); err != nil {
			return err
		}
	}
	for _, child := range children {
		for _, f := range fields {
			if err := s.moveHold(v, f, child, child); err != nil {
				return err
			}
		}
	}
	return nil
}

// moveUnsentEntryHolds is moveEntryHolds for entries that the pact lacks: their ids change with the key.
func (s *step) moveUnsentEntryHolds(v *recordCtx, rule CollectionRule) error {
	entryLinks, err := shadow.EntryLinks(s.tx, v.system, v.shadow.ID, rule.Collection())
	if err != nil || isReplacedRecord(v) { // its keys name other entries
		return err
	}
	l := &collectionCtx{rule: rule, observed: v.rec.Children[rule.Collection()], entryLinks: entryLinks}
	moved := &recordCtx{system: v.system, shadow: &shadow.Record{Key: v.rec.Key}}
	for i := range l.observed {
		if c := &l.observed[i]; l.isUnlinked(c) {
			if err := s.moveHold(v, rule.Field(), s.childIDOf(v, l, c), s.childIDOf(moved, l, c)); err != nil {
				return err
			}
		}
	}
	return nil
}

// moveHold moves one hold, if it is there, with what a person said of it.
func (s *step) moveHold(v *recordCtx, f crdt.Field, from, to crdt.RecordID) error {
	h, held, err := s.loadHold(v.system, from, f)
	if err != nil || !held || h.Key == v.rec.Key || s.budgetExhausted() {
		return err
	}
	resolution, resolved, err := ResolutionOf(s.tx, &h)
	if from != to {
		err = errors.Join(err, s.closeHold(v.system, from, f))
		if resolved {
			err = errors.Join(err, s.tx.Set(resolutionKey(v.system, to, f), encodeResolution(resolution)))
		}
	}
	h.Record, h.Key = to, v.rec.Key
	return errors.Join(err, s.openHold(h))
}
