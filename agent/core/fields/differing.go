package fields

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Differing returns the scalar fields in which the unlinked row in rc differs from the shared record id, whose
// origin is the given site. An unwritten field counts as empty. A value that cannot be read or converted differs
// from none, because it is held after linking.
func Differing(t *txn.Txn, rc *record.Context, id crdt.RecordID, origin crdt.Site) (differing []crdt.Field, err error) {
	wrapped := *rc
	refs.WrapBinding(t, &wrapped, id)
	b := wrapped.Sys.Binding
	for _, f := range b.Fields() {
		field, known := rc.Pact.Field(f)
		observed, complete := model.TupleOf(rc.Rec.Fields, b.Locals(f))
		if !known || !complete || field.Type.IsSet() || model.IsCounter(rc.Pact, f) || b.UsesNumberOrURL(f) {
			continue
		}
		want, err := t.DesiredRegister(record.Key(rc.Pact, id, f))
		if err != nil {
			return nil, err
		}
		local, problem := b.Get(f, observed)
		shared, readable := txn.ReadableValue(t, rc.Pact, &want)
		switch {
		case problem != nil:
		case want.IsZero():
			if !local.IsNull() && b.Receives(f) && field.MayWrite(origin) {
				differing = append(differing, f)
			}
		case readable && !shared.Equal(local):
			if writes, problem := b.Put(f, shared, observed); problem != nil || len(model.ChangedValues(writes, observed)) > 0 || !b.Receives(f) {
				differing = append(differing, f)
			}
		}
	}
	return differing, nil
}

// IsLocalNewer reports whether the unlinked row in rc was changed after the last edit of the given fields of the
// shared record id. It is false for a row without a time.
func IsLocalNewer(t *txn.Txn, rc *record.Context, id crdt.RecordID, compared []crdt.Field) (bool, error) {
	for _, f := range compared {
		want, err := t.DesiredRegister(record.Key(rc.Pact, id, f))
		if err != nil || rc.Rec.Updated.IsZero() || !isAfter(t, rc, rc.Rec.Updated, &want) {
			return false, err
		}
	}
	return true, nil
}

// TakeSide gives the differing fields of a newly linked row the local values if mine is set, and otherwise the
// pact's, even if they are empty. The replaced values are kept for restoring.
func TakeSide(t *txn.Txn, rc *record.Context, differing []crdt.Field, mine bool) error {
	b := rc.Sys.Binding
	for _, f := range differing {
		observed, _ := model.TupleOf(rc.Rec.Fields, b.Locals(f))
		want, err := t.DesiredRegister(rc.Key(f))
		if err != nil {
			return err
		}
		local, _ := b.Get(f, observed)
		when := editTimeOf(rc, f, observed)
		if mine && b.Sends(f) {
			if err := replaceShared(t, rc, f, observed, local, &want, when); err != nil {
				return err
			}
			continue
		}
		if want.IsZero() && b.Sends(f) { // only a version is written to the system
			if _, _, err := emitFieldOp(t, rc, f, value.Null(), editBase{}, when); err != nil {
				return err
			}
		}
		SetFirstValue(t, rc, f, observed, shadow.UnsharedInitial)
	}
	return nil
}
