package fields

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/conflicts"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/fields/rules"
	"github.com/entente-sync/entente/agent/core/fields/sets"
	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/loops"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Capture turns local edits into ops. in is the record's open write, or nil; its fields are
// skipped.
func Capture(t *txn.Txn, rc *record.Context, in *intents.Intent) error {
	if err := sets.HoldOversize(t, rc); err != nil {
		return err
	}
	for _, f := range rc.Sys.Binding.Fields() {
		if isWriting(in, f) {
			continue
		}
		if err := KindOf(rc.Pact, f).Capture(t, rc, f); err != nil {
			return err
		}
	}
	return nil
}

func (scalar) Capture(t *txn.Txn, rc *record.Context, f crdt.Field) error {
	locals := rc.Sys.Binding.Locals(f)
	if isUntouched(rc, f, locals) {
		return closeHoldIfReverted(t, rc, f)
	}
	observed, ok := model.TupleOf(rc.Rec.Fields, locals)
	if !ok {
		return nil // the system did not return the field
	}
	if continueRevert(t, rc, f, observed) {
		return nil
	}
	if captured, err := captureAutomated(t, rc, f, observed); err != nil || captured {
		return err
	}
	if editedBack(rc, f, observed) {
		return captureEditBack(t, rc, f, observed)
	}
	if err := captureHiddenUnsubscribe(t, rc, f, observed); err != nil {
		return err
	}
	return captureValue(t, rc, f, observed)
}

// isUntouched reports whether f has the values of its shadow, and nothing hints at an edit that has
// been undone. That is true of most fields.
func isUntouched(rc *record.Context, f crdt.Field, locals []string) bool {
	sh := rc.Shadow.Fields.Get(f)
	return sh.Debounce == nil && sh.Reverting == "" && sh.Observed.Matches(rc.Rec.Fields, locals) &&
		(len(rc.Rec.History) == 0 || !changedByUser(rc, locals) && !isConsent(rc, f))
}

// editedBack reports whether f has the values of its shadow, but a user has changed it and set it back
// since the last capture.
func editedBack(rc *record.Context, f crdt.Field, observed model.Tuple) bool {
	sh, locals := rc.Shadow.Fields.Get(f), rc.Sys.Binding.Locals(f)
	changes, complete := newChanges(rc, locals)
	if !complete || rc.Shadow.Updated == 0 || rc.IsRebuilding() || isWriting(rc.LastWrite, f) || isConsent(rc, f) || !sh.Observed.Equal(observed) {
		return false
	}
	last, ok := history.LastChange(changes, locals)
	return ok && !last.Actor.Self && !last.Actor.Automation && last.New.Equal(observed[last.Field]) &&
		model.EqualTuple(history.InitialValues(changes, locals, observed), observed)
}

