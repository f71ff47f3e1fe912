package core

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// A reference field identifies another record: by ID in the pact, and by local key in a system.
// Bindings know only local keys. refBinding translates between the two, so that other code treats a
// reference like any value and the shadow keeps what the system returned.
//
// A reference whose target is not shared, or has no local record, holds only its field. The record
// never waits, so two records that refer to each other are created first and updated later. Each
// unresolved reference is stored, and its record is read again once the target is synced.

const (
	// tablePendingRef lists unresolved references: system, target, referring record.
	tablePendingRef = 'L'

	pendingRefVersion = 1
)

// codeRefUnresolved is the code of the hold of a reference whose target is not shared or has no
// local record.
const codeRefUnresolved = "ref.unresolved"

// codeRefOverwritten is the code of the hold of an unresolved local reference that the agent
// overwrote, so that it can never be sent. The hold blocks nothing. An operator or an edit of the
// field closes it.
const codeRefOverwritten = "ref.overwritten"

// maxRefWakeups limits the referring records that one step enqueues for one target.
const maxRefWakeups = 1000

// refBinding wraps a Binding and translates references between local keys and record IDs.
type refBinding struct {
	Binding
	s      *step
	pact   *pact.Pact
	system string
	record crdt.RecordID // the referring record
}

// wrapRefBinding wraps v's binding in a refBinding if it maps references. id is the ID that v's
// record has or will have.
func (t *step) wrapRefBinding(rc *recordCtx, id crdt.RecordID) {
	if _, wrapped := rc.sys.Binding.(*refBinding); wrapped {
		return
	}
	rc.hasRefs = slices.ContainsFunc(rc.sys.Binding.Fields(), func(f crdt.Field) bool {
		field, ok := rc.pact.Field(f)
		return ok && field.Type.IsRef()
	})
	if rc.hasRefs {
		rc.sys.Binding = &refBinding{Binding: rc.sys.Binding, s: t, pact: rc.pact, system: rc.system, record: id}
	}
}

// Get implements Binding.
func (p *refBinding) Get(f crdt.Field, local map[string]value.Value) (value.Value, *Problem) {
	v, problem := p.Binding.Get(f, local)
	if problem != nil || v.IsNull() {
		return v, problem
	}
	field, ok := p.pact.Field(f)
	switch {
	case !ok || !field.Type.IsRef():
		return v, nil
	case field.Type == pact.TypeRef:
		id, problem := p.resolveKey(connectors.Key(v.AsText()))
		return value.Bytes(id[:]), problem
	}
	var ids []value.Value
	for _, key := range textsOf(v) {
		id, problem := p.resolveKey(connectors.Key(key))
		if problem != nil {
			return value.Null(), problem
		}
		ids = append(ids, value.Text(id.String()))
	}
	return value.List(ids...), nil
}

// Put implements Binding.
func (p *refBinding) Put(f crdt.Field, v value.Value, local map[string]value.Value) (map[string]value.Value, *Problem) {
	field, ok := p.pact.Field(f)
	if !ok || !field.Type.IsRef() || v.IsNull() {
		return p.Binding.Put(f, v, local)
	}
	if field.Type == pact.TypeRef {
		key, problem := p.resolveID(crdt.RecordID(v.AsBytes()))
		if problem != nil {
			return nil, problem
		}
		return p.Binding.Put(f, value.Text(string(key)), local)
	}
	var keys []value.Value
	for _, text := range textsOf(v) {
		id, _ := crdt.ParseRecordID(text) // the pact has validated it
		key, problem := p.resolveID(id)
		if problem != nil {
			return nil, problem
		}
		keys = append(keys, value.Text(string(key)))
	}
	return p.Binding.Put(f, value.List(keys...), local)
}

// Merge implements Merger if the wrapped binding does, and otherwise calls Get.
func (p *refBinding) Merge(f crdt.Field, had value.Value, before, after map[string]value.Value) (value.Value, *Problem) {
	if field, ok := p.pact.Field(f); ok && !field.Type.IsRef() {
		if m, ok := p.Binding.(Merger); ok {
			return m.Merge(f, had, before, after)
		}
	}
	return p.Get(f, after)
}

// resolveKey returns the record ID for a local key, or stores the reference as pending.
func (p *refBinding) resolveKey(key connectors.Key) (crdt.RecordID, *Problem) {
	id, err := p.s.refTargetOf(p.pact, p.system, key)
	if err == nil {
		var paused bool
		if paused, err = p.s.pausedAsRestricted(p.system, key); paused {
			id = crdt.RecordID{}
		}
	}
	if err == nil && id.IsZero() {
		err = p.s.addPendingRef(p.system, "k"+string(key), p.record)
	}
	p.s.refErr = errors.Join(p.s.refErr, err)
	if id.IsZero() {
		return id, &Problem{Code: codeRefUnresolved, Message: "the link names a record of this system that is not shared (yet)", Keep: true}
	}
	return id, nil
}

// resolveID returns the local key for a record ID, or stores the reference as pending.
func (p *refBinding) resolveID(id crdt.RecordID) (connectors.Key, *Problem) {
	mergeTarget, _, err := p.s.mergeTargetOf(p.pact, id)
	if !mergeTarget.IsZero() {
		id = mergeTarget
	}
	key, keyErr := p.s.liveKeyOf(p.system, id)
	if err = errors.Join(err, keyErr); err == nil && key == "" {
		err = p.s.addPendingRef(p.system, "r"+string(id[:]), p.record)
	}
	p.s.refErr = errors.Join(p.s.refErr, err)
	if key == "" {
		return "", &Problem{Code: codeRefUnresolved, Message: "the link names a record of the pact that is not here (yet)", Keep: true}
	}
	return key, nil
}

