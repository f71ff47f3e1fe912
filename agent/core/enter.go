package core

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// syncUnlinkedRecord handles a local record without a link. It may be the result of the agent's own
// create, a record that the pact already has, or a new record to share.
func (s *step) syncUnlinkedRecord(v *recordCtx) error {
	if err := s.closeHoldWithCode(v.system, s.recordID(v.system, v.rec.Key), codeRecordOversize); err != nil {
		return err
	}
	if err := s.closeRestrictedUnlinked(v); err != nil {
		return err
	}
	if duplicate, err := s.handleKnownDuplicate(v); err != nil || duplicate {
		return err
	}
	if v.rec.Deleted {
		if forgotten, err := s.isDeletedForgottenCreate(v); err != nil || !forgotten {
			return errors.Join(err, s.indexUnlinked(v, true))
		}
	}
	if unlinked, err := s.isMarkedUnlinked(v.system, v.rec.Key); err != nil || unlinked {
		return err
	}
	own, waits, err := s.findOwnCreate(v)
	if err != nil {
		return err
	}
	if !waits {
		var done bool
		if own, done, err = s.matchLateCreate(v, own); err != nil || done {
			return err
		}
	}
	// The store may be stale. Wait for the feed, which shows whether the record was shared before:
	// a counter that is shared twice would double without causing a conflict.
	if own == nil && (v.rec.CreatedBy.Self || s.self.Generation > 1) {
		caughtUp, err := s.feedCaughtUp(v.pact.Name)
		if err != nil {
			return err
		}
		waits = waits || !caughtUp
	}
	if waits {
		return s.enqueueAt(v.system, keyItem(v.rec.Key), s.now+s.cfg.backoffMin().Milliseconds())
	}
	if own != nil {
		if err := s.linkCreatedRecord(v.system, own, v.rec.Key); err != nil {
			return err
		}
		own.State = stateDone
		if err := s.saveIntent(v.system, own); err != nil {
			return err
		}
		return s.ingestRecord(v.system, v.rec, v.clockAhead)
	}
	return s.admitRecord(v)
}

// isDeletedForgottenCreate reports whether a deleted record came from a create that the store has
// lost. Lookups do not find deleted records. If the record was ever linked here, the deleted one
// may be an earlier copy, and the result is false.
func (s *step) isDeletedForgottenCreate(v *recordCtx) (bool, error) {
	id, _ := crdt.ParseRecordID(v.rec.Correlation) // an invalid ID fails the comparison below
	if !v.sys.Capabilities.Correlation || !v.rec.CreatedBy.Self || id.String() != v.rec.Correlation {
		return false, nil
	}
	in, err := s.loadIntent(v.system, id)
	if err != nil || in == nil || !in.MayExist || in.Key != "" {
		return false, err
	}
	link, err := s.desiredRegister(crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: id, Field: crdt.LinkField(s.cfg.Site, v.system)})
	return link.IsZero(), err
}

