// Package lifecycle decides whether a linked record is synced. It handles deletions here and at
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
// The remaining trigger, OnInherited, belongs to links.InheritLink. The package itself stores
// nothing in the agent's database.
package lifecycle
