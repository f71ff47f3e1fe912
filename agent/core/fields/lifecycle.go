package fields

import (
	"maps"

	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// This file handles the fields of a record that is shared, created, revived or deleted. A deleted
// record is revived when a new local record has its natural key.

func (scalar) Share(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error {
	val, problem := outgoingValue(rc, f, observed)
	existing, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return err
	}
	when := history.EstimateEditTime(&rc.Sys.Capabilities, rc.Rec, rc.Sys.Binding.Locals(f), observed, 0)
	isUnpublished := func() bool {
		published, _ := txn.ReadableValue(t, rc.Pact, &existing)
		return t.IsOwnAuthor(existing.Op.Author) && !published.Equal(val) && mayBeUnpublishedEdit(t, rc, f, val, when)
	}
	switch {
	case !existing.IsZero() && !isUnpublished():
		return nil // partly shared before the store was restored; Capture compares it
	case problem != nil:
		if err := emitClipped(t, rc, f, observed, when); err != nil {
			return err
		}
		if problem.Code == holds.CodeRefUnresolved {
			markAsUnbasedEdit(t, rc, f, observed)
		}
		return holdOutgoing(t, rc, f, problem)
	case isExact(rc, f): // its null is sent, so that a column that cannot store it holds the row
	case val.IsNull() && !hasUnmappedPerson(rc, f, observed): // else a partner's default assignee would replace that person
		record.SetShadowField(t, rc, f, observed, shadow.Version{})
		return nil
	}
	return emitInitialValue(t, rc, f, observed, val, editBase{})
}

// EmitRevived emits the fields of a local record that revives a deleted one, including empty ones,
// on top of their last versions. Counters go through initial sync instead.
func EmitRevived(t *txn.Txn, rc *record.Context) error {
	b := rc.Sys.Binding
	for _, f := range b.Fields() {
		observed, ok := model.TupleOf(rc.Rec.Fields, b.Locals(f))
		if !ok || !b.Sends(f) || !KindOf(rc.Pact, f).Versioned() {
			continue
		}
		if err := emitRevivedField(t, rc, f, observed); err != nil {
			return err
		}
	}
	return nil
}

func emitRevivedField(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error {
	val, problem := rc.Sys.Binding.Get(f, observed)
	if problem != nil {
		return holdOutgoing(t, rc, f, problem)
	}
	last, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return err
	}
	version, err := t.ShadowVersionOf(&last)
	if err != nil {
		return err
	}
	if sh := rc.Shadow.Fields.Get(f); sh.Observed != "" { // no local user has seen later versions
		version = sh.Version
	}
	return emitInitialValue(t, rc, f, observed, val, editBase{version: version, above: last.Op.Stamp})
}

// emitInitialValue emits one field of a new or revived record.
func emitInitialValue(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, val value.Value, base editBase) error {
	field, ok := rc.Pact.FieldForRegister(f)
	if !ok {
		return record.HoldLocalEdit(t, rc, f, pact.ReasonField, "the pact has no such field", false)
	}
	if !field.MayWrite(t.Config.Site) {
		SetFirstValue(t, rc, f, observed, shadow.UnsharedDefault) // not an edit, so it needs no hold
		return nil
	}
	when := history.EstimateEditTime(&rc.Sys.Capabilities, rc.Rec, rc.Sys.Binding.Locals(f), observed, 0)
	version, ok, err := emitFieldOp(t, rc, f, val, base, when)
	if err != nil || !ok {
		return err
	}
	record.SetShadowField(t, rc, f, observed, version)
	return nil
}

func (scalar) PlanCreate(t *txn.Txn, rc *record.Context, f crdt.Field, in *intents.Intent) (wait bool, err error) {
	field, ok := rc.Pact.FieldForRegister(f)
	if !ok {
		return false, nil
	}
	r, err := t.DesiredRegister(crdt.Key{Pact: rc.Pact.Name, Type: rc.Pact.Record, Record: in.Record, Field: f})
	if err != nil {
		return false, err
	}
	h, held, err := holds.Load(t, rc.System, in.Record, f)
	if err != nil || h.Code == holds.CodeDeferred {
		return false, err
	}
	required := field.Required && !field.Type.IsRef() // refs.DeferCreate waits for references
	if r.IsZero() {
		if required || isOnlyWriter(t, field) || field.Type.IsSet() {
			return required, nil
		}
		if writes := nullWrites(rc, f); len(writes) > 0 {
			in.Fields.Set(f, intents.Field{Writes: writes})
		}
		return false, nil
	}
	var writes model.Tuple
	val, problem := incomingValue(t, rc, &r)
	if problem == nil {
		writes, problem = rc.Sys.Binding.Put(f, val, nil)
	}
	if problem != nil && problem.UnknownPerson || isUnknownPerson(&h, r.Op.ID()) {
		return false, planFallbackInCreate(t, rc, f, in, &r, &h, problem)
	}
	if problem == nil && held && h.Version == r.Op.ID() && !h.IsRefusal() {
		blocked, err := holds.BlocksVersion(t, &h, h.Version)
		if err != nil {
			return false, err
		}
		if blocked {
			problem = &model.Problem{Code: h.Code, Message: h.Message, Keep: h.Quiet}
		}
	}
	if problem != nil {
		// Without an exact value, its column would get a default or an empty value.
		return required || field.Exact, holds.Open(t, holds.Hold{
			System: rc.System, Record: in.Record, Field: f, Code: problem.Code, Message: problem.Message, Quiet: problem.Keep, Version: r.Op.ID(),
		})
	}
	if val.IsNull() {
		writes = nullWrites(rc, f)
	}
	if len(writes) == 0 || rc.Sys.Binding.UsesTransitions(f) { // transitions start from the system's initial status
		return false, nil
	}
	return false, addToCreate(t, in, f, writes, &r)
}

// isOnlyWriter reports whether no other site may write a field.
func isOnlyWriter(t *txn.Txn, field *pact.Field) bool {
	return len(field.Writers) == 1 && field.Writers[0] == t.Config.Site
}

// nullWrites returns the nulls that a create must write for an empty field, because its columns would
// otherwise get their defaults. A value under on_create takes precedence.
func nullWrites(rc *record.Context, f crdt.Field) model.Tuple {
	writes, _ := rc.Sys.Binding.Put(f, value.Null(), nil) // with a problem, the field is left out
	maps.DeleteFunc(writes, func(name string, v value.Value) bool {
		_, isFixed := rc.Sys.Binding.OnCreate()[name]
		return isFixed || !v.IsNull()
	})
	return writes
}

// addToCreate adds the local values of the version in r to a create.
func addToCreate(t *txn.Txn, in *intents.Intent, f crdt.Field, writes model.Tuple, r *crdt.Register) error {
	version, err := t.ShadowVersionOf(r)
	if err != nil {
		return err
	}
	in.Fields.Set(f, intents.Field{Writes: writes, Version: version})
	return nil
}

// SeenVersions returns the version of each register that a deleted local record last had.
func SeenVersions(t *txn.Txn, rc *record.Context) (map[crdt.Field]crdt.Base, error) {
	seen := map[crdt.Field]crdt.Base{}
	for f, sh := range rc.Shadow.Fields.All() {
		if sh.Version.ID.IsZero() {
			continue
		}
		if err := KindOf(rc.Pact, f).addSeen(t, rc, f, seen); err != nil {
			return nil, err
		}
	}
	if err := addUnwrittenNulls(t, rc, seen); err != nil {
		return nil, err
	}
	return seen, recoverSeen(t, rc, seen)
}

// addUnwrittenNulls adds to seen the empty values of the fields that were never read. A create leaves
// those out.
func addUnwrittenNulls(t *txn.Txn, rc *record.Context, seen map[crdt.Field]crdt.Base) error {
	for _, f := range rc.Sys.Binding.Fields() {
		if read := rc.Shadow.Fields.Has(f); read {
			continue
		}
		r, err := t.DesiredRegister(rc.Key(f))
		if err != nil {
			return err
		}
		if v, ok := txn.ReadableValue(t, rc.Pact, &r); ok && !r.IsZero() && v.IsNull() {
			seen[f] = crdt.Base{Pred: r.Op.ID(), Origin: r.Origin}
		}
	}
	return nil
}

func (scalar) addSeen(t *txn.Txn, rc *record.Context, f crdt.Field, seen map[crdt.Field]crdt.Base) error {
	version, err := t.FillVersionOrigin(rc.Key(f), rc.Shadow.Fields.Get(f).Version)
	if err != nil {
		return err
	}
	seen[f] = version.Base()
	return nil
}

// recoverSeen adds to seen the versions that a deleted record had according to its checkpoint.
func recoverSeen(t *txn.Txn, rc *record.Context, seen map[crdt.Field]crdt.Base) error {
	if rc.Shadow.Generation >= t.Self.Generation {
		return nil
	}
	saved, err := record.SavedCheckpoint(t, rc)
	if err != nil {
		return err
	}
	registers, err := inbox.OfRecord(t.Tx, rc.Key(""))
	if err != nil {
		return err
	}
	for i := range registers {
		r := &registers[i]
		f := r.Op.Key.Field
		was, _ := saved.Field(f)
		ownCounterPart := model.VisibleField(f) != f && t.IsOwnAuthor(r.Op.Author) && len(t.SystemsFor(rc.Pact.Name, rc.Pact.Record)) == 1
		if was.HasVersion(&r.Op) || ownCounterPart {
			seen[f] = crdt.Base{Pred: r.Op.ID(), Origin: r.Origin}
		}
	}
	return nil
}
