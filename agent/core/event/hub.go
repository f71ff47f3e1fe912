package event

import (
	"github.com/entente-sync/entente/crdt"
)

// This file has the events that come from the hub. A seq is the sequence number of an op among the ops of its author.

// AuthorState is what a hub knows about one author's ops in one pact. An author is one incarnation of an agent.
type AuthorState struct {
	Author   crdt.Author
	Seen     crdt.Seq // the last seq that was applied or refused
	Applied  crdt.Seq // the last seq that was applied
	Reseeded crdt.Seq // the last seq among the ops that members reseeded
}

// Handshake reports that a hub has accepted the agent for one pact. A new epoch resets the feed cursor and starts a reseed. The
// driver must finish the reseed (see [feed.NextReseedPart]) before it publishes, and must then subscribe from [txn.Cursor].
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

// Now implements Event.
func (e Handshake) Now() int64 { return e.NowMillis }

// MaxHandshakeAuthors limits Handshake.Authors. If the list is full, the hub is assumed to have all
// ops of older incarnations, because an outbox is sent in order.
const MaxHandshakeAuthors = 64

// FeedBatch is a part of a pact's feed, in offset order.
type FeedBatch struct {
	NowMillis int64
	Pact      crdt.Pact
	// Entries are the registers, each with its origin. The driver must have checked them with Keyring.Verify, and must have
	// moved the ops that failed to Unverified. Ops from a batch that the driver has found in the outbox are the agent's own, and
	// need neither the check nor a digest. The driver may set Op.Opened, so that the step need not decrypt the op.
	Entries    []crdt.Register
	Unverified []UnverifiedOp
	// Cursor is the position after the batch, and Head is the feed's head at that time. The feed is
	// caught up when the offsets are equal.
	Cursor crdt.Position
	Head   crdt.Offset
	// Lineage is the hub's lineage for the pact, or nil if it is unchanged.
	Lineage crdt.Lineage
}

// Now implements Event.
func (e FeedBatch) Now() int64 { return e.NowMillis }

// UnverifiedOp is an op from the feed with the error of its verification. The core only reports it.
type UnverifiedOp struct {
	Op  crdt.Op
	Err error
}

// ReseedAcked is the hub's response to one [feed.ReseedPart]. It may be delivered more than once.
type ReseedAcked struct {
	NowMillis         int64
	Pact              crdt.Pact
	Epoch             crdt.Epoch
	Next              []byte // feed.ReseedPart.Next of that part
	Accepted, Refused int    // numbers of registers
	Done              bool   // the hub accepted the last part
}

// Now implements Event.
func (e ReseedAcked) Now() int64 { return e.NowMillis }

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
	Reason  string      // for a refused op, a stable code such as "stamp.future"
	Offset  crdt.Offset // for an applied op, the feed position that covers it
	Sent    *crdt.Op    // the op itself, or nil; it saves decoding the outbox
}

// Acked is the hub's response to a published batch. It may be delivered more than once.
type Acked struct {
	NowMillis int64
	HubMillis int64 // the hub's clock at the response, zero if unknown
	Pact      crdt.Pact
	Epoch     crdt.Epoch
	Results   []OpResult // in the order of the ops
}

// Now implements Event.
func (e Acked) Now() int64 { return e.NowMillis }

// RereadFeed resets a pact's feed cursor to the start. Nothing is captured until the feed is caught up again. The event must be
// sent between two subscriptions, because a batch from the old subscription would move the cursor.
type RereadFeed struct {
	NowMillis int64
	Pact      crdt.Pact
}

// Now implements Event.
func (e RereadFeed) Now() int64 { return e.NowMillis }
