package plan

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Action is one change of the agent's state. This file has all types of actions, and package pipeline applies them in the order in
// which the rules have added them. An action concerns the planner's system and record, unless its fields name another.
type Action interface{ isAction() }

// Ops and the shadow.
type (
	// Emit appends an op to the outbox, from where it goes to the hub. Use [Planner.Emit], which numbers and encrypts the op.
	Emit struct {
		*Op
		Sealed *outbox.Entry
	}
	// EmitAfter sets a register on top of its current version. The op is numbered only when the action is applied, so it follows the
	// ops of all earlier actions. A new ticket's lifecycle is sent in this way, after its fields and its link.
	EmitAfter struct{ *Op }
	// SetShadow stores the shadow as it is at the end of the stage. Use [Planner.EditShadow].
	SetShadow struct{ Shadow *shadow.Record }
	// SetLoop stores the loop detector's count for a field, or deletes the count if Loop is nil. In a sync loop, rules in two
	// systems keep answering each other's changes.
	SetLoop struct {
		Field crdt.Field
		Loop  *Loop
	}
	// SetDefended stores the edit of a field that the agent defends if it loses a conflict, or deletes it if Edit is nil. To
	// defend an edit is to apply the field's conflict policy to it, such as a merge.
	SetDefended struct {
		Field crdt.Field
		Edit  *DefendedEdit
	}
	// NoteRejected follows the sharing of a rejected row as deleted. It lets an undo bring the row back. FoundMillis is when the
	// agent first read the row.
	NoteRejected struct{ FoundMillis int64 }
	// KeepOverwritten stores local values that the agent replaces although they were never shared, so that an operator can restore
	// them. An example is a user's edit of a field that this system only receives.
	KeepOverwritten struct {
		Field crdt.Field
		// Reason is why the values were not shared.
		Reason shadow.Unshared
		// User is who had set the values, or "" if that is unknown.
		User   string
		Locals model.Tuple
		// Value is what Locals would be in the pact. It is valid only if Converted is set.
		Value     value.Value
		Converted bool
	}
)

// Holds and other waits.
type (
	// OpenHold opens a hold, and replaces any other hold on the same field.
	OpenHold struct{ model.Hold }
	// Refuse opens the hold of a write that the system has refused. The agent retries such a write by itself, with backoff.
	Refuse struct {
		model.Hold
		Cause model.RefusalCause
	}
	// Release retries a refused write now.
	Release struct{ model.Hold }
	// RetryIfChanged retries the record's refused writes if the record has changed since their last attempt. For example, a user
	// may have filled in the field that a transition requires. State is a hash of the record as it is now.
	RetryIfChanged struct{ State string }
	// RetryAlike tries the refused writes that resemble the successful write Intent. A permission may have been granted since.
	RetryAlike struct{ Intent *Intent }
	// CloseHold closes the hold of a field, or of the whole record if Field is "".
	CloseHold struct {
		Record crdt.RecordID
		Field  crdt.Field
	}
	// Decide stores an operator's decision on a hold, or deletes the stored decision if Decision is undecided.
	Decide struct {
		Record crdt.RecordID
		model.Decision
	}
	// CountChange counts a change toward the limit of a brake, or engages the brake if the limit is reached.
	CountChange struct{ Brake model.BrakeKind }
	// Wait queues the read or the create of a record.
	Wait struct {
		Place
		// AtMillis is the earliest time at which the item is due.
		AtMillis int64
		// Backoff delays the item further, by a time that grows with Attempts.
		Backoff bool
		// Attempts is how often the item has failed.
		Attempts uint64
		// Fresh puts the item ahead of the backlog, so that a new ticket does not wait for a backfill.
		Fresh bool
		// Missing is true if the item backs off because the system does not return the record.
		Missing bool
		// Cause is why the record is queued.
		Cause model.WorkCause
		// Reason tells an operator what the item waits for. It is "" if the item only waits for its turn.
		Reason string
	}
	// DropTombstone forgets that a listing has reported a local record as deleted. (That report is not the glossary's tombstone,
	// which is part of the pact.)
	DropTombstone struct{ Key connectors.Key }
	// EndBackoff makes an item due now that is waiting after a failure.
	EndBackoff struct{ Item model.Item }
	// Await queues the record Referrer when the event Until happens to another record. For example, a subtask is queued when its
	// parent has been linked.
	Await struct {
		Until    wait.Until
		Referrer Place
	}
	// ReadAt queues the local record Key at a time that may be far away. Unlike Wait, it is no pending work.
	ReadAt struct {
		Key      connectors.Key
		AtMillis int64
	}
	// AwaitListing queues the record Referrer once the agent has read a listing of System that started at or after SinceMillis.
	AwaitListing struct {
		System      string
		SinceMillis int64
		Referrer    Place
	}
	// RequestTarget has the local record Target read, and queues Referrer once Target is shared. If Target is the
	// parent of Referrer, it is shared even if it is older than the sync, provided that it meets the binding's condition.
	RequestTarget struct {
		Target, Referrer Place
		IsParent         bool
	}
	// AwaitHub has the record read again when the hub has accepted or refused the op Op. Until then, the agent does not overwrite the
	// edit that the op carries.
	AwaitHub struct{ Op crdt.OpID }
	// AwaitDecision puts a record that is older than the sync on a waiting list. The record stays there until an operator has decided
	// whether such records are copied or linked.
	AwaitDecision struct {
		Kind model.ExistingKind
		Item model.Item
	}
)

