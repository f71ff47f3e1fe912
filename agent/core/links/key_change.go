package links

import (
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file handles a row whose primary key was changed. In the pact, a primary key never changes: the record with the old key is
// deleted, and a record with the new key is shared. But the sender first emits a [model.KeyChange] for the old record. A receiver
// then creates the new record from the old record's row, which keeps the columns and the referring rows that only it has.
//
// At the receiver, the create waits until the delete has passed its checks and brakes ([Predecessor]), and the delete waits
// until the create has taken the row ([AwaitedSuccessor]). A site that ignores the KeyChange deletes and inserts.
//
// The index of natural keys also lists the old record under the new key.

// maxKeyChanges limits the successive changes of one row's key that are followed.
const maxKeyChanges = 16

// NoteKeyChanges emits the changes of keys in a listing. It must precede the reads of the listed rows.
func NoteKeyChanges(t *txn.Txn, system string, items []connectors.Item) error {
	for _, item := range items {
		if item.Deleted == nil || item.Deleted.Successor == nil {
			continue
		}
		if err := noteKeyChange(t, system, item.Key, item.Deleted.Successor); err != nil {
			return err
		}
	}
	return nil
}

func noteKeyChange(t *txn.Txn, system string, old connectors.Key, row *connectors.Record) (err error) {
	rc := record.NewContext(t, system)
	if rc.Pact == nil || !rc.Pact.PrimaryKey || !t.Config.SendsDeletes(system) {
		return nil
	}
	if rc.Shadow, err = t.ShadowByKey(system, old); err != nil || !isSynced(rc.Shadow) {
		return err
	}
	// A deleted record means that the agent's own create has changed the key.
	if life, err := t.Life(rc.Pact, rc.Shadow.ID); err != nil || plan.IsValidDelete(&life) {
		return err
	}
	if doubted, err := mayBeAnotherRow(t, system, rc.Shadow.ID); err != nil || doubted {
		return err
	}
	rc.Rec = row
	natural, ok := localNaturalKey(t, rc)
	if !ok {
		return nil
	}
	// A read that still shows the old row would take the change back.
	if err := waits.InvalidateRead(t, system, old); err != nil {
		return err
	}
	if err := emitAbsence(t, system, rc.Shadow.ID, model.KeyChange{To: natural}.Value()); err != nil {
		return err
	}
	return indexKeyChange(t, plan.RegisterKey(rc.Pact, rc.Shadow.ID, crdt.AbsenceField(t.Config.Site, system)))
}

// mayBeAnotherRow reports whether the row of the record id may be a new row that has got the same key in a truncated or replaced
// table. The change of its key then says nothing about the record.
func mayBeAnotherRow(t *txn.Txn, system string, id crdt.RecordID) (bool, error) {
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil || st.Restore.GetReplaced() && !st.Restore.Compared {
		return err == nil, err
	}
	for _, f := range t.BindingOf(system).Fields() {
		if h, _, err := waits.LoadHold(t, system, id, f); err != nil || h.Code == model.BrakeRestored.Code() {
			return err == nil, err
		}
	}
	return false, nil
}

// HasChangedKey reports whether the row of the record id is gone from a system only because it has got another primary key there.
func HasChangedKey(t *txn.Txn, system string, id crdt.RecordID) (bool, error) {
	if st, err := waits.LoadSystemState(t.Tx, system); err != nil || !st.HasKeyChanges {
		return false, err
	}
	r, err := t.DesiredRegister(plan.RegisterKey(t.PactOf(system), id, crdt.AbsenceField(t.Config.Site, system)))
	if err != nil {
		return false, err
	}
	_, changed := model.ParseKeyChange(t.Open(&r.Op))
	return changed, nil
}

// indexKeyChange indexes the absence register of key if it has a change of the key.
func indexKeyChange(t *txn.Txn, key crdt.Key) error {
	r, err := t.DesiredRegister(key)
	if err != nil {
		return err
	}
	change, ok := model.ParseKeyChange(t.Open(&r.Op))
	if !ok {
		return nil
	}
	for _, system := range t.SystemsForKey(key) {
		if err := waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.HasKeyChanges = true }); err != nil {
			return err
		}
	}
	return localfeed.IndexNaturalKey(t.Tx, key.Pact, change.To, key.Record)
}

// followsKeyChanges reports whether a system replaces rows, and may have any to replace.
func followsKeyChanges(t *txn.Txn, system string) (bool, error) {
	if sys := t.Config.Systems[system]; !t.PactOf(system).PrimaryKey || !sys.OnDelete.Delete || !createsAll(&sys) {
		return false, nil
	}
	st, err := waits.LoadSystemState(t.Tx, system)
	return st.GetHasKeyChanges(), err
}

