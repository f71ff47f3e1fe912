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

// recordCtx holds a freshly read record with its shadow, binding and pact.
type recordCtx struct {
	system     string
	sys        System
	pact       *pact.Pact
	rec        *connectors.Record
	shadow     *shadow.Record
	clockAhead time.Duration
	// restored is set if the record was deleted locally and is back, reentered if it left the scope
	// and is back, and hasRefs if the binding maps references to other records.
	restored, reentered, hasRefs bool
	released                     bool         // an operator accepted its state after a restore from backup as an edit
	recreated                    bool         // it replaces a deleted record and inherited that record's shadow
	debounced                    []crdt.Field // fields whose edits are being debounced
	checkpoint                   *checkpoint  // cached by savedCheckpoint

	reverts     map[crdt.Field]tuple // local values of fields before side effects changed them
	entryFailed bool                 // the last write was of an entry, and had no effect

	unconfirmed []*intent          // ambiguous writes of the record that may still take effect
	duplicates  []shadow.EntryLink // entries that such writes added a second time
}

func (v *recordCtx) key(f crdt.Field) crdt.Key {
	return crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: v.shadow.ID, Field: f}
}

// handleListed enqueues the records of one page of changes and stores its cursor.
func (s *step) handleListed(e Listed) error {
	if _, ok := s.cfg.Systems[e.System]; !ok {
		return nil
	}
	fresh := false // the first listing is a bulk load
	if err := s.updateSystemState(e.System, func(st *systemState) {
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
	known, err := s.isKnownRevision(system, ref)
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
	before, queued, err := s.loadWork(system, it)
	if err != nil {
		return err
	}
	if err := s.enqueueItem(system, it, s.now, fresh, cause); err != nil {
		return err
	}
	needsRead := queued && (!before.Issued || before.Requeue)
	if revision == "" || needsRead && before.Revision != revision {
		return nil
	}
	k, _, err := s.loadWork(system, it)
	if err != nil {
		return err
	}
	k.Revision = revision
	return s.tx.Set(pack.Key(tableWork, system, it.String()), encodeWork(k))
}

// isKnownRevision reports whether the revision of a listed item has already been read.
func (s *step) isKnownRevision(system string, ref connectors.Item) (bool, error) {
	if ref.Revision == "" || ref.Provisional {
		return false, nil
	}
	id, ok, err := s.recordByKey(system, ref.Key)
	if err != nil || !ok {
		return false, err
	}
	if c := s.shadows[shadowKey{system, id}]; c != nil && c.dirty { // dirty shadows are stored at the end of the step
		return c.record.Revision == ref.Revision, nil
	}
	read, err := shadow.Revision(s.tx, system, id)
	return read == ref.Revision, err
}

func (s *step) recordByKey(system string, key connectors.Key) (crdt.RecordID, bool, error) {
	return shadow.ByKey(s.tx, system, key)
}

func (s *step) handleObserved(e Observed) error {
	if s.pactOf(e.System) == nil {
		return nil
	}
	it := keyItem(e.Record.Key)
	k, err := s.finishRead(e.System, it)
	if err != nil {
		return err
	}
	if k.Stale {
		return s.shareJobRead(e.System, e.Record.Key)
	}
	if busy, err := s.writeInFlight(e.System, e.Record.Key); err != nil {
		return err
	} else if busy {
		return errors.Join(
			s.shareJobRead(e.System, e.Record.Key),
			s.enqueueAt(e.System, it, s.now+s.cfg.backoffMin().Milliseconds()))
	}
	// With Requeue set, the tombstone may be newer than this read.
	if !e.Record.Deleted && !k.Requeue {
		if err := s.dropTombstone(e.System, e.Record.Key); err != nil {
			return err
		}
	}
	s.attempts, s.readStart = k.Attempts, k.DueMillis
	if handled, err := s.finishJobRead(&e); err != nil || handled {
		return err
	}
	return s.ingestRecord(e.System, &e.Record, e.ClockAhead)
}

// ingestRecord processes a record that was read from a system, whether linked or not.
func (s *step) ingestRecord(system string, rec *connectors.Record, clockAhead time.Duration) error {
	rec = separateNotes(rec)
	sys := s.cfg.Systems[system]
	sys.Binding = s.recordBinding(system, rec)
	v := &recordCtx{system: system, sys: sys, pact: s.pactOf(system), rec: sys.Binding.WithNumberAndURL(rec), clockAhead: clockAhead}
	id, ok, err := s.recordByKey(system, rec.Key)
	if err != nil {
		return err
	}
	if !ok {
		return s.syncUnlinkedRecord(v)
	}
	if v.shadow, err = s.loadShadow(system, id); err != nil {
		return err
	}
	return s.syncRecord(v)
}

// syncRecord confirms a linked record's pending write, captures local edits, then applies remote
// changes. Capture comes first so that no edit is overwritten.
func (s *step) syncRecord(v *recordCtx) error {
	if left, err := shadow.DropLeftoverEntries(s.tx, v.system, v.shadow.ID); err != nil || left {
		return errors.Join(err, s.enqueueNow(v.system, keyItem(v.rec.Key)))
	}
	s.saveNumber(v)
	if paused, err := s.applyRestriction(v); err != nil || paused {
		return err
	}
	if err := s.expandSets(v, v.shadow.ID); err != nil {
		return err
	}
	if held, err := s.holdReusedKey(v); err != nil || held {
		return err
	}
	if err := s.forgetRecreatedFields(v); err != nil {
		return err
	}
	if v.shadow.Scope == shadow.InScope {
		if restored, err := s.detectRestore(v); err != nil || restored {
			return err
		}
	}
	if v.rec.Deleted {
		return s.captureDelete(v)
	}
	if err := s.markPresent(v); err != nil || v.shadow.Detached && !v.restored {
		return err
	}
	if err := s.discardStaleShadow(v); err != nil {
		return err
	}
	if err := s.wakeReferrers(v); err != nil {
		return err
	}
	in, err := s.loadIntent(v.system, v.shadow.ID)
	if err != nil {
		return err
	}
	before, wroteEntry := maps.Clone(v.shadow.Fields), needsCheckpoint(v, in)
	if v.unconfirmed, err = s.unconfirmedWrites(v.system, v.shadow.ID); err != nil {
		return err
	}
	if err := s.detectLateUpdates(v, in); err != nil {
		return err
	}
	if err := s.replayForgottenWrites(v, in); err != nil {
		return err
	}
	if in != nil && !in.awaitsDriver() {
		if in, err = s.confirmWrite(v, in); err != nil {
			return err
		}
	}
	if outOfScope, err := s.updateScope(v, in); err != nil || outOfScope {
		return err
	}
	if err := s.rebindRecord(v, in); err != nil {
		return err
	}
	if err := s.publishNumber(v); err != nil {
		return err
	}
	if err := s.captureFields(v, in); err != nil {
		return err
	}
	if err := s.discardSkippedEdits(v, in); err != nil {
		return err
	}
	if err := s.captureCollections(v, in); err != nil {
		return err
	}
	if err := s.expireUnconfirmed(v); err != nil {
		return err
	}
	v.shadow.Revision, v.shadow.Updated = s.reliableRevision(v), millis(v.rec.Updated)
	v.shadow.HistoryID, v.shadow.Generation, v.shadow.Created = lastMark(v.rec.History), s.self.Generation, millis(v.rec.Created)
	s.markShadowDirty(v.system, v.shadow)
	if in == nil { // one write at a time
		deleting, err := s.removeDuplicateEntry(v)
		if err == nil && !deleting {
			err = s.reconcileRecord(v)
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

// maxRevisionGranularity is the coarsest resolution assumed for timestamps used as revisions.
const maxRevisionGranularity = time.Minute

// reliableRevision returns the record's revision, or "" if a later change could have the same one.
// That is the case for a recent timestamp with coarse resolution.
func (s *step) reliableRevision(v *recordCtx) string {
	c := &v.sys.Capabilities
	exact := c.ExactRevisions || c.Conditional || c.WriteRevision
	if age := s.systemNow(v.clockAhead) - millis(v.rec.Updated); !exact && age < maxRevisionGranularity.Milliseconds() {
		return ""
	}
	return v.rec.Revision
}

// markPresent withdraws the absence report and closes the holds of a record that was missing or
// deleted and can be read again.
func (s *step) markPresent(v *recordCtx) error {
	if !v.shadow.Detached {
		if err := s.reportPresent(v); err != nil {
			return err
		}
	}
	h, ok, err := s.loadHold(v.system, v.shadow.ID, "")
	if err != nil || !ok && !v.shadow.Detached {
		return err
	}
	if err := s.resumeIntent(v.system, v.shadow); err != nil {
		return err
	}
	at := millis(v.rec.Updated)
	v.restored = v.shadow.Detached && (at == 0 || at >= v.shadow.Updated) // otherwise the read is stale
	if v.restored {
		if err := s.reportPresent(v); err != nil {
			return err
		}
	}
	if h.Code == codeMaybeMoved { // undeleted, or a stale read; read again, since no listing repeats the delete
		return errors.Join(s.closeHold(v.system, v.shadow.ID, ""), s.retryLater(v.system, keyItem(v.shadow.Key), 0, v.sys.Capabilities.MaxStaleness))
	}
	if slices.Contains([]string{codeNotFound, codeMergedHere, codeDenied, codeDeletedHere, codeRecordOversize, codeUnrecognized, BrakeDeleteOut.Code()}, h.Code) {
		return s.closeHold(v.system, v.shadow.ID, "")
	}
	return nil
}

// Codes of the holds of whole records.
const (
	codeNotFound         = "record.not_found"
	codeDenied           = "record.denied"
	codeDeletedHere      = "record.deleted_here"
	codeDeletedElsewhere = "record.deleted_elsewhere"
	codeCreateRefused    = "create.refused"
	codeLinkUnreadable   = "link.unreadable"
)

// captureDelete handles a record that the system reports as deleted. It emits the delete if the
// pact permits that, and opens a hold otherwise.
func (s *step) captureDelete(v *recordCtx) error {
	if err := s.cleanUpAfterDelete(v); err != nil {
		return err
	}
	if v.shadow.Detached || v.shadow.Scope != shadow.InScope {
		return nil
	}
	v.shadow.Updated = millis(v.rec.Updated)
	life, err := s.desiredRegister(v.key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	v.shadow.Revision = v.rec.Revision
	s.markShadowDirty(v.system, v.shadow)
	if key, ok, err := s.findReplacement(v.system, v.pact, v.shadow.ID); err != nil {
		return err
	} else if ok { // the record moved to another local key
		v.shadow.Detached = true
		return errors.Join(s.closeHoldWithCode(v.system, v.shadow.ID, codeMaybeMoved), s.enqueueNow(v.system, keyItem(key)))
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
		v.shadow.Detached = true
		return errors.Join(s.closeHoldWithCode(v.system, v.shadow.ID, BrakeDeleteOut.Code()),
			s.closeHoldWithCode(v.system, v.shadow.ID, codeMaybeMoved), s.dropBrakePass(v.system, v.shadow.ID, ""))
	}
	if held, err := s.holdLateDelete(v); err != nil || held {
		return err
	}
	granted := v.pact.MayDelete(s.cfg.Site)
	if granted {
		if waits, err := s.deferDeleteIfMoving(v); err != nil || waits {
			return err
		}
		if stopped, err := s.applyBrake(BrakeDeleteOut, Hold{
			System: v.system, Record: v.shadow.ID, Key: v.shadow.Key, Outgoing: true, Version: life.Op.ID(),
			Message: "more records were deleted here within an hour than the brake lets travel",
		}); err != nil || stopped {
			return err
		}
	}
	v.shadow.Detached = true
	if !granted {
		if err := s.reportAbsent(v.system, v.shadow.ID, absence{}); err != nil {
			return err
		}
		return s.openHold(Hold{
			System: v.system, Record: v.shadow.ID, Key: v.shadow.Key, Code: codeDeletedHere, Outgoing: true,
			Message: "the record was deleted here; the pact does not let that travel",
		})
	}
	return s.emitDelete(v, &life)
}

// emitDelete emits a record's delete, with the version of each field that the system had.
func (s *step) emitDelete(v *recordCtx, life *crdt.Register) error {
	seen := map[crdt.Field]crdt.Base{}
	for name, f := range v.shadow.Fields {
		if f.Version.ID.IsZero() {
			continue
		}
		if isCounter(v.pact, name) {
			if err := s.addSeenCounterParts(v, name, seen); err != nil {
				return err
			}
			continue
		}
		version, err := s.fillVersionOrigin(v.key(name), f.Version)
		if err != nil {
			return err
		}
		seen[name] = version.Base()
	}
	if err := s.recoverSeen(v, seen); err != nil {
		return err
	}
	version, err := s.shadowVersionOf(life)
	if err != nil {
		return err
	}
	_, _, err = s.emitOp(opSpec{
		key: v.key(crdt.FieldLifecycle), value: crdt.Lifecycle{Deleted: true, Seen: seen}.Value(), system: v.system,
		base: version.Base(), above: life.Op.Stamp, ahead: v.clockAhead,
		when: editTime{at: v.rec.Updated, class: crdt.EvidenceCommit},
	})
	return err
}

// cleanUpAfterDelete closes the intent of a deleted record, which cannot be read back, and the
// holds that the delete makes obsolete.
func (s *step) cleanUpAfterDelete(v *recordCtx) error {
	if err := s.stopSyncing(v.system, v.shadow.ID); err != nil {
		return err
	}
	in, err := s.loadIntent(v.system, v.shadow.ID)
	if err == nil && in != nil && !in.awaitsDriver() {
		if len(v.pact.Key) > 0 { // it may have moved
			err = s.suspendIntent(v.system, in)
		} else {
			err = s.deleteIntent(v.system, in)
		}
	}
	if err != nil {
		return err
	}
	h, ok, err := s.loadHold(v.system, v.shadow.ID, "")
	if err != nil || !ok || h.Code != codeNotFound && h.Code != codeDenied && h.Code != codeRecordOversize {
		return err
	}
	return s.closeHold(v.system, v.shadow.ID, "")
}

// maxUnlinkedReads limits the attempts to read a listed record that is not synced and that the
// system does not return.
const maxUnlinkedReads = 10

// handleReadFailed retries or holds a record whose read failed. A record that is not found counts
// as deleted only if it has a tombstone.
func (s *step) handleReadFailed(e ReadFailed) error {
	if s.pactOf(e.System) == nil {
		return nil
	}
	if e.Fault.Class == connectors.ClassNotFound {
		rec, err := s.deletedRecord(e.System, e.Key)
		if err != nil {
			return err
		}
		if rec != nil {
			return s.handleObserved(Observed{NowMillis: e.NowMillis, System: e.System, Record: *rec, ClockAhead: e.ClockAhead})
		}
	}
	it := keyItem(e.Key)
	before, err := s.finishRead(e.System, it)
	if err != nil {
		return err
	}
	if before.Stale {
		return s.shareJobRead(e.System, e.Key)
	}
	if own, err := s.failJobRead(&e); err != nil || own {
		return err
	}
	id, linked, err := s.recordByKey(e.System, e.Key)
	if err != nil {
		return err
	}
	if !linked && e.Fault.Class == connectors.ClassNotFound {
		if duplicate, err := s.closeDuplicateHold(e.System, e.Key); err != nil || duplicate {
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
		return s.enqueueItem(e.System, it, s.now+max(e.Fault.RetryAfter, s.cfg.backoffMin()).Milliseconds(), false, before.Cause)
	}
	retry := func(wait time.Duration) error { return s.backOffMissing(e.System, it, before, wait) }
	switch e.Fault.Class {
	case connectors.ClassNotFound, connectors.ClassDenied:
		sh, err := s.loadShadow(e.System, id)
		if err != nil {
			return err
		}
		if !linked || sh.Scope != shadow.InScope || sh.Detached { // not synced, but it may have come back
			if before.Attempts >= maxUnlinkedReads {
				return s.forgetUnlinked(e.System, e.Key)
			}
			return retry(0)
		}
		if ours, err := s.confirmOwnDelete(e.System, id); err != nil || ours {
			return err
		}
		if h, _, err := s.loadHold(e.System, id, ""); err != nil || h.Code == BrakeRestored.Code() {
			return errors.Join(err, retry(s.cfg.backoffMax())) // keep that hold and its resolution
		}
		poll, err := s.holdAbsent(e.System, sh, &e.Fault)
		if err != nil {
			return err
		}
		if !poll {
			return nil
		}
		if key, ok, err := s.findReplacement(e.System, s.pactOf(e.System), id); err != nil {
			return err
		} else if ok && e.Fault.Class == connectors.ClassNotFound {
			return s.enqueueNow(e.System, keyItem(key))
		}
		return retry(s.cfg.backoffMax())
	}
	return s.retryRead(e.System, it, before, e.Fault.RetryAfter)
}

// handleReleaseHold closes a hold and retries the held change.
func (s *step) handleReleaseHold(e ReleaseHoldCommand) error {
	h, ok, err := s.loadHold(e.System, e.Record, e.Field)
	if err != nil || !ok {
		return err
	}
	if isAbsence(h.Field) { // only the other site can end it
		return s.updateAbsenceHold(e.System, e.Record, e.Field)
	}
	if err := s.closeHold(e.System, e.Record, e.Field); err != nil {
		return err
	}
	if err := s.resetBackoffOfHold(&h); err != nil {
		return err
	}
	kind, braked := brakeKindOf(&h)
	if (h.Code == codeLinkUnreadable || h.Code == codeUnrecognized) && h.Outgoing {
		kind, braked = passKindLink, true
	}
	if kind == BrakeSyncLoop {
		return s.resetLoopDetection(e.System, e.Record, e.Field, h.Key)
	}
	if braked {
		if err := s.grantBrakePass(kind, &h); err != nil {
			return err
		}
	}
	sh, err := s.loadShadow(e.System, e.Record)
	if err != nil {
		return err
	}
	switch {
	case isConflictHold(&h): // the edit was already emitted, and lost
		return s.enqueueAt(e.System, keyItem(h.Key), s.now)
	case sh == nil && h.Key != "":
		return s.enqueueAt(e.System, keyItem(h.Key), s.now)
	case sh == nil:
		return s.enqueueAt(e.System, recordItem(e.Record), s.now)
	}
	if h.Code == codeKeyReused {
		sh.KeySpace = ""
		s.markShadowDirty(e.System, sh)
	}
	if f, ok := sh.Fields[e.Field]; ok && h.Outgoing {
		f.Observed = nil // capture the current value as an edit again
		sh.Fields[e.Field] = f
		s.markShadowDirty(e.System, sh)
	}
	return s.enqueueAt(e.System, keyItem(sh.Key), s.now)
}

func millis(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}
