package core

import (
	"cmp"
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Codes of the holds about natural keys.
const (
	codeDuplicateKey  = "key.duplicate"    // another record has the same key
	codeKeyOutOfScope = "key.out_of_scope" // the local record with this key is out of scope
)

// localNaturalKey returns the ID derived from a local record's natural key. ok is false if the pact
// has no natural key or the record lacks part of it.
func (t *step) localNaturalKey(rc *recordCtx) (natural crdt.RecordID, ok bool) {
	values := make([]value.Value, 0, len(rc.pact.Key))
	for _, f := range rc.pact.Key {
		observed, complete := tupleOf(rc.rec.Fields, rc.sys.Binding.Locals(f))
		if !complete {
			return natural, false
		}
		val, problem := rc.sys.Binding.Get(f, observed)
		if problem != nil || val.IsNull() {
			return natural, false
		}
		values = append(values, val)
	}
	return crdt.NaturalID(rc.pact.Name, rc.pact.Record, values), len(values) > 0
}

// sharedNaturalKey is like localNaturalKey for the current values of a shared record.
func (t *step) sharedNaturalKey(p *pact.Pact, id crdt.RecordID) (natural crdt.RecordID, ok bool, err error) {
	values := make([]value.Value, 0, len(p.Key))
	for _, f := range p.Key {
		r, err := t.desiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: f})
		if err != nil {
			return natural, false, err
		}
		val, ok := readableValue(p, &r)
		if !ok || val.IsNull() {
			return natural, false, nil
		}
		values = append(values, val)
	}
	return crdt.NaturalID(p.Name, p.Record, values), len(values) > 0, nil
}

// indexNaturalKey indexes a record by its natural key if r is part of that key.
func (t *step) indexNaturalKey(p *pact.Pact, r *crdt.Register) error {
	if !slices.Contains(p.Key, r.Op.Key.Field) {
		return nil
	}
	natural, ok, err := t.sharedNaturalKey(p, r.Op.Key.Record)
	if err != nil || !ok {
		return err
	}
	return inbox.IndexNaturalKey(t.tx, p.Name, natural, r.Op.Key.Record)
}

// reindexIfKeyChanged restarts a pact's feed and its systems' listings if the fields of its natural
// key changed, so that every record is indexed again. The caller stores f.
func (t *step) reindexIfKeyChanged(p *pact.Pact, f *inbox.Feed) error {
	changed, err := inbox.SetKeyFields(t.tx, p.Name, p.Key)
	if err != nil || !changed {
		return err
	}
	f.Offset, f.CaughtUp = 0, false
	for _, system := range t.systemsOf(p.Name) {
		err = errors.Join(err, t.updateSystemState(system, func(st *systemState) {
			st.Cursor, st.ListedMillis, st.InitialScanDone = nil, 0, false
		}))
	}
	return err
}

// recordsWithKey returns the shared records that currently have a natural key, sorted by ID.
func (t *step) recordsWithKey(p *pact.Pact, natural crdt.RecordID) ([]crdt.RecordID, error) {
	known, err := inbox.ByNaturalKey(t.tx, p.Name, natural)
	if err != nil {
		return nil, err
	}
	known = append(known, natural) // may be this agent's record, not yet in the feed
	slices.SortFunc(known, func(a, b crdt.RecordID) int { return slices.Compare(a[:], b[:]) })
	var out []crdt.RecordID
	for _, id := range slices.Compact(known) {
		has, ok, err := t.sharedNaturalKey(p, id)
		if err != nil {
			return nil, err
		}
		if ok && has == natural {
			out = append(out, id)
		}
	}
	return out, nil
}

// matchByKey returns the shared record that has a local record's natural key, and whether there is
// one. It prefers an unlinked record, then one whose local record is gone. If there is none, the ID
// is derived from the key. It is own instead if the record has no natural key, or if the derived ID
// belongs to a record whose key has since changed.
func (t *step) matchByKey(rc *recordCtx, own crdt.RecordID) (id crdt.RecordID, known bool, err error) {
	natural, ok := t.localNaturalKey(rc)
	if !ok {
		return own, false, nil
	}
	all, err := t.recordsWithKey(rc.pact, natural)
	if err != nil {
		return own, false, err
	}
	if len(all) == 0 {
		life, err := t.desiredRegister(crdt.Key{Pact: rc.pact.Name, Type: rc.pact.Record, Record: natural, Field: crdt.FieldLifecycle})
		if err != nil || !life.IsZero() {
			return own, false, err
		}
		return natural, false, nil
	}
	best, rank := all[0], 0
	for _, id := range all {
		sh, err := t.loadShadow(rc.system, id)
		if err != nil {
			return own, false, err
		}
		score := 1
		if sh == nil {
			score = 3
		} else if gone, err := t.isLocalRecordGone(rc.system, sh); err != nil {
			return own, false, err
		} else if gone {
			score = 2
		}
		if score > rank {
			best, rank = id, score
		}
	}
	return best, true, nil
}

