package pipeline

import (
	"cmp"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// linkByNaturalKey links a local record to the shared record id, which has the same natural key. If
// id is linked to another existing record, it opens a hold instead.
func linkByNaturalKey(t *txn.Txn, rc *record.Context, id crdt.RecordID) error {
	in, err := intents.Load(t, rc.System, id)
	if err != nil {
		return err
	}
	if in != nil && (in.AwaitsDriver() || in.Kind == connectors.WriteCreate) { // the write may be creating a second record
		if err := links.IndexUnlinked(t, rc, false); err != nil {
			return err
		}
		return waits.EnqueueSoon(t, rc.System, model.KeyItem(rc.Rec.Key))
	}
	sh, err := t.LoadShadow(rc.System, id)
	if err != nil {
		return err
	}
	if sh == nil && rc.Pact.PrimaryKey {
		return linkRow(t, rc, id)
	}
	if sh == nil {
		return linkAsReplacement(t, rc, id, nil)
	}
	gone, err := refs.IsLocalRecordGone(t, rc.System, sh)
	if err != nil {
		return err
	}
	if gone {
		return linkAsReplacement(t, rc, id, sh)
	}
	if err := links.IndexUnlinked(t, rc, false); err != nil {
		return err
	}
	if err := waits.EnqueueNow(t, rc.System, model.KeyItem(sh.Key)); err != nil {
		return err
	}
	message, err := describeDuplicate(t, rc, sh)
	if err != nil {
		return err
	}
	return waits.OpenHold(t, model.Hold{
		System: rc.System, Record: t.RecordID(rc.System, rc.Rec.Key), Key: rc.Rec.Key, Number: rc.Rec.Number,
		Code: model.CodeDuplicateKey, Outgoing: true, Message: message, Rival: sh.Key,
	})
}

// describeDuplicate explains why rc.Rec cannot take the shared record of sh. The local record of sh
// may not show the same natural key, if the change to it is held.
func describeDuplicate(t *txn.Txn, rc *record.Context, sh *shadow.Record) (string, error) {
	const consequence = "; this record is not shared until one of the keys is changed"
	other := "local record " + cmp.Or(sh.Number, string(sh.Key))
	for _, f := range rc.Pact.Key {
		h, held, err := waits.LoadHold(t, rc.System, sh.ID, f)
		if err != nil {
			return "", err
		}
		if held {
			return other + " has the same natural key in the pact, but shows another here, because its field " + string(f) +
				" is held as " + h.Code + consequence, nil
		}
	}
	return other + " has the same natural key" + consequence, nil
}

// linkAsReplacement links a local record to a shared record that has no existing local record. old
// is the shadow of the previous local record, or nil.
func linkAsReplacement(t *txn.Txn, rc *record.Context, id crdt.RecordID, old *shadow.Record) error {
	life, err := t.DesiredRegister(record.Key(rc.Pact, id, crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	l, lifeErr := crdt.DecodeLifecycle(life.Op.Value)
	falseDelete := old != nil && t.IsOwnAuthor(life.Op.Author) // a move whose old key was read first, and treated as a delete
	revived := lifeErr == nil && l.Deleted && (falseDelete || links.CreatedAfter(t, rc, &life))
	switch {
	case old == nil && !revived:
		return linkExistingRecord(t, rc, id, false)
	case old == nil:
		if rc.Shadow, err = links.Link(t, rc.System, id, rc.Rec.Key, t.Self.Generation); err != nil {
			return err
		}
		return reviveRecord(t, rc, &life)
	}
	rc.Shadow = old
	more, err := entries.MoveCollections(t, rc)
	if err != nil {
		return err
	}
	if more { // continue with the next batch
		return links.IndexUnlinked(t, rc, false)
	}
	moved, err := links.InheritLink(t, rc, old)
	if err != nil {
		return err
	}
	if rc.Recreated = !moved; rc.Recreated {
		if err := links.ResetRecreatedShadow(t, rc, revived); err != nil {
			return err
		}
	}
	if revived && !moved {
		return reviveRecord(t, rc, &life)
	}
	if revived {
		if err := lifecycle.EmitUndelete(t, rc, &life); err != nil {
			return err
		}
	}
	return emitLinkAndSync(t, rc)
}

// reviveRecord undeletes a shared record because a new local record has its natural key. It emits
// every mapped field, including empty ones, on top of the known versions, so that no value of the
// deleted record survives.
func reviveRecord(t *txn.Txn, rc *record.Context, life *crdt.Register) error {
	id := rc.Shadow.ID
	if err := lifecycle.EmitCreated(t, rc, life); err != nil { // first, because the hub treats an edit of a deleted record as a conflict
		return err
	}
	if err := fields.ExpandSets(t, rc, id); err != nil {
		return err
	}
	in, err := intents.Load(t, rc.System, id)
	if err != nil {
		return err
	}
	if in != nil {
		if _, err := confirmWrite(t, rc, in); err != nil {
			return err
		}
	}
	if err := fields.EmitRevived(t, rc); err != nil {
		return err
	}
	if err := links.Emit(t, rc.System, rc.Shadow); err != nil {
		return err
	}
	return finishSharing(t, rc)
}
