package refs

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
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

// maxRefWakeups limits the referring records that one step enqueues for one target.
const maxRefWakeups = 1000

// refBinding wraps a Binding and translates references between local keys and record IDs.
type refBinding struct {
	model.Binding
	s      *txn.Txn
	pact   *pact.Pact
	system string
	record crdt.RecordID // the referring record
}

// WrapBinding wraps v's binding in a refBinding if it maps references. id is the ID that v's
// record has or will have.
func WrapBinding(t *txn.Txn, rc *record.Context, id crdt.RecordID) {
	if _, wrapped := rc.Sys.Binding.(*refBinding); wrapped {
		return
	}
	rc.HasRefs = slices.ContainsFunc(rc.Sys.Binding.Fields(), func(f crdt.Field) bool {
		field, ok := rc.Pact.Field(f)
		return ok && field.Type.IsRef()
	})
	if rc.HasRefs {
		rc.Sys.Binding = &refBinding{Binding: rc.Sys.Binding, s: t, pact: rc.Pact, system: rc.System, record: id}
	}
}

// Get implements Binding.
func (p *refBinding) Get(f crdt.Field, local map[string]value.Value) (value.Value, *model.Problem) {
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
	for _, key := range model.TextsOf(v) {
		id, problem := p.resolveKey(connectors.Key(key))
		if problem != nil {
			return value.Null(), problem
		}
		ids = append(ids, value.Text(id.String()))
	}
	return value.List(ids...), nil
}

