package event

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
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
	// Recovery is the txn.RecoveryKey of an agent whose store was lost. It seeds a new store; if it is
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
// and starts a reseed. The driver must finish that (see [hubsync.NextReseedPart]) before it publishes, and
// then subscribe from [txn.Cursor].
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

// ReseedAcked is the hub's response to one [hubsync.ReseedPart]. It may be delivered more than once.
type ReseedAcked struct {
	NowMillis         int64
	Pact              crdt.Pact
	Epoch             crdt.Epoch
	Next              []byte // hubsync.ReseedPart.Next of that part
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

// ReadFailed is the result of a Read that failed for any reason.
type ReadFailed struct {
	NowMillis int64
	System    string
	Key       connectors.Key
	Fault     model.Fault
	// Priority is that of the Read.
	Priority connectors.Priority
	// ClockAhead is as in Observed.
	ClockAhead time.Duration
	Oversize   bool // the record was read but is too large to store: see OversizeFallback
}

// Written is the result of a Write. If the write happened or may have, the driver reads the record
// back and includes it. Without Record, the core requests a Read.
type Written struct {
	NowMillis  int64
	System     string
	Intent     model.IntentID
	Receipt    connectors.Receipt // if Fault is nil
	Fault      *model.Fault       // nil if the write succeeded
	Record     *connectors.Record // read back after the write, nil if that failed
	ClockAhead time.Duration
	// Calls describes the API requests and their statuses, for the journal. It may be empty.
	Calls string
}

// Found is the result of a Find.
type Found struct {
	NowMillis int64
	System    string
	Intent    model.IntentID
	Keys      []connectors.Key // if Fault is nil; empty if no record is visible yet
	Fault     *model.Fault
}

// Woken reports that time has passed; the core has no timers of its own. Send it at the time that
// [effect.Wake] requests, or every second.
type Woken struct {
	NowMillis int64
}

func (e Opened) Now() int64      { return e.NowMillis }
func (e Handshake) Now() int64   { return e.NowMillis }
func (e FeedBatch) Now() int64   { return e.NowMillis }
func (e ReseedAcked) Now() int64 { return e.NowMillis }
func (e Acked) Now() int64       { return e.NowMillis }
func (e Listed) Now() int64      { return e.NowMillis }
func (e Hinted) Now() int64      { return e.NowMillis }
func (e Observed) Now() int64    { return e.NowMillis }
func (e ReadFailed) Now() int64  { return e.NowMillis }
func (e Written) Now() int64     { return e.NowMillis }
func (e Found) Now() int64       { return e.NowMillis }
func (e Woken) Now() int64       { return e.NowMillis }

// AttachmentRead is the result of a effect.ReadAttachment.
type AttachmentRead struct {
	NowMillis  int64
	System     string
	Key        connectors.Key
	Attachment string
	Sum        [32]byte // if Fault is nil
	Bytes      int64
	// Fault has ClassInvalid if the file is too large.
	Fault *model.Fault
}

// AttachmentFetched is the result of a effect.FetchAttachment. If Fault is nil, the content is in the
// spool.
type AttachmentFetched struct {
	NowMillis int64
	System    string
	Entry     crdt.Key
	Parent    crdt.RecordID
	Fault     *model.Fault
}

func (e AttachmentRead) Now() int64    { return e.NowMillis }
func (e AttachmentFetched) Now() int64 { return e.NowMillis }

// RereadFeed resets a pact's feed cursor to the start. Nothing is captured until the feed is caught
// up again. It must be sent between two subscriptions, because a batch from the old one would move
// the cursor.
type RereadFeed struct {
	NowMillis int64
	Pact      crdt.Pact
}

// JobListed is the result of a List.
type JobListed struct {
	NowMillis int64
	System    string
	Job       int64
	Items     []connectors.Item
	Next      connectors.Cursor
	More      bool
	Fault     *model.Fault // nil on success
}

func (e RereadFeed) Now() int64 { return e.NowMillis }
func (e JobListed) Now() int64  { return e.NowMillis }

// SyncRequested asks to sync one local record now. The record is read, and is shared even if its
// system is manual or it is older than System.BackfillBefore. The binding's scope, restrictions and
// brakes still apply.
type SyncRequested struct {
	NowMillis int64
	System    string
	Key       connectors.Key
}

func (e SyncRequested) Now() int64 { return e.NowMillis }

// OversizeFallback returns the event to process instead of one whose step exceeded a transaction,
// or nil if there is none. The fallback affects only the oversize record, so that all others keep
// syncing.
func OversizeFallback(ev Event) Event {
	switch e := ev.(type) {
	case Observed:
		return ReadFailed{NowMillis: e.NowMillis, System: e.System, Key: e.Record.Key, Oversize: true}
	case MergeCommand:
		if !e.Oversize {
			e.Oversize = true
			return e
		}
	case Written:
		if e.Record != nil {
			e.Record = nil // the record is read in a separate step
			return e
		}
	}
	return nil
}
