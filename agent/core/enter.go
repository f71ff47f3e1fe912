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
func (t *step) syncUnlinkedRecord(rc *recordCtx) error {
	if err := t.closeHoldWithCode(rc.system, t.recordID(rc.system, rc.rec.Key), codeRecordOversize); err != nil {
		return err
	}
	if err := t.closeRestrictedUnlinked(rc); err != nil {
		return err
	}
	if duplicate, err := t.handleKnownDuplicate(rc); err != nil || duplicate {
		return err
	}
	if rc.rec.Deleted {
		if forgotten, err := t.isDeletedForgottenCreate(rc); err != nil || !forgotten {
			return errors.Join(err, t.indexUnlinked(rc, true))
		}
	}
	if unlinked, err := t.isMarkedUnlinked(rc.system, rc.rec.Key); err != nil || unlinked {
		return err
	}
	own, waits, err := t.findOwnCreate(rc)
	if err != nil {
		return err
	}
	if !waits {
		var done bool
		if own, done, err = t.matchLateCreate(rc, own); err != nil || done {
			return err
		}
	}
	// The store may be stale. Wait for the feed, which shows whether the record was shared before:
	// a counter that is shared twice would double without causing a conflict.
	if own == nil && (rc.rec.CreatedBy.Self || t.self.Generation > 1) {
		caughtUp, err := t.feedCaughtUp(rc.pact.Name)
		if err != nil {
			return err
		}
		waits = waits || !caughtUp
	}
	if waits {
		return t.enqueueAt(rc.system, keyItem(rc.rec.Key), t.now+t.cfg.MinRetryDelay().Milliseconds())
	}
	if own != nil {
		if err := t.linkCreatedRecord(rc.system, own, rc.rec.Key); err != nil {
			return err
		}
		own.State = stateDone
		if err := t.saveIntent(rc.system, own); err != nil {
			return err
		}
		return t.ingestRecord(rc.system, rc.rec, rc.clockAhead)
	}
	return t.admitRecord(rc)
}

// isDeletedForgottenCreate reports whether a deleted record came from a create that the store has
// lost. Lookups do not find deleted records. If the record was ever linked here, the deleted one
// may be an earlier copy, and the result is false.
func (t *step) isDeletedForgottenCreate(rc *recordCtx) (bool, error) {
	id, _ := crdt.ParseRecordID(rc.rec.Correlation) // an invalid ID fails the comparison below
	if !rc.sys.Capabilities.Correlation || !rc.rec.CreatedBy.Self || id.String() != rc.rec.Correlation {
		return false, nil
	}
	in, err := t.loadIntent(rc.system, id)
	if err != nil || in == nil || !in.MayExist || in.Key != "" {
		return false, err
	}
	link, err := t.desiredRegister(crdt.Key{Pact: rc.pact.Name, Type: rc.pact.Record, Record: id, Field: crdt.LinkField(t.cfg.Site, rc.system)})
	return link.IsZero(), err
}

