package plan

import (
	"cmp"
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/hlc"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
)

// This file turns an edit into an op: it stamps the edit, encrypts its value, and adds it to the outbox. It starts at
// [Planner.Emit].
//
// Three clocks are involved: a system reports edit times on its own clock, the agent has another, and stamps use the hub's. A
// reserved register belongs to the protocol and not to the pact's fields, like a link register.

// Op is an edit of one register.
type Op struct {
	Key   crdt.Key
	Value value.Value
	// Base is the version that the user had seen.
	Base crdt.Base
	// Above is a stamp that the op's stamp must exceed.
	Above crdt.Stamp
	// When is the time of the edit, as far as it is known.
	When EditTime
	// Ahead is how far the clock of When is ahead of the agent's clock.
	Ahead time.Duration
	// Code tells the journal why the op was made. It is "" for a user's edit.
	Code string

	// Private is true if the value is sealed with Env.LinkKey, which only this agent has, instead of the pact's key.
	Private bool

	// Restores is true if an operator brings back an earlier version; see [IsRestoration].
	Restores bool
	// Old is true for the first lifecycle of a record that is not new in its system. An undo never deletes such a record.
	Old bool
	// Stamp is the op's stamp. SetStamp sets it.
	Stamp crdt.Stamp
	// InFuture is how far When is ahead of the present, which caps the stamp. SetStamp sets it.
	InFuture time.Duration
}

// PolledOp returns an op whose edit has no known time, so that it counts as made now.
func PolledOp(key crdt.Key, v value.Value) *Op {
	return &Op{Key: key, Value: v, When: EditTime{Class: crdt.EvidencePoll}}
}

// SetStamp gives op the stamp of its edit time, raised above op.Above and capped by the present. p is the op's pact.
func (op *Op) SetStamp(e *Env, p *pact.Pact) *model.Problem {
	// now and at are on the hub's clock. Subtracting op.Ahead converts the system's clock to the
	// agent's, and subtracting e.Self.AheadMillis converts the agent's clock to the hub's.
	now := e.Now - e.Self.AheadMillis
	at := now
	if !op.When.At.IsZero() {
		at = op.When.At.Add(-op.Ahead).UnixMilli() - e.Self.AheadMillis
	}
	if RankOf(p, op.Key, op.Value) == RankYields {
		// A value that yields, such as an opt-in, gets the lowest stamp that follows its base. It then loses to every concurrent
		// value that prevails, such as an unsubscribe. So the rule holds at all sites at once, although the hub cannot read the
		// values.
		at = 0
	}
	stamp, err := hlc.Next(at, now, op.Above)
	if err != nil {
		return &model.Problem{Code: "stamp.exhausted", Message: "the edit is not sent, because the edited version has the highest possible stamp"}
	}
	op.Stamp, op.InFuture = stamp, time.Duration(at-now)*time.Millisecond
	return nil
}

// CheckSeal returns a Problem if v cannot be sealed for a register, because v is too large or the agent lacks the key. private is
// as in Op.Private.
func (e *Env) CheckSeal(key crdt.Key, v value.Value, private bool) *model.Problem {
	if keyring.CheckSize(v) != nil {
		return &model.Problem{Code: "op.oversize", Message: fmt.Sprintf("the value has %d bytes, limit %d; shorten it", len(v.Canonical()), keyring.ValueBytesMax)}
	}
	if private || e.Config.Keyring.CanSeal(key) {
		return nil
	}
	return &model.Problem{Code: model.CodeKeyMissing, Message: "the edit is not sent, because Entente has no current encryption key"}
}

// NewOp stamps an edit, and returns its op, which has no sequence number and no value yet. If the edit cannot be sent, NewOp
// returns a hold instead. system is the system that the edit concerns, or "".
func (e *Env) NewOp(system string, edit *Op) (crdt.Op, *model.Hold) {
	key, p := edit.Key, e.Config.Pacts[edit.Key.Pact]
	if problem := cmp.Or(edit.SetStamp(e, p), e.CheckSeal(key, edit.Value, edit.Private)); problem != nil {
		return crdt.Op{}, &model.Hold{System: system, Record: key.Record, Field: key.Field, Code: problem.Code, Message: problem.Message, Outgoing: true}
	}
	// Evidence records the source of the edit time (Class), such as the history, and its precision.
	op := crdt.Op{
		Key: key, Stamp: edit.Stamp, Author: e.Author(), Base: edit.Base, PactVersion: p.Version,
		Evidence: crdt.Evidence{Class: edit.When.Class, UncertaintyMillis: uint32(min(max(edit.When.Uncertainty.Milliseconds(), 0), 1<<32-1))},
	}
	if b := e.BindingOf(system); b != nil && !edit.Restores {
		op.Binding = b.Revision()
	}
	return op, nil
}

// OwnVersion returns the version of one of the agent's ops. The op may have no origin (its offset in the feed) yet, so the version
// gets the origin of the op's base.
func OwnVersion(op *crdt.Op) shadow.Version {
	return shadow.Version{ID: op.ID(), Stamp: op.Stamp, Origin: op.Base.Origin}
}

