package event

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file has the events by which an operator's commands reach the core. In all of them, By names the operator, and Reason is
// the operator's own explanation.
//
// A scan walks all records of a system. A job is a scan that syncs them: a backfill shares existing records, a resync reads the
// linked records again, and a rebind applies a changed binding. A verification only compares the records with the pact. A plan
// previews a binding that is not active yet.

// ResolveBrakeCommand releases or discards the changes that a brake holds. One event handles one batch of holds, and produces an
// effect.ResolveBrakeResult with the cursor for the next batch. The last batch disengages the brake.
type ResolveBrakeCommand struct {
	NowMillis  int64
	System     string
	Kind       model.BrakeKind
	Discard    bool   // discard the changes instead of releasing them
	After      []byte // effect.ResolveBrakeResult.Next of the previous batch
	By, Reason string
	// BeforeMillis, if not 0, excludes the holds that were opened at or after that time. The brake keeps opening holds between
	// batches, and the operator has not reviewed the new holds.
	BeforeMillis int64
}

// Now implements Event.
func (e ResolveBrakeCommand) Now() int64 { return e.NowMillis }

// RestoreCommand restores the value of an edit that lost a conflict. It emits an op based on both
// the current version and the loser, which closes the conflict. It produces an effect.CommandResult.
type RestoreCommand struct {
	NowMillis int64
	Pact      crdt.Pact
	Type      crdt.Type // "" means the pact's first
	Record    crdt.RecordID
	Field     crdt.Field
	Op        crdt.OpID // the edit that lost
	// Current, unless zero, is the version that the operator has seen. The command is refused if another version is current.
	Current crdt.OpID
	// Keep closes the conflict with the current value instead of the losing value.
	Keep bool
}

// Now implements Event.
func (e RestoreCommand) Now() int64 { return e.NowMillis }

// ReleaseHoldCommand retries a held field or record after an operator fixed the cause. It is not an
// error if the hold no longer exists.
type ReleaseHoldCommand struct {
	NowMillis int64
	System    string
	Record    crdt.RecordID
	Field     crdt.Field // "" for the hold of the whole record
}

// Now implements Event.
func (e ReleaseHoldCommand) Now() int64 { return e.NowMillis }

// ResolveHoldCommand acknowledges or skips a hold whose cause is not fixed. An acknowledged hold
// stays open but stops alerting. With Skip, the held change is discarded: an incoming version is
// ignored until a newer one arrives, and a local edit stays unsent until the field is overwritten
// or edited again. It produces an effect.CommandResult.
type ResolveHoldCommand struct {
	NowMillis  int64
	System     string
	Record     crdt.RecordID
	Field      crdt.Field // "" for the hold of the whole record
	Skip       bool
	By, Reason string
	// Choice, if set, answers the question that the hold asks. The hold is then neither acknowledged nor skipped.
	Choice model.Choice
	// LinkBy lists the fields by which model.ChooseLink matches records. If it is empty, the records' numbers are compared.
	LinkBy []crdt.Field
}

// Now implements Event.
func (e ResolveHoldCommand) Now() int64 { return e.NowMillis }

// StartScanCommand starts a scan. It produces an effect.CommandResult. A rebind that cannot start now runs after the current
// job. If a verification is requested while a verification is running, the result is AlreadyDone.
type StartScanCommand struct {
	NowMillis int64
	System    string
	Kind      model.ScanKind
	By        string
	// SinceMillis excludes the records that were last changed before this time. A job excludes only unlinked records.
	SinceMillis int64
	Rate        uint64 // records per second; 0 means no limit

	// These fields apply to a job, which is a backfill, a resync or a rebind.

	Filter string         // an expression that unlinked records must pass; it must be valid
	DryRun bool           // change nothing; only count
	Key    connectors.Key // the only record to read; "" means all

	// These fields apply to a verification or a plan.

	Sample uint64 // the number of records to read; 0 means all
	// Accept lists the fields for which By accepts that the system cannot store or return them; see waits.AcceptLimitation.
	Accept []crdt.Field
	// Unaccept lists the fields for which By takes that acceptance back.
	Unaccept []crdt.Field
	// Request has the driver's settings for a plan, and Report has the plan's first report. The core only stores them.
	Request, Report []byte
	Via             string // how By has signed in, for the audit log of a plan
}

// Now implements Event.
func (e StartScanCommand) Now() int64 { return e.NowMillis }

// SetScanStateCommand pauses, resumes (model.ScanRunning) or cancels a scan. It is not an error if the scan
// is in that state already. It produces an effect.CommandResult.
type SetScanStateCommand struct {
	NowMillis int64
	System    string
	Slot      model.ScanSlot
	State     model.ScanState
}

// Now implements Event.
func (e SetScanStateCommand) Now() int64 { return e.NowMillis }

// RepairCommand syncs the records in which a finished verification has found differences, and compares them again.
type RepairCommand struct {
	NowMillis     int64
	System        string
	StartedMillis int64 // the start time of the verification, which identifies it
}

// Now implements Event.
func (e RepairCommand) Now() int64 { return e.NowMillis }