// admitRecord links or shares an unlinked record that no open create explains.
func (t *step) admitRecord(rc *recordCtx) error {
	id, known, err := t.identifyRecord(rc)
	if err != nil {
		return err
	}
	in, problem := rc.sys.Binding.InScope(rc.rec.Fields)
	unrequested, err := t.awaitsRequest(rc, id, known)
	if err != nil {
		return err
	}
	if unrequested {
		in, problem = false, nil
	}
	restricted := in && rc.isRestricted()
	in = in && !restricted
	debounce := func(mapped []crdt.Field) (bool, error) {
		due := t.debounceDeadline(rc, mapped)
		if !in || due <= t.now || rc.rec.CreatedBy.Self {
			return false, nil
		}
		return true, errors.Join(t.indexUnlinked(rc, false), t.enqueueAt(rc.system, keyItem(rc.rec.Key), due))
	}
	if known && in && problem == nil {
		if waits, err := debounce(rc.pact.Key); waits { // a half-typed key may match the wrong record
			return err
		}
		return t.linkByNaturalKey(rc, id)
	}
	life, err := t.desiredRegister(crdt.Key{Pact: rc.pact.Name, Type: rc.pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil {
		return err
	}
	link, err := t.desiredRegister(life.Op.Key.Sibling(crdt.LinkField(t.cfg.Site, rc.system)))
	if err != nil {
		return err
	}
	if !known && !life.IsZero() && (in || !isNullLink(&link)) {
		if other, err := t.hasLiveLink(rc.system, id); err != nil {
			return err
		} else if other { // the link register keeps only the operator's last command
			t.addJournalLine(rc.pact.Name, id, journal.Line{Kind: journal.Unlinked, System: rc.system, Note: "told apart from " + string(rc.rec.Key)})
			return t.markUnlinked(rc.system, id, rc.rec.Key)
		}
		return t.linkExistingRecord(rc, id)
	}
	if waits, err := debounce(rc.sys.Binding.Fields()); waits {
		return err
	}
	if err := t.indexUnlinked(rc, !in || problem != nil); err != nil {
		return err
	}
	holdID := t.recordID(rc.system, rc.rec.Key) // holds use the ID derived from the local key
	if problem != nil {
		return t.openHold(Hold{
			System: rc.system, Record: holdID, Key: rc.rec.Key, Code: problem.Code, Message: problem.Message, Outgoing: true,
			Number: rc.rec.Number, Quiet: problem.Keep,
		})
	}
	if restricted && !t.sendsNoFields(rc) {
		return t.holdRestrictedUnlinked(rc)
	}
	if !in || t.sendsNoFields(rc) {
		return nil
	}
	if held, err := t.gateNewRecord(rc, holdID); err != nil || held {
		return err
	}
	return t.shareNewRecord(rc, id)
}

// gateNewRecord reports whether a record must not be shared yet. It then opens a hold, unless the
// record only awaits a backfill.
func (t *step) gateNewRecord(rc *recordCtx, holdID crdt.RecordID) (bool, error) {
	if waits, err := t.awaitsBackfill(rc); err != nil || waits {
		return true, err
	}
	if held, err := t.holdPossibleDuplicate(rc, holdID); err != nil || held {
		return true, err
	}
	if held, err := t.holdIfLinksUnreadable(rc, holdID); err != nil || held {
		return true, err
	}
	if stopped, err := t.applyBrake(BrakeCreateOut, Hold{
		System: rc.system, Record: holdID, Key: rc.rec.Key, Number: rc.rec.Number, Outgoing: true,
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
func (t *step) holdIfLinksUnreadable(rc *recordCtx, holdID crdt.RecordID) (bool, error) {
	st, err := loadSystemState(t.tx, rc.system)
	if err != nil || !st.LinksUnreadable {
		return false, err
	}
	h := Hold{
		System: rc.system, Record: holdID, Key: rc.rec.Key, Number: rc.rec.Number, Code: codeLinkUnreadable, Outgoing: true,
		Message: "the record may be one that the pact has: the links of a lost store cannot be read without its recovery key",
	}
	if passed, err := t.useBrakePass(passKindLink, &h); err != nil || passed {
		return false, err
	}
	return true, t.openHold(h)
}

// identifyRecord returns the ID that an unlinked local record has or will get in the pact. known
// reports that the pact has a record with the same natural key.
func (t *step) identifyRecord(rc *recordCtx) (id crdt.RecordID, known bool, err error) {
	own := t.recordID(rc.system, rc.rec.Key)
	if named, err := crdt.ParseRecordID(rc.rec.Correlation); err == nil && !named.IsZero() && rc.rec.CreatedBy.Self {
		if sh, err := t.loadShadow(rc.system, named); err != nil {
			return own, false, err
		} else if sh == nil { // otherwise a user copied the record with its correlation key
			return named, false, nil
		}
	}
	return t.matchByKey(rc, own)
}

// sendsNoFields reports whether the binding sends nothing except record numbers and URLs.
func (t *step) sendsNoFields(rc *recordCtx) bool {
	for _, f := range rc.sys.Binding.Fields() {
		if rc.sys.Binding.Sends(f) && !rc.sys.Binding.UsesNumberOrURL(f) {
			return false
		}
	}
	return true
}

// findOwnCreate returns the open create that may have made an unlinked record. waits is true while
// the result of that create is outstanding.
func (t *step) findOwnCreate(rc *recordCtx) (own *intent, waits bool, err error) {
	open, err := t.listIntents(rc.system)
	if err != nil {
		return nil, false, err
	}
	var candidates []*intent
	for _, in := range open {
		if in.Kind != connectors.WriteCreate || in.Key != "" {
			continue
		}
		if rc.sys.Capabilities.Correlation {
			if rc.rec.Correlation != in.Record.String() {
				continue
			}
		} else if !rc.rec.CreatedBy.Self || in.MayExist && !matchesCreate(rc, in) {
			continue // any other create is the only open one: see hasOpenKeylessCreate
		}
		if in.awaitsDriver() {
			return nil, true, nil
		}
		candidates = append(candidates, in)
	}
	own = rc.closestCreate(candidates)
	if len(candidates) > 1 && rc.mismatches(own) > 0 {
		return nil, false, nil // holdPossibleDuplicate handles it
	}
	return own, false, nil
}

// matchesCreate reports whether a record's initial values equal those that a create wrote. It is
// for systems without correlation keys.
func matchesCreate(rc *recordCtx, in *intent) bool {
	for _, f := range sortedFields(in.Fields) {
		if f.IsPart() {
			continue // systems respell set elements
		}
		w := in.Fields[f]
		observed, complete := tupleOf(rc.rec.Fields, slices.Collect(maps.Keys(w.Writes)))
		if !complete {
			return false
		}
		for name, first := range initialValues(rc.rec.History, slices.Collect(maps.Keys(w.Writes)), observed) {
			if !trimTextValue(first).Equal(trimTextValue(w.Writes[name])) {
				return false
			}
		}
	}
	return true
}

// linkExistingRecord links a local record to a record that the pact already has. Every field then
// goes through initial sync.
func (t *step) linkExistingRecord(rc *recordCtx, id crdt.RecordID) (err error) {
	link, err := t.desiredRegister(crdt.Key{Pact: rc.pact.Name, Type: rc.pact.Record, Record: id, Field: crdt.LinkField(t.cfg.Site, rc.system)})
	if err != nil {
		return err
	}
	generation := t.self.Generation
	if rc.rec.CreatedBy.Self && link.IsZero() {
		generation = 0 // the store was lost before it published the link: see mayBeUnpublishedEdit
	}
	if rc.shadow, err = t.linkRecord(rc.system, id, rc.rec.Key, generation); err != nil {
		return err
	}
	if err := t.emitLink(rc.system, id, rc.rec.Key); err != nil {
		return err
	}
	return t.syncRecord(rc)
}

// shareNewRecord adds a local record to the pact. It emits the fields, the link, and last the
// lifecycle register, so that no other site creates an incomplete copy.
func (t *step) shareNewRecord(rc *recordCtx, id crdt.RecordID) (err error) {
	if rc.shadow, err = t.linkRecord(rc.system, id, rc.rec.Key, t.self.Generation); err != nil {
		return err
	}
	if err := t.expandSets(rc, id); err != nil {
		return err
	}
	b := rc.sys.Binding
	for _, f := range b.Fields() {
		observed, ok := tupleOf(rc.rec.Fields, b.Locals(f))
		if !ok {
			continue
		}
		if !b.Sends(f) {
			t.setShadowField(rc, f, observed, shadow.Version{})
			continue
		}
		if isCounter(rc.pact, f) {
			if err := t.captureCounter(rc, f); err != nil {
				return err
			}
			continue
		}
		val, problem := rc.outgoingValue(f, observed)
		existing, err := t.desiredRegister(rc.key(f))
		if err != nil {
			return err
		}
		when := estimateEditTime(&rc.sys.Capabilities, rc.rec, b.Locals(f), observed, 0)
		published, _ := readableValue(rc.pact, &existing)
		unpublished := t.isOwnAuthor(existing.Op.Author) && !published.Equal(val) && t.mayBeUnpublishedEdit(rc, f, val, when)
		switch {
		case !existing.IsZero() && !unpublished:
			continue // partly shared before the store was restored; captureFields compares it
		case problem != nil:
			if err := t.emitClipped(rc, f, observed, when); err != nil {
				return err
			}
			err = t.holdLocalEdit(rc, f, problem.Code, problem.Message, problem.Keep)
		case val.IsNull() && !rc.hasUnmappedPerson(f, observed): // else a partner's default assignee would replace that person
			t.setShadowField(rc, f, observed, shadow.Version{})
		default:
			err = t.emitInitialField(rc, f, observed, editBase{}, when)
		}
		if err != nil {
			return err
		}
	}
	first, err := t.currentCheckpoint(rc)
	if err != nil {
		return err
	}
	if err := t.emitLinkValue(rc.system, id, first.linkValue(rc.rec.Key)); err != nil {
		return err
	}
	if err := t.markBackfill(rc); err != nil {
		return err
	}
	created := editTime{at: rc.rec.Created, class: crdt.EvidenceHistory}
	if _, _, err := t.emitOp(opSpec{
		key: rc.key(crdt.FieldLifecycle), value: crdt.Lifecycle{}.Value(), system: rc.system, when: created, ahead: rc.clockAhead,
	}); err != nil {
		return err
	}
	t.addEffect(Notice{Kind: NoticeShared, System: rc.system, Pact: rc.pact.Name, Record: id})
	rc.journalField(t, "", journal.Shared, crdt.OpID{}, "")
	if err := t.enqueueInOtherSystems(rc.system, rc.pact.Name, id); err != nil {
		return err
	}
	return t.syncRecord(rc)
}

// emitInitialField emits one field of a new record.
func (t *step) emitInitialField(rc *recordCtx, f crdt.Field, observed tuple, base editBase, when editTime) error {
	val, _ := rc.outgoingValue(f, observed)
	if field, ok := rc.pact.FieldForRegister(f); ok && !field.MayWrite(t.cfg.Site) {
		t.setShadowField(rc, f, observed, shadow.Version{}) // this site may not write the field; that needs no hold
		return nil
	} else if !ok {
		return t.holdLocalEdit(rc, f, pact.ReasonField, "the pact has no such field", false)
	}
	version, ok, err := t.emitEdit(rc, f, val, base, when)
	if err != nil || !ok {
		return err
	}
	t.setShadowField(rc, f, observed, version)
	return nil
}
