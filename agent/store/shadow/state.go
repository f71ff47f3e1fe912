package shadow

import "fmt"

// State is the lifecycle state of a linked record. Its values are stored. The package comment has a
// diagram.
type State uint8

// The states of a record that exists locally. A record in any of them but Synced is paused: its
// shadow is kept, so that the edits of both sides are detected when it resumes.
const (
	Synced           State = iota // edits are sent and received
	Restricted                    // the system restricts the record, and the binding does not share such records
	OutOfScope                    // the record no longer matches the binding
	DeletedElsewhere              // another site deleted the record, and the local copy was kept

	// Detached means that the local record was deleted, and that the deletion needs no more work.
	Detached

	// A detached record can be paused too, for example if a user restores it with a restriction. It
	// stays detached until it has been synced again, because only then is the undelete emitted.

	DetachedRestricted
	DetachedOutOfScope
	DetachedDeletedElsewhere

	numStates
)

// A Trigger is a reason to change the state of a linked record.
type Trigger string

// The triggers.
const (
	OnRestricted     Trigger = "restricted"      // a read shows a restriction
	OnUnrestricted   Trigger = "unrestricted"    // a read shows that the restriction was lifted
	OnLeftScope      Trigger = "left scope"      // a read no longer matches the binding
	OnEnteredScope   Trigger = "entered scope"   // a read matches the binding again
	OnLocalDelete    Trigger = "local delete"    // a deletion by a user or by the agent was processed
	OnLocalUndelete  Trigger = "local undelete"  // a record that was deleted here was synced again
	OnRemoteDelete   Trigger = "remote delete"   // the delete policy or an operator kept the local copy
	OnRemoteUndelete Trigger = "remote undelete" // the shared record is live again
	OnDeleteSkipped  Trigger = "delete skipped"  // an operator chose not to send a local deletion
	OnInherited      Trigger = "inherited"       // another local record with the same natural key took over the link
)

// transitions maps each trigger and current state to the next state. The last three triggers are
// defined in every state, because a command, the result of a write or another record can arrive at
// any time. The others follow from the current state and a read.
var transitions = map[Trigger]map[State]State{
	OnRestricted: {
		Synced: Restricted, Restricted: Restricted,
		Detached: DetachedRestricted, DetachedRestricted: DetachedRestricted,
	},
	OnUnrestricted:   {Restricted: Synced, DetachedRestricted: Detached},
	OnLeftScope:      {Synced: OutOfScope, Detached: DetachedOutOfScope},
	OnEnteredScope:   {OutOfScope: Synced, DetachedOutOfScope: Detached},
	OnLocalDelete:    {Synced: Detached},
	OnLocalUndelete:  {Detached: Synced},
	OnRemoteUndelete: {DeletedElsewhere: Synced, DetachedDeletedElsewhere: Detached},
	OnRemoteDelete: {
		Synced: DeletedElsewhere, Detached: DetachedDeletedElsewhere,
		Restricted: DeletedElsewhere, DetachedRestricted: DetachedDeletedElsewhere,
		OutOfScope: DeletedElsewhere, DetachedOutOfScope: DetachedDeletedElsewhere,
		DeletedElsewhere: DeletedElsewhere, DetachedDeletedElsewhere: DetachedDeletedElsewhere,
	},
	OnDeleteSkipped: {
		Synced: Detached, Detached: Detached,
		Restricted: DetachedRestricted, DetachedRestricted: DetachedRestricted,
		OutOfScope: DetachedOutOfScope, DetachedOutOfScope: DetachedOutOfScope,
		DeletedElsewhere: DetachedDeletedElsewhere, DetachedDeletedElsewhere: DetachedDeletedElsewhere,
	},
	OnInherited: {
		Synced: Synced, Detached: Synced,
		Restricted: Synced, DetachedRestricted: Synced,
		OutOfScope: Synced, DetachedOutOfScope: Synced,
		DeletedElsewhere: Synced, DetachedDeletedElsewhere: Synced,
	},
}

// State returns the record's lifecycle state. A new Record is [Synced].
func (r *Record) State() State { return r.state }

// Apply changes the record's state as the transition table specifies. If the table does not define
// the trigger in the current state, which is a bug in the caller, it returns an error and changes
// nothing.
func (r *Record) Apply(trigger Trigger) error {
	next, ok := transitions[trigger][r.state]
	if !ok {
		return fmt.Errorf("internal error: record %s has no transition for %q in state %q", r.ID, trigger, r.state)
	}
	r.state = next
	return nil
}

// IsDetached reports whether s is [Detached], paused or not.
func (s State) IsDetached() bool { return s >= Detached }

// IsPaused reports whether the record is restricted, out of scope or deleted elsewhere.
func (s State) IsPaused() bool { return s != Synced && s != Detached }

// IsRestricted reports whether s is [Restricted], detached or not.
func (s State) IsRestricted() bool { return s == Restricted || s == DetachedRestricted }

// IsOutOfScope reports whether s is [OutOfScope], detached or not.
func (s State) IsOutOfScope() bool { return s == OutOfScope || s == DetachedOutOfScope }

// IsDeletedElsewhere reports whether s is [DeletedElsewhere], detached or not.
func (s State) IsDeletedElsewhere() bool {
	return s == DeletedElsewhere || s == DetachedDeletedElsewhere
}

func (s State) String() string {
	if s >= numStates {
		return fmt.Sprintf("State(%d)", uint8(s))
	}
	return [numStates]string{
		"synced", "restricted", "out of scope", "deleted elsewhere",
		"detached", "detached and restricted", "detached and out of scope", "detached and deleted elsewhere",
	}[s]
}
