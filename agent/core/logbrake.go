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

// sinceTied reports whether something was written after its record was tied to the local one;
// atMillis is on this agent's clock.
func (s *step) sinceTied(v *view, atMillis int64) (bool, error) {
	link, err := s.desired(v.key(crdt.LinkField(s.cfg.Site, v.system)))
	return atMillis-s.self.AheadMillis > link.Op.Stamp.Millis(), err
}

// newEntryBraked reports whether the brake holds a local entry that the pact does not have.
// What it holds stays held when the record is tied anew.
func (s *step) newEntryBraked(v *view, rule CollectionRule, c *connectors.Entry, child crdt.RecordID) (bool, error) {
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
func (s *step) entryBrakedOut(v *view, rule CollectionRule, child crdt.RecordID) (bool, error) {
	if h, _, err := s.holdOf(v.system, child, rule.Field()); err != nil || h.Code == BrakeChangeOut.Code() {
		return true, err // it takes no room in this step, so that those behind it have their turn
	}
	return s.braked(BrakeChangeOut, Hold{
		System: v.system, Record: child, Field: rule.Field(), Key: v.sh.Key, Outgoing: true,
		Message: "more was written or changed here within an hour than the brake lets travel",
	})
}

// entryBrakedIn reports whether the brake holds a write of an entry from elsewhere.
func (s *step) entryBrakedIn(v *view, e *entry, kind connectors.WriteKind) (bool, error) {
	if kind == connectors.WriteDeleteEntry {
		return false, nil
	}
	if kind == connectors.WriteAddEntry {
		if fresh, err := s.sinceTied(v, e.atMillis); err != nil || !fresh {
			return false, err
		}
	}
	return s.braked(BrakeChangeIn, Hold{
		System: v.system, Record: e.child, Key: v.sh.Key, Version: e.standing,
		Message: "more was to be written or changed here within an hour than the brake allows",
	})
}

// moveHolds takes the holds of entries along to a record's new key, until the step is full.
func (s *step) moveHolds(v *view) error {
	children, err := inbox.Children(s.tx, v.pact.Name, v.sh.ID)
	if err != nil {
		return err
	}
	fields := []crdt.Field{""}
	for _, rule := range v.sys.Binding.Collections() {
		fields = append(fields, rule.Field())
		if err := s.moveUnsaidHolds(v, rule); err != nil {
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

// moveUnsaidHolds is moveHolds for entries that the pact lacks: their ids change with the key.
func (s *step) moveUnsaidHolds(v *view, rule CollectionRule) error {
	ties, err := shadow.EntryLinks(s.tx, v.system, v.sh.ID, rule.Collection())
	if err != nil || another(v) { // its keys name other entries
		return err
	}
	l := &logView{rule: rule, shown: v.rec.Children[rule.Collection()], ties: ties}
	moved := &view{system: v.system, sh: &shadow.Record{Key: v.rec.Key}}
	for i := range l.shown {
		if c := &l.shown[i]; l.untied(c) {
			if err := s.moveHold(v, rule.Field(), s.childOf(v, l, c), s.childOf(moved, l, c)); err != nil {
				return err
			}
		}
	}
	return nil
}

// moveHold moves one hold, if it is there, with what a person said of it.
func (s *step) moveHold(v *view, f crdt.Field, from, to crdt.RecordID) error {
	h, held, err := s.holdOf(v.system, from, f)
	if err != nil || !held || h.Key == v.rec.Key || s.full() {
		return err
	}
	word, said, err := ResolutionOf(s.tx, &h)
	if from != to {
		err = errors.Join(err, s.free(v.system, from, f))
		if said {
			err = errors.Join(err, s.tx.Set(wordKey(v.system, to, f), encodeWord(word)))
		}
	}
	h.Record, h.Key = to, v.rec.Key
	return errors.Join(err, s.hold(h))
}