// isLocalRecordGone reports whether a linked local record is known to be deleted or missing.
func (t *step) isLocalRecordGone(system string, sh *shadow.Record) (bool, error) {
	h, ok, err := t.loadHold(system, sh.ID, "")
	return sh.Detached || ok && (h.Code == codeNotFound || h.Code == codeMaybeMoved), err
}

// linkByNaturalKey links a local record to the shared record id, which has the same natural key. If
// id is linked to another existing record, it opens a hold instead.
func (t *step) linkByNaturalKey(rc *recordCtx, id crdt.RecordID) error {
	in, err := t.loadIntent(rc.system, id)
	if err != nil {
		return err
	}
	if in != nil && (in.awaitsDriver() || in.Kind == connectors.WriteCreate) { // the write may be creating a second record
		return errors.Join(t.indexUnlinked(rc, false), t.enqueueAt(rc.system, keyItem(rc.rec.Key), t.now+t.cfg.MinRetryDelay().Milliseconds()))
	}
	sh, err := t.loadShadow(rc.system, id)
	if err != nil {
		return err
	}
	if sh != nil {
		if gone, err := t.isLocalRecordGone(rc.system, sh); err != nil {
			return err
		} else if !gone {
			return errors.Join(t.indexUnlinked(rc, false), t.enqueueNow(rc.system, keyItem(sh.Key)), t.openHold(Hold{
				System: rc.system, Record: t.recordID(rc.system, rc.rec.Key), Key: rc.rec.Key, Number: rc.rec.Number,
				Code: codeDuplicateKey, Outgoing: true,
				Message: "another record here, " + string(sh.Key) + ", has the same key; nothing travels from this one",
			}))
		}
	}
	return t.linkAsReplacement(rc, id, sh)
}

