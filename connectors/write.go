package connectors

import "github.com/entente-sync/entente/crdt/value"

// WriteKind is the operation of a write. Agents store these numbers.
type WriteKind uint8

// Write kinds.
const (
	WriteCreate      WriteKind = 1 // create a record from Fields and Correlation
	WriteUpdate      WriteKind = 2 // change Fields and Deltas of the record Key
	WriteAddEntry    WriteKind = 3 // add Entry to Collection of the record Key
	WriteDelete      WriteKind = 4 // delete the record Key
	WriteUpdateEntry WriteKind = 6 // replace the content of the entry Entry.Key
	WriteDeleteEntry WriteKind = 7 // delete the entry Entry.Key
)

// String returns the name of the operation.
func (k WriteKind) String() string {
	switch k {
	case WriteCreate:
		return "create"
	case WriteUpdate:
		return "update"
	case WriteAddEntry:
		return "add entry"
	case WriteDelete:
		return "delete"
	case WriteUpdateEntry:
		return "update entry"
	case WriteDeleteEntry:
		return "delete entry"
	}
	return "unknown"
}

// Write is one change to one record.
type Write struct {
	Kind WriteKind
	// Key is empty for a create.
	Key Key
	// Correlation is 32 hex digits. The connector stores it with a new record or
	// entry where it can, so that the agent can find it after an ambiguous outcome.
	// For a Sink that is not a Source, every write has one, and a retry has the same.
	// So does an update that adds to numbers, with Capabilities.IdempotentDeltas.
	Correlation string
	// ImpliedKey is set in a create if the agent needs Correlation only briefly, provided that the row gets this key. See
	// Capabilities.Log.
	ImpliedKey Key
	// Replaces is set in the create of a row that had this key before it was changed. A database then changes the key of that row,
	// which IfRevision applies to, or else copies its other columns. Other connectors ignore both.
	Replaces Key
	// IfRevision makes the write fail with ClassConflict if the record has another
	// revision. It is ignored unless Capabilities.Conditional is set.
	IfRevision string
	// IfColumns, unless it is empty, makes the write fail with ClassConflict if the table has another Columns.Digest.
	IfColumns string
	// Fields holds the values that replace the current ones.
	Fields map[string]value.Value
	// Deltas changes fields in Capabilities.Deltas relative to their current
	// values, which preserves concurrent edits. Only an update has deltas.
	Deltas map[string]Delta
	// CreateMissing lists the fields for which a name that the system lacks is created first, instead of being
	// ClassInvalid; see Lookup.Creatable. It is read-only.
	CreateMissing []string
	// Previous is set only for a Sink that is not a Source. It holds the fields that
	// the agent has written to the record so far, and is empty if the agent has lost
	// its store since. It is read-only.
	Previous map[string]value.Value

	// Permanent is set for the delete of an erased record if the system has Capabilities.Archives. The
	// record may be in the archive already.
	Permanent bool

	// Collection and Entry are set for the three entry operations.
	Collection Collection
	Entry      EntryInput

	// Quiet asks the system not to notify its users, because the write copies old
	// content. A connector suppresses as much as the account can, and otherwise writes
	// as usual; see Capabilities.Quiet. The flag never changes what is stored.
	Quiet bool

	// Trial marks a write that stands for a user's. It is made through a second Object with the agent's
	// ObjectConfig, so it must not replace the mark by which the agent detects a restore.
	Trial bool

	// Redact marks an update of a record or an entry whose new text leaves out something that must not
	// stay readable. A connector also removes that from earlier versions of the text, as far as it can.
	Redact bool

	// Select applies to WriteResult.Record.
	Select Selection
}

// WriteResult is the outcome of one write.
type WriteResult struct {
	// Receipt is valid if Err is nil.
	Receipt
	// Record saves the caller a Read. It is nil unless it is as complete as the
	// result of a Read and includes the effect of this write.
	Record *Record
	// Deleted is set after the delete of a database's row. It has the last values of all columns that an insert can set, whether
	// or not they are selected, and the items of the child tables. A create with these Fields brings the row back.
	Deleted map[string]value.Value
	Err     error
}

// Receipt identifies what a successful write created or changed.
type Receipt struct {
	// Key is the record's key; for a create, the new one.
	Key Key
	// Revision is the record's revision right after this write. It is "" unless
	// the system's response proves it.
	Revision string
	// Entry is the key of an added entry, or "" if the response does not include it.
	Entry string
	// Files has the keys of the attachments that EntryInput.Files added, in that order. It is nil if the response does
	// not include them.
	Files []string
}
