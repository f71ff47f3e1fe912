// Package lifecycle has the rules for the beginning and the end of a local record: its create, its deletion, and its leaving
// the scope.
//
// In the rules, life is the record's lifecycle register, and in is the intent of a write. The lifecycle register is sent last, so a
// shared record that has it is complete. Package plan describes the clocks.
//
// Within agent, it may import store/localfeed, store/journal, store/shadow, effect, entries, model and plan.
//
// # Creates
//
// The package creates the local copies of shared records. It makes sure that a create whose outcome is unknown, as after a
// timeout, does not leave two copies.
//
// [SyncRemoteRecord] plans and starts a create. A create that is in doubt is retried only after a lookup or a listing shows
// that it did not happen. For each unlinked record that is read, [FindOwnCreate] decides whether one of the agent's creates
// made that record. If a create that was given up takes effect after its retry, the duplicate is deleted or held.
// [HoldOutOfScope] handles a shared record whose natural key belongs to a local record that is out of scope.
//
// A keyless system cannot store correlation keys. To upsert is to update an existing record in place of a create.
//
// # Linked records
//
// The package handles a linked record that is deleted here or at another site, that leaves the scope, or that becomes
// restricted. It also detects a read that shows a restored backup, or a key that another record has reused.
//
// The states of a linked record and their transition table are in package shadow, whose comment has a diagram. A trigger is
// an event that changes the state. These functions apply the triggers, and also emit the ops and open the holds that go with
// each trigger:
//
//	[ApplyRestriction]    OnRestricted, OnUnrestricted
//	[CaptureDelete]       OnLocalDelete
//	[CaptureUndelete]     OnLocalUndelete
//	[UpdateScope]         OnLeftScope, OnEnteredScope, OnRemoteUndelete
//	[Reconcile]           OnLocalUndelete, OnRemoteDelete
//	[ConfirmDeleteWrite]  OnRemoteDelete
//	[ConfirmOwnDelete]    OnLocalDelete
//	[KeepLocalRecord]     OnRemoteDelete
//	[SkipLocalDelete]     OnDeleteSkipped
//
// The remaining trigger, OnInherited, belongs to links.InheritLink.
package lifecycle
