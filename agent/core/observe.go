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

func (rc *recordCtx) key(f crdt.Field) crdt.Key {
	return crdt.Key{Pact: rc.pact.Name, Type: rc.pact.Record, Record: rc.shadow.ID, Field: f}
}

// handleListed enqueues the records of one page of changes and stores its cursor.
func (t *step) handleListed(e Listed) error {
	if _, ok := t.cfg.Systems[e.System]; !ok {
		return nil
	}
	fresh := false // the first listing is a bulk load
	if err := t.updateSystemState(e.System, func(st *systemState) {
		st.Cursor, fresh = e.Next, st.ListedMillis != 0
		if !e.More {
			st.ListedMillis = t.now - e.Elapsed.Milliseconds()
		}
	}); err != nil {
		return err
	}
	for _, ref := range e.Items {
		if err := t.enqueueListed(e.System, ref, fresh); err != nil {
			return err
		}
	}
	if e.Rescan {
		return t.startSweep(e.System)
	}
	return nil
}

// enqueueListed queues a read of a listed record, unless its revision is known.
func (t *step) enqueueListed(system string, ref connectors.Item, fresh bool) error {
	if err := t.wakeMissing(system, ref.Key); err != nil {
		return err
	}
	if ref.Deleted != nil {
		return t.saveTombstone(system, ref)
	}
	known, err := t.isKnownRevision(system, ref)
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
	return t.enqueueRevision(system, ref.Key, ref.Revision, fresh, cause)
}

// enqueueRevision queues a read of a record. If nothing else asks for that read, it
// is dropped when a read or a write in progress returns the revision first. An empty
// revision is always read.
func (t *step) enqueueRevision(system string, key connectors.Key, revision string, fresh bool, cause readCause) error {
	it := keyItem(key)
	before, queued, err := t.loadWork(system, it)
	if err != nil {
		return err
	}
	if err := t.enqueueItem(system, it, t.now, fresh, cause); err != nil {
		return err
	}
	needsRead := queued && (!before.Issued || before.Requeue)
	if revision == "" || needsRead && before.Revision != revision {
		return nil
	}
	k, _, err := t.loadWork(system, it)
	if err != nil {
		return err
	}
	k.Revision = revision
	return t.tx.Set(pack.Key(tableWork, system, it.String()), encodeWork(k))
}

// isKnownRevision reports whether the revision of a listed item has already been read.
func (t *step) isKnownRevision(system string, ref connectors.Item) (bool, error) {
	if ref.Revision == "" || ref.Provisional {
		return false, nil
	}
	id, ok, err := t.recordByKey(system, ref.Key)
	if err != nil || !ok {
		return false, err
	}
	if c := t.shadows[shadowKey{system, id}]; c != nil && c.dirty { // dirty shadows are stored at the end of the step
		return c.record.Revision == ref.Revision, nil
	}
	read, err := shadow.Revision(t.tx, system, id)
	return read == ref.Revision, err
}

func (t *step) recordByKey(system string, key connectors.Key) (crdt.RecordID, bool, error) {
	return shadow.ByKey(t.tx, system, key)
}

func (t *step) handleObserved(e Observed) error {
	if t.pactOf(e.System) == nil {
		return nil
	}
	it := keyItem(e.Record.Key)
	k, err := t.finishRead(e.System, it)
	if err != nil {
		return err
	}
	if k.Stale {
		return t.shareJobRead(e.System, e.Record.Key)
	}
	if busy, err := t.writeInFlight(e.System, e.Record.Key); err != nil {
		return err
	} else if busy {
		return errors.Join(
			t.shareJobRead(e.System, e.Record.Key),
			t.enqueueAt(e.System, it, t.now+t.cfg.MinRetryDelay().Milliseconds()))
	}
	// With Requeue set, the tombstone may be newer than this read.
	if !e.Record.Deleted && !k.Requeue {
		if err := t.dropTombstone(e.System, e.Record.Key); err != nil {
			return err
		}
	}
	t.attempts, t.readStart = k.Attempts, k.DueMillis
	if handled, err := t.finishJobRead(&e); err != nil || handled {
		return err
	}
	return t.ingestRecord(e.System, &e.Record, e.ClockAhead)
}

