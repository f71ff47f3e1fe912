package pipeline

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file loads the facts about a record's entries: its comments, worklogs and files. Each entry syncs as a small shared
// record, which is called a child. A rule may only ask about a child that is loaded, so loadEntries loads every child that a rule
// could need, including the IDs that new local entries would get.

// loadEntries loads the facts about the entries of the record with r.Shadow. A further call in the same run adds only the entries
// that a stage has brought into play since.
func loadEntries(r *run) {
	known := r.Record(r.ID)
	isEntryWrite := func(in *plan.Intent) bool { return in != nil && in.IsEntryWrite() }
	// The write of an entry may remain after its collection was removed from the pact.
	hasEntryWrite := func() bool {
		return isEntryWrite(known.Write) || isEntryWrite(r.Suspended) || slices.ContainsFunc(known.Unconfirmed, isEntryWrite)
	}
	if !r.Pact.HasType(pact.FieldType.IsCollection) && r.Sys.OnDelete.Comment == "" && !hasEntryWrite() {
		return
	}
	if r.entries.Children == nil || r.entriesKey != r.Shadow.Key {
		loadEntryLinks(r)
		loadChildren(r)
		loadFiles(r)
		r.entries.OthersRebuilding = get(links.IsRebuildingElsewhere(r.t, r.System, r.Shadow.Shared()))(r)
	}
	for _, in := range append([]*plan.Intent{known.Write, r.Suspended}, known.Unconfirmed...) {
		if isEntryWrite(in) {
			loadWrittenEntries(r, in)
		}
	}

	if life := r.Life(r.ID); r.Sys.OnDelete.Comment != "" && !life.IsZero() && plan.IsDeleted(&life) {
		loadEntry(r, lifecycle.DeleteCommentID(r.Planner, &life))
	}
	if r.read == nil || r.err != nil {
		return
	}
	// New comments keep their order, and so may have to wait for the entries that the system has refused.
	r.entries.Refused = get(waits.WaitingRefusals(r.t, r.System, r.ID))(r)
	for _, h := range r.entries.Refused {
		loadEntry(r, h.Record)
	}
	for _, rule := range r.Sys.Binding.Collections() {
		for i := range r.read.Children[rule.Collection()] {
			loadLocalEntry(r, rule.Collection(), &r.read.Children[rule.Collection()][i])
		}
	}
	// These comments were sent in an earlier sync. If a user has deleted one of them since, its copies must still be removed.
	for key := range r.entries.Former.Originals { // order does not matter
		loadEntry(r, r.EntryID(r.Shadow.Key, connectors.Comments, key))
	}
	// These are the files that stand in for over-long texts.
	for _, id := range entries.DerivedIDs(r.entryPlanner()) {
		loadEntry(r, id)
	}
}

// entryPlanner returns a planner with the entries' facts so far, for the rules that derive the IDs of entries.
func (r *run) entryPlanner() *entries.Planner {
	return &entries.Planner{Planner: r.Planner, EntryFacts: &r.entries}
}

// loadWrittenEntries loads the facts about the entry of a write, and about its files.
func loadWrittenEntries(r *run, in *plan.Intent) {
	loadEntry(r, in.Child)
	for _, file := range in.Files {
		loadEntry(r, file.Child)
	}
}

// loadEntryLinks resets the facts about the entries of the record with r.Shadow, and loads the links of those entries. It also
// loads the record's link in an earlier sync, and the tickets that users have merged into it.
func loadEntryLinks(r *run) {
	r.entriesKey = r.Shadow.Key
	r.entries = plan.EntryFacts{Links: get(shadow.LoadEntries(r.t.Tx, r.System, r.ID))(r), Children: map[crdt.RecordID][]crdt.RecordID{}}
	r.loadedEntries = map[crdt.RecordID]bool{}
	// The system's lineage, which is not the hub's, is the name under which earlier syncs have left their links.
	if r.Sys.Lineage != "" {
		r.entries.Former = get(r.Sys.Lineage.ByKey(r.Shadow.Key).Load(r.t.Tx))(r)
	}
	if !r.Shadow.IsFollower() {
		r.entries.Merged = get(links.MergedInto(r.t, r.System, r.ID))(r)
	}
}

// loadChildren loads the record's shared entries, and the children that its local entries are linked to. The shared entries
// include the entries of tickets that were merged into the record. For a follower, which is a ticket that receives the status and
// the comments of another record, they include that record's entries.
func loadChildren(r *run) {
	for _, parent := range slices.Compact(append([]crdt.RecordID{r.Shadow.Shared(), r.ID}, r.entries.Merged...)) {
		loadRecord(r, parent)
		r.entries.Children[parent] = get(localfeed.Children(r.t.Tx, r.Pact.Name, parent))(r)
		for _, child := range r.entries.Children[parent] {
			if parent != r.ID {
				child = r.AliasOf(child)
			}
			loadEntry(r, child)
		}
	}
	for _, child := range r.entries.Links.Children() { // order does not matter
		loadEntry(r, child)
	}
	// Copies has the local entries that the agent has written for other syncs, which this sync may have to keep to itself.
	r.entries.Copies = map[connectors.Collection]map[string]bool{}
	for _, rule := range r.Sys.Binding.Collections() {
		r.entries.Copies[rule.Collection()] = get(record.Copies(r.t, r.Context, rule.Collection()))(r)
	}
}

