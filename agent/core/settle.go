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
func (t *step) handleWritten(e Written) error {
	system, in, err := t.loadIntentByID(e.Intent)
	if err != nil || in == nil || in.State != stateInFlight || system != e.System {
		return err
	}
	if err := t.addInFlight(system, -t.cfg.cost(system, callWrite)); err != nil {
		return err
	}
	if in.deletesDuplicate() {
		return t.handleDuplicateDeleted(e, in)
	}
	if t.pactOf(system) == nil { // the binding was removed while the write was in flight
		return t.markInDoubt(system, in)
	}
	t.journalCalls(&e, in)
	if e.Fault != nil {
		return t.handleWriteFailure(e, in)
	}
	in.State, in.SinceMillis, in.Receipt = stateDone, t.now, e.Receipt
	if in.Kind == connectors.WriteCreate {
		if err := t.linkCreatedRecord(system, in, e.Receipt.Key); err != nil {
			return err
		}
	}
	if err := t.saveIntent(system, in); err != nil {
		return err
	}
	return t.readBackWrite(e, in)
}

// readBackWrite confirms a write with the record that was read after it, or enqueues that read.
func (t *step) readBackWrite(e Written, in *intent) error {
	if err := t.invalidateRead(e.System, in.Key); err != nil {
		return err
	}
	if e.Record == nil || in.Key == "" || e.Record.Key != in.Key || t.pactOf(e.System) == nil {
		return t.enqueueNow(e.System, t.itemOfIntent(in))
	}
	return t.ingestRecord(e.System, e.Record, e.ClockAhead)
}

// confirmWrite determines the outcome of a write from the record's current state. It returns the
// intent if that stays open.
func (t *step) confirmWrite(rc *recordCtx, in *intent) (*intent, error) {
	if in.isEntryWrite() {
		return t.confirmEntryWrite(rc, in)
	}
	if in.appliesDelete() {
		return t.confirmDeleteWrite(rc, in)
	}
	if in.MayExist {
		return nil, t.deleteIntent(rc.system, in)
	}
	if in.Kind == connectors.WriteCreate {
		if err := t.swapLateCreate(rc, in); err != nil {
			return nil, err
		}
	}
	for _, f := range sortedFields(in.Fields) {
		if err := t.confirmFieldWrite(rc, in, f); err != nil {
			return nil, err
		}
	}
	if in.Kind == connectors.WriteCreate {
		if err := t.confirmUnsetFields(rc, in); err != nil {
			return nil, err
		}
		t.addEffect(Notice{Kind: NoticeCreated, System: rc.system, Pact: rc.pact.Name, Record: rc.shadow.ID})
		rc.journalField(t, "", journal.Created, crdt.OpID{}, "")
	} else {
		t.addEffect(Notice{Kind: NoticeUpdated, System: rc.system, Pact: rc.pact.Name, Record: rc.shadow.ID})
	}
	return nil, t.deleteIntent(rc.system, in)
}

