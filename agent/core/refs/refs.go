// Package refs translates references between records, and orders the records that depend on each other.
//
// A reference field identifies another record: by ID in the pact, and by local key in a system.
// Bindings know only local keys. [WrapBinding] translates between the two, so that other code treats
// a reference like any value and the shadow keeps what the system returned. The links of a record of
// another type are those of another system; see model.System.Targets.
//
// A new record waits for the records of preceding types that it refers to (pact.Pact.Precedes):
// [DeferSharing] at the site that has it, and [DeferCreate] at the others. A create also waits for the
// target of a required reference. Any other unresolved reference holds only its field, so two records
// that refer to each other are created first and updated later. Each unresolved reference is stored,
// and [WakeReferrers] enqueues its record once the target is synced. Deletes follow the reverse
// order; see [FindReferrer].
//
// The package owns table.PendingRefs and table.UnlinkMarks.
//
// Within agent, it may import store/..., effect, intents, model, plan, record, txn and waits.
package refs

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// mappedRef is a reference that a binding maps. ref is field, or a part of its items.
type mappedRef struct{ field, ref *pact.Field }

// mappedRefs returns the references of p.Record that a system maps, in the order of the pact's fields.
func mappedRefs(t *txn.Txn, p *pact.Pact, system string) (all []mappedRef) {
	sys := t.Config.Systems[system]
	for i := range p.Fields {
		field := &p.Fields[i]
		for _, ref := range field.Refs() {
			r := mappedRef{field, ref}
			if r.isMappedBy(sys.Binding) && targetSystem(t, p, system, ref) != "" {
				all = append(all, r)
			}
		}
	}
	return all
}

func (r mappedRef) isMappedBy(b model.Binding) bool {
	if m, ok := b.(model.PartMapper); ok && r.ref != r.field {
		return slices.Contains(m.MappedParts(r.field.Name), string(r.ref.Name))
	}
	return slices.Contains(b.Fields(), r.field.Name)
}

// targetSystem returns the system whose links resolve the reference ref of a record in system.
func targetSystem(t *txn.Txn, p *pact.Pact, system string, ref *pact.Field) string {
	if target := p.Target(ref); target != p.Record {
		return t.Config.Systems[system].Targets[target]
	}
	return system
}

// refBinding wraps a Binding and translates references between local keys and record IDs.
type refBinding struct {
	model.Binding
	txn      *txn.Txn
	pact     *pact.Pact
	refs     []mappedRef
	referrer place
}

// WrapBinding wraps the binding of rc in a refBinding if it maps references. id is the ID that the
// record has or will have.
func WrapBinding(t *txn.Txn, rc *record.Context, id crdt.RecordID) {
	if _, wrapped := rc.Sys.Binding.(*refBinding); wrapped {
		return
	}
	if refs := mappedRefs(t, rc.Pact, rc.System); len(refs) > 0 {
		rc.Sys.Binding = &refBinding{Binding: rc.Sys.Binding, txn: t, pact: rc.Pact, refs: refs, referrer: sharedPlace(rc.System, id)}
	}
}

// UnwrapBinding returns the binding that [WrapBinding] has wrapped in b, and true, or else b and false.
func UnwrapBinding(b model.Binding) (model.Binding, bool) {
	if wrapper, ok := b.(*refBinding); ok {
		return wrapper.Binding, true
	}
	return b, false
}

// Get implements Binding.
func (b *refBinding) Get(f crdt.Field, local map[string]value.Value) (value.Value, *model.Problem) {
	v, problem := b.Binding.Get(f, local)
	if problem != nil {
		return v, problem
	}
	v, missing := b.translate(f, v, func(ref *pact.Field, system string, v value.Value) (value.Value, place, error) {
		key := connectors.Key(v.AsText())
		id, err := resolveKey(b.txn, system, key, b.referrer)
		switch {
		case id.IsZero():
			return value.Null(), localPlace(system, key), err
		case ref.Type == pact.TypeRefSet:
			return value.Text(id.String()), place{}, err
		}
		return value.Bytes(id[:]), place{}, err
	})
	if missing != nil {
		return value.Null(), b.unresolved(missing, "the field refers to a local record that is not shared")
	}
	return v, nil
}

