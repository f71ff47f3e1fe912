package core

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// view is one local record before the agent's eyes.
type view struct {
	system string
	sys    System
	pact   *pact.Pact
	rec    *connectors.Record
	sh     *shadow.Record
	ahead  time.Duration
	// restored: the record was deleted here, and is back. returned: it had left the
	// match, and entered again. links: the binding has fields that name records.
	restored, returned, links bool
	released                  bool         // it went back, and a person made what it shows an edit
	remade                    bool         // it was made again, and has the shadow of the one that is gone
	drafts                    []crdt.Field // whose edits wait for their settle time
	checkpoint                *checkpoint  // cached by savedCheckpoint

	reverts     map[crdt.Field]tuple // the local values of fields before side effects changed them
	entryFailed bool                 // the last write was of an entry, and had no effect

	unconfirmed []*intent          // ambiguous writes of the record that may still take effect
	duplicates  []shadow.EntryLink // entries that such writes added a second time
}

func (v *view) key(f crdt.Field) crdt.Key {
	return crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: v.sh.ID, Field: f}
}

// listed joins a page of references and the cursor behind it.
func (s *step) listed(e Listed) error {
	if _, ok := s.cfg.Systems[e.System]; !ok {
		return nil
	}
	fresh := false // the first listing is a load
	if err := s.changeSystem(e.System, func(st *systemState) {
		st.Cursor, fresh = e.Next, st.ListedMillis != 0
		if !e.More {
			st.ListedMillis = s.now - e.Elapsed.Milliseconds()
		}
	}); err != nil {
		return err
	}
	for _, ref := range e.Items {
		if err := s.enqueueListed(e.System, ref, fresh); err != nil {
			return err
		}
	}
	if e.Rescan {
		return s.startSweep(e.System)
	}
	return nil
}

// enqueueListed queues a read of a listed record, unless its revision is known.
func (s *step) enqueueListed(system string, ref connectors.Item, fresh bool) error {
	if err := s.wakeMissing(system, ref.Key); err != nil {
		return err
	}
	if ref.Deleted != nil {
		return s.saveTombstone(system, ref)
	}
	known, err := s.unchanged(system, ref)
	if err != nil {
		return err
	}
	if known {
		return nil
	}
	cause := causeOther
	if ref.Record != nil {
		cause = causeListing
	}
	if ref.Provisional {
		ref.Revision = ""
	}
	return s.enqueueRevision(system, ref.Key, ref.Revision, fresh, cause)
}

// enqueueRevision queues a read of a record. If nothing else asks for that read, it
// is dropped when a read or a write in progress returns the revision first. An empty
// revision is always read.
func (s *step) enqueueRevision(system string, key connectors.Key, revision string, fresh bool, cause readCause) error {
	it := keyItem(key)
	before, queued, err := s.work(system, it)
	if err != nil {
		return err
	}
	if err := s.enlist(system, it, s.now, fresh, cause); err != nil {
		return err
	}
	needsRead := queued && (!before.Issued || before.Again)
	if revision == "" || needsRead && before.Revision != revision {
		return nil
	}
	k, _, err := s.work(system, it)
	if err != nil {
		return err
	}
	k.Revision = revision
	return s.tx.Set(pack.Key(tableWork, system, it.String()), encodeWork(k))
}

// unchanged reports whether a reference shows only what was read already.
func (s *step) unchanged(system string, ref connectors.Item) (bool, error) {
	if ref.Revision == "" || ref.Provisional {
		return false, nil
	}
	id, ok, err := s.linked(system, ref.Key)
	if err != nil || !ok {
		return false, err
	}
	if c := s.shadows[shadowKey{system, id}]; c != nil && c.dirty { // not stored before this step ends
		return c.record.Revision == ref.Revision, nil
	}
	read, err := shadow.Revision(s.tx, system, id)
	return read == ref.Revision, err
}

