package model

import "github.com/entente-sync/entente/crdt"

// IntentID identifies one write. It is unique within a store.
type IntentID uint64

// IntentRef names an open write in the calls that the driver makes for it, and in their results.
type IntentRef struct {
	ID     IntentID
	Record crdt.RecordID
}

// BrakeKind names the kind of change that a brake stops. It is a bounded set, usable as a metric
// label. "Out" is from a system to its pact; "in" is from the pact to the system.
type BrakeKind string

// Kinds of brakes. BrakeRestored has no limit: it stops every record that reverted to an older
// state. BrakeSyncLoop applies to single fields.
const (
	BrakeDeleteOut BrakeKind = "delete_out"
	BrakeCreateOut BrakeKind = "create_out"
	BrakeChangeOut BrakeKind = "change_out"
	BrakeDeleteIn  BrakeKind = "delete_in"
	BrakeCreateIn  BrakeKind = "create_in"
	BrakeChangeIn  BrakeKind = "change_in"
	BrakeRestored  BrakeKind = "restored"
	BrakeSyncLoop  BrakeKind = "sync_loop"
)

// The settings of a brake other than an hourly limit; see System.Brakes.
const (
	BrakeOff      = -1 // the brake stops nothing
	BrakeMostRows = -2 // BrakeChangeOut stops an edit of most rows of a table, even if the table syncs only with this site's tables
)

// BrakeKinds returns all kinds.
func BrakeKinds() []BrakeKind {
	return []BrakeKind{
		BrakeDeleteOut, BrakeCreateOut, BrakeChangeOut, BrakeDeleteIn, BrakeCreateIn, BrakeChangeIn, BrakeRestored, BrakeSyncLoop,
	}
}

// BrakePrefix starts the code of every hold that a brake opens.
const BrakePrefix = "brake."

// Code returns the code of the holds that the brake opens.
func (k BrakeKind) Code() string { return BrakePrefix + string(k) }