// confirmFieldWrite determines whether one field of a write was stored, not stored, edited since,
// or overwrote a user's edit. It leaves the shadow different from the record where capture must
// emit an edit.
func (t *step) confirmFieldWrite(rc *recordCtx, in *intent, f crdt.Field) error {
	if isCounter(rc.pact, f) {
		return t.confirmCounterWrite(rc, in, f)
	}
	w := in.Fields[f]
	locals := rc.sys.Binding.Locals(f)
	observed, ok := tupleOf(rc.rec.Fields, locals)
	if !ok {
		return nil
	}
	want := overlay(observed, w.Writes)
	if w.Before != nil {
		want = overlay(w.Before, w.Writes)
	}
	c := &rc.sys.Capabilities
	trace := traceWrite(c, rc.rec.History, in.Mark, locals, w.Before)
	done := in.State == stateDone || in.Kind == connectors.WriteCreate
	if done && rc.transitionReverted(f, observed, trace) {
		return t.holdStuckTransition(rc, f, w, observed)
	}
	if done && !trace.editedBefore && !trace.editedAfter && rc.personWasDropped(f, w, observed, want) {
		return t.holdDroppedPerson(rc, in, f, observed)
	}
	if trace.complete {
		if in.Kind == connectors.WriteCreate && (trace.editedBefore || trace.editedAfter) {
			return t.recordReadBack(rc, f, w, t.storedBeforeEdit(rc, f, want), t.systemNow(rc.clockAhead)) // capture finds the edit
		}
		if in.Kind == connectors.WriteCreate && !trace.wrote && t.valueIgnored(rc, f, observed, want) {
			t.setShadowField(rc, f, observed, shadow.Version{}) // reconcile writes it
			return nil
		}
		return t.confirmByHistory(rc, f, w, trace, observed, want, done)
	}
	confirmed := done && in.Receipt.Revision != "" && in.Receipt.Revision == rc.rec.Revision
	switch {
	case !done && equalTuple(observed, w.Before) && !equalTuple(observed, want):
		return nil // not written; reconcile writes it again
	case confirmed && in.Kind == connectors.WriteCreate && t.valueIgnored(rc, f, observed, want):
		t.setShadowField(rc, f, observed, shadow.Version{}) // reconcile writes it
		return nil
	case confirmed || equalNormalized(observed, want, c.Normalizes):
		return t.recordReadBack(rc, f, w, observed, t.systemNow(rc.clockAhead))
	case rc.sameRichText(f, observed, want), t.truncatedBySystem(rc, f, want, observed):
		return t.recordReadBack(rc, f, w, observed, t.systemNow(rc.clockAhead))
	case !done:
		return t.captureAmbiguousEdit(rc, f, w, observed)
	}
	return t.confirmUnexplained(rc, f, w, observed, want)
}

// sameRichText reports whether f is rich text and both local values convert to the
// same pact value. A system that parses rich text returns it in its own encoding.
func (rc *recordCtx) sameRichText(f crdt.Field, a, b tuple) bool {
	if field, ok := rc.pact.Field(f); !ok || field.Type != pact.TypeRichText {
		return false
	}
	first, problem := rc.sys.Binding.Get(f, a)
	if problem != nil {
		return false
	}
	second, problem := rc.sys.Binding.Get(f, b)
	return problem == nil && first.Equal(second)
}

// valueIgnored reports whether the system stored a different value from the written one, not just a
// normalized form. For example, some systems give every new record the initial status and accept
// another one only in an update.
func (t *step) valueIgnored(rc *recordCtx, f crdt.Field, observed, want tuple) bool {
	field, ok := rc.pact.FieldForRegister(f)
	if !ok || field.Type == pact.TypeText || field.Type == pact.TypeRichText {
		return false
	}
	wanted, problem := rc.sys.Binding.Get(f, want)
	if problem != nil {
		return false
	}
	val, problem := rc.sys.Binding.Get(f, observed)
	return problem != nil && !problem.Keep || problem == nil && !val.Equal(wanted)
}

func (t *step) confirmByHistory(rc *recordCtx, f crdt.Field, w intentField, trace writeTrace, observed, want tuple, done bool) error {
	same := equalNormalized(observed, want, rc.sys.Capabilities.Normalizes)
	if !done && equalTuple(observed, w.Before) { // an unchanged value is not a normalized form of the new one
		same = equalTuple(observed, want)
	}
	switch {
	case trace.wrote:
		if trace.overwritten != nil {
			if err := t.captureOverwritten(rc, f, trace); err != nil {
				return err
			}
		}
		if trace.editedAfter && !same {
			return t.recordReadBack(rc, f, w, t.storedBeforeEdit(rc, f, want), millis(trace.at)) // capture finds the edit
		}
		return t.recordReadBack(rc, f, w, observed, millis(trace.at))
	case trace.editedBefore && done && !same: // the write changed nothing when it arrived
		return t.captureAmbiguousEdit(rc, f, w, observed)
	case done || same:
		return t.recordReadBack(rc, f, w, observed, t.systemNow(rc.clockAhead))
	}
	return nil // not written; any difference is an edit of the old version
}

