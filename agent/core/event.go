package core

import (
	"errors"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Event is an input of Step. Every event carries the driver's clock in Unix milliseconds. The clock
// may go backward, which costs precision but loses no data. The caller must not modify an event
// until Step returns.
type Event interface {
	Now() int64
}

// Opened must be the first event after the store is opened, and is sent once. Reads and lookups
// that were in flight are repeated, and writes that were in flight become ambiguous. The agent
// starts a new incarnation, because a store cannot prove that it is not an old backup.
type Opened struct {
	NowMillis int64
	// Entropy must be 32 fresh random bytes.
	Entropy [32]byte
	// Recovery is the RecoveryKey of an agent whose store was lost. It seeds a new store; if it is
	// zero, Entropy does.
	Recovery [32]byte
	// TakeOver reactivates this copy of the agent after another one superseded it. The other copy
	// then stops.
	TakeOver bool
	// Pauses take effect before any work starts. A system that is paused indefinitely keeps its
	// existing pause.
	Pauses []PauseCommand
}

// AuthorState is a hub's record of one author in one pact.
type AuthorState struct {
	Author   crdt.Author
	Seen     crdt.Seq // the last seq that was applied or refused
	Applied  crdt.Seq
	Reseeded crdt.Seq // the last seq among the ops that members reseeded
}

// Handshake reports that a hub accepted the agent for one pact. A new epoch resets the feed cursor
// and starts a reseed. The driver must finish that (see [NextReseedPart]) before it publishes, and
// then subscribe from [Cursor].
type Handshake struct {
	NowMillis int64
	HubMillis int64 // the hub's clock, zero if unknown
	Pact      crdt.Pact
	Epoch     crdt.Epoch
	Head      crdt.Offset
	Lineage   crdt.Lineage
	// Authors are the hub's records of this agent's newest incarnations, at most
	// MaxHandshakeAuthors.
	Authors []AuthorState
}

// MaxHandshakeAuthors limits Handshake.Authors. If the list is full, the hub is assumed to have all
// ops of older incarnations, because an outbox is sent in order.
const MaxHandshakeAuthors = 64

// FeedBatch is a part of a pact's feed, in offset order.
type FeedBatch struct {
	NowMillis int64
	Pact      crdt.Pact
	Entries   []crdt.Register // with their origins
	// Cursor is the position after the batch, and Head is the feed's head at that time. The feed is
	// caught up when the offsets are equal.
	Cursor crdt.Position
	Head   crdt.Offset
	// Lineage is the hub's knowledge of older epochs, or nil if it is unchanged.
	Lineage crdt.Lineage
}

// ReseedAcked is the hub's response to one [ReseedPart]. It may be delivered more than once.
type ReseedAcked struct {
	NowMillis         int64
	Pact              crdt.Pact
	Epoch             crdt.Epoch
	Next              []byte // ReseedPart.Next of that part
	Accepted, Refused int    // numbers of registers
	Done              bool   // the hub accepted the last part
}

// Outcome is the hub's decision on one op.
type Outcome uint8

// Outcomes. Zero is invalid.
const (
	OutcomeApplied Outcome = iota + 1
	OutcomeRefused         // permanent; the seq is used up, and Reason is set
	OutcomeRetry           // not processed: send the same bytes later
	OutcomeGap             // the op's predecessor is unknown: resend from the first op
)

// OpResult is the hub's result for one op.
type OpResult struct {
	Op      crdt.OpID
	Outcome Outcome
	Reason  string      // of a refusal: a stable code such as "stamp.future"
	Offset  crdt.Offset // of an applied op: the feed position that covers it
}

// Acked is the hub's response to a published batch. It may be delivered more than once.
type Acked struct {
	NowMillis int64
	HubMillis int64 // the hub's clock at the response, zero if unknown
	Pact      crdt.Pact
	Epoch     crdt.Epoch
	Results   []OpResult // in the order of the ops
}

// Listed is one page of Connector.Changes.
type Listed struct {
	NowMillis int64
	System    string
	Items     []connectors.Item
	Next      connectors.Cursor
	// More means that another page is available now, so the listing is incomplete.
	More bool
	// Elapsed is the duration of the call. Records that changed during it may be missing.
	Elapsed time.Duration
	// Rescan marks the first page after the cursor expired. Deletions in the gap
	// were missed, so a sweep starts.
	Rescan bool
}

// Hinted reports keys that may have changed, for example from a webhook. It only makes the agent
// read sooner: an unlinked key that is not found is left to the next listing.
type Hinted struct {
	NowMillis int64
	System    string
	Keys      []connectors.Key
	// Revisions has the revision that includes the change, for some of the keys.
	Revisions map[connectors.Key]string
}

// Observed is the result of a successful Read.
type Observed struct {
	NowMillis int64
	System    string
	Record    connectors.Record
	// ClockAhead is how far the system's clock is ahead of the driver's; zero
	// while unknown.
	ClockAhead time.Duration
}

// Fault is the part of a connector's error that the core needs.
type Fault struct {
	Class      connectors.Class
	Field      string // local field at fault, "" if unknown
	Message    string // truncated, without field values
	RetryAfter time.Duration
	MergedInto connectors.Key // as in connectors.Error
}

// FaultOf converts a connector's error to a Fault, and nil to nil. An error that is not a
// connectors.Error is classified as ambiguous.
func FaultOf(err error) *Fault {
	if err == nil {
		return nil
	}
	f := &Fault{Class: connectors.ClassOf(err), Message: "the connector gave no reason"}
	var e *connectors.Error
	if errors.As(err, &e) {
		f.Field, f.Message, f.RetryAfter, f.MergedInto = e.Field, e.Message, e.RetryAfter, e.MergedInto
	}
	return f
}

// ReadFailed is the result of a Read that failed for any reason.
type ReadFailed struct {
	NowMillis int64
	System    string
	Key       connectors.Key
	Fault     Fault
	// Priority is that of the Read.
	Priority connectors.Priority
	// ClockAhead is as in Observed.
	ClockAhead time.Duration
	oversize   bool // the record was read but is too large to store: see OversizeFallback
}

// Written is the result of a Write. If the write happened or may have, the driver reads the record
// back and includes it. Without Record, the core requests a Read.
type Written struct {
	NowMillis  int64
	System     string
	Intent     IntentID
	Receipt    connectors.Receipt // if Fault is nil
	Fault      *Fault             // nil if the write succeeded
	Record     *connectors.Record // read back after the write, nil if that failed
	ClockAhead time.Duration
	// Calls describes the API requests and their statuses, for the journal. It may be empty.
	Calls string
}

// Found is the result of a Find.
type Found struct {
	NowMillis int64
	System    string
	Intent    IntentID
	Keys      []connectors.Key // if Fault is nil; empty if no record is visible yet
	Fault     *Fault
}

// Woken reports that time has passed; the core has no timers of its own. Send it at the time that
// [Wake] requests, or every second.
type Woken struct {
	NowMillis int64
}

// ReleaseHoldCommand retries a held field or record after an operator fixed the cause. It is not an
// error if the hold no longer exists.
type ReleaseHoldCommand struct {
	NowMillis int64
	System    string
	Record    crdt.RecordID
	Field     crdt.Field // "" for the hold of the whole record
}

func (e Opened) Now() int64             { return e.NowMillis }
func (e Handshake) Now() int64          { return e.NowMillis }
func (e FeedBatch) Now() int64          { return e.NowMillis }
func (e ReseedAcked) Now() int64        { return e.NowMillis }
func (e Acked) Now() int64              { return e.NowMillis }
func (e Listed) Now() int64             { return e.NowMillis }
func (e Hinted) Now() int64             { return e.NowMillis }
func (e Observed) Now() int64           { return e.NowMillis }
func (e ReadFailed) Now() int64         { return e.NowMillis }
func (e Written) Now() int64            { return e.NowMillis }
func (e Found) Now() int64              { return e.NowMillis }
func (e Woken) Now() int64              { return e.NowMillis }
func (e ReleaseHoldCommand) Now() int64 { return e.NowMillis }