// Put implements Binding.
func (b *refBinding) Put(f crdt.Field, v value.Value, local map[string]value.Value) (map[string]value.Value, *model.Problem) {
	v, missing := b.translate(f, v, func(ref *pact.Field, system string, v value.Value) (value.Value, place, error) {
		id, key, err := localKeyOf(b.txn, system, recordIDOf(v))
		if err != nil || key == "" {
			return value.Null(), sharedPlace(system, id), err
		}
		if unshared, err := isUnshared(b.txn, system, id); err != nil || unshared && !b.refersTo(f, ref, key, local) {
			return value.Null(), sharedPlace(system, id), err
		}
		if isOrdered(b.pact, ref) { // the write may take effect before a read shows it
			err = addReferrer(b.txn, localPlace(system, key), b.referrer)
		}
		return value.Text(string(key)), place{}, err
	})
	if missing != nil {
		// Only the first is stored: the field needs them all, and a partner can name any number.
		_, err := addPending(b.txn, missing.target, wait.Linked, b.referrer)
		b.txn.Fail(err)
		return nil, b.unresolved(missing, "the field refers to a shared record that does not exist in this system, or is no longer shared here")
	}
	return b.Binding.Put(f, v, local)
}

// refersTo reports whether the reference ref of field f points to key in the given local values.
func (b *refBinding) refersTo(f crdt.Field, ref *pact.Field, key connectors.Key, local map[string]value.Value) bool {
	field, _ := b.pact.Field(f)
	current, _ := b.Binding.Get(f, local) // null if there is a problem
	return slices.ContainsFunc(mappedRef{field, ref}.valuesIn(current), func(v value.Value) bool { return v.AsText() == string(key) })
}

// isUnshared reports whether the local record of id is out of scope or restricted. A partner cannot add a
// reference to it, because a system shows that on the target too, and may copy values from it.
func isUnshared(t *txn.Txn, system string, id crdt.RecordID) (bool, error) {
	sh, err := t.LoadShadow(system, id)
	return sh != nil && (sh.State().IsOutOfScope() || sh.State().IsRestricted()), err
}

// unresolved returns the problem of a field with a missing target. It alerts only if the target is
// essential, of another type, and not on its way.
func (b *refBinding) unresolved(d *dependency, message string) *model.Problem {
	ambiguity, err := whyAmbiguous(b.txn, d.target)
	b.txn.Fail(err)
	if ambiguity != "" {
		return &model.Problem{Code: model.CodeRefUnresolved, Message: "the field refers to " + d.target.describe(b.pact.Target(d.ref)) + ", which " + ambiguity}
	}
	problem := &model.Problem{Code: model.CodeRefUnresolved, Message: message, Keep: true}
	if d.target.system == b.referrer.system {
		return problem
	}
	underway, err := isUnderway(b.txn, d.target)
	if err == nil && underway {
		_, err = addPending(b.txn, d.target, wait.Stalled, b.referrer)
	}
	b.txn.Fail(err)
	problem.Keep, problem.Transient = underway || !d.isEssential(), underway
	problem.Message += " (" + d.target.describe(b.pact.Target(d.ref)) + ")"
	return problem
}

// A resolver returns the translation of v, a value of the reference ref to a record in system. If
// there is none, it returns the missing target.
type resolver func(ref *pact.Field, system string, v value.Value) (out value.Value, missing place, err error)

// translate returns v, a value of f, with each reference replaced by the result of resolve, and the
// first one that is unresolved, if any. A part of an item that the binding does not map stays as it is.
func (b *refBinding) translate(f crdt.Field, v value.Value, resolve resolver) (out value.Value, missing *dependency) {
	at := slices.IndexFunc(b.refs, func(r mappedRef) bool { return r.field.Name == f })
	if at < 0 || v.IsNull() {
		return v, nil
	}
	field := b.refs[at].field
	one := func(ref *pact.Field, v value.Value) (value.Value, error) {
		if v.IsNull() || !slices.Contains(b.refs, mappedRef{field, ref}) {
			return v, nil
		}
		v, target, err := resolve(ref, targetSystem(b.txn, b.pact, b.referrer.system, ref), v)
		b.txn.Fail(err)
		if missing == nil && target != (place{}) {
			missing = &dependency{mappedRef{field, ref}, target}
		}
		return v, nil
	}
	switch field.Type {
	case pact.TypeRef:
		out, _ = one(field, v)
	case pact.TypeRefSet:
		var elements []value.Value
		for _, text := range model.TextsOf(v) {
			element, _ := one(field, value.Text(text))
			elements = append(elements, element)
		}
		out = value.List(elements...)
	default:
		out, _ = field.MapRefs(v, one)
	}
	return out, missing
}

// Merge implements Merger if the wrapped binding does, and otherwise calls Get.
func (b *refBinding) Merge(f crdt.Field, had value.Value, before, after map[string]value.Value) (value.Value, *model.Problem) {
	if field, ok := b.pact.Field(f); ok && len(field.Refs()) == 0 {
		if m, ok := b.Binding.(model.Merger); ok {
			return m.Merge(f, had, before, after)
		}
	}
	return b.Get(f, after)
}

