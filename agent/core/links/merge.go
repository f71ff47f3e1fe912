package links

import (
	"time"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file merges two shared records that describe the same thing, such as two contacts for one person. The merge source gets
// a register that names the merge target ([SetMerged]), and the source's newer values are copied to the target. Each agent then
// moves the source's local record over to the target ([SyncMergeState]). Undoing the merge is called an unmerge.
//
// A user's merge of two tickets inside a system is a different matter; see [SetSurvivor].
//
// A null link register means that the record is out of scope.

// SetMerged merges source into target, which has the lower ID. If merged is false, it undoes that merge. The caller has checked
// that the site may do so, and that both records are live and have no open write.
func SetMerged(t *txn.Txn, p *pact.Pact, source, target crdt.RecordID, merged bool) error {
	val, line := value.Bytes(target[:]), journal.Line{Kind: journal.Linked, Note: "merged into " + target.String()}
	if !merged {
		val, line = value.Null(), journal.Line{Kind: journal.Unlinked, Note: "unmerged from " + target.String()}
	}
	if err := record.EmitAfter(t, t.SystemsFor(p.Name, p.Record)[0], &plan.Op{
		Key: plan.RegisterKey(p, source, crdt.FieldMergedInto), Value: val, When: plan.EditTime{Class: crdt.EvidenceCommit},
	}); err != nil {
		return err
	}
	t.AddJournalLine(p.Name, source, line)
	if merged {
		if err := CopyToMergeTarget(t, p, source, target, true); err != nil {
			return err
		}
	}
	return SyncMergeState(t, p, source, true)
}

// SyncMergeState updates the local links from the crdt.FieldMergedInto register of source. The register names the merge target,
// or is null after an unmerge.
//
// firstSeen is true if this version of the register was not processed before. An unmerge is applied only then, because the feed
// may deliver it again, and an operator may have unlinked the record in between.
func SyncMergeState(t *txn.Txn, p *pact.Pact, source crdt.RecordID, firstSeen bool) error {
	target, everMerged, err := t.MergeTargetOf(p, source)
	if err != nil || !everMerged || target.IsZero() && !firstSeen {
		return err
	}
	if target.IsZero() {
		// The merge was undone, so the source gets its own local record in every system again.
		for _, system := range t.SystemsFor(p.Name, p.Record) {
			if err := restoreUnmergedLink(t, p, system, source); err != nil {
				return err
			}
		}
		return startRefRewrite(t, p, source)
	}
	if err := CopyToMergeTarget(t, p, source, target, false); err != nil {
		return err
	}
	for _, system := range t.SystemsFor(p.Name, p.Record) {
		if err := relinkToMergeTarget(t, system, source, target); err != nil {
			return err
		}
		more, err := refs.WakeByID(t, system, source)
		// WakeByID has reached its limit, so a scan must wake the remaining references.
		if err == nil && more {
			err = startRefRewrite(t, p, source)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CopyToMergeTarget copies a merge source's newer field values to its target. Only the agent that
// emitted the merge does so, also for later edits by sites that had not received the merge yet.
//
// byOperator is set while the operator's merge command runs. The operator has seen the target's
// values, so replacing them is no conflict. A later copy keeps the replaced value as a conflict.
func CopyToMergeTarget(t *txn.Txn, p *pact.Pact, source, target crdt.RecordID, byOperator bool) error {
	if ours, err := mergedByThisAgent(t, p, source); err != nil || !ours {
		return err
	}
	if _, err := copyMergedFields(t, p, source, target, byOperator); err != nil {
		return err
	}
	return waits.EnqueueInOtherSystems(t, "", p, target)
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
	if copied, err := copyMergedFields(t, p, id, target, false); err != nil || !copied {
		return err
	}
	return waits.EnqueueInOtherSystems(t, "", p, target)
}

// mergedByThisAgent reports whether this agent has emitted the merge of source, and still has a system for its record type.
func mergedByThisAgent(t *txn.Txn, p *pact.Pact, source crdt.RecordID) (bool, error) {
	merge, err := t.DesiredRegister(plan.RegisterKey(p, source, crdt.FieldMergedInto))
	return t.IsOwnAuthor(merge.Op.Author) && len(t.SystemsFor(p.Name, p.Record)) > 0, err
}

// copyMergedFields emits the source's newer values for the target, and reports whether it has emitted any value. If byOperator
// is set, it emits all values in this step. Otherwise it works in batches, and only after the feed has caught up. The reason is
// that values which were copied earlier follow the merge in the feed, and must not be copied again.
func copyMergedFields(t *txn.Txn, p *pact.Pact, source, target crdt.RecordID, byOperator bool) (copied bool, err error) {
	feed, err := localfeed.GetFeed(t.Tx, p.Name)
	if err != nil {
		return false, err
	}
	// An op needs a system, and any system will do.
	system := t.SystemsFor(p.Name, p.Record)[0]
	for i := range p.Fields {
		f := &p.Fields[i]
		if f.Type.IsCollection() || !f.MayWrite(t.Config.Site) {
			continue
		}
		at := plan.RegisterKey(p, source, f.Name)
		from, err := t.DesiredRegister(at)
		if err != nil {
			return false, err
		}
		at.Record = target
		to, err := t.DesiredRegister(at)
		if err != nil {
			return false, err
		}
		val, ok := txn.ReadableValue(t, p, &from)
		current, known := txn.ReadableValue(t, p, &to)
		// Even an equal value is copied, so that it beats an older edit that may be in flight.
		newer := from.Op.Stamp > to.Op.Stamp
		if unsubscribes := txn.Prevails(t, &from); unsubscribes != txn.Prevails(t, &to) {
			// Exactly one of the two records has an unsubscribe, such as a contact's opt-out from e-mail, which wins over every
			// edit that has not seen it. The unsubscribe stays, because the other record's opt-in was made without seeing it.
			newer = unsubscribes && (newer || byOperator)
		}
		if !ok || !newer {
			continue
		}
		if !byOperator && (!feed.CaughtUp || t.BudgetExhausted()) {
			return copied, waits.EnqueueSoon(t, system, model.RecordItem(source))
		}
		t.SpendRow()
		t.SpendBytes(from.Op.EnvelopeBytes())
		base, err := t.ShadowVersionOf(&to)
		if err != nil {
			return false, err
		}
		if !byOperator && (!known || !current.Equal(val)) {
			// Without a base, the hub keeps the replaced value as a conflict.
			base = shadow.Version{}
		}
		// The copy keeps the time of the source's edit, but its stamp must exceed both versions, so that it wins.
		if _, _, err := record.EmitOp(t, system, &plan.Op{
			Key: at, Value: val, Base: base.Base(), Above: max(to.Op.Stamp, from.Op.Stamp),
			When: plan.EditTime{At: time.UnixMilli(from.Op.Stamp.Millis() + t.Self.AheadMillis), Class: from.Op.Evidence.Class},
		}); err != nil {
			return false, err
		}
		copied = true
	}
	return copied, nil
}

// relinkToMergeTarget links the local record of a merge source to the target. If the target already has a local record, the
// source's local record is unlinked and held instead.
func relinkToMergeTarget(t *txn.Txn, system string, source, target crdt.RecordID) error {
	sh, err := t.LoadShadow(system, source)
	if err != nil {
		return err
	}
	if sh == nil {
		// A hold with CodeMerged is from an earlier call, which has unlinked the local record. That hold must stay.
		if h, _, err := waits.LoadHold(t, system, source, ""); err != nil || h.Code == model.CodeMerged {
			return err
		}
		// The source is no longer created here, so a hold on its create is obsolete.
		return waits.CloseHold(t, system, source, "")
	}
	in, err := intents.Load(t, system, source)
	if err != nil {
		return err
	}
	targetShadow, err := t.LoadShadow(system, target)
	if err != nil {
		return err
	}
	targetIntent, err := intents.Load(t, system, target)
	if err != nil {
		return err
	}
	writingSource := in != nil && in.AwaitsDriver()
	creatingTarget := targetShadow == nil && targetIntent != nil
	if writingSource || creatingTarget {
		// RevisitLinked tries again when the item is due.
		return waits.EnqueueSoon(t, system, model.RecordItem(source))
	}
	rival, err := rivalInMerge(t, system, source, target, targetShadow)
	if err != nil {
		return err
	}
	key := sh.Key
	ended := model.Link{Key: key, Unlinked: true, Merged: true, Exempt: sh.Exempt}
	if rival != "" {
		// The shadow and the intent are set aside and not deleted, because the merge may be undone.
		if err := suspendLink(t, system, sh); err != nil {
			return err
		}
		if err := emitUnlink(t, system, source, ended); err != nil {
			return err
		}
		return waits.OpenHold(t, model.Hold{
			System: system, Record: source, Key: key, Code: model.CodeMerged, Outgoing: true,
			Message: "this record was merged with " + rival + " and is no longer synced; close or delete it in its system",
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
	if err := emitUnlink(t, system, source, ended); err != nil {
		return err
	}
	current, err := Link(t, system, target, key, t.Self.Generation)
	if err != nil {
		return err
	}
	return completeRelink(t, system, current, sh)
}

// rivalInMerge returns the name of a local record that already belongs to the merge target, and so keeps the source's local
// record from being linked to the target. It returns "" if there is no such record. sh is the target's shadow, or nil.
//
// A local record that an operator has unlinked from the target counts if a partner has made the merge, because a partner's
// merge does not override an operator's unlink.
func rivalInMerge(t *txn.Txn, system string, source, target crdt.RecordID, sh *shadow.Record) (string, error) {
	if sh != nil {
		return string(sh.Key), nil
	}
	r, err := Register(t, system, target)
	if err != nil {
		return "", err
	}
	// After the loss of a store, this register is the only evidence that the target has a local record, which is out of scope.
	if model.IsNullLink(t.Config.Keyring, &r) {
		return "a record that does not meet the condition for sharing", nil
	}
	link, _ := t.OpenLink(&r)
	merge, err := t.DesiredRegister(plan.RegisterKey(t.PactOf(system), source, crdt.FieldMergedInto))
	// There is no rival unless the target's local record was unlinked, by an operator and not by a merge, and a partner has
	// made this merge.
	if !link.Unlinked || link.Merged || merge.Op.Author.Site == t.Config.Site {
		return "", err
	}
	return string(link.Key), err
}

// enqueueIfMerged enqueues a newly linked record if the record is a merge source. That happens if its create was open when the
// merge arrived.
func enqueueIfMerged(t *txn.Txn, system string, id crdt.RecordID) error {
	target, _, err := t.MergeTargetOf(t.PactOf(system), id)
	if err != nil || target.IsZero() {
		return err
	}
	return waits.EnqueueRecord(t, system, id)
}

// RevisitLinked enqueues a read of a linked record. If the record is a merge source, it completes the merge instead, which has
// had to wait for a write.
func RevisitLinked(t *txn.Txn, system string, sh *shadow.Record) error {
	target, _, err := t.MergeTargetOf(t.PactOf(system), sh.ID)
	if err != nil {
		return err
	}
	if target.IsZero() {
		return waits.EnqueueKey(t, system, sh.Key)
	}
	return relinkToMergeTarget(t, system, sh.ID, target)
}

// restoreUnmergedLink links an unmerged record to its previous local record. Any member can undo a merge, so it restores only a
// link that a merge has ended. Otherwise it enqueues the record, which may then be created.
func restoreUnmergedLink(t *txn.Txn, p *pact.Pact, system string, id crdt.RecordID) error {
	link, err := load(t, system, id)
	if err != nil {
		return err
	}
	if !link.Merged {
		return waits.EnqueueRecord(t, system, id)
	}
	previous, err := reclaimFromMerge(t, p, system, link.Key)
	if err != nil || previous == nil {
		return err
	}
	sh, err := resumeLink(t, system, id, link.Key)
	if err != nil {
		return err
	}
	if err := shadow.UnmarkUnlinked(t.Tx, system, link.Key); err != nil {
		return err
	}
	return completeRelink(t, system, sh, previous)
}

// reclaimFromMerge frees the local record key after an unmerge. If the merge target has taken over the local record, it ends
// that link, and enqueues the create of a new local record for the target.
//
// It returns the shadow of the link that it has ended. If the local record had no link, the result has only Exempt set. The
// result is nil if an operator has unlinked the local record since the merge.
func reclaimFromMerge(t *txn.Txn, p *pact.Pact, system string, key connectors.Key) (*shadow.Record, error) {
	sh, err := t.ShadowByKey(system, key)
	if err != nil {
		return nil, err
	}
	if sh == nil {
		last, marked, err := shadow.UnlinkedFrom(t.Tx, system, key)
		if err != nil {
			return nil, err
		}
		link, err := load(t, system, last)
		if marked && !link.Merged {
			return nil, err
		}
		return &shadow.Record{Exempt: link.Exempt}, err
	}
	target := sh.ID
	if err := unlinkRecord(t, system, sh); err != nil {
		return nil, err
	}
	if err := emitNoKey(t, system, target); err != nil {
		return nil, err
	}
	if err := waits.EnqueueRecord(t, system, target); err != nil {
		return nil, err
	}
	return sh, startRefRewrite(t, p, target)
}

// completeRelink publishes the new link sh of a local record, and enqueues a read of the record. The new link has no more
// rights than the link previous: it is exempt from the binding's match only if previous was exempt, and it stays out of scope
// if previous was out of scope.
func completeRelink(t *txn.Txn, system string, sh, previous *shadow.Record) error {
	sh.Exempt = previous.Exempt
	t.MarkShadowDirty(system, sh)
	if previous.State().IsOutOfScope() && !sh.State().IsPaused() {
		if err := record.Transition(t, system, sh, shadow.OnLeftScope); err != nil {
			return err
		}
	}
	if err := waits.EnqueueKey(t, system, sh.Key); err != nil {
		return err
	}
	if sh.State().IsOutOfScope() {
		return EmitNullLink(t, system, sh.ID)
	}
	return Emit(t, system, sh)
}
