package core

import (
	"errors"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// captureFields turns local edits into ops. It skips the fields of the open write in, which may be
// nil.
func (t *step) captureFields(rc *recordCtx, in *intent) error {
	if err := t.updateOversizeSetHolds(rc); err != nil {
		return err
	}
	for _, f := range rc.sys.Binding.Fields() {
		if in != nil {
			if _, open := in.Fields[f]; open {
				continue
			}
		}
		if err := t.captureField(rc, f); err != nil {
			return err
		}
	}
	return nil
}

// captureField compares one field with its shadow.
func (t *step) captureField(rc *recordCtx, f crdt.Field) error {
	if isCounter(rc.pact, f) {
		return t.captureCounter(rc, f)
	}
	b := rc.sys.Binding
	observed, ok := tupleOf(rc.rec.Fields, b.Locals(f))
	if !ok {
		return nil // the system did not return the field
	}
	if found, err := t.captureSideEffect(rc, f, observed); err != nil || found {
		return err
	}
	return t.captureValue(rc, f, observed)
}

// captureValue compares the local values of a field with its shadow.
func (t *step) captureValue(rc *recordCtx, f crdt.Field, observed tuple) error {
	b, sh := rc.sys.Binding, rc.shadow.Fields[f]
	if sh.Observed != nil && equalTuple(observed, sh.Observed) {
		if sh.Debounce != nil { // the debounced edit was reverted
			t.setShadowField(rc, f, observed, sh.Version)
		}
		return t.closeCaptureHold(rc, f, false)
	}
	if sh.Debounce == nil && rc.atIntermediateStatus(f, observed) && !changedByUser(rc, b.Locals(f)) { // a transition of ours that took effect late
		t.recordIntermediateStatus(rc, f, observed, t.systemNow(rc.clockAhead))
		return nil
	}
	if waits, err := t.debounceEdit(rc, f, observed); err != nil || waits {
		return err
	}
	return t.captureChange(rc, f, observed)
}

// captureChange handles a field whose local values differ from its shadow.
func (t *step) captureChange(rc *recordCtx, f crdt.Field, observed tuple) error {
	b, sh := rc.sys.Binding, rc.shadow.Fields[f]
	val, problem := rc.outgoingValue(f, observed)
	if problem != nil && sh.Observed == nil && !b.Sends(f) {
		// The value would not be sent anyway. A write-only system is empty after a lost store.
		t.setShadowField(rc, f, observed, sh.Version)
		return nil
	}
	if problem != nil {
		return t.holdUnmappableEdit(rc, f, problem)
	}
	hidden, err := t.addressHidden(rc, f, observed)
	if err != nil {
		return err
	}
	if hidden {
		t.setShadowField(rc, f, observed, sh.Version)
		return nil
	}
	if sh.Observed != nil {
		if old, problem := b.Get(f, sh.Observed); problem == nil && old.Equal(val) {
			t.setShadowField(rc, f, observed, sh.Version)
			return t.closeCaptureHold(rc, f, false)
		}
	}
	want, err := t.desiredRegister(rc.key(f))
	if err != nil {
		return err
	}
	if val, err = t.restoreTruncatedEnd(rc, f, observed, val); err != nil {
		return err
	}
	if wanted, ok := readableValue(rc.pact, &want); ok && wanted.Equal(val) {
		return errors.Join(t.adoptRegister(rc, f, observed, &want), t.closeAgreedConflict(rc, f), t.closeCaptureHold(rc, f, true)) // equal values do not conflict
	}
	if late, err := t.captureLateValue(rc, f, observed); err != nil || late {
		return err
	}
	if !b.Sends(f) {
		if sh.Observed != nil && !t.isEchoOfOwnWrite(rc, f, sh, observed) { // never drop an edit silently
			rc.journalField(t, f, journal.Unsent, sh.Version.ID, "")
			t.addEffect(Notice{Kind: NoticeUnsent, System: rc.system, Pact: rc.pact.Name, Record: rc.shadow.ID, Field: f})
		}
		t.setShadowField(rc, f, observed, sh.Version)
		return nil
	}
	if t.isEchoOfOwnWrite(rc, f, sh, observed) {
		rc.journalField(t, f, journal.Echo, sh.Version.ID, "echo.consequence")
		t.setShadowField(rc, f, observed, sh.Version) // an echo updates only the shadow
		return t.closeCaptureHold(rc, f, true)
	}
	when := rc.editTimeOf(f, observed)
	if sh.Observed == nil && sh.Version.ID.IsZero() {
		return t.initialSyncField(rc, f, observed, val, &want, when)
	}
	if val, problem = mergeLossyEdit(rc, f, sh, observed, val, &want); problem != nil {
		return t.holdLocalEdit(rc, f, problem.Code, problem.Message, problem.Keep)
	}
	if held, err := t.detectSyncLoop(rc, f, observed, val, when); err != nil || held {
		return err
	}
	if stopped, err := t.applyBrake(BrakeChangeOut, Hold{
		System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key, Outgoing: true,
		Message: "more fields were changed here within an hour than the brake lets travel",
	}); err != nil || stopped {
		return err
	}
	return t.captureEdit(rc, f, observed, val, editBase{version: sh.Version}, when)
}

// closeCaptureHold closes the hold of a field whose local edit was emitted or reverted. The hold of
// an op that the hub refused stays until the field is edited again.
func (t *step) closeCaptureHold(rc *recordCtx, f crdt.Field, edited bool) error {
	h, ok, err := t.loadHold(rc.system, rc.shadow.ID, f)
	if err != nil || !ok {
		return err
	}
	if !edited && (!h.Outgoing || !h.Version.IsZero()) {
		return t.closeRevertHold(rc, &h)
	}
	return t.closeHold(rc.system, rc.shadow.ID, f)
}

// isEchoOfOwnWrite reports whether the agent's account wrote the observed value, or an automation
// normalized the agent's write. Other changes are edits or side effects; see captureSideEffect.
func (t *step) isEchoOfOwnWrite(rc *recordCtx, f crdt.Field, sh shadow.Field, observed tuple) bool {
	locals := rc.sys.Binding.Locals(f)
	if !historyCovers(&rc.sys.Capabilities, locals) || sh.Observed == nil && sh.Version.ID.IsZero() {
		return false
	}
	if sh.Debounce != nil || rc.released {
		return false // the change began as a user's edit
	}
	if !rc.sys.Binding.Receives(f) {
		return false // the system is the only source of the field
	}
	last, ok := lastChange(rc.rec.History, locals)
	if !ok || !last.New.Equal(observed[last.Field]) {
		return false
	}
	if last.Actor.Self {
		return true
	}
	since := last.At.UnixMilli() - sh.WroteMillis
	return last.Actor.Automation && sh.WroteMillis > 0 && since <= t.cfg.EchoWindowOrDefault().Milliseconds() && rc.normalized(f, observed, sh.Observed)
}

// changedByUser reports whether the history shows that a user changed locals after both the last
// capture and the agent's last write. Changes by automations are skipped, because they may have
// reacted to the user's edit.
func changedByUser(rc *recordCtx, locals []string) bool {
	for _, c := range slices.Backward(rc.rec.History) {
		switch {
		case c.ID == rc.shadow.HistoryID && c.ID != "": // changes of set elements have no ID
			return false
		case !slices.Contains(locals, c.Field), c.Actor.Automation:
			continue
		}
		return !c.Actor.Self
	}
	return false
}

// initialSyncField decides between the local value and the pact's value of a field that has no
// shadow yet. It causes no conflict record: a winning local value is emitted on top of the pact's
// version.
func (t *step) initialSyncField(rc *recordCtx, f crdt.Field, observed tuple, val value.Value, want *crdt.Register, when editTime) error {
	if rc.shadow.Generation == 0 {
		decided, err := t.recoverField(rc, f, observed, val, want, when)
		if err != nil {
			return err
		}
		if decided {
			return nil
		}
	}
	if _, element := f.ElementOf(); element {
		return t.initialSyncElement(rc, f, observed, val, want, when)
	}
	if rc.shadow.Generation == 0 && t.mayBeUnpublishedEdit(rc, f, val, when) {
		return t.captureEdit(rc, f, observed, val, editBase{}, when)
	}
	if want.IsZero() {
		if val.IsNull() {
			t.setShadowField(rc, f, observed, shadow.Version{})
			return t.closeCaptureHold(rc, f, false)
		}
		return t.captureEdit(rc, f, observed, val, editBase{}, when)
	}
	wanted, ok := readableValue(rc.pact, want)
	localWins := false
	policy := rc.sys.OnInitialSync
	if rc.shadow.Generation == 0 && writtenByAgent(rc, f) {
		policy = InitialSyncPact // the agent wrote this value before its store was lost
	}
	if rc.sys.Binding.UsesNumberOrURL(f) {
		policy = InitialSyncLocal // only this system knows its number and URL
	}
	switch policy {
	case InitialSyncLocal:
		localWins = !val.IsNull()
	case InitialSyncPact:
	case InitialSyncHold:
		if ok && !wanted.IsNull() && !val.IsNull() {
			return t.holdLocalEdit(rc, f, "initial_sync.mismatch", "both sides had a value when they first met", false)
		}
		localWins = ok && wanted.IsNull()
	default:
		at := when.at.Add(-rc.clockAhead).UnixMilli() - t.self.AheadMillis
		localWins = !val.IsNull() && !when.at.IsZero() && at > want.Op.Stamp.Millis()
		localWins = localWins && !writtenByAgent(rc, f) // the agent's write of an older version
	}
	if !localWins {
		t.setShadowField(rc, f, observed, shadow.Version{}) // reconcileRecord writes the pact's value
		return t.closeCaptureHold(rc, f, false)
	}
	version, err := t.shadowVersionOf(want)
	if err != nil {
		return err
	}
	return t.captureEdit(rc, f, observed, val, editBase{version: version}, when)
}

// mayBeUnpublishedEdit reports whether a value may be a user's edit that was never published
// because the store was lost. Such a value is emitted without a base and with its own edit time, so
// that the merge decides and the loser is kept as a conflict.
func (t *step) mayBeUnpublishedEdit(rc *recordCtx, f crdt.Field, val value.Value, when editTime) bool {
	field, ok := rc.pact.Field(f)
	last, changed := lastChange(rc.rec.History, rc.sys.Binding.Locals(f))
	isUserValue := !val.IsNull() || changed && !last.Actor.Automation // only a history distinguishes cleared from never set
	return ok && field.MayWrite(t.cfg.Site) && isUserValue && !when.at.IsZero() && !writtenByAgent(rc, f)
}

// writtenByAgent reports whether the system attributes the current value of a field to the agent's
// account.
func writtenByAgent(rc *recordCtx, f crdt.Field) bool {
	last, changed := lastChange(rc.rec.History, rc.sys.Binding.Locals(f))
	if changed {
		return last.Actor.Self
	}
	return rc.rec.CreatedBy.Self && historyCovers(&rc.sys.Capabilities, rc.sys.Binding.Locals(f))
}

// editBase is the version that an edit was made on.
type editBase struct {
	version shadow.Version
	// inDoubt means that it is unknown which version the user saw. The op gets the lowest possible
	// base, no predecessor, and a stamp above every candidate version.
	inDoubt bool
	above   crdt.Stamp
}

// captureEdit emits a local edit and records the new version in the shadow.
func (t *step) captureEdit(rc *recordCtx, f crdt.Field, observed tuple, val value.Value, base editBase, when editTime) error {
	op, ok, err := t.emitEdit(rc, f, val, base, when)
	if err != nil || !ok {
		return err
	}
	rc.shadow.Fields[f] = keepEchoPair(rc, f, shadow.Field{Observed: observed, Version: op})
	t.markShadowDirty(rc.system, rc.shadow)
	t.addEffect(Notice{Kind: NoticeEdit, System: rc.system, Pact: rc.pact.Name, Record: rc.shadow.ID, Field: f})
	return errors.Join(t.closeCaptureHold(rc, f, true), t.enqueueInOtherSystems(rc.system, rc.pact.Name, rc.shadow.ID))
}

// emitEdit validates a local edit and emits its op. It returns false if it opened a hold instead.
func (t *step) emitEdit(rc *recordCtx, f crdt.Field, val value.Value, base editBase, when editTime) (shadow.Version, bool, error) {
	field, ok := rc.pact.FieldForRegister(f)
	if !ok || !field.MayWrite(t.cfg.Site) {
		return shadow.Version{}, false, t.holdLocalEdit(rc, f, pact.ReasonWriter, "the pact does not let this site write the field", false)
	}
	if err := pact.CheckRegister(field, rc.key(f), val); err != nil {
		return shadow.Version{}, false, t.holdLocalEdit(rc, f, pact.ReasonValue, err.Error(), false)
	}
	version, err := t.fillVersionOrigin(rc.key(f), base.version)
	if err != nil {
		return shadow.Version{}, false, err
	}
	d := opSpec{
		key: rc.key(f), value: val, system: rc.system, ahead: rc.clockAhead, when: when,
		base: version.Base(), above: max(version.Stamp, base.above),
	}
	want, err := t.desiredRegister(rc.key(f))
	if err != nil {
		return shadow.Version{}, false, err
	}
	saw, err := t.baseCovers(d.base, &want)
	if err != nil {
		return shadow.Version{}, false, err
	}
	if saw || base.inDoubt {
		d.above = max(d.above, want.Op.Stamp)
	}
	if base.inDoubt {
		d.base.Pred, version = crdt.OpID{}, shadow.Version{}
	}
	op, ok, err := t.emitOp(d)
	if err != nil || !ok {
		return op, ok, err
	}
	return op, true, t.recordDefendedEdit(rc, field, op.ID, version)
}

// setShadowField records that the observed local values represent version.
func (t *step) setShadowField(rc *recordCtx, f crdt.Field, observed tuple, version shadow.Version) {
	sh := rc.shadow.Fields[f]
	if version.ID != sh.Version.ID {
		sh.Transition = nil
	}
	sh.Debounce = nil
	sh.Observed, sh.Version = observed, version
	rc.shadow.Fields[f] = sh
	t.markShadowDirty(rc.system, rc.shadow)
}

// adoptRegister records that the observed local values represent the version in r.
func (t *step) adoptRegister(rc *recordCtx, f crdt.Field, observed tuple, r *crdt.Register) error {
	version, err := t.shadowVersionOf(r)
	if err != nil {
		return err
	}
	if rc.shadow.Fields[f].Version.ID != version.ID {
		rc.journalField(t, f, journal.Unchanged, version.ID, "")
	}
	t.setShadowField(rc, f, observed, version)
	return nil
}

// holdLocalEdit opens the hold of a local edit. It also blocks incoming writes to the field.
func (t *step) holdLocalEdit(rc *recordCtx, f crdt.Field, code, message string, quiet bool) error {
	if _, known := rc.shadow.Fields[f]; !known && f.IsPart() { // without a shadow, the hold would outlive the element
		rc.shadow.Fields[f] = shadow.Field{}
		t.markShadowDirty(rc.system, rc.shadow)
	}
	return t.openHold(Hold{
		System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key,
		Code: code, Message: message, Outgoing: true, Quiet: quiet,
	})
}

// readableValue returns the value of a register. It reports false if the register is unwritten, is
// sealed, or violates the pact.
func readableValue(p *pact.Pact, r *crdt.Register) (value.Value, bool) {
	v, code, _ := checkRegister(p, r)
	return v, code == ""
}

// checkRegister decodes a register's value and validates it against this site's copy of the pact.
// code is empty if the value is valid.
func checkRegister(p *pact.Pact, r *crdt.Register) (v value.Value, code, message string) {
	if r.IsZero() {
		return v, "register.empty", "never written"
	}
	if reason := p.CheckFeedOp(&r.Op); reason != "" {
		return v, reason, "the pact accepted here does not allow this change"
	}
	v, err := crdt.OpenPlain(r.Op.Value)
	if err != nil {
		return v, "value.unreadable", err.Error()
	}
	field, ok := p.FieldForRegister(r.Op.Key.Field)
	if !ok {
		return v, "", ""
	}
	if err := pact.CheckRegister(field, r.Op.Key, v); err != nil {
		return v, pact.ReasonValue, err.Error()
	}
	return v, "", ""
}

// systemNow returns the current time on the system's clock, in Unix milliseconds.
func (t *step) systemNow(ahead time.Duration) int64 { return t.now + ahead.Milliseconds() }
