package wire

import (
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
	"github.com/entente-sync/entente/proto/ledger"
)

// Protocol is the protocol version that this package implements. A hub serves the agents of the previous release, and the other
// way around, so a release adds fields and raises [ledger.Level] instead of this number.
const Protocol = 3

// Limits of the protocol; both sides enforce them.
const (
	MaxBatchOps     = 1024
	MaxBatchBytes   = 1 << 20 // sum of OpBytes
	MaxInFlight     = 8       // batches awaiting their result
	MaxMessageBytes = 4 << 20
	MaxFeedEntries  = 1024
	MaxFeedBytes    = 1 << 20 // total size of the values; a single entry may exceed it
	MaxCredits      = 64      // unused credits of a subscriber; each allows one feed batch
	MaxPacts        = 256     // per handshake
	MaxLineage      = 1024    // forks per pact; each restore adds one
	// MaxReportedAuthors limits PactState.Authors. If the limit is reached, the ops of older
	// incarnations count as processed.
	MaxReportedAuthors = 64
	MaxReseedCursors   = 64 // per ReseedEnd

	maxSoftwareBytes = 255
	maxDocumentBytes = 1 << 20
	maxHostPortBytes = 255
	maxReasonBytes   = 63
	maxDriftMillis   = 1 << 40
	opOverheadBytes  = 192
)

// OpBytes returns the size of op for limits and quotas: the length of its names and value, plus 192
// bytes. It does not count the hashes of a pruned batch, which add at most 2.4 KiB.
func OpBytes(op *crdt.Op) int {
	author, pred := op.Author, op.Base.Pred.Author
	return opOverheadBytes + len(op.Key.Type) + len(op.Key.Field) + len(op.Value) +
		len(author.Site) + len(author.Agent) + len(pred.Site) + len(pred.Agent)
}

// HandshakeRequest starts a session.
type HandshakeRequest struct {
	Protocol    uint32 // 0 means Protocol
	Software    string // version for display, at most 255 bytes
	Incarnation uint64
	Pacts       []crdt.Pact  // at most MaxPacts
	Level       ledger.Level // 0 from an agent of 0.3
}

// HandshakeResponse describes the hub and the requested pacts.
type HandshakeResponse struct {
	Protocol   uint32 // 0 means Protocol
	Hub        string // 32 hexadecimal digits
	Epoch      crdt.Epoch
	TimeMillis int64         // the hub's clock
	MaxDrift   time.Duration // how far a stamp may be ahead of that clock
	Pacts      []PactState   // in the order of the request

	// Path is how the connection reaches the hub. It is not transmitted: Client.Handshake sets it
	// if package hubdial made the connection.
	Path string
}

// PactState is the status of one pact.
type PactState struct {
	Pact     crdt.Pact
	Refused  Reason // why the agent cannot sync the pact; if set, the following fields are empty
	Document []byte // canonical encoding of the active version
	Version  uint32
	Head     crdt.Offset
	Lineage  crdt.Lineage
	Authors  []AuthorState // the newest incarnations of the calling agent
}

// AuthorState is the hub's progress on the ops of one author in one pact.
type AuthorState struct {
	Author   crdt.Author
	Seen     crdt.Seq // highest sequence number (seq) that was applied or refused
	Applied  crdt.Seq // highest seq that was applied
	Reseeded crdt.Seq // highest seq among reseeded ops
}

// Batch is a sequence of ops in outbox order.
type Batch struct {
	ID    uint64 // chosen by the agent and echoed in the result
	Pact  crdt.Pact
	Epoch crdt.Epoch
	After crdt.OpID // the op before Ops[0] in the outbox; zero for the agent's first op
	Ops   []crdt.Op // 1 to MaxBatchOps, all of Pact
}

// Outcome is the result of one op.
type Outcome uint8

// Outcomes.
const (
	OutcomeApplied Outcome = 1 // durable and merged, as the winner, the loser or a duplicate
	OutcomeRefused Outcome = 2 // permanently refused; the seq is consumed
	OutcomeRetry   Outcome = 3 // not acknowledged; resend it later
	OutcomeGap     Outcome = 4 // the previous op is missing; rewind the outbox
)

func (o Outcome) String() string {
	names := [...]string{"none", "applied", "refused", "retry", "gap"}
	if int(o) < len(names) {
		return names[o]
	}
	return "unknown"
}

// OpResult is the result of one op.
type OpResult struct {
	Outcome Outcome
	Reason  Reason      // empty if applied
	Offset  crdt.Offset // if applied: the op may leave the outbox once the cursor reaches this
}

// BatchResult has one result per op of a Batch, or one per register of a ReseedBatch followed by
// one for its end.
type BatchResult struct {
	Batch      uint64
	Results    []OpResult
	TimeMillis int64         // the leader's clock
	RetryAfter time.Duration // minimum delay for OutcomeRetry, rounded up to milliseconds
	Leader     string        // host:port, for ReasonLeaderMoved
}

// ReseedBatch is one batch of a reseed; see Reseed in sync.proto.
type ReseedBatch struct {
	ID        uint64 // chosen by the agent and echoed in the result
	Pact      crdt.Pact
	Epoch     crdt.Epoch
	Registers []ReseedRegister // at most MaxBatchOps, all of Pact
	Lineage   crdt.Lineage     // in the first batch: ancestry of the epochs in which the registers were read
	End       *ReseedEnd       // in the last batch; all others must have registers
}

// ReseedRegister is a register as the agent read it from a feed.
type ReseedRegister struct {
	Op     crdt.Op
	Origin crdt.Position
	ReadAt crdt.Position // where the agent read it; zero if equal to Origin
}

// ReseedEnd completes a reseed.
type ReseedEnd struct {
	After   crdt.OpID       // the last op of the outbox that need not be published again
	Cursors []crdt.Position // how far each earlier epoch was read; at most MaxReseedCursors
}

// Entry is one version of a register in a feed.
type Entry struct {
	Offset   crdt.Offset
	Register crdt.Register
	Own      bool // see FeedClient.IsOwn; it is not transmitted
}

// FeedBatch is one part of a feed. A batch without entries is a heartbeat.
type FeedBatch struct {
	Entries     []Entry         // ascending by offset
	Encoded     *EncodedEntries // if not nil, it is sent in place of Entries
	Cursor      crdt.Position   // where to resume
	Head        crdt.Offset
	PactVersion uint32
	Lineage     crdt.Lineage // set in the first batch and whenever it has changed
	Full        []quota.Full // the members that have reached a storage limit
	SiteLimit   int64        // the bytes that the subscriber's site may store at the hub, or 0 if no limit is known
}
