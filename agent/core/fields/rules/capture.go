package rules

import "time"

// Change describes a scalar or set element whose local value differs from its shadow.
type Change struct {
	Sends      bool // the binding sends the field
	HasValue   bool // the shadow has a local value
	HasVersion bool // the shadow has a version

	Unmappable bool // the binding cannot convert the local value
	Hidden     bool // it is the same person, whose address the system has stopped returning
	OwnPerson  bool // it is a person who cannot be identified, or removes one whom the pact does not have
	SameValue  bool // it stands for the same pact values as the shadow's local value, or more
	EqualsPact bool // it converts to the pact's current value
	LateWrite  bool // a write that timed out had this value, and no history identifies the author
	FreeText   bool // the field is a text, so that a user is unlikely to enter that value too
	Echo       bool // see [Echo]
	Stale      bool // the system suspects that it is no edit, and the binding can write the pact's value again
}

// CaptureAction is the decision about a [Change].
type CaptureAction string

// Capture actions. All but the holds store the local value in the shadow.
const (
	CaptureEmit          CaptureAction = "emit"            // emit an op
	CaptureInitialSync   CaptureAction = "initial sync"    // see [InitialScalar] and [InitialElement]
	CaptureAdopt         CaptureAction = "adopt"           // the value represents the pact's version
	CaptureEcho          CaptureAction = "echo"            // the agent's own write caused the change
	CaptureStale         CaptureAction = "stale"           // write the pact's value again, and keep this one as a conflict
	CaptureLateWrite     CaptureAction = "late write"      // confirm the write that timed out
	CaptureNoChange      CaptureAction = "no change"       // close the hold of an earlier edit
	CaptureIgnore        CaptureAction = "ignore"          // leave holds as they are
	CaptureKeepPerson    CaptureAction = "keep person"     // the change concerns only this site
	CaptureUnsent        CaptureAction = "unsent"          // report an edit that the binding does not send
	CaptureHoldUnmapped  CaptureAction = "hold unmapped"   // the value cannot be converted
	CaptureHoldLateWrite CaptureAction = "hold late write" // a late write and an edit look the same
)

// Decide returns whether the change is an edit, an echo or irrelevant.
func (c Change) Decide() CaptureAction {
	switch {
	case c.Unmappable && !c.HasValue && !c.Sends:
		return CaptureIgnore // a write-only system is empty after a lost store
	case c.Unmappable:
		return CaptureHoldUnmapped
	case c.Hidden:
		return CaptureIgnore
	case c.OwnPerson && c.HasValue && c.Sends:
		return CaptureKeepPerson
	case c.SameValue:
		return CaptureNoChange
	case c.EqualsPact:
		return CaptureAdopt // equal values do not conflict
	case c.Stale && c.HasVersion:
		return CaptureStale
	case c.LateWrite && c.Sends && !c.FreeText:
		return CaptureHoldLateWrite
	case c.LateWrite:
		return CaptureLateWrite
	case !c.Sends && c.HasValue && !c.Echo:
		return CaptureUnsent // never drop an edit silently
	case !c.Sends:
		return CaptureIgnore
	case c.Echo:
		return CaptureEcho
	case !c.HasValue && !c.HasVersion:
		return CaptureInitialSync
	}
	return CaptureEmit
}

// Echo describes the history entry that set a field to its current value.
type Echo struct {
	ByAgent      bool // the agent made the change
	ByAutomation bool
	Written      bool          // the shadow's local value is the result of the agent's write
	Delay        time.Duration // time between that write and the change
	Normalized   bool          // the change affected only case, spacing or markup
}

// Decide reports whether the change is the agent's write, or an automation's normalization of that
// write within window.
func (e Echo) Decide(window time.Duration) bool {
	return e.ByAgent || e.ByAutomation && e.Written && e.Delay <= window && e.Normalized
}
