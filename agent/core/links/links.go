package links

import (
	"errors"

	"github.com/entente-sync/entente/agent/core/checkpoint"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/ops"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// EmitNullLink reports to the other members that a record is no longer synced here. It sets the
// link register to an unsealed null, which every member can read. The local key stays in the
// shadow.
func EmitNullLink(t *txn.Txn, rc *record.Context) error {
	key := rc.Key(crdt.LinkField(t.Config.Site, rc.System))
	r, err := t.DesiredRegister(key)
	if err != nil {
		return err
	}
	base, err := t.ShadowVersionOf(&r)
	if err != nil {
		return err
	}
	_, _, err = ops.Emit(t, ops.Spec{
		Key: key, Value: value.Null(), System: rc.System, Base: base.Base(), Above: r.Op.Stamp, When: model.EditTime{Class: crdt.EvidencePoll},
	})
	return err
}

// Emit publishes a record's local key in its sealed link register.
func Emit(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) error {
	return EmitLinkValue(t, system, id, value.Text(string(key)))
}

// EmitLinkValue sets the link register of a record, unless only the checkpoint would change. See
// checkpoint.LinkStateOf for the values.
func EmitLinkValue(t *txn.Txn, system string, id crdt.RecordID, link value.Value) error {
	p := t.PactOf(system)
	key := crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.LinkField(t.Config.Site, system)}
	r, err := t.DesiredRegister(key)
	if err != nil {
		return err
	}
	if old, err := seal.Open(t.LinkKey(), &r.Op); err == nil && checkpoint.Strip(old).Equal(checkpoint.Strip(link)) {
		return nil
	} else if err := preserveUnlink(t, system, old); err != nil {
		return err
	}
	base, err := t.ShadowVersionOf(&r)
	if err != nil {
		return err
	}
	_, _, err = ops.Emit(t, ops.Spec{
		Key: key, Value: link, Sealed: true, System: system,
		Base: base.Base(), Above: r.Op.Stamp, When: model.EditTime{Class: crdt.EvidencePoll},
	})
	return err
}

// UnlinkIfDetached drops the link of an undeleted record whose local copy was deleted, so that the
// record is created again.
func UnlinkIfDetached(t *txn.Txn, system string, id crdt.RecordID) error {
	sh, err := t.LoadShadow(system, id)
	if err != nil || sh == nil || !sh.State().IsDetached() {
		return err
	}
	return unlinkRecord(t, system, sh)
}

// UnlinkReusedKey ends the link of the record that had key before a create of record
// id received it. That happens in systems with key spaces, after a sequence restarted.
func UnlinkReusedKey(t *txn.Txn, system string, key connectors.Key, id crdt.RecordID) error {
	other, taken, err := t.RecordByKey(system, key)
	if err != nil {
		return err
	}
	if !taken || other == id {
		return nil
	}
	sh, err := t.LoadShadow(system, other)
	if err != nil {
		return err
	}
	if sh == nil || sh.KeySpace == "" {
		return nil
	}
	_, err = endStaleLink(t, system, sh)
	return errors.Join(err, queue.EnqueueNow(t, system, queue.RecordItem(other)))
}

// unlinkRecord deletes a record's link and shadow, and closes its holds.
func unlinkRecord(t *txn.Txn, system string, sh *shadow.Record) error {
	return errors.Join(shadow.Unlink(t.Tx, system, sh), cleanUpAfterUnlink(t, system, sh))
}

// cleanUpAfterUnlink drops the cached shadow, suspended intent and holds of a deleted link.
func cleanUpAfterUnlink(t *txn.Txn, system string, sh *shadow.Record) error {
	t.ForgetShadow(system, sh.ID)
	err := intents.DropSuspended(t, system, sh.ID)
	for f := range sh.Fields { // order is irrelevant: each hold has its own row
		err = errors.Join(err, holds.Close(t, system, sh.ID, f))
	}
	return errors.Join(err, holds.Close(t, system, sh.ID, ""), StopSyncing(t, system, sh.ID))
}

