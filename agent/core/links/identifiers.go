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

// identifiersOf returns an ID for each element of the field f of a shared record, if the field has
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

// IndexIdentifiers indexes a shared record by the elements of its field f, if that identifies it.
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

// findSameRecords returns the local records that have an identifier of the shared record id, and the
// field of those identifiers.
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

// localRecordIfSame returns the shadow of other if that record syncs here and still has one of the
// identifiers of id. Two records that one system has side by side are not the same, and neither are two
// whose merge was undone.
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

// LoadSame sets the facts about the local records that the shared record id may be, under another natural key; see pact.Field.Identifies.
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