// ingestRecord processes a record that was read from a system, whether linked or not.
func (t *step) ingestRecord(system string, rec *connectors.Record, clockAhead time.Duration) error {
	rec = separateNotes(rec)
	sys := t.cfg.Systems[system]
	sys.Binding = t.recordBinding(system, rec)
	rc := &recordCtx{system: system, sys: sys, pact: t.pactOf(system), rec: sys.Binding.WithNumberAndURL(rec), clockAhead: clockAhead}
	id, ok, err := t.recordByKey(system, rec.Key)
	if err != nil {
		return err
	}
	if !ok {
		return t.syncUnlinkedRecord(rc)
	}
	if rc.shadow, err = t.loadShadow(system, id); err != nil {
		return err
	}
	return t.syncRecord(rc)
}

// syncRecord confirms a linked record's pending write, captures local edits, then applies remote
// changes. Capture comes first so that no edit is overwritten.
func (t *step) syncRecord(rc *recordCtx) error {
	if left, err := shadow.DropLeftoverEntries(t.tx, rc.system, rc.shadow.ID); err != nil || left {
		return errors.Join(err, t.enqueueNow(rc.system, keyItem(rc.rec.Key)))
	}
	t.saveNumber(rc)
	if paused, err := t.applyRestriction(rc); err != nil || paused {
		return err
	}
	if err := t.expandSets(rc, rc.shadow.ID); err != nil {
		return err
	}
	if held, err := t.holdReusedKey(rc); err != nil || held {
		return err
	}
	if err := t.forgetRecreatedFields(rc); err != nil {
		return err
	}
	if rc.shadow.Scope == shadow.InScope {
		if restored, err := t.detectRestore(rc); err != nil || restored {
			return err
		}
	}
	if rc.rec.Deleted {
		return t.captureDelete(rc)
	}
	if err := t.markPresent(rc); err != nil || rc.shadow.Detached && !rc.restored {
		return err
	}
	if err := t.discardStaleShadow(rc); err != nil {
		return err
	}
	if err := t.wakeReferrers(rc); err != nil {
		return err
	}
	in, err := t.loadIntent(rc.system, rc.shadow.ID)
	if err != nil {
		return err
	}
	before, wroteEntry := maps.Clone(rc.shadow.Fields), needsCheckpoint(rc, in)
	if rc.unconfirmed, err = t.unconfirmedWrites(rc.system, rc.shadow.ID); err != nil {
		return err
	}
	if err := t.detectLateUpdates(rc, in); err != nil {
		return err
	}
	if err := t.replayForgottenWrites(rc, in); err != nil {
		return err
	}
	if in != nil && !in.awaitsDriver() {
		if in, err = t.confirmWrite(rc, in); err != nil {
			return err
		}
	}
	if outOfScope, err := t.updateScope(rc, in); err != nil || outOfScope {
		return err
	}
	if err := t.rebindRecord(rc, in); err != nil {
		return err
	}
	if err := t.publishNumber(rc); err != nil {
		return err
	}
	if err := t.captureFields(rc, in); err != nil {
		return err
	}
	if err := t.discardSkippedEdits(rc, in); err != nil {
		return err
	}
	if err := t.captureCollections(rc, in); err != nil {
		return err
	}
	if err := t.expireUnconfirmed(rc); err != nil {
		return err
	}
	rc.shadow.Revision, rc.shadow.Updated = t.reliableRevision(rc), millis(rc.rec.Updated)
	rc.shadow.HistoryID, rc.shadow.Generation, rc.shadow.Created = lastMark(rc.rec.History), t.self.Generation, millis(rc.rec.Created)
	t.markShadowDirty(rc.system, rc.shadow)
	if in == nil { // one write at a time
		deleting, err := t.removeDuplicateEntry(rc)
		if err == nil && !deleting {
			err = t.reconcileRecord(rc)
		}
		if err != nil {
			return err
		}
	}
	if err := t.publishHolds(rc); err != nil {
		return err
	}
	return t.saveCheckpoint(rc, before, wroteEntry && in == nil)
}