// admitRecord links or shares an unlinked record that no open create explains.
func (s *step) admitRecord(v *recordCtx) error {
	id, known, err := s.identifyRecord(v)
	if err != nil {
		return err
	}
	in, problem := v.sys.Binding.InScope(v.rec.Fields)
	unrequested, err := s.awaitsRequest(v, id, known)
	if err != nil {
		return err
	}
	if unrequested {
		in, problem = false, nil
	}
	restricted := in && v.isRestricted()
	in = in && !restricted
	debounce := func(fields []crdt.Field) (bool, error) {
		due := s.debounceDeadline(v, fields)
		if !in || due <= s.now || v.rec.CreatedBy.Self {
			return false, nil
		}
		return true, errors.Join(s.indexUnlinked(v, false), s.enqueueAt(v.system, keyItem(v.rec.Key), due))
	}
	if known && in && problem == nil {
		if waits, err := debounce(v.pact.Key); waits { // a half-typed key may match the wrong record
			return err
		}
		return s.linkByNaturalKey(v, id)
	}
	life, err := s.desiredRegister(crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil {
		return err
	}
	link, err := s.desiredRegister(life.Op.Key.Sibling(crdt.LinkField(s.cfg.Site, v.system)))
	if err != nil {
		return err
	}
	if !known && !life.IsZero() && (in || !isNullLink(&link)) {
		if other, err := s.hasLiveLink(v.system, id); err != nil {
			return err
		} else if other { // the link register keeps only the operator's last command
			s.addJournalLine(v.pact.Name, id, journal.Line{Kind: journal.Unlinked, System: v.system, Note: "told apart from " + string(v.rec.Key)})
			return s.markUnlinked(v.system, id, v.rec.Key)
		}
		return s.linkExistingRecord(v, id)
	}
	if waits, err := debounce(v.sys.Binding.Fields()); waits {
		return err
	}
	if err := s.indexUnlinked(v, !in || problem != nil); err != nil {
		return err
	}
	holdID := s.recordID(v.system, v.rec.Key) // holds use the ID derived from the local key
	if problem != nil {
		return s.openHold(Hold{
			System: v.system, Record: holdID, Key: v.rec.Key, Code: problem.Code, Message: problem.Message, Outgoing: true,
			Number: v.rec.Number, Quiet: problem.Keep,
		})
	}
	if restricted && !s.sendsNoFields(v) {
		return s.holdRestrictedUnlinked(v)
	}
	if !in || s.sendsNoFields(v) {
		return nil
	}
	if held, err := s.gateNewRecord(v, holdID); err != nil || held {
		return err
	}
	return s.shareNewRecord(v, id)
}

// gateNewRecord reports whether a record must not be shared yet. It then opens a hold, unless the
// record only awaits a backfill.
func (s *step) gateNewRecord(v *recordCtx, holdID crdt.RecordID) (bool, error) {
	if waits, err := s.awaitsBackfill(v); err != nil || waits {
		return true, err
	}
	if held, err := s.holdPossibleDuplicate(v, holdID); err != nil || held {
		return true, err
	}
	if held, err := s.holdIfLinksUnreadable(v, holdID); err != nil || held {
		return true, err
	}
	if stopped, err := s.applyBrake(BrakeCreateOut, Hold{
		System: v.system, Record: holdID, Key: v.rec.Key, Number: v.rec.Number, Outgoing: true,
		Message: "more records were to enter the pact within an hour than the brake allows",
	}); err != nil || stopped {
		return true, err
	}
	return false, nil
}

// passKindLink is the kind of the pass for a record that an operator confirmed as new.
const passKindLink BrakeKind = "link"

// holdIfLinksUnreadable holds a new record while the pact has links that a lost store sealed with
// an unavailable key, because the record may be shared already. It reports whether the record is
// held.
func (s *step) holdIfLinksUnreadable(v *recordCtx, holdID crdt.RecordID) (bool, error) {
	st, err := loadSystemState(s.tx, v.system)
	if err != nil || !st.LinksUnreadable {
		return false, err
	}
	h := Hold{
		System: v.system, Record: holdID, Key: v.rec.Key, Number: v.rec.Number, Code: codeLinkUnreadable, Outgoing: true,
		Message: "the record may be one that the pact has: the links of a lost store cannot be read without its recovery key",
	}
	if passed, err := s.useBrakePass(passKindLink, &h); err != nil || passed {
		return false, err
	}
	return true, s.openHold(h)
}

// identifyRecord returns the ID that an unlinked local record has or will get in the pact. known
// reports that the pact has a record with the same natural key.
func (s *step) identifyRecord(v *recordCtx) (id crdt.RecordID, known bool, err error) {
	own := s.recordID(v.system, v.rec.Key)
	if named, err := crdt.ParseRecordID(v.rec.Correlation); err == nil && !named.IsZero() && v.rec.CreatedBy.Self {
		if sh, err := s.loadShadow(v.system, named); err != nil {
			return own, false, err
		} else if sh == nil { // otherwise a user copied the record with its correlation key
			return named, false, nil
		}
	}
	return s.matchByKey(v, own)
}

// sendsNoFields reports whether the binding sends nothing except record numbers and URLs.
func (s *step) sendsNoFields(v *recordCtx) bool {
	for _, f := range v.sys.Binding.Fields() {
		if v.sys.Binding.Sends(f) && !v.sys.Binding.UsesNumberOrURL(f) {
			return false
		}
	}
	return true
}

// findOwnCreate returns the open create that may have made an unlinked record. waits is true while
// the result of that create is outstanding.
func (s *step) findOwnCreate(v *recordCtx) (own *intent, waits bool, err error) {
	open, err := s.listIntents(v.system)
	if err != nil {
		return nil, false, err
	}
	var candidates []*intent
	for _, in := range open {
		if in.Kind != connectors.WriteCreate || in.Key != "" {
			continue
		}
		if v.sys.Capabilities.Correlation {
			if v.rec.Correlation != in.Record.String() {
				continue
			}
		} else if !v.rec.CreatedBy.Self || in.MayExist && !matchesCreate(v, in) {
			continue // any other create is the only open one: see hasOpenKeylessCreate
		}
		if in.awaitsDriver() {
			return nil, true, nil
		}
		candidates = append(candidates, in)
	}
	own = v.closestCreate(candidates)
	if len(candidates) > 1 && v.mismatches(own) > 0 {
		return nil, false, nil // holdPossibleDuplicate handles it
	}
	return own, false, nil
}

// matchesCreate reports whether a record's initial values equal those that a create wrote. It is
// for systems without correlation keys.
func matchesCreate(v *recordCtx, in *intent) bool {
	for _, f := range sortedFields(in.Fields) {
		if f.IsPart() {
			continue // systems respell set elements
		}
		w := in.Fields[f]
		observed, complete := tupleOf(v.rec.Fields, slices.Collect(maps.Keys(w.Writes)))
		if !complete {
			return false
		}
		for name, first := range initialValues(v.rec.History, slices.Collect(maps.Keys(w.Writes)), observed) {
			if !trimTextValue(first).Equal(trimTextValue(w.Writes[name])) {
				return false
			}
		}
	}
	return true
}

// linkExistingRecord links a local record to a record that the pact already has. Every field then
// goes through initial sync.
func (s *step) linkExistingRecord(v *recordCtx, id crdt.RecordID) (err error) {
	link, err := s.desiredRegister(crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: id, Field: crdt.LinkField(s.cfg.Site, v.system)})
	if err != nil {
		return err
	}
	generation := s.self.Generation
	if v.rec.CreatedBy.Self && link.IsZero() {
		generation = 0 // the store was lost before it published the link: see mayBeUnpublishedEdit
	}
	if v.shadow, err = s.linkRecord(v.system, id, v.rec.Key, generation); err != nil {
		return err
	}
	if err := s.emitLink(v.system, id, v.rec.Key); err != nil {
		return err
	}
	return s.syncRecord(v)
}

