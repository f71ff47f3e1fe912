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
func (s *step) captureFields(v *recordCtx, in *intent) error {
	if err := s.updateOversizeSetHolds(v); err != nil {
		return err
	}
	for _, f := range v.sys.Binding.Fields() {
		if in != nil {
			if _, open := in.Fields[f]; open {
				continue
			}
		}
		if err := s.captureField(v, f); err != nil {
			return err
		}
	}
	return nil
}

// captureField compares one field with its shadow.
func (s *step) captureField(v *recordCtx, f crdt.Field) error {
	if isCounter(v.pact, f) {
		return s.captureCounter(v, f)
	}
	b := v.sys.Binding
	observed, ok := tupleOf(v.rec.Fields, b.Locals(f))
	if !ok {
		return nil // the system did not return the field
	}
	if found, err := s.captureSideEffect(v, f, observed); err != nil || found {
		return err
	}
	return s.captureValue(v, f, observed)
}

// captureValue compares the local values of a field with its shadow.
func (s *step) captureValue(v *recordCtx, f crdt.Field, observed tuple) error {
	b, sh := v.sys.Binding, v.shadow.Fields[f]
	if sh.Observed != nil && equalTuple(observed, sh.Observed) {
		if sh.Debounce != nil { // the debounced edit was reverted
			s.setShadowField(v, f, observed, sh.Version)
		}
		return s.closeCaptureHold(v, f, false)
	}
	if sh.Debounce == nil && v.atIntermediateStatus(f, observed) && !changedByUser(v, b.Locals(f)) { // a transition of ours that took effect late
		s.recordIntermediateStatus(v, f, observed, s.systemNow(v.clockAhead))
		return nil
	}
	if waits, err := s.debounceEdit(v, f, observed); err != nil || waits {
		return err
	}
	return s.captureChange(v, f, observed)
}

// captureChange handles a field whose local values differ from its shadow.
func (s *step) captureChange(v *recordCtx, f crdt.Field, observed tuple) error {
	b, sh := v.sys.Binding, v.shadow.Fields[f]
	val, problem := v.outgoingValue(f, observed)
	if problem != nil && sh.Observed == nil && !b.Sends(f) {
		// The value would not be sent anyway. A write-only system is empty after a lost store.
		s.setShadowField(v, f, observed, sh.Version)
		return nil
	}
	if problem != nil {
		return s.holdUnmappableEdit(v, f, problem)
	}
	hidden, err := s.addressHidden(v, f, observed)
	if err != nil {
		return err
	}
	if hidden {
		s.setShadowField(v, f, observed, sh.Version)
		return nil
	}
	if sh.Observed != nil {
		if old, problem := b.Get(f, sh.Observed); problem == nil && old.Equal(val) {
			s.setShadowField(v, f, observed, sh.Version)
			return s.closeCaptureHold(v, f, false)
		}
	}
	want, err := s.desiredRegister(v.key(f))
	if err != nil {
		return err
	}
	if val, err = s.restoreTruncatedEnd(v, f, observed, val); err != nil {
		return err
	}
	if wanted, ok := readableValue(v.pact, &want); ok && wanted.Equal(val) {
		return errors.Join(s.adoptRegister(v, f, observed, &want), s.closeAgreedConflict(v, f), s.closeCaptureHold(v, f, true)) // equal values do not conflict
	}
	if late, err := s.captureLateValue(v, f, observed); err != nil || late {
		return err
	}
	if !b.Sends(f) {
		if sh.Observed != nil && !s.isEchoOfOwnWrite(v, f, sh, observed) { // never drop an edit silently
			v.journalField(s, f, journal.Unsent, sh.Version.ID, "")
			s.addEffect(Notice{Kind: NoticeUnsent, System: v.system, Pact: v.pact.Name, Record: v.shadow.ID, Field: f})
		}
		s.setShadowField(v, f, observed, sh.Version)
		return nil
	}
	if s.isEchoOfOwnWrite(v, f, sh, observed) {
		v.journalField(s, f, journal.Echo, sh.Version.ID, "echo.consequence")
		s.setShadowField(v, f, observed, sh.Version) // an echo updates only the shadow
		return s.closeCaptureHold(v, f, true)
	}
	when := v.editTimeOf(f, observed)
	if sh.Observed == nil && sh.Version.ID.IsZero() {
		return s.initialSyncField(v, f, observed, val, &want, when)
	}
	if val, problem = mergeLossyEdit(v, f, sh, observed, val, &want); problem != nil {
		return s.holdLocalEdit(v, f, problem.Code, problem.Message, problem.Keep)
	}
	if held, err := s.detectSyncLoop(v, f, observed, val, when); err != nil || held {
		return err
	}
	if stopped, err := s.applyBrake(BrakeChangeOut, Hold{
		System: v.system, Record: v.shadow.ID, Field: f, Key: v.shadow.Key, Outgoing: true,
		Message: "more fields were changed here within an hour than the brake lets travel",
	}); err != nil || stopped {
		return err
	}
	return s.captureEdit(v, f, observed, val, editBase{version: sh.Version}, when)
}