// maxRevisionGranularity is the coarsest resolution assumed for timestamps used as revisions.
const maxRevisionGranularity = time.Minute

// reliableRevision returns the record's revision, or "" if a later change could have the same one.
// That is the case for a recent timestamp with coarse resolution.
func (t *step) reliableRevision(rc *recordCtx) string {
	c := &rc.sys.Capabilities
	exact := c.ExactRevisions || c.Conditional || c.WriteRevision
	if age := t.systemNow(rc.clockAhead) - millis(rc.rec.Updated); !exact && age < maxRevisionGranularity.Milliseconds() {
		return ""
	}
	return rc.rec.Revision
}

// markPresent withdraws the absence report and closes the holds of a record that was missing or
// deleted and can be read again.
func (t *step) markPresent(rc *recordCtx) error {
	if !rc.shadow.Detached {
		if err := t.reportPresent(rc); err != nil {
			return err
		}
	}
	h, ok, err := t.loadHold(rc.system, rc.shadow.ID, "")
	if err != nil || !ok && !rc.shadow.Detached {
		return err
	}
	if err := t.resumeIntent(rc.system, rc.shadow); err != nil {
		return err
	}
	at := millis(rc.rec.Updated)
	rc.restored = rc.shadow.Detached && (at == 0 || at >= rc.shadow.Updated) // otherwise the read is stale
	if rc.restored {
		if err := t.reportPresent(rc); err != nil {
			return err
		}
	}
	if h.Code == codeMaybeMoved { // undeleted, or a stale read; read again, since no listing repeats the delete
		return errors.Join(t.closeHold(rc.system, rc.shadow.ID, ""), t.retryLater(rc.system, keyItem(rc.shadow.Key), 0, rc.sys.Capabilities.MaxStaleness))
	}
	if slices.Contains([]string{codeNotFound, codeMergedHere, codeDenied, codeDeletedHere, codeRecordOversize, codeUnrecognized, BrakeDeleteOut.Code()}, h.Code) {
		return t.closeHold(rc.system, rc.shadow.ID, "")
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
func (t *step) captureDelete(rc *recordCtx) error {
	if err := t.cleanUpAfterDelete(rc); err != nil {
		return err
	}
	if rc.shadow.Detached || rc.shadow.Scope != shadow.InScope {
		return nil
	}
	rc.shadow.Updated = millis(rc.rec.Updated)
	life, err := t.desiredRegister(rc.key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	rc.shadow.Revision = rc.rec.Revision
	t.markShadowDirty(rc.system, rc.shadow)
	if key, ok, err := t.findReplacement(rc.system, rc.pact, rc.shadow.ID); err != nil {
		return err
	} else if ok { // the record moved to another local key
		rc.shadow.Detached = true
		return errors.Join(t.closeHoldWithCode(rc.system, rc.shadow.ID, codeMaybeMoved), t.enqueueNow(rc.system, keyItem(key)))
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
		rc.shadow.Detached = true
		return errors.Join(t.closeHoldWithCode(rc.system, rc.shadow.ID, BrakeDeleteOut.Code()),
			t.closeHoldWithCode(rc.system, rc.shadow.ID, codeMaybeMoved), t.dropBrakePass(rc.system, rc.shadow.ID, ""))
	}
	if held, err := t.holdLateDelete(rc); err != nil || held {
		return err
	}
	granted := rc.pact.MayDelete(t.cfg.Site)
	if granted {
		if waits, err := t.deferDeleteIfMoving(rc); err != nil || waits {
			return err
		}
		if stopped, err := t.applyBrake(BrakeDeleteOut, Hold{
			System: rc.system, Record: rc.shadow.ID, Key: rc.shadow.Key, Outgoing: true, Version: life.Op.ID(),
			Message: "more records were deleted here within an hour than the brake lets travel",
		}); err != nil || stopped {
			return err
		}
	}
	rc.shadow.Detached = true
	if !granted {
		if err := t.reportAbsent(rc.system, rc.shadow.ID, absence{}); err != nil {
			return err
		}
		return t.openHold(Hold{
			System: rc.system, Record: rc.shadow.ID, Key: rc.shadow.Key, Code: codeDeletedHere, Outgoing: true,
			Message: "the record was deleted here; the pact does not let that travel",
		})
	}
	return t.emitDelete(rc, &life)
}

// emitDelete emits a record's delete, with the version of each field that the system had.
func (t *step) emitDelete(rc *recordCtx, life *crdt.Register) error {
	seen := map[crdt.Field]crdt.Base{}
	for name, f := range rc.shadow.Fields {
		if f.Version.ID.IsZero() {
			continue
		}
		if isCounter(rc.pact, name) {
			if err := t.addSeenCounterParts(rc, name, seen); err != nil {
				return err
			}
			continue
		}
		version, err := t.fillVersionOrigin(rc.key(name), f.Version)
		if err != nil {
			return err
		}
		seen[name] = version.Base()
	}
	if err := t.recoverSeen(rc, seen); err != nil {
		return err
	}
	version, err := t.shadowVersionOf(life)
	if err != nil {
		return err
	}
	_, _, err = t.emitOp(opSpec{
		key: rc.key(crdt.FieldLifecycle), value: crdt.Lifecycle{Deleted: true, Seen: seen}.Value(), system: rc.system,
		base: version.Base(), above: life.Op.Stamp, ahead: rc.clockAhead,
		when: editTime{at: rc.rec.Updated, class: crdt.EvidenceCommit},
	})
	return err
}

// cleanUpAfterDelete closes the intent of a deleted record, which cannot be read back, and the
// holds that the delete makes obsolete.
func (t *step) cleanUpAfterDelete(rc *recordCtx) error {
	if err := t.stopSyncing(rc.system, rc.shadow.ID); err != nil {
		return err
	}
	in, err := t.loadIntent(rc.system, rc.shadow.ID)
	if err == nil && in != nil && !in.awaitsDriver() {
		if len(rc.pact.Key) > 0 { // it may have moved
			err = t.suspendIntent(rc.system, in)
		} else {
			err = t.deleteIntent(rc.system, in)
		}
	}
	if err != nil {
		return err
	}
	h, ok, err := t.loadHold(rc.system, rc.shadow.ID, "")
	if err != nil || !ok || h.Code != codeNotFound && h.Code != codeDenied && h.Code != codeRecordOversize {
		return err
	}
	return t.closeHold(rc.system, rc.shadow.ID, "")
}

// maxUnlinkedReads limits the attempts to read a listed record that is not synced and that the
// system does not return.
const maxUnlinkedReads = 10

// handleReadFailed retries or holds a record whose read failed. A record that is not found counts
// as deleted only if it has a tombstone.
func (t *step) handleReadFailed(e ReadFailed) error {
	if t.pactOf(e.System) == nil {
		return nil
	}
	if e.Fault.Class == connectors.ClassNotFound {
		rec, err := t.deletedRecord(e.System, e.Key)
		if err != nil {
			return err
		}
		if rec != nil {
			return t.handleObserved(Observed{NowMillis: e.NowMillis, System: e.System, Record: *rec, ClockAhead: e.ClockAhead})
		}
	}
	it := keyItem(e.Key)
	before, err := t.finishRead(e.System, it)
	if err != nil {
		return err
	}
	if before.Stale {
		return t.shareJobRead(e.System, e.Key)
	}
	if own, err := t.failJobRead(&e); err != nil || own {
		return err
	}
	id, linked, err := t.recordByKey(e.System, e.Key)
	if err != nil {
		return err
	}
	if !linked && e.Fault.Class == connectors.ClassNotFound {
		if duplicate, err := t.closeDuplicateHold(e.System, e.Key); err != nil || duplicate {
			return err
		}
	}
	if e.oversize {
		return t.holdOversize(&e, id, linked)
	}
	if !linked && before.Cause == causeHint && e.Fault.Class == connectors.ClassNotFound {
		return nil // probably another binding's record; if not, a poll lists it
	}
	if e.Fault.Class == connectors.ClassThrottled && e.Priority != connectors.PriorityLive {
		// The quota is reserved for live edits. This does not count as an attempt, so
		// that a live edit of the same record can bring the read forward.
		return t.enqueueItem(e.System, it, t.now+max(e.Fault.RetryAfter, t.cfg.MinRetryDelay()).Milliseconds(), false, before.Cause)
	}
	retry := func(wait time.Duration) error { return t.backOffMissing(e.System, it, before, wait) }
	switch e.Fault.Class {
	case connectors.ClassNotFound, connectors.ClassDenied:
		sh, err := t.loadShadow(e.System, id)
		if err != nil {
			return err
		}
		if !linked || sh.Scope != shadow.InScope || sh.Detached { // not synced, but it may have come back
			if before.Attempts >= maxUnlinkedReads {
				return t.forgetUnlinked(e.System, e.Key)
			}
			return retry(0)
		}
		if ours, err := t.confirmOwnDelete(e.System, id); err != nil || ours {
			return err
		}
		if h, _, err := t.loadHold(e.System, id, ""); err != nil || h.Code == BrakeRestored.Code() {
			return errors.Join(err, retry(t.cfg.MaxRetryDelay())) // keep that hold and its resolution
		}
		poll, err := t.holdAbsent(e.System, sh, &e.Fault)
		if err != nil {
			return err
		}
		if !poll {
			return nil
		}
		if key, ok, err := t.findReplacement(e.System, t.pactOf(e.System), id); err != nil {
			return err
		} else if ok && e.Fault.Class == connectors.ClassNotFound {
			return t.enqueueNow(e.System, keyItem(key))
		}
		return retry(t.cfg.MaxRetryDelay())
	}
	return t.retryRead(e.System, it, before, e.Fault.RetryAfter)
}

// handleReleaseHold closes a hold and retries the held change.
func (t *step) handleReleaseHold(e ReleaseHoldCommand) error {
	h, ok, err := t.loadHold(e.System, e.Record, e.Field)
	if err != nil || !ok {
		return err
	}
	if isAbsence(h.Field) { // only the other site can end it
		return t.updateAbsenceHold(e.System, e.Record, e.Field)
	}
	if err := t.closeHold(e.System, e.Record, e.Field); err != nil {
		return err
	}
	if err := t.resetBackoffOfHold(&h); err != nil {
		return err
	}
	kind, braked := brakeKindOf(&h)
	if (h.Code == codeLinkUnreadable || h.Code == codeUnrecognized) && h.Outgoing {
		kind, braked = passKindLink, true
	}
	if kind == BrakeSyncLoop {
		return t.resetLoopDetection(e.System, e.Record, e.Field, h.Key)
	}
	if braked {
		if err := t.grantBrakePass(kind, &h); err != nil {
			return err
		}
	}
	sh, err := t.loadShadow(e.System, e.Record)
	if err != nil {
		return err
	}
	switch {
	case isConflictHold(&h): // the edit was already emitted, and lost
		return t.enqueueAt(e.System, keyItem(h.Key), t.now)
	case sh == nil && h.Key != "":
		return t.enqueueAt(e.System, keyItem(h.Key), t.now)
	case sh == nil:
		return t.enqueueAt(e.System, recordItem(e.Record), t.now)
	}
	if h.Code == codeKeyReused {
		sh.KeySpace = ""
		t.markShadowDirty(e.System, sh)
	}
	if f, ok := sh.Fields[e.Field]; ok && h.Outgoing {
		f.Observed = nil // capture the current value as an edit again
		sh.Fields[e.Field] = f
		t.markShadowDirty(e.System, sh)
	}
	return t.enqueueAt(e.System, keyItem(sh.Key), t.now)
}

func millis(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}
