package pipeline

import (
	"errors"

	"github.com/entente-sync/entente/agent/core/children"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/fields/sets"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/ops"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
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
		return errors.Join(links.IndexUnlinked(t, rc, false), queue.EnqueueAt(t, rc.System, queue.KeyItem(rc.Rec.Key), t.Now+t.Config.MinRetryDelay().Milliseconds()))
	}
	sh, err := t.LoadShadow(rc.System, id)
	if err != nil {
		return err
	}
	if sh != nil {
		if gone, err := refs.IsLocalRecordGone(t, rc.System, sh); err != nil {
			return err
		} else if !gone {
			return errors.Join(links.IndexUnlinked(t, rc, false), queue.EnqueueNow(t, rc.System, queue.KeyItem(sh.Key)), holds.Open(t, holds.Hold{
				System: rc.System, Record: t.RecordID(rc.System, rc.Rec.Key), Key: rc.Rec.Key, Number: rc.Rec.Number,
				Code: holds.CodeDuplicateKey, Outgoing: true,
				Message: "another record here, " + string(sh.Key) + ", has the same key; nothing travels from this one",
			}))
		}
	}
	return linkAsReplacement(t, rc, id, sh)
}

// linkAsReplacement links a local record to a shared record that has no existing local record. old
// is the shadow of the previous local record, or nil.
func linkAsReplacement(t *txn.Txn, rc *record.Context, id crdt.RecordID, old *shadow.Record) error {
	life, err := t.DesiredRegister(crdt.Key{Pact: rc.Pact.Name, Type: rc.Pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil {
		return err
	}
	l, lifeErr := crdt.DecodeLifecycle(life.Op.Value)
	falseDelete := old != nil && t.IsOwnAuthor(life.Op.Author) // a move whose old key was read first, and treated as a delete
	revived := lifeErr == nil && l.Deleted && (falseDelete || links.CreatedAfter(t, rc, &life))
	moved := false
	switch {
	case old != nil:
		rc.Shadow = old
		if more, err := children.MoveCollections(t, rc); err != nil || more {
			return errors.Join(err, links.IndexUnlinked(t, rc, false))
		}
		if moved, err = links.InheritLink(t, rc, old); err == nil && !moved {
			rc.Recreated = true
			err = links.ResetRecreatedShadow(t, rc, revived)
		}
	case revived:
		rc.Shadow, err = links.Link(t, rc.System, id, rc.Rec.Key, t.Self.Generation)
	default:
		return linkExistingRecord(t, rc, id)
	}
	switch {
	case err != nil:
		return err
	case revived && !moved:
		return reviveRecord(t, rc, &life)
	case revived:
		err = lifecycle.EmitUndelete(t, rc, &life)
	}
	return errors.Join(err, links.Emit(t, rc.System, id, rc.Rec.Key), syncRecord(t, rc))
}

// reviveRecord undeletes a shared record because a new local record has its natural key. It emits
// every mapped field, including empty ones, on top of the known versions, so that no value of the
// deleted record survives.
func reviveRecord(t *txn.Txn, rc *record.Context, life *crdt.Register) error {
	id := rc.Shadow.ID
	deleteVersion, err := t.ShadowVersionOf(life)
	if err != nil {
		return err
	}
	if _, _, err := ops.Emit(t, ops.Spec{ // first, because the hub treats an edit of a deleted record as a conflict
		Key: rc.Key(crdt.FieldLifecycle), Value: crdt.Lifecycle{}.Value(), System: rc.System, Ahead: rc.ClockAhead,
		Base: deleteVersion.Base(), Above: life.Op.Stamp, When: model.EditTime{At: rc.Rec.Created, Class: crdt.EvidenceHistory},
	}); err != nil {
		return err
	}
	if err := sets.Expand(t, rc, id); err != nil {
		return err
	}
	if in, err := intents.Load(t, rc.System, id); err != nil {
		return err
	} else if in != nil {
		if _, err := confirmWrite(t, rc, in); err != nil {
			return err
		}
	}
	if err := fields.EmitRevived(t, rc); err != nil {
		return err
	}
	if err := links.Emit(t, rc.System, id, rc.Rec.Key); err != nil {
		return err
	}
	t.AddEffect(effect.Notice{Kind: effect.NoticeShared, System: rc.System, Pact: rc.Pact.Name, Record: id})
	rc.JournalField(t, "", journal.Shared, crdt.OpID{}, "")
	return errors.Join(queue.EnqueueInOtherSystems(t, rc.System, rc.Pact.Name, id), syncRecord(t, rc))
}
