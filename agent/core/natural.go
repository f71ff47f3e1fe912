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
func (s *step) localNaturalKey(v *recordCtx) (natural crdt.RecordID, ok bool) {
	values := make([]value.Value, 0, len(v.pact.Key))
	for _, f := range v.pact.Key {
		observed, complete := tupleOf(v.rec.Fields, v.sys.Binding.Locals(f))
		if !complete {
			return natural, false
		}
		val, problem := v.sys.Binding.Get(f, observed)
		if problem != nil || val.IsNull() {
			return natural, false
		}
		values = append(values, val)
	}
	return crdt.NaturalID(v.pact.Name, v.pact.Record, values), len(values) > 0
}

// sharedNaturalKey is like localNaturalKey for the current values of a shared record.
func (s *step) sharedNaturalKey(p *pact.Pact, id crdt.RecordID) (natural crdt.RecordID, ok bool, err error) {
	values := make([]value.Value, 0, len(p.Key))
	for _, f := range p.Key {
		r, err := s.desiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: f})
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
func (s *step) indexNaturalKey(p *pact.Pact, r *crdt.Register) error {
	if !slices.Contains(p.Key, r.Op.Key.Field) {
		return nil
	}
	natural, ok, err := s.sharedNaturalKey(p, r.Op.Key.Record)
	if err != nil || !ok {
		return err
	}
	return inbox.IndexNaturalKey(s.tx, p.Name, natural, r.Op.Key.Record)
}

// reindexIfKeyChanged restarts a pact's feed and its systems' listings if the fields of its natural
// key changed, so that every record is indexed again. The caller stores f.
func (s *step) reindexIfKeyChanged(p *pact.Pact, f *inbox.Feed) error {
	changed, err := inbox.SetKeyFields(s.tx, p.Name, p.Key)
	if err != nil || !changed {
		return err
	}
	f.Offset, f.CaughtUp = 0, false
	for _, system := range s.systemsOf(p.Name) {
		err = errors.Join(err, s.updateSystemState(system, func(st *systemState) {
			st.Cursor, st.ListedMillis, st.InitialScanDone = nil, 0, false
		}))
	}
	return err
}