// recordReadBack stores observed in the shadow as the local form of the written version.
func (t *step) recordReadBack(rc *recordCtx, f crdt.Field, w intentField, observed tuple, atMillis int64) error {
	if rc.atIntermediateStatus(f, w.Writes) {
		t.recordIntermediateStatus(rc, f, observed, atMillis)
		return nil
	}
	stored := rc.storedValue(f, w, observed) // capture finds the side effects
	if t.replacedOnWrite(rc, f, w, stored) {
		return t.holdReplaced(rc, f, w, observed)
	}
	version, err := t.fillVersionOrigin(rc.key(f), w.Version)
	if err != nil {
		return err
	}
	rc.countWrite(f, w)
	t.setShadowField(rc, f, stored, version)
	rc.journalField(t, f, journal.Confirmed, version.ID, "")
	sh := rc.shadow.Fields[f]
	sh.WroteMillis = atMillis
	rc.shadow.Fields[f] = sh
	return t.closeIncomingHold(rc, f)
}

// captureOverwritten emits a user's edit that the agent's write overwrote, based on the version
// that the user saw.
func (t *step) captureOverwritten(rc *recordCtx, f crdt.Field, trace writeTrace) error {
	b := rc.sys.Binding
	val, problem := rc.outgoingValue(f, trace.overwritten)
	old := rc.shadow.Fields[f]
	if problem != nil && problem.Code == codeRefUnresolved && b.Sends(f) {
		return t.openHold(Hold{
			System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key, Code: codeRefOverwritten,
			Message: "somebody set a link here to a record that is not shared (yet), and a write from elsewhere replaced it: set it again if it is to stand",
		})
	}
	if problem != nil || !b.Sends(f) {
		return nil // it cannot be sent; the system's history keeps it
	}
	if before, problem := b.Get(f, old.Observed); old.Observed != nil && problem == nil && before.Equal(val) {
		return nil
	}
	val, err := t.restoreTruncatedEnd(rc, f, trace.overwritten, val)
	if err != nil {
		return err
	}
	_, _, err = t.emitEdit(rc, f, val, editBase{version: old.Version}, trace.overwrittenAt)
	return err
}

// captureAmbiguousEdit emits an edit whose base version is uncertain.
func (t *step) captureAmbiguousEdit(rc *recordCtx, f crdt.Field, w intentField, observed tuple) error {
	b := rc.sys.Binding
	val, problem := rc.outgoingValue(f, observed)
	if problem != nil || !b.Sends(f) {
		return nil // capture holds it
	}
	val, err := t.restoreTruncatedEnd(rc, f, observed, val)
	if err != nil {
		return err
	}
	if want, err := t.desiredRegister(rc.key(f)); err != nil {
		return err
	} else if wanted, ok := readableValue(rc.pact, &want); ok && wanted.Equal(val) {
		return t.adoptRegister(rc, f, observed, &want)
	}
	old := rc.shadow.Fields[f].Version
	when := estimateEditTime(&rc.sys.Capabilities, rc.rec, b.Locals(f), observed, rc.shadow.Updated)
	return t.captureEdit(rc, f, observed, val, editBase{version: old, inDoubt: true, above: w.Version.Stamp}, when)
}

// confirmUnexplained handles a read-back that differs from the written value, without evidence of
// whether normalization or a user caused that. The first time, it is an edit of the written
// version. If the same pair of values recurs, it is an echo.
func (t *step) confirmUnexplained(rc *recordCtx, f crdt.Field, w intentField, observed, want tuple) error {
	wrote, readBack := digest(want), digest(observed)
	sh := rc.shadow.Fields[f]
	if sh.EchoWritten == wrote && sh.EchoObserved == readBack {
		rc.journalField(t, f, journal.Echo, w.Version.ID, "echo.repeated")
		return t.recordReadBack(rc, f, w, observed, t.systemNow(rc.clockAhead))
	}
	if held, err := t.countReadBackMismatch(rc, f, w); err != nil {
		return err
	} else if held {
		return t.recordReadBack(rc, f, w, observed, t.systemNow(rc.clockAhead))
	}
	if err := t.recordReadBack(rc, f, w, want, t.systemNow(rc.clockAhead)); err != nil {
		return err
	}
	sh = rc.shadow.Fields[f]
	sh.EchoWritten, sh.EchoObserved = wrote, readBack
	rc.shadow.Fields[f] = sh
	return nil
}

