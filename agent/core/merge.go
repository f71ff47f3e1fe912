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

func (e MergeCommand) now() int64 { return e.NowMillis }

// Codes of refusals of a MergeCommand.
const (
	refusedMergeDenied = "merge.denied"
	refusedSameRecord  = "merge.same"
	refusedMergeState  = "merge.wrong_target"
)

// codeMerged is the code of the hold on a merge source's local record, in a system where the target
// has a local record too.
const codeMerged = "record.merged"

func (s *step) handleMerge(e MergeCommand) error {
	refusal, already, err := s.applyMerge(e)
	if err == nil {
		s.addEffect(CommandResult{Refusal: refusal, AlreadyDone: already})
	}
	return err
}

func (s *step) applyMerge(e MergeCommand) (r Refusal, already bool, err error) {
	refuse := func(code, message string) (Refusal, bool, error) {
		return Refusal{Code: code, Message: message}, false, nil
	}
	p, systems := s.cfg.Pacts[e.Pact], s.systemsOf(e.Pact)
	target, source := e.First, e.Second
	if bytes.Compare(target[:], source[:]) > 0 {
		target, source = source, target
	}
	switch {
	case p == nil || len(systems) == 0:
		return refuse(refusedNoRecord, "this agent does not serve the pact")
	case !slices.Contains(p.Merges, s.cfg.Site):
		return refuse(refusedMergeDenied, "the pact does not let this site join records: merge: {grant: [...]}")
	case e.oversize:
		return refuse(codeRecordOversize, "the two hold more than the agent can store in one step: shorten their longest texts first")
	case target == source:
		return refuse(refusedSameRecord, "that is one record already")
	}
	if r, err = s.checkMergeable(p, systems, target, source); err != nil || r.Code != "" {
		return r, false, err
	}
	current, _, err := s.mergeTargetOf(p, source)
	if err != nil {
		return r, false, err
	}
	targetOfTarget, _, err := s.mergeTargetOf(p, target)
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
	was, err := s.desiredRegister(at)
	if err != nil {
		return r, false, err
	}
	base, err := s.shadowVersionOf(&was)
	if err != nil {
		return r, false, err
	}
	if _, _, err := s.emitOp(opSpec{
		key: at, value: val, system: systems[0], base: base.Base(), above: was.Op.Stamp, when: editTime{class: crdt.EvidenceCommit},
	}); err != nil {
		return r, false, err
	}
	line := journal.Line{Kind: journal.Linked, Note: "one with " + target.String()}
	if e.Unmerge {
		line = journal.Line{Kind: journal.Unlinked, Note: "told apart from " + target.String()}
	}
	s.addJournalLine(p.Name, source, line)
	if !e.Unmerge {
		err = s.copyToMergeTarget(p, source, target, true)
	}
	return r, false, errors.Join(err, s.syncMergeState(p, source, true))
}

// checkMergeable returns the reason why the records cannot be merged or unmerged now, or the zero
// Refusal.
func (s *step) checkMergeable(p *pact.Pact, systems []string, both ...crdt.RecordID) (r Refusal, err error) {
	for _, id := range both {
		life, err := s.desiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.FieldLifecycle})
		if err != nil {
			return r, err
		}
		if l, err := crdt.DecodeLifecycle(life.Op.Value); life.IsZero() || err != nil || l.Deleted {
			return Refusal{Code: refusedNoRecord, Message: "the pact has no record " + id.String() + ", or it is deleted"}, nil
		}
		for _, system := range systems {
			if in, err := s.loadIntent(system, id); err != nil {
				return r, err
			} else if in != nil {
				return Refusal{Code: refusedWriteOpen, Message: "a write of the record is under way", Temporary: true}, nil
			}
		}
	}
	return r, nil
}

