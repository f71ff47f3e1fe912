package plan

import (
	"cmp"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// Context names the record that the rules work on: its system and pact, what a read has returned, and its shadow. It lives for
// one step.
type Context struct {
	// System is the name of the record's system.
	System string
	// Sys is the system's configuration, with the binding adapted to this record; see [ExpandSets].
	Sys model.System
	// Pact is the part of the sync's pact that describes the system's record type.
	Pact *pact.Pact
	// Rec is the local record as the system has returned it. After a failed call it has only a key, and it is nil if no call was made.
	Rec *connectors.Record
	// Shadow is what the record contained at its last read. It is nil while the record has no link.
	Shadow *shadow.Record
	ReadInfo
	// Origin describes the parts of the record that other syncs have written.
	Origin Origin
	// FollowsParent is true if the record is in scope because its parent is shared, like the story of a labeled epic. It is
	// never set for a restricted record; see model.System.ChildrenFollow.
	FollowsParent bool
}

// ReadInfo describes the read that returned a record.
type ReadInfo struct {
	ClockAhead      time.Duration // how far the system's clock is ahead of the agent's
	ReadStartMillis int64         // when the read started; 0 means now
	Attempts        uint64        // how often the record's work item has failed before
	Backfill        bool          // a backfill job has chosen the record
}

// Key returns the key of the linked record's register f. The fields of a follower are those of the record
// that it follows, but the reserved registers are its own.
func (rc *Context) Key(f crdt.Field) crdt.Key {
	if rc.Shadow.IsFollower() && f != "" && !f.Reserved() {
		return RegisterKey(rc.Pact, rc.Shadow.Follows.Record, f)
	}
	return RegisterKey(rc.Pact, rc.Shadow.ID, f)
}

// ChildKey returns the key of a register of an entry in the child collection field.
func (rc *Context) ChildKey(field crdt.Field, child crdt.RecordID, register crdt.Field) crdt.Key {
	return crdt.Key{Pact: rc.Pact.Name, Type: rc.Pact.EntriesType(field), Record: rc.AliasOf(child), Field: register}
}

// Locals returns the local fields that f is mapped to.
func (rc *Context) Locals(f crdt.Field) []string { return rc.Sys.Binding.Locals(f) }

// Observed returns the local values of f in the read. complete is false if the read lacks one of them.
func (rc *Context) Observed(f crdt.Field) (observed model.Tuple, complete bool) {
	return model.TupleOf(rc.Rec.Fields, rc.Locals(f))
}

// LocalName returns the number of the local record, or its key if it has none.
func (rc *Context) LocalName() string { return cmp.Or(rc.Rec.Number, string(rc.Rec.Key)) }

// IsRestricted reports whether the record must stay at this site. An inactive record must only while it
// is unlinked.
func (rc *Context) IsRestricted() bool {
	return rc.Sys.Binding.IsRestricted(rc.Rec) && (!rc.Rec.Inactive || rc.Shadow == nil)
}

// IsRebuilding reports whether the record's field shadows were lost and are not yet recovered.
func (rc *Context) IsRebuilding() bool { return rc.Shadow.Generation == 0 }

// RegisterKey returns the key of the register f of a shared record.
func RegisterKey(p *pact.Pact, id crdt.RecordID, f crdt.Field) crdt.Key {
	return crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: f}
}

// OutgoingHold returns a hold that keeps the changes of the whole linked record from being sent.
func (rc *Context) OutgoingHold(code, message string) model.Hold {
	return model.Hold{System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key, Code: code, Message: message, Outgoing: true}
}

// LocalHold returns a hold that keeps the local record from being sent. It needs no link: id is the ID of the record's holds.
func (rc *Context) LocalHold(id crdt.RecordID, code, message string) model.Hold {
	return model.Hold{Record: id, Key: rc.Rec.Key, Number: rc.Rec.Number, Code: code, Message: message, Outgoing: true}
}

