package holds

// A linked record is absent when its system no longer returns it: it was moved out of the
// scope, merged, hidden, or deleted without the deletion being synced. The agent reports
// that in the record's crdt.AbsenceField, and every other system that has the record opens
// a hold under the name of that register. The hold blocks nothing. Edits still go to the
// hub, and are written when the record is back.

// Codes of the holds for an absent record.
const (
	CodeMergedHere       = "record.merged_here"
	CodeMergedElsewhere  = "record.merged_elsewhere"
	CodeMissingElsewhere = "record.missing_elsewhere"
)

// A counter is a sum of registers: a baseline, which is an absolute count, and one share per author
// with that author's deltas since. A system stores a single number. A local edit is therefore a
// delta, which this agent adds to its share, and every write sets the sum. The shadow has the last
// number whose deltas were all emitted.
//
// No delta may be lost or counted twice. Deltas come from the system's history if it has them, or
// else from the difference to a number that is known to have been stored. Otherwise the field is
// held, and releasing the hold makes the local number the new baseline.

const CodeCounterAmbiguous = "counter.ambiguous"

// Many systems create records only in some statuses. If a create is rejected because of an
// enum, the record is created without it, and an update sets it after the comments and files.
// The elements of a rejected set are deferred in the same way.

// CodeDeferred is the code of the quiet hold that keeps such a field out of the create.
const CodeDeferred = "create.deferred"

// Codes of holds for attachments.
const (
	CodeFileUnavailable = "attachment.unavailable" // the content cannot be fetched yet
	CodeFileSize        = "attachment.size"        // larger than the binding or the spool allows
)

// CodeReplaced is the code of the hold of a record whose key now belongs to another record.
const CodeReplaced = "record.replaced"

// CodeKeyReused is the code of the hold of a record whose key may name another record
// now. Releasing the hold declares that it is the same one.
const CodeKeyReused = "record.key_reused"

// Codes of the holds of child entries.
const (
	CodeEntryInternal          = "comment.internal"         // the system has no internal entries
	CodeTooComplex             = "value.too_complex"        // the text exceeds the limits of conversion
	CodeEntryDeleteDenied      = "entry.delete_denied"      // the pact does not allow deleting the entry
	CodeEntryCopyChanged       = "entry.copy_changed"       // a user changed or deleted the local copy
	CodeEntryUpdateUnsupported = "entry.update_unsupported" // the original changed, but the copy cannot be updated
	CodeEntryDeleteUnsupported = "entry.delete_unsupported" // the original was deleted, but the copy cannot be
)

// CodeMerged is the code of the hold on a merge source's local record, in a system where the target
// has a local record too.
const CodeMerged = "record.merged"

// A record that moves within its system is deleted under one local key and appears under another.
// Other sites may delete their copies when they receive a delete. So if the pact has a natural key,
// a delete is emitted only after processing a listing that started at least the system's staleness
// bound later.

// CodeMaybeMoved is the code of the quiet hold on such a delete. Its age measures the wait.
const CodeMaybeMoved = "record.maybe_moved"

// Codes of the holds about natural keys.
const (
	CodeDuplicateKey  = "key.duplicate"    // another record has the same key
	CodeKeyOutOfScope = "key.out_of_scope" // the local record with this key is out of scope
)

// Codes of the holds of whole records.
const (
	CodeNotFound         = "record.not_found"
	CodeDenied           = "record.denied"
	CodeDeletedHere      = "record.deleted_here"
	CodeDeletedElsewhere = "record.deleted_elsewhere"
	CodeCreateRefused    = "create.refused"
	CodeLinkUnreadable   = "link.unreadable"
)

// CodeRecordOversize is the code of the hold of a record whose changes exceed one transaction.
const CodeRecordOversize = "record.oversize"

// CodeRefUnresolved is the code of the hold of a reference whose target is not shared or has no
// local record.
const CodeRefUnresolved = "ref.unresolved"

// CodeRefOverwritten is the code of the hold of an unresolved local reference that the agent
// overwrote, so that it can never be sent. The hold blocks nothing. An operator or an edit of the
// field closes it.
const CodeRefOverwritten = "ref.overwritten"

// Codes of the holds of conflicts that an operator must resolve.
const (
	CodeConflictAsk   = "conflict.ask"
	CodeConflictMerge = "conflict.merge"
)

// A restricted record (connectors.Record.Restricted) is not synced unless the binding
// opts in. A linked one is paused in both directions: its shadow stays as it was, and
// the partners' ops wait in the inbox. When the restriction is lifted, the edits of both
// sides merge as they do after an outage. The partners are not notified.

// CodeRestricted is the code of the hold that makes such a record visible.
const CodeRestricted = "record.restricted"

const CodeSetOversize = "set.oversize"

// CodeOverridden is the code of the hold of a field whose value the system does not keep.
const CodeOverridden = "value.overridden"

// Codes of the holds that late writes cause.
const (
	CodeDuplicate    = "write.duplicate"    // a duplicate that the agent caused and cannot delete
	CodeUnrecognized = "write.unrecognized" // a change that is either a late write or a user's
)

// A status that requires workflow transitions is written one transition at a time, each an ordinary
// write with its own intent. The shadow stores an intermediate status with the version from before
// the path. So capture sees no edit, reconcile sees a newer register and writes the next
// transition, and a user's edit meanwhile is based on the old version.

// CodeStuck is the code of the hold of a transition that the system accepted and then reverted.
const CodeStuck = "value.stuck"
