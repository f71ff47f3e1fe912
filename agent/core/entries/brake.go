package entries

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A new or changed child entry counts toward the change brakes, like a field. Entries that a record
// had when it was linked are part of its create and do not count.

// isAfterLink reports whether atMillis, on the agent's clock, is after the record was linked.
func isAfterLink(t *txn.Txn, rc *record.Context, atMillis int64) (bool, error) {
	link, err := t.DesiredRegister(rc.Key(crdt.LinkField(t.Config.Site, rc.System)))
	return atMillis-t.Self.AheadMillis > link.Op.Stamp.Millis(), err
}

// brakeNewEntry applies the brake to a local entry that is not shared yet, and reports whether the
// entry is held. A held entry stays held when the record is linked again.
func brakeNewEntry(t *txn.Txn, rc *record.Context, rule model.CollectionRule, c *connectors.Entry, child crdt.RecordID) (bool, error) {
	if unshared, err := isFromUnsharedRecord(t, rc, c); err != nil {
		return false, err
	} else if unshared {
		return holdCarriedEntry(t, rc, rule, c, child)
	}
	fresh, err := isAfterLink(t, rc, model.Millis(c.At)-rc.ClockAhead.Milliseconds())
	if err != nil {
		return false, err
	}
	if fresh {
		return brakeOutgoingEntry(t, rc, rule, child)
	}
	h, _, err := waits.LoadHold(t, rc.System, child, rule.Field())
	return h.Code == model.BrakeChangeOut.Code(), err
}

// brakeOutgoingEntry applies the brake to a new or changed local entry, and reports whether the
// entry is held.
func brakeOutgoingEntry(t *txn.Txn, rc *record.Context, rule model.CollectionRule, child crdt.RecordID) (bool, error) {
	if h, _, err := waits.LoadHold(t, rc.System, child, rule.Field()); err != nil || h.Code == model.BrakeChangeOut.Code() {
		return true, err // already held; use no budget, so that later entries are reached
	}
	return waits.ApplyBrake(t, model.BrakeChangeOut, model.Hold{
		System: rc.System, Record: child, Field: rule.Field(), Key: rc.Shadow.Key, Outgoing: true,
		Message: "the entry is not sent, because local changes exceeded the brake's hourly limit",
	})
}

// brakeIncomingEntry applies the brake to the write of a remote entry, and reports whether the
// write is held.
func brakeIncomingEntry(t *txn.Txn, rc *record.Context, e *entry, kind connectors.WriteKind) (bool, error) {
	if e.deleted {
		return false, nil
	}
	if kind == connectors.WriteAddEntry && !e.correction {
		if fresh, err := isAfterLink(t, rc, e.atMillis); err != nil || !fresh {
			return false, err
		}
	}
	return waits.ApplyBrake(t, model.BrakeChangeIn, model.Hold{
		System: rc.System, Record: e.child, Key: rc.Shadow.Key, Version: e.version,
		Message: "the entry is not written, because incoming changes exceeded the brake's hourly limit",
	})
}

// moveEntryHolds moves the holds of a record's entries to its new key, until the step's budget is
// exhausted.
func moveEntryHolds(t *txn.Txn, rc *record.Context) error {
	children, err := inbox.Children(t.Tx, rc.Pact.Name, rc.Shadow.ID)
	if err != nil {
		return err
	}
	fields := []crdt.Field{""}
	for _, rule := range rc.Sys.Binding.Collections() {
		fields = append(fields, rule.Field())
		if err := moveUnsentEntryHolds(t, rc, rule); err != nil {
			return err
		}
	}
	for _, child := range children {
		for _, f := range fields {
			if err := moveHold(t, rc, f, child, child); err != nil {
				return err
			}
		}
	}
	return nil
}

// moveUnsentEntryHolds moves the holds of unshared entries, whose IDs depend on the record's key.
func moveUnsentEntryHolds(t *txn.Txn, rc *record.Context, rule model.CollectionRule) error {
	entryLinks, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, rule.Collection())
	if err != nil || record.IsReplacedRecord(rc) { // a recreated record's entry keys identify other entries
		return err
	}
	l := &collectionCtx{rule: rule, observed: rc.Rec.Children[rule.Collection()], entryLinks: entryLinks}
	moved := &record.Context{System: rc.System, Shadow: &shadow.Record{Key: rc.Rec.Key}}
	for i := range l.observed {
		if c := &l.observed[i]; l.isUnlinked(c) {
			if err := moveHold(t, rc, rule.Field(), childIDOf(t, rc, l, c), childIDOf(t, moved, l, c)); err != nil {
				return err
			}
		}
	}
	return nil
}

// moveHold moves one hold, if it exists, together with its resolution.
func moveHold(t *txn.Txn, rc *record.Context, f crdt.Field, from, to crdt.RecordID) error {
	h, held, err := waits.LoadHold(t, rc.System, from, f)
	if err != nil || !held || h.Key == rc.Rec.Key || t.BudgetExhausted() {
		return err
	}
	resolution, err := waits.DecisionOn(t.Tx, &h)
	resolved := resolution.Resolves(&h)
	if err != nil {
		return err
	}
	if from != to {
		if err := waits.CloseHold(t, rc.System, from, f); err != nil {
			return err
		}
		if resolved {
			if err := waits.Decide(t, rc.System, to, resolution); err != nil {
				return err
			}
		}
	}
	h.Record, h.Key = to, rc.Rec.Key
	return waits.OpenHold(t, h)
}
