package record

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// batchBytesMax limits the size of a batch. The last amendment that is added may exceed it.
const batchBytesMax = 24 << 10

// AddAmendment adds the amendment of a record to the step's batch, and reports whether it did. If not, the caller
// must publish the checkpoint in the link register.
func AddAmendment(t *txn.Txn, system string, sh *shadow.Record, a model.Amendment) (added bool, err error) {
	b := t.AmendmentBatch(system)
	if b.Offered++; b.Offered <= t.Config.UnbatchedCheckpointsOrDefault() || b.Size()+a.EntrySize() > batchBytesMax {
		return false, nil
	}
	if err := absorbBatchOf(t, system, b, sh.ID); err != nil {
		return false, err
	}
	if b.Carrier.IsZero() {
		return false, nil
	}
	put(t, system, b, sh, a)
	return true, nil
}

func put(t *txn.Txn, system string, b *model.AmendmentBatch, sh *shadow.Record, a model.Amendment) {
	b.Put(sh.ID, a)
	sh.Carrier = b.Carrier
	t.MarkShadowDirty(system, sh)
}

// absorbBatchOf moves the current amendments that a record carries to b. If that succeeds and b has no
// carrier yet, the record becomes its carrier.
func absorbBatchOf(t *txn.Txn, system string, b *model.AmendmentBatch, id crdt.RecordID) error {
	if id == b.Carrier || slices.Contains(b.Emptied, id) {
		return nil
	}
	old, err := load(t, system, id)
	if err != nil {
		return err
	}
	var shadows []*shadow.Record
	var current []model.Amendment
	size := b.Size()
	for record, a := range model.Amendments(old) {
		sh, err := t.LoadShadow(system, record)
		switch {
		case err != nil:
			return err
		case sh == nil:
		case sh.Generation < t.Self.Generation:
			return nil // its carrier is unknown until the record is read
		case sh.Carrier == id:
			shadows, current, size = append(shadows, sh), append(current, a), size+a.EntrySize()
		}
	}
	switch {
	case size > batchBytesMax, b.Carrier.IsZero() && size > batchBytesMax/2: // leave room for the step's amendments
		return nil
	case b.Carrier.IsZero():
		b.Carrier = id
	case !old.IsNull():
		b.Emptied = append(b.Emptied, id)
	}
	for i, sh := range shadows {
		put(t, system, b, sh, current[i])
	}
	return nil
}

// PublishAmendments emits the step's batches. It must follow the ops of the edits that they include.
func PublishAmendments(t *txn.Txn) error {
	for system, b := range t.AmendmentBatches() {
		if b.Carrier.IsZero() {
			continue
		}
		st, err := outbox.GetState(t.Tx, t.PactOf(system).Name)
		if err != nil {
			return err
		}
		if err := emit(t, system, b.Carrier, b.Value(t.Self.Incarnation, st.Next)); err != nil {
			return err
		}
		for _, id := range b.Emptied { // last, so that the hub always has each amendment
			if err := emit(t, system, id, value.Null()); err != nil {
				return err
			}
		}
	}
	return nil
}

func emit(t *txn.Txn, system string, carrier crdt.RecordID, batch value.Value) error {
	key := registerKey(t, system, carrier)
	old, err := t.DesiredRegister(key)
	if err != nil {
		return err
	}
	version, err := t.ShadowVersionOf(&old)
	if err != nil {
		return err
	}
	_, _, err = EmitOp(t, OpSpec{
		Key: key, Value: batch, Private: true, System: system, Base: version.Base(), Above: old.Op.Stamp,
		When: plan.EditTime{At: time.UnixMilli(1), Class: crdt.EvidenceCheckpoint}, // the hub never refuses the lowest stamp
	})
	return err
}

func registerKey(t *txn.Txn, system string, carrier crdt.RecordID) crdt.Key {
	p := t.PactOf(system)
	return crdt.Key{Pact: p.Name, Type: p.Record, Record: carrier, Field: crdt.AmendmentsField(t.Config.Site, system)}
}

// load returns the batch of a carrier, which is null if there is no readable one.
func load(t *txn.Txn, system string, carrier crdt.RecordID) (batch value.Value, err error) {
	r, err := t.DesiredRegister(registerKey(t, system, carrier))
	if err == nil && !r.IsZero() {
		batch, _ = t.LinkKey().Open(&r.Op)
	}
	return batch, err
}

// find returns the amendment of a record that a carrier has published, or nil, and the batch that has it.
func find(t *txn.Txn, system string, carrier, id crdt.RecordID) (model.Amendment, value.Value, error) {
	if carrier.IsZero() {
		return nil, value.Null(), nil
	}
	batch, err := load(t, system, carrier)
	for record, a := range model.Amendments(batch) {
		if record == id {
			return a, batch, nil
		}
	}
	return nil, value.Null(), err
}

// ApplyAmendment returns c, the checkpoint in the op link, with the record's current amendment.
func ApplyAmendment(t *txn.Txn, system string, sh *shadow.Record, c *model.Checkpoint, link crdt.OpID) (*model.Checkpoint, error) {
	if sh.Carrier.IsZero() {
		return c, nil
	}
	if a := t.AmendmentBatch(system).Get(sh.ID); a != nil {
		return c.Amended(a, link), nil
	}
	a, _, err := find(t, system, sh.Carrier, sh.ID)
	return c.Amended(a, link), err
}

// ReceiveAmendments indexes the batch that the feed has delivered for a carrier, for those of its records whose
// shadows are lost or stale.
func ReceiveAmendments(t *txn.Txn, system string, carrier crdt.RecordID) error {
	batch, err := load(t, system, carrier)
	if err != nil {
		return err
	}
	for id := range model.Amendments(batch) {
		sh, err := t.LoadShadow(system, id)
		if err != nil {
			return err
		}
		if sh != nil && sh.Generation >= t.Self.Generation {
			continue
		}
		row := table.RecoveredCarriers.At(system, table.ID(id))
		other, err := row.Load(t.Tx)
		if err != nil {
			return err
		}
		newest, err := newerCarrier(t, system, id, carrier, other)
		if err != nil {
			return err
		}
		if err := row.Put(t.Tx, newest); err != nil {
			return err
		}
	}
	return nil
}

// RecoverAmendments sets the carrier of a lost or stale shadow to the newest one that Receive has found.
func RecoverAmendments(t *txn.Txn, system string, sh *shadow.Record) error {
	if sh.Generation >= t.Self.Generation {
		return nil
	}
	row := table.RecoveredCarriers.At(system, table.ID(sh.ID))
	carrier, ok, err := row.Get(t.Tx)
	if !ok {
		return err
	}
	if sh.Carrier, err = newerCarrier(t, system, sh.ID, carrier, sh.Carrier); err != nil {
		return err
	}
	t.MarkShadowDirty(system, sh)
	return row.Delete(t.Tx)
}

// newerCarrier returns a, unless b has published a newer amendment of the record id.
func newerCarrier(t *txn.Txn, system string, id, a, b crdt.RecordID) (crdt.RecordID, error) {
	_, batchB, err := find(t, system, b, id)
	if err != nil || batchB.IsNull() {
		return a, err
	}
	_, batchA, err := find(t, system, a, id)
	if batchA.IsNull() || model.IsOlderBatch(batchA, batchB) {
		return b, err
	}
	return a, err
}
