package effect

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Effect is an action that the driver performs after the event's transaction has committed. A Read
// may start earlier. The effects of one Step are independent and may run concurrently.
type Effect interface {
	effect()
}

// Publish signals that the outbox of a pact has ops to send. Rewind asks to resend from the first
// op, after event.OutcomeGap, event.OutcomeRetry or a handshake.
type Publish struct {
	Pact   crdt.Pact
	Rewind bool
}

// Read requests Connector.Read. The driver answers with Observed or event.ReadFailed. Config.InFlightMax
// limits a system's reads and writes together.
type Read struct {
	System string
	Key    connectors.Key
	// Priority ranks the call when the API quota runs low.
	Priority connectors.Priority
	// Listed means that a listing is the only reason for this read. The driver may
	// then answer with the record from that listing, unless it has read or written
	// the key since the listing started.
	Listed bool
}

// Write requests Connector.Write, followed by a read of the record if the write happened or may
// have. The driver answers with Written. A record has at most one write in flight.
type Write struct {
	System string
	Intent model.IntentID
	Write  connectors.Write
	// Unguarded is nil unless the write can lose a user's edit.
	Unguarded *Unguarded
	// Priority ranks the call when the API quota runs low.
	Priority connectors.Priority
}

// Find requests Finder.Find. The driver answers with Found.
type Find struct {
	System      string
	Intent      model.IntentID
	Correlation string
}

// Wake requests a Woken event at the given time. The earliest pending Wake counts, and an early
// Woken is harmless.
type Wake struct {
	AtMillis int64
}

// Notice is an occurrence to log and count. It contains no field values.
type Notice struct {
	Kind   NoticeKind
	System string // "" if it concerns no system
	Pact   crdt.Pact
	Record crdt.RecordID
	Field  crdt.Field
	Code   string // of a hold or a refusal; from a bounded set
}

// NoticeKind is a bounded set, usable as a metric label.
type NoticeKind string

// Kinds of notices.
const (
	NoticeHoldOpened   NoticeKind = "held"            // a hold was opened
	NoticeHoldClosed   NoticeKind = "hold_closed"     // a hold was closed
	NoticeShared       NoticeKind = "shared"          // a local record was shared
	NoticeEdit         NoticeKind = "edited"          // a local edit became an op
	NoticeUnsent       NoticeKind = "unsent"          // a local edit of a receive-only field was not sent
	NoticeClamped      NoticeKind = "clamped"         // an edit was dated in the future and counts as made now
	NoticeCreated      NoticeKind = "created"         // a record from the feed was created here
	NoticeUpdated      NoticeKind = "confirmed"       // an update was confirmed
	NoticeEntryWritten NoticeKind = "entry_confirmed" // a write of an entry was confirmed
	NoticeInDoubt      NoticeKind = "in_doubt"        // a write has an ambiguous result
	NoticeLateWrite    NoticeKind = "late"            // an ambiguous write took effect after its wait
	NoticeRefused      NoticeKind = "refused"         // the hub refused an op permanently
	NoticeStaleStore   NoticeKind = "stale_store"     // the hub has ops of this agent that the store lacks
	NoticeNewEpoch     NoticeKind = "new_epoch"
	NoticeRestored     NoticeKind = "restored" // an operator restored a losing value
	NoticeBraked       NoticeKind = "braked"   // a brake engaged
	NoticeResumed      NoticeKind = "resumed"  // a pause expired
	// NoticeOversize means that a local file is too large to be sent. Its hold is quiet.
	NoticeOversize NoticeKind = "oversize"
	// NoticeUnapplied means that a received version cannot be applied; see [published.UnappliedHolds].
	NoticeUnapplied NoticeKind = "unapplied"
	// NoticeSuperseded means that another copy of this agent has taken over.
	NoticeSuperseded NoticeKind = "superseded"
)

func (Publish) effect() {}
func (Read) effect()    {}
func (Write) effect()   {}
func (Find) effect()    {}
func (Wake) effect()    {}
func (Notice) effect()  {}

// ReadAttachment requests that a local attachment be read and hashed. The driver answers with
// event.AttachmentRead.
type ReadAttachment struct {
	System     string
	Key        connectors.Key
	Attachment string
	BytesMax   int64
}

// FetchAttachment requests the content of a remote attachment. The driver answers with
// event.AttachmentFetched.
type FetchAttachment struct {
	System string
	Entry  crdt.Key // the entry's register
	Parent crdt.RecordID
	Sum    [32]byte
	Bytes  int64
}

func (ReadAttachment) effect()  {}
func (FetchAttachment) effect() {}

// List requests Source.Scan for a job, or for the sweep if Job is 0. The driver answers with
// event.JobListed.
type List struct {
	System string
	Job    int64
	Cursor connectors.Cursor
}

func (List) effect() {}

// Unguarded lists the fields of an update that the system would overwrite without a trace
// if a user edited them after the read that the update was planned from.
type Unguarded struct {
	// Fields holds their values in that read.
	Fields map[string]value.Value
	// ReadAt is its Record.ReadAt.
	ReadAt time.Time
}