func (s *step) linked(system string, key connectors.Key) (crdt.RecordID, bool, error) {
	return shadow.ByKey(s.tx, system, key)
}

func (s *step) observed(e Observed) error {
	if s.pactOf(e.System) == nil {
		return nil
	}
	it := keyItem(e.Record.Key)
	k, err := s.returned(e.System, it)
	if err != nil {
		return err
	}
	if k.Void {
		return s.disown(e.System, e.Record.Key)
	}
	if busy, err := s.writing(e.System, e.Record.Key); err != nil {
		return err
	} else if busy {
		return errors.Join(
			s.disown(e.System, e.Record.Key),
			s.lookAt(e.System, it, s.now+s.cfg.backoffMin().Milliseconds()))
	}
	// With Again set, the tombstone may be newer than this read.
	if !e.Record.Deleted && !k.Again {
		if err := s.dropTombstone(e.System, e.Record.Key); err != nil {
			return err
		}
	}
	s.attempts, s.began = k.Attempts, k.DueMillis
	if taken, err := s.jobObserved(&e); err != nil || taken {
		return err
	}
	return s.takeIn(e.System, &e.Record, e.ClockAhead)
}

// takeIn takes one record in: capture, then apply.
func (s *step) takeIn(system string, rec *connectors.Record, ahead time.Duration) error {
	rec = separateNotes(rec)
	sys := s.cfg.Systems[system]
	sys.Binding = s.recordBinding(system, rec)
	v := &view{system: system, sys: sys, pact: s.pactOf(system), rec: sys.Binding.WithNumberAndURL(rec), ahead: ahead}
	id, ok, err := s.linked(system, rec.Key)
	if err != nil {
		return err
	}
	if !ok {
		return s.enter(v)
	}
	if v.sh, err = s.shadow(system, id); err != nil {
		return err
	}
	return s.take(v)
}

// take is the road of one linked record.
func (s *step) take(v *view) error {
	if left, err := shadow.DropLeftoverEntries(s.tx, v.system, v.sh.ID); err != nil || left {
		return errors.Join(err, s.look(v.system, keyItem(v.rec.Key)))
	}
	s.saveNumber(v)
	if paused, err := s.applyRestriction(v); err != nil || paused {
		return err
	}
	if err := s.unfold(v, v.sh.ID); err != nil {
		return err
	}
	if held, err := s.holdReusedKey(v); err != nil || held {
		return err
	}
	if err := s.forgetRecreatedFields(v); err != nil {
		return err
	}
	if v.sh.Scope == shadow.InScope {
		if back, err := s.goneBack(v); err != nil || back {
			return err
		}
	}
	if v.rec.Deleted {
		return s.deletedHere(v)
	}
	if err := s.present(v); err != nil || v.sh.Detached && !v.restored {
		return err
	}
	if err := s.discardStaleShadow(v); err != nil {
		return err
	}
	if err := s.pointedAt(v); err != nil {
		return err
	}
	in, err := s.intent(v.system, v.sh.ID)
	if err != nil {
		return err
	}
	before, wroteEntry := maps.Clone(v.sh.Fields), needsCheckpoint(v, in)
	if v.unconfirmed, err = s.unconfirmedWrites(v.system, v.sh.ID); err != nil {
		return err
	}
	if err := s.detectLateUpdates(v, in); err != nil {
		return err
	}
	if err := s.replayForgottenWrites(v, in); err != nil {
		return err
	}
	if in != nil && !in.busy() {
		if in, err = s.settle(v, in); err != nil {
			return err
		}
	}
	if away, err := s.away(v, in); err != nil || away {
		return err
	}
	if err := s.rebind(v, in); err != nil {
		return err
	}
	if err := s.publishNumber(v); err != nil {
		return err
	}
	if err := s.captureFields(v, in); err != nil {
		return err
	}
	if err := s.giveUp(v, in); err != nil {
		return err
	}
	if err := s.captureLogs(v, in); err != nil {
		return err
	}
	if err := s.expireUnconfirmed(v); err != nil {
		return err
	}
	v.sh.Revision, v.sh.Updated = s.provenRevision(v), millis(v.rec.Updated)
	v.sh.HistoryID, v.sh.Generation, v.sh.Created = lastMark(v.rec.History), s.self.Generation, millis(v.rec.Created)
	s.touch(v.system, v.sh)
	if in == nil { // one write at a time
		deleting, err := s.removeDuplicateEntry(v)
		if err == nil && !deleting {
			err = s.reconcile(v)
		}
		if err != nil {
			return err
		}
	}
	if err := s.publishHolds(v); err != nil {
		return err
	}
	return s.saveCheckpoint(v, before, wroteEntry && in == nil)
}