// closeCaptureHold closes the hold of a field whose local edit was emitted or reverted. The hold of
// an op that the hub refused stays until the field is edited again.
func (s *step) closeCaptureHold(v *recordCtx, f crdt.Field, edited bool) error {
	h, ok, err := s.loadHold(v.system, v.shadow.ID, f)
	if err != nil || !ok {
		return err
	}
	if !edited && (!h.Outgoing || !h.Version.IsZero()) {
		return s.closeRevertHold(v, &h)
	}
	return s.closeHold(v.system, v.shadow.ID, f)
}

// isEchoOfOwnWrite reports whether the agent's account wrote the observed value, or an automation
// normalized the agent's write. Other changes are edits or side effects; see captureSideEffect.
func (s *step) isEchoOfOwnWrite(v *recordCtx, f crdt.Field, sh shadow.Field, observed tuple) bool {
	locals := v.sys.Binding.Locals(f)
	if !historyCovers(&v.sys.Capabilities, locals) || sh.Observed == nil && sh.Version.ID.IsZero() {
		return false
	}
	if sh.Debounce != nil || v.released {
		return false // the change began as a user's edit
	}
	if !v.sys.Binding.Receives(f) {
		return false // the system is the only source of the field
	}
	last, ok := lastChange(v.rec.History, locals)
	if !ok || !last.New.Equal(observed[last.Field]) {
		return false
	}
	if last.Actor.Self {
		return true
	}
	since := last.At.UnixMilli() - sh.WroteMillis
	return last.Actor.Automation && sh.WroteMillis > 0 && since <= s.cfg.echoWindow().Milliseconds() && v.normalized(f, observed, sh.Observed)
}

