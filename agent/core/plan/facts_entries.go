package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// EntryFacts describes the entries of a linked record: its comments, worklogs and files. Each entry syncs as a small record of its
// own, which is called a child.
type EntryFacts struct {
	// Links says which local entry is which child.
	Links shadow.Entries
	// Former is the link that the record had in an earlier sync. That sync has ended. The link lists the entries that were
	// copied then, so that they are not copied again.
	Former shadow.Former
	// Children lists the shared entries by their parent. The parents are the record itself, the record that it follows (if it
	// only gets the status and comments of another shared record), and the records in Merged.
	Children map[crdt.RecordID][]crdt.RecordID
	// Merged lists the shared records whose tickets a user has merged into this ticket. It receives their new comments.
	Merged []crdt.RecordID
	// Carried has the linked tickets from which such a merge has moved entries here, by their local keys.
	Carried map[connectors.Key]Carrier
	// Copies has the local keys of the entries that the agent has added for other syncs. The value is true if this sync may pass the
	// entry on.
	Copies map[connectors.Collection]map[string]bool
	// OthersRebuilding is true if another system of this agent has yet to read the record again after a store was lost.
	OthersRebuilding bool
	// Sums has the size and the checksum of each local file that the agent has read.
	Sums map[FileKey]FileSum
	// Fetched is true for each shared file whose content has arrived, and is ready to be written.
	Fetched map[crdt.RecordID]bool
	// Transfers has the number of failed attempts for each queued read or download of a file.
	Transfers map[model.Item]uint64
	// Refused has the holds of the first entries that the system has refused, and whose retry is not due yet.
	Refused []model.Hold
	// Overflows caches, for each long text, the part that does not fit into the system. Finding that part takes many conversions.
	Overflows shadow.SortedMap[crdt.Field, Overflow]
}

// Overflow is the result of model.LongTextBinding.Overflow for one version of a field: the part of a long text that does not fit
// into the system's field.
type Overflow struct {
	Version   crdt.OpID
	Text      string
	Shortened bool
}

// Carrier is a ticket that a user has merged into another ticket, where its entries now appear.
type Carrier struct {
	Shadow *shadow.Record
	// Linked is true for each of those entries that was synced before the merge.
	Linked map[EntryKey]bool
}

// EntryKey identifies a local comment, worklog or file of a record.
type EntryKey struct {
	Collection connectors.Collection
	Key        string
}

// FileKey identifies a local attachment.
type FileKey struct {
	Record     connectors.Key
	Attachment string
}

// FileSum describes the content of a local attachment. It must not be modified.
type FileSum = *agentv1.FileSum