// Link creates a shadow and closes the holds that the two records had while unlinked. The
// shadow is stored at once, so that a lookup by key finds it within this step.
func Link(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key, generation uint64) (*shadow.Record, error) {
	r := &shadow.Record{
		ID: id, Key: key, Generation: generation, Binding: t.Config.Systems[system].Binding.Revision(), Fields: map[crdt.Field]shadow.Field{},
	}
	t.MarkShadowDirty(system, r)
	_, _, err := shadow.DropUnlinked(t.Tx, system, key)
	return r, errors.Join(err, holds.Close(t, system, id, ""), holds.Close(t, system, t.RecordID(system, key), ""), shadow.Put(t.Tx, system, r),
		OpenAbsenceHolds(t, system, id))
}

// UnlinkKeepingEntries is like unlinkRecord but keeps the entry links. If the records are linked
// again, those reveal which entries were deleted meanwhile.
func UnlinkKeepingEntries(t *txn.Txn, system string, sh *shadow.Record) error {
	return errors.Join(shadow.UnlinkKeepingEntries(t.Tx, system, sh), cleanUpAfterUnlink(t, system, sh))
}

// EmitUnlink emits a sealed link value that marks key as unlinked from the record, which prevents
// linking them again automatically.
func EmitUnlink(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) error {
	return errors.Join(refs.MarkUnlinked(t, system, id, key), EmitLinkValue(t, system, id, value.List(value.Text(string(key)))),
		StopSyncing(t, system, id), emitAbsence(t, system, id, value.Null()))
}

// UnlinkMarkerID returns the ID of a placeholder record. Its link register keeps a local key marked
// as unlinked after the original record's register is overwritten.
func UnlinkMarkerID(t *txn.Txn, system string, key connectors.Key) crdt.RecordID {
	return crdt.RecordID(t.DeriveFromSeed("apart", system, string(key))[:16])
}

// preserveUnlink copies the link value old, which is about to be overwritten, to the key's marker
// record if it still marks a key as unlinked.
func preserveUnlink(t *txn.Txn, system string, old value.Value) error {
	key, unlinked := checkpoint.ParseLinkValue(old)
	if !unlinked {
		return nil
	}
	if still, err := refs.IsMarkedUnlinked(t, system, key); err != nil || !still {
		return err
	}
	if _, taken, err := t.RecordByKey(system, key); err != nil || taken {
		return err
	}
	return EmitLinkValue(t, system, UnlinkMarkerID(t, system, key), old)
}

// ClearUnlink removes a local key's unlinked mark from the store and from its marker record.
func ClearUnlink(t *txn.Txn, system string, key connectors.Key) error {
	id := UnlinkMarkerID(t, system, key)
	if err := refs.UnmarkUnlinked(t, system, key); err != nil {
		return err
	}
	if _, kept, err := unlinkedKeyOf(t, t.PactOf(system), system, id); err != nil || !kept {
		return err
	}
	return EmitLinkValue(t, system, id, value.Text(""))
}

// HasLiveLink reports whether a record is linked to a local record that is not known to be gone.
func HasLiveLink(t *txn.Txn, system string, id crdt.RecordID) (bool, error) {
	sh, err := t.LoadShadow(system, id)
	if err != nil || sh == nil {
		return false, err
	}
	gone, err := refs.IsLocalRecordGone(t, system, sh)
	return !gone, err
}

// unlinkedKeyOf returns the local key that a record's link register marks as unlinked.
func unlinkedKeyOf(t *txn.Txn, p *pact.Pact, system string, id crdt.RecordID) (key connectors.Key, ok bool, err error) {
	r, err := t.DesiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.LinkField(t.Config.Site, system)})
	if err != nil || checkpoint.LinkStateOf(t, &r) != checkpoint.LinkStateUnlinked {
		return "", false, err
	}
	v, err := seal.Open(t.LinkKey(), &r.Op)
	key, ok = checkpoint.ParseLinkValue(v)
	return key, ok, err
}