// Put implements Binding.
func (p *refBinding) Put(f crdt.Field, v value.Value, local map[string]value.Value) (map[string]value.Value, *model.Problem) {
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
	for _, text := range model.TextsOf(v) {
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
func (p *refBinding) Merge(f crdt.Field, had value.Value, before, after map[string]value.Value) (value.Value, *model.Problem) {
	if field, ok := p.pact.Field(f); ok && !field.Type.IsRef() {
		if m, ok := p.Binding.(model.Merger); ok {
			return m.Merge(f, had, before, after)
		}
	}
	return p.Get(f, after)
}

// resolveKey returns the record ID for a local key, or stores the reference as pending.
func (p *refBinding) resolveKey(key connectors.Key) (crdt.RecordID, *model.Problem) {
	id, err := refTargetOf(p.s, p.pact, p.system, key)
	if err == nil {
		var paused bool
		if paused, err = pausedAsRestricted(p.s, p.system, key); paused {
			id = crdt.RecordID{}
		}
	}
	if err == nil && id.IsZero() {
		err = addPendingRef(p.s, p.system, "k"+string(key), p.record)
	}
	p.s.RefErr = errors.Join(p.s.RefErr, err)
	if id.IsZero() {
		return id, &model.Problem{Code: holds.CodeRefUnresolved, Message: "the link names a record of this system that is not shared (yet)", Keep: true}
	}
	return id, nil
}

// resolveID returns the local key for a record ID, or stores the reference as pending.
func (p *refBinding) resolveID(id crdt.RecordID) (connectors.Key, *model.Problem) {
	mergeTarget, _, err := p.s.MergeTargetOf(p.pact, id)
	if !mergeTarget.IsZero() {
		id = mergeTarget
	}
	key, keyErr := liveKeyOf(p.s, p.system, id)
	if err = errors.Join(err, keyErr); err == nil && key == "" {
		err = addPendingRef(p.s, p.system, "r"+string(id[:]), p.record)
	}
	p.s.RefErr = errors.Join(p.s.RefErr, err)
	if key == "" {
		return "", &model.Problem{Code: holds.CodeRefUnresolved, Message: "the link names a record of the pact that is not here (yet)", Keep: true}
	}
	return key, nil
}

// refTargetOf returns the ID to use in a reference to a local key, or zero. A merge source keeps
// its own ID, because the merge may be undone.
func refTargetOf(t *txn.Txn, p *pact.Pact, system string, key connectors.Key) (id crdt.RecordID, err error) {
	id, ok, err := t.RecordByKey(system, key)
	if err != nil || ok {
		return id, err
	}
	if id, ok, err = UnlinkedFrom(t.Tx, system, key); err != nil || !ok {
		return id, err
	}
	if mergeTarget, _, err := t.MergeTargetOf(p, id); err != nil || mergeTarget.IsZero() {
		return crdt.RecordID{}, err
	}
	return id, nil
}

// liveKeyOf returns a record's local key, or "" if it is unlinked or the local record is gone.
func liveKeyOf(t *txn.Txn, system string, id crdt.RecordID) (connectors.Key, error) {
	sh, err := t.LoadShadow(system, id)
	if err != nil || sh == nil {
		return "", err
	}
	if gone, err := IsLocalRecordGone(t, system, sh); err != nil || gone {
		return "", err
	}
	return sh.Key, nil
}

// addPendingRef stores that record has a reference that waits for target, which is "r" plus an ID
// or "k" plus a local key.
func addPendingRef(t *txn.Txn, system, target string, record crdt.RecordID) error {
	row := table.PendingRefs.At(system, target, table.ID(record))
	if known, err := row.Exists(t.Tx); err != nil || known {
		return err
	}
	return row.Put(t.Tx, nil)
}

// WakePending enqueues up to maxRefWakeups records whose references wait for target. more
// reports whether others remain.
func WakePending(t *txn.Txn, system, target string) (more bool, err error) {
	woken := 0
	err = table.PendingRefs.Range(system, target).Keys(t.Tx, func(key table.Key) error {
		if more = woken == maxRefWakeups; more {
			return store.ErrStop
		}
		woken++
		if err := t.Tx.Delete(key); err != nil {
			return err
		}
		sh, err := t.LoadShadow(system, key.ID(2))
		if err != nil {
			return err
		}
		if sh == nil { // the record resolves its references when it is created
			return nil
		}
		return queue.EnqueueNow(t, system, queue.KeyItem(sh.Key))
	})
	return more, err
}

// WakeReferrers enqueues the records whose references wait for v's record, by key or by ID.
func WakeReferrers(t *txn.Txn, rc *record.Context) error {
	if !rc.HasRefs {
		return nil
	}
	byKey, err := WakePending(t, rc.System, "k"+string(rc.Shadow.Key))
	if err != nil {
		return err
	}
	byID, err := WakePending(t, rc.System, "r"+string(rc.Shadow.ID[:]))
	if err == nil && (byKey || byID) {
		err = queue.EnqueueNow(t, rc.System, queue.KeyItem(rc.Shadow.Key))
	}
	return err
}

// HoldUnmappableEdit holds a local edit that the binding cannot map. The hold of an unresolved
// reference is quiet, unless other sites still have the previous reference or the hold blocks a
// newer remote version.
func HoldUnmappableEdit(t *txn.Txn, rc *record.Context, f crdt.Field, p *model.Problem) error {
	if p.Code != holds.CodeRefUnresolved || !rc.Sys.Binding.Receives(f) {
		return record.HoldLocalEdit(t, rc, f, p.Code, p.Message, p.Keep)
	}
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return err
	}
	seen := rc.Shadow.Fields[f].Version
	if want.IsZero() || want.Op.ID() == seen.ID || txn.IsOlderThan(&want, seen.Stamp, seen.ID.Author) {
		if previous, ok := txn.ReadableValue(rc.Pact, &want); ok && !previous.IsNull() && !f.IsPart() {
			return record.HoldLocalEdit(t, rc, f, p.Code, p.Message+", so the other sites still have the previous link", false)
		}
		return record.HoldLocalEdit(t, rc, f, p.Code, p.Message, p.Keep)
	}
	return record.HoldLocalEdit(t, rc, f, p.Code, p.Message+", and a newer value from elsewhere waits behind it", false)
}

// IsLocalRecordGone reports whether a linked local record is known to be deleted or missing.
func IsLocalRecordGone(t *txn.Txn, system string, sh *shadow.Record) (bool, error) {
	h, ok, err := holds.Load(t, system, sh.ID, "")
	return sh.State().IsDetached() || ok && (h.Code == holds.CodeNotFound || h.Code == holds.CodeMaybeMoved), err
}

// pausedAsRestricted reports whether a local record is linked and paused.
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

// MarkUnlinked stores that a local record was explicitly unlinked from the shared record id, and
// must not be shared automatically. The link register of id has the same information.
func MarkUnlinked(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) error {
	return table.UnlinkMarks.At(system, string(key)).Put(t.Tx, id)
}

// UnmarkUnlinked reverses MarkUnlinked.
func UnmarkUnlinked(t *txn.Txn, system string, key connectors.Key) error {
	return table.UnlinkMarks.At(system, string(key)).Delete(t.Tx)
}

// IsMarkedUnlinked reports whether a local record was explicitly unlinked.
func IsMarkedUnlinked(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	return table.UnlinkMarks.At(system, string(key)).Exists(t.Tx)
}

// UnlinkedFrom returns the shared record from which an operator or a merge unlinked a local record.
func UnlinkedFrom(tx store.Tx, system string, key connectors.Key) (id crdt.RecordID, ok bool, err error) {
	return table.UnlinkMarks.At(system, string(key)).Get(tx)
}
