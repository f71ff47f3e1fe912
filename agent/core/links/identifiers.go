package links

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file recognizes two shared records as the same thing although their natural keys differ. An identifier is an element of
// a field with pact.Field.Identifies, such as one of a contact's e-mail addresses. Before a shared record is created in a
// system, [LoadSame] looks for linked records that have one of its identifiers.

// identifiersOf returns a hash of each identifier in the field f of a shared record. It returns nil unless the field has
// pact.Field.Identifies.
func identifiersOf(t *txn.Txn, p *pact.Pact, id crdt.RecordID, f crdt.Field) (ids []crdt.RecordID, err error) {
	if field, ok := p.Field(f); !ok || !field.Identifies {
		return nil, nil
	}
	r, err := t.DesiredRegister(plan.RegisterKey(p, id, f))
	if err != nil {
		return nil, err
	}
	list, _ := txn.ReadableValue(t, p, &r)
	for _, element := range model.TextsOf(list) {
		ids = append(ids, t.NaturalID(p, []value.Value{value.Text(string(f)), value.Text(element)}))
	}
	return ids, nil
}

// IndexIdentifiers indexes a shared record by the identifiers in its field f, so that [LoadSame] finds it. Identifiers use the
// same index as natural keys. It does nothing if f has no identifiers.
func IndexIdentifiers(t *txn.Txn, p *pact.Pact, id crdt.RecordID, f crdt.Field) error {
	identifiers, err := identifiersOf(t, p, id, f)
	if err != nil {
		return err
	}
	for _, identifier := range identifiers {
		if err := localfeed.IndexNaturalKey(t.Tx, p.Name, identifier, id); err != nil {
			return err
		}
	}
	return nil
}

// findSameRecords returns the shadows of the linked records that have an identifier of the shared record id, and the field of
// those identifiers.
func findSameRecords(t *txn.Txn, rc *plan.Context, id crdt.RecordID) (same []*shadow.Record, field crdt.Field, err error) {
	for i := range rc.Pact.Fields {
		f := rc.Pact.Fields[i].Name
		identifiers, err := identifiersOf(t, rc.Pact, id, f)
		if err != nil {
			return nil, "", err
		}
		seen := []crdt.RecordID{id}
		for _, identifier := range identifiers {
			known, err := localfeed.ByNaturalKey(t.Tx, rc.Pact.Name, identifier)
			if err != nil {
				return nil, "", err
			}
			for _, other := range known {
				if slices.Contains(seen, other) {
					continue
				}
				seen = append(seen, other)
				sh, err := localRecordIfSame(t, rc, id, other, f, identifiers)
				if err != nil {
					return nil, "", err
				}
				if sh != nil {
					same, field = append(same, sh), f
				}
			}
		}
	}
	return same, field, nil
}

// localRecordIfSame returns the shadow of the candidate, the shared record other, if the candidate is the same thing as the
// shared record id. Otherwise it returns nil. The candidate must sync in this system. Its field f must still have one of the
// identifiers of id, because the index keeps outdated entries.
//
// Two records are not the same if some system has linked both of them. Neither are they the same if either record has been
// merged into another shared record, even if that merge was undone.
func localRecordIfSame(t *txn.Txn, rc *plan.Context, id, other crdt.RecordID, f crdt.Field, identifiers []crdt.RecordID) (*shadow.Record, error) {
	sh, err := t.LoadShadow(rc.System, other)
	if err != nil || sh == nil || sh.State().IsDetached() || sh.State().IsPaused() {
		return nil, err
	}
	current, err := identifiersOf(t, rc.Pact, other, f)
	if err != nil || !slices.ContainsFunc(current, func(c crdt.RecordID) bool { return slices.Contains(identifiers, c) }) {
		return nil, err
	}
	var systems []crdt.Field
	for _, one := range []crdt.RecordID{id, other} {
		if _, merged, err := t.MergeTargetOf(rc.Pact, one); err != nil || merged {
			return nil, err
		}
		linked, err := localfeed.FieldsOf(t.Tx, plan.RegisterKey(rc.Pact, one, ""), func(f crdt.Field) bool {
			_, _, isLink := f.LinkOf()
			return isLink
		})
		if err != nil || slices.ContainsFunc(linked, func(f crdt.Field) bool { return slices.Contains(systems, f) }) {
			return nil, err
		}
		systems = linked
	}
	return sh, nil
}

// LoadSame sets the facts about the linked records that may be the same thing as the shared record id, under another natural
// key. SameBusy is true if any system of the agent has an open write for the record id or for the first of those records.
func LoadSame(t *txn.Txn, rc *plan.Context, id crdt.RecordID, facts *plan.SharedFacts) (err error) {
	if facts.Same, facts.SameField, err = findSameRecords(t, rc, id); err != nil || len(facts.Same) == 0 {
		return err
	}
	for _, system := range sameType(t, rc.System) {
		for _, one := range []crdt.RecordID{id, facts.Same[0].ID} {
			if facts.SameBusy, err = intents.WriteOpen(t.Tx, system, one); err != nil || facts.SameBusy {
				return err
			}
		}
	}
	return nil
}
