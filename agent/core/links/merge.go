package links

import (
	"time"

	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/ops"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// SyncMergeState updates the local links after a record's merge register changed. An unmerge is
// applied only if isNew is set, because an operator may have unlinked the record since.
func SyncMergeState(t *txn.Txn, p *pact.Pact, source crdt.RecordID, isNew bool) error {
	target, everMerged, err := t.MergeTargetOf(p, source)
	if err != nil || !everMerged || target.IsZero() && !isNew {
		return err
	}
	if target.IsZero() {
		return unmergeRecord(t, p, source)
	}
	if err := CopyToMergeTarget(t, p, source, target, false); err != nil {
		return err
	}
	for _, system := range t.SystemsOf(p.Name) {
		if err := relinkToMergeTarget(t, system, source, target); err != nil {
			return err
		}
		more, err := refs.WakeByID(t, system, source)
		if err == nil && more { // nothing else would wake the remaining references
			err = startRefRewrite(t, p, source)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CopyToMergeTarget copies a merge source's newer values to its target, if this agent merged them.
// That includes later edits by sites that had not received the merge. seen is set for the
// command itself, because the operator has seen the values being replaced. Later replacements
// create conflict records.
func CopyToMergeTarget(t *txn.Txn, p *pact.Pact, source, target crdt.RecordID, seen bool) error {
	if ours, err := mergedByThisAgent(t, p, source); err != nil || !ours {
		return err
	}
	if err := copyMergedFields(t, p, source, target, seen); err != nil {
		return err
	}
	return queue.EnqueueInOtherSystems(t, "", p.Name, target)
}

// ResumeMergeCopy continues a copy that copyMergedFields left unfinished, if id is a merge source.
func ResumeMergeCopy(t *txn.Txn, p *pact.Pact, id crdt.RecordID) error {
	target, _, err := t.MergeTargetOf(p, id)
	if err != nil || target.IsZero() {
		return err
	}
	if ours, err := mergedByThisAgent(t, p, id); err != nil || !ours {
		return err
	}
	before := t.Spent()
	if err := copyMergedFields(t, p, id, target, false); err != nil || t.Spent() == before {
		return err
	}
	return queue.EnqueueInOtherSystems(t, "", p.Name, target)
}

func mergedByThisAgent(t *txn.Txn, p *pact.Pact, source crdt.RecordID) (bool, error) {
	merge, err := t.DesiredRegister(record.Key(p, source, crdt.FieldMergedInto))
	return t.IsOwnAuthor(merge.Op.Author) && len(t.SystemsOf(p.Name)) > 0, err
}

// copyMergedFields emits the source's newer values for the target, all in this step if seen is set.
// Otherwise it works in batches, and only after the feed has caught up, because values that were
// already copied follow the merge in the feed.
func copyMergedFields(t *txn.Txn, p *pact.Pact, source, target crdt.RecordID, seen bool) error {
	feed, err := inbox.GetFeed(t.Tx, p.Name)
	if err != nil {
		return err
	}
	system := t.SystemsOf(p.Name)[0]
	for i := range p.Fields {
		f := &p.Fields[i]
		if f.Type.IsCollection() || !f.MayWrite(t.Config.Site) {
			continue
		}
		at := record.Key(p, source, f.Name)
		from, err := t.DesiredRegister(at)
		if err != nil {
			return err
		}
		at.Record = target
		to, err := t.DesiredRegister(at)
		if err != nil {
			return err
		}
		val, ok := txn.ReadableValue(p, &from)
		current, known := txn.ReadableValue(p, &to)
		if !ok || from.Op.Stamp <= to.Op.Stamp { // an equal value is emitted too, since an older edit may be in flight
			continue
		}
		if !seen && (!feed.CaughtUp || t.BudgetExhausted()) {
			return queue.EnqueueSoon(t, system, queue.RecordItem(source))
		}
		t.SpendRow()
		t.SpendBytes(len(from.Op.Value))
		base, err := t.ShadowVersionOf(&to)
		if err != nil {
			return err
		}
		if !seen && (!known || !current.Equal(val)) {
			base = shadow.Version{}
		}
		if _, _, err := ops.Emit(t, ops.Spec{
			Key: at, Value: val, System: system, Base: base.Base(), Above: max(to.Op.Stamp, from.Op.Stamp),
			When: history.EditTime{At: time.UnixMilli(from.Op.Stamp.Millis() + t.Self.AheadMillis), Class: from.Op.Evidence.Class},
		}); err != nil {
			return err
		}
	}
	return nil
}

// relinkToMergeTarget links the local record of a merge source to the target. If the target already
// has a local record, the source's is unlinked and held.
func relinkToMergeTarget(t *txn.Txn, system string, source, target crdt.RecordID) error {
	sh, err := t.LoadShadow(system, source)
	if err != nil {
		return err
	}
	if sh == nil {
		if h, _, err := holds.Load(t, system, source, ""); err != nil || h.Code == holds.CodeMerged {
			return err
		}
		return holds.Close(t, system, source, "") // a hold on its create is obsolete
	}
	in, err := intents.Load(t, system, source)
	if err != nil {
		return err
	}
	targetShadow, err := t.LoadShadow(system, target)
	if err != nil {
		return err
	}
	create, err := intents.Load(t, system, target) // can only be a create if the target is unlinked
	if err != nil {
		return err
	}
	if in != nil && in.AwaitsDriver() || targetShadow == nil && create != nil {
		return queue.EnqueueSoon(t, system, queue.RecordItem(source))
	}
	key := sh.Key
	if targetShadow != nil {
		if err := suspendLink(t, system, sh); err != nil {
			return err
		}
		if err := EmitUnlink(t, system, source, key); err != nil {
			return err
		}
		return holds.Open(t, holds.Hold{
			System: system, Record: source, Key: key, Code: holds.CodeMerged, Outgoing: true,
			Message: "this record was merged with " + string(targetShadow.Key) + " and is no longer synced; close or delete it in its system",
		})
	}
	if in != nil {
		if err := intents.Delete(t, system, in); err != nil {
			return err
		}
	}
	if err := unlinkRecord(t, system, sh); err != nil {
		return err
	}
	if err := EmitUnlink(t, system, source, key); err != nil {
		return err
	}
	current, err := Link(t, system, target, key, t.Self.Generation)
	if err != nil {
		return err
	}
	current.Matched = matchedOnce(sh)
	return emitAndRead(t, system, target, key)
}

// matchedOnce reports whether a local record is shared only while it is in scope. The flag moves
// with the local record when it is relinked, so that the next read detects that it left the scope.
func matchedOnce(sh *shadow.Record) bool { return sh.Matched || sh.State().IsOutOfScope() }

// EnqueueIfMerged enqueues a newly linked record if it is a merge source. Its create may have been
// open when the merge arrived.
func EnqueueIfMerged(t *txn.Txn, system string, id crdt.RecordID) error {
	target, _, err := t.MergeTargetOf(t.PactOf(system), id)
	if err != nil || target.IsZero() {
		return err
	}
	return queue.EnqueueNow(t, system, queue.RecordItem(id))
}

// RevisitLinked enqueues a read of a linked record, or completes its merge if that waited for a
// write.
func RevisitLinked(t *txn.Txn, system string, sh *shadow.Record) error {
	target, _, err := t.MergeTargetOf(t.PactOf(system), sh.ID)
	if err != nil {
		return err
	}
	if target.IsZero() {
		return queue.EnqueueNow(t, system, queue.KeyItem(sh.Key))
	}
	return relinkToMergeTarget(t, system, sh.ID, target)
}

// unmergeRecord gives a former merge source its own local record in every system again.
func unmergeRecord(t *txn.Txn, p *pact.Pact, id crdt.RecordID) error {
	for _, system := range t.SystemsOf(p.Name) {
		if err := restoreUnmergedLink(t, p, system, id); err != nil {
			return err
		}
	}
	return startRefRewrite(t, p, id)
}

// restoreUnmergedLink links an unmerged record to its previous local record, or enqueues its
// create.
func restoreUnmergedLink(t *txn.Txn, p *pact.Pact, system string, id crdt.RecordID) error {
	key, ok, err := unlinkedKeyOf(t, system, id)
	if err != nil {
		return err
	}
	if !ok {
		return queue.EnqueueNow(t, system, queue.RecordItem(id))
	}
	matched, err := reclaimFromMergeTarget(t, p, system, key)
	if err != nil {
		return err
	}
	sh, err := resumeLink(t, system, id, key)
	if err != nil {
		return err
	}
	sh.Matched = sh.Matched || matched
	if err := refs.UnmarkUnlinked(t, system, key); err != nil {
		return err
	}
	return emitAndRead(t, system, id, key)
}

// reclaimFromMergeTarget unlinks a local record from the merge target that took it over, if any, and
// enqueues the create of a new one. It returns matchedOnce of the removed link.
func reclaimFromMergeTarget(t *txn.Txn, p *pact.Pact, system string, key connectors.Key) (matched bool, err error) {
	target, taken, err := t.RecordByKey(system, key)
	if err != nil || !taken {
		return false, err
	}
	sh, err := t.LoadShadow(system, target)
	if err != nil {
		return false, err
	}
	if err := unlinkRecord(t, system, sh); err != nil {
		return false, err
	}
	if err := EmitLinkValue(t, system, target, value.Text("")); err != nil {
		return false, err
	}
	if err := queue.EnqueueNow(t, system, queue.RecordItem(target)); err != nil {
		return false, err
	}
	return matchedOnce(sh), startRefRewrite(t, p, target)
}

// emitAndRead publishes a new link and enqueues a read of its local record.
func emitAndRead(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) error {
	if err := Emit(t, system, id, key); err != nil {
		return err
	}
	return queue.EnqueueNow(t, system, queue.KeyItem(key))
}