// refTargetOf returns the ID to use in a reference to a local key, or zero. A merge source keeps
// its own ID, because the merge may be undone.
func (t *step) refTargetOf(p *pact.Pact, system string, key connectors.Key) (id crdt.RecordID, err error) {
	id, ok, err := t.recordByKey(system, key)
	if err != nil || ok {
		return id, err
	}
	b, ok, err := t.tx.Get(unlinkedKey(system, key))
	if err != nil || !ok {
		return id, err
	}
	r := pack.NewReader(b, unlinkedVersion)
	id, err = r.Record(), r.Close("apart")
	if err != nil {
		return crdt.RecordID{}, err
	}
	if mergeTarget, _, err := t.mergeTargetOf(p, id); err != nil || mergeTarget.IsZero() {
		return crdt.RecordID{}, err
	}
	return id, nil
}

// liveKeyOf returns a record's local key, or "" if it is unlinked or the local record is gone.
func (t *step) liveKeyOf(system string, id crdt.RecordID) (connectors.Key, error) {
	sh, err := t.loadShadow(system, id)
	if err != nil || sh == nil {
		return "", err
	}
	if gone, err := t.isLocalRecordGone(system, sh); err != nil || gone {
		return "", err
	}
	return sh.Key, nil
}

// addPendingRef stores that record has a reference that waits for target, which is "r" plus an ID
// or "k" plus a local key.
func (t *step) addPendingRef(system, target string, record crdt.RecordID) error {
	key := pack.Key(tablePendingRef, system, target, string(record[:]))
	if _, known, err := t.tx.Get(key); err != nil || known {
		return err
	}
	return t.tx.Set(key, pack.NewWriter(pendingRefVersion).Bytes())
}

// wakePendingRefs enqueues up to maxRefWakeups records whose references wait for target. more
// reports whether others remain.
func (t *step) wakePendingRefs(system, target string) (more bool, err error) {
	var keys [][]byte
	err = t.tx.Scan(pack.Key(tablePendingRef, system, target), nil, func(key, _ []byte) error {
		if more = len(keys) == maxRefWakeups; more {
			return store.ErrStop
		}
		keys = append(keys, slices.Clone(key))
		return nil
	})
	for _, key := range keys {
		parts, partsErr := pack.Parts(key, 3)
		if err = errors.Join(err, partsErr); err != nil {
			return more, err
		}
		// A record without a shadow resolves its references when it is created.
		sh, shErr := t.loadShadow(system, crdt.RecordID([]byte(parts[2])))
		if err = errors.Join(shErr, t.tx.Delete(key)); err == nil && sh != nil {
			err = t.enqueueNow(system, keyItem(sh.Key))
		}
		if err != nil {
			return more, err
		}
	}
	return more, err
}

// wakeReferrers enqueues the records whose references wait for v's record, by key or by ID.
func (t *step) wakeReferrers(rc *recordCtx) error {
	if !rc.hasRefs {
		return nil
	}
	byKey, err := t.wakePendingRefs(rc.system, "k"+string(rc.shadow.Key))
	if err != nil {
		return err
	}
	byID, err := t.wakePendingRefs(rc.system, "r"+string(rc.shadow.ID[:]))
	if err == nil && (byKey || byID) {
		err = t.enqueueNow(rc.system, keyItem(rc.shadow.Key))
	}
	return err
}

// holdUnmappableEdit holds a local edit that the binding cannot map. The hold of an unresolved
// reference is quiet, unless other sites still have the previous reference or the hold blocks a
// newer remote version.
func (t *step) holdUnmappableEdit(rc *recordCtx, f crdt.Field, p *Problem) error {
	if p.Code != codeRefUnresolved || !rc.sys.Binding.Receives(f) {
		return t.holdLocalEdit(rc, f, p.Code, p.Message, p.Keep)
	}
	want, err := t.desiredRegister(rc.key(f))
	if err != nil {
		return err
	}
	seen := rc.shadow.Fields[f].Version
	if want.IsZero() || want.Op.ID() == seen.ID || isOlderThan(&want, seen.Stamp, seen.ID.Author) {
		if previous, ok := readableValue(rc.pact, &want); ok && !previous.IsNull() && !f.IsPart() {
			return t.holdLocalEdit(rc, f, p.Code, p.Message+", so the other sites still have the previous link", false)
		}
		return t.holdLocalEdit(rc, f, p.Code, p.Message, p.Keep)
	}
	return t.holdLocalEdit(rc, f, p.Code, p.Message+", and a newer value from elsewhere waits behind it", false)
}

// holdBlocksVersion reports whether h prevents writing the version op. An unresolved incoming
// reference is retried at every read, unless an operator skipped it.
func (t *step) holdBlocksVersion(h *Hold, op crdt.OpID) (bool, error) {
	if h.Outgoing || h.Version != op || h.Code != codeRefUnresolved {
		return h.Outgoing || h.Version == op, nil
	}
	w, known, err := ResolutionOf(t.tx, h)
	return known && w.Skip, err
}