// MergeCommand merges two records of a pact at an operator's request, or undoes their merge if Unmerge is set. The record with
// the smaller ID is the merge target, and the other record is the merge source. The target takes over the newer field values of
// the source, and the source stops syncing. Nothing is created or deleted in any system. The result is an
// [effect.CommandResult].
type MergeCommand struct {
	NowMillis     int64
	Pact          crdt.Pact
	Type          crdt.Type // "" means the pact's first
	First, Second crdt.RecordID
	Unmerge       bool

	Oversize bool // the merge has proved too large for one transaction; see OversizeFallback
}

// Now implements Event.
func (e MergeCommand) Now() int64 { return e.NowMillis }

// PairCommand links a local record to a shared record that another tool kept in sync with it. Their
// fields are compared as for [LinkCommand]. Their existing comments, attachments and worklogs are
// not synced, because that tool has copied them. The result is an [effect.CommandResult].
type PairCommand struct {
	NowMillis int64
	System    string
	Record    crdt.RecordID
	Key       connectors.Key
	// Follow, if set, makes the local record a follower; see [LinkCommand].
	Follow string
	// SinceMillis is when the other tool stopped, and zero means now. Later entries are synced.
	SinceMillis int64
	// OtherSystem and OtherKey name the other record of the pair, if that record is in a system of this agent and is not shared
	// yet. The agent then links the two records to each other, as it does with the pairs that an earlier sync has left.
	OtherSystem string
	OtherKey    connectors.Key
	// ByAgent is true if an agent has created one of the two records. The entries that the agent has copied can then be
	// recognized.
	ByAgent bool
}

// Now implements Event.
func (e PairCommand) Now() int64 { return e.NowMillis }

// ExcludeCommand keeps an unlinked local record out of the pact until it is linked. The result is an
// [effect.CommandResult].
type ExcludeCommand struct {
	NowMillis int64
	System    string
	Key       connectors.Key
	// Record, unless zero, is a partner's record of which the local record may be a copy. The partner's record is not created
	// here.
	Record crdt.RecordID
	// Problem, unless it is "", says why the record could not be linked. A hold then reports that, under the record's Number.
	Problem, Number string
}

// Now implements Event.
func (e ExcludeCommand) Now() int64 { return e.NowMillis }

// EraseCommand erases a record and its entries at all sites. The result is an [effect.CommandResult].
type EraseCommand struct {
	NowMillis   int64
	Record      crdt.Key // without a field
	DeleteLocal bool     // delete the copies in this agent's systems
}

// Now implements Event.
func (e EraseCommand) Now() int64 { return e.NowMillis }

// PauseCommand pauses a system. If the system is already paused, the pause keeps its start time, and takes its other values from
// the command. The result is an [effect.CommandResult].
type PauseCommand struct {
	NowMillis   int64
	System      string
	UntilMillis int64
	By, Reason  string
	Notice      string
	KeepOthers  bool // do nothing if another operator has paused the system
	Migration   bool // when the pause ends, the table is compared with the other databases
}

// Now implements Event.
func (e PauseCommand) Now() int64 { return e.NowMillis }

// ResumeCommand ends a system's pause. The result is an [effect.CommandResult].
type ResumeCommand struct {
	NowMillis int64
	System    string
}

// Now implements Event.
func (e ResumeCommand) Now() int64 { return e.NowMillis }

// LinkCommand links a shared record to a local record at an operator's request, or unlinks them if Unlink is set. Nothing is
// created or deleted. Newly linked records go through an initial sync. Unlinked records stay as they are. The result is an
// [effect.CommandResult].
type LinkCommand struct {
	NowMillis int64
	System    string
	Record    crdt.RecordID
	Key       connectors.Key // with Unlink, "" means the currently linked key
	Unlink    bool
	// Follow, if set, makes the local record a follower of Record. A follower only receives the status of Record, and the
	// comments that were written in one system. Follow names that system, in the form of shadow.SystemName.
	Follow string
	// Local is set if the local record is not a copy of Record, but a separate ticket about the same subject. It has the local
	// record's fields. Each side then keeps its own texts until they are edited. For the other single values, the pact's value
	// wins.
	Local map[string]value.Value
}

// Now implements Event.
func (e LinkCommand) Now() int64 { return e.NowMillis }

// UndoCommand sets a field back to an earlier value at an operator's request. If Field is the lifecycle, it brings back a deleted
// record, or deletes a new record. It is refused if the undone version is no longer current. The result is an
// [effect.CommandResult].
type UndoCommand struct {
	NowMillis int64
	Pact      crdt.Pact
	Type      crdt.Type // "" means the pact's first
	Record    crdt.RecordID
	Field     crdt.Field
	Op        crdt.OpID   // the current version, which is undone
	Earlier   crdt.OpID   // the version to bring back; zero if the field had none
	Value     value.Value // the value of Earlier
	// Delta is used in place of Value if Field is a share of a counter. It is the amount that Op has added. If the
	// [operator.CounterLedger] allows the undo, Delta is subtracted from this agent's share, regardless of later deltas.
	Delta int64
	// TakesKeyOf is set for the lifecycle of a new row that is to get its former primary key back. It is the deleted record with that
	// key, which the next command must bring back.
	TakesKeyOf crdt.RecordID
	Note       string // for the journal
}

// Now implements Event.
func (e UndoCommand) Now() int64 { return e.NowMillis }