// Writes.
type (
	// StartWrite stores an intent, and asks the driver to perform its write. Use [Planner.StartWrite].
	StartWrite struct {
		Intent *Intent
		Write  connectors.Write
		// Unguarded lists the fields that the driver checks just before the write, in a system without conditional writes. It may be nil.
		Unguarded *effect.Unguarded
		// Deltas is true if the write only adds to counters. Write is then empty, and intents.StartDeltas derives it from Intent.
		Deltas bool
	}
	// AddWrite gives an intent a new ID and stores it, but performs no write. It stands for a create that an earlier run of the agent
	// may have sent. With InDoubt, the agent waits for that create to show before it tries again.
	AddWrite struct {
		Intent  *Intent
		InDoubt bool
	}
	// RepeatWrite sends an open write again. Unlike a retry, which is a new write, this repetition has the same correlation key,
	// so the system applies it only once.
	RepeatWrite struct{ Intent *Intent }
	// LookUp searches the system for the correlation key of an open create, to find out whether the create has happened.
	LookUp struct{ Intent *Intent }
	// SaveWrite stores the changes that a rule has made to an open write.
	SaveWrite struct{ Intent *Intent }
	// DoubtWrite stores that an open write may or may not have taken effect, as after a timeout.
	DoubtWrite struct{ Intent *Intent }
	// CloseWrite deletes an open write, so that the record can have its next write.
	CloseWrite struct{ Intent *Intent }
	// SuspendWrite closes an open write, and keeps it to be confirmed when the record syncs again; see Facts.Suspended.
	SuspendWrite struct{ Intent *Intent }
	// SaveUnconfirmed stores a write that the agent has given up, but that may still take effect.
	SaveUnconfirmed struct{ Intent *Intent }
	// DropUnconfirmed deletes such a write, because it has taken effect or no longer can.
	DropUnconfirmed struct{ Intent *Intent }
	// SetSearch stores how far the agent is in its search for the fields that make the system refuse a create. It deletes the
	// search if Search is nil.
	SetSearch struct {
		Record crdt.RecordID
		Search *agentv1.CreateSearch
	}
	// ClaimUniqueValues follows a create that was refused because a unique value is taken. If a row that is waiting to be deleted has
	// that value, the row gives it up; see OfferUniqueValues.
	ClaimUniqueValues struct{ Intent *Intent }
	// SetDuplicate flags the local record as a second copy that a late create has made, or removes the flag if Duplicate is nil.
	SetDuplicate struct{ Duplicate *Duplicate }
)

