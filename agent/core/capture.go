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

// captureFields turns local edits into ops. Fields with an open write are not
// looked at: in is that write, or nil.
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
		if err := s.capture(v, f); err != nil {
			return err
		}
	}
	return nil
}

// capture compares one field with its shadow.
func (s *step) capture(v *recordCtx, f crdt.Field) error {
	if counts(v.pact, f) {
		return s.captureCount(v, f)
	}
	b := v.sys.Binding
	shown, ok := tupleOf(v.rec.Fields, b.Locals(f))
	if !ok {
		return nil // not shown, and so means nothing
	}
	if found, err := s.captureSideEffect(v, f, shown); err != nil || found {
		return err
	}
	return s.captureValue(v, f, shown)
}

// captureValue compares the local values of a field with its shadow.
func (s *step) captureValue(v *recordCtx, f crdt.Field, shown tuple) error {
	b, sh := v.sys.Binding, v.shadow.Fields[f]
	if sh.Observed != nil && equalTuple(shown, sh.Observed) {
		if sh.Debounce != nil { // it was taken back
			s.image(v, f, shown, sh.Version)
		}
		return s.crossed(v, f, false)
	}
	if sh.Debounce == nil && v.atIntermediateStatus(f, shown) && !person(v, b.Locals(f)) { // a step that came late
		s.recordIntermediateStatus(v, f, shown, s.systemNow(v.clockAhead))
		return nil
	}
	if waits, err := s.drafting(v, f, shown); err != nil || waits {
		return err
	}
	return s.captureChange(v, f, shown)
}

// captureChange takes in a field that shows something else than its shadow.
func (s *step) captureChange(v *recordCtx, f crdt.Field, shown tuple) error {
	b, sh := v.sys.Binding, v.shadow.Fields[f]
	val, problem := v.outgoingValue(f, shown)
	if problem != nil && sh.Observed == nil && !b.Sends(f) {
		// The value would not be sent anyway. A write-only system is empty after a lost store.
		s.image(v, f, shown, sh.Version)
		return nil
	}
	if problem != nil {
		return s.holdUnmappableEdit(v, f, problem)
	}
	hidden, err := s.addressHidden(v, f, shown)
	if err != nil {
		return err
	}
	if hidden {
		s.image(v, f, shown, sh.Version)
		return nil
	}
	if sh.Observed != nil {
		if old, problem := b.Get(f, sh.Observed); problem == nil && old.Equal(val) {
			s.image(v, f, shown, sh.Version)
			return s.crossed(v, f, false)
		}
	}
	want, err := s.desiredRegister(v.key(f))
	if err != nil {
		return err
	}
	if val, err = s.restoreTruncatedEnd(v, f, shown, val); err != nil {
		return err
	}
	if wanted, ok := readable(v.pact, &want); ok && wanted.Equal(val) {
		return errors.Join(s.adopt(v, f, shown, &want), s.closeAgreedConflict(v, f), s.crossed(v, f, true)) // rule 11
	}
	if late, err := s.captureLateValue(v, f, shown); err != nil || late {
		return err
	}
	if !b.Sends(f) {
		if sh.Observed != nil && !s.consequence(v, f, sh, shown) { // never dropped without a word
			v.line(s, f, journal.Unsent, sh.Version.ID, "")
			s.addEffect(Notice{Kind: NoticeUnsent, System: v.system, Pact: v.pact.Name, Record: v.shadow.ID, Field: f})
		}
		s.image(v, f, shown, sh.Version)
		return nil
	}
	if s.consequence(v, f, sh, shown) {
		v.line(s, f, journal.Echo, sh.Version.ID, "echo.consequence")
		s.image(v, f, shown, sh.Version) // rule 7
		return s.crossed(v, f, true)
	}
	when := v.edited(f, shown)
	if sh.Observed == nil && sh.Version.ID.IsZero() {
		return s.meet(v, f, shown, val, &want, when)
	}
	if val, problem = mergeLossyEdit(v, f, sh, shown, val, &want); problem != nil {
		return s.holdOut(v, f, problem.Code, problem.Message, problem.Keep)
	}
	if held, err := s.detectSyncLoop(v, f, shown, val, when); err != nil || held {
		return err
	}
	if stopped, err := s.braked(BrakeChangeOut, Hold{
		System: v.system, Record: v.shadow.ID, Field: f, Key: v.shadow.Key, Outgoing: true,
		Message: "more fields were changed here within an hour than the brake lets travel",
	}); err != nil || stopped {
		return err
	}
	return s.edit(v, f, shown, val, editOn{version: sh.Version}, when)
}

