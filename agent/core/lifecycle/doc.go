// Package lifecycle has the rules for the beginning and the end of a local record: its create, its deletion, and its leaving
// the scope.
//
// Within agent, it may import store/localfeed, store/journal, store/shadow, effect, entries, model and plan.
//
// # Creates
//
// The package creates local copies of shared records, and keeps a create whose outcome is unknown
// from leaving two of them.
//
// [SyncRemoteRecord] plans and starts a create. A create
// that is in doubt is retried only after a lookup or a listing shows that it did not happen. For each
// unlinked record that is read, [FindOwnCreate] decides whether one of the agent's creates made it.
// If an abandoned create takes effect after its retry, the duplicate is deleted or held.
// [HoldOutOfScope] handles the records whose natural key belongs to a local record out of scope.
//
// # Linked records
//
// The package handles deletions here and at
// other sites, records that leave the scope or become restricted, and reads that show a restored
// backup or a reused key.
//
// The states and their transition table are in package shadow, whose comment has a diagram. The
// functions of this package apply the triggers, and emit the ops and open the holds that go with
// them:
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
