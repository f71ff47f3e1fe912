package links

import (
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file makes and ends links. A link is a shadow in the store, which [Link] creates, and a link register at the hub, which
// [Emit] writes. The link register has one of four values:
//
//   - a local key, for a linked record;
//   - no key, for a record that may be linked or created again (emitNoKey);
//   - a local key that is marked as unlinked, which is never linked again automatically ([EmitUnlink]);
//   - null, for a record that has stopped syncing in this system ([EmitNullLink]). Only this value is readable by partners.
//
// "Mark" in this file means the note that a local key is unlinked, and not the mark of a database.

// Link links the shared record id to the local record key, and returns the new shadow. It closes the holds that the two records
// had while unlinked. generation is the agent's generation, or 0 if the fields must be recovered as after a lost store.
//
// A link grants nothing by itself: the record syncs only while [plan.Admit] admits it, which checks on every read whether the
// record may be synced. See [Exempt].
func Link(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key, generation uint64) (*shadow.Record, error) {
	b := t.BindingOf(system)
	r := &shadow.Record{ID: id, Key: key, Generation: generation, Binding: b.Revision(), Rules: model.RuleDigests(b)}
	// The local record leaves the index of unlinked records by natural key. References to another record with that key were
	// ambiguous while it was there.
	natural, had, err := shadow.DropUnlinked(t.Tx, system, key)
	if err == nil && had {
		err = wakeReferrersOfKey(t, system, natural)
	}
	if err != nil {
		return nil, err
	}
	// The new link replaces any former link, which is a link that an earlier sync has left.
	if err := replaceFormer(t, system, id, key); err != nil {
		return nil, err
	}
	if err := waits.LinkHolds(t, system, id, key); err != nil {
		return nil, err
	}
	if err := t.LinkShadow(system, r); err != nil {
		return nil, err
	}
	return r, OpenAbsenceHolds(t, system, id)
}

// Exempt lets a newly linked record sync even if it does not meet the binding's match, as for a copy that the agent has
// created. The caller must have evidence of its own that the record belongs to the pact (a [plan.Claim]), and must emit the
// link afterward.
func Exempt(t *txn.Txn, system string, sh *shadow.Record) {
	sh.Exempt = true
	t.MarkShadowDirty(system, sh)
}

// Register returns a record's link register for a system.
func Register(t *txn.Txn, system string, id crdt.RecordID) (crdt.Register, error) {
	return t.DesiredRegister(registerKey(t, system, id))
}

func registerKey(t *txn.Txn, system string, id crdt.RecordID) crdt.Key {
	return plan.RegisterKey(t.PactOf(system), id, crdt.LinkField(t.Config.Site, system))
}

// load returns the content of a record's link register, or the zero Link if the register is not readable.
func load(t *txn.Txn, system string, id crdt.RecordID) (model.Link, error) {
	r, err := Register(t, system, id)
	l, _ := t.OpenLink(&r)
	return l, err
}

// Emit publishes a record's local key in its sealed link register. It sends nothing if the link is implied, which means that
// the local key follows from the record's primary key.
func Emit(t *txn.Txn, system string, sh *shadow.Record) error {
	if implied, err := isImplied(t, system, sh); err != nil || implied {
		return err
	}
	return EmitLinkValue(t, system, sh.ID, model.LinkOf(sh).Value())
}

// emitNoKey publishes that a shared record has no local record. Unlike after EmitUnlink, the shared record may be linked or
// created again automatically.
func emitNoKey(t *txn.Txn, system string, id crdt.RecordID) error {
	return EmitLinkValue(t, system, id, model.Link{}.Value())
}

// EmitLinkValue sets the link register of a record. It does nothing if only the shadow digest would change, or if another agent
// of this site has written the register. See model.Link for the values.
func EmitLinkValue(t *txn.Txn, system string, id crdt.RecordID, link value.Value) error {
	key := registerKey(t, system, id)
	r, err := t.DesiredRegister(key)
	if err != nil || t.IsOfOtherAgent(&r) {
		return err
	}
	if !r.IsZero() {
		old, readable := t.OpenLink(&r)
		if readable && old == model.ParseLink(link) {
			return nil
		}
		if err := preserveUnlink(t, system, old); err != nil {
			return err
		}
	}
	return record.Overwrite(t, system, &r, &plan.Op{Key: key, Value: link, Private: true, When: plan.EditTime{Class: crdt.EvidencePoll}})
}

// EmitNullLink reports to the other members that a record is no longer synced here. It sets the
// link register to a null that every member can read. The local key stays in the shadow.
func EmitNullLink(t *txn.Txn, system string, id crdt.RecordID) error {
	key := registerKey(t, system, id)
	r, err := t.DesiredRegister(key)
	if err != nil || t.IsOfOtherAgent(&r) {
		return err
	}
	return record.Overwrite(t, system, &r, plan.PolledOp(key, value.Null()))
}

// Revoke ends a link that should not have been made. The shared record may be linked or created again.
func Revoke(t *txn.Txn, system string, sh *shadow.Record) error {
	if err := unlinkRecord(t, system, sh); err != nil {
		return err
	}
	return emitNoKey(t, system, sh.ID)
}

// UnlinkIfDetached is called for a shared record whose delete was undone. If the local copy has been deleted, it drops the
// link, so that the copy is created again. A table that is only read keeps the link, so that a user can insert the row again with any
// values.
func UnlinkIfDetached(t *txn.Txn, system string, id crdt.RecordID) error {
	if sys := t.Config.Systems[system]; sys.ReadOnly && sys.Capabilities.Table {
		return nil
	}
	sh, err := t.LoadShadow(system, id)
	if err != nil || sh == nil || !sh.State().IsDetached() {
		return err
	}
	return unlinkRecord(t, system, sh)
}

// unlinkReusedKey is called when the create of the shared record id has returned the local key. If another shared record is
// still linked to that key, it ends that older link. That happens when a system reuses keys, as after it was restored from a
// backup. The other shared record is enqueued, so that the Create stage opens a hold for it.
func unlinkReusedKey(t *txn.Txn, system string, key connectors.Key, id crdt.RecordID) error {
	sh, err := t.ShadowByKey(system, key)
	if err != nil || sh == nil || sh.ID == id {
		return err
	}
	in, err := intents.Load(t, system, sh.ID)
	if err != nil {
		return err
	}
	// The result of the write in flight will find no intent and be ignored, so the write stops counting now.
	if in != nil && in.State == plan.IntentInFlight {
		if err := waits.AddInFlight(t, system, model.CallWrite, -1); err != nil {
			return err
		}
	}
	if in != nil {
		// An update in flight may still change the local record, so it is kept as an unconfirmed write of the record id.
		if err := intents.Redirect(t, system, in, id); err != nil {
			return err
		}
	}
	if err := UnlinkKeepingEntries(t, system, sh); err != nil {
		return err
	}
	return waits.EnqueueRecord(t, system, sh.ID)
}

// unlinkRecord deletes a record's link and shadow, and closes its holds. It leaves a trace, which says what the agent wrote
// into the local record, so that those values do not leak into another sync.
func unlinkRecord(t *txn.Txn, system string, sh *shadow.Record) error {
	if err := record.KeepTraceOfUnlink(t, system, sh); err != nil {
		return err
	}
	if err := shadow.Unlink(t.Tx, system, sh); err != nil {
		return err
	}
	return cleanUpAfterUnlink(t, system, sh)
}

// cleanUpAfterUnlink drops the shadow, suspended intent and holds of a deleted link. A suspended intent is a write that was set
// aside for later; see suspendLink.
func cleanUpAfterUnlink(t *txn.Txn, system string, sh *shadow.Record) error {
	if err := localfeed.DeleteShadow(t.Tx, system, sh.ID); err != nil {
		return err
	}
	if err := intents.DropSuspended(t, system, sh.ID); err != nil {
		return err
	}
	for _, f := range append(sh.Fields.Keys(), "") {
		if err := waits.CloseHold(t, system, sh.ID, f); err != nil {
			return err
		}
	}
	return StopSyncing(t, system, sh.ID)
}

// UnlinkKeepingEntries is like unlinkRecord, but keeps the links of the record's comments and other entries. If the two records
// are linked again, the entry links reveal which entries were deleted meanwhile.
func UnlinkKeepingEntries(t *txn.Txn, system string, sh *shadow.Record) error {
	if err := record.KeepTraceOfUnlink(t, system, sh); err != nil {
		return err
	}
	if err := shadow.UnlinkKeepingEntries(t.Tx, system, sh); err != nil {
		return err
	}
	return cleanUpAfterUnlink(t, system, sh)
}

// EmitUnlink marks the local record key as unlinked from the shared record id, in the store and in the link register. The two
// records are then not linked again automatically.
func EmitUnlink(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) error {
	return emitUnlink(t, system, id, model.Link{Key: key, Unlinked: true})
}

// emitUnlink is EmitUnlink with the whole link value l, which can also state that a merge has ended the link.
func emitUnlink(t *txn.Txn, system string, id crdt.RecordID, l model.Link) error {
	if err := replaceFormer(t, system, id, l.Key); err != nil {
		return err
	}
	if err := shadow.MarkUnlinked(t.Tx, system, id, l.Key); err != nil {
		return err
	}
	if err := EmitLinkValue(t, system, id, l.Value()); err != nil {
		return err
	}
	if err := StopSyncing(t, system, id); err != nil {
		return err
	}
	return emitAbsence(t, system, id, value.Null())
}

// UnlinkMarkerID returns the ID of the marker record of a local key. The marker record is a placeholder whose link register
// keeps the key marked as unlinked. It is needed when the shared record that had the mark is linked to another local record,
// because that overwrites the shared record's link register.
func UnlinkMarkerID(t *txn.Txn, system string, key connectors.Key) crdt.RecordID {
	return txn.DeriveID(t, "apart", system, key, "")
}

// preserveUnlink is called before the link value old is overwritten. If old marks a local key as unlinked, and that key is
// still unlinked, it copies the mark to the key's marker record.
func preserveUnlink(t *txn.Txn, system string, old model.Link) error {
	key := old.Key
	if !old.Unlinked {
		return nil
	}
	if still, err := shadow.IsMarkedUnlinked(t.Tx, system, key); err != nil || !still {
		return err
	}
	if _, taken, err := t.RecordByKey(system, key); err != nil || taken {
		return err
	}
	return EmitLinkValue(t, system, UnlinkMarkerID(t, system, key), model.Link{Key: key, Unlinked: true}.Value())
}

// ClearUnlink removes a local key's unlinked mark from the store and from its marker record.
func ClearUnlink(t *txn.Txn, system string, key connectors.Key) error {
	id := UnlinkMarkerID(t, system, key)
	if err := shadow.UnmarkUnlinked(t.Tx, system, key); err != nil {
		return err
	}
	if marker, err := load(t, system, id); err != nil || !marker.Unlinked {
		return err
	}
	return emitNoKey(t, system, id)
}

// LinkCreated links the local record that a create has made; see [plan.LinkCreated]. If a.PublishLater is set, the caller must
// emit the link in the same step.
func LinkCreated(t *txn.Txn, system string, a plan.LinkCreated) error {
	in, generation := a.Intent, t.Self.Generation
	if in.MayExist {
		// An earlier run may have created the record, and its ops may have been lost. Generation 0 has the fields recovered as
		// after a lost store; see plan.InitialScalar.
		generation = 0
	}
	in.Key, in.State = a.Key, plan.IntentDone
	if err := unlinkReusedKey(t, system, a.Key, in.Record); err != nil {
		return err
	}
	sh, err := Link(t, system, in.Record, a.Key, generation)
	if err != nil {
		return err
	}
	Exempt(t, system, sh)
	// When a system refuses a create, the agent searches for the fields that cause the refusal. This create has succeeded, so
	// the searches are forgotten. The last failed search is stored under the zero ID.
	for _, id := range []crdt.RecordID{in.Record, {}} {
		if err := waits.SetSearch(t, system, id, nil); err != nil {
			return err
		}
	}
	// If an operator had to approve this create, the approval is used up.
	if err := waits.DropApproval(t, system, in.Record); err != nil {
		return err
	}
	if err := enqueueIfMerged(t, system, in.Record); err != nil {
		return err
	}
	if err := intents.Save(t, system, in); err != nil || a.PublishLater {
		return err
	}
	return Emit(t, system, sh)
}