// keepEchoPair returns next, the shadow of an edit. If the edit is the read-back that
// confirmUnexplained recorded, the pair is kept. That applies only to free text, because a user may
// well pick the same enum value twice.
func keepEchoPair(rc *recordCtx, f crdt.Field, next shadow.Field) shadow.Field {
	was := rc.shadow.Fields[f]
	if was.EchoObserved == "" || was.EchoObserved != digest(next.Observed) {
		return next
	}
	if field, ok := rc.pact.Field(f); ok && (field.Type == pact.TypeText || field.Type == pact.TypeRichText) {
		next.EchoWritten, next.EchoObserved = was.EchoWritten, was.EchoObserved
	}
	return next
}

func digest(trace tuple) string {
	w := pack.NewWriter(1)
	w.Values(trace)
	sum := sha256.Sum256(w.Bytes())
	return string(sum[:])
}

// confirmUnsetFields initializes the shadow of the fields that a create did not set. Values that
// the system filled in are not edits, except for the record's number and URL, which capture emits.
func (t *step) confirmUnsetFields(rc *recordCtx, in *intent) error {
	for _, f := range rc.sys.Binding.Fields() {
		if _, set := in.Fields[f]; set || isCounter(rc.pact, f) || rc.sys.Binding.UsesNumberOrURL(f) {
			continue
		}
		locals := rc.sys.Binding.Locals(f)
		observed, ok := tupleOf(rc.rec.Fields, locals)
		if !ok || rc.shadow.Fields[f].Observed != nil {
			continue
		}
		trace := traceWrite(&rc.sys.Capabilities, rc.rec.History, "", locals, nil)
		deferred, err := t.isFieldDeferred(rc.system, rc.shadow.ID, f)
		if err != nil {
			return err
		}
		switch confirmed := in.Receipt.Revision != "" && in.Receipt.Revision == rc.rec.Revision; {
		case trace.complete && (trace.editedBefore || trace.editedAfter):
			observed = initialValues(rc.rec.History, locals, observed) // capture finds the edit
		case (trace.complete || confirmed) && rc.setBySystem(f):
			t.setShadowField(rc, f, observed, shadow.Version{})
			if err := t.shareIfUnset(rc, f, observed); err != nil {
				return err
			}
			continue
		case !trace.complete && !confirmed && !rc.isInitialStatus(f, observed) && !deferred:
			val, problem := rc.sys.Binding.Get(f, observed)
			if problem != nil && problem.Code == codeRefUnresolved {
				continue // no system sets a reference by default; capture holds the edit
			}
			if problem == nil && !val.IsNull() && rc.sys.Binding.Sends(f) {
				// This may be a user's edit or the system's default. Send it, so that no edit is
				// lost.
				when := estimateEditTime(&rc.sys.Capabilities, rc.rec, locals, observed, 0)
				if err := t.captureEdit(rc, f, observed, val, editBase{}, when); err != nil {
					return err
				}
				continue
			}
		}
		t.setShadowField(rc, f, observed, shadow.Version{})
	}
	return nil
}

// handleWriteFailure handles a write that failed or has an ambiguous result.
func (t *step) handleWriteFailure(e Written, in *intent) error {
	t.journalWrite(e.System, in, journal.Failed, e.Fault)
	switch e.Fault.Class {
	case connectors.ClassAmbiguous, connectors.ClassMalformed:
		if err := t.markInDoubt(e.System, in); err != nil {
			return err
		}
		return t.readBackWithBackoff(e, in)
	}
	if err := errors.Join(t.deleteIntent(e.System, in), t.clearFetchedFile(e.System, in)); err != nil {
		return err
	}
	it := t.itemOfIntent(in)
	switch e.Fault.Class {
	case connectors.ClassConflict:
		return t.enqueueNow(e.System, it)
	case connectors.ClassInvalid, connectors.ClassDenied:
		return t.handleWriteRejected(e, in, it)
	case connectors.ClassNotFound:
		if in.Kind == connectors.WriteDelete {
			return t.enqueueNow(e.System, it) // already deleted, or hidden
		}
		if in.isEntryWrite() { // the next read shows whether the record or the entry is missing
			return t.retryLater(e.System, it, in.Attempts, 0)
		}
		return t.holdWriteNotFound(e, in)
	}
	k, _, err := t.loadWork(e.System, it)
	if err != nil {
		return err
	}
	if k.Issued {
		return nil // the read in flight leads to a retry
	}
	return t.retryLater(e.System, it, max(k.Attempts, in.Attempts), e.Fault.RetryAfter)
}