// Links.
type (
	// Link links the local record, and stores Shadow as it is at the end of the stage. Use [Planner.Link].
	Link struct{ Shadow *shadow.Record }
	// LinkCreated links the local record Key as the result of the create Intent.
	LinkCreated struct {
		Intent *Intent
		Key    connectors.Key
		// PublishLater is true if the Confirm stage follows, and publishes the link. Otherwise this action publishes it.
		PublishLater bool
	}
	// InheritLink moves the shared record's link from a local record that is gone to the record that was read, which has the same
	// natural key. Recreated is false if the record has only moved, and so has kept its history.
	InheritLink struct{ Recreated bool }
	// TakeLink moves the link of a ticket from the project that the ticket has left to this system.
	TakeLink struct{ *Move }
	// PublishLink sets the record's link register to Value, which names the local key and has a shadow digest.
	PublishLink struct{ Value value.Value }
	// ReportAbsent tells the other sites that their edits no longer reach the record, for example because it was deleted here.
	ReportAbsent struct{ model.Absence }
	// SetSurvivor stores that a user has merged this ticket into the ticket of the shared record Record, which gets its new comments.
	SetSurvivor struct{ Record crdt.RecordID }
	// Unlink ends the link of Record, which may then be linked or created again. If there is a Reason, it is added to the journal, and
	// the local record is read again.
	Unlink struct {
		Record crdt.RecordID
		Reason string
	}
	// Unfollow ends the record's link as if an operator had unlinked it, so the local record is not shared again. Most such records
	// are followers.
	Unfollow struct{ Reason string }
	// Exclude marks the local record as unlinked from Record by an operator, so that it is not linked or shared again.
	Exclude struct{ Record crdt.RecordID }
	// DropLeftovers deletes a batch of the entry links that remain from an earlier link of Record.
	DropLeftovers struct{ Record crdt.RecordID }
	// MarkUnshared tells the other sites that the system no longer shares Record. It does nothing if the record came from another system.
	MarkUnshared struct{ Record crdt.RecordID }
	// Merge merges the shared record with the shared record With, because both describe the same thing, such as one person.
	Merge struct{ With crdt.RecordID }
	// IndexUnlinked adds the unlinked local record to the index of natural keys, so that no second record with its key is created.
	IndexUnlinked struct{ OutOfScope bool }
	// IndexReferrer stores that Referrer refers to Target. Target is then deleted only after Referrer.
	IndexReferrer struct{ Target, Referrer Place }
	// AwaitAdoption notes that the local record was a copy in an earlier sync, so that no second copy is created when its original is
	// shared again. Former is the link that it had.
	AwaitAdoption struct{ Former *shadow.Former }
	// AddErasedCopy stores that the local record is a copy of the erased record Erased, and so is to be deleted.
	AddErasedCopy struct{ Erased crdt.RecordID }
	// SaveCopy stores the progress of removing the copy of an erased record, while that work is open.
	SaveCopy struct {
		Copy  *ErasedCopy
		State model.CopyState
	}
	// CloseCopy stores that the copy of an erased record was deleted, or that an operator keeps it. It closes the copy's hold, and
	// the next purge of the store removes the copy's local key.
	CloseCopy SaveCopy
	// ForgetExisting removes a local record from the waiting list of [AwaitDecision].
	ForgetExisting struct{ Key connectors.Key }
)

