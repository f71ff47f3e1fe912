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

// Action is one change of the agent's state. The types below are all that there are, and package pipeline applies them in order.
// Unless they name another, they concern the planner's system and record.
type Action interface{ isAction() }

// Ops and the shadow.
type (
	// Emit appends an op to the outbox.
	Emit struct {
		*Op
		Sealed *outbox.Entry
	}
	// EmitAfter sets a register on top of its current version. Unlike Emit, it may follow an action that publishes something.
	EmitAfter struct{ *Op }
	// SetShadow stores the shadow as it is at the end of the stage.
	SetShadow struct{ Shadow *shadow.Record }
	// SetLoop stores the count of the loop detector, or deletes it if Loop is nil.
	SetLoop struct {
		Field crdt.Field
		Loop  *Loop
	}
	// SetDefended stores the defended edit of a field, or deletes it if Edit is nil.
	SetDefended struct {
		Field crdt.Field
		Edit  *DefendedEdit
	}
	// KeepOverwritten stores local values that are replaced without having been shared, so that they can be restored.
	KeepOverwritten struct {
		Field  crdt.Field
		Reason shadow.Unshared
		User   string // who had set them; "" if unknown
		Locals model.Tuple
		// Value is their value in the pact, if Converted is set.
		Value     value.Value
		Converted bool
	}
)

// Holds and other waits.
type (
	// OpenHold opens a hold, and replaces any on the same field.
	OpenHold struct{ model.Hold }
	// Refuse opens a hold that the agent retries by itself.
	Refuse struct {
		model.Hold
		Cause model.RefusalCause
	}
	// Release retries a refused write.
	Release struct{ model.Hold }
	// RetryIfChanged retries the record's refused writes if it had another State after their last attempt.
	RetryIfChanged struct{ State string }
	// RetryAlike probes the refused writes that resemble one that has succeeded.
	RetryAlike struct{ Intent *Intent }
	// CloseHold closes a hold.
	CloseHold struct {
		Record crdt.RecordID
		Field  crdt.Field
	}
	// Decide stores or deletes the decision on a hold.
	Decide struct {
		Record crdt.RecordID
		model.Decision
	}
	// CountChange counts a change toward the limit of a brake, or engages the brake if the limit is reached.
	CountChange struct{ Brake model.BrakeKind }
	// Wait queues an item of a system. It is due at AtMillis or, with Backoff, after that many failed Attempts but no sooner. Reason
	// says what it waits for, unless that is only its turn. A Fresh item goes ahead of the backlog. A Missing one backs off because the
	// system does not return its record.
	Wait struct {
		Place
		AtMillis                int64
		Backoff, Fresh, Missing bool
		Attempts                uint64
		Cause                   model.WorkCause
		Reason                  string
	}
	// DropTombstone forgets that the deletion of a local record was listed.
	DropTombstone struct{ Key connectors.Key }
	// EndBackoff makes an item due that waits after a failure.
	EndBackoff struct{ Item model.Item }
	// Await queues a record after an event of another one.
	Await struct {
		Until    wait.Until
		Referrer Place
	}
	// AwaitListing queues a record once a listing of a system has been read that started at or after a time.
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
	// AwaitHub has the record read again when the hub has decided about one of its ops.
	AwaitHub struct{ Op crdt.OpID }
	// AwaitDecision lists an existing record until the system has decided between copying and linking.
	AwaitDecision struct {
		Kind model.ExistingKind
		Item model.Item
	}
)

