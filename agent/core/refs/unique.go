package refs

import (
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file breaks a deadlock between a delete and a create. Suppose that a customer's primary key changes from 1 to 2, and
// that the table has a unique e-mail address. The create of row 2 waits for the delete of row 1, which still has the address.
// That delete waits until the orders refer to row 2, and the orders wait for the create.
//
// So a row whose delete waits offers its unique values ([OfferUniqueValues]). A refused create claims the values that it needs
// ([ClaimUniqueValues]), and the old row then gives up those values ([ClaimedValues]). An offer is stored as a wait for
// wait.Claimed, and a claim as a wait for wait.Freed.

// A uniqueValue is the value of a row in one of its table's unique constraints.
type uniqueValue struct {
	// fields are the fields of the constraint.
	fields []crdt.Field
	// place identifies the value in waits. It has a hash of the value in place of a record ID.
	place plan.Place
}

// uniqueValues returns the unique values of a row of system. local returns the row's local values for a field of the pact. A
// constraint is left out if any of its fields is null or is not written to the system.
func uniqueValues(t *txn.Txn, system string, local func(crdt.Field) map[string]value.Value) (all []uniqueValue) {
	p, b := t.PactOf(system), t.BindingOf(system)
	if p == nil || p.Table == nil {
		return nil
	}
	for _, fields := range p.Table.Unique {
		var parts []value.Value
		for _, f := range fields {
			if !b.Receives(f) {
				break
			}
			v, ok := model.PactValue(b, f, local(f))
			if !ok || v.IsNull() {
				break
			}
			// The database's collation may ignore case and trailing spaces.
			if v.Kind() == value.KindText {
				v = value.Text(strings.ToLower(strings.TrimRight(v.AsText(), " ")))
			}
			parts = append(parts, value.Text(string(f)), v)
		}
		// Each field adds its name and its value, so this is true if no field was left out.
		if len(parts) == 2*len(fields) {
			all = append(all, uniqueValue{fields, plan.SharedPlace(system, t.NaturalID(p, parts))})
		}
	}
	return all
}

// ClaimUniqueValues is called for the intent in, a create that the system has refused. Each row that has offered one of the
// create's unique values is asked to give up that value.
func ClaimUniqueValues(t *txn.Txn, system string, in *plan.Intent) error {
	for _, u := range uniqueValues(t, system, func(f crdt.Field) map[string]value.Value { return in.Fields.Get(f).Writes.Map() }) {
		offers, _, err := u.place.Until(wait.Claimed).End(t.Tx, maxRefWakeups)
		if err != nil {
			return err
		}
		for _, w := range offers {
			holder, err := placeOf(w)
			if err != nil {
				return err
			}
			if err := Await(t, u.place.Until(wait.Freed), holder); err != nil {
				return err
			}
			// The row's delayed delete is tried again without its backoff, and then finds the claim.
			if err := waits.ResetBackoff(t, system, holder.Item); err != nil {
				return err
			}
		}
	}
	return nil
}

// WithdrawUniqueValues reverses OfferUniqueValues for a row that is gone.
func WithdrawUniqueValues(t *txn.Txn, system string, id crdt.RecordID) error {
	sh, err := t.LoadShadow(system, id)
	if err != nil || sh == nil {
		return err
	}
	for _, u := range uniqueValues(t, system, func(f crdt.Field) map[string]value.Value { return sh.Field(f).Observed.Tuple().Map() }) {
		for _, until := range []wait.Event{wait.Claimed, wait.Freed} {
			if _, err := u.place.Until(until).At(0, subjectOf(plan.LocalPlace(system, sh.Key))).Remove(t.Tx); err != nil {
				return err
			}
		}
	}
	return nil
}

// ClaimedValues returns the fields of each unique constraint whose value a create has claimed from the row in rc.
func ClaimedValues(t *txn.Txn, rc *plan.Context) (claimed [][]crdt.Field, err error) {
	holder := subjectOf(plan.LocalPlace(rc.System, rc.Shadow.Key))
	for _, u := range uniqueValues(t, rc.System, func(crdt.Field) map[string]value.Value { return rc.Rec.Fields }) {
		if wanted, err := u.place.Until(wait.Freed).At(0, holder).Exists(t.Tx); err != nil {
			return nil, err
		} else if wanted {
			claimed = append(claimed, u.fields)
		}
	}
	return claimed, nil
}

// OfferUniqueValues lets creates claim the unique values of the row in rc, whose delete waits. A value that is already claimed
// is not offered again, and its claim is removed, because the row is giving up that value.
func OfferUniqueValues(t *txn.Txn, rc *plan.Context) error {
	holder := plan.LocalPlace(rc.System, rc.Shadow.Key)
	for _, u := range uniqueValues(t, rc.System, func(crdt.Field) map[string]value.Value { return rc.Rec.Fields }) {
		wanted, err := u.place.Until(wait.Freed).At(0, subjectOf(holder)).Remove(t.Tx)
		if err == nil && !wanted {
			err = Await(t, u.place.Until(wait.Claimed), holder)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
