package plan

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Plan is what the rules have decided about one record. Nothing has happened until package fields applies it.
type Plan struct {
	// Needs lists the facts that the State lacked. If there are any, the rest of the plan is empty, and the caller
	// loads them and asks again.
	Needs []Need

	// Actions are the ops, holds and other changes, in the order in which they are to be made.
	Actions []Action
	// Shadow is the record's new shadow, or nil if that is unchanged.
	Shadow *shadow.Record
	// Write has the fields to write to the system.
	Write shadow.SortedMap[crdt.Field, FieldWrite]
}

// Action is one change of the agent's state. The types below are all that there are.
type Action interface{ isAction() }

type (
	// Emit appends an op to the outbox.
	Emit struct{ *Op }
	// OpenHold opens a hold, and replaces any on the same field.
	OpenHold struct{ model.Hold }
	// RefuseWrite opens a hold that the agent retries by itself.
	RefuseWrite struct{ model.Hold }
	// CloseHold closes the hold of a field. With Retry, it keeps its opening time if it opens again.
	CloseHold struct {
		Field crdt.Field
		Retry bool
	}
	// CountChange counts a change toward the limit of a brake, or engages the brake if the limit is reached.
	CountChange struct{ Brake model.BrakeKind }
	// SetPass stores the pass of a field, or deletes it if Pass is nil.
	SetPass struct {
		Field crdt.Field
		Pass  *model.Decision
	}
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
	// SaveUnconfirmed stores an ambiguous write that may still take effect, or deletes it if it has no fields left.
	SaveUnconfirmed struct{ Write *Intent }
	// AwaitHub has the record read again when the hub has decided about the op at a position of the outbox.
	AwaitHub struct{ Position uint64 }
	// Reread queues another read of the record, at a time or, if AtMillis is 0, at once.
	Reread struct{ AtMillis int64 }
	// RereadLater queues another read of the record, with backoff.
	RereadLater struct{}
	// RereadIfConflicted queues another read if the record has open conflicts.
	RereadIfConflicted struct{}
	// WakeOtherSystems queues the record in the agent's other systems.
	WakeOtherSystems struct{}
	// Notify reports an event of a field to the operator.
	Notify struct {
		Kind  effect.NoticeKind
		Field crdt.Field
	}
	// Note adds a line about a field to the journal.
	Note struct {
		Field crdt.Field
		Kind  journal.Kind
		Op    crdt.OpID
		Code  string
	}
	// ReportLateWrite reports that a write of a field took effect after it had timed out.
	ReportLateWrite struct{ Field crdt.Field }
)

func (Emit) isAction()               {}
func (OpenHold) isAction()           {}
func (RefuseWrite) isAction()        {}
func (CloseHold) isAction()          {}
func (CountChange) isAction()        {}
func (SetPass) isAction()            {}
func (SetLoop) isAction()            {}
func (SetDefended) isAction()        {}
func (KeepOverwritten) isAction()    {}
func (SaveUnconfirmed) isAction()    {}
func (AwaitHub) isAction()           {}
func (Reread) isAction()             {}
func (RereadLater) isAction()        {}
func (RereadIfConflicted) isAction() {}
func (WakeOtherSystems) isAction()   {}
func (Notify) isAction()             {}
func (Note) isAction()               {}
func (ReportLateWrite) isAction()    {}