// recordsWithKey returns the shared records that currently have a natural key, sorted by ID.
func (s *step) recordsWithKey(p *pact.Pact, natural crdt.RecordID) ([]crdt.RecordID, error) {
	known, err := inbox.ByNaturalKey(s.tx, p.Name, natural)
	if err != nil {
		return nil, err
	}
	known = append(known, natural) // may be this agent's record, not yet in the feed
	slices.SortFunc(known, func(a, b crdt.RecordID) int { return slices.Compare(a[:], b[:]) })
	var out []crdt.RecordID
	for _, id := range slices.Compact(known) {
		has, ok, err := s.sharedNaturalKey(p, id)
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
func (s *step) matchByKey(v *recordCtx, own crdt.RecordID) (id crdt.RecordID, known bool, err error) {
	natural, ok := s.localNaturalKey(v)
	if !ok {
		return own, false, nil
	}
	all, err := s.recordsWithKey(v.pact, natural)
	if err != nil {
		return own, false, err
	}
	if len(all) == 0 {
		life, err := s.desiredRegister(crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: natural, Field: crdt.FieldLifecycle})
		if err != nil || !life.IsZero() {
			return own, false, err
		}
		return natural, false, nil
	}
	best, rank := all[0], 0
	for _, id := range all {
		sh, err := s.loadShadow(v.system, id)
		if err != nil {
			return own, false, err
		}
		score := 1
		if sh == nil {
			score = 3
		} else if gone, err := s.isLocalRecordGone(v.system, sh); err != nil {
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
func (s *step) isLocalRecordGone(system string, sh *shadow.Record) (bool, error) {
	h, ok, err := s.loadHold(system, sh.ID, "")
	return sh.Detached || ok && (h.Code == codeNotFound || h.Code == codeMaybeMoved), err
}

// linkByNaturalKey links a local record to the shared record id, which has the same natural key. If
// id is linked to another existing record, it opens a hold instead.
func (s *step) linkByNaturalKey(v *recordCtx, id crdt.RecordID) error {
	in, err := s.loadIntent(v.system, id)
	if err != nil {
		return err
	}
	if in != nil && (in.awaitsDriver() || in.Kind == connectors.WriteCreate) { // the write may be creating a second record
		return errors.Join(s.indexUnlinked(v, false), s.enqueueAt(v.system, keyItem(v.rec.Key), s.now+s.cfg.backoffMin().Milliseconds()))
	}
	sh, err := s.loadShadow(v.system, id)
	if err != nil {
		return err
	}
	if sh != nil {
		if gone, err := s.isLocalRecordGone(v.system, sh); err != nil {
			return err
		} else if !gone {
			return errors.Join(s.indexUnlinked(v, false), s.enqueueNow(v.system, keyItem(sh.Key)), s.openHold(Hold{
				System: v.system, Record: s.recordID(v.system, v.rec.Key), Key: v.rec.Key, Number: v.rec.Number,
				Code: codeDuplicateKey, Outgoing: true,
				Message: "another record here, " + string(sh.Key) + ", has the same key; nothing travels from this one",
			}))
		}
	}
	return s.linkAsReplacement(v, id, sh)
}

// linkAsReplacement links a local record to a shared record that has no existing local record. old
// is the shadow of the previous local record, or nil.
func (s *step) linkAsReplacement(v *recordCtx, id crdt.RecordID, old *shadow.Record) error {
	life, err := s.desiredRegister(crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil {
		return err
	}
	l, lifeErr := crdt.DecodeLifecycle(life.Op.Value)
	falseDelete := old != nil && s.isOwnAuthor(life.Op.Author) // a move whose old key was read first, and treated as a delete
	revived := lifeErr == nil && l.Deleted && (falseDelete || s.createdAfter(v, &life))
	moved := false
	switch {
	case old != nil:
		v.shadow = old
		if more, err := s.moveCollections(v); err != nil || more {
			return errors.Join(err, s.indexUnlinked(v, false))
		}
		if moved, err = s.inheritLink(v, old); err == nil && !moved {
			err = s.resetRecreatedShadow(v, revived)
		}
	case revived:
		v.shadow, err = s.linkRecord(v.system, id, v.rec.Key, s.self.Generation)
	default:
		return s.linkExistingRecord(v, id)
	}
	switch {
	case err != nil:
		return err
	case revived && !moved:
		return s.reviveRecord(v, &life)
	case revived:
		err = s.emitUndelete(v, &life)
	}
	return errors.Join(err, s.emitLink(v.system, id, v.rec.Key), s.syncRecord(v))
}

// createdAfter reports whether a local record was created after the version r. If the system has no
// creation times, as in a SQL table, the last change counts.
func (s *step) createdAfter(v *recordCtx, r *crdt.Register) bool {
	created := cmp.Or(millis(v.rec.Created), millis(v.rec.Updated))
	return created != 0 && created-v.clockAhead.Milliseconds()-s.self.AheadMillis > r.Op.Stamp.Millis()
}

// unlinkRecord deletes a record's link and shadow, and closes its holds.
func (s *step) unlinkRecord(system string, sh *shadow.Record) error {
	return errors.Join(shadow.Unlink(s.tx, system, sh), s.cleanUpAfterUnlink(system, sh))
}

// cleanUpAfterUnlink drops the cached shadow, suspended intent and holds of a deleted link.
func (s *step) cleanUpAfterUnlink(system string, sh *shadow.Record) error {
	if c := s.shadows[shadowKey{system, sh.ID}]; c != nil {
		c.record, c.dirty = nil, false
	}
	err := s.tx.Delete(suspendedIntentKey(system, sh.ID))
	for f := range sh.Fields { // order is irrelevant: each hold has its own row
		err = errors.Join(err, s.closeHold(system, sh.ID, f))
	}
	return errors.Join(err, s.closeHold(system, sh.ID, ""), s.stopSyncing(system, sh.ID))
}

// reviveRecord undeletes a shared record because a new local record has its natural key. It emits
// every mapped field, including empty ones, on top of the known versions, so that no value of the
// deleted record survives.
func (s *step) reviveRecord(v *recordCtx, life *crdt.Register) error {
	id := v.shadow.ID
	deleteVersion, err := s.shadowVersionOf(life)
	if err != nil {
		return err
	}
	if _, _, err := s.emitOp(opSpec{ // first, because the hub treats an edit of a deleted record as a conflict
		key: v.key(crdt.FieldLifecycle), value: crdt.Lifecycle{}.Value(), system: v.system, ahead: v.clockAhead,
		base: deleteVersion.Base(), above: life.Op.Stamp, when: editTime{at: v.rec.Created, class: crdt.EvidenceHistory},
	}); err != nil {
		return err
	}
	if err := s.expandSets(v, id); err != nil {
		return err
	}
	if in, err := s.loadIntent(v.system, id); err != nil {
		return err
	} else if in != nil {
		if _, err := s.confirmWrite(v, in); err != nil {
			return err
		}
	}
	b := v.sys.Binding
	for _, f := range b.Fields() {
		observed, ok := tupleOf(v.rec.Fields, b.Locals(f))
		if !ok || !b.Sends(f) || isCounter(v.pact, f) { // counters go through the initial sync
			continue
		}
		if _, problem := b.Get(f, observed); problem != nil {
			if err := s.holdLocalEdit(v, f, problem.Code, problem.Message, problem.Keep); err != nil {
				return err
			}
			continue
		}
		was, err := s.desiredRegister(v.key(f))
		if err != nil {
			return err
		}
		version, err := s.shadowVersionOf(&was)
		if err != nil {
			return err
		}
		if before := v.shadow.Fields[f]; before.Observed != nil { // no local user has seen later versions
			version = before.Version
		}
		if err := s.emitInitialField(v, f, observed, editBase{version: version, above: was.Op.Stamp}, estimateEditTime(&v.sys.Capabilities, v.rec, b.Locals(f), observed, 0)); err != nil {
			return err
		}
	}
	if err := s.emitLink(v.system, id, v.rec.Key); err != nil {
		return err
	}
	s.addEffect(Notice{Kind: NoticeShared, System: v.system, Pact: v.pact.Name, Record: id})
	v.journalField(s, "", journal.Shared, crdt.OpID{}, "")
	return errors.Join(s.enqueueInOtherSystems(v.system, v.pact.Name, id), s.syncRecord(v))
}

// indexUnlinked indexes an unlinked local record by its natural key. If the key changed or the
// record was deleted, it enqueues the shared records that have the old key.
func (s *step) indexUnlinked(v *recordCtx, outOfScope bool) error {
	if len(v.pact.Key) == 0 {
		return nil
	}
	was, had, err := shadow.DropUnlinked(s.tx, v.system, v.rec.Key)
	if err != nil {
		return err
	}
	natural, ok := s.localNaturalKey(v)
	if ok && !v.rec.Deleted {
		if err := shadow.PutUnlinked(s.tx, v.system, natural, shadow.Unlinked{Key: v.rec.Key, OutOfScope: outOfScope}); err != nil {
			return err
		}
	}
	if !had || ok && was == natural && !v.rec.Deleted {
		return nil
	}
	return s.enqueueUnlinkedWithKey(v.system, v.pact, was)
}

// enqueueUnlinkedWithKey enqueues the shared records that have a natural key and no local record.
func (s *step) enqueueUnlinkedWithKey(system string, p *pact.Pact, natural crdt.RecordID) error {
	all, err := s.recordsWithKey(p, natural)
	for i := 0; err == nil && i < len(all); i++ {
		var sh *shadow.Record
		if sh, err = s.loadShadow(system, all[i]); err == nil && sh == nil {
			err = s.enqueueNow(system, recordItem(all[i]))
		}
	}
	return err
}

// findReplacement returns an unlinked local record in scope that has the natural key of id.
func (s *step) findReplacement(system string, p *pact.Pact, id crdt.RecordID) (key connectors.Key, ok bool, err error) {
	natural, ok, err := s.sharedNaturalKey(p, id)
	if err != nil || !ok {
		return "", false, err
	}
	all, err := shadow.ListUnlinked(s.tx, system, natural)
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
func (s *step) awaitInitialScan(system string, id crdt.RecordID) error {
	st, err := loadSystemState(s.tx, system)
	if err != nil {
		return err
	}
	wait := max(min(int64(st.Items), s.cfg.backoffMax().Milliseconds()/10), s.cfg.backoffMin().Milliseconds())
	return s.enqueueAt(system, recordItem(id), s.now+wait)
}

// deferCreateOnKeyMatch reports whether a shared record must not be created yet, because a local
// record may have the same natural key. If so, it schedules a retry or opens a hold.
func (s *step) deferCreateOnKeyMatch(v *recordCtx, id crdt.RecordID, life crdt.OpID, attempts uint64) (bool, error) {
	if len(v.pact.Key) == 0 {
		return false, nil
	}
	natural, ok, err := s.sharedNaturalKey(v.pact, id)
	if err != nil || !ok {
		return false, err
	}
	if all, err := s.pollInitialScan(v.system); err != nil || !all {
		return true, errors.Join(err, s.awaitInitialScan(v.system, id))
	}
	held := func(code, message string) (bool, error) {
		return true, s.openHold(Hold{System: v.system, Record: id, Code: code, Message: message, Version: life})
	}
	unlinked, err := shadow.ListUnlinked(s.tx, v.system, natural)
	if err != nil {
		return false, err
	}
	if len(unlinked) > 0 {
		st := unlinked[0]
		if st.OutOfScope {
			return held(codeKeyOutOfScope, "record "+string(st.Key)+" here has the same key, and the binding keeps it out")
		}
		return true, errors.Join(s.enqueueNow(v.system, keyItem(st.Key)), s.retryLater(v.system, recordItem(id), attempts, 0))
	}
	all, err := s.recordsWithKey(v.pact, natural)
	for i := 0; err == nil && i < len(all); i++ {
		if sh, err := s.loadShadow(v.system, all[i]); err != nil {
			return false, err
		} else if sh != nil && all[i] != id {
			return held(codeDuplicateKey, "record "+string(sh.Key)+" here has the same key, and is another record of the pact")
		}
	}
	return false, err
}

// pollInitialScan reports whether every record of the system's first listing has been read, and
// stores a positive result.
func (s *step) pollInitialScan(system string) (bool, error) {
	st, err := loadSystemState(s.tx, system)
	if err != nil || st.InitialScanDone || st.ListedMillis == 0 {
		return st.InitialScanDone, err
	}
	if all, err := s.hasUnreadUnlinked(system); err != nil || all {
		return false, err
	}
	return true, s.updateSystemState(system, func(st *systemState) { st.InitialScanDone = true })
}

// forgetUnlinked removes an unlinked local record that no longer exists from the natural key index.
func (s *step) forgetUnlinked(system string, key connectors.Key) error {
	natural, had, err := shadow.DropUnlinked(s.tx, system, key)
	if err != nil || !had {
		return err
	}
	return s.enqueueUnlinkedWithKey(system, s.pactOf(system), natural)
}