// mergeTargetOf returns the record that id is merged into, or zero, and whether id was ever merged.
func (s *step) mergeTargetOf(p *pact.Pact, id crdt.RecordID) (target crdt.RecordID, everMerged bool, err error) {
	if len(p.Merges) == 0 {
		return target, false, nil
	}
	r, err := s.desiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.FieldMergedInto})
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
func (s *step) syncMergeState(p *pact.Pact, source crdt.RecordID, isNew bool) error {
	target, everMerged, err := s.mergeTargetOf(p, source)
	if err != nil || !everMerged || target.IsZero() && !isNew {
		return err
	}
	if target.IsZero() {
		return s.unmergeRecord(p, source)
	}
	if err := s.copyToMergeTarget(p, source, target, false); err != nil {
		return err
	}
	for _, system := range s.systemsOf(p.Name) {
		if err := s.relinkToMergeTarget(system, source, target); err != nil {
			return err
		}
		more, err := s.wakePendingRefs(system, "r"+string(source[:]))
		if err == nil && more { // nothing else would wake the remaining references
			err = s.startRefRewrite(p, source)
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
func (s *step) copyToMergeTarget(p *pact.Pact, source, target crdt.RecordID, seen bool) error {
	if ours, err := s.mergedByThisAgent(p, source); err != nil || !ours {
		return err
	}
	return errors.Join(s.copyMergedFields(p, source, target, seen), s.enqueueInOtherSystems("", p.Name, target))
}

// resumeMergeCopy continues a copy that copyMergedFields left unfinished, if id is a merge source.
func (s *step) resumeMergeCopy(p *pact.Pact, id crdt.RecordID) error {
	target, _, err := s.mergeTargetOf(p, id)
	if err != nil || target.IsZero() {
		return err
	}
	if ours, err := s.mergedByThisAgent(p, id); err != nil || !ours {
		return err
	}
	before := s.usedBytes
	if err := s.copyMergedFields(p, id, target, false); err != nil || s.usedBytes == before {
		return err
	}
	return s.enqueueInOtherSystems("", p.Name, target)
}

func (s *step) mergedByThisAgent(p *pact.Pact, source crdt.RecordID) (bool, error) {
	same, err := s.desiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: source, Field: crdt.FieldMergedInto})
	return s.isOwnAuthor(same.Op.Author) && len(s.systemsOf(p.Name)) > 0, err
}

// copyMergedFields emits the source's newer values for the target, all in this step if seen is set.
// Otherwise it works in batches, and only after the feed has caught up, because values that were
// already copied follow the merge in the feed.
func (s *step) copyMergedFields(p *pact.Pact, source, target crdt.RecordID, seen bool) error {
	feed, err := inbox.GetFeed(s.tx, p.Name)
	if err != nil {
		return err
	}
	system := s.systemsOf(p.Name)[0]
	for i := range p.Fields {
		f := &p.Fields[i]
		if f.Type.IsCollection() || !f.MayWrite(s.cfg.Site) {
			continue
		}
		at := crdt.Key{Pact: p.Name, Type: p.Record, Record: source, Field: f.Name}
		theirs, err := s.desiredRegister(at)
		if err != nil {
			return err
		}
		at.Record = target
		ours, err := s.desiredRegister(at)
		if err != nil {
			return err
		}
		val, ok := readableValue(p, &theirs)
		current, known := readableValue(p, &ours)
		if !ok || theirs.Op.Stamp <= ours.Op.Stamp { // an equal value is emitted too, since an older edit may be in flight
			continue
		}
		if !seen && (!feed.CaughtUp || s.budgetExhausted()) {
			return s.enqueueAt(system, recordItem(source), s.now+s.cfg.backoffMin().Milliseconds())
		}
		s.usedBytes += opOverheadBytes + len(theirs.Op.Value)
		base, err := s.shadowVersionOf(&ours)
		if err != nil {
			return err
		}
		if !seen && (!known || !current.Equal(val)) {
			base = shadow.Version{}
		}
		if _, _, err := s.emitOp(opSpec{
			key: at, value: val, system: system, base: base.Base(), above: max(ours.Op.Stamp, theirs.Op.Stamp),
			when: editTime{at: time.UnixMilli(theirs.Op.Stamp.Millis() + s.self.AheadMillis), class: theirs.Op.Evidence.Class},
		}); err != nil {
			return err
		}
	}
	return nil
}

// relinkToMergeTarget links the local record of a merge source to the target. If the target already
// has a local record, the source's is unlinked and held.
func (s *step) relinkToMergeTarget(system string, source, target crdt.RecordID) error {
	sh, err := s.loadShadow(system, source)
	if err != nil {
		return err
	}
	if h, held, err := s.loadHold(system, source, ""); err != nil || sh == nil && held && h.Code == codeMerged {
		return err
	} else if sh == nil { // a hold on its create is obsolete
		return s.closeHold(system, source, "")
	}
	in, err := s.loadIntent(system, source)
	if err != nil {
		return err
	}
	targetShadow, err := s.loadShadow(system, target)
	if err != nil {
		return err
	}
	create, err := s.loadIntent(system, target) // can only be a create if the target is unlinked
	if err != nil {
		return err
	}
	if in != nil && in.awaitsDriver() || targetShadow == nil && create != nil {
		return s.enqueueAt(system, recordItem(source), s.now+s.cfg.backoffMin().Milliseconds())
	}
	key := sh.Key
	if targetShadow != nil {
		return errors.Join(s.suspendLink(system, sh), s.emitUnlink(system, source, key), s.openHold(Hold{
			System: system, Record: source, Key: key, Code: codeMerged, Outgoing: true,
			Message: "this record and " + string(targetShadow.Key) + " are one thing; nothing travels from this one: close or delete it by hand",
		}))
	}
	if in != nil {
		err = s.deleteIntent(system, in)
	}
	if err := errors.Join(err, s.unlinkRecord(system, sh), s.emitUnlink(system, source, key)); err != nil {
		return err
	}
	current, err := s.linkRecord(system, target, key, s.self.Generation)
	if err != nil {
		return err
	}
	current.Matched = matchedOnce(sh)
	return errors.Join(s.emitLink(system, target, key), s.enqueueNow(system, keyItem(key)))
}

// matchedOnce reports whether a local record is shared only while it is in scope. The flag moves
// with the local record when it is relinked, so that the next read detects that it left the scope.
func matchedOnce(sh *shadow.Record) bool { return sh.Matched || sh.Scope == shadow.OutOfScope }

// enqueueIfMerged enqueues a newly linked record if it is a merge source. Its create may have been
// open when the merge arrived.
func (s *step) enqueueIfMerged(system string, id crdt.RecordID) error {
	target, _, err := s.mergeTargetOf(s.pactOf(system), id)
	if err != nil || target.IsZero() {
		return err
	}
	return s.enqueueNow(system, recordItem(id))
}

// revisitLinked enqueues a read of a linked record, or completes its merge if that waited for a
// write.
func (s *step) revisitLinked(system string, sh *shadow.Record) error {
	target, _, err := s.mergeTargetOf(s.pactOf(system), sh.ID)
	if err != nil || target.IsZero() {
		return errors.Join(err, s.enqueueNow(system, keyItem(sh.Key)))
	}
	return s.relinkToMergeTarget(system, sh.ID, target)
}

// unmergeRecord gives a former merge source its own local record in every system again.
func (s *step) unmergeRecord(p *pact.Pact, id crdt.RecordID) error {
	for _, system := range s.systemsOf(p.Name) {
		if err := s.restoreUnmergedLink(p, system, id); err != nil {
			return err
		}
	}
	return s.startRefRewrite(p, id)
}

// restoreUnmergedLink links an unmerged record to its previous local record, or enqueues its
// create.
func (s *step) restoreUnmergedLink(p *pact.Pact, system string, id crdt.RecordID) error {
	key, ok, err := s.unlinkedKeyOf(p, system, id)
	if err != nil || !ok {
		return errors.Join(err, s.enqueueNow(system, recordItem(id)))
	}
	in := false
	if other, taken, err := s.recordByKey(system, key); err != nil {
		return err
	} else if taken { // the target took over this local record, and now needs a new one
		sh, err := s.loadShadow(system, other)
		if err != nil {
			return err
		}
		in = matchedOnce(sh)
		if err := errors.Join(
			s.unlinkRecord(system, sh), s.emitLinkValue(system, other, value.Text("")), s.enqueueNow(system, recordItem(other)), s.startRefRewrite(p, other),
		); err != nil {
			return err
		}
	}
	current, err := s.resumeLink(system, id, key)
	if err != nil {
		return err
	}
	current.Matched = current.Matched || in
	return errors.Join(s.tx.Delete(unlinkedKey(system, key)), s.emitLink(system, id, key), s.enqueueNow(system, keyItem(key)))
}
