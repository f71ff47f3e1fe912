package model

// Codes of the holds of whole records.
const (
	CodeNotFound          = "record.not_found"         // the system no longer returns the record
	CodeDenied            = "record.denied"            // the agent's account may not read the record
	CodeDeletedHere       = "record.deleted_here"      // deleted in this system, but the delete is not synced
	CodeDeletedElsewhere  = "record.deleted_elsewhere" // deleted at another site, and the delete policy did not apply it
	CodeErased            = "record.erased"            // the local copy of an erased record is left to the operator
	CodeCreateRefused     = "create.refused"           // the system rejected the create
	CodeLinkUnreadable    = "link.unreadable"          // the store cannot tell which local record the link names
	CodeLinkOtherAgent    = "link.other_agent"         // another agent of the site uses the system's name
	CodeLinkUncertain     = "link.uncertain"           // a local record out of scope may be the result of its create
	CodeMatchFailed       = "match.failed"             // the binding's match cannot be evaluated, so nothing is sent or written
	CodeOtherPact         = "record.other_pact"
	CodeAcceptFailed      = "accept.failed"          // the binding's accept or a route cannot be evaluated, so the record is not created
	CodeRecordOversize    = "record.oversize"        // its changes exceed one transaction
	CodeRecordInvalid     = "record.invalid"         // its stored content is malformed, or the system fails to return it
	CodeRecordBug         = "record.bug"             // a rule has asked for a fact that was not loaded
	CodeRestricted        = "record.restricted"      // paused in both directions while it is restricted
	CodeReplaced          = "record.replaced"        // its key belongs to another record now
	CodeKeyReused         = "record.key_reused"      // its key may name another record; a release declares it the same
	CodeMaybeMoved        = "record.maybe_moved"     // quiet: its delete waits for a listing that may show a move
	CodeMerged            = "record.merged"          // a merge source, in a system that has the merge target too
	CodeRefWaiting        = "ref.waiting"            // it is shared or created after a record that it refers to
	CodeReferenced        = "record.referenced"      // its delete waits or was rejected because of references to it, and is retried
	CodeDuplicateKey      = "key.duplicate"          // another record has the same natural key
	CodeKeyCollision      = "key.collision"          // another site has a different row with the same primary key
	CodeExisting          = "initial_sync.existing"  // of a system: it and another both have existing records, and no key
	CodeExistingUnmatched = "initial_sync.unmatched" // an existing record cannot be matched with one local record
	CodeKeyOutOfScope     = "key.out_of_scope"       // the local record with this natural key is out of scope
)

// Codes of the holds of an absent record, which its system no longer returns. The agent reports the
// absence in a crdt.AbsenceField, and the other systems open a hold under that name. It blocks
// nothing: edits still go to the hub, and are written when the record is back.
const (
	CodeMergedHere       = "record.merged_here"       // this system merged it into another record
	CodeMergedElsewhere  = "record.merged_elsewhere"  // another system merged it into another record
	CodeMissingElsewhere = "record.missing_elsewhere" // another system no longer returns it
)

// Codes of the holds of fields.
const (
	CodeConflictAsk      = "conflict.ask"       // an operator must choose between concurrent edits
	CodeConflictMerge    = "conflict.merge"     // concurrent edits of a text cannot be merged
	CodeCounterAmbiguous = "counter.ambiguous"  // the deltas are unknown; a release makes the local number the baseline
	CodeCounterNegative  = "counter.negative"   // a non-negative counter is below zero; blocks nothing
	CodeDeferred         = "create.deferred"    // quiet: left out of a rejected create or comment, and written afterwards
	CodePersonUnknown    = "person.unknown"     // quiet: the system refused a person; closes as soon as the binding's policy is applied
	CodeInvalid          = "system.invalid"     // the system rejected the value
	CodeUnsupported      = "system.unsupported" // quiet: the record cannot have the value in this system, and its author is told
	CodeOverridden       = "value.overridden"   // the system does not keep the written value
	CodeStuck            = "value.stuck"        // the system accepted a transition and then reverted it
	CodeValueOtherPact   = "value.other_pact"   // an edit is not sent, because its rule also reads content from another sync
	CodeSetOversize      = "set.oversize"       // the set exceeds its size limit
	CodeRefUnresolved    = "ref.unresolved"     // the target is not shared, or has no local record
	CodeRefOverwritten   = "ref.overwritten"    // the agent overwrote an unresolved local reference; blocks nothing
	CodeUnrecognized     = "write.unrecognized" // a change that is either a late write or a user's
	CodeFailed           = "system.failed"      // the system keeps failing on the value, the entry or the create
	codeUnmapped         = "value.unmapped"     // the binding has no mapping for the value
	CodeTooComplex       = "value.too_complex"  // the text exceeds the limits of conversion
)

// Codes of the holds of child entries.
const (
	CodeEntryInternal          = "comment.internal"         // the system has no internal entries
	CodeEntryDeleteDenied      = "entry.delete_denied"      // the pact does not allow deleting the entry
	CodeEntryFromUnshared      = "entry.from_unshared"      // a merge moved the entry here from a record that is not shared
	CodeEntryCopyChanged       = "entry.copy_changed"       // a user changed or deleted the local copy
	CodeEntryUpdateUnsupported = "entry.update_unsupported" // a worklog changed, but its copy cannot be updated or replaced
	CodeEntryNotRemoved        = "entry.not_removed"        // the local copy still has content that its author withdrew
	CodeEntryKeptElsewhere     = "entry.kept_elsewhere"     // another system reports CodeEntryNotRemoved for a local entry
	CodeFileUnavailable        = "attachment.unavailable"   // an attachment's content cannot be fetched yet
	CodeFileReplaced           = "attachment.replaced"      // the content of a shared attachment has changed
	CodeFileLoose              = "attachment.loose"         // an attachment is not sent, because no shared text shows it
	CodeFileSize               = "attachment.size"          // an attachment is larger than the binding allows
)

// Codes of the holds that late writes cause.
const (
	CodeDuplicate = "write.duplicate" // a duplicate that the agent caused and cannot delete
)

// CodeKeyMissing is the code of a value whose encryption key has not arrived. A received value is not held for that,
// because it is processed again when its key arrives.
const CodeKeyMissing = "key.missing"

// Codes of received values that cannot be opened although their key is there.
const (
	CodeForged     = "value.forged"
	CodeUnreadable = "value.unreadable"
)
