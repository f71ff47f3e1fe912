// Package effect defines the outputs of core.Step: the calls that the driver must make, the notices
// that it logs and counts, and the results of an operator's commands. Effects are plain values.
//
// Within agent, it may import model.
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

// Publish signals that the outbox of a pact has ops to send.
type Publish struct {
	Pact crdt.Pact
	// Rewind asks to send the outbox again from its first op. It is set after event.OutcomeGap, event.OutcomeRetry or a
	// handshake.
	Rewind bool
}

// Read requests Connector.Read. The driver answers with Observed or event.ReadFailed. System.Concurrency
// limits a system's reads and writes together.
type Read struct {
	System string
	Key    connectors.Key
	// Priority ranks the call when the API quota runs low.
	Priority connectors.Priority
	// Listed is true if a listing is the only reason for this read. The driver may then answer with the record from that
	// listing, unless it has read or written the key since the listing started.
	Listed bool
	// Expected is true if the record's absence would open a hold. The driver then rules out an outage before it reports the
	// absence.
	Expected bool
}

// Write requests Connector.Write. If the write has happened or may have happened, the driver then reads the record back. It
// answers with event.Written. A record has at most one write in flight.
type Write struct {
	System string
	Intent model.IntentRef
	Write  connectors.Write
	// Entry is the ID of the comment, worklog or attachment that is written, or zero.
	Entry crdt.RecordID
	// Files has the ID of each element of Write.Entry.Files. The driver supplies their contents.
	Files []crdt.RecordID
	// Large lists the values of Write.Fields that have value.KindLarge. The driver fetches their content.
	Large []LargeValue
	// Replaced lists the fields whose large values the write overwrites or deletes. No op has the content of a large value, so
	// the driver keeps the old content for a restore or an undo.
	Replaced []crdt.Field
	// Unguarded is nil unless the write can lose a user's edit.
	Unguarded *Unguarded
	// EndsBatch is set by the driver's engine, not by the core. It is true if the engine now waits for the results of this write
	// and of the earlier writes. No further write will join their batch.
	EndsBatch bool
	// Priority ranks the call when the API quota runs low.
	Priority connectors.Priority
}

// LargeValue names a value of a write that is too large for an op.
type LargeValue struct {
	Field  crdt.Field // the pact's field
	Local  string     // the local field that is written
	Author crdt.Site  // the site that has sent the value
}

// Unguarded lists the fields of an update for which a user's edit can get lost. An update is planned from a read. If a user
// edits one of these fields after that read, the system overwrites the edit without a trace.
type Unguarded struct {
	// Fields has the values that the fields had in that read.
	Fields map[string]value.Value
	// ReadAt is the Record.ReadAt of that read.
	ReadAt time.Time
}

// Find requests Finder.Find, which searches for the result of a create by its correlation key. The driver answers with
// event.Found.
type Find struct {
	System      string
	Intent      model.IntentRef
	Correlation string
}

// Wake requests a Woken event at the given time. The earliest pending Wake counts, and an early
// Woken is harmless.
type Wake struct {
	AtMillis int64
}

// Poll asks the driver to poll a system now. It needs no answer.
type Poll struct {
	System string
}

// ReadAttachment requests that a local attachment be read and hashed. The driver answers with
// event.AttachmentRead.
type ReadAttachment struct {
	Pact       crdt.Pact
	Record     crdt.RecordID // the record that Key is linked to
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

// List requests Source.Scan for a scan. The driver answers with event.ScanListed.
type List struct {
	System string
	Scan   model.ScanID
	Cursor connectors.Cursor
	// Records asks for Item.Record, and Times for Summary.Updated, if the connector can provide them.
	Records, Times bool
	// Attended is true if an operator is waiting for the result. Rejected credentials then fail the call instead of delaying it.
	Attended bool
}

// Inspect requests Connector.Read for a scan that changes nothing. The driver
// answers with event.Inspected.
type Inspect struct {
	System string
	Scan   model.ScanID
	Keys   []connectors.Key
}

// Plan requests previews of some records for a plan, which is a scan that shows what a candidate binding would do. The driver
// answers with event.Planned.
type Plan struct {
	System    string
	Scan      model.ScanID
	Keys      []connectors.Key // the local records to preview
	Uncreated []crdt.RecordID  // the shared records to preview, which have no local record
	Last      bool             // all records are planned, and the report is to be completed
}

func (Plan) effect()               {}
func (Publish) effect()            {}
func (Read) effect()               {}
func (Write) effect()              {}
func (Find) effect()               {}
func (Wake) effect()               {}
func (Poll) effect()               {}
func (ReadAttachment) effect()     {}
func (FetchAttachment) effect()    {}
func (List) effect()               {}
func (Inspect) effect()            {}
func (Notice) effect()             {}
func (CommandResult) effect()      {}
func (ResolveBrakeResult) effect() {}