// revisionGrainMax bounds the grain of revisions that are coarse times.
const revisionGrainMax = time.Minute

// provenRevision is the revision that stands for what was read, and for nothing
// else. A coarse time may stay while the record changes again within its grain, and
// is not remembered before that is over.
func (s *step) provenRevision(v *view) string {
	c := &v.sys.Capabilities
	exact := c.ExactRevisions || c.Conditional || c.WriteRevision
	if age := s.systemNow(v.ahead) - millis(v.rec.Updated); !exact && age < revisionGrainMax.Milliseconds() {
		return ""
	}
	return v.rec.Revision
}

// present notes that a record is shown again after it was not.
func (s *step) present(v *view) error {
	if !v.sh.Detached {
		if err := s.reportPresent(v); err != nil {
			return err
		}
	}
	h, ok, err := s.holdOf(v.system, v.sh.ID, "")
	if err != nil || !ok && !v.sh.Detached {
		return err
	}
	if err := s.unshelveWrite(v.system, v.sh); err != nil {
		return err
	}
	at := millis(v.rec.Updated)
	v.restored = v.sh.Detached && (at == 0 || at >= v.sh.Updated) // else an answer from before
	if v.restored {
		if err := s.reportPresent(v); err != nil {
			return err
		}
	}
	if h.Code == codeMoving { // restored, or an answer from before, after which no listing tells the delete again
		return errors.Join(s.free(v.system, v.sh.ID, ""), s.later(v.system, keyItem(v.sh.Key), 0, v.sys.Capabilities.MaxStaleness))
	}
	if slices.Contains([]string{codeGone, codeMergedHere, codeDenied, codeDeletedHere, codeTooMuch, codeUnrecognized, BrakeDeleteOut.Code()}, h.Code) {
		return s.free(v.system, v.sh.ID, "")
	}
	return nil
}

// Codes of holds of whole records.
const (
	codeGone         = "record.not_found"
	codeDenied       = "record.denied"
	codeDeletedHere  = "record.deleted_here"
	codeDeletedThere = "record.deleted_elsewhere"
	codeCreate       = "create.refused"
	codeLink         = "link.unreadable"
)

