package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// ErasedCopy describes the local copy of an erased record.
type ErasedCopy struct {
	*agentv1.ErasedCopy
	Record     crdt.Key        // the erased record, without a field
	Tombstones []crdt.Register // oldest first; there is at least one
	// Expired means that no operator has asked for the erasure, and Requested that this agent's has asked to delete the copy too.
	Expired, Requested bool
}

// Is reports whether the copy has a state.
func (c *ErasedCopy) Is(s model.CopyState) bool { return model.CopyState(c.State) == s }

// IsOpen returns the result of [model.CopyState.IsOpen].
func (c *ErasedCopy) IsOpen() bool { return model.CopyState(c.State).IsOpen() }

// ID returns the hash of the copy's key, under which it has its hold and its intent.
func (c *ErasedCopy) ID() (id crdt.RecordID) {
	copy(id[:], c.KeyHash)
	return id
}

// Hold returns the copy's hold. message continues the sentence that the record was erased.
func (c *ErasedCopy) Hold(message string) model.Hold {
	first := &c.Tombstones[0].Op
	return model.Hold{
		System: c.System, Record: c.ID(), Key: connectors.Key(c.Key), Number: c.Number, Code: model.CodeErased, Version: first.ID(),
		Message: string(first.Author.Site) + " erased this record, " + message,
	}
}

// Task returns the hold that asks the operator to delete the copy. reason tells why the agent does not.
func (c *ErasedCopy) Task(e *Env, reason string) model.Hold {
	action := "delete it in its system"
	if e.Config.Systems[c.System].Capabilities.Archives && !c.Expired {
		action = "delete it permanently in its system (archiving keeps its data)"
	}
	return c.Hold("and it no longer syncs; " + action + ", or skip this if it is anonymized or must be kept (" + reason + ")")
}

// IsReplacedBy reports whether rc.Rec is a new record under the copy's key. A record that comes back from the trash or a backup is not, if
// its system has creation times.
func (c *ErasedCopy) IsReplacedBy(e *Env, rc *Context) bool {
	created := model.Millis(rc.Rec.Created)
	switch {
	case created == 0:
		return c.Is(model.CopyDeleted)
	case c.CreatedMillis == 0 && rc.Rec.CreatedBy.Self && !c.Is(model.CopyDeleted): // its create was in flight
		return false
	}
	return created != c.CreatedMillis && CreatedAfter(e, rc, &c.Tombstones[0])
}