// shareNewRecord adds a local record to the pact. It emits the fields, the link, and last the
// lifecycle register, so that no other site creates an incomplete copy.
func (s *step) shareNewRecord(v *recordCtx, id crdt.RecordID) (err error) {
	if v.shadow, err = s.linkRecord(v.system, id, v.rec.Key, s.self.Generation); err != nil {
		return err
	}
	if err := s.expandSets(v, id); err != nil {
		return err
	}
	b := v.sys.Binding
	for _, f := range b.Fields() {
		observed, ok := tupleOf(v.rec.Fields, b.Locals(f))
		if !ok {
			continue
		}
		if !b.Sends(f) {
			s.setShadowField(v, f, observed, shadow.Version{})
			continue
		}
		if isCounter(v.pact, f) {
			if err := s.captureCounter(v, f); err != nil {
				return err
			}
			continue
		}
		val, problem := v.outgoingValue(f, observed)
		existing, err := s.desiredRegister(v.key(f))
		if err != nil {
			return err
		}
		when := estimateEditTime(&v.sys.Capabilities, v.rec, b.Locals(f), observed, 0)
		published, _ := readableValue(v.pact, &existing)
		unpublished := s.isOwnAuthor(existing.Op.Author) && !published.Equal(val) && s.mayBeUnpublishedEdit(v, f, val, when)
		switch {
		case !existing.IsZero() && !unpublished:
			continue // partly shared before the store was restored; captureFields compares it
		case problem != nil:
			if err := s.emitClipped(v, f, observed, when); err != nil {
				return err
			}
			err = s.holdLocalEdit(v, f, problem.Code, problem.Message, problem.Keep)
		case val.IsNull() && !v.hasUnmappedPerson(f, observed): // else a partner's default assignee would replace that person
			s.setShadowField(v, f, observed, shadow.Version{})
		default:
			err = s.emitInitialField(v, f, observed, editBase{}, when)
		}
		if err != nil {
			return err
		}
	}
	first, err := s.currentCheckpoint(v)
	if err != nil {
		return err
	}
	if err := s.emitLinkValue(v.system, id, first.linkValue(v.rec.Key)); err != nil {
		return err
	}
	if err := s.markBackfill(v); err != nil {
		return err
	}
	created := editTime{at: v.rec.Created, class: crdt.EvidenceHistory}
	if _, _, err := s.emitOp(opSpec{
		key: v.key(crdt.FieldLifecycle), value: crdt.Lifecycle{}.Value(), system: v.system, when: created, ahead: v.clockAhead,
	}); err != nil {
		return err
	}
	s.addEffect(Notice{Kind: NoticeShared, System: v.system, Pact: v.pact.Name, Record: id})
	v.journalField(s, "", journal.Shared, crdt.OpID{}, "")
	if err := s.enqueueInOtherSystems(v.system, v.pact.Name, id); err != nil {
		return err
	}
	return s.syncRecord(v)
}

// emitInitialField emits one field of a new record.
func (s *step) emitInitialField(v *recordCtx, f crdt.Field, observed tuple, base editBase, when editTime) error {
	val, _ := v.outgoingValue(f, observed)
	if field, ok := v.pact.FieldForRegister(f); ok && !field.MayWrite(s.cfg.Site) {
		s.setShadowField(v, f, observed, shadow.Version{}) // this site may not write the field; that needs no hold
		return nil
	} else if !ok {
		return s.holdLocalEdit(v, f, pact.ReasonField, "the pact has no such field", false)
	}
	version, ok, err := s.emitEdit(v, f, val, base, when)
	if err != nil || !ok {
		return err
	}
	s.setShadowField(v, f, observed, version)
	return nil
}