// loadEntry loads the facts about a child. child is the ID by which the linked record knows the entry. For a follower, that ID is
// an alias, and the registers are loaded under the shared entry's own ID.
func loadEntry(r *run, child crdt.RecordID) {
	if r.loadedEntries[child] {
		return
	}
	r.loadedEntries[child] = true
	loadHolds(r, child)
	r.check(r.entries.Links.LoadChild(r.t.Tx, r.System, child))
	shared := loadHolds(r, r.AliasOf(child))
	for i := range r.Pact.Fields {
		if f := &r.Pact.Fields[i]; f.Type.IsCollection() {
			loadRegisters(r, shared, r.ChildKey(f.Name, child, ""))
		}
	}
	if r.entries.Transfers != nil {
		loadDownload(r, child)
	}
}

// loadLocalEntry loads the children that the local entry c may turn out to be: the child that its correlation key names, and the
// children whose IDs follow from its key. An entry with an intact link needs none of these.
func loadLocalEntry(r *run, collection connectors.Collection, c *connectors.Entry) {
	link, linked := r.entries.Links.At(collection, c.Key)
	if linked && !link.Gone && link.MissingMillis == 0 && r.Shadow.Key == r.Rec.Key {
		return
	}
	if c.MergedFrom != "" {
		loadCarrier(r, collection, c)
		// The holds of a file's transfer are stored under this ID.
		loadEntry(r, r.EntryID(r.Shadow.Key, collection, c.Key))
	}
	if named, ok := r.CorrelatedID(r.Pact, c.Correlation); ok {
		loadEntry(r, named)
	}
	for _, key := range slices.Compact([]connectors.Key{r.Shadow.Key, r.Rec.Key}) {
		// The two keys differ if the record has moved. Under each key, c has a second ID for the case that its usual ID is taken.
		loadEntry(r, entries.LocalEntryID(r.entryPlanner(), key, collection, c, false))
		loadEntry(r, entries.LocalEntryID(r.entryPlanner(), key, collection, c, true))
	}
}

// loadCarrier loads the carrier of the entry c, which is the ticket that had the entry until a user merged that ticket into this
// record.
func loadCarrier(r *run, collection connectors.Collection, c *connectors.Entry) {
	loadErasedAs(r, c.MergedFrom)
	id, sh := loadByKey(r, c.MergedFrom)
	if sh == nil {
		return
	}
	if _, known := r.entries.Carried[c.MergedFrom]; !known {
		plan.SetInMap(&r.entries.Carried, c.MergedFrom, plan.Carrier{Shadow: sh, Linked: map[plan.EntryKey]bool{}})
	}
	r.entries.Carried[c.MergedFrom].Linked[plan.EntryKey{Collection: collection, Key: c.Key}] = get(shadow.HasEntryLink(r.t.Tx, r.System, id, collection, c.Key))(r)
}

// loadFiles loads what is known about the contents of the record's attachments.
func loadFiles(r *run) {
	if r.read == nil || entries.RuleOf(r.Sys.Binding, connectors.Attachments) == nil {
		return
	}
	facts := &r.entries
	facts.Sums, facts.Fetched, facts.Transfers = map[plan.FileKey]plan.FileSum{}, map[crdt.RecordID]bool{}, map[model.Item]uint64{}
	for _, c := range r.read.Attachments() {
		for _, key := range slices.Compact([]connectors.Key{r.Shadow.Key, r.Rec.Key}) {
			file := plan.FileKey{Record: key, Attachment: c.Key}
			sum, known, err := FileSumRow(r.System, file).Get(r.t.Tx)
			if r.check(err); known {
				facts.Sums[file] = sum
			}
		}
		loadTransfer(r, model.ReadFileItem(r.Shadow.Key, c.Key))
	}
	for child := range r.loadedEntries { // order does not matter
		loadDownload(r, child)
	}
}

// loadDownload loads the progress of downloading a child's content. It does nothing unless the child is an attachment.
func loadDownload(r *run, child crdt.RecordID) {
	rule := entries.RuleOf(r.Sys.Binding, connectors.Attachments)
	if !r.DesiredID(r.ChildKey(rule.Field(), child, pact.FieldEntry)).IsZero() {
		r.entries.Fetched[child] = get(FetchedRow(r.System, child).Exists(r.t.Tx))(r)
		loadTransfer(r, model.FetchFileItem(r.ID, child))
	}
}

// loadTransfer loads the number of failed attempts of a file's read or download, if that transfer is queued.
func loadTransfer(r *run, it model.Item) {
	state, queued, err := waits.LoadWork(r.t, table.TransferQueue(r.System), it)
	if r.check(err); queued {
		r.entries.Transfers[it] = state.Attempts
	}
}

// FileSumRow returns the row that describes the content of a local attachment.
func FileSumRow(system string, file plan.FileKey) table.Row[plan.FileSum] {
	return table.FileSums.At(system, string(file.Record), file.Attachment)
}

// FetchedRow returns the row that exists while the content of a shared attachment is ready to be written.
func FetchedRow(system string, child crdt.RecordID) table.Row[*agentv1.Marker] {
	return table.FetchedFiles.At(system, table.ID(child))
}
