package core

import (
	"crypto/sha256"
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// handleWritten processes the result of a write.
func (s *step) handleWritten(e Written) error {
	system, in, err := s.loadIntentByID(e.Intent)
	if err != nil || in == nil || in.State != stateInFlight || system != e.System {
		return err
	}
	if err := s.addInFlight(system, -s.cfg.cost(system, callWrite)); err != nil {
		return err
	}
	if in.deletesDuplicate() {
		return s.handleDuplicateDeleted(e, in)
	}
	if s.pactOf(system) == nil { // the binding was removed while the write was in flight
		return s.markInDoubt(system, in)
	}
	s.journalCalls(&e, in)
	if e.Fault != nil {
		return s.handleWriteFailure(e, in)
	}
	in.State, in.SinceMillis, in.Receipt = stateDone, s.now, e.Receipt
	if in.Kind == connectors.WriteCreate {
		if err := s.linkCreatedRecord(system, in, e.Receipt.Key); err != nil {
			return err
		}
	}
	if err := s.saveIntent(system, in); err != nil {
		return err
	}
	return s.readBackWrite(e, in)
}

// readBackWrite confirms a write with the record that was read after it, or enqueues that read.
func (s *step) readBackWrite(e Written, in *intent) error {
	if err := s.invalidateRead(e.System, in.Key); err != nil {
		return err
	}
	if e.Record == nil || in.Key == "" || e.Record.Key != in.Key || s.pactOf(e.System) == nil {
		return s.enqueueNow(e.System, s.itemOfIntent(in))
	}
	return s.ingestRecord(e.System, e.Record, e.ClockAhead)
}

// confirmWrite determines the outcome of a write from the record's current state. It returns the
// intent if that stays open.
func (s *step) confirmWrite(v *recordCtx, in *intent) (*intent, error) {
	if in.isEntryWrite() {
		return s.confirmEntryWrite(v, in)
	}
	if in.appliesDelete() {
		return s.confirmDeleteWrite(v, in)
	}
	if in.MayExist {
		return nil, s.deleteIntent(v.system, in)
	}
	if in.Kind == connectors.WriteCreate {
		if err := s.swapLateCreate(v, in); err != nil {
			return nil, err
		}
	}
	for _, f := range sortedFields(in.Fields) {
		if err := s.confirmFieldWrite(v, in, f); err != nil {
			return nil, err
		}
	}
	if in.Kind == connectors.WriteCreate {
		if err := s.confirmUnsetFields(v, in); err != nil {
			return nil, err
		}
		s.addEffect(Notice{Kind: NoticeCreated, System: v.system, Pact: v.pact.Name, Record: v.shadow.ID})
		v.journalField(s, "", journal.Created, crdt.OpID{}, "")
	} else {
		s.addEffect(Notice{Kind: NoticeUpdated, System: v.system, Pact: v.pact.Name, Record: v.shadow.ID})
	}
	return nil, s.deleteIntent(v.system, in)
}

// confirmFieldWrite determines whether one field of a write was stored, not stored, edited since,
// or overwrote a user's edit. It leaves the shadow different from the record where capture must
// emit an edit.
func (s *step) confirmFieldWrite(v *recordCtx, in *intent, f crdt.Field) error {
	if isCounter(v.pact, f) {
		return s.confirmCounterWrite(v, in, f)
	}
	w := in.Fields[f]
	locals := v.sys.Binding.Locals(f)
	observed, ok := tupleOf(v.rec.Fields, locals)
	if !ok {
		return nil
	}
	want := overlay(observed, w.Writes)
	if w.Before != nil {
		want = overlay(w.Before, w.Writes)
	}
	c := &v.sys.Capabilities
	t := traceWrite(c, v.rec.History, in.Mark, locals, w.Before)
	done := in.State == stateDone || in.Kind == connectors.WriteCreate
	if done && v.transitionReverted(f, observed, t) {
		return s.holdStuckTransition(v, f, w, observed)
	}
	if done && !t.editedBefore && !t.editedAfter && v.personWasDropped(f, w, observed, want) {
		return s.holdDroppedPerson(v, in, f, observed)
	}
	if t.complete {
		if in.Kind == connectors.WriteCreate && (t.editedBefore || t.editedAfter) {
			return s.recordReadBack(v, f, w, s.storedBeforeEdit(v, f, want), s.systemNow(v.clockAhead)) // capture finds the edit
		}
		if in.Kind == connectors.WriteCreate && !t.wrote && s.valueIgnored(v, f, observed, want) {
			s.setShadowField(v, f, observed, shadow.Version{}) // reconcile writes it
			return nil
		}
		return s.confirmByHistory(v, f, w, t, observed, want, done)
	}
	confirmed := done && in.Receipt.Revision != "" && in.Receipt.Revision == v.rec.Revision
	switch {
	case !done && equalTuple(observed, w.Before) && !equalTuple(observed, want):
		return nil // not written; reconcile writes it again
	case confirmed && in.Kind == connectors.WriteCreate && s.valueIgnored(v, f, observed, want):
		s.setShadowField(v, f, observed, shadow.Version{}) // reconcile writes it
		return nil
	case confirmed || equalNormalized(observed, want, c.Normalizes):
		return s.recordReadBack(v, f, w, observed, s.systemNow(v.clockAhead))
	case v.sameRichText(f, observed, want), s.truncatedBySystem(v, f, want, observed):
		return s.recordReadBack(v, f, w, observed, s.systemNow(v.clockAhead))
	case !done:
		return s.captureAmbiguousEdit(v, f, w, observed)
	}
	return s.confirmUnexplained(v, f, w, observed, want)
}

// sameRichText reports whether f is rich text and both local values convert to the
// same pact value. A system that parses rich text returns it in its own encoding.
func (v *recordCtx) sameRichText(f crdt.Field, a, b tuple) bool {
	if field, ok := v.pact.Field(f); !ok || field.Type != pact.TypeRichText {
		return false
	}
	first, problem := v.sys.Binding.Get(f, a)
	if problem != nil {
		return false
	}
	second, problem := v.sys.Binding.Get(f, b)
	return problem == nil && first.Equal(second)
}

// valueIgnored reports whether the system stored a different value from the written one, not just a
// normalized form. For example, some systems give every new record the initial status and accept
// another one only in an update.
func (s *step) valueIgnored(v *recordCtx, f crdt.Field, observed, want tuple) bool {
	field, ok := v.pact.FieldForRegister(f)
	if !ok || field.Type == pact.TypeText || field.Type == pact.TypeRichText {
		return false
	}
	wanted, problem := v.sys.Binding.Get(f, want)
	if problem != nil {
		return false
	}
	val, problem := v.sys.Binding.Get(f, observed)
	return problem != nil && !problem.Keep || problem == nil && !val.Equal(wanted)
}

func (s *step) confirmByHistory(v *recordCtx, f crdt.Field, w intentField, t writeTrace, observed, want tuple, done bool) error {
	same := equalNormalized(observed, want, v.sys.Capabilities.Normalizes)
	if !done && equalTuple(observed, w.Before) { // an unchanged value is not a normalized form of the new one
		same = equalTuple(observed, want)
	}
	switch {
	case t.wrote:
		if t.overwritten != nil {
			if err := s.captureOverwritten(v, f, t); err != nil {
				return err
			}
		}
		if t.editedAfter && !same {
			return s.recordReadBack(v, f, w, s.storedBeforeEdit(v, f, want), millis(t.at)) // capture finds the edit
		}
		return s.recordReadBack(v, f, w, observed, millis(t.at))
	case t.editedBefore && done && !same: // the write changed nothing when it arrived
		return s.captureAmbiguousEdit(v, f, w, observed)
	case done || same:
		return s.recordReadBack(v, f, w, observed, s.systemNow(v.clockAhead))
	}
	return nil // not written; any difference is an edit of the old version
}

// recordReadBack stores observed in the shadow as the local form of the written version.
func (s *step) recordReadBack(v *recordCtx, f crdt.Field, w intentField, observed tuple, atMillis int64) error {
	if v.atIntermediateStatus(f, w.Writes) {
		s.recordIntermediateStatus(v, f, observed, atMillis)
		return nil
	}
	stored := v.storedValue(f, w, observed) // capture finds the side effects
	if s.replacedOnWrite(v, f, w, stored) {
		return s.holdReplaced(v, f, w, observed)
	}
	version, err := s.fillVersionOrigin(v.key(f), w.Version)
	if err != nil {
		return err
	}
	v.countWrite(f, w)
	s.setShadowField(v, f, stored, version)
	v.journalField(s, f, journal.Confirmed, version.ID, "")
	sh := v.shadow.Fields[f]
	sh.WroteMillis = atMillis
	v.shadow.Fields[f] = sh
	return s.closeIncomingHold(v, f)
}

// captureOverwritten emits a user's edit that the agent's write overwrote, based on the version
// that the user saw.
func (s *step) captureOverwritten(v *recordCtx, f crdt.Field, t writeTrace) error {
	b := v.sys.Binding
	val, problem := v.outgoingValue(f, t.overwritten)
	old := v.shadow.Fields[f]
	if problem != nil && problem.Code == codeRefUnresolved && b.Sends(f) {
		return s.openHold(Hold{
			System: v.system, Record: v.shadow.ID, Field: f, Key: v.shadow.Key, Code: codeRefOverwritten,
			Message: "somebody set a link here to a record that is not shared (yet), and a write from elsewhere replaced it: set it again if it is to stand",
		})
	}
	if problem != nil || !b.Sends(f) {
		return nil // it cannot be sent; the system's history keeps it
	}
	if before, problem := b.Get(f, old.Observed); old.Observed != nil && problem == nil && before.Equal(val) {
		return nil
	}
	val, err := s.restoreTruncatedEnd(v, f, t.overwritten, val)
	if err != nil {
		return err
	}
	_, _, err = s.emitEdit(v, f, val, editBase{version: old.Version}, t.overwrittenAt)
	return err
}

// captureAmbiguousEdit emits an edit whose base version is uncertain.
func (s *step) captureAmbiguousEdit(v *recordCtx, f crdt.Field, w intentField, observed tuple) error {
	b := v.sys.Binding
	val, problem := v.outgoingValue(f, observed)
	if problem != nil || !b.Sends(f) {
		return nil // capture holds it
	}
	val, err := s.restoreTruncatedEnd(v, f, observed, val)
	if err != nil {
		return err
	}
	if want, err := s.desiredRegister(v.key(f)); err != nil {
		return err
	} else if wanted, ok := readableValue(v.pact, &want); ok && wanted.Equal(val) {
		return s.adoptRegister(v, f, observed, &want)
	}
	old := v.shadow.Fields[f].Version
	when := estimateEditTime(&v.sys.Capabilities, v.rec, b.Locals(f), observed, v.shadow.Updated)
	return s.captureEdit(v, f, observed, val, editBase{version: old, inDoubt: true, above: w.Version.Stamp}, when)
}

// confirmUnexplained handles a read-back that differs from the written value, without evidence of
// whether normalization or a user caused that. The first time, it is an edit of the written
// version. If the same pair of values recurs, it is an echo.
func (s *step) confirmUnexplained(v *recordCtx, f crdt.Field, w intentField, observed, want tuple) error {
	wrote, readBack := digest(want), digest(observed)
	sh := v.shadow.Fields[f]
	if sh.EchoWritten == wrote && sh.EchoObserved == readBack {
		v.journalField(s, f, journal.Echo, w.Version.ID, "echo.repeated")
		return s.recordReadBack(v, f, w, observed, s.systemNow(v.clockAhead))
	}
	if held, err := s.countReadBackMismatch(v, f, w); err != nil {
		return err
	} else if held {
		return s.recordReadBack(v, f, w, observed, s.systemNow(v.clockAhead))
	}
	if err := s.recordReadBack(v, f, w, want, s.systemNow(v.clockAhead)); err != nil {
		return err
	}
	sh = v.shadow.Fields[f]
	sh.EchoWritten, sh.EchoObserved = wrote, readBack
	v.shadow.Fields[f] = sh
	return nil
}

// keepEchoPair returns next, the shadow of an edit. If the edit is the read-back that
// confirmUnexplained recorded, the pair is kept. That applies only to free text, because a user may
// well pick the same enum value twice.
func keepEchoPair(v *recordCtx, f crdt.Field, next shadow.Field) shadow.Field {
	was := v.shadow.Fields[f]
	if was.EchoObserved == "" || was.EchoObserved != digest(next.Observed) {
		return next
	}
	if field, ok := v.pact.Field(f); ok && (field.Type == pact.TypeText || field.Type == pact.TypeRichText) {
		next.EchoWritten, next.EchoObserved = was.EchoWritten, was.EchoObserved
	}
	return next
}

func digest(t tuple) string {
	w := pack.NewWriter(1)
	w.Values(t)
	sum := sha256.Sum256(w.Bytes())
	return string(sum[:])
}

// confirmUnsetFields initializes the shadow of the fields that a create did not set. Values that
// the system filled in are not edits, except for the record's number and URL, which capture emits.
func (s *step) confirmUnsetFields(v *recordCtx, in *intent) error {
	for _, f := range v.sys.Binding.Fields() {
		if _, set := in.Fields[f]; set || isCounter(v.pact, f) || v.sys.Binding.UsesNumberOrURL(f) {
			continue
		}
		locals := v.sys.Binding.Locals(f)
		observed, ok := tupleOf(v.rec.Fields, locals)
		if !ok || v.shadow.Fields[f].Observed != nil {
			continue
		}
		t := traceWrite(&v.sys.Capabilities, v.rec.History, "", locals, nil)
		deferred, err := s.isFieldDeferred(v.system, v.shadow.ID, f)
		if err != nil {
			return err
		}
		switch confirmed := in.Receipt.Revision != "" && in.Receipt.Revision == v.rec.Revision; {
		case t.complete && (t.editedBefore || t.editedAfter):
			observed = initialValues(v.rec.History, locals, observed) // capture finds the edit
		case (t.complete || confirmed) && v.setBySystem(f):
			s.setShadowField(v, f, observed, shadow.Version{})
			if err := s.shareIfUnset(v, f, observed); err != nil {
				return err
			}
			continue
		case !t.complete && !confirmed && !v.isInitialStatus(f, observed) && !deferred:
			val, problem := v.sys.Binding.Get(f, observed)
			if problem != nil && problem.Code == codeRefUnresolved {
				continue // no system sets a reference by default; capture holds the edit
			}
			if problem == nil && !val.IsNull() && v.sys.Binding.Sends(f) {
				// This may be a user's edit or the system's default. Send it, so that no edit is
				// lost.
				when := estimateEditTime(&v.sys.Capabilities, v.rec, locals, observed, 0)
				if err := s.captureEdit(v, f, observed, val, editBase{}, when); err != nil {
					return err
				}
				continue
			}
		}
		s.setShadowField(v, f, observed, shadow.Version{})
	}
	return nil
}

// handleWriteFailure handles a write that failed or has an ambiguous result.
func (s *step) handleWriteFailure(e Written, in *intent) error {
	s.journalWrite(e.System, in, journal.Failed, e.Fault)
	switch e.Fault.Class {
	case connectors.ClassAmbiguous, connectors.ClassMalformed:
		if err := s.markInDoubt(e.System, in); err != nil {
			return err
		}
		return s.readBackWithBackoff(e, in)
	}
	if err := errors.Join(s.deleteIntent(e.System, in), s.clearFetchedFile(e.System, in)); err != nil {
		return err
	}
	it := s.itemOfIntent(in)
	switch e.Fault.Class {
	case connectors.ClassConflict:
		return s.enqueueNow(e.System, it)
	case connectors.ClassInvalid, connectors.ClassDenied:
		return s.handleWriteRejected(e, in, it)
	case connectors.ClassNotFound:
		if in.Kind == connectors.WriteDelete {
			return s.enqueueNow(e.System, it) // already deleted, or hidden
		}
		if in.isEntryWrite() { // the next read shows whether the record or the entry is missing
			return s.retryLater(e.System, it, in.Attempts, 0)
		}
		return s.holdWriteNotFound(e, in)
	}
	k, _, err := s.loadWork(e.System, it)
	if err != nil {
		return err
	}
	if k.Issued {
		return nil // the read in flight leads to a retry
	}
	return s.retryLater(e.System, it, max(k.Attempts, in.Attempts), e.Fault.RetryAfter)
}

// handleWriteRejected holds the part of a write that the system rejected, and retries the rest.
func (s *step) handleWriteRejected(e Written, in *intent, it workItem) error {
	code := "system." + string(e.Fault.Class)
	sys, bound := s.cfg.Systems[e.System]
	if !bound {
		return nil
	}
	if in.appliesDelete() {
		return s.openHold(Hold{
			System: e.System, Record: in.Record, Key: in.Key, Code: codeDeletedElsewhere, Version: in.Fields[crdt.FieldLifecycle].Version.ID,
			Message: "the other side deleted this record, and the system refuses what the binding does then: " + e.Fault.Message,
		})
	}
	if in.isEntryWrite() {
		return s.holdRejectedEntry(e, in)
	}
	fields := sortedFields(in.Fields)
	for _, f := range fields {
		w := in.Fields[f]
		_, writes := w.Writes[e.Fault.Field]
		if writes && s.canDeferField(e.System, in, f) {
			return s.deferFields(e, in, f)
		}
		if len(fields) == 1 && in.Kind == connectors.WriteUpdate || writes {
			return errors.Join(s.openHold(Hold{
				System: e.System, Record: in.Record, Field: f, Key: in.Key, Code: code, Message: e.Fault.Message,
				Version: w.Version.ID,
			}), s.enqueueNow(e.System, it))
		}
	}
	if in.Kind == connectors.WriteUpdate {
		sh, err := s.loadShadow(e.System, in.Record)
		if err != nil || sh == nil {
			return err
		}
		sh.SplitWrites = true
		s.markShadowDirty(e.System, sh)
		return s.enqueueNow(e.System, it)
	}
	// A create writes a set whole, so the fault names the set and not an element. Create the
	// record without the set; updates then try each element.
	if elements := s.elementsWrittenTo(e.System, fields, e.Fault.Field); len(elements) > 0 {
		if len(elements) < len(fields) {
			return s.deferFields(e, in, elements...)
		}
		// Nothing is left to create the record with, so the holds must not be quiet.
		for _, f := range elements {
			err := s.openHold(Hold{
				System: e.System, Record: in.Record, Field: f, Code: code, Message: e.Fault.Message, Version: in.Fields[f].Version.ID,
			})
			if err != nil {
				return err
			}
		}
		return s.enqueueNow(e.System, it)
	}
	h := Hold{System: e.System, Record: in.Record, Key: in.Key, Code: codeCreateRefused, Message: e.Fault.Message}
	life, err := s.desiredRegister(crdt.Key{Pact: sys.Binding.Pact(), Type: s.pactOf(e.System).Record, Record: in.Record, Field: crdt.FieldLifecycle})
	if err != nil {
		return err
	}
	h.Version = life.Op.ID()
	return s.openHold(h)
}

// elementsWrittenTo returns those of fields that are elements of the set that is
// bound to a local field.
func (s *step) elementsWrittenTo(system string, fields []crdt.Field, local string) []crdt.Field {
	return slices.DeleteFunc(slices.Clone(fields), func(f crdt.Field) bool {
		set, ok := s.pactOf(system).FieldForRegister(f)
		return !ok || !set.Type.IsSet() || !slices.Contains(s.cfg.Systems[system].Binding.Locals(set.Name), local)
	})
}

// closeIncomingHold closes a field's incoming hold and drops its brake pass, once the remote
// version is applied. The hold of an overwritten reference stays for the operator.
func (s *step) closeIncomingHold(v *recordCtx, f crdt.Field) error {
	if err := s.dropBrakePass(v.system, v.shadow.ID, f); err != nil {
		return err
	}
	h, ok, err := s.loadHold(v.system, v.shadow.ID, f)
	if err != nil || !ok || h.Outgoing || h.Code == codeRefOverwritten {
		return err
	}
	return s.closeHold(v.system, v.shadow.ID, f)
}

func sortedFields(m map[crdt.Field]intentField) []crdt.Field {
	names := make([]crdt.Field, 0, len(m))
	for f := range m {
		names = append(names, f)
	}
	slices.Sort(names)
	return names
}
