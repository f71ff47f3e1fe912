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

// enter looks at a local record that is linked to nothing: it may be one that we
// created or knew, or else it is born when the binding lets it in.
func (s *step) enter(v *recordCtx) error {
	if err := s.unheld(v.system, s.recordID(v.system, v.rec.Key), codeRecordOversize); err != nil {
		return err
	}
	if err := s.closeRestrictedUnlinked(v); err != nil {
		return err
	}
	if duplicate, err := s.enterDuplicate(v); err != nil || duplicate {
		return err
	}
	if v.rec.Deleted {
		if ours, err := s.sought(v); err != nil || !ours {
			return errors.Join(err, s.indexUnlinked(v, true))
		}
	}
	if apart, err := s.isMarkedUnlinked(v.system, v.rec.Key); err != nil || apart {
		return err
	}
	own, waits, err := s.ownCreate(v)
	if err != nil {
		return err
	}
	if !waits {
		var done bool
		if own, done, err = s.matchLateCreate(v, own); err != nil || done {
			return err
		}
	}
	// After a newer copy of this store was lost, the feed tells whether the record was
	// born before: a number that is counted twice is nobody's conflict.
	if own == nil && (v.rec.CreatedBy.Self || s.self.Generation > 1) {
		abreast, err := s.abreast(v.pact.Name)
		if err != nil {
			return err
		}
		waits = waits || !abreast
	}
	if waits {
		return s.enqueueAt(v.system, keyItem(v.rec.Key), s.now+s.cfg.backoffMin().Milliseconds())
	}
	if own != nil {
		if err := s.created(v.system, own, v.rec.Key); err != nil {
			return err
		}
		own.State = stateDone
		if err := s.keep(v.system, own); err != nil {
			return err
		}
		return s.ingestRecord(v.system, v.rec, v.clockAhead)
	}
	return s.admit(v)
}

// sought reports whether a deleted record is what a forgotten create made, which no look-up
// finds. Of a record that was ever tied here it may be an earlier copy instead.
func (s *step) sought(v *recordCtx) (bool, error) {
	id, _ := crdt.ParseRecordID(v.rec.Correlation) // anything else names no record
	if !v.sys.Capabilities.Correlation || !v.rec.CreatedBy.Self || id.String() != v.rec.Correlation {
		return false, nil
	}
	in, err := s.intent(v.system, id)
	if err != nil || in == nil || !in.Forgotten || in.Key != "" {
		return false, err
	}
	tie, err := s.desiredRegister(crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: id, Field: crdt.LinkField(s.cfg.Site, v.system)})
	return tie.IsZero(), err
}

