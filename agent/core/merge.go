package core

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// MergeCommand merges two records of a pact at an operator's request, or undoes that if Unmerge is
// set. The record with the smaller ID is the merge target. It takes over the newer field values of
// the other, the merge source, which stops syncing. Nothing is created or deleted in any system.
// The result is a [CommandResult].
type MergeCommand struct {
	NowMillis     int64
	Pact          crdt.Pact
	First, Second crdt.RecordID
	Unmerge       bool

	oversize bool // too large for one transaction; see OversizeFallback
}

func (e MergeCommand) Now() int64 { return e.NowMillis }

// Codes of refusals of a MergeCommand.
const (
	refusedMergeDenied = "merge.denied"
	refusedSameRecord  = "merge.same"
	refusedMergeState  = "merge.wrong_target"
)

// codeMerged is the code of the hold on a merge source's local record, in a system where the target
// has a local record too.
const codeMerged = "record.merged"

func (t *step) handleMerge(e MergeCommand) error {
	refusal, already, err := t.applyMerge(e)
	if err == nil {
		t.addEffect(CommandResult{Refusal: refusal, AlreadyDone: already})
	}
	return err
}

func (t *step) applyMerge(e MergeCommand) (r Refusal, already bool, err error) {
	refuse := func(code, message string) (Refusal, bool, error) {
		return Refusal{Code: code, Message: message}, false, nil
	}
	p, systems := t.cfg.Pacts[e.Pact], t.systemsOf(e.Pact)
	target, source := e.First, e.Second
	if bytes.Compare(target[:], source[:]) > 0 {
		target, source = source, target
	}
	switch {
	case p == nil || len(systems) == 0:
		return refuse(refusedNoRecord, "this agent does not serve the pact")
	case !slices.Contains(p.Merges, t.cfg.Site):
		return refuse(refusedMergeDenied, "the pact does not let this site join records: merge: {grant: [...]}")
	case e.oversize:
		return refuse(codeRecordOversize, "the two hold more than the agent can store in one step: shorten their longest texts first")
	case target == source:
		return refuse(refusedSameRecord, "that is one record already")
	}
	if r, err = t.checkMergeable(p, systems, target, source); err != nil || r.Code != "" {
		return r, false, err
	}
	current, _, err := t.mergeTargetOf(p, source)
	if err != nil {
		return r, false, err
	}
	targetOfTarget, _, err := t.mergeTargetOf(p, target)
	switch {
	case err != nil:
		return r, false, err
	case e.Unmerge && current != target:
		return refuse(refusedMergeState, "the two were not joined")
	case !e.Unmerge && current == target:
		return r, true, nil
	case !e.Unmerge && (!current.IsZero() || !targetOfTarget.IsZero()):
		return refuse(refusedMergeState, "one of them is joined to a third record: join that one")
	}
	val := value.Bytes(target[:])
	if e.Unmerge {
		val = value.Null()
	}
	at := crdt.Key{Pact: p.Name, Type: p.Record, Record: source, Field: crdt.FieldMergedInto}
	was, err := t.desiredRegister(at)
	if err != nil {
		return r, false, err
	}
	base, err := t.shadowVersionOf(&was)
	if err != nil {
		return r, false, err
	}
	if _, _, err := t.emitOp(opSpec{
		key: at, value: val, system: systems[0], base: base.Base(), above: was.Op.Stamp, when: editTime{class: crdt.EvidenceCommit},
	}); err != nil {
		return r, false, err
	}
	line := journal.Line{Kind: journal.Linked, Note: "one with " + target.String()}
	if e.Unmerge {
		line = journal.Line{Kind: journal.Unlinked, Note: "told apart from " + target.String()}
	}
	t.addJournalLine(p.Name, source, line)
	if !e.Unmerge {
		err = t.copyToMergeTarget(p, source, target, true)
	}
	return r, false, errors.Join(err, t.syncMergeState(p, source, true))
}

// checkMergeable returns the reason why the records cannot be merged or unmerged now, or the zero
// Refusal.
func (t *step) checkMergeable(p *pact.Pact, systems []string, both ...crdt.RecordID) (r Refusal, err error) {
	for _, id := range both {
		life, err := t.desiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.FieldLifecycle})
		if err != nil {
			return r, err
		}
		if l, err := crdt.DecodeLifecycle(life.Op.Value); life.IsZero() || err != nil || l.Deleted {
			return Refusal{Code: refusedNoRecord, Message: "the pact has no record " + id.String() + ", or it is deleted"}, nil
		}
		for _, system := range systems {
			if in, err := t.loadIntent(system, id); err != nil {
				return r, err
			} else if in != nil {
				return Refusal{Code: refusedWriteOpen, Message: "a write of the record is under way", Temporary: true}, nil
			}
		}
	}
	return r, nil
}

