package plan

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// State is what the rules know about one record. They never modify it.
//
// The fields up to Unconfirmed are always set. The others are stored facts, which most plans do not need. A State
// lists the ones that it lacks in Unloaded, and a plan that needs one of those returns a [Need] instead of a result.
// With a zero Unloaded, as in a test, a fact that is not set does not exist.
type State struct {
	Agent  Agent
	System string
	// Sys is the system as it applies to the record: each element of a set is a field of its own.
	Sys *model.System
	// Configured is the system's binding as it was loaded, with its optional interfaces.
	Configured model.Binding
	Pact       *pact.Pact

	Rec        *connectors.Record // the read; nil for a plan that follows none
	ClockAhead time.Duration      // how far the system's clock is ahead of the agent's
	// Released means that an operator accepted the record's state after a restore from backup as an edit.
	Released bool
	// OwnAccount lists the fields that were edited under the agent's account, but not by the agent; see [Attribute].
	OwnAccount []crdt.Field
	// Foreign lists the fields whose local values came from another sync, which does not pass them on to this one.
	Foreign []crdt.Field

	Shadow      *shadow.Record // has only an ID while the record is unlinked
	LastWrite   *Intent        // the write whose outcome Rec shows, or nil
	Unconfirmed []*Intent      // ambiguous writes that may still take effect

	Scratch *Scratch // may be nil

	Unloaded Fact
	Fields   map[crdt.Field]*FieldState

	NextSeq         crdt.Seq        // FactOutbox: the sequence number of the agent's next op
	Erased          bool            // FactOutbox: the record is erased, so that no op is emitted
	Pending         []*outbox.Entry // FactPending: the record's ops in the outbox, oldest first
	Outdated        []crdt.Field    // FactOutdated: the fields whose shadow has another version than the pact
	Feed            Feed            // FactFeed
	Lost            []Conflict      // FactLost: the open conflicts that this agent's edits have lost
	Skipped         []crdt.Field    // FactSkipped: the fields with a FieldState.Skip
	AllowedOut      uint64          // FactAllowedOut: how many more edits the brake lets the agent send
	AllowedIn       uint64          // FactAllowedIn: how many more fields the brake lets it write
	BackfilledUntil int64           // FactBackfill: content up to this time on the hub's clock is old; 0 if none is
	HasSibling      bool            // FactSibling: one of Sys.Siblings or Sys.Neighbors syncs the record too
	Sets            []Set           // FactSets: the mapped sets, ordered by name
	// Copies (FactCopies) has the stamps of the shared entries that the agent has copied to the record.
	Copies     map[EntryKey]crdt.Stamp
	Checkpoint *model.Checkpoint // FactCheckpoint: what the hub has of the shadow
	Inbox      []crdt.Register   // FactInbox: all received registers of the record
	OnlySystem bool              // FactInbox: no other system of the agent has the record's type
}

// FieldState holds the stored facts about one field or register. A nil pointer means that there is none.
type FieldState struct {
	Loaded Fact // those of State.Unloaded that are loaded for this field

	Register  *Register       // FactRegister: the newest of the received version and this agent's pending ops
	Delivered shadow.Version  // FactDelivered: the received version
	Received  *Register       // FactReceived: the same, with its value
	Parts     []*Register     // FactParts: the baseline and the shares of a counter
	Hold      *model.Hold     // FactHold
	Skip      *model.Decision // FactHold
	Pass      *model.Decision // FactPass
	Loop      *Loop           // FactLoop
	Element   Element         // FactElement

	Unsealable *model.Problem // FactSeal: why this agent cannot encrypt a value of the field

	Conflicts []Conflict    // FactConflicts: open and resolved
	Defended  *DefendedEdit // FactDefended
	// DefendedOp (FactDefendedOp) is Defended.Op, if that is current, pending, or the loser of an open conflict.
	DefendedOp *Register

	Conversions []*Conversion // FactConversion
}

// Fact is a set of the stored facts in a [State].
type Fact uint32

// Facts about a field, in its [FieldState].
const (
	FactRegister Fact = 1 << iota
	FactDelivered
	FactReceived
	FactParts
	FactHold
	FactPass
	FactLoop
	FactElement
	FactSeal
	FactConflicts
	FactDefended
	FactDefendedOp
	FactConversion

	// Facts about the record.

	FactOutbox
	FactPending
	FactOutdated
	FactFeed
	FactLost
	FactSkipped
	FactAllowedOut
	FactAllowedIn
	FactBackfill
	FactSibling
	FactSets
	FactCopies
	FactCheckpoint
	FactInbox

	// FieldFacts and AllFacts combine the above.
	AllFacts   = FactInbox<<1 - 1
	FieldFacts = FactOutbox - 1
)

// Need names facts that a plan needs and its State lacks.
type Need struct {
	Field      crdt.Field // for the FieldFacts among Facts
	Facts      Fact
	Conversion *Conversion // for FactConversion; has no result yet
}

// Agent describes the agent at the time of a plan.
type Agent struct {
	Author        crdt.Author
	NowMillis     int64
	AheadMillis   int64  // how far the agent's clock is ahead of the hub's
	StartedMillis int64  // the earliest time at which Author's incarnation can have started
	Generation    uint64 // see shadow.Record.Generation
}

// isAuthor reports whether author is this agent, in any incarnation.
func (a *Agent) isAuthor(author crdt.Author) bool {
	return author.Site == a.Author.Site && author.Agent == a.Author.Agent
}

// Register is a version of a register with its decrypted value.
type Register struct {
	crdt.Register
	Value value.Value
	// Problem is why this site rejects the value or cannot open it, or nil.
	Problem *model.Problem
}

// readable returns the value of r. It reports false if r is unwritten or has a Problem.
func (r *Register) readable() (value.Value, bool) { return r.Value, !r.IsZero() && r.Problem == nil }

// Feed is the agent's progress in the pact's feed.
type Feed struct {
	Offset, Head crdt.Offset
	Lineage      crdt.Lineage
}

// EntryKey identifies a local comment, worklog or file of a record.
type EntryKey struct {
	Collection connectors.Collection
	Key        string
}

// Conversion is a call of the binding for a field with references. Its result depends on the links of other
// records, and is therefore a stored fact.
type Conversion struct {
	Put   bool        // the call is Put, and not Get
	Value value.Value // the argument of Put, or the result of Get
	Local model.Tuple // the argument of both
	// Writes is the result of Put.
	Writes  model.Tuple
	Problem *model.Problem
}

// Set is a mapped set.
type Set struct {
	Name     crdt.Field
	TooLarge bool // it has more than MaxSetElements local items
}

// MaxSetElements limits the elements of one set in one record. A larger set is held.
const MaxSetElements = 1000

// Element describes an element of a set.
type Element struct {
	BothFilled bool // the set has elements both locally and in the pact
	SetSynced  bool // the set was synced before, so a new item is an edit
	// Outdated means that the element is a reference whose local item points to a record that is no longer its target.
	Outdated bool
}