// Writes.
type (
	// StartWrite stores an intent and requests its write. With Deltas, the write follows from the intent; see intents.StartDeltas.
	StartWrite struct {
		Intent    *Intent
		Write     connectors.Write
		Unguarded *effect.Unguarded
		Deltas    bool
	}
	// AddWrite gives an intent a new ID, and stores it without requesting its write. With InDoubt, that may have been sent.
	AddWrite struct {
		Intent  *Intent
		InDoubt bool
	}
	// RepeatWrite sends an open write again.
	RepeatWrite struct{ Intent *Intent }
	// LookUp searches for the result of an open create by its correlation key.
	LookUp struct{ Intent *Intent }
	// SaveWrite stores an open write.
	SaveWrite struct{ Intent *Intent }
	// DoubtWrite stores that the result of the open write is ambiguous.
	DoubtWrite struct{ Intent *Intent }
	// CloseWrite deletes an open write.
	CloseWrite struct{ Intent *Intent }
	// SuspendWrite closes an open write, and keeps it for later.
	SuspendWrite struct{ Intent *Intent }
	// SaveUnconfirmed stores an ambiguous write that may still take effect.
	SaveUnconfirmed struct{ Intent *Intent }
	// DropUnconfirmed deletes one.
	DropUnconfirmed struct{ Intent *Intent }
	// SetSearch stores the progress of the search for the fields without which a create is accepted, or deletes it if Search is nil.
	SetSearch struct {
		Record crdt.RecordID
		Search *agentv1.CreateSearch
	}
	// ClaimUniqueValues asks the deleted rows that have a unique value of a refused create to give it up.
	ClaimUniqueValues struct{ Intent *Intent }
	// SetDuplicate stores that the local record is a duplicate, or is none if Duplicate is nil.
	SetDuplicate struct{ Duplicate *Duplicate }
)

// Links.
type (
	// Link links a local record, whose shadow is as given at the end of the stage.
	Link struct{ Shadow *shadow.Record }
	// LinkCreated links the local record Key as the result of a create, and publishes that unless Context.LinkDue is set.
	LinkCreated struct {
		Intent *Intent
		Key    connectors.Key
	}
	// ReportAbsent tells the other sites that their edits no longer reach the record.
	ReportAbsent struct{ model.Absence }
	// SetSurvivor stores the record into which a user has merged this one.
	SetSurvivor struct{ Record crdt.RecordID }
	// TakeLink moves the link of the local record from a peer to this system.
	TakeLink struct{ *Move }
	// PublishLink sets the link register to a value with a checkpoint.
	PublishLink struct{ Value value.Value }
	// Unlink ends the link of a record, which may then be linked or created again. With a Reason, that is added to the journal, and the
	// local record is read again.
	Unlink struct {
		Record crdt.RecordID
		Reason string
	}
	// Unfollow unlinks a follower, or another record, as an operator would.
	Unfollow struct{ Reason string }
	// MarkUnshared tells the other sites that the system no longer shares a record, if that came from it.
	MarkUnshared struct{ Record crdt.RecordID }
	// Merge merges the shared record with another that is the same.
	Merge struct{ With crdt.RecordID }
	// IndexUnlinked indexes the unlinked record by its natural key.
	IndexUnlinked struct{ OutOfScope bool }
	// IndexReferrer stores that a record refers to a target, which must therefore be deleted after it.
	IndexReferrer struct{ Target, Referrer Place }
	// SaveCopy stores the copy of an erased record, with a state that is open.
	SaveCopy struct {
		Copy  *ErasedCopy
		State model.CopyState
	}
	// CloseCopy is SaveCopy for the other states. It closes the copy's hold, and the next purge removes its local key.
	CloseCopy SaveCopy
	// ForgetExisting removes a local record from the existing ones that await the decision.
	ForgetExisting struct{ Key connectors.Key }
)