// keyChangeOf returns the natural ID of the key that a record's row has got, or zero, and the register that reports it.
func keyChangeOf(t *txn.Txn, p *pact.Pact, id crdt.RecordID) (to crdt.RecordID, r crdt.Register, err error) {
	key := plan.RegisterKey(p, id, "")
	fields, err := localfeed.FieldsOf(t.Tx, key, IsAbsence)
	if err != nil {
		return to, r, err
	}
	for _, system := range t.SystemsForKey(key) { // their reports may still be in the outbox
		fields = lists.Add(fields, crdt.AbsenceField(t.Config.Site, system))
	}
	for _, f := range fields {
		if r, err = t.DesiredRegister(key.Sibling(f)); err != nil {
			return to, r, err
		}
		if change, ok := model.ParseKeyChange(t.Open(&r.Op)); ok && p.CheckFeedOp(&r.Op) == "" {
			return change.To, r, nil
		}
	}
	return to, r, nil
}

// Predecessor returns the row that the create of the shared record id is to take over, or nil.
func Predecessor(t *txn.Txn, system string, id crdt.RecordID) (*plan.Predecessor, error) {
	if follows, err := followsKeyChanges(t, system); err != nil || !follows {
		return nil, err
	}
	p := t.PactOf(system)
	// The queue has the records whose earlier keys are to be searched. They were deleted before this system had them.
	queue := []crdt.RecordID{id}
	for i := 0; i < min(len(queue), maxKeyChanges); i++ {
		natural, _, err := sharedNaturalKey(t, p, queue[i])
		if err != nil {
			return nil, err
		}
		candidates, err := localfeed.ByNaturalKey(t.Tx, p.Name, natural)
		if err != nil {
			return nil, err
		}
		for _, old := range candidates {
			if to, _, err := keyChangeOf(t, p, old); err != nil {
				return nil, err
			} else if to != natural {
				continue
			}
			if found, err := describePredecessor(t, system, old); err != nil || found != nil {
				return found, err
			}
			queue = lists.Add(queue, old)
		}
	}
	return nil, nil
}

// describePredecessor returns nil if the record has no row here, or its row is not going to be deleted.
func describePredecessor(t *txn.Txn, system string, id crdt.RecordID) (*plan.Predecessor, error) {
	sh, err := t.LoadShadow(system, id)
	if err != nil || !isSynced(sh) {
		return nil, err
	}
	h, _, err := waits.LoadHold(t, system, id, "")
	if err != nil || h.Code == model.CodeDeletedElsewhere {
		return nil, err
	}
	life, err := t.LifeID(t.PactOf(system), id)
	if err != nil {
		return nil, err
	}
	writing, err := intents.WriteOpen(t.Tx, system, id)
	return &plan.Predecessor{Key: sh.Key, Revision: sh.Revision, Ready: h.Code == model.CodeReferenced && h.Version == life && !writing}, err
}

// AwaitedSuccessor reports whether the delete of the record id waits for the create that takes over its row. successor is the record
// to create, or zero if it has not arrived yet.
func AwaitedSuccessor(t *txn.Txn, system string, id crdt.RecordID) (successor crdt.RecordID, awaited bool, err error) {
	if follows, err := followsKeyChanges(t, system); err != nil || !follows {
		return successor, false, err
	}
	successor, changed, err := Successor(t, t.PactOf(system), id)
	if err != nil || successor.IsZero() {
		return successor, changed, err
	}
	sh, err := t.LoadShadow(system, successor)
	return successor, sh == nil, err
}

// Successor returns the live record that the row of the deleted record id has become through changes of its key. changed is false if
// the row was really deleted. If it is true and successor is zero, that record has not arrived yet.
func Successor(t *txn.Txn, p *pact.Pact, id crdt.RecordID) (successor crdt.RecordID, changed bool, err error) {
	for range maxKeyChanges {
		to, report, err := keyChangeOf(t, p, id)
		if err != nil || to.IsZero() {
			return successor, false, err
		}
		owner, former, err := Owner(t, p, to)
		if err != nil || !owner.IsZero() {
			return owner, err == nil, err
		}
		// No record has the key now. One that had it after the change was deleted again, or has got yet another key.
		if id, err = lastEndedAfter(t, p, former, &report); err != nil || id.IsZero() {
			return successor, err == nil, err
		}
	}
	return successor, false, nil
}

// ChangeKeyBack reports that the row of the record id gets the primary key of the deleted record former, for an undo. The caller must
// then delete id, and bring former back.
func ChangeKeyBack(t *txn.Txn, p *pact.Pact, id, former crdt.RecordID) error {
	natural, ok, err := sharedNaturalKey(t, p, former)
	if err != nil || !ok {
		return err
	}
	system := t.SystemsFor(p.Name, p.Record)[0]
	if err := emitAbsence(t, system, id, model.KeyChange{To: natural}.Value()); err != nil {
		return err
	}
	return indexKeyChange(t, plan.RegisterKey(p, id, crdt.AbsenceField(t.Config.Site, system)))
}

// lastEndedAfter returns the record whose lifecycle has reached the hub last, provided that this was after r. Otherwise it returns zero.
func lastEndedAfter(t *txn.Txn, p *pact.Pact, ids []crdt.RecordID, r *crdt.Register) (last crdt.RecordID, err error) {
	for _, id := range ids {
		life, err := t.Life(p, id)
		if err != nil {
			return last, err
		}
		if !life.IsZero() && reachedHubFirst(r, &life) {
			last, r = id, &life
		}
	}
	return last, nil
}
