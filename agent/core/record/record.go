package record

import (
	"cmp"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// ReadInfo describes the read that returned a record.
type ReadInfo struct {
	ClockAhead      time.Duration // how far the system's clock is ahead of the agent's
	ReadStartMillis int64         // when the read started; 0 means now
	Attempts        uint64        // how often the record's work item has failed before
	Backfill        bool          // a backfill job has chosen the record
}

// Context holds a freshly read record with its shadow, binding and pact. It lives for one step.
type Context struct {
	System string
	Sys    model.System
	Pact   *pact.Pact
	Rec    *connectors.Record
	Shadow *shadow.Record // nil while the record is unlinked
	ReadInfo

	// Facts that package pipeline sets before capture. Other packages only read them.

	Origin    Origin
	Released  bool // an operator accepted the record's state after a restore from backup as an edit
	Recreated bool // the record replaces a deleted one, and inherited its shadow
	Existing  bool // the unlinked record was in its system before that was bound; see links.ClassifyExisting
	// OwnAccount lists the fields that were edited under the agent's account, but not by the agent.
	OwnAccount []crdt.Field

	// Only package pipeline uses these.

	LinkDue      bool // the link of a created record is emitted after the create is confirmed
	Checkpointed bool // the link was emitted with a checkpoint during this read

	// LastWrite is the write whose outcome this read shows, or nil. Package pipeline sets it.
	LastWrite *plan.Intent

	// Unconfirmed lists the ambiguous writes of the record that may still take effect. Package
	// pipeline loads it, and a function that stores or deletes such a write updates it.
	Unconfirmed []*plan.Intent

	// Only package entries uses these.

	EntryFailed bool               // the last write was of an entry, and had no effect
	Duplicates  []shadow.EntryLink // entries that a late write added a second time

	// Caches.

	checkpoint *model.Checkpoint // of SavedCheckpoint
}

// NewContext returns a Context for a system, without a record or a shadow.
func NewContext(t *txn.Txn, system string) *Context {
	return &Context{System: system, Sys: t.Config.Systems[system], Pact: t.PactOf(system)}
}

// Key returns the key of the linked record's register f. The fields of a follower are those of the record
// that it follows, but the reserved registers are its own.
func (rc *Context) Key(f crdt.Field) crdt.Key {
	if rc.Shadow.IsFollower() && f != "" && !f.Reserved() {
		return Key(rc.Pact, rc.Shadow.Follows.Record, f)
	}
	return Key(rc.Pact, rc.Shadow.ID, f)
}

// ChildKey returns the key of a register of an entry in the child collection field.
func (rc *Context) ChildKey(field crdt.Field, child crdt.RecordID, register crdt.Field) crdt.Key {
	return crdt.Key{Pact: rc.Pact.Name, Type: rc.Pact.EntriesType(field), Record: rc.AliasOf(child), Field: register}
}

// IsRestricted reports whether the record must stay at this site. An inactive record must only while it
// is unlinked.
func (rc *Context) IsRestricted() bool {
	return rc.Sys.Binding.IsRestricted(rc.Rec) && (!rc.Rec.Inactive || rc.Shadow == nil)
}

// IsRebuilding reports whether the record's field shadows were lost and are not yet recovered.
func (rc *Context) IsRebuilding() bool { return rc.Shadow.Generation == 0 }

// JournalField adds a journal line about one field of the record.
func (rc *Context) JournalField(t *txn.Txn, f crdt.Field, kind journal.Kind, op crdt.OpID, code string) {
	t.AddJournalLine(rc.Pact.Name, rc.Shadow.ID, journal.Line{
		Kind: kind, System: rc.System, Field: f, Op: op, Binding: rc.Sys.Binding.Revision(), Code: code,
	})
}

// Key returns the key of the register f of a shared record.
func Key(p *pact.Pact, id crdt.RecordID, f crdt.Field) crdt.Key {
	return crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: f}
}

// Overwrite emits spec as an edit of the version old, which may be zero. It sets spec.Base and
// spec.Above. ok is the result of [EmitOp].
func Overwrite(t *txn.Txn, old *crdt.Register, spec OpSpec) (ok bool, err error) {
	version, err := t.ShadowVersionOf(old)
	if err != nil {
		return false, err
	}
	spec.Base, spec.Above = version.Base(), old.Op.Stamp
	_, ok, err = EmitOp(t, spec)
	return ok, err
}

// SetRegister emits an op for a register that only this system writes, unless it has
// that value.
func SetRegister(t *txn.Txn, rc *Context, f crdt.Field, val value.Value) error {
	r, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return err
	}
	if old, err := t.Open(&r.Op); err == nil && old.Equal(val) {
		return nil
	}
	_, err = Overwrite(t, &r, OpSpec{Key: rc.Key(f), Value: val, System: rc.System, When: plan.EditTime{Class: crdt.EvidencePoll}})
	return err
}

// Published is what the pact has about a record's link.
type Published struct {
	Link crdt.Register
	// Checkpoint is nil if Link does not name this local record.
	Checkpoint *model.Checkpoint
}

// LoadCheckpoint returns the record's link register and its checkpoint.
func LoadCheckpoint(t *txn.Txn, rc *Context) (p Published, err error) {
	if p.Link, err = t.DesiredRegister(rc.Key(crdt.LinkField(t.Config.Site, rc.System))); err != nil {
		return p, err
	}
	link, unreadable := t.LinkKey().Open(&p.Link.Op)
	if l := model.ParseLink(link); unreadable == nil && !l.Unlinked && l.Key == rc.Shadow.Key {
		p.Checkpoint = model.DecodeCheckpoint(link)
	}
	return p, err
}

// SavedCheckpoint returns the record's checkpoint, which may be empty, and caches it in rc.
func SavedCheckpoint(t *txn.Txn, rc *Context) (*model.Checkpoint, error) {
	if rc.checkpoint != nil {
		return rc.checkpoint, nil
	}
	p, err := LoadCheckpoint(t, rc)
	if err != nil {
		return nil, err
	}
	if rc.checkpoint = cmp.Or(p.Checkpoint, &model.Checkpoint{}); t.KeepsPosition(rc.System) || p.Link.IsZero() && rc.Sys.Capabilities.Table {
		rc.checkpoint, err = checkpointAtPosition(t, rc)
	}
	return rc.checkpoint, err
}
