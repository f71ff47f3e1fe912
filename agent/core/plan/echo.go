package plan

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// This file uses a record's history to tell who has changed a field. An echo of the agent's own write must not be sent, although
// the value differs from the shadow. A value that a user has changed and set back is sent, although it equals the shadow.

// Echo describes the history entry that set a field to its current value.
type Echo struct {
	// ByAgent is true if the agent made the change.
	ByAgent bool
	// ByAutomation is true if a rule or bot of the system made the change.
	ByAutomation bool
	// Written is true if the shadow's local value is the result of the agent's write.
	Written bool
	// Delay is the time between that write and the change.
	Delay time.Duration
	// Normalized is true if the change affected only case, spacing or markup.
	Normalized bool
}

// Decide reports whether the change is the agent's write, or an automation's normalization of that
// write within window.
func (e Echo) Decide(window time.Duration) bool {
	return e.ByAgent || e.ByAutomation && e.Written && e.Delay <= window && e.Normalized
}

// isEchoOfOwnWrite reports whether the agent wrote the observed value since the last capture, or an
// automation normalized the agent's write.
func isEchoOfOwnWrite(p *FieldPlanner, f crdt.Field, sh shadow.Field, observed model.Tuple) bool {
	locals := p.Locals(f)
	if !p.HasHistory(locals) || sh.Observed == "" && sh.Version.ID.IsZero() {
		return false
	}
	// It is no echo if the change is an edit that waits until it stops changing (a debounce), if an operator has accepted the
	// values of a restored system as edits, or if a rule has stored another value than the agent wrote.
	if sh.Debounce != nil || p.RestoreAccepted || slices.Contains(p.pass.replaced, f) {
		return false // the change began as an edit
	}
	if !p.Sys.Binding.Receives(f) {
		return false // the system is the only source of the field
	}
	last, ok := LastChange(p.Rec.History, locals)
	if !ok || !last.New.Equal(observed.Get(last.Field)) {
		return false
	}
	// A person may use the agent's account too. Attribute tells such changes from the agent's writes, but only among the new
	// changes. If an older change differs from the shadow, it is a held edit.
	isNew := len(ownAccountChanges(p, last.Field)) > 0
	echo := Echo{
		ByAgent: last.Actor.Self && isNew && !siblingMayHaveWritten(p, f, observed), ByAutomation: last.Actor.Automation, Written: sh.WroteMillis > 0,
		Delay:      last.At.Truncate(time.Millisecond).Sub(time.UnixMilli(sh.WroteMillis)),
		Normalized: last.Actor.Automation && differsOnlyInForm(p, f, observed, sh.Observed.Tuple()),
	}
	return echo.Decide(model.EchoWindow)
}

// siblingMayHaveWritten reports whether a change by the agent's account may be a write through a sibling, which is another
// binding of the agent that syncs the same local records. For this binding, such a write is an edit. A sibling may write an
// unsubscribe even to a record that it does not sync; see lifecycle.HoldOutOfScope.
func siblingMayHaveWritten(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	return p.HasSibling || len(p.Sys.Siblings) > 0 && prevails(p, f, observed)
}

// changedByUser reports whether the history shows that a user changed locals after both the last
// capture and the agent's last write. Changes by automations are skipped, because they may have
// reacted to the user's edit.
func changedByUser(p *FieldPlanner, locals []string) bool {
	for _, c := range slices.Backward(p.Rec.History) {
		switch {
		case c.ID == p.Shadow.HistoryID && c.ID != "": // changes of set elements have no ID
			return false
		case !slices.Contains(locals, c.Field), c.Actor.Automation:
			continue
		}
		return !c.Actor.Self
	}
	return false
}

// editedBack reports whether f has the values of its shadow, but a user has changed it and set it back
// since the last capture.
func editedBack(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	sh, locals := p.Shadow.Fields.Get(f), p.Locals(f)
	changes, complete := newChanges(p, locals)
	// The test needs a history without gaps since an earlier read that the store still knows. A field that the agent has just
	// written is left to Confirm.
	if !complete || p.Shadow.Updated == 0 || p.IsRebuilding() || isWriting(p.LastWrite, f) || !sh.Observed.Equal(observed) {
		return false
	}
	last, ok := LastChange(changes, locals)
	byUser := ok && !last.Actor.Self && !last.Actor.Automation
	return byUser && last.New.Equal(observed.Get(last.Field)) &&
		model.EqualTuple(InitialValues(changes, locals, observed), observed)
}

// captureEditBack handles a field that a user has changed and set back. It emits the shadow's value again, because the user's
// choice may be newer than another site's edit.
func captureEditBack(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	c := inspectChange(p, f, observed)
	// A local value may stand for several pact values, or for no pact value. Sending it again would then change the pact's value.
	inexact := c.OwnPerson || p.Shadow.Field(f).Person == shadow.PersonFallback || len(meaningsOf(p, f, observed)) > 1
	// If another version of the pact has this very value, the field only adopts that version.
	equalsOtherVersion := c.EqualsPact && c.want.Op.ID() != p.Shadow.Field(f).Version.ID
	if !c.Sends || c.Unmappable || inexact || equalsOtherVersion {
		captureValue(p, f, observed)
		return
	}
	checkAndEmitEdit(p, f, observed, &c)
}

// isStale reports whether the binding receives f, and the connector has flagged the last change of a local field of f as an
// accident. This is unrelated to a stale store. For example, a user has saved a form that was opened before the agent's write;
// see connectors.Record.Stale.
func isStale(p *FieldPlanner, f crdt.Field) bool {
	b := p.Sys.Binding
	if len(p.Rec.Stale) == 0 || !b.Receives(f) {
		return false
	}
	return slices.ContainsFunc(b.Locals(ruleOf(f)), func(name string) bool { return slices.Contains(p.Rec.Stale, name) })
}
