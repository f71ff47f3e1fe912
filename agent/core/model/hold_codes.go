package model

// This file lists the codes that say why a hold was opened. A binding's accept and its routes decide whether and where a shared
// record is created, and its delete policy says what follows a deletion elsewhere. A release is an operator's request to try a held
// change again.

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
	CodeLinkUncertain     = "link.uncertain"           // a local record out of scope may be the result of the agent's create
	CodeMatchFailed       = "match.failed"             // the binding's match cannot be evaluated, so nothing is sent or written
	CodeOtherPact         = "record.other_pact"        // the record is not shared, because it belongs to another pact
	CodeAcceptFailed      = "accept.failed"            // the binding's accept or a route cannot be evaluated, so the record is not created
	CodeRecordOversize    = "record.oversize"          // the record's changes exceed one transaction
	CodeRecordInvalid     = "record.invalid"           // the stored record is malformed, or the system fails to return it
	CodeRecordBug         = "record.bug"               // a rule has asked for a fact that was not loaded
	CodeRestricted        = "record.restricted"        // the record is restricted, and syncs in neither direction
	CodeReplaced          = "record.replaced"          // the local key now belongs to another record
	CodeKeyReused         = "record.key_reused"        // the key may name another record; a release declares it the same
	CodeMaybeMoved        = "record.maybe_moved"       // quiet: the delete waits for a listing that may show a move
	CodeMerged            = "record.merged"            // the record was merged into another record that the system has too
	CodeRefWaiting        = "ref.waiting"              // the record waits until a record that it refers to is shared or created
	CodeReferenced        = "record.referenced"        // other records refer to the record, so its delete is retried later
	CodeDuplicateKey      = "key.duplicate"            // another record has the same natural key
	CodeKeyCollision      = "key.collision"            // another site has a different row with the same primary key
	CodeExisting          = "initial_sync.existing"    // this system and another both have existing records, and no key
	CodeExistingUnmatched = "initial_sync.unmatched"   // an existing shared record does not match exactly one local record
	CodePairFailed        = "link.pair_failed"         // the record stays out of the sync, because its imported pair has a problem
	CodeKeyOutOfScope     = "key.out_of_scope"         // the local record with this natural key is out of scope
)

// Codes of the holds of an absent record, which is a record that its system no longer returns. The agent reports the absence in
// a register, crdt.AbsenceField. Each other system then opens a hold whose field is the name of that register. Such a hold
// blocks nothing: edits still go to the hub, and are written when the record is back.
const (
	CodeMergedHere       = "record.merged_here"       // this system has merged the record into another record
	CodeMergedElsewhere  = "record.merged_elsewhere"  // another system has merged the record into another record
	CodeMissingElsewhere = "record.missing_elsewhere" // another system no longer returns the record
)

// Codes of the holds of fields.
const (
	CodeConflictAsk      = "conflict.ask"          // an operator must choose between concurrent edits
	CodeConflictMerge    = "conflict.merge"        // concurrent edits of a text cannot be merged
	CodeInitialMismatch  = "initial_sync.mismatch" // the two sides had different values when the field was first synced
	CodeCounterAmbiguous = "counter.ambiguous"     // the deltas are unknown; a release makes the local number the baseline
	CodeCounterNegative  = "counter.negative"      // a non-negative counter is below zero; blocks nothing
	CodeDeferred         = "create.deferred"       // quiet: left out of a rejected create or comment, and written afterwards
	CodePersonUnknown    = "person.unknown"        // quiet: the system refused a person; closes as soon as the binding's policy is applied
	CodeInvalid          = "system.invalid"        // the system rejected the value
	CodeUnsupported      = "system.unsupported"    // quiet: the record cannot have the value in this system, and its author is told
	CodeOverridden       = "value.overridden"      // the system does not keep the written value
	CodeStuck            = "value.stuck"           // the system accepted a transition and then reverted it
	CodeValueOtherPact   = "value.other_pact"      // an edit is not sent, because its rule also reads content from another sync
	CodeGuessed          = "value.guessed"         // a guess would replace a value that a person has entered
	CodeSetOversize      = "set.oversize"          // the set exceeds its size limit
	CodeRefUnresolved    = "ref.unresolved"        // the target is not shared, or has no local record
	CodeRefOverwritten   = "ref.overwritten"       // the agent overwrote an unresolved local reference; blocks nothing
	CodeUnrecognized     = "write.unrecognized"    // a change may be either a late write of the agent or a user's edit
	CodeFailed           = "system.failed"         // the system keeps failing on the value, the entry or the create
	codeUnmapped         = "value.unmapped"        // the binding has no mapping for the value
	CodeTooComplex       = "value.too_complex"     // the text exceeds the limits of conversion
)

// Codes of the holds of migrations. The hold of a whole row has the field that it waits for as its Subject.
const (
	CodeMigrationChecking = "migration.checking" // quiet: the change waits until the table has been compared
	CodeMigrationWaiting  = "migration.waiting"  // a column was rewritten here, and not yet in the other databases
	CodeMigrationReview   = "migration.review"   // only one database has made this change during a migration of rows
	CodeMigrationDiffers  = "migration.differs"  // the databases differ after a migration, and an operator must choose
)

// MigrationCodes returns the codes of the holds of migrations.
func MigrationCodes() []string {
	return []string{CodeMigrationChecking, CodeMigrationWaiting, CodeMigrationReview, CodeMigrationDiffers}
}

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
	CodeFileOfInternal         = "attachment.internal"      // the file's comment is internal here, and the system has no internal files
	CodeFileSize               = "attachment.size"          // an attachment is larger than the binding allows
)

// Codes of the holds that late writes cause. A write is late if it takes effect after the agent has given up waiting for it.
const (
	CodeDuplicate = "write.duplicate" // a duplicate that the agent caused and cannot delete
)

// CodeKeyMissing is the code of a value whose encryption key has not arrived. A received value gets no hold for this reason,
// because the value is processed again when the key arrives.
const CodeKeyMissing = "key.missing"

// Codes of received values that cannot be opened although their key is there.
const (
	CodeForged     = "value.forged"
	CodeUnreadable = "value.unreadable"
)