// admit links an unlinked record that no open create of ours made, or lets it be born.
func (s *step) admit(v *recordCtx) error {
	id, known, err := s.which(v)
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
	withheld := in && v.isRestricted()
	in = in && !withheld
	unripe := func(fields []crdt.Field) (bool, error) {
		due := s.ripe(v, fields)
		if !in || due <= s.now || v.rec.CreatedBy.Self {
			return false, nil
		}
		return true, errors.Join(s.indexUnlinked(v, false), s.enqueueAt(v.system, keyItem(v.rec.Key), due))
	}
	if known && in && problem == nil {
		if waits, err := unripe(v.pact.Key); waits { // half a key may name another thing
			return err
		}
		return s.linkByNaturalKey(v, id)
	}
	life, err := s.desiredRegister(crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if err != nil {
		return err
	}
	tied, err := s.desiredRegister(life.Op.Key.Sibling(crdt.LinkField(s.cfg.Site, v.system)))
	if err != nil {
		return err
	}
	if !known && !life.IsZero() && (in || !untied(&tied)) {
		if other, err := s.hasLiveLink(v.system, id); err != nil {
			return err
		} else if other { // the link register keeps only the newest word of a person
			s.line(v.pact.Name, id, journal.Line{Kind: journal.Unlinked, System: v.system, Note: "told apart from " + string(v.rec.Key)})
			return s.markUnlinked(v.system, id, v.rec.Key)
		}
		return s.rejoin(v, id)
	}
	if waits, err := unripe(v.sys.Binding.Fields()); waits {
		return err
	}
	if err := s.indexUnlinked(v, !in || problem != nil); err != nil {
		return err
	}
	waiting := s.recordID(v.system, v.rec.Key) // holds are this record's, whatever it will be
	if problem != nil {
		return s.hold(Hold{
			System: v.system, Record: waiting, Key: v.rec.Key, Code: problem.Code, Message: problem.Message, Outgoing: true,
			Number: v.rec.Number, Quiet: problem.Keep,
		})
	}
	if withheld && !s.silent(v) {
		return s.holdRestrictedUnlinked(v)
	}
	if !in || s.silent(v) {
		return nil
	}
	if held, err := s.keptOut(v, waiting); err != nil || held {
		return err
	}
	return s.birth(v, id)
}

// keptOut reports whether a record may not enter now; unless it is of the past, it is held.
func (s *step) keptOut(v *recordCtx, waiting crdt.RecordID) (bool, error) {
	if waits, err := s.awaitsBackfill(v); err != nil || waits {
		return true, err
	}
	if held, err := s.holdPossibleDuplicate(v, waiting); err != nil || held {
		return true, err
	}
	if held, err := s.sealed(v, waiting); err != nil || held {
		return true, err
	}
	if stopped, err := s.braked(BrakeCreateOut, Hold{
		System: v.system, Record: waiting, Key: v.rec.Key, Number: v.rec.Number, Outgoing: true,
		Message: "more records were to enter the pact within an hour than the brake allows",
	}); err != nil || stopped {
		return true, err
	}
	return false, nil
}

// passLink lets a record by that a person knows to be new.
const passLink BrakeKind = "link"

// sealed holds a record that may be one of those that the pact has: their links were
// sealed by a store that is lost, and so is the key.
func (s *step) sealed(v *recordCtx, waiting crdt.RecordID) (bool, error) {
	st, err := loadSystemState(s.tx, v.system)
	if err != nil || !st.LinksUnreadable {
		return false, err
	}
	h := Hold{
		System: v.system, Record: waiting, Key: v.rec.Key, Number: v.rec.Number, Code: codeLinkUnreadable, Outgoing: true,
		Message: "the record may be one that the pact has: the links of a lost store cannot be read without its recovery key",
	}
	if passed, err := s.passes(passLink, &h); err != nil || passed {
		return false, err
	}
	return true, s.hold(h)
}

// which returns the record of the pact that an unlinked local one is, or is to
// become; known says that the pact has one with its natural key.
func (s *step) which(v *recordCtx) (id crdt.RecordID, known bool, err error) {
	own := s.recordID(v.system, v.rec.Key)
	if named, err := crdt.ParseRecordID(v.rec.Correlation); err == nil && !named.IsZero() && v.rec.CreatedBy.Self {
		if sh, err := s.loadShadow(v.system, named); err != nil {
			return own, false, err
		} else if sh == nil { // else somebody copied the record, key and all
			return named, false, nil
		}
	}
	return s.matchByKey(v, own)
}

// silent reports whether nothing of this system leaves it but the names of its copies.
func (s *step) silent(v *recordCtx) bool {
	for _, f := range v.sys.Binding.Fields() {
		if v.sys.Binding.Sends(f) && !v.sys.Binding.UsesNumberOrURL(f) {
			return false
		}
	}
	return true
}

// ownCreate finds the create of ours that may have made an unlinked record. waits
// is true while that create's own answer is to come.
func (s *step) ownCreate(v *recordCtx) (own *intent, waits bool, err error) {
	open, err := s.intents(v.system)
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
		} else if !v.rec.CreatedBy.Self || in.Forgotten && !sameShape(v, in) {
			continue // else the only one that is open: see creating
		}
		if in.busy() {
			return nil, true, nil
		}
		candidates = append(candidates, in)
	}
	own = v.closestCreate(candidates)
	if len(candidates) > 1 && v.mismatches(own) > 0 {
		return nil, false, nil // holdPossibleDuplicate keeps it here
	}
	return own, false, nil
}

// sameShape reports whether a record, as it was created, looks like what a
// create wrote, in a system whose creates carry no key.
func sameShape(v *recordCtx, in *intent) bool {
	for _, f := range sortedFields(in.Fields) {
		if f.IsPart() {
			continue // which systems spell in their own way
		}
		w := in.Fields[f]
		shown, whole := tupleOf(v.rec.Fields, slices.Collect(maps.Keys(w.Writes)))
		if !whole {
			return false
		}
		for name, first := range original(v.rec.History, slices.Collect(maps.Keys(w.Writes)), shown) {
			if !plainText(first).Equal(plainText(w.Writes[name])) {
				return false
			}
		}
	}
	return true
}