// mergeTargetOf returns the record that id is merged into, or zero, and whether id was ever merged.
func (t *step) mergeTargetOf(p *pact.Pact, id crdt.RecordID) (target crdt.RecordID, everMerged bool, err error) {
	if len(p.Merges) == 0 {
		return target, false, nil
	}
	r, err := t.desiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.FieldMergedInto})
	if err != nil || r.IsZero() || p.CheckFeedOp(&r.Op) != "" {
		return target, false, err
	}
	v, err := crdt.OpenPlain(r.Op.Value)
	if b := v.AsBytes(); err == nil && len(b) == len(target) && bytes.Compare(b, id[:]) < 0 {
		target = crdt.RecordID(b)
	}
	return target, true, nil
}

// syncMergeState updates the local links after a record's merge register changed. An unmerge is
// applied only if isNew is set, because an operator may have unlinked the record since.
func (t *step) syncMergeState(p *pact.Pact, source crdt.RecordID, isNew bool) error {
	target, everMerged, err := t.mergeTargetOf(p, source)
	if err != nil || !everMerged || target.IsZero() && !isNew {
		return err
	}
	if target.IsZero() {
		return t.unmergeRecord(p, source)
	}
	if err := t.copyToMergeTarget(p, source, target, false); err != nil {
		return err
	}
	for _, system := range t.systemsOf(p.Name) {
		if err := t.relinkToMergeTarget(system, source, target); err != nil {
			return err
		}
		more, err := t.wakePendingRefs(system, "r"+string(source[:]))
		if err == nil && more { // nothing else would wake the remaining references
			err = t.startRefRewrite(p, source)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyToMergeTarget copies a merge source's newer values to its target, if this agent merged them.
// That includes later edits by sites that had not received the merge. seen is set for the
// command itself, because the operator has seen the values being replaced. Later replacements
// create conflict records.
func (t *step) copyToMergeTarget(p *pact.Pact, source, target crdt.RecordID, seen bool) error {
	if ours, err := t.mergedByThisAgent(p, source); err != nil || !ours {
		return err
	}
	return errors.Join(t.copyMergedFields(p, source, target, seen), t.enqueueInOtherSystems("", p.Name, target))
}

// resumeMergeCopy continues a copy that copyMergedFields left unfinished, if id is a merge source.
func (t *step) resumeMergeCopy(p *pact.Pact, id crdt.RecordID) error {
	target, _, err := t.mergeTargetOf(p, id)
	if err != nil || target.IsZero() {
		return err
	}
	if ours, err := t.mergedByThisAgent(p, id); err != nil || !ours {
		return err
	}
	before := t.usedBytes
	if err := t.copyMergedFields(p, id, target, false); err != nil || t.usedBytes == before {
		return err
	}
	return t.enqueueInOtherSystems("", p.Name, target)
}

func (t *step) mergedByThisAgent(p *pact.Pact, source crdt.RecordID) (bool, error) {
	same, err := t.desiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: source, Field: crdt.FieldMergedInto})
	return t.isOwnAuthor(same.Op.Author) && len(t.systemsOf(p.Name)) > 0, err
}

// copyMergedFields emits the source's newer values for the target, all in this step if seen is set.
// Otherwise it works in batches, and only after the feed has caught up, because values that were
// already copied follow the merge in the feed.
func (t *step) copyMergedFields(p *pact.Pact, source, target crdt.RecordID, seen bool) error {
	feed, err := inbox.GetFeed(t.tx, p.Name)
	if err != nil {
		return err
	}
	system := t.systemsOf(p.Name)[0]
	for i := range p.Fields {
		f := &p.Fields[i]
		if f.Type.IsCollection() || !f.MayWrite(t.cfg.Site) {
			continue
		}
		at := crdt.Key{Pact: p.Name, Type: p.Record, Record: source, Field: f.Name}
		theirs, err := t.desiredRegister(at)
		if err != nil {
			return err
		}
		at.Record = target
		ours, err := t.desiredRegister(at)
		if err != nil {
			return err
		}
		val, ok := readableValue(p, &theirs)
		current, known := readableValue(p, &ours)
		if !ok || theirs.Op.Stamp <= ours.Op.Stamp { // an equal value is emitted too, since an older edit may be in flight
			continue
		}
		if !seen && (!feed.CaughtUp || t.budgetExhausted()) {
			return t.enqueueAt(system, recordItem(source), t.now+t.cfg.MinRetryDelay().Milliseconds())
		}
		t.usedBytes += opOverheadBytes + len(theirs.Op.Value)
		base, err := t.shadowVersionOf(&ours)
		if err != nil {
			return err
		}
		if !seen && (!known || !current.Equal(val)) {
			base = shadow.Version{}
		}
		if _, _, err := t.emitOp(opSpec{
			key: at, value: val, system: system, base: base.Base(), above: max(ours.Op.Stamp, theirs.Op.Stamp),
			when: editTime{at: time.UnixMilli(theirs.Op.Stamp.Millis() + t.self.AheadMillis), class: theirs.Op.Evidence.Class},
		}); err != nil {
			return err
		}
	}
	return nil
}

// relinkToMergeTarget links the local record of a merge source to the target. If the target already
// has a local record, the source's is unlinked and held.
func (t *step) relinkToMergeTarget(system string, source, target crdt.RecordID) error {
	sh, err := t.loadShadow(system, source)
	if err != nil {
		return err
	}
	if h, held, err := t.loadHold(system, source, ""); err != nil || sh == nil && held && h.Code == codeMerged {
		return err
	} else if sh == nil { // a hold on its create is obsolete
		return t.closeHold(system, source, "")
	}
	in, err := t.loadIntent(system, source)
	if err != nil {
		return err
	}
	targetShadow, err := t.loadShadow(system, target)
	if err != nil {
		return err
	}
	create, err := t.loadIntent(system, target) // can only be a create if the target is unlinked
	if err != nil {
		return err
	}
	if in != nil && in.awaitsDriver() || targetShadow == nil && create != nil {
		return t.enqueueAt(system, recordItem(source), t.now+t.cfg.MinRetryDelay().Milliseconds())
	}
	key := sh.Key
	if targetShadow != nil {
		return errors.Join(t.suspendLink(system, sh), t.emitUnlink(system, source, key), t.openHold(Hold{
			System: system, Record: source, Key: key, Code: codeMerged, Outgoing: true,
			Message: "this record and " + string(targetShadow.Key) + " are one thing; nothing travels from this one: close or delete it by hand",
		}))
	}
	if in != nil {
		err = t.deleteIntent(system, in)
	}
	if err := errors.Join(err, t.unlinkRecord(system, sh), t.emitUnlink(system, source, key)); err != nil {
		return err
	}
	current, err := t.linkRecord(system, target, key, t.self.Generation)
	if err != nil {
		return err
	}
	current.Matched = matchedOnce(sh)
	return errors.Join(t.emitLink(system, target, key), t.enqueueNow(system, keyItem(key)))
}

// matchedOnce reports whether a local record is shared only while it is in scope. The flag moves
// with the local record when it is relinked, so that the next read detects that it left the scope.
func matchedOnce(sh *shadow.Record) bool { return sh.Matched || sh.Scope == shadow.OutOfScope }

// enqueueIfMerged enqueues a newly linked record if it is a merge source. Its create may have been
// open when the merge arrived.
func (t *step) enqueueIfMerged(system string, id crdt.RecordID) error {
	target, _, err := t.mergeTargetOf(t.pactOf(system), id)
	if err != nil || target.IsZero() {
		return err
	}
	return t.enqueueNow(system, recordItem(id))
}

// revisitLinked enqueues a read of a linked record, or completes its merge if that waited for a
// write.
func (t *step) revisitLinked(system string, sh *shadow.Record) error {
	target, _, err := t.mergeTargetOf(t.pactOf(system), sh.ID)
	if err != nil || target.IsZero() {
		return errors.Join(err, t.enqueueNow(system, keyItem(sh.Key)))
	}
	return t.relinkToMergeTarget(system, sh.ID, target)
}

// unmergeRecord gives a former merge source its own local record in every system again.
func (t *step) unmergeRecord(p *pact.Pact, id crdt.RecordID) error {
	for _, system := range t.systemsOf(p.Name) {
		if err := t.restoreUnmergedLink(p, system, id); err != nil {
			return err
		}
	}
	return t.startRefRewrite(p, id)
}

// restoreUnmergedLink links an unmerged record to its previous local record, or enqueues its
// create.
func (t *step) restoreUnmergedLink(p *pact.Pact, system string, id crdt.RecordID) error {
	key, ok, err := t.unlinkedKeyOf(p, system, id)
	if err != nil || !ok {
		return errors.Join(err, t.enqueueNow(system, recordItem(id)))
	}
	in := false
	if other, taken, err := t.recordByKey(system, key); err != nil {
		return err
	} else if taken { // the target took over this local record, and now needs a new one
		sh, err := t.loadShadow(system, other)
		if err != nil {
			return err
		}
		in = matchedOnce(sh)
		if err := errors.Join(
			t.unlinkRecord(system, sh), t.emitLinkValue(system, other, value.Text("")), t.enqueueNow(system, recordItem(other)), t.startRefRewrite(p, other),
		); err != nil {
			return err
		}
	}
	current, err := t.resumeLink(system, id, key)
	if err != nil {
		return err
	}
	current.Matched = current.Matched || in
	return errors.Join(t.tx.Delete(unlinkedKey(system, key)), t.emitLink(system, id, key), t.enqueueNow(system, keyItem(key)))
}