// Comments, worklogs and files.
type (
	// PutEntryLink stores the link between a local entry and a shared entry of the record Parent.
	PutEntryLink struct {
		Parent crdt.RecordID
		Link   shadow.EntryLink
	}
	// UnlinkEntry deletes the link of an entry.
	UnlinkEntry struct{ Link shadow.EntryLink }
	// AddChild lists a newly shared entry under its record at once, before the feed has returned the entry's ops.
	AddChild struct{ Child crdt.RecordID }
	// SetFileSum stores the size and the checksum of a local file, or deletes them if Sum is nil.
	SetFileSum struct {
		File FileKey
		Sum  FileSum
	}
	// Transfer queues the read of a local file, or the download of a shared file.
	Transfer struct{ Item model.Item }
	// ForgetFetched forgets that the content of a shared file has arrived. The file was written, or must be downloaded again.
	ForgetFetched struct{ Child crdt.RecordID }
	// DiscoverMerge has the ticket of Shadow read, because its comments have appeared in this ticket. A user may have merged the two.
	DiscoverMerge struct{ Shadow *shadow.Record }
	// AddCommand stores the command that a user has written in a note, unless the agent knows it already. Position is the note's
	// place among the record's notes and comments, which orders commands with the same time.
	AddCommand struct {
		Note     *connectors.Entry
		Position int
	}
)

// Reports.
type (
	// Notify reports an event to the driver, which counts or logs it. Use [Planner.Notify].
	Notify struct{ effect.Notice }
	// Journal adds a line to the history of a record or entry. Use [Planner.Journal].
	Journal struct {
		Record crdt.RecordID
		Line   journal.Line
	}
)

// Task is an [Action] without arguments.
type Task uint8

// The values of Task.
const (
	// WakeOtherSystems queues the record in the agent's other systems, so that they get an edit without waiting for the hub.
	WakeOtherSystems Task = iota
	// DropSuspended deletes the record's suspended write.
	DropSuspended
	// InvalidateRead discards the result of the record's read in flight, because that read may predate a write.
	InvalidateRead
	// RecheckSoon has the record read again for a while, in a system that does not list edits of comments. Users often correct a
	// comment right after they have posted it.
	RecheckSoon

	// PublishPlainLink sets the record's link register without a shadow digest. It sends nothing if the link follows from a primary key.
	PublishPlainLink
	// EnsureLink is like PublishPlainLink, but only if the link register is still unwritten.
	EnsureLink
	// PublishNullLink clears the link register, which tells the other sites that the record is no longer synced in this system.
	PublishNullLink
	// KeepUnlinked publishes that the local record stays unlinked, because an operator had unlinked it in an earlier sync.
	KeepUnlinked
	// ForgetMerge undoes [SetSurvivor]: the ticket's new comments no longer go to the ticket that it was merged into.
	ForgetMerge
	// StopSyncing cleans up after a record that is paused or deleted. It ends the merges of tickets that involve the record, and closes
	// the holds that say that its copy is missing elsewhere.
	StopSyncing
	// ResumeSyncing opens those holds again, for a record that syncs again.
	ResumeSyncing
	// FinishMerge continues a [Merge] of shared records that has had to wait, for example for a write.
	FinishMerge

	// IndexShared indexes a newly shared record by its natural key and its other identifiers, such as a second e-mail address.
	// Other records can then be matched with it before the feed has returned its ops.
	IndexShared
	// IndexReferences stores which records this record refers to, and queues the records that have waited for it to be linked.
	IndexReferences
	// UnindexUnlinked undoes [IndexUnlinked]: it removes the local record from the index of natural keys.
	UnindexUnlinked
	// ForgetUnlinked ends the waits and closes the holds of an unlinked local record that is gone or out of scope.
	ForgetUnlinked
	// ForgetTarget forgets which records refer to the local record, because it is gone.
	ForgetTarget
	// RewriteReferrers has all references to the local record written again. The record is about to be created anew, with another key.
	RewriteReferrers
	// RereadParts queues the parts of a product, such as its variants, if their system reports no deletions.
	RereadParts
	// ReleaseKey queues the rows and the shared records that are waiting for this record's primary key.
	ReleaseKey
	// OfferUniqueValues lets creates claim the unique values of this row, whose delete must wait because other rows refer to it;
	// see [ClaimUniqueValues].
	OfferUniqueValues
	// WithdrawOffers ends OfferUniqueValues: creates can no longer claim this row's unique values.
	WithdrawOffers

	// FinishAdoption follows the linking of a record that had a link in an earlier sync. It queues the former copies that
	// [AwaitAdoption] has noted for the shared record, and indexes the record if it is a follower.
	FinishAdoption
	// SeekOriginals has the sync's systems swept as soon as their former links are known, to find the records that had those links.
	SeekOriginals
	// NoteFormerRow stores that the table still has rows that an earlier sync had linked.
	NoteFormerRow

	// AskAboutRestore stores that an operator must decide whether the changes that a restored table has missed are written again.
	AskAboutRestore

	// AnnounceExisting tells the other sites that this system has records that are older than the sync.
	AnnounceExisting
	// CopyExisting decides that those records are copied, and not linked, because the binding says so.
	CopyExisting
	// IndexExisting indexes an existing local record by the values that it is to be linked by, such as its title.
	IndexExisting
	// SettleExisting closes the hold of an existing shared record that has found no match, because it no longer needs one.
	SettleExisting

	// EraseAgain removes from the store what an erased record has gained since its erasure, such as a new link.
	EraseAgain
)

