// Package event defines the inputs of core.Step: the results of the driver's calls to a system, the
// hub's responses, and the commands of an operator. Events are plain values.
//
// Within agent, it may import model.
package event

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// A call backs off if it has failed and waits for its retry.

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
	// Recovery is the seed for a new store, which is the secret from which the agent derives record IDs and keys. If it is zero,
	// Entropy is used instead. A given seed is normally the txn.RecoveryKey of a lost store, which the new store replaces.
	Recovery [32]byte
	// RecoveryUnused is true if no store is known to have used Recovery. The new store then counts as the agent's first, unless
	// the hub turns out to have ops of this agent.
	RecoveryUnused bool
	// TakeOver reactivates this copy of the agent after another copy has superseded it. The other copy then stops.
	TakeOver bool
	// Reload is true if this process has already run the store, and only the configuration has changed. The store cannot be
	// stale then, so the incarnation and its leases continue.
	Reload bool
	// Pauses take effect before any work starts. A system that is paused indefinitely keeps its
	// existing pause.
	Pauses []PauseCommand
}

// Now implements Event.
func (e Opened) Now() int64 { return e.NowMillis }

// Listed reports one page of Connector.Changes, which lists the records that have changed in a system.
type Listed struct {
	NowMillis int64
	System    string
	Items     []connectors.Item
	Next      connectors.Cursor
	// More is true if another page is available now, so the listing is incomplete.
	More bool
	// Behind is true if a database's log has entries that the server has not sent yet, even if More is false.
	Behind bool
	// Elapsed is the duration of the call. Records that changed during it may be missing.
	Elapsed time.Duration
	// Rescan is true for the first page after the cursor has expired. Deletions in the gap were missed, so a sweep starts.
	Rescan bool
	// Recovered is true for the first page after polls or writes have failed. Calls that back off are then repeated at once.
	Recovered bool
	// Probe is true if polls work but writes fail. One call that backs off is then repeated at once, to notice when writes work
	// again.
	Probe bool
	// Since is set on a first page that leaves out the records that were last changed before this time. These older records are
	// then listed separately.
	Since time.Time
	// Until is set on a page of the separate listing of older records, to the page's Query.Until. Next is then the cursor of
	// that separate listing.
	Until time.Time
	// Current is true if no Item.Record can be outdated, because the core has received no result of a read or write for any of
	// these records since the listing began. The core may then sync the records at once, instead of requesting reads.
	Current bool
	// ClockAhead is how far the system's clock is ahead of the driver's, or zero while that is unknown.
	ClockAhead time.Duration
}

// Now implements Event.
func (e Listed) Now() int64 { return e.NowMillis }

// Hinted reports keys that may have changed, for example from a webhook. It only makes the agent
// read sooner: an unlinked key that is not found is left to the next listing.
type Hinted struct {
	NowMillis int64
	System    string
	Keys      []connectors.Key
	// Revisions has the revision that includes the change, for some of the keys.
	Revisions map[connectors.Key]string
}

// Now implements Event.
func (e Hinted) Now() int64 { return e.NowMillis }

// Vanished reports linked records that a connectors.AbsenceChecker has proved not to exist.
type Vanished struct {
	NowMillis int64
	System    string
	Keys      []connectors.Key
	// Restored is true if the system has reported that it may have lost its latest changes (connectors.Error.Restored). The
	// records may then have been lost in a failover, and not deleted by a user.
	Restored bool
	// Logged is true if the agent is rebuilding its lost store for the table, and the table's log has a change of each of the
	// records after the position that the database keeps.
	Logged bool
}

// Now implements Event.
func (e Vanished) Now() int64 { return e.NowMillis }

// PositionLoaded reports the position that a table's database keeps, while the agent is rebuilding its lost store. Position is
// nil if the database has no position.
type PositionLoaded struct {
	NowMillis int64
	System    string
	Position  []byte
	// LastMark is the last mark that the agent has left in the database before it lost its store, or 0; see connectors.Rollback.
	LastMark int64
}

// Now implements Event.
func (e PositionLoaded) Now() int64 { return e.NowMillis }

// Restored reports that a table may have gone back in time, as when a dump is restored. It precedes all rows that
// were read from the restored table. A listing of all rows and RestoreChecked follow.
type Restored struct {
	NowMillis int64
	System    string
	Rollback  connectors.Rollback
}

// Now implements Event.
func (e Restored) Now() int64 { return e.NowMillis }

// RestoreChecked reports that all rows of a table were listed, and that the search for absent rows has ended. It is sent after
// the table was restored, or while the agent is rebuilding its lost store. The driver repeats the event while the core is still
// comparing the rows.
type RestoreChecked struct {
	NowMillis int64
	System    string
	// BeganMillis is when the search for absent rows began.
	BeganMillis int64
}

// Now implements Event.
func (e RestoreChecked) Now() int64 { return e.NowMillis }

// Sampled reports a sample of a table's rows. It precedes the Listed or Vanished events of a bulk of changes, so that a brake
// can stop the bulk as a whole. The driver keeps sending samples until the changed rows have been read; see waits.HandleSampled.
type Sampled struct {
	NowMillis int64
	System    string
	Sample    model.Sample
}

// Now implements Event.
func (e Sampled) Now() int64 { return e.NowMillis }

// Observed is the result of a successful Read.
type Observed struct {
	NowMillis int64
	System    string
	Record    connectors.Record
	// ClockAhead is how far the system's clock is ahead of the driver's; zero
	// while unknown.
	ClockAhead time.Duration
}

