package effect

import (
	"github.com/entente-sync/entente/crdt"
)

// ResolveBrakeResult is the result of an event.ResolveBrakeCommand.
type ResolveBrakeResult struct {
	Done int    // the number of holds that this batch has handled
	Next []byte // the cursor for the next batch; nil after the last batch
}

// CommandResult is the result of an operator's command. If the comment on a command names this result, the command's step
// produces exactly one CommandResult.
type CommandResult struct {
	Refusal     Refusal   // zero on success
	AlreadyDone bool      // the command changed nothing, because it was done before
	Op          crdt.OpID // the op that carries out the command, if any
}

// Refusal explains why a command was rejected. A refused command changes nothing.
type Refusal struct {
	Code      string // stable, from a bounded set
	Message   string // for operators; contains no field value
	Temporary bool   // a retry may succeed
}

// Refuse returns the result of a command that was rejected.
func Refuse(code, message string) CommandResult {
	return CommandResult{Refusal: Refusal{Code: code, Message: message}}
}

// RefuseForNow returns the result of a command that was rejected but may succeed later.
func RefuseForNow(code, message string) CommandResult {
	return CommandResult{Refusal: Refusal{Code: code, Message: message, Temporary: true}}
}

// RefuseUnknownSystem returns the result of a command for a system that is not syncing.
func RefuseUnknownSystem() CommandResult {
	return Refuse(RefusedUnknownSystem, "the agent has no such system, or the system's pact is not active")
}

// Codes of refusals to restore a conflict's value. A command may also be refused with a pact's reason.
const (
	RefusedNoConflict    = "admin.not_found"
	RefusedResolved      = "conflict.resolved"
	RefusedChanged       = "conflict.changed"
	RefusedOtherDecides  = "admin.other_site"
	RefusedNotRestorable = "conflict.not_restorable"
	RefusedBusy          = "admin.busy"
	RefusedDeleted       = "record.deleted"
	RefusedUnreadable    = "conflict.unreadable"
	RefusedUnsubscribed  = "consent.unsubscribed"
)

// Codes of refusals of an event.ResolveHoldCommand.
const (
	RefusedNoHold      = "hold.unknown"
	RefusedWholeRecord = "hold.not_skippable"
)

// Codes of refusals of job commands.
const (
	RefusedUnknownSystem  = "admin.not_found"
	RefusedPlanRunning    = "plan.running"
	RefusedJobRunning     = "job.running"
	RefusedNoJob          = "admin.not_found"
	RefusedJobEnded       = "job.ended"
	RefusedVerifyReplaced = "verify.replaced"
)

// Codes of refusals of an event.UndoCommand.
const (
	RefusedFieldChanged  = "undo.changed" // the field has a newer version
	RefusedAlreadyUndone = "undo.already_reverted"
	RefusedForeignDelta  = "undo.other_agent"
	RefusedUndoAmbiguous = "undo.ambiguous"
	RefusedNotRecreated  = "undo.not_recreatable"
	RefusedNotDeleted    = "undo.not_deletable"
	RefusedKeyTaken      = "undo.key_taken"
	RefusedOneSided      = "undo.deleted_on_one_side"
)

// Codes of refusals of an event.MergeCommand.
const (
	RefusedMergeDenied = "admin.other_site"
	RefusedSameRecord  = "admin.invalid"
	RefusedMergeState  = "merge.wrong_target"
)

// RefusedEraseDenied refuses an event.EraseCommand of a site that only reads.
const RefusedEraseDenied = "erase.denied"

// RefusedBusyCopy is the refusal of a link in a calendar that only gets busy times.
const RefusedBusyCopy = "admin.invalid"

// RefusedNoHandshake refuses a command that would emit an op before the first handshake with the hub after a start. The store may
// have been restored from a backup, and only the hub can reveal that.
const RefusedNoHandshake = "agent.hub_unreachable"

// Codes of refusals of an event.LinkCommand.
const (
	RefusedNoRecord      = "admin.not_found"
	RefusedRecordDeleted = "record.deleted"
	RefusedAlreadyLinked = "link.already_linked"
	RefusedOtherAgent    = "link.other_agent"
	RefusedWriteOpen     = "admin.busy"
	RefusedNotLinked     = "link.not_linked"
)
