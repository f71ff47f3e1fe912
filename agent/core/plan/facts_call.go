package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// CallFacts describes the record of a call to a system that has ended: a write, a lookup, or a read that has failed.
type CallFacts struct {
	// Write is the write that has ended, or nil.
	Write *Intent
	// Relinks is true if that write is a create, and the record has had a link in this system before.
	Relinks bool
	// Refusal describes the references of a create that the system has refused.
	Refusal RefusedReferences

	// Reading is true if a read of the record is in flight.
	Reading bool
	// Requeued is true if the record was queued again during the read, for example by a webhook.
	Requeued bool
	// Attempts is how often the record's work item has failed before.
	Attempts uint64
	// Cause is why the record was queued.
	Cause model.WorkCause

	// Tombstone is true if a listing has reported the record as deleted.
	Tombstone bool
	// IsTarget is true if other records may refer to records of this type. Their foreign keys could explain a refused delete.
	IsTarget bool
	// MergedInto is the shared record of the ticket that the system says this ticket was merged into. It is zero if that ticket has no link.
	MergedInto crdt.RecordID
	// Replacement is set if the system no longer finds the linked record, but has an unlinked record in scope with the same
	// natural key. It is the key of that record; see [LocalDeletion].
	Replacement connectors.Key
	// WholeDeleted is as in [LocalDeletion], for a linked record that the system no longer finds.
	WholeDeleted bool
	// Copy is set if the record is the copy of an erased record.
	Copy *ErasedCopy
	// Duplicate is set if the record is a second copy, made by a create that timed out and took effect after its retry.
	Duplicate *Duplicate
	// Found lists the local records that a lookup has returned.
	Found []FoundRecord
}

// RefusedReferences describes the references of a refused create. A missing target may be the reason for the refusal.
type RefusedReferences struct {
	// MissingKeys lists the create's foreign keys whose targets do not exist in this system.
	MissingKeys []Dependency
	// KeyRequired is true if the row cannot be created without one of those keys, as when its column is NOT NULL.
	KeyRequired bool
	// TargetMissing is true if the create left out an optional reference, and either the system's error asks for that reference or
	// its target is about to be created. Jira, for example, requires a parent only for a subtask.
	TargetMissing bool
	// Arrived is a reference that the create left out, and whose target has been linked since. It is "" if there is none.
	Arrived crdt.Field
}

// FoundRecord is a local record that has the correlation key of a create.
type FoundRecord struct {
	Key connectors.Key
	// Linked is the shared record that the local record is linked to, or zero.
	Linked crdt.RecordID
	// Excluded is true if an operator has unlinked the record.
	Excluded bool
	// Tombstone is true if a listing has reported the record as deleted.
	Tombstone bool
}
