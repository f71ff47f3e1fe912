package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A new or changed child entry counts toward the change brakes, like a field. Entries that a record
// had when it was linked are part of its create and do not count.

// isAfterLink reports whether atMillis, on the agent's clock, is after the record was linked.
func (s *step) isAfterLink(v *recordCtx, atMillis int64) (bool, error) {
	link, err := s.desiredRegister(v.key(crdt.LinkField(s.cfg.Site, v.system)))
	return atMillis-s.self.AheadMillis > link.Op.Stamp.Millis(), err
}

// brakeNewEntry applies the brake to a local entry that is not shared yet, and reports whether the
// entry is held. A held entry stays held when the record is linked again.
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

// brakeOutgoingEntry applies the brake to a new or changed local entry, and reports whether the
// entry is held.
func (s *step) brakeOutgoingEntry(v *recordCtx, rule CollectionRule, child crdt.RecordID) (bool, error) {
	if h, _, err := s.loadHold(v.system, child, rule.Field()); err != nil || h.Code == BrakeChangeOut.Code() {
		return true, err // already held; use no budget, so that later entries are reached
	}
	return s.applyBrake(BrakeChangeOut, Hold{
		System: v.system, Record: child, Field: rule.Field(), Key: v.shadow.Key, Outgoing: true,
		Message: "more was written or changed here within an hour than the brake lets travel",
	})
}

// brakeIncomingEntry applies the brake to the write of a remote entry, and reports whether the
// write is held.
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

// moveEntryHolds moves the holds of a record's entries to its new key, until the step's budget is
// exhausted.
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

// moveUnsentEntryHolds moves the holds of unshared entries, whose IDs depend on the record's key.
func (s *step) moveUnsentEntryHolds(v *recordCtx, rule CollectionRule) error {
	entryLinks, err := shadow.EntryLinks(s.tx, v.system, v.shadow.ID, rule.Collection())
	if err != nil || isReplacedRecord(v) { // a recreated record's entry keys identify other entries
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

// moveHold moves one hold, if it exists, together with its resolution.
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