func (Emit) isAction()              {}
func (EmitAfter) isAction()         {}
func (SetShadow) isAction()         {}
func (SetLoop) isAction()           {}
func (SetDefended) isAction()       {}
func (NoteRejected) isAction()      {}
func (KeepOverwritten) isAction()   {}
func (OpenHold) isAction()          {}
func (Refuse) isAction()            {}
func (Release) isAction()           {}
func (RetryIfChanged) isAction()    {}
func (CloseHold) isAction()         {}
func (Decide) isAction()            {}
func (CountChange) isAction()       {}
func (Wait) isAction()              {}
func (EndBackoff) isAction()        {}
func (Await) isAction()             {}
func (ReadAt) isAction()            {}
func (AwaitListing) isAction()      {}
func (RequestTarget) isAction()     {}
func (AwaitHub) isAction()          {}
func (AwaitDecision) isAction()     {}
func (StartWrite) isAction()        {}
func (AddWrite) isAction()          {}
func (RepeatWrite) isAction()       {}
func (LookUp) isAction()            {}
func (DoubtWrite) isAction()        {}
func (ReportAbsent) isAction()      {}
func (SetSurvivor) isAction()       {}
func (SaveWrite) isAction()         {}
func (CloseWrite) isAction()        {}
func (SuspendWrite) isAction()      {}
func (SaveUnconfirmed) isAction()   {}
func (DropUnconfirmed) isAction()   {}
func (SetDuplicate) isAction()      {}
func (Link) isAction()              {}
func (LinkCreated) isAction()       {}
func (TakeLink) isAction()          {}
func (PublishLink) isAction()       {}
func (Unlink) isAction()            {}
func (Unfollow) isAction()          {}
func (Exclude) isAction()           {}
func (DropLeftovers) isAction()     {}
func (MarkUnshared) isAction()      {}
func (Merge) isAction()             {}
func (IndexUnlinked) isAction()     {}
func (IndexReferrer) isAction()     {}
func (ForgetExisting) isAction()    {}
func (PutEntryLink) isAction()      {}
func (UnlinkEntry) isAction()       {}
func (AddChild) isAction()          {}
func (SetFileSum) isAction()        {}
func (Transfer) isAction()          {}
func (ForgetFetched) isAction()     {}
func (DiscoverMerge) isAction()     {}
func (AddCommand) isAction()        {}
func (Notify) isAction()            {}
func (Journal) isAction()           {}
func (Task) isAction()              {}
func (SetSearch) isAction()         {}
func (ClaimUniqueValues) isAction() {}
func (DropTombstone) isAction()     {}
func (SaveCopy) isAction()          {}
func (CloseCopy) isAction()         {}
func (RetryAlike) isAction()        {}
func (InheritLink) isAction()       {}
func (AwaitAdoption) isAction()     {}
func (AddErasedCopy) isAction()     {}