// captureEditBack emits the shadow's value again, because it may be newer than another site's edit.
func captureEditBack(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error {
	c, err := inspectChange(t, rc, f, observed)
	if err != nil {
		return err
	}
	// Sent again, a value that stands for several, or for none, would change the pact's.
	inexact := c.OwnPerson || rc.Shadow.Fields.Get(f).Person == shadow.PersonFallback || len(meaningsOf(t, rc, f, observed)) > 1
	if !c.Sends || c.Unmappable || inexact || c.EqualsPact && c.want.Op.ID() != rc.Shadow.Fields.Get(f).Version.ID {
		return captureValue(t, rc, f, observed)
	}
	return checkAndEmitEdit(t, rc, f, observed, &c)
}

// captureValue compares the local values of a field with its shadow.
func captureValue(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error {
	b, sh := rc.Sys.Binding, rc.Shadow.Fields.Get(f)
	if sh.Observed != "" && sh.Observed.Equal(observed) {
		if sh.Debounce != nil || sh.Reverting != "" { // a user has set the field back
			record.SetShadowField(t, rc, f, observed, sh.Version)
		}
		return closeHoldIfReverted(t, rc, f)
	}
	if sh.Debounce == nil && atIntermediateStatus(rc, f, observed) && !changedByUser(rc, b.Locals(f)) { // a transition by the agent that took effect late
		recordIntermediateStatus(t, rc, f, observed, t.SystemNow(rc.ClockAhead))
		continueRevert(t, rc, f, observed)
		return nil
	}
	if waits, err := debounceEdit(t, rc, f, observed); err != nil || waits {
		return err
	}
	return captureChange(t, rc, f, observed)
}

// captureChange handles a field whose local values differ from its shadow.
func captureChange(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error {
	c, err := inspectChange(t, rc, f, observed)
	if err != nil {
		return err
	}
	version := rc.Shadow.Fields.Get(f).Version
	action := c.Decide()
	if action == rules.CaptureEmit || action == rules.CaptureHoldLateWrite {
		// If not even an opt-in could replace the pact's unsubscribe, no hold or brake may delay its write.
		overruled, err := isOverruled(t, rc, f, value.Text(pact.Subscribed), editBase{version: version})
		if err != nil {
			return err
		}
		if overruled && !showsUnsubscribe(rc, f, observed) {
			return overrule(t, rc, f, observed)
		}
	}
	switch action {
	case rules.CaptureEmit:
		return checkAndEmitEdit(t, rc, f, observed, &c)
	case rules.CaptureInitialSync:
		if t.LacksKey(&c.want) {
			return nil // the decision needs both values
		}
		return KindOf(rc.Pact, f).initialSync(t, rc, f, observed, c.val)
	case rules.CaptureAdopt:
		if err := record.AdoptRegister(t, rc, f, observed, &c.want); err != nil {
			return err
		}
		if err := conflicts.CloseIfAgreed(t, rc, f); err != nil {
			return err
		}
		return holds.Close(t, rc.System, rc.Shadow.ID, f)
	case rules.CaptureEcho:
		rc.JournalField(t, f, journal.Echo, version.ID, "echo.consequence")
		if sh := rc.Shadow.Fields.Get(f); differsOnlyInForm(rc, f, observed, sh.Observed.Tuple()) {
			record.SetUnsharedField(t, rc, f, observed, version, sh.Unshared)
		} else { // Plan writes the pact's value
			record.SetUnsharedField(t, rc, f, observed, shadow.Version{}, shadow.UnsharedOwnAccount)
		}
		return holds.Close(t, rc.System, rc.Shadow.ID, f)
	case rules.CaptureStale: // Plan writes the pact's value
		record.SetUnsharedField(t, rc, f, observed, shadow.Version{}, shadow.UnsharedStale)
		return closeHoldIfReverted(t, rc, f)
	case rules.CaptureNoChange:
		record.SetUnsharedField(t, rc, f, observed, version, rc.Shadow.Fields.Get(f).Unshared)
		return closeHoldIfReverted(t, rc, f)
	case rules.CaptureKeepPerson:
		return captureOwnPerson(t, rc, f, observed)
	case rules.CaptureLateWrite:
		return confirmLateValue(t, rc, f, observed, c.late)
	case rules.CaptureHoldLateWrite:
		return holdLateValue(t, rc, f, c.late)
	case rules.CaptureHoldUnmapped:
		if rc.IsRebuilding() && !c.HasValue && c.problem.Code == holds.CodeRefUnresolved && !f.IsPart() {
			return recoverUnresolved(t, rc, f, observed, c.problem)
		}
		return refs.HoldUnmappableEdit(t, rc, f, c.problem)
	case rules.CaptureUnsent:
		rc.JournalField(t, f, journal.Unsent, version.ID, "")
		t.AddEffect(effect.Notice{Kind: effect.NoticeUnsent, System: rc.System, Pact: rc.Pact.Name, Record: rc.Shadow.ID, Field: f})
		record.SetUnsharedField(t, rc, f, observed, version, shadow.UnsharedOneWay)
		return nil
	case rules.CaptureIgnore:
		if !c.HasValue && !c.HasVersion {
			SetFirstValue(t, rc, f, observed, initialReason(rc, f))
			return nil
		}
	}
	record.SetShadowField(t, rc, f, observed, version)
	return nil
}

// change holds the facts about a changed field, and the values that acting on them requires.
type change struct {
	rules.Change
	val     value.Value     // the local value, converted
	problem *model.Problem  // set if Unmappable
	want    crdt.Register   // the pact's version
	late    *intents.Intent // set if LateWrite
	// wanted is the value of want, if that is readable.
	wanted   value.Value
	readable bool
}

// inspectChange gathers the facts about a field whose local values differ from its shadow.
func inspectChange(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) (c change, err error) {
	b, sh := rc.Sys.Binding, rc.Shadow.Fields.Get(f)
	c.val, c.problem = outgoingValue(rc, f, observed)
	c.Change = rules.Change{Sends: b.Sends(f), HasValue: sh.Observed != "", HasVersion: !sh.Version.ID.IsZero(), Unmappable: c.problem != nil}
	if c.Unmappable {
		return c, nil
	}
	if c.Hidden, err = addressHidden(t, rc, f, observed); err != nil {
		return c, err
	}
	c.SameValue = c.HasValue && keepsMeaning(t, rc, f, sh.Observed.Tuple(), observed, c.val)
	if c.want, err = t.DesiredRegister(rc.Key(f)); err != nil {
		return c, err
	}
	c.wanted, c.readable = txn.ReadableValue(t, rc.Pact, &c.want)
	if c.val, err = restoreTruncatedEnd(t, rc, f, observed, c.val); err != nil {
		return c, err
	}
	c.late, c.Stale = lateWriterOf(rc, f, observed), isStale(rc, f)
	c.LateWrite, c.FreeText, c.Echo = c.late != nil, isFreeText(rc, f), isEchoOfOwnWrite(t, rc, f, sh, observed)
	// A user's unsubscribe is sent even if the pact has one, because an opt-in may already follow that.
	repeats := c.HasValue && c.Sends && !c.LateWrite && !c.Echo && showsUnsubscribe(rc, f, observed)
	c.EqualsPact = !repeats && c.readable && (c.wanted.Equal(record.WithUnmappedParts(t, rc, f, c.val, &c.want)) || standsFor(t, rc, f, observed, c.wanted))
	c.OwnPerson = isUnidentified(rc, f, observed) || sh.Person != shadow.PersonShared && c.val.IsNull() && !c.EqualsPact
	return c, nil
}

// isStale reports whether the agent writes f, and the system marks one of its local fields in
// connectors.Record.Stale.
func isStale(rc *record.Context, f crdt.Field) bool {
	b := rc.Sys.Binding
	if len(rc.Rec.Stale) == 0 || !b.Receives(f) {
		return false
	}
	if set, element := f.ElementOf(); element {
		f = set
	}
	return slices.ContainsFunc(b.Locals(f), func(name string) bool { return slices.Contains(rc.Rec.Stale, name) })
}

// checkAndEmitEdit calls emitEdit for an edit of the shadow's version. It holds the edit instead if
// it cannot be merged into the pact's version, is part of a sync loop, or is stopped by the brake.
func checkAndEmitEdit(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, c *change) error {
	sh, when := rc.Shadow.Fields.Get(f), editTimeOf(rc, f, observed)
	val, problem := mergeLossyEdit(rc, f, observed, c)
	if problem != nil {
		return holdOutgoing(t, rc, f, problem)
	}
	if held, err := loops.Detect(t, rc, f, observed, when); err != nil || held {
		return err
	}
	if stopped, err := applyOutgoingBrake(t, rc, f); err != nil || stopped {
		return err
	}
	if at, ok := rc.Backdated[f]; ok {
		when.At = at
	}
	reportSharedAccount(t, rc, f)
	return emitEdit(t, rc, f, observed, val, editBase{version: sh.Version}, when)
}

// isEchoOfOwnWrite reports whether the agent wrote the observed value since the last capture, or an
// automation normalized the agent's write.
func isEchoOfOwnWrite(t *txn.Txn, rc *record.Context, f crdt.Field, sh shadow.Field, observed model.Tuple) bool {
	locals := rc.Sys.Binding.Locals(f)
	if !history.Covers(&rc.Sys.Capabilities, locals) || sh.Observed == "" && sh.Version.ID.IsZero() {
		return false
	}
	if sh.Debounce != nil || rc.Released || slices.Contains(rc.Replaced, f) {
		return false // the change began as an edit
	}
	if !rc.Sys.Binding.Receives(f) {
		return false // the system is the only source of the field
	}
	last, ok := history.LastChange(rc.Rec.History, locals)
	if !ok || !last.New.Equal(observed[last.Field]) {
		return false
	}
	// Attribute has checked only the new changes. An older one that differs from the shadow is a held edit.
	isNew := len(ownAccountChanges(rc, last.Field)) > 0
	echo := rules.Echo{
		ByAgent: last.Actor.Self && isNew && !siblingMayHaveWritten(rc, f, observed), ByAutomation: last.Actor.Automation, Written: sh.WroteMillis > 0,
		Delay:      last.At.Truncate(time.Millisecond).Sub(time.UnixMilli(sh.WroteMillis)),
		Normalized: last.Actor.Automation && differsOnlyInForm(rc, f, observed, sh.Observed.Tuple()),
	}
	return echo.Decide(model.EchoWindow)
}

// siblingMayHaveWritten reports whether a change by the agent's account may be a write through
// another binding, which is an edit for this one. See creates.HoldOutOfScope for unsubscribes.
func siblingMayHaveWritten(rc *record.Context, f crdt.Field, observed model.Tuple) bool {
	return rc.HasSibling || len(rc.Sys.Siblings) > 0 && showsUnsubscribe(rc, f, observed)
}

// changedByUser reports whether the history shows that a user changed locals after both the last
// capture and the agent's last write. Changes by automations are skipped, because they may have
// reacted to the user's edit.
func changedByUser(rc *record.Context, locals []string) bool {
	for _, c := range slices.Backward(rc.Rec.History) {
		switch {
		case c.ID == rc.Shadow.HistoryID && c.ID != "": // changes of set elements have no ID
			return false
		case !slices.Contains(locals, c.Field), c.Actor.Automation:
			continue
		}
		return !c.Actor.Self
	}
	return false
}

// outgoingValue returns the pact value to send for local values of f. It is null for a person whom
// the binding cannot map, such as a group.
func outgoingValue(rc *record.Context, f crdt.Field, local model.Tuple) (value.Value, *model.Problem) {
	val, problem := rc.Sys.Binding.Get(f, local)
	if problem != nil && problem.UnknownPerson {
		return value.Null(), nil
	}
	return val, problem
}

// editTimeOf returns when the observed values of f were set. Changes to other fields during the
// debounce time do not make them newer.
func editTimeOf(rc *record.Context, f crdt.Field, observed model.Tuple) history.EditTime {
	rec, before := rc.Rec, rc.Shadow.Updated
	if d := rc.Shadow.Fields.Get(f).Debounce; d != nil && d.UpdatedMillis != 0 && d.Digest == model.Digest(observed) {
		then := *rec
		then.Updated = time.UnixMilli(d.UpdatedMillis)
		rec, before = &then, d.BeforeMillis
	}
	return history.EstimateEditTime(&rc.Sys.Capabilities, rec, rc.Sys.Binding.Locals(f), observed, before)
}
