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

// Codes of holds over natural keys.
const (
	codeDuplicateKey  = "key.twice"   // another record has the same key
	codeKeyOutOfScope = "key.outside" // the binding keeps out the local record that has it
)

// localNaturalKey returns what the natural key of a local record stands for; ok is false
// where the pact has none, or the record does not show all of it.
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

// sharedNaturalKey is localNaturalKey of a record of the pact, as that has it now.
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

// indexNaturalKey notes what natural key a record of the feed has.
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

// reindexIfKeyChanged makes a pact whose natural key is another one than before be read again
// from its beginning, and its systems be listed again, to know everything by it.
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

// recordsWithKey returns the records of the pact that have a natural key now, in order of
// their ids.
func (s *step) recordsWithKey(p *pact.Pact, natural crdt.RecordID) ([]crdt.RecordID, error) {
	known, err := inbox.ByNaturalKey(s.tx, p.Name, natural)
	if err != nil {
		return nil, err
	}
	known = append(known, natural) // may be an own one that the feed did not show yet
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

// matchByKey returns the record that a local one is by its natural key: one of the pact
// that is tied to nothing here, or else one that lost its local record, or else the
// first. Without any it is the one that the key stands for; own is the id for a
// record that has no natural key, or whose key named another thing before.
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

// isLocalRecordGone reports whether the local record of a link is known to be gone.
func (s *step) isLocalRecordGone(system string, sh *shadow.Record) (bool, error) {
	h, ok, err := s.loadHold(system, sh.ID, "")
	return sh.Detached || ok && (h.Code == codeNotFound || h.Code == codeMaybeMoved), err
}

// linkByNaturalKey ties a local record to the record of the pact that has its natural key.
func (s *step) linkByNaturalKey(v *recordCtx, id crdt.RecordID) error {
	in, err := s.loadIntent(v.system, id)
	if err != nil {
		return err
	}
	if in != nil && (in.awaitsDriver() || in.Kind == connectors.WriteCreate) { // it may be making another one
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
				System: v.system, Record: s.recordID(v.system, v.rec.Key), Key: v.rec.Key, Number: v.rec.Number, Code: codeDuplicateKey, Outgoing: true,
				Message: "another record here, " + string(sh.Key) + ", has the same key; nothing travels from this one",
			}))
		}
	}
	return s.linkAsReplacement(v, id, sh)
}

// linkAsReplacement links a local record to a record that has none here; old is the link of the
// one that is gone, or nil.
func (s *step) linkAsReplacement(v *recordCtx, id crdt.RecordID, old *shadow.Record) error {
	life, err := s.desiredRegister(crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil {
		return err
	}
	l, lifeErr := crdt.DecodeLifecycle(life.Op.Value)
	mistaken := old != nil && s.isOwnAuthor(life.Op.Author) // its old place was read first, and taken for a delete
	revived := lifeErr == nil && l.Deleted && (mistaken || s.createdAfter(v, &life))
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

// createdAfter reports whether a local record was created after a version was made. If
// the system has no creation times, as in a SQL table, the last change counts.
func (s *step) createdAfter(v *recordCtx, r *crdt.Register) bool {
	created := cmp.Or(millis(v.rec.Created), millis(v.rec.Updated))
	return created != 0 && created-v.clockAhead.Milliseconds()-s.self.AheadMillis > r.Op.Stamp.Millis()
}

// unlinkRecord forgets which local record a record is, and what waits there.
func (s *step) unlinkRecord(system string, sh *shadow.Record) error {
	return errors.Join(shadow.Unlink(s.tx, system, sh), s.cleanUpAfterUnlink(system, sh))
}

// cleanUpAfterUnlink ends what waits for a link that the store has no more.
func (s *step) cleanUpAfterUnlink(system string, sh *shadow.Record) error {
	if c := s.shadows[shadowKey{system, sh.ID}]; c != nil {
		c.record, c.dirty = nil, false
	}
	err := s.tx.Delete(suspendedIntentKey(system, sh.ID))
	for f := range sh.Fields { // in any order: each hold has a row of its own
		err = errors.Join(err, s.closeHold(system, sh.ID, f))
	}
	return errors.Join(err, s.closeHold(system, sh.ID, ""), s.stopSyncing(system, sh.ID))
}

// reviveRecord brings a deleted record back whose natural key names a new local one: it
// lives, and every field says what that one shows, empty ones too, on top of what
// they were (SEMANTICS rule 10).
func (s *step) reviveRecord(v *recordCtx, life *crdt.Register) error {
	id := v.shadow.ID
	deleteVersion, err := s.shadowVersionOf(life)
	if err != nil {
		return err
	}
	if _, _, err := s.emitOp(opSpec{ // first, since the hub records what is edited in a deleted record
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
		if !ok || !b.Sends(f) || isCounter(v.pact, f) { // a number meets the sum as at a first meeting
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
		if before := v.shadow.Fields[f]; before.Observed != nil { // what came since, nobody here has seen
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

// indexUnlinked notes by its natural key a local record that stays unlinked, and looks
// again at the records of the pact that waited for what it was before.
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

// enqueueUnlinkedWithKey looks at the records of the pact that have a natural key and no local record.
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

// findReplacement returns the local record that has taken the place of one that is gone:
// it has the same natural key.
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

// awaitInitialScan postpones a record until the system's existing records may have been
// read. The wait is a millisecond per queued item, so that a small first load is not
// delayed and a large one is not slowed down by retries.
func (s *step) awaitInitialScan(system string, id crdt.RecordID) error {
	st, err := loadSystemState(s.tx, system)
	if err != nil {
		return err
	}
	wait := max(min(int64(st.Items), s.cfg.backoffMax().Milliseconds()/10), s.cfg.backoffMin().Milliseconds())
	return s.enqueueAt(system, recordItem(id), s.now+wait)
}

// deferCreateOnKeyMatch reports whether a record of the feed must not be created here, since the
// same thing may be here already: that is looked at, or held.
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

// pollInitialScan reports whether every record that a system had when it was first listed
// was looked at.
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

// forgetUnlinked forgets an unlinked local record that is not shown any more.
func (s *step) forgetUnlinked(system string, key connectors.Key) error {
	natural, had, err := shadow.DropUnlinked(s.tx, system, key)
	if err != nil || !had {
		return err
	}
	return s.enqueueUnlinkedWithKey(system, s.pactOf(system), natural)
}
