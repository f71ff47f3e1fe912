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
func (t *step) isAfterLink(rc *recordCtx, atMillis int64) (bool, error) {
	link, err := t.desiredRegister(rc.key(crdt.LinkField(t.cfg.Site, rc.system)))
	return atMillis-t.self.AheadMillis > link.Op.Stamp.Millis(), err
}

// brakeNewEntry applies the brake to a local entry that is not shared yet, and reports whether the
// entry is held. A held entry stays held when the record is linked again.
func (t *step) brakeNewEntry(rc *recordCtx, rule CollectionRule, c *connectors.Entry, child crdt.RecordID) (bool, error) {
	fresh, err := t.isAfterLink(rc, millis(c.At)-rc.clockAhead.Milliseconds())
	if err != nil {
		return false, err
	}
	if fresh {
		return t.brakeOutgoingEntry(rc, rule, child)
	}
	h, _, err := t.loadHold(rc.system, child, rule.Field())
	return h.Code == BrakeChangeOut.Code(), err
}

// brakeOutgoingEntry applies the brake to a new or changed local entry, and reports whether the
// entry is held.
func (t *step) brakeOutgoingEntry(rc *recordCtx, rule CollectionRule, child crdt.RecordID) (bool, error) {
	if h, _, err := t.loadHold(rc.system, child, rule.Field()); err != nil || h.Code == BrakeChangeOut.Code() {
		return true, err // already held; use no budget, so that later entries are reached
	}
	return t.applyBrake(BrakeChangeOut, Hold{
		System: rc.system, Record: child, Field: rule.Field(), Key: rc.shadow.Key, Outgoing: true,
		Message: "more was written or changed here within an hour than the brake lets travel",
	})
}

// brakeIncomingEntry applies the brake to the write of a remote entry, and reports whether the
// write is held.
func (t *step) brakeIncomingEntry(rc *recordCtx, e *entry, kind connectors.WriteKind) (bool, error) {
	if kind == connectors.WriteDeleteEntry {
		return false, nil
	}
	if kind == connectors.WriteAddEntry {
		if fresh, err := t.isAfterLink(rc, e.atMillis); err != nil || !fresh {
			return false, err
		}
	}
	return t.applyBrake(BrakeChangeIn, Hold{
		System: rc.system, Record: e.child, Key: rc.shadow.Key, Version: e.version,
		Message: "more was to be written or changed here within an hour than the brake allows",
	})
}

// moveEntryHolds moves the holds of a record's entries to its new key, until the step's budget is
// exhausted.
func (t *step) moveEntryHolds(rc *recordCtx) error {
	children, err := inbox.Children(t.tx, rc.pact.Name, rc.shadow.ID)
	if err != nil {
		return err
	}
	fields := []crdt.Field{""}
	for _, rule := range rc.sys.Binding.Collections() {
		fields = append(fields, rule.Field())
		if err := t.moveUnsentEntryHolds(rc, rule); err != nil {
			return err
		}
	}
	for _, child := range children {
		for _, f := range fields {
			if err := t.moveHold(rc, f, child, child); err != nil {
				return err
			}
		}
	}
	return nil
}

// moveUnsentEntryHolds moves the holds of unshared entries, whose IDs depend on the record's key.
func (t *step) moveUnsentEntryHolds(rc *recordCtx, rule CollectionRule) error {
	entryLinks, err := shadow.EntryLinks(t.tx, rc.system, rc.shadow.ID, rule.Collection())
	if err != nil || isReplacedRecord(rc) { // a recreated record's entry keys identify other entries
		return err
	}
	l := &collectionCtx{rule: rule, observed: rc.rec.Children[rule.Collection()], entryLinks: entryLinks}
	moved := &recordCtx{system: rc.system, shadow: &shadow.Record{Key: rc.rec.Key}}
	for i := range l.observed {
		if c := &l.observed[i]; l.isUnlinked(c) {
			if err := t.moveHold(rc, rule.Field(), t.childIDOf(rc, l, c), t.childIDOf(moved, l, c)); err != nil {
				return err
			}
		}
	}
	return nil
}

// moveHold moves one hold, if it exists, together with its resolution.
func (t *step) moveHold(rc *recordCtx, f crdt.Field, from, to crdt.RecordID) error {
	h, held, err := t.loadHold(rc.system, from, f)
	if err != nil || !held || h.Key == rc.rec.Key || t.budgetExhausted() {
		return err
	}
	resolution, resolved, err := ResolutionOf(t.tx, &h)
	if from != to {
		err = errors.Join(err, t.closeHold(rc.system, from, f))
		if resolved {
			err = errors.Join(err, t.tx.Set(resolutionKey(rc.system, to, f), encodeResolution(resolution)))
		}
	}
	h.Record, h.Key = to, rc.rec.Key
	return errors.Join(err, t.openHold(h))
}
