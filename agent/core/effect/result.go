package effect

import (
	"github.com/entente-sync/entente/crdt"
)

// ResolveBrakeResult is the result of a event.ResolveBrakeCommand.
type ResolveBrakeResult struct {
	Done int
	Next []byte // nil after the last batch
}

func (ResolveBrakeResult) effect() {}

// CommandResult is the result of an operator's command. The step of a command that documents this
// result produces exactly one.
type CommandResult struct {
	Refusal     Refusal   // zero on success
	AlreadyDone bool      // the command changed nothing, because it was done before
	Op          crdt.OpID // the op that carries out the command, if any
}

func (CommandResult) effect() {}

// Refusal explains why a command was rejected. A refused command changes nothing.
type Refusal struct {
	Code      string // stable, from a bounded set
	Message   string // for operators; contains no field value
	Temporary bool   // a retry may succeed
}

// Codes of refusals, in addition to the pact's reasons.
const (
	RefusedUnknown  = "conflict.unknown"
	RefusedResolved = "conflict.resolved"
	RefusedKind     = "conflict.not_restorable"
	RefusedBusy     = "conflict.busy"
	RefusedDeleted  = "conflict.deleted"
	RefusedValue    = "conflict.unreadable"
)

// Codes of refusals of a event.ResolveHoldCommand.
const (
	RefusedNoHold      = "hold.unknown"
	RefusedWholeRecord = "hold.not_skippable"
)

// Codes of refusals of job commands.
const (
	RefusedSystem     = "job.system"
	RefusedJobRunning = "job.running"
	RefusedNoJob      = "job.unknown"
	RefusedJobEnded   = "job.ended"
)

// Codes of refusals to undo a counter delta.
const (
	// RefusedAlreadyUndone means that the delta has been undone before.
	RefusedAlreadyUndone = "undo.already_reverted"
	RefusedForeignDelta  = "undo.other_agent"
	RefusedUndoUnknown   = "undo.ambiguous"
)

// Codes of refusals of a event.MergeCommand.
const (
	RefusedMergeDenied = "merge.denied"
	RefusedSameRecord  = "merge.same"
	RefusedMergeState  = "merge.wrong_target"
)

// A store may have been restored from a backup. Only the hub can reveal that, through ops of this
// agent that the store does not know. So after a start, no record is read or written before the
// first handshake. Forgotten ops that were still in flight, or that a partner reseeds to a restored
// hub, are detected in the feed.

const RefusedNoHandshake = "agent.hub_unreachable"

// Codes of refusals of a event.LinkCommand.
const (
	RefusedNoRecord      = "link.unknown_record"
	RefusedRecordDeleted = "link.deleted"
	RefusedAlreadyLinked = "link.already_linked"
	RefusedWriteOpen     = "link.busy"
	RefusedNotLinked     = "link.not_linked"
)

// RefusedFieldChanged means that the field has a newer version.
const RefusedFieldChanged = "undo.changed"