// rejoin links a record that the pact knows to the local one that it was, or is,
// here. Every field is compared as at a first meeting.
func (s *step) rejoin(v *recordCtx, id crdt.RecordID) (err error) {
	tie, err := s.desiredRegister(crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: id, Field: crdt.LinkField(s.cfg.Site, v.system)})
	if err != nil {
		return err
	}
	generation := s.self.Generation
	if v.rec.CreatedBy.Self && tie.IsZero() {
		generation = 0 // made by a store that was lost before it could say so: see forgotten
	}
	if v.shadow, err = s.linkRecord(v.system, id, v.rec.Key, generation); err != nil {
		return err
	}
	if err := s.sayLink(v.system, id, v.rec.Key); err != nil {
		return err
	}
	return s.syncRecord(v)
}

// birth brings a local record into the pact: its fields, its link, and last that
// it is live, so that nobody creates half of it.
func (s *step) birth(v *recordCtx, id crdt.RecordID) (err error) {
	if v.shadow, err = s.linkRecord(v.system, id, v.rec.Key, s.self.Generation); err != nil {
		return err
	}
	if err := s.expandSets(v, id); err != nil {
		return err
	}
	b := v.sys.Binding
	for _, f := range b.Fields() {
		shown, ok := tupleOf(v.rec.Fields, b.Locals(f))
		if !ok {
			continue
		}
		if !b.Sends(f) {
			s.image(v, f, shown, shadow.Version{})
			continue
		}
		if counts(v.pact, f) {
			if err := s.captureCount(v, f); err != nil {
				return err
			}
			continue
		}
		val, problem := v.outgoingValue(f, shown)
		had, err := s.desiredRegister(v.key(f))
		if err != nil {
			return err
		}
		when := editMoment(&v.sys.Capabilities, v.rec, b.Locals(f), shown, 0)
		said, _ := readable(v.pact, &had)
		unsaid := s.isOwnAuthor(had.Op.Author) && !said.Equal(val) && s.forgotten(v, f, val, when)
		switch {
		case !had.IsZero() && !unsaid:
			continue // half born once by a newer copy of this store: capture compares
		case problem != nil:
			if err := s.emitClipped(v, f, shown, when); err != nil {
				return err
			}
			err = s.holdOut(v, f, problem.Code, problem.Message, problem.Keep)
		case val.IsNull() && !v.hasUnmappedPerson(f, shown): // else a partner's default assignee would replace that person
			s.image(v, f, shown, shadow.Version{})
		default:
			err = s.bear(v, f, shown, editOn{}, when)
		}
		if err != nil {
			return err
		}
	}
	first, err := s.currentCheckpoint(v)
	if err != nil {
		return err
	}
	if err := s.sayTie(v.system, id, first.linkValue(v.rec.Key)); err != nil {
		return err
	}
	if err := s.markBackfill(v); err != nil {
		return err
	}
	born := moment{at: v.rec.Created, class: crdt.EvidenceHistory}
	if _, _, err := s.say(draft{
		key: v.key(crdt.FieldLifecycle), value: crdt.Lifecycle{}.Value(), system: v.system, when: born, ahead: v.clockAhead,
	}); err != nil {
		return err
	}
	s.addEffect(Notice{Kind: NoticeShared, System: v.system, Pact: v.pact.Name, Record: id})
	v.line(s, "", journal.Shared, crdt.OpID{}, "")
	if err := s.spread(v.system, v.pact.Name, id); err != nil {
		return err
	}
	return s.syncRecord(v)
}

// bear says one field of a new record.
func (s *step) bear(v *recordCtx, f crdt.Field, shown tuple, on editOn, when moment) error {
	val, _ := v.outgoingValue(f, shown)
	if field, ok := v.pact.FieldForRegister(f); ok && !field.MayWrite(s.cfg.Site) {
		s.image(v, f, shown, shadow.Version{}) // not ours to say: no edit, no hold
		return nil
	} else if !ok {
		return s.holdOut(v, f, pact.ReasonField, "the pact has no such field", false)
	}
	version, ok, err := s.sayEdit(v, f, val, on, when)
	if err != nil || !ok {
		return err
	}
	s.image(v, f, shown, version)
	return nil
}