// deletedHere acts on positive evidence of a local deletion: it travels where the
// pact grants it.
func (s *step) deletedHere(v *view) error {
	if err := s.moot(v); err != nil {
		return err
	}
	if v.sh.Detached || v.sh.Scope != shadow.InScope {
		return nil
	}
	v.sh.Updated = millis(v.rec.Updated)
	life, err := s.desired(v.key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	v.sh.Revision = v.rec.Revision
	s.touch(v.system, v.sh)
	if key, ok, err := s.successor(v.system, v.pact, v.sh.ID); err != nil {
		return err
	} else if ok { // the thing lives on under another local key
		v.sh.Detached = true
		return errors.Join(s.unheld(v.system, v.sh.ID, codeMoving), s.look(v.system, keyItem(key)))
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
		v.sh.Detached = true
		return errors.Join(s.unheld(v.system, v.sh.ID, BrakeDeleteOut.Code()), s.unheld(v.system, v.sh.ID, codeMoving), s.passedBy(v.system, v.sh.ID, ""))
	}
	if held, err := s.holdLateDelete(v); err != nil || held {
		return err
	}
	granted := v.pact.MayDelete(s.cfg.Site)
	if granted {
		if waits, err := s.moving(v); err != nil || waits {
			return err
		}
		if stopped, err := s.braked(BrakeDeleteOut, Hold{
			System: v.system, Record: v.sh.ID, Key: v.sh.Key, Outgoing: true, Version: life.Op.ID(),
			Message: "more records were deleted here within an hour than the brake lets travel",
		}); err != nil || stopped {
			return err
		}
	}
	v.sh.Detached = true
	if !granted {
		if err := s.reportAbsent(v.system, v.sh.ID, absence{}); err != nil {
			return err
		}
		return s.hold(Hold{
			System: v.system, Record: v.sh.ID, Key: v.sh.Key, Code: codeDeletedHere, Outgoing: true,
			Message: "the record was deleted here; the pact does not let that travel",
		})
	}
	return s.sayDeleted(v, &life)
}

// sayDeleted says that a record is deleted, naming what this system showed of each field.
func (s *step) sayDeleted(v *view, life *crdt.Register) error {
	seen := map[crdt.Field]crdt.Base{}
	for name, f := range v.sh.Fields {
		if f.Version.ID.IsZero() {
			continue
		}
		if counts(v.pact, name) {
			if err := s.seenCount(v, name, seen); err != nil {
				return err
			}
			continue
		}
		version, err := s.settleVersion(v.key(name), f.Version)
		if err != nil {
			return err
		}
		seen[name] = version.Base()
	}
	if err := s.recoverSeen(v, seen); err != nil {
		return err
	}
	version, err := s.versionOf(life)
	if err != nil {
		return err
	}
	_, _, err = s.say(draft{
		key: v.key(crdt.FieldLifecycle), value: crdt.Lifecycle{Deleted: true, Seen: seen}.Value(), system: v.system,
		base: version.Base(), above: life.Op.Stamp, ahead: v.ahead,
		when: moment{at: v.rec.Updated, class: crdt.EvidenceCommit},
	})
	return err
}

// moot ends what waits for a record that is deleted: a write that has its answer
// needs no read-back any more, and its absence is explained.
func (s *step) moot(v *view) error {
	if err := s.stopSyncing(v.system, v.sh.ID); err != nil {
		return err
	}
	in, err := s.intent(v.system, v.sh.ID)
	if err == nil && in != nil && !in.busy() {
		if len(v.pact.Key) > 0 { // it may have moved
			err = s.shelveWrite(v.system, in)
		} else {
			err = s.settled(v.system, in)
		}
	}
	if err != nil {
		return err
	}
	h, ok, err := s.holdOf(v.system, v.sh.ID, "")
	if err != nil || !ok || h.Code != codeGone && h.Code != codeDenied && h.Code != codeTooMuch {
		return err
	}
	return s.free(v.system, v.sh.ID, "")
}

// unlinkedMax bounds the reads of a record that was listed, and that the system
// then would not show.
const unlinkedMax = 10

// missing takes a failed read in. Absence is no deletion.
func (s *step) missing(e ReadFailed) error {
	if s.pactOf(e.System) == nil {
		return nil
	}
	if e.Fault.Class == connectors.ClassNotFound {
		rec, err := s.deletedRecord(e.System, e.Key)
		if err != nil {
			return err
		}
		if rec != nil {
			return s.observed(Observed{NowMillis: e.NowMillis, System: e.System, Record: *rec, ClockAhead: e.ClockAhead})
		}
	}
	it := keyItem(e.Key)
	before, err := s.returned(e.System, it)
	if err != nil {
		return err
	}
	if before.Void {
		return s.disown(e.System, e.Key)
	}
	if own, err := s.jobMissing(&e); err != nil || own {
		return err
	}
	id, linked, err := s.linked(e.System, e.Key)
	if err != nil {
		return err
	}
	if !linked && e.Fault.Class == connectors.ClassNotFound {
		if duplicate, err := s.missingDuplicate(e.System, e.Key); err != nil || duplicate {
			return err
		}
	}
	if e.oversize {
		return s.holdOversize(&e, id, linked)
	}
	if !linked && before.Cause == causeHint && e.Fault.Class == connectors.ClassNotFound {
		return nil // probably another binding's record; if not, a poll lists it
	}
	if e.Fault.Class == connectors.ClassThrottled && e.Priority != connectors.PriorityLive {
		// The quota is reserved for live edits. This does not count as an attempt, so
		// that a live edit of the same record can bring the read forward.
		return s.enlist(e.System, it, s.now+max(e.Fault.RetryAfter, s.cfg.backoffMin()).Milliseconds(), false, before.Cause)
	}
	again := func(wait time.Duration) error { return s.backOffMissing(e.System, it, before, wait) }
	switch e.Fault.Class {
	case connectors.ClassNotFound, connectors.ClassDenied:
		sh, err := s.shadow(e.System, id)
		if err != nil {
			return err
		}
		if !linked || sh.Scope != shadow.InScope || sh.Detached { // nobody misses it, but it may have come back
			if before.Attempts >= unlinkedMax {
				return s.gone(e.System, e.Key)
			}
			return again(0)
		}
		if ours, err := s.endedBy(e.System, id); err != nil || ours {
			return err
		}
		if h, _, err := s.holdOf(e.System, id, ""); err != nil || h.Code == BrakeRestored.Code() {
			return errors.Join(err, again(s.cfg.backoffMax())) // that hold stays, with a person's word on it
		}
		poll, err := s.holdAbsent(e.System, sh, &e.Fault)
		if err != nil {
			return err
		}
		if !poll {
			return nil
		}
		if key, ok, err := s.successor(e.System, s.pactOf(e.System), id); err != nil {
			return err
		} else if ok && e.Fault.Class == connectors.ClassNotFound {
			return s.look(e.System, keyItem(key))
		}
		return again(s.cfg.backoffMax())
	}
	return s.retryRead(e.System, it, before, e.Fault.RetryAfter)
}

// released lets go of a hold: what it named is tried again.
func (s *step) released(e ReleaseHoldCommand) error {
	h, ok, err := s.holdOf(e.System, e.Record, e.Field)
	if err != nil || !ok {
		return err
	}
	if isAbsence(h.Field) { // only the other site can end it
		return s.updateAbsenceHold(e.System, e.Record, e.Field)
	}
	if err := s.free(e.System, e.Record, e.Field); err != nil {
		return err
	}
	if err := s.resetBackoffOfHold(&h); err != nil {
		return err
	}
	kind, braked := kindOf(&h)
	if (h.Code == codeLink || h.Code == codeUnrecognized) && h.Outgoing {
		kind, braked = passLink, true
	}
	if kind == BrakeSyncLoop {
		return s.thaw(e.System, e.Record, e.Field, h.Key)
	}
	if braked {
		if err := s.pass(kind, &h); err != nil {
			return err
		}
	}
	sh, err := s.shadow(e.System, e.Record)
	if err != nil {
		return err
	}
	switch {
	case disputed(&h): // the edit was said, and lost
		return s.lookAt(e.System, keyItem(h.Key), s.now)
	case sh == nil && h.Key != "":
		return s.lookAt(e.System, keyItem(h.Key), s.now)
	case sh == nil:
		return s.lookAt(e.System, recordItem(e.Record), s.now)
	}
	if h.Code == codeKeyReused {
		sh.KeySpace = ""
		s.touch(e.System, sh)
	}
	if f, ok := sh.Fields[e.Field]; ok && h.Outgoing {
		f.Observed = nil // what is shown now is an edit again
		sh.Fields[e.Field] = f
		s.touch(e.System, sh)
	}
	return s.lookAt(e.System, keyItem(sh.Key), s.now)
}

func millis(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}