// Entries.
type (
	// PutEntryLink stores the link of an entry of Parent.
	PutEntryLink struct {
		Parent crdt.RecordID
		Link   shadow.EntryLink
	}
	// UnlinkEntry ends one.
	UnlinkEntry struct{ Link shadow.EntryLink }
	// AddChild indexes a new entry, ahead of its echo in the feed.
	AddChild struct{ Child crdt.RecordID }
	// SetFileSum stores the description of a local file, or deletes it if Sum is nil.
	SetFileSum struct {
		File FileKey
		Sum  FileSum
	}
	// Transfer queues the read or the download of a file.
	Transfer struct{ Item model.Item }
	// ForgetFetched drops the mark of a content that was written, or must be fetched again.
	ForgetFetched struct{ Child crdt.RecordID }
	// DiscoverMerge has a record read whose entries appear in this one.
	DiscoverMerge struct{ Shadow *shadow.Record }
	// AddCommand stores the command in a note, unless it is known. Position is its place among the record's notes and comments.
	AddCommand struct {
		Note     *connectors.Entry
		Position int
	}
)

// Reports.
type (
	// Notify reports an event to the operator.
	Notify struct{ effect.Notice }
	// Journal adds a line to the journal of a record or entry.
	Journal struct {
		Record crdt.RecordID
		Line   journal.Line
	}
)

// Task is an [Action] without arguments.
type Task uint8

// The values of Task.
const (
	WakeOtherSystems Task = iota // queue the record in the agent's other systems
	DropSuspended                // delete its suspended write
	DropLeftovers                // delete some entry links of an earlier link
	InvalidateRead               // ignore the result of its read in flight
	RecheckSoon                  // read it again for a while, if the system does not list changes of entries

	PublishPlainLink // set its link register, unless the link is implied
	EnsureLink       // the same, unless the register is written
	PublishNullLink  // tell the other members that it is no longer synced here
	InheritLink      // pass its link on to the local record that was read
	Exclude          // mark the local record as unlinked from it
	ForgetMerge      // forget that a user had merged it into another
	StopSyncing      // end its merges, and the holds for its absence elsewhere
	ResumeSyncing    // open those holds again
	FinishMerge      // go on with a merge of shared records that has waited

	IndexShared       // index it by the key and the identifiers that it is being shared with
	IndexReferences   // index its references, and queue the records that have waited for it
	UnindexUnlinked   // remove the local record from the index of natural keys
	ForgetUnlinked    // end all waits of the local record, which is gone or out of scope
	ForgetTarget      // forget the references to the local record, which is gone
	RewriteReferrers  // have the references to the local record written again, because it is about to get another key
	ReleaseKey        // queue the rows and records that wait for its primary key
	OfferUniqueValues // let creates claim its unique values
	WithdrawOffers    // undo that

	AwaitAdoption  // index the local record under the shared one of its former link
	FinishAdoption // index it if it is a follower, and queue the local records that wait for the shared one
	KeepUnlinked   // publish that the local record is unlinked, as it was before
	SeekOriginals  // sweep the sync's systems, once their former links are known
	NoteFormerRow  // store that the table still has rows of an earlier sync

	AskAboutRestore // store that an operator must decide on the changes that the restored table has missed

	AnnounceExisting // tell the other sites that the system has existing records
	CopyExisting     // decide to copy those
	IndexExisting    // index the local record for linking
	SettleExisting   // end its hold as an unmatched record
	EraseAgain       // remove what an erased record has gained
	AddErasedCopy    // note that the local record is the copy of an erased one
)

func (Emit) isAction()              {}
func (EmitAfter) isAction()         {}
func (SetShadow) isAction()         {}
func (SetLoop) isAction()           {}
func (SetDefended) isAction()       {}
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
func (AwaitListing) isAction()      {}
func (RequestTarget) isAction()     {}
func (AwaitHub) isAction()          {}
func (AwaitDecision) isAction()     {}
func (*StartWrite) isAction()       {}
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
func (*Notify) isAction()           {}
func (*Journal) isAction()          {}
func (Task) isAction()              {}
func (SetSearch) isAction()         {}
func (ClaimUniqueValues) isAction() {}
func (DropTombstone) isAction()     {}
func (SaveCopy) isAction()          {}
func (CloseCopy) isAction()         {}
func (RetryAlike) isAction()        {}
