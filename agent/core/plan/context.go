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

// This file has the [Context] of a record, and the gate [Admit], which decides whether a local record may sync. It also has
// [Origin], which keeps the content of one sync out of another sync when both have the same local record.

// Context names the record that the rules work on: its system and pact, what a read has returned, and its shadow. It lives for
// one step, and a stage cannot change it for the later stages; see [Planner.Plan].
type Context struct {
	// System is the name of the record's system.
	System string
	View
	// Pact is the part of the sync's pact that describes the system's record type.
	Pact *pact.Pact
	// Shadow is what the record contained at its last read. It is nil while the record has no link.
	Shadow *shadow.Record
	ReadInfo
	// Origin describes the parts of the record that other syncs have written.
	Origin Origin
	// FollowsParent is true if the record is in scope because its parent is shared, like the story of a labeled epic. It is
	// never set for a restricted record; see model.System.ChildrenFollow.
	FollowsParent bool
}

// View is a local record and its system in the form in which the rules see them. The first view is the record as it was read,
// and some rules return another. In the view from [ExpandSets], for example, each label of a ticket is a field of its own, both in
// the record and in the binding.
type View struct {
	// Sys is the system's configuration, with the binding adapted to this record.
	Sys model.System
	// Rec is the local record. It has only a key after a failed call, and is empty before a create. It is nil for a rule that runs
	// without any call to the system, as for an operator's command.
	Rec *connectors.Record
}

// ReadInfo describes the read that returned a record.
type ReadInfo struct {
	// ClockAhead is how far the system's clock is ahead of the agent's.
	ClockAhead time.Duration
	// ReadStartMillis is when the read started; 0 means now.
	ReadStartMillis int64
	// Attempts is how often the record's queued read or create has failed before.
	Attempts uint64
	// Backfill is true if a backfill job has chosen the record.
	Backfill bool
}

// Key returns the key of the linked record's register f. A follower, which is a ticket that only gets the status and comments of
// another shared record, uses the field registers of that record. Its reserved registers, such as its link, are its own.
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

// Observed returns the local values of f in the read. complete is false if the read lacks any of them.
func (rc *Context) Observed(f crdt.Field) (observed model.Tuple, complete bool) {
	return model.TupleOf(rc.Rec.Fields, rc.Locals(f))
}

// LocalName returns the number of the local record, such as OPS-12, or its key if the record has no number.
func (rc *Context) LocalName() string { return cmp.Or(rc.Rec.Number, string(rc.Rec.Key)) }

// IsRestricted reports whether the record must stay at this site. A record that is only inactive, like a product that was taken
// off sale, counts as restricted only while it has no link.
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

// Origin describes the parts of a local record that other syncs have written. For example, a ticket may be synced with a customer
// and with a supplier, and the customer's values must not reach the supplier unless the user has allowed that. The zero Origin
// describes a record without such parts.
type Origin struct {
	// Values has the local values that must not be sent, as the shadows and the intents of other syncs have them.
	Values []model.Tuple
	// Entries lists the collections, such as the comments, that the binding's expressions read and to which such a sync may have
	// added. Each is named by its model.EntriesField.
	Entries []string
	// TracedValues is like Values for links that have ended. It has the fingerprints of the values; see [Fingerprints].
	TracedValues []uint64
	// HasReplacedValues is true if the store still has fingerprints of values that the record no longer has. TracedValues omits
	// them.
	HasReplacedValues bool
	// TracedEntries has the EntryFingerprint of each comment or file that an ended link has added. The value is true if the entry
	// may be passed on.
	TracedEntries map[uint64]bool

	// Links has the record's links in the agent's other pacts.
	Links []NeighborLink
	// Source is the pact from whose partner the record came, or whose values the record has. It is "" if there is no such pact.
	Source crdt.Pact
	// Customer is the pact of another customer with whom the record is linked, or "". It is set only if this site is the provider
	// in both pacts.
	Customer crdt.Pact
	// KeptApart is true if the user has chosen that nothing passes from Source to this sync.
	KeptApart bool
	// Undecided is true if some of Values are not sent only because nobody has chosen whether they pass on.
	Undecided bool

	// FormerOwner is like Source and Customer for a link that has ended. It names the partner, or else the sync.
	FormerOwner string
	// InDoubt is true if the agent has created the record for a sync that the agent no longer knows.
	InDoubt bool
}

