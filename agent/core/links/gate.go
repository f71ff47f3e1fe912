package links

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
)

// Claim is the agent's own evidence that a local record belongs to a pact. It must come from the store,
// from a sealed link register or from a correlation key, and never from a value that a partner chooses,
// such as a record ID or a natural key. The zero Claim is that of any record in the system.
type Claim struct {
	// Linked means that this agent has linked the record in this pact.
	Linked bool
	// Exempt means that this agent created the record in this pact, or that an operator linked it, and
	// that it has not matched the binding since. See shadow.Record.Exempt.
	Exempt bool
	// Unselected means that the record is shared only on request or by a backfill, and neither has happened.
	Unselected bool
}

// Verdict states whether a local record may be synced, or why not.
type Verdict uint8

// The values of Verdict.
const (
	NoMatch     Verdict = iota // the binding's match is false
	MatchFailed                // the binding's match cannot be evaluated
	Unselected                 // see Claim.Unselected
	Restricted                 // the record is in scope, but restricted in its system
	OtherPact                  // the record is in scope, but belongs to another pact; see record.Context.Claimant
	Erased                     // the record is the copy of an erased one; package erasure decides that
	Deleted                    // the record is deleted, but a create with its natural key would restore it
	Admitted                   // values may be sent from the record, and written to it
)

// Admission is the result of [Admit].
type Admission struct {
	Verdict Verdict
	// Linkable reports whether the record may have a link. Unless it is admitted, that link is paused.
	Linkable bool
	// Matches reports whether the binding's match is true, and Problem why it has failed, if it has.
	Matches bool
	Problem *model.Problem
}

// Admit is the gate between a system and a pact: it decides whether the local record rc.Rec may be linked
// and synced. Every read passes it before anything is sent or written. The paths that link a record
// without reading it (lookup, merge, rebuild, an operator's command) therefore only determine the Claim
// of the next read.
func Admit(rc *record.Context, c Claim) Admission {
	var a Admission
	a.Matches, a.Problem = rc.Sys.Binding.InScope(rc.Rec.Fields)
	a.Matches = a.Matches && a.Problem == nil
	inScope := a.Matches && !c.Unselected || c.Exempt || rc.Shadow.IsFollower() || c.Linked && rc.Sys.KeepOutOfScope
	switch {
	case inScope && rc.IsRestricted():
		a.Verdict = Restricted
	case inScope && !c.Linked && !c.Exempt && !rc.Shadow.IsFollower() && rc.Claimant() != "":
		a.Verdict = OtherPact
	case inScope:
		a.Verdict = Admitted
	case c.Unselected:
		a.Verdict = Unselected
	case a.Problem != nil:
		a.Verdict = MatchFailed
	}
	a.Linkable = a.Verdict == Admitted || c.Linked || c.Exempt
	return a
}