// Seal encrypts v, and sets it as the value of op, which must have its sequence number. private is as in Op.Private.
//
// end is nil, or the op that ended the sharing of the record; see [Env.GuardedRecord] and [Env.SharingEnd]. The value is then
// sealed as of the pact version of end, which leaves out the members who joined later; see [keyring.Keyring.SealAsOf].
func (e *Env) Seal(op *crdt.Op, v value.Value, private bool, end *crdt.Op) (err error) {
	switch {
	case private:
		op.Value, err = e.LinkKey().Seal(op, v)
	case end != nil:
		op.Value, err = e.Config.Keyring.SealAsOf(op, v, end.PactVersion)
	default:
		op.Value, err = e.Config.Keyring.Seal(op, v)
	}
	// The op keeps its plain value beside the encrypted value, so that this agent need not decrypt it again.
	if id, _ := seal.KeyID(op.Value); len(id) > 0 && !private {
		op.Opened = &crdt.Opened{Value: v.Canonical(), EnvelopeBytes: len(op.Value)}
	}
	return err
}

// GuardedRecord returns the record whose [Env.SharingEnd] must be checked before the value v of a register is sealed. For an
// entry, such as a comment, that is the parent record that v names. guarded is false if no check is needed: no member has joined
// the pact after this site, or the register is reserved.
//
// The check is needed because users still edit the copies of a record that is no longer shared. Members who joined later must not
// read these edits.
func (e *Env) GuardedRecord(key crdt.Key, v value.Value) (_ crdt.Key, guarded bool) {
	// The result own says when this site has joined the pact, and last says when the newest member has joined.
	if own, last := e.Config.Keyring.Joins(key.Pact); last <= own || key.Field.Reserved() {
		return key, false
	}
	if p := e.Config.View(key.Pact, key.Type); p != nil && p.Record != key.Type {
		parent, _ := v.Get("parent")
		key.Type = p.Record
		copy(key.Record[:], parent.AsBytes())
	}
	return key, true
}

// Emit plans an op, and returns its version. If the op cannot be stamped or sealed, Emit opens a hold and returns false. For an
// erased record, Emit returns false without a hold, unless the register survives an erasure.
func (p *Planner) Emit(edit *Op) (v shadow.Version, ok bool) {
	registers := p.Registers(edit.Key)
	if registers.Received.Erased && !edit.Key.Field.SurvivesErasure() {
		return v, false
	}
	op, hold := p.NewOp(p.System, edit)
	if hold != nil {
		p.OpenHold(*hold)
		return v, false
	}
	var end *crdt.Op
	if record, guarded := p.GuardedRecord(edit.Key, edit.Value); guarded {
		end = p.SharingEnd(record, "")
	}
	e := &outbox.Entry{Op: op, SinceMillis: p.Now}
	e.Op.Seq = p.NextSeq
	p.fail(p.Seal(&e.Op, edit.Value, edit.Private, end))
	p.edit(registers.Key.Record)
	p.NextSeq, registers.Pending = p.NextSeq+1, append(registers.Pending, e)
	p.Do(Emit{edit, e})
	return OwnVersion(&e.Op), true
}

// Overwrite emits an edit of the version old, which may be zero. It sets Base and Above. ok is as for [Planner.Emit].
func (p *Planner) Overwrite(old *crdt.Register, edit *Op) (ok bool) {
	edit.Base, edit.Above = p.VersionOf(old).Base(), old.Op.Stamp
	_, ok = p.Emit(edit)
	return ok
}

// SetRegister emits an op for a register that only this system writes, unless the register already has the value v. An unwritten
// register counts as null.
func (p *Planner) SetRegister(key crdt.Key, v value.Value) {
	if v.IsNull() && p.DesiredID(key).IsZero() {
		return
	}
	r := p.Desired(key)
	if old, unreadable := p.Open(&r.Op); unreadable != nil || !old.Equal(v) {
		p.Overwrite(&r, PolledOp(key, v))
	}
}

// SetUnshared sets or clears the flag by which the system says that it no longer shares key's record or entry; see
// [crdt.UnsharedField].
func (p *Planner) SetUnshared(key crdt.Key, unshared bool) {
	if IsUnshared(p, key) != unshared {
		// The op counts toward the limit on what one step may store; see [MaxStepBytes].
		p.SpendRow()
		p.SetRegister(key.Sibling(crdt.UnsharedField(p.Config.Site, p.System)), value.Bool(unshared))
	}
}

// IsUnshared reports whether the flag of [Planner.SetUnshared] is set.
func IsUnshared(p *Planner, key crdt.Key) bool {
	key.Field = crdt.UnsharedField(p.Config.Site, p.System)
	if p.DesiredID(key).IsZero() {
		return false
	}
	v, _ := p.Readable(new(p.Desired(key)))
	return v.AsBool()
}