// recordIDOf returns the ID in a reference, or in an element of a set, that the pact has validated.
func recordIDOf(ref value.Value) (id crdt.RecordID) {
	if ref.Kind() == value.KindText {
		id, _ = crdt.ParseRecordID(ref.AsText())
	}
	copy(id[:], ref.AsBytes())
	return id
}

// resolveKey returns the record ID for a local key of a system. If there is none, it returns zero and
// stores the reference as pending. The first time, it requests a read of a target in another system,
// whose poll may be far behind.
func resolveKey(t *txn.Txn, system string, key connectors.Key, referrer place) (crdt.RecordID, error) {
	var none crdt.RecordID
	id, err := refTargetOf(t, t.PactOf(system), system, key)
	if err != nil {
		return none, err
	}
	paused, err := pausedAsRestricted(t, system, key)
	if err != nil {
		return none, err
	}
	if !paused && !id.IsZero() {
		if rival, err := rivalOf(t, system, id); err != nil || rival == "" {
			return id, err
		}
		_, err := addPending(t, localPlace(system, key), wait.Linked, referrer) // a read of the target would wake it again
		return none, err
	}
	target := localPlace(system, key)
	if added, err := addPending(t, target, wait.Linked, referrer); err != nil || !added || system == referrer.system {
		return none, err
	}
	state, queued, err := waits.LoadWork(t, system, target.item)
	if err != nil || state.Issued {
		return none, err
	}
	if !queued {
		state.Cause = waits.CauseHint // one read is enough if the record is not found
	}
	return none, waits.EnqueueItem(t, system, target.item, t.Now, true, state.Cause)
}

// localKeyOf returns the record that id stands for, which differs if it was merged, and its local key
// in a system. The key is "" if the record does not exist there, or is ambiguous; see rivalOf.
func localKeyOf(t *txn.Txn, system string, id crdt.RecordID) (crdt.RecordID, connectors.Key, error) {
	mergeTarget, _, err := t.MergeTargetOf(t.PactOf(system), id)
	if err != nil {
		return id, "", err
	}
	if !mergeTarget.IsZero() {
		id = mergeTarget
	}
	if rival, err := rivalOf(t, system, id); err != nil || rival != "" {
		return id, "", err
	}
	key, err := liveKeyOf(t, system, id)
	return id, key, err
}

// refTargetOf returns the ID to use in a reference to a local key, or zero. A merge source keeps
// its own ID, because the merge may be undone.
func refTargetOf(t *txn.Txn, p *pact.Pact, system string, key connectors.Key) (id crdt.RecordID, err error) {
	id, ok, err := t.RecordByKey(system, key)
	if err != nil || ok {
		return id, err
	}
	if id, ok, err = shadow.UnlinkedFrom(t.Tx, system, key); err != nil || !ok {
		return id, err
	}
	if mergeTarget, _, err := t.MergeTargetOf(p, id); err != nil || mergeTarget.IsZero() {
		return crdt.RecordID{}, err
	}
	return id, nil
}

// liveKeyOf returns a record's local key, or "" if it is unlinked, or the local record is gone or
// being deleted.
func liveKeyOf(t *txn.Txn, system string, id crdt.RecordID) (connectors.Key, error) {
	sh, err := t.LoadShadow(system, id)
	if err != nil || sh == nil {
		return "", err
	}
	if gone, err := IsLocalRecordGone(t, system, sh); err != nil || gone {
		return "", err
	}
	if in, err := intents.Load(t, system, id); err != nil || in != nil && in.Kind == connectors.WriteDelete {
		return "", err
	}
	return sh.Key, nil
}

// IsLocalRecordGone reports whether a linked local record is known to be deleted or missing.
func IsLocalRecordGone(t *txn.Txn, system string, sh *shadow.Record) (bool, error) {
	h, ok, err := waits.LoadHold(t, system, sh.ID, "")
	return sh.State().IsDetached() || ok && (h.Code == model.CodeNotFound || h.Code == model.CodeMaybeMoved), err
}

// pausedAsRestricted reports whether a local record is linked, but not synced because it is
// restricted.
func pausedAsRestricted(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	id, linked, err := t.RecordByKey(system, key)
	if err != nil {
		return false, err
	}
	if !linked {
		return false, nil
	}
	sh, err := t.LoadShadow(system, id)
	return sh != nil && sh.State().IsRestricted(), err
}