// Now implements Event.
func (e Observed) Now() int64 { return e.NowMillis }

// ReadFailed is the result of a Read that failed for any reason.
type ReadFailed struct {
	NowMillis int64
	System    string
	Key       connectors.Key
	Fault     model.Fault
	// Priority is the priority of the Read that has failed.
	Priority connectors.Priority
	// ClockAhead is as in Observed.
	ClockAhead time.Duration
	// Oversize is true if the record was read, but is too large to store; see OversizeFallback.
	Oversize bool
	// Alone is true if the failure is due to this record: polls work, and no other record of the same batch can have caused it.
	Alone bool
}

// Now implements Event.
func (e ReadFailed) Now() int64 { return e.NowMillis }

// Written is the result of a Write. If the write has happened or may have happened, the driver reads the record back and
// includes it. If Record is nil, the core requests a Read.
type Written struct {
	NowMillis  int64
	System     string
	Intent     model.IntentRef
	Receipt    connectors.Receipt // if Fault is nil
	Fault      *model.Fault       // nil if the write succeeded
	Record     *connectors.Record // read back after the write; nil if that read has failed
	ClockAhead time.Duration
	// Deleted has the last values of a deleted row; see connectors.WriteResult.
	Deleted map[string]value.Value
	// Calls describes the API requests and their statuses, for the journal. It may be empty.
	Calls string
}

// Now implements Event.
func (e Written) Now() int64 { return e.NowMillis }

// Results has the results of several calls, such as Observed and Written events, which one step handles in order. If that step
// exceeds a transaction, the driver must send the events separately.
type Results struct {
	NowMillis int64
	Events    []Event
}

// Now implements Event.
func (e Results) Now() int64 { return e.NowMillis }

// Found is the result of a Find.
type Found struct {
	NowMillis int64
	System    string
	Intent    model.IntentRef
	Keys      []connectors.Key // if Fault is nil; empty if no record is visible yet
	Fault     *model.Fault
}

// Now implements Event.
func (e Found) Now() int64 { return e.NowMillis }

// Woken reports that time has passed; the core has no timers of its own. Send it at the time that
// [effect.Wake] requests, or every second.
type Woken struct {
	NowMillis int64
	// System, unless it is empty, limits the step to the work of one system.
	System string
}

// Now implements Event.
func (e Woken) Now() int64 { return e.NowMillis }

// AttachmentRead is the result of an effect.ReadAttachment.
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

// Now implements Event.
func (e AttachmentRead) Now() int64 { return e.NowMillis }

// AttachmentFetched is the result of an effect.FetchAttachment. If Fault is nil, the content is in the spool, where the driver
// keeps files until they are written.
type AttachmentFetched struct {
	NowMillis int64
	System    string
	Entry     crdt.Key
	Parent    crdt.RecordID
	Fault     *model.Fault
}

// Now implements Event.
func (e AttachmentFetched) Now() int64 { return e.NowMillis }

// ScanListed is the result of a List. The driver may deliver a page in several parts. Partial is true for all parts but the
// last.
type ScanListed struct {
	NowMillis  int64
	System     string
	Scan       model.ScanID
	Partial    bool
	ClockAhead time.Duration // as in Observed
	Items      []connectors.Item
	Next       connectors.Cursor
	More       bool
	Fault      *model.Fault // nil on success
}

// Now implements Event.
func (e ScanListed) Now() int64 { return e.NowMillis }

// Inspected is the result of an Inspect.
type Inspected struct {
	NowMillis int64
	System    string
	Scan      model.ScanID
	// Results has an Observed or a ReadFailed for each key, in order.
	Results []Event
}

// Now implements Event.
func (e Inspected) Now() int64 { return e.NowMillis }

// Planned is the result of an effect.Plan.
type Planned struct {
	NowMillis int64
	System    string
	Scan      model.ScanID
	Records   int             // how many of the effect's records, from the first on, are done
	Report    []byte          // replaces the stored report
	Matched   []crdt.RecordID // the shared records to which the local records would be linked
	Ended     bool            // the report is final
	Fault     *model.Fault    // why the remaining records are not done, or nil
}

// Now implements Event.
func (e Planned) Now() int64 { return e.NowMillis }

// SyncRequested asks to sync one local record now. The record is read, and is shared even if its system shares records only on
// request (System.Manual), or it is older than System.BackfillBefore. The binding's scope, restrictions and brakes still apply.
type SyncRequested struct {
	NowMillis int64
	System    string
	Key       connectors.Key
	// ShareErased shares the record, as a new one, even if it is the copy of an erased record.
	ShareErased bool
	// ShareUnlinked shares the record even if it was unlinked earlier, which otherwise keeps it from being shared again.
	ShareUnlinked bool
}

// Now implements Event.
func (e SyncRequested) Now() int64 { return e.NowMillis }

// OversizeFallback returns the event to process in place of ev, after the step for ev has exceeded a transaction. It returns nil
// if ev has no fallback. The fallback affects only the oversize record, so that all other records keep syncing.
func OversizeFallback(ev Event) Event {
	switch e := ev.(type) {
	case Observed:
		return ReadFailed{NowMillis: e.NowMillis, System: e.System, Key: e.Record.Key, Oversize: true}
	case Listed:
		if e.Current {
			e.Current = false // each record is read in a separate step
			return e
		}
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
		if e.Deleted != nil {
			e.Deleted = nil // an undo brings back only the synced columns
			return e
		}
	}
	return nil
}