// crossed ends the hold of a field: its local edit was said, or is gone.
// The hold of an op that the hub refused stays until the field is edited again.
func (s *step) crossed(v *recordCtx, f crdt.Field, edited bool) error {
	h, ok, err := s.holdOf(v.system, v.shadow.ID, f)
	if err != nil || !ok {
		return err
	}
	if !edited && (!h.Outgoing || !h.Version.IsZero()) {
		return s.closeRevertHold(v, &h)
	}
	return s.free(v.system, v.shadow.ID, f)
}

// consequence reports whether our own account wrote the shown value, or an automation
// normalized what we wrote. Other changes are side effects or edits; see sideeffect.go.
func (s *step) consequence(v *recordCtx, f crdt.Field, sh shadow.Field, shown tuple) bool {
	locals := v.sys.Binding.Locals(f)
	if !recorded(&v.sys.Capabilities, locals) || sh.Observed == nil && sh.Version.ID.IsZero() {
		return false
	}
	if sh.Debounce != nil || v.released {
		return false // it began as somebody's edit
	}
	if !v.sys.Binding.Receives(f) {
		return false // the system is the only source of the field
	}
	last, ok := lastChange(v.rec.History, locals)
	if !ok || !last.New.Equal(shown[last.Field]) {
		return false
	}
	if last.Actor.Self {
		return true
	}
	since := last.At.UnixMilli() - sh.WroteMillis
	return last.Actor.Automation && sh.WroteMillis > 0 && since <= s.cfg.echoMax().Milliseconds() && v.normalized(f, shown, sh.Observed)
}

// person reports whether the history names somebody who changed locals since they
// were last taken in, and since our own last write: an automation may have worked
// on what he left.
func person(v *recordCtx, locals []string) bool {
	for _, c := range slices.Backward(v.rec.History) {
		switch {
		case c.ID == v.shadow.HistoryID && c.ID != "": // the change of an element has no name
			return false
		case !slices.Contains(locals, c.Field), c.Actor.Automation:
			continue
		}
		return !c.Actor.Self
	}
	return false
}

// meet settles a field that is filled on both sides and was never compared. It
// writes no conflict record: an edit made here has seen what the pact has.
func (s *step) meet(v *recordCtx, f crdt.Field, shown tuple, val value.Value, want *crdt.Register, when moment) error {
	if v.shadow.Generation == 0 {
		decided, err := s.recoverField(v, f, shown, val, want, when)
		if err != nil {
			return err
		}
		if decided {
			return nil
		}
	}
	if _, element := f.ElementOf(); element {
		return s.initialSyncElement(v, f, shown, val, want, when)
	}
	if v.shadow.Generation == 0 && s.forgotten(v, f, val, when) {
		return s.edit(v, f, shown, val, editOn{}, when)
	}
	if want.IsZero() {
		if val.IsNull() {
			s.image(v, f, shown, shadow.Version{})
			return s.crossed(v, f, false)
		}
		return s.edit(v, f, shown, val, editOn{}, when)
	}
	wanted, ok := readable(v.pact, want)
	local := false
	policy := v.sys.OnInitialSync
	if v.shadow.Generation == 0 && wroteIt(v, f) {
		policy = InitialSyncPact // what a lost store wrote is no value of this side
	}
	if v.sys.Binding.UsesNumberOrURL(f) {
		policy = InitialSyncLocal // nobody else knows it better
	}
	switch policy {
	case InitialSyncLocal:
		local = !val.IsNull()
	case InitialSyncPact:
	case InitialSyncHold:
		if ok && !wanted.IsNull() && !val.IsNull() {
			return s.holdOut(v, f, "meet.differs", "both sides had a value when they first met", false)
		}
		local = ok && wanted.IsNull()
	default:
		at := when.at.Add(-v.clockAhead).UnixMilli() - s.self.AheadMillis
		local = !val.IsNull() && !when.at.IsZero() && at > want.Op.Stamp.Millis()
		local = local && !wroteIt(v, f) // our own write of an older version
	}
	if !local {
		s.image(v, f, shown, shadow.Version{}) // reconcile writes what the pact has
		return s.crossed(v, f, false)
	}
	version, err := s.versionOf(want)
	if err != nil {
		return err
	}
	return s.edit(v, f, shown, val, editOn{version: version}, when)
}

// forgotten reports whether a value is an edit that a lost store may not have said:
// the record is known by its link alone, and somebody made the value. On nothing, and at
// its own time, the merge decides, and what loses is kept.
func (s *step) forgotten(v *recordCtx, f crdt.Field, val value.Value, when moment) bool {
	field, ok := v.pact.Field(f)
	last, changed := lastChange(v.rec.History, v.sys.Binding.Locals(f))
	made := !val.IsNull() || changed && !last.Actor.Automation // only a history tells emptied from never filled
	return ok && field.MayWrite(s.cfg.Site) && made && !when.at.IsZero() && !wroteIt(v, f)
}

