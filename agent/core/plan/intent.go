package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file has [Intent], the stored form of a write.

// IntentState is the progress of a write.
type IntentState uint64

// States of a write.
const (
	IntentInFlight  IntentState = 1 // the driver has returned no result; the write may have happened
	IntentDone      IntentState = 2 // the write succeeded, but the record was not read back yet
	IntentInDoubt   IntentState = 3 // the result is ambiguous
	IntentLookingUp IntentState = 4 // the result is ambiguous, and a lookup is in flight
)

// Reply is what the response to an ambiguous write suggests.
type Reply uint64

// Values of Reply.
const (
	ReplyUnknown Reply = 0
	ReplyBounced Reply = 1 // the system was down and turned the write away; it is repeated after a short wait
	ReplyFailed  Reply = 2 // the system reported an internal error, which the content may have caused
)

// ReplyOf classifies the fault of an ambiguous write.
func ReplyOf(fault *model.Fault) Reply {
	const internalServerError = 500
	switch {
	case fault.Bounced:
		return ReplyBounced
	case fault.Status == internalServerError:
		return ReplyFailed
	}
	return ReplyUnknown
}

// Intent is a write that is not confirmed yet. It is stored before the write starts. A record has at most one intent per system.
type Intent struct {
	ID    model.IntentID
	Kind  connectors.WriteKind
	State IntentState
	// Record is the shared record that is written.
	Record crdt.RecordID
	// Child is the shared comment, worklog or file, for a write of an entry.
	Child crdt.RecordID
	// Key is the local key of the record.
	Key connectors.Key
	// Revision is the record's revision at the read before the write.
	Revision string
	// Mark is a history mark, and not the glossary's mark: the ID of the newest entry in the record's history at that read. The
	// write's own changes come after it. For a write of an entry, it is the key of the newest entry in the collection.
	Mark string
	// CalledMillis is when the write or its last lookup started.
	CalledMillis int64
	// SinceMillis is when the write became ambiguous, or began to wait for its read-back.
	SinceMillis int64
	// Attempts counts the earlier attempts that failed temporarily.
	Attempts uint64
	// Receipt is what the system returned for a successful write.
	Receipt connectors.Receipt
	// Reply classifies the system's response to an ambiguous write.
	Reply Reply
	// MayExist marks a create that was not sent, because the store may have lost the intent of an earlier create that took
	// effect. The record is looked up first, and goes through initial sync if it is found.
	MayExist bool
	// Correlation is set for an update that may be repeated, because the system recognizes the repetition by this key; see
	// intents.StartDeltas.
	Correlation string
	// Fields has the fields that a create or an update sets.
	Fields shadow.SortedMap[crdt.Field, FieldWrite]
	// Collection is the collection of the entry. It and the fields below are set only for a write of an entry.
	Collection connectors.Collection
	// Entry is the content that is sent to the system.
	Entry connectors.EntryInput
	// ContentDigest is a digest of the pact's content that Entry represents.
	ContentDigest string
	// EntryVersion is the version that caused the write. [Intent.UnsubscribesUnlinked] describes its one other use.
	EntryVersion crdt.OpID
	// Files has the attachments that are added together with a comment.
	Files []AddedFile
	// FilesMark is like Mark for the collection of attachments.
	FilesMark string
}

// AddedFile is an attachment in the write of a comment.
type AddedFile struct {
	Child         crdt.RecordID
	Name          string
	Bytes         int64
	Internal      bool
	ContentDigest string
}

// Adds returns an intent for each entry that the intent, which may be nil, adds to a collection. That is usually the intent
// itself. For the attachments of a comment, Adds makes an intent for each element of in.Files. Such an intent describes only a
// part of the write, and must not be stored.
func (in *Intent) Adds(collection connectors.Collection) (adds []*Intent) {
	switch {
	case in == nil || in.Kind != connectors.WriteAddEntry:
	case in.Collection == collection:
		adds = append(adds, in)
	case collection == connectors.Attachments:
		for i, file := range in.Files {
			// The copy describes one file in place of the comment. It gets the file's key if the receipt has a key for every
			// file.
			add := *in
			add.Collection, add.Child, add.Mark, add.ContentDigest, add.Files = collection, file.Child, in.FilesMark, file.ContentDigest, nil
			add.Entry, add.Receipt = connectors.EntryInput{Name: file.Name, Bytes: file.Bytes, Internal: file.Internal}, connectors.Receipt{}
			if len(in.Receipt.Files) == len(in.Files) {
				add.Receipt.Entry = in.Receipt.Files[i]
			}
			adds = append(adds, &add)
		}
	}
	return adds
}

// WritesEntry reports whether the intent, which may be nil, writes the entry child, by itself or as a file of a comment.
func (in *Intent) WritesEntry(child crdt.RecordID) bool {
	return in != nil && (in.Child == child || slices.ContainsFunc(in.Files, func(file AddedFile) bool { return file.Child == child }))
}

// FieldWrite is one field of a write.
type FieldWrite struct {
	// Before has the local values at the time when the write was planned. It is nil for a create.
	Before model.Tuple
	// Writes has the local values that are written.
	Writes model.Tuple
	// Version is the version that the written values represent.
	Version shadow.Version
}

// Ambiguous reports whether the write was sent and has no known result.
func (in *Intent) Ambiguous() bool {
	return !in.MayExist && (in.State == IntentInDoubt || in.State == IntentLookingUp)
}

// IsLookupBeforeCreate reports whether the intent only stands for the lookup of a MayExist record.
// No create is in doubt, so the first result of that lookup is conclusive.
func (in *Intent) IsLookupBeforeCreate() bool { return in.MayExist && in.SinceMillis == 0 }

// IsEntryWrite reports whether the intent writes a child entry.
func (in *Intent) IsEntryWrite() bool {
	return in.Kind == connectors.WriteAddEntry || in.Kind == connectors.WriteUpdateEntry || in.Kind == connectors.WriteDeleteEntry
}

// Updates reports whether the intent, which may be nil, is an update of f.
func (in *Intent) Updates(f crdt.Field) bool {
	return in != nil && in.Kind == connectors.WriteUpdate && in.Fields.Has(f)
}

// AppliesDelete reports whether a write carries out the binding's on_delete, for a record that was deleted in another system.
func (in *Intent) AppliesDelete() bool {
	return in.Fields.Has(crdt.FieldLifecycle)
}

// DeletesDuplicate reports whether the write deletes a second copy, made by a create that timed out and took effect after its
// retry.
func (in *Intent) DeletesDuplicate() bool {
	return in.Kind == connectors.WriteDelete && !in.AppliesDelete()
}

// UnsubscribesUnlinked reports whether the intent writes an unsubscribe to a local record that does not sync.
// EntryVersion is the version of that unsubscribe. Such an update is recognized by its empty Fields.
func (in *Intent) UnsubscribesUnlinked() bool {
	return in.Kind == connectors.WriteUpdate && in.Fields.Len() == 0
}

// AwaitsDriver reports whether a write or lookup is in flight.
func (in *Intent) AwaitsDriver() bool {
	return in.State == IntentInFlight || in.State == IntentLookingUp
}

// Ref returns the name by which effects refer to the intent.
func (in *Intent) Ref() model.IntentRef { return model.IntentRef{ID: in.ID, Record: in.Record} }

// IsRepetition reports whether the write in flight repeats an ambiguous write; see [RepeatWrite]. Unlike a retry, a repetition
// has the correlation key of the first attempt, so the system applies it only once. A failure of the repetition does not show
// that the first attempt had no effect.
func (in *Intent) IsRepetition() bool { return in.Correlation != "" && in.SinceMillis != 0 }
