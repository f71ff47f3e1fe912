package fields

import (
	"github.com/entente-sync/entente/agent/core/conflicts"
	"github.com/entente-sync/entente/agent/core/fields/rules"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// syncNewColumn is the initial sync of a field of a linked row with a primary key, as after a column was added. It
// reports false if the rules for other records apply.
func syncNewColumn(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, val value.Value, want *crdt.Register) (decided bool, err error) {
	field, known := rc.Pact.Field(f)
	if !known || !rc.Pact.PrimaryKey || rc.IsRebuilding() || val.IsNull() || isConsent(rc, f) || rc.Sys.Binding.UsesNumberOrURL(f) {
		return false, nil
	}
	when, isDefault := editTimeOf(rc, f, observed), rules.IsDefault(field, val)
	shared, readable := txn.ReadableValue(t, rc.Pact, want)
	switch {
	case want.IsZero() && isDefault: // the other sites may have no such default
		return true, emitEdit(t, rc, f, observed, val, editBase{}, conflicts.DefaultTime())
	case want.IsZero() || !readable:
		return false, nil
	case isDefault:
		SetFirstValue(t, rc, f, observed, shadow.UnsharedDefault) // Plan writes the pact's value
		return true, closeHoldIfReverted(t, rc, f)
	case field.Column != nil && field.Column.Generate != "":
		return false, nil // a default such as the current time looks like any other value
	case want.Op.Base == (crdt.Base{}) && rules.IsDefault(field, shared): // with a base, a user has set it
		return true, emitEditOver(t, rc, f, observed, val, want, when)
	case rc.Sys.OnInitialSync != "":
		return false, nil
	}
	if writes, problem := rc.Sys.Binding.Put(f, shared, observed); problem == nil && len(model.ChangedValues(writes, observed)) == 0 {
		return false, nil // writing it would change nothing
	}
	return true, holdMismatch(t, rc, f)
}

// followRename moves the shadow of f to the column that its rule now reads, so that a value which has changed
// meanwhile is an edit. It reports false for an empty or default value, because the column may be a new one.
func followRename(rc *record.Context, f crdt.Field) bool {
	field, known := rc.Pact.Field(f)
	sh, locals := rc.Shadow.Fields.Get(f), rc.Sys.Binding.Locals(f)
	before := sh.Observed.Tuple()
	observed, complete := model.TupleOf(rc.Rec.Fields, locals)
	if !known || !complete || !field.Exact && !rc.Pact.PrimaryKey || !KindOf(rc.Pact, f).Versioned() || f.IsPart() ||
		len(before) != 1 || len(locals) != 1 || !rc.Sys.Binding.Sends(f) {
		return false
	}
	for _, old := range before {
		sh.Observed = shadow.ValuesOf(model.Tuple{locals[0]: old})
	}
	if val, problem := rc.Sys.Binding.Get(f, observed); !sh.Observed.Equal(observed) && problem == nil && rules.IsDefault(field, val) {
		return false
	}
	rc.Shadow.Fields.Set(f, sh)
	return true
}