// linkAsReplacement links a local record to a shared record that has no existing local record. old
// is the shadow of the previous local record, or nil.
func (t *step) linkAsReplacement(rc *recordCtx, id crdt.RecordID, old *shadow.Record) error {
	life, err := t.desiredRegister(crdt.Key{Pact: rc.pact.Name, Type: rc.pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil {
		return err
	}
	l, lifeErr := crdt.DecodeLifecycle(life.Op.Value)
	falseDelete := old != nil && t.isOwnAuthor(life.Op.Author) // a move whose old key was read first, and treated as a delete
	revived := lifeErr == nil && l.Deleted && (falseDelete || t.createdAfter(rc, &life))
	moved := false
	switch {
	case old != nil:
		rc.shadow = old
		if more, err := t.moveCollections(rc); err != nil || more {
			return errors.Join(err, t.indexUnlinked(rc, false))
		}
		if moved, err = t.inheritLink(rc, old); err == nil && !moved {
			err = t.resetRecreatedShadow(rc, revived)
		}
	case revived:
		rc.shadow, err = t.linkRecord(rc.system, id, rc.rec.Key, t.self.Generation)
	default:
		return t.linkExistingRecord(rc, id)
	}
	switch {
	case err != nil:
		return err
	case revived && !moved:
		return t.reviveRecord(rc, &life)
	case revived:
		err = t.emitUndelete(rc, &life)
	}
	return errors.Join(err, t.emitLink(rc.system, id, rc.rec.Key), t.syncRecord(rc))
}

// createdAfter reports whether a local record was created after the version r. If the system has no
// creation times, as in a SQL table, the last change counts.
func (t *step) createdAfter(rc *recordCtx, r *crdt.Register) bool {
	created := cmp.Or(millis(rc.rec.Created), millis(rc.rec.Updated))
	return created != 0 && created-rc.clockAhead.Milliseconds()-t.self.AheadMillis > r.Op.Stamp.Millis()
}

// unlinkRecord deletes a record's link and shadow, and closes its holds.
func (t *step) unlinkRecord(system string, sh *shadow.Record) error {
	return errors.Join(shadow.Unlink(t.tx, system, sh), t.cleanUpAfterUnlink(system, sh))
}

// cleanUpAfterUnlink drops the cached shadow, suspended intent and holds of a deleted link.
func (t *step) cleanUpAfterUnlink(system string, sh *shadow.Record) error {
	if c := t.shadows[shadowKey{system, sh.ID}]; c != nil {
		c.record, c.dirty = nil, false
	}
	err := t.tx.Delete(suspendedIntentKey(system, sh.ID))
	for f := range sh.Fields { // order is irrelevant: each hold has its own row
		err = errors.Join(err, t.closeHold(system, sh.ID, f))
	}
	return errors.Join(err, t.closeHold(system, sh.ID, ""), t.stopSyncing(system, sh.ID))
}

// reviveRecord undeletes a shared record because a new local record has its natural key. It emits
// every mapped field, including empty ones, on top of the known versions, so that no value of the
// deleted record survives.
func (t *step) reviveRecord(rc *recordCtx, life *crdt.Register) error {
	id := rc.shadow.ID
	deleteVersion, err := t.shadowVersionOf(life)
	if err != nil {
		return err
	}
	if _, _, err := t.emitOp(opSpec{ // first, because the hub treats an edit of a deleted record as a conflict
		key: rc.key(crdt.FieldLifecycle), value: crdt.Lifecycle{}.Value(), system: rc.system, ahead: rc.clockAhead,
		base: deleteVersion.Base(), above: life.Op.Stamp, when: editTime{at: rc.rec.Created, class: crdt.EvidenceHistory},
	}); err != nil {
		return err
	}
	if err := t.expandSets(rc, id); err != nil {
		return err
	}
	if in, err := t.loadIntent(rc.system, id); err != nil {
		return err
	} else if in != nil {
		if _, err := t.confirmWrite(rc, in); err != nil {
			return err
		}
	}
	b := rc.sys.Binding
	for _, f := range b.Fields() {
		observed, ok := tupleOf(rc.rec.Fields, b.Locals(f))
		if !ok || !b.Sends(f) || isCounter(rc.pact, f) { // counters go through the initial sync
			continue
		}
		if _, problem := b.Get(f, observed); problem != nil {
			if err := t.holdLocalEdit(rc, f, problem.Code, problem.Message, problem.Keep); err != nil {
				return err
			}
			continue
		}
		was, err := t.desiredRegister(rc.key(f))
		if err != nil {
			return err
		}
		version, err := t.shadowVersionOf(&was)
		if err != nil {
			return err
		}
		if before := rc.shadow.Fields[f]; before.Observed != nil { // no local user has seen later versions
			version = before.Version
		}
		if err := t.emitInitialField(rc, f, observed, editBase{version: version, above: was.Op.Stamp}, estimateEditTime(&rc.sys.Capabilities, rc.rec, b.Locals(f), observed, 0)); err != nil {
			return err
		}
	}
	if err := t.emitLink(rc.system, id, rc.rec.Key); err != nil {
		return err
	}
	t.addEffect(Notice{Kind: NoticeShared, System: rc.system, Pact: rc.pact.Name, Record: id})
	rc.journalField(t, "", journal.Shared, crdt.OpID{}, "")
	return errors.Join(t.enqueueInOtherSystems(rc.system, rc.pact.Name, id), t.syncRecord(rc))
}

// indexUnlinked indexes an unlinked local record by its natural key. If the key changed or the
// record was deleted, it enqueues the shared records that have the old key.
func (t *step) indexUnlinked(rc *recordCtx, outOfScope bool) error {
	if len(rc.pact.Key) == 0 {
		return nil
	}
	was, had, err := shadow.DropUnlinked(t.tx, rc.system, rc.rec.Key)
	if err != nil {
		return err
	}
	natural, ok := t.localNaturalKey(rc)
	if ok && !rc.rec.Deleted {
		if err := shadow.PutUnlinked(t.tx, rc.system, natural, shadow.Unlinked{Key: rc.rec.Key, OutOfScope: outOfScope}); err != nil {
			return err
		}
	}
	if !had || ok && was == natural && !rc.rec.Deleted {
		return nil
	}
	return t.enqueueUnlinkedWithKey(rc.system, rc.pact, was)
}

// enqueueUnlinkedWithKey enqueues the shared records that have a natural key and no local record.
func (t *step) enqueueUnlinkedWithKey(system string, p *pact.Pact, natural crdt.RecordID) error {
	all, err := t.recordsWithKey(p, natural)
	for i := 0; err == nil && i < len(all); i++ {
		var sh *shadow.Record
		if sh, err = t.loadShadow(system, all[i]); err == nil && sh == nil {
			err = t.enqueueNow(system, recordItem(all[i]))
		}
	}
	return err
}

// findReplacement returns an unlinked local record in scope that has the natural key of id.
func (t *step) findReplacement(system string, p *pact.Pact, id crdt.RecordID) (key connectors.Key, ok bool, err error) {
	natural, ok, err := t.sharedNaturalKey(p, id)
	if err != nil || !ok {
		return "", false, err
	}
	all, err := shadow.ListUnlinked(t.tx, system, natural)
	for _, st := range all {
		if !st.OutOfScope {
			return st.Key, true, err
		}
	}
	return "", false, err
}

// awaitInitialScan postpones a record until the system's existing records may have been read. The
// wait is a millisecond per queued item, so that a small first load is not delayed and a large one
// is not slowed down by retries.
func (t *step) awaitInitialScan(system string, id crdt.RecordID) error {
	st, err := loadSystemState(t.tx, system)
	if err != nil {
		return err
	}
	wait := max(min(int64(st.Items), t.cfg.MaxRetryDelay().Milliseconds()/10), t.cfg.MinRetryDelay().Milliseconds())
	return t.enqueueAt(system, recordItem(id), t.now+wait)
}

// deferCreateOnKeyMatch reports whether a shared record must not be created yet, because a local
// record may have the same natural key. If so, it schedules a retry or opens a hold.
func (t *step) deferCreateOnKeyMatch(rc *recordCtx, id crdt.RecordID, life crdt.OpID, attempts uint64) (bool, error) {
	if len(rc.pact.Key) == 0 {
		return false, nil
	}
	natural, ok, err := t.sharedNaturalKey(rc.pact, id)
	if err != nil || !ok {
		return false, err
	}
	if all, err := t.pollInitialScan(rc.system); err != nil || !all {
		return true, errors.Join(err, t.awaitInitialScan(rc.system, id))
	}
	held := func(code, message string) (bool, error) {
		return true, t.openHold(Hold{System: rc.system, Record: id, Code: code, Message: message, Version: life})
	}
	unlinked, err := shadow.ListUnlinked(t.tx, rc.system, natural)
	if err != nil {
		return false, err
	}
	if len(unlinked) > 0 {
		st := unlinked[0]
		if st.OutOfScope {
			return held(codeKeyOutOfScope, "record "+string(st.Key)+" here has the same key, and the binding keeps it out")
		}
		return true, errors.Join(t.enqueueNow(rc.system, keyItem(st.Key)), t.retryLater(rc.system, recordItem(id), attempts, 0))
	}
	all, err := t.recordsWithKey(rc.pact, natural)
	for i := 0; err == nil && i < len(all); i++ {
		if sh, err := t.loadShadow(rc.system, all[i]); err != nil {
			return false, err
		} else if sh != nil && all[i] != id {
			return held(codeDuplicateKey, "record "+string(sh.Key)+" here has the same key, and is another record of the pact")
		}
	}
	return false, err
}

// pollInitialScan reports whether every record of the system's first listing has been read, and
// stores a positive result.
func (t *step) pollInitialScan(system string) (bool, error) {
	st, err := loadSystemState(t.tx, system)
	if err != nil || st.InitialScanDone || st.ListedMillis == 0 {
		return st.InitialScanDone, err
	}
	if all, err := t.hasUnreadUnlinked(system); err != nil || all {
		return false, err
	}
	return true, t.updateSystemState(system, func(st *systemState) { st.InitialScanDone = true })
}

// forgetUnlinked removes an unlinked local record that no longer exists from the natural key index.
func (t *step) forgetUnlinked(system string, key connectors.Key) error {
	natural, had, err := shadow.DropUnlinked(t.tx, system, key)
	if err != nil || !had {
		return err
	}
	return t.enqueueUnlinkedWithKey(system, t.pactOf(system), natural)
}