// Origin describes the parts of a local record that other syncs have written. The zero Origin has none.
type Origin struct {
	// Values has the local values that must not be sent, as the shadows and the intents of other syncs have them.
	Values []model.Tuple
	// Entries has the model.EntriesField of each collection that expressions read, and to which such a sync may have added.
	Entries []string
	// TracedValues is like Values for links that have ended, and has fingerprints. HasReplacedValues means that the store has more.
	TracedValues      []uint64
	HasReplacedValues bool
	// TracedEntries has the EntryFingerprint of each entry that such a link has added, with true for those that may be passed on.
	TracedEntries map[uint64]bool

	Links    []NeighborLink
	Source   crdt.Pact // the pact from whose partner the record came, or whose values it has
	Customer crdt.Pact // the pact of another customer with whom the record is linked
	// KeptApart means that the user has chosen that nothing passes from Source to this sync.
	KeptApart bool
	// Undecided means that some of Values stay behind although nobody has chosen that.
	Undecided bool

	// FormerOwner is like Source and Customer for a link that has ended. It names the partner, or else the sync.
	FormerOwner string
	// InDoubt means that the agent has created the record for a sync that it no longer knows.
	InDoubt bool
}

// NeighborLink is the link of the same local record in another pact, or one that an operator has ended.
type NeighborLink struct {
	model.Neighbor
	ID     crdt.RecordID  // zero if there is neither
	Shadow *shadow.Record // nil unless it is linked
	Write  *Intent        // nil if none is open
}

// Claimant returns the pact that keeps rc.Rec from entering this one, or "". A record that has been in this pact
// before may return unless another customer has it now.
func (rc *Context) Claimant() crdt.Pact {
	if rc.Shadow != nil {
		return rc.Origin.Customer
	}
	return cmp.Or(rc.Origin.Customer, rc.Origin.Source)
}

// isClaimed reports whether another sync, which may have ended, keeps rc.Rec from entering this one.
func (rc *Context) isClaimed(c Claim) bool {
	return rc.Claimant() != "" || rc.Shadow == nil && !c.Continues && (rc.Origin.FormerOwner != "" || rc.Origin.InDoubt)
}

// IsUndecided reports whether an entry that Copies lacks may be one all the same, because another sync has not yet
// confirmed its write, or recovered its links.
func (o *Origin) IsUndecided(env *Env, collection connectors.Collection, e *connectors.Entry) bool {
	return slices.ContainsFunc(o.Links, func(l NeighborLink) bool {
		isAdding := len(l.Write.Adds(collection)) > 0
		return isAdding || e.Author.Self && l.Shadow != nil && l.Shadow.Generation < env.Self.Generation && !l.Shadow.State().IsPaused()
	})
}

// Published is what the pact has about a record's link.
type Published struct {
	Link crdt.Register
	// ShadowDigest is nil if Link does not name this local record.
	ShadowDigest *model.ShadowDigest
}

// Claim is the agent's own evidence that a local record belongs to a pact. It must come from the store,
// from a sealed link register or from a correlation key, and never from a value that a partner chooses,
// such as a record ID or a natural key. The zero Claim is that of any record in the system.
type Claim struct {
	// Linked means that this agent has linked the record in this pact.
	Linked bool
	// Exempt means that this agent created the record in this pact, or that an operator linked it, and
	// that it has not matched the binding since. See shadow.Record.Exempt.
	Exempt bool
	// Continues means that an earlier sync with the same other side had linked the record.
	Continues bool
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
	OtherPact                  // the record is in scope, but belongs to another pact, or did; see Origin
	Erased                     // the record is the copy of an erased one; package erasure decides that
	Archived                   // the record is deleted, but a create with its natural key would restore it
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
func Admit(rc *Context, c Claim) Admission {
	var a Admission
	a.Matches, a.Problem = rc.Sys.Binding.InScope(rc.Rec.Fields)
	a.Matches = a.Matches && a.Problem == nil
	inScope := (a.Matches || rc.FollowsParent) && !c.Unselected || c.Exempt || rc.Shadow.IsFollower() || c.Linked && rc.Sys.KeepOutOfScope
	switch {
	case inScope && rc.IsRestricted():
		a.Verdict = Restricted
	case inScope && !c.Linked && !c.Exempt && !rc.Shadow.IsFollower() && rc.isClaimed(c):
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

// PactField returns the pact's field f, or a zero field if there is none, as for an element of a set.
// The result must not be modified.
func (rc *Context) PactField(f crdt.Field) *pact.Field {
	if field, ok := rc.Pact.Field(f); ok {
		return field
	}
	return &noField
}

var noField pact.Field

// KeyOf returns the key of the register f of any record of the system's type.
func (rc *Context) KeyOf(id crdt.RecordID, f crdt.Field) crdt.Key { return RegisterKey(rc.Pact, id, f) }