// handleWriteRejected holds the part of a write that the system rejected, and retries the rest.
func (t *step) handleWriteRejected(e Written, in *intent, it workItem) error {
	code := "system." + string(e.Fault.Class)
	sys, bound := t.cfg.Systems[e.System]
	if !bound {
		return nil
	}
	if in.appliesDelete() {
		return t.openHold(Hold{
			System: e.System, Record: in.Record, Key: in.Key, Code: codeDeletedElsewhere, Version: in.Fields[crdt.FieldLifecycle].Version.ID,
			Message: "the other side deleted this record, and the system refuses what the binding does then: " + e.Fault.Message,
		})
	}
	if in.isEntryWrite() {
		return t.holdRejectedEntry(e, in)
	}
	names := sortedFields(in.Fields)
	for _, f := range names {
		w := in.Fields[f]
		_, writes := w.Writes[e.Fault.Field]
		if writes && t.canDeferField(e.System, in, f) {
			return t.deferFields(e, in, f)
		}
		if len(names) == 1 && in.Kind == connectors.WriteUpdate || writes {
			return errors.Join(t.openHold(Hold{
				System: e.System, Record: in.Record, Field: f, Key: in.Key, Code: code, Message: e.Fault.Message,
				Version: w.Version.ID,
			}), t.enqueueNow(e.System, it))
		}
	}
	if in.Kind == connectors.WriteUpdate {
		sh, err := t.loadShadow(e.System, in.Record)
		if err != nil || sh == nil {
			return err
		}
		sh.SplitWrites = true
		t.markShadowDirty(e.System, sh)
		return t.enqueueNow(e.System, it)
	}
	// A create writes a set whole, so the fault names the set and not an element. Create the
	// record without the set; updates then try each element.
	if elements := t.elementsWrittenTo(e.System, names, e.Fault.Field); len(elements) > 0 {
		if len(elements) < len(names) {
			return t.deferFields(e, in, elements...)
		}
		// Nothing is left to create the record with, so the holds must not be quiet.
		for _, f := range elements {
			err := t.openHold(Hold{
				System: e.System, Record: in.Record, Field: f, Code: code, Message: e.Fault.Message, Version: in.Fields[f].Version.ID,
			})
			if err != nil {
				return err
			}
		}
		return t.enqueueNow(e.System, it)
	}
	h := Hold{System: e.System, Record: in.Record, Key: in.Key, Code: codeCreateRefused, Message: e.Fault.Message}
	life, err := t.desiredRegister(crdt.Key{Pact: sys.Binding.Pact(), Type: t.pactOf(e.System).Record, Record: in.Record, Field: crdt.FieldLifecycle})
	if err != nil {
		return err
	}
	h.Version = life.Op.ID()
	return t.openHold(h)
}

// elementsWrittenTo returns those of fields that are elements of the set that is
// bound to a local field.
func (t *step) elementsWrittenTo(system string, names []crdt.Field, local string) []crdt.Field {
	return slices.DeleteFunc(slices.Clone(names), func(f crdt.Field) bool {
		set, ok := t.pactOf(system).FieldForRegister(f)
		return !ok || !set.Type.IsSet() || !slices.Contains(t.cfg.Systems[system].Binding.Locals(set.Name), local)
	})
}

// closeIncomingHold closes a field's incoming hold and drops its brake pass, once the remote
// version is applied. The hold of an overwritten reference stays for the operator.
func (t *step) closeIncomingHold(rc *recordCtx, f crdt.Field) error {
	if err := t.dropBrakePass(rc.system, rc.shadow.ID, f); err != nil {
		return err
	}
	h, ok, err := t.loadHold(rc.system, rc.shadow.ID, f)
	if err != nil || !ok || h.Outgoing || h.Code == codeRefOverwritten {
		return err
	}
	return t.closeHold(rc.system, rc.shadow.ID, f)
}

func sortedFields(m map[crdt.Field]intentField) []crdt.Field {
	names := make([]crdt.Field, 0, len(m))
	for f := range m {
		names = append(names, f)
	}
	slices.Sort(names)
	return names
}