// wroteIt reports whether our own account made what a field shows, as far as the
// system tells.
func wroteIt(v *recordCtx, f crdt.Field) bool {
	last, changed := lastChange(v.rec.History, v.sys.Binding.Locals(f))
	if changed {
		return last.Actor.Self
	}
	return v.rec.CreatedBy.Self && recorded(&v.sys.Capabilities, v.sys.Binding.Locals(f))
}

// editOn is what an edit was made on.
type editOn struct {
	version shadow.Version
	// doubt: it is not sure what the user saw. The op takes the lowest possible
	// base, no pred, and a stamp above every version that it may have been made on.
	doubt bool
	above crdt.Stamp
}

// edit says a local edit and makes what is shown its image.
func (s *step) edit(v *recordCtx, f crdt.Field, shown tuple, val value.Value, on editOn, when moment) error {
	op, ok, err := s.sayEdit(v, f, val, on, when)
	if err != nil || !ok {
		return err
	}
	v.shadow.Fields[f] = keepEchoPair(v, f, shadow.Field{Observed: shown, Version: op})
	s.markShadowDirty(v.system, v.shadow)
	s.addEffect(Notice{Kind: NoticeEdit, System: v.system, Pact: v.pact.Name, Record: v.shadow.ID, Field: f})
	return errors.Join(s.crossed(v, f, true), s.spread(v.system, v.pact.Name, v.shadow.ID))
}

// sayEdit makes the op of a local edit; ok is false if it was held.
func (s *step) sayEdit(v *recordCtx, f crdt.Field, val value.Value, on editOn, when moment) (shadow.Version, bool, error) {
	field, ok := v.pact.FieldForRegister(f)
	if !ok || !field.MayWrite(s.cfg.Site) {
		return shadow.Version{}, false, s.holdOut(v, f, pact.ReasonWriter, "the pact does not let this site write the field", false)
	}
	if err := pact.CheckRegister(field, v.key(f), val); err != nil {
		return shadow.Version{}, false, s.holdOut(v, f, pact.ReasonValue, err.Error(), false)
	}
	version, err := s.settleVersion(v.key(f), on.version)
	if err != nil {
		return shadow.Version{}, false, err
	}
	d := draft{
		key: v.key(f), value: val, system: v.system, ahead: v.clockAhead, when: when,
		base: version.Base(), above: max(version.Stamp, on.above),
	}
	want, err := s.desiredRegister(v.key(f))
	if err != nil {
		return shadow.Version{}, false, err
	}
	saw, err := s.saw(d.base, &want)
	if err != nil {
		return shadow.Version{}, false, err
	}
	if saw || on.doubt {
		d.above = max(d.above, want.Op.Stamp)
	}
	if on.doubt {
		d.base.Pred, version = crdt.OpID{}, shadow.Version{}
	}
	op, ok, err := s.say(d)
	if err != nil || !ok {
		return op, ok, err
	}
	return op, true, s.claimed(v, field, op.ID, version)
}

// image notes that shown is an image of version.
func (s *step) image(v *recordCtx, f crdt.Field, shown tuple, version shadow.Version) {
	sh := v.shadow.Fields[f]
	if version.ID != sh.Version.ID {
		sh.Transition = nil
	}
	sh.Debounce = nil
	sh.Observed, sh.Version = shown, version
	v.shadow.Fields[f] = sh
	s.markShadowDirty(v.system, v.shadow)
}

// adopt notes that shown is an image of register r.
func (s *step) adopt(v *recordCtx, f crdt.Field, shown tuple, r *crdt.Register) error {
	version, err := s.versionOf(r)
	if err != nil {
		return err
	}
	if v.shadow.Fields[f].Version.ID != version.ID {
		v.line(s, f, journal.Unchanged, version.ID, "")
	}
	s.image(v, f, shown, version)
	return nil
}

// holdOut parks a local edit, and with it the inbound writes to its field.
func (s *step) holdOut(v *recordCtx, f crdt.Field, code, message string, quiet bool) error {
	if _, known := v.shadow.Fields[f]; !known && f.IsPart() { // else nobody would ask for it once it is gone
		v.shadow.Fields[f] = shadow.Field{}
		s.markShadowDirty(v.system, v.shadow)
	}
	return s.hold(Hold{
		System: v.system, Record: v.shadow.ID, Field: f, Key: v.shadow.Key,
		Code: code, Message: message, Outgoing: true, Quiet: quiet,
	})
}

// readable returns the value of a register if this site may act on it; ok is
// false for one that was never written, is sealed, or breaks the pact.
func readable(p *pact.Pact, r *crdt.Register) (value.Value, bool) {
	v, code, _ := check(p, r)
	return v, code == ""
}

// check opens a register's value and enforces this site's own pact; code is ""
// if all is well.
func check(p *pact.Pact, r *crdt.Register) (v value.Value, code, message string) {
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

// systemNow is the system's clock.
func (s *step) systemNow(ahead time.Duration) int64 { return s.now + ahead.Milliseconds() }
