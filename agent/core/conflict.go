package core

import (
	"bytes"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// ConflictsMax limits the result of Conflicts.
const ConflictsMax = 1000

// Conflict is an edit that lost, together with the current version of its register.
type Conflict struct {
	crdt.Conflict
	// Current is the register's version, including this agent's pending ops. It is the winner until
	// the field is edited again, and zero if the register is unwritten.
	Current crdt.Register
	// Restoring means that an op that restores the losing value is in the outbox.
	Restoring bool
}

// Conflicts returns up to ConflictsMax open conflicts of a pact. With all, it includes resolved
// ones, which requires reading every register of the pact. It skips malformed conflict records.
func Conflicts(tx store.Tx, name crdt.Pact, all bool) (out []Conflict, err error) {
	add := func(r crdt.Register) error {
		c, ok, err := DecodeConflict(tx, &r)
		if err != nil {
			return err
		}
		if ok {
			out = append(out, c)
		}
		if len(out) >= ConflictsMax {
			return store.ErrStop
		}
		return nil
	}
	if !all {
		return out, inbox.ScanConflicts(tx, name, add)
	}
	return out, inbox.Scan(tx, name, nil, func(_ []byte, r crdt.Register) error {
		if !r.Op.Key.Field.IsConflict() {
			return nil
		}
		return add(r)
	})
}

// ConflictsOf returns the open and resolved conflicts of one field, or of the whole record if key
// has no field.
func ConflictsOf(tx store.Tx, key crdt.Key) ([]Conflict, error) {
	all, err := inbox.OfRecord(tx, key)
	var out []Conflict
	for i := 0; err == nil && i < len(all); i++ {
		if field, loser := all[i].Op.Key.Field.ConflictOf(); !loser || key.Field != "" && field != key.Field {
			continue
		}
		var c Conflict
		var ok bool
		if c, ok, err = DecodeConflict(tx, &all[i]); ok {
			out = append(out, c)
		}
	}
	return out, err
}

// DecodeConflict decodes a conflict record and adds the current version. ok is false for a malformed
// record and for a conflict on a lease.
func DecodeConflict(tx store.Tx, r *crdt.Register) (c Conflict, ok bool, err error) {
	if c.Conflict, err = crdt.DecodeConflict(&r.Op); err != nil {
		return c, false, nil
	}
	key := c.Loser.Key
	if key.Record == crdt.LeaseRecord() { // between two copies of an agent
		return c, false, nil
	}
	if c.Current, err = inbox.Register(tx, key); err != nil {
		return c, false, err
	}
	pending, err := outbox.Pending(tx, key)
	for i := range pending {
		own := crdt.NewRegister(pending[i].Op, crdt.Position{})
		c.Current = *crdt.Join(&c.Current, &own)
		c.Restoring = c.Restoring || pending[i].Op.Base.Pred == c.Loser.ID()
	}
	return c, err == nil, err
}

// RestoreCommand restores the value of an edit that lost a conflict. It emits an op based on both
// the current version and the loser, which closes the conflict. It produces a CommandResult.
type RestoreCommand struct {
	NowMillis int64
	Pact      crdt.Pact
	Record    crdt.RecordID
	Field     crdt.Field
	Op        crdt.OpID // the edit that lost
}

func (e RestoreCommand) Now() int64 { return e.NowMillis }

// CommandResult is the result of an operator's command. The step of a command that documents this
// result produces exactly one.
type CommandResult struct {
	Refusal     Refusal   // zero on success
	AlreadyDone bool      // the command changed nothing, because it was done before
	Op          crdt.OpID // the op that carries out the command, if any
}

func (CommandResult) effect() {}

// Refusal explains why a command was rejected. A refused command changes nothing.
type Refusal struct {
	Code      string // stable, from a bounded set
	Message   string // for operators; contains no field value
	Temporary bool   // a retry may succeed
}

// Codes of refusals, in addition to the pact's reasons.
const (
	refusedUnknown  = "conflict.unknown"
	refusedResolved = "conflict.resolved"
	refusedKind     = "conflict.not_restorable"
	refusedBusy     = "conflict.busy"
	refusedDeleted  = "conflict.deleted"
	refusedValue    = "conflict.unreadable"
)

func (t *step) handleRestore(e RestoreCommand) error {
	result, err := t.restoreLosingEdit(e)
	if err == nil {
		t.addEffect(result)
	}
	return err
}

func (t *step) restoreLosingEdit(e RestoreCommand) (CommandResult, error) {
	refuse := func(code, message string) (CommandResult, error) {
		return CommandResult{Refusal: Refusal{Code: code, Message: message, Temporary: code == refusedBusy}}, nil
	}
	p := t.cfg.Pacts[e.Pact]
	systems := t.systemsOf(e.Pact)
	if p == nil || len(systems) == 0 {
		return refuse(refusedUnknown, "this agent does not serve the pact")
	}
	key := crdt.Key{Pact: e.Pact, Type: p.Record, Record: e.Record, Field: e.Field}
	c, found, err := t.findConflictByLoser(key, e.Op)
	switch {
	case err != nil:
		return CommandResult{}, err
	case !found:
		return refuse(refusedUnknown, "no conflict record of this field keeps that op")
	case c.State == crdt.ConflictResolved && c.Current.Op.ID() == c.Resolver.ID && bytes.Equal(c.Current.Op.Value, c.Loser.Value):
		return CommandResult{AlreadyDone: true, Op: c.Resolver.ID}, nil
	case c.State == crdt.ConflictResolved:
		return refuse(refusedResolved, "somebody who had seen the lost value has written since: "+c.Resolver.ID.String())
	}
	val, refusal, err := t.validateRestoredValue(p, c.Loser.Key, c.Loser.Value)
	if err != nil || refusal.Code != "" {
		return CommandResult{Refusal: refusal}, err
	}
	if c.Restoring {
		return t.pendingRestoreResult(key, e.Op)
	}
	feed, err := inbox.GetFeed(t.tx, e.Pact)
	if err != nil {
		return CommandResult{}, err
	}
	// The op names the loser as its predecessor, so it can cover the current version only by its
	// origin. A version has an origin only once it has appeared in the feed.
	if !feed.CaughtUp || c.Current.IsZero() || c.Current.Origin.IsZero() {
		return refuse(refusedBusy, "what stands in the field is still on its way between this agent and the hub")
	}
	op, ok, err := t.emitOp(opSpec{
		key: key, value: val, system: systems[0], when: editTime{class: crdt.EvidenceCommit},
		base: crdt.Base{Pred: e.Op, Origin: c.Current.Origin}, above: max(c.Current.Op.Stamp, c.Loser.Stamp),
	})
	if err != nil {
		return CommandResult{}, err
	}
	if !ok {
		return refuse("stamp.exhausted", "no stamp is left above the version that stands now")
	}
	t.addEffect(Notice{Kind: NoticeRestored, Pact: e.Pact, Record: e.Record, Field: e.Field})
	return CommandResult{Op: op.ID}, t.enqueueInOtherSystems("", e.Pact, e.Record)
}

// findConflictByLoser returns the conflict that op lost.
func (t *step) findConflictByLoser(key crdt.Key, op crdt.OpID) (Conflict, bool, error) {
	all, err := ConflictsOf(t.tx, key)
	for i := range all {
		if all[i].Loser.ID() == op {
			return all[i], err == nil, err
		}
	}
	return Conflict{}, false, err
}

// pendingRestoreResult returns the result for a restore whose op is in the outbox already.
func (t *step) pendingRestoreResult(key crdt.Key, loser crdt.OpID) (CommandResult, error) {
	pending, err := outbox.Pending(t.tx, key)
	a := CommandResult{AlreadyDone: true}
	for i := range pending {
		if pending[i].Op.Base.Pred == loser {
			a.Op = pending[i].Op.ID()
		}
	}
	return a, err
}

// validateRestoredValue decodes a value that an operator wants to put back. It returns a Refusal
// unless this site may write the value to the field now.
func (t *step) validateRestoredValue(p *pact.Pact, key crdt.Key, envelope []byte) (v value.Value, r Refusal, err error) {
	refuse := func(code, message string) (value.Value, Refusal, error) {
		return value.Value{}, Refusal{Code: code, Message: message}, nil
	}
	field, ok := p.FieldForRegister(key.Field)
	if !ok {
		return refuse(refusedKind, "this is no value of a field; look at the record on both sides")
	}
	if !field.MayWrite(t.cfg.Site) {
		return refuse(pact.ReasonWriter, "the pact does not let this site write the field")
	}
	life, err := t.desiredRegister(key.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return v, r, err
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
		return refuse(refusedDeleted, "the record is deleted in the pact")
	}
	v, err = crdt.OpenPlain(envelope)
	if err != nil {
		return refuse(refusedValue, "the value cannot be read here")
	}
	if err := pact.CheckRegister(field, key, v); err != nil {
		return refuse(pact.ReasonValue, "the pact does not allow the value any more")
	}
	return v, r, nil
}