// changedByUser reports whether the history shows that a user changed locals after both the last
// capture and the agent's last write. Changes by automations are skipped, because they may have
// reacted to the user's edit.
func changedByUser(v *recordCtx, locals []string) bool {
	for _, c := range slices.Backward(v.rec.History) {
		switch {
		case c.ID == v.shadow.HistoryID && c.ID != "": // changes of set elements have no ID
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
func (s *step) initialSyncField(v *recordCtx, f crdt.Field, observed tuple, val value.Value, want *crdt.Register, when editTime) error {
	if v.shadow.Generation == 0 {
		decided, err := s.recoverField(v, f, observed, val, want, when)
		if err != nil {
			return err
		}
		if decided {
			return nil
		}
	}
	if _, element := f.ElementOf(); element {
		return s.initialSyncElement(v, f, observed, val, want, when)
	}
	if v.shadow.Generation == 0 && s.mayBeUnpublishedEdit(v, f, val, when) {
		return s.captureEdit(v, f, observed, val, editBase{}, when)
	}
	if want.IsZero() {
		if val.IsNull() {
			s.setShadowField(v, f, observed, shadow.Version{})
			return s.closeCaptureHold(v, f, false)
		}
		return s.captureEdit(v, f, observed, val, editBase{}, when)
	}
	wanted, ok := readableValue(v.pact, want)
	localWins := false
	policy := v.sys.OnInitialSync
	if v.shadow.Generation == 0 && writtenByAgent(v, f) {
		policy = InitialSyncPact // the agent wrote this value before its store was lost
	}
	if v.sys.Binding.UsesNumberOrURL(f) {
		policy = InitialSyncLocal // only this system knows its number and URL
	}
	switch policy {
	case InitialSyncLocal:
		localWins = !val.IsNull()
	case InitialSyncPact:
	case InitialSyncHold:
		if ok && !wanted.IsNull() && !val.IsNull() {
			return s.holdLocalEdit(v, f, "initial_sync.mismatch", "both sides had a value when they first met", false)
		}
		localWins = ok && wanted.IsNull()
	default:
		at := when.at.Add(-v.clockAhead).UnixMilli() - s.self.AheadMillis
		localWins = !val.IsNull() && !when.at.IsZero() && at > want.Op.Stamp.Millis()
		localWins = localWins && !writtenByAgent(v, f) // the agent's write of an older version
	}
	if !localWins {
		s.setShadowField(v, f, observed, shadow.Version{}) // reconcileRecord writes the pact's value
		return s.closeCaptureHold(v, f, false)
	}
	version, err := s.shadowVersionOf(want)
	if err != nil {
		return err
	}
	return s.captureEdit(v, f, observed, val, editBase{version: version}, when)
}

// mayBeUnpublishedEdit reports whether a value may be a user's edit that was never published
// because the store was lost. Such a value is emitted without a base and with its own edit time, so
// that the merge decides and the loser is kept as a conflict.
func (s *step) mayBeUnpublishedEdit(v *recordCtx, f crdt.Field, val value.Value, when editTime) bool {
	field, ok := v.pact.Field(f)
	last, changed := lastChange(v.rec.History, v.sys.Binding.Locals(f))
	isUserValue := !val.IsNull() || changed && !last.Actor.Automation // only a history distinguishes cleared from never set
	return ok && field.MayWrite(s.cfg.Site) && isUserValue && !when.at.IsZero() && !writtenByAgent(v, f)
}

// writtenByAgent reports whether the system attributes the current value of a field to the agent's
// account.
func writtenByAgent(v *recordCtx, f crdt.Field) bool {
	last, changed := lastChange(v.rec.History, v.sys.Binding.Locals(f))
	if changed {
		return last.Actor.Self
	}
	return v.rec.CreatedBy.Self && historyCovers(&v.sys.Capabilities, v.sys.Binding.Locals(f))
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
func (s *step) captureEdit(v *recordCtx, f crdt.Field, observed tuple, val value.Value, base editBase, when editTime) error {
	op, ok, err := s.emitEdit(v, f, val, base, when)
	if err != nil || !ok {
		return err
	}
	v.shadow.Fields[f] = keepEchoPair(v, f, shadow.Field{Observed: observed, Version: op})
	s.markShadowDirty(v.system, v.shadow)
	s.addEffect(Notice{Kind: NoticeEdit, System: v.system, Pact: v.pact.Name, Record: v.shadow.ID, Field: f})
	return errors.Join(s.closeCaptureHold(v, f, true), s.enqueueInOtherSystems(v.system, v.pact.Name, v.shadow.ID))
}

// emitEdit validates a local edit and emits its op. It returns false if it opened a hold instead.
func (s *step) emitEdit(v *recordCtx, f crdt.Field, val value.Value, base editBase, when editTime) (shadow.Version, bool, error) {
	field, ok := v.pact.FieldForRegister(f)
	if !ok || !field.MayWrite(s.cfg.Site) {
		return shadow.Version{}, false, s.holdLocalEdit(v, f, pact.ReasonWriter, "the pact does not let this site write the field", false)
	}
	if err := pact.CheckRegister(field, v.key(f), val); err != nil {
		return shadow.Version{}, false, s.holdLocalEdit(v, f, pact.ReasonValue, err.Error(), false)
	}
	version, err := s.fillVersionOrigin(v.key(f), base.version)
	if err != nil {
		return shadow.Version{}, false, err
	}
	d := opSpec{
		key: v.key(f), value: val, system: v.system, ahead: v.clockAhead, when: when,
		base: version.Base(), above: max(version.Stamp, base.above),
	}
	want, err := s.desiredRegister(v.key(f))
	if err != nil {
		return shadow.Version{}, false, err
	}
	saw, err := s.baseCovers(d.base, &want)
	if err != nil {
		return shadow.Version{}, false, err
	}
	if saw || base.inDoubt {
		d.above = max(d.above, want.Op.Stamp)
	}
	if base.inDoubt {
		d.base.Pred, version = crdt.OpID{}, shadow.Version{}
	}
	op, ok, err := s.emitOp(d)
	if err != nil || !ok {
		return op, ok, err
	}
	return op, true, s.recordDefendedEdit(v, field, op.ID, version)
}

// setShadowField records that the observed local values represent version.
func (s *step) setShadowField(v *recordCtx, f crdt.Field, observed tuple, version shadow.Version) {
	sh := v.shadow.Fields[f]
	if version.ID != sh.Version.ID {
		sh.Transition = nil
	}
	sh.Debounce = nil
	sh.Observed, sh.Version = observed, version
	v.shadow.Fields[f] = sh
	s.markShadowDirty(v.system, v.shadow)
}

// adoptRegister records that the observed local values represent the version in r.
func (s *step) adoptRegister(v *recordCtx, f crdt.Field, observed tuple, r *crdt.Register) error {
	version, err := s.shadowVersionOf(r)
	if err != nil {
		return err
	}
	if v.shadow.Fields[f].Version.ID != version.ID {
		v.journalField(s, f, journal.Unchanged, version.ID, "")
	}
	s.setShadowField(v, f, observed, version)
	return nil
}

// holdLocalEdit opens the hold of a local edit. It also blocks incoming writes to the field.
func (s *step) holdLocalEdit(v *recordCtx, f crdt.Field, code, message string, quiet bool) error {
	if _, known := v.shadow.Fields[f]; !known && f.IsPart() { // without a shadow, the hold would outlive the element
		v.shadow.Fields[f] = shadow.Field{}
		s.markShadowDirty(v.system, v.shadow)
	}
	return s.openHold(Hold{
		System: v.system, Record: v.shadow.ID, Field: f, Key: v.shadow.Key,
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
func (s *step) systemNow(ahead time.Duration) int64 { return s.now + ahead.Milliseconds() }
