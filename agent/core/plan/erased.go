package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// To erase a record is to remove its data at all sites for good, on an operator's request or automatically after a set time. The
// local records that were linked to it are its copies. This file describes such a copy. Package erasure has the rules.

// ErasedCopy describes a local record whose shared record was erased. The agent deletes such a copy, or asks an operator to
// delete it.
type ErasedCopy struct {
	*agentv1.ErasedCopy
	// Record is the key of the erased record, without a field.
	Record crdt.Key
	// Tombstones has the ops that erased the record, oldest first. It is never empty.
	Tombstones []crdt.Register
	// Expired is true if the record was erased automatically, without an operator's request.
	Expired bool
	// Requested is true if this agent's operator has erased the record, and has asked to delete the copy too.
	Requested bool
}

// Is reports whether the copy is in the state s.
func (c *ErasedCopy) Is(s model.CopyState) bool { return model.CopyState(c.State) == s }

// IsOpen reports whether the copy still needs the agent or an operator.
func (c *ErasedCopy) IsOpen() bool { return model.CopyState(c.State).IsOpen() }

// ID returns the hash of the copy's key, which serves as the record ID of the copy's hold and intent.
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

// Task returns the hold that asks the operator to delete the copy. reason says why the agent does not delete it.
func (c *ErasedCopy) Task(e *Env, reason string) model.Hold {
	action := "delete it in its system"
	if e.Config.Systems[c.System].Capabilities.Archives && !c.Expired {
		action = "delete it permanently in its system (archiving keeps its data)"
	}
	return c.Hold("and it no longer syncs; " + action + ", or skip this if it is anonymized or must be kept (" + reason + ")")
}

// IsReplacedBy reports whether rc.Rec is a new record that has reused the copy's key. If the system has creation times, a copy
// that comes back from the trash or from a backup does not count as new. Without creation times, any record counts as new once
// the copy was deleted.
func (c *ErasedCopy) IsReplacedBy(e *Env, rc *Context) bool {
	created := model.Millis(rc.Rec.Created)
	switch {
	case created == 0:
		return c.Is(model.CopyDeleted)
	case c.CreatedMillis == 0 && rc.Rec.CreatedBy.Self && !c.Is(model.CopyDeleted):
		// The agent's create was in flight during the erasure, so this record is the copy itself.
		return false
	}
	// A new record has another time of creation than the copy had, and was created after the erasure.
	return created != c.CreatedMillis && CreatedAfter(e, rc, &c.Tombstones[0])
}