// NeighborLink is the link of the same local record in a neighbor, which is a system that syncs the same local records in another
// pact. It may also be a link that an operator has ended.
type NeighborLink struct {
	model.Neighbor
	// ID is the shared record in the neighbor's pact. It is zero if the record has neither a link nor an ended link there.
	ID crdt.RecordID
	// Shadow is the record's shadow in the neighbor. It is nil unless the record is linked there.
	Shadow *shadow.Record
	// Write is the neighbor's open write of the record, or nil.
	Write *Intent
}

// Claimant returns the other pact that keeps rc.Rec from entering this pact, or "". A record that has been in this pact before
// may return, unless another customer has it now.
func (rc *Context) Claimant() crdt.Pact {
	if rc.Shadow != nil {
		return rc.Origin.Customer
	}
	return cmp.Or(rc.Origin.Customer, rc.Origin.Source)
}

// isClaimed reports whether another sync, which may have ended, keeps rc.Rec from entering this sync.
func (rc *Context) isClaimed(c Claim) bool {
	// An ended sync keeps a record out only if this sync neither has a link for it nor continues an earlier sync that had one.
	isNewHere := rc.Shadow == nil && !c.Continues
	hadOtherSync := rc.Origin.FormerOwner != "" || rc.Origin.InDoubt
	return rc.Claimant() != "" || isNewHere && hadOtherSync
}

// IsUndecided reports whether the entry e may be a copy that another sync has added, although EntryFacts.Copies does not list it.
// That is possible while the other sync has not confirmed a write that adds an entry, or has not recovered its links after the
// store was lost or restored.
func (o *Origin) IsUndecided(env *Env, collection connectors.Collection, e *connectors.Entry) bool {
	return slices.ContainsFunc(o.Links, func(l NeighborLink) bool {
		isAdding := len(l.Write.Adds(collection)) > 0
		return isAdding || e.Author.Self && l.awaitsRecovery(env)
	})
}

// awaitsRecovery reports whether the link syncs, but its shadow has not been recovered since the store was lost or restored.
func (l *NeighborLink) awaitsRecovery(env *Env) bool {
	return l.Shadow != nil && l.Shadow.Generation < env.Self.Generation && !l.Shadow.State().IsPaused()
}

// Published is what the pact has about a record's link.
type Published struct {
	// Link is the record's link register for this system.
	Link crdt.Register
	// ShadowDigest is nil if Link does not name this local record.
	ShadowDigest *model.ShadowDigest
}

// Claim is the agent's own evidence that a local record belongs to a pact. It must come from the store,
// from a sealed link register or from a correlation key, and never from a value that a partner chooses,
// such as a record ID or a natural key. The zero Claim is that of any record in the system.
type Claim struct {
	// Linked is true if this agent has linked the record in this pact.
	Linked bool
	// Exempt is true if the record syncs without meeting the binding's match, because this agent created it in this pact or an
	// operator linked it. The exemption ends when the record first matches.
	Exempt bool
	// Continues is true if an earlier sync with the same other side had linked the record.
	Continues bool
	// Unselected is true if the record is shared only on request or by a backfill, and neither has happened.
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
	OtherPact                  // the record is in scope, but belongs or belonged to another pact; see Origin
	Erased                     // the record is the copy of an erased record; package erasure decides that
	Archived                   // the record is deleted, but a create with its natural key would restore it
	Admitted                   // values may be sent from the record, and written to it
)

// Admission is the result of [Admit].
type Admission struct {
	Verdict Verdict
	// Linkable is true if the record may have a link. Unless the record is admitted, that link is paused.
	Linkable bool
	// Matches is true if the record meets the binding's match.
	Matches bool
	// Problem is why the match cannot be evaluated, or nil.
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
	selected := (a.Matches || rc.FollowsParent) && !c.Unselected
	// KeepOutOfScope is the binding's setting that a linked record keeps syncing after it has stopped matching.
	needsNoMatch := c.Exempt || rc.Shadow.IsFollower() || c.Linked && rc.Sys.KeepOutOfScope
	inScope := selected || needsNoMatch
	// Another pact's claim keeps a record only from entering. It does not end a link that the record already has.
	belongsHere := c.Linked || c.Exempt || rc.Shadow.IsFollower()
	switch {
	case inScope && rc.IsRestricted():
		a.Verdict = Restricted
	case inScope && !belongsHere && rc.isClaimed(c):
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

// PactField returns the pact's field f, or a zero field if the pact has no such field, as for an element of a set.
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
