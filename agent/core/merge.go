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

// MergeCommand is a person's word that two records of a pact are one thing, or with Apart
// that they are two again. The one with the smaller id leads: its fields take over what
// is newer in the other, the follower, which nothing travels to or from any more.
// Nothing is created or deleted in a system. The answer is an Answer.
type MergeCommand struct {
	NowMillis     int64
	Pact          crdt.Pact
	First, Second crdt.RecordID
	Unmerge       bool

	oversize bool // no transaction takes it: see Lighter
}

func (e MergeCommand) now() int64 { return e.NowMillis }

// Codes of refusals of a word on merges.
const (
	refusedMergeDenied = "merge.grant"
	refusedSameRecord  = "merge.same"
	refusedMergeState  = "merge.joined"
)

// codeMerged is the code of the hold of a local record whose record follows another
// that has a local one, too.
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

// checkMergeable says why two records cannot be joined or told apart now; zero if they can.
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

// mergeTargetOf returns the record that a record follows, zero for none, and whether it ever
// followed one.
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

// syncMergeState acts on what a record says of whom it follows. An undo is carried out only while it
// is news: a person may have told the record apart since.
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
		if err == nil && more { // of the links that waited for it: nothing else would ask for the rest
			err = s.startRefRewrite(p, source)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyToMergeTarget says on the leader what is newer in its follower. The site that joined the two
// does so, also with what members say that had not heard of it. Only the person who
// joins them has seen what that replaces; what is replaced later gets a conflict record.
func (s *step) copyToMergeTarget(p *pact.Pact, source, target crdt.RecordID, seen bool) error {
	if ours, err := s.mergedByThisAgent(p, source); err != nil || !ours {
		return err
	}
	return errors.Join(s.copyMergedFields(p, source, target, seen), s.enqueueInOtherSystems("", p.Name, target))
}

// resumeMergeCopy goes on with what copyMergedFields left of a record, if it is a follower.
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

// copyMergedFields says all at once what a person has seen. The rest goes in portions, and only once
// the feed was read to its head: what was carried over before lies behind the merge there.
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
		if !ok || theirs.Op.Stamp <= ours.Op.Stamp { // an equal value is said too: an older edit may be on its way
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

// relinkToMergeTarget ties the local record of a follower to its leader. Where that has one, too, it
// stays as it is, tied to nothing.
func (s *step) relinkToMergeTarget(system string, source, target crdt.RecordID) error {
	sh, err := s.loadShadow(system, source)
	if err != nil {
		return err
	}
	if h, held, err := s.loadHold(system, source, ""); err != nil || sh == nil && held && h.Code == codeMerged {
		return err
	} else if sh == nil { // whatever kept it from being created is over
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
	create, err := s.loadIntent(system, target) // one, if the leader has no local record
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

// matchedOnce reports whether a local record is shared only while it matches. That goes with
// it from one record to another, whose first read then finds that it left.
func matchedOnce(sh *shadow.Record) bool { return sh.Matched || sh.Scope == shadow.OutOfScope }

// enqueueIfMerged has a record that was just linked follow its leader, if it has one: its create
// may have been open when the merge came.
func (s *step) enqueueIfMerged(system string, id crdt.RecordID) error {
	target, _, err := s.mergeTargetOf(s.pactOf(system), id)
	if err != nil || target.IsZero() {
		return err
	}
	return s.enqueueNow(system, recordItem(id))
}

// revisitLinked looks at a linked record again: it is read, unless its merge waited for a write.
func (s *step) revisitLinked(system string, sh *shadow.Record) error {
	target, _, err := s.mergeTargetOf(s.pactOf(system), sh.ID)
	if err != nil || target.IsZero() {
		return errors.Join(err, s.enqueueNow(system, keyItem(sh.Key)))
	}
	return s.relinkToMergeTarget(system, sh.ID, target)
}

// unmergeRecord makes a record that follows nobody any more one of its own in every system.
func (s *step) unmergeRecord(p *pact.Pact, id crdt.RecordID) error {
	for _, system := range s.systemsOf(p.Name) {
		if err := s.restoreUnmergedLink(p, system, id); err != nil {
			return err
		}
	}
	return s.startRefRewrite(p, id)
}

// restoreUnmergedLink ties a record to the local record that it had, or has one made.
func (s *step) restoreUnmergedLink(p *pact.Pact, system string, id crdt.RecordID) error {
	key, ok, err := s.unlinkedKeyOf(p, system, id)
	if err != nil || !ok {
		return errors.Join(err, s.enqueueNow(system, recordItem(id)))
	}
	in := false
	if other, taken, err := s.recordByKey(system, key); err != nil {
		return err
	} else if taken { // the leader had none of its own, and is made anew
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
