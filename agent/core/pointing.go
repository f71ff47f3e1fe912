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

// A link names another record: in the pact by its id, in a system by its local key.
// Bindings know local keys only; pointing turns the one into the other, so that the
// rest of the core meets a link as it meets any value, and a shadow keeps what the
// system really showed.
//
// A link whose record is not here, or not shared, is a hold of that field. Its record
// never waits: two that name each other are created without, and then written. What
// a link waits for is noted, and the record with the link is looked at again as soon
// as that is taken in.

const (
	// tablePendingRef lists links that wait: system, what for, record with the link.
	tablePendingRef = 'L'

	pendingRefVersion = 1
)

// codeRefUnresolved is the code of a link whose record is not here, or not shared.
const codeRefUnresolved = "link.away"

// codeRefOverwritten is the code of a link like that which our own write ran over, so that
// nobody can say it any more. Nothing waits behind its hold, and only a person or an
// edit of the field ends it.
const codeRefOverwritten = "link.replaced"

// maxRefWakeups bounds the records that one step looks at again for one that came.
const maxRefWakeups = 1000

// refBinding is a binding whose links name records of the pact.
type refBinding struct {
	Binding
	s      *step
	pact   *pact.Pact
	system string
	record crdt.RecordID // that has the links
}

// wrapRefBinding makes v speak of records by their ids, if its binding has links; id is the
// record that v shows, or is to show.
func (s *step) wrapRefBinding(v *recordCtx, id crdt.RecordID) {
	if _, wrapped := v.sys.Binding.(*refBinding); wrapped {
		return
	}
	v.hasRefs = slices.ContainsFunc(v.sys.Binding.Fields(), func(f crdt.Field) bool {
		field, ok := v.pact.Field(f)
		return ok && field.Type.IsRef()
	})
	if v.hasRefs {
		v.sys.Binding = &refBinding{Binding: v.sys.Binding, s: s, pact: v.pact, system: v.system, record: id}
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
		id, _ := crdt.ParseRecordID(text) // as the pact's check demands
		key, problem := p.resolveID(id)
		if problem != nil {
			return nil, problem
		}
		keys = append(keys, value.Text(string(key)))
	}
	return p.Binding.Put(f, value.List(keys...), local)
}

// Merge implements Merger, for the fields of a binding that does.
func (p *refBinding) Merge(f crdt.Field, had value.Value, before, after map[string]value.Value) (value.Value, *Problem) {
	if field, ok := p.pact.Field(f); ok && !field.Type.IsRef() {
		if m, ok := p.Binding.(Merger); ok {
			return m.Merge(f, had, before, after)
		}
	}
	return p.Get(f, after)
}

// resolveKey returns the record of the pact that a local one is.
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

// resolveID returns the local record that a record of the pact is.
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

// refTargetOf returns the record of the pact that a local one is, zero for none. What
// was joined to another record keeps its name, since the two may be told apart again.
func (s *step) refTargetOf(p *pact.Pact, system string, key connectors.Key) (id crdt.RecordID, err error) {
	id, ok, err := s.recordByKey(system, key)
	if err != nil || ok {
		return id, err
	}
	b, ok, err := s.tx.Get(unlinkedKey(system, key))
	if err != nil || !ok {
		return id, err
	}
	r := pack.NewReader(b, unlinkedVersion)
	id, err = r.Record(), r.Close("apart")
	if err != nil {
		return crdt.RecordID{}, err
	}
	if mergeTarget, _, err := s.mergeTargetOf(p, id); err != nil || mergeTarget.IsZero() {
		return crdt.RecordID{}, err
	}
	return id, nil
}

// liveKeyOf returns the local key of a record that the system still shows, else "".
func (s *step) liveKeyOf(system string, id crdt.RecordID) (connectors.Key, error) {
	sh, err := s.loadShadow(system, id)
	if err != nil || sh == nil {
		return "", err
	}
	if gone, err := s.isLocalRecordGone(system, sh); err != nil || gone {
		return "", err
	}
	return sh.Key, nil
}

// addPendingRef notes that a link of a record waits for another one: target is "r" and an id,
// or "k" and a local key.
func (s *step) addPendingRef(system, target string, record crdt.RecordID) error {
	key := pack.Key(tablePendingRef, system, target, string(record[:]))
	if _, known, err := s.tx.Get(key); err != nil || known {
		return err
	}
	return s.tx.Set(key, pack.NewWriter(pendingRefVersion).Bytes())
}

// wakePendingRefs looks again at the records whose links wait for one that is here now, so many
// at a time; more says that there are others.
func (s *step) wakePendingRefs(system, target string) (more bool, err error) {
	var keys [][]byte
	err = s.tx.Scan(pack.Key(tablePendingRef, system, target), nil, func(key, _ []byte) error {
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
		// One without a local record is not there yet, and asks when it is created.
		sh, shErr := s.loadShadow(system, crdt.RecordID([]byte(parts[2])))
		if err = errors.Join(shErr, s.tx.Delete(key)); err == nil && sh != nil {
			err = s.enqueueNow(system, keyItem(sh.Key))
		}
		if err != nil {
			return more, err
		}
	}
	return more, err
}

// wakeReferrers is came for a local record that is taken in, by either of its names.
func (s *step) wakeReferrers(v *recordCtx) error {
	if !v.hasRefs {
		return nil
	}
	byKey, err := s.wakePendingRefs(v.system, "k"+string(v.shadow.Key))
	if err != nil {
		return err
	}
	byID, err := s.wakePendingRefs(v.system, "r"+string(v.shadow.ID[:]))
	if err == nil && (byKey || byID) {
		err = s.enqueueNow(v.system, keyItem(v.shadow.Key))
	}
	return err
}

// holdUnmappableEdit holds a local edit that the binding cannot say. A link waits quietly, unless it
// replaces one that the other sites still have, or a newer version would wait behind it.
func (s *step) holdUnmappableEdit(v *recordCtx, f crdt.Field, p *Problem) error {
	if p.Code != codeRefUnresolved || !v.sys.Binding.Receives(f) {
		return s.holdLocalEdit(v, f, p.Code, p.Message, p.Keep)
	}
	want, err := s.desiredRegister(v.key(f))
	if err != nil {
		return err
	}
	seen := v.shadow.Fields[f].Version
	if want.IsZero() || want.Op.ID() == seen.ID || isOlderThan(&want, seen.Stamp, seen.ID.Author) {
		if previous, ok := readableValue(v.pact, &want); ok && !previous.IsNull() && !f.IsPart() {
			return s.holdLocalEdit(v, f, p.Code, p.Message+", so the other sites still have the previous link", false)
		}
		return s.holdLocalEdit(v, f, p.Code, p.Message, p.Keep)
	}
	return s.holdLocalEdit(v, f, p.Code, p.Message+", and a newer value from elsewhere waits behind it", false)
}

// holdBlocksVersion reports whether a version that a field holds back is not tried again. A link
// is, with each look, unless a person said that it shall not cross.
func (s *step) holdBlocksVersion(h *Hold, op crdt.OpID) (bool, error) {
	if h.Outgoing || h.Version != op || h.Code != codeRefUnresolved {
		return h.Outgoing || h.Version == op, nil
	}
	w, known, err := ResolutionOf(s.tx, h)
	return known && w.Skip, err
}
