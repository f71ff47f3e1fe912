package conflicts

import (
	"bytes"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/ops"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// ListMax limits the result of Conflicts.
const ListMax = 1000

// Conflict is an edit that lost, together with the current version of its register.
type Conflict struct {
	crdt.Conflict
	// Current is the register's version, including this agent's pending ops. It is the winner until
	// the field is edited again, and zero if the register is unwritten.
	Current crdt.Register
	// Restoring means that an op that restores the losing value is in the outbox.
	Restoring bool
}

// List returns up to ListMax open conflicts of a pact. With all, it includes resolved
// ones, which requires reading every register of the pact. It skips malformed conflict records.
func List(tx store.Tx, name crdt.Pact, all bool) (out []Conflict, err error) {
	add := func(r crdt.Register) error {
		c, ok, err := Decode(tx, &r)
		if err != nil {
			return err
		}
		if ok {
			out = append(out, c)
		}
		if len(out) >= ListMax {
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

// OfRegister returns the open and resolved conflicts of one field, or of the whole record if key
// has no field.
func OfRegister(tx store.Tx, key crdt.Key) ([]Conflict, error) {
	all, err := inbox.OfRecord(tx, key)
	var out []Conflict
	for i := 0; err == nil && i < len(all); i++ {
		if field, loser := all[i].Op.Key.Field.ConflictOf(); !loser || key.Field != "" && field != key.Field {
			continue
		}
		var c Conflict
		var ok bool
		if c, ok, err = Decode(tx, &all[i]); ok {
			out = append(out, c)
		}
	}
	return out, err
}

// Decode decodes a conflict record and adds the current version. ok is false for a malformed
// record and for a conflict on a lease.
func Decode(tx store.Tx, r *crdt.Register) (c Conflict, ok bool, err error) {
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

func HandleRestore(t *txn.Txn, e event.RestoreCommand) error {
	result, err := restoreLosingEdit(t, e)
	if err == nil {
		t.AddEffect(result)
	}
	return err
}

func restoreLosingEdit(t *txn.Txn, e event.RestoreCommand) (effect.CommandResult, error) {
	refuse := func(code, message string) (effect.CommandResult, error) {
		return effect.CommandResult{Refusal: effect.Refusal{Code: code, Message: message, Temporary: code == effect.RefusedBusy}}, nil
	}
	p := t.Config.Pacts[e.Pact]
	systems := t.SystemsOf(e.Pact)
	if p == nil || len(systems) == 0 {
		return refuse(effect.RefusedUnknown, "this agent does not serve the pact")
	}
	key := crdt.Key{Pact: e.Pact, Type: p.Record, Record: e.Record, Field: e.Field}
	c, found, err := findConflictByLoser(t, key, e.Op)
	switch {
	case err != nil:
		return effect.CommandResult{}, err
	case !found:
		return refuse(effect.RefusedUnknown, "no conflict record of this field keeps that op")
	case c.State == crdt.ConflictResolved && c.Current.Op.ID() == c.Resolver.ID && bytes.Equal(c.Current.Op.Value, c.Loser.Value):
		return effect.CommandResult{AlreadyDone: true, Op: c.Resolver.ID}, nil
	case c.State == crdt.ConflictResolved:
		return refuse(effect.RefusedResolved, "somebody who had seen the lost value has written since: "+c.Resolver.ID.String())
	}
	val, refusal, err := ValidateRestoredValue(t, p, c.Loser.Key, c.Loser.Value)
	if err != nil || refusal.Code != "" {
		return effect.CommandResult{Refusal: refusal}, err
	}
	if c.Restoring {
		return pendingRestoreResult(t, key, e.Op)
	}
	feed, err := inbox.GetFeed(t.Tx, e.Pact)
	if err != nil {
		return effect.CommandResult{}, err
	}
	// The op names the loser as its predecessor, so it can cover the current version only by its
	// origin. A version has an origin only once it has appeared in the feed.
	if !feed.CaughtUp || c.Current.IsZero() || c.Current.Origin.IsZero() {
		return refuse(effect.RefusedBusy, "what stands in the field is still on its way between this agent and the hub")
	}
	op, ok, err := ops.Emit(t, ops.Spec{
		Key: key, Value: val, System: systems[0], When: model.EditTime{Class: crdt.EvidenceCommit},
		Base: crdt.Base{Pred: e.Op, Origin: c.Current.Origin}, Above: max(c.Current.Op.Stamp, c.Loser.Stamp),
	})
	if err != nil {
		return effect.CommandResult{}, err
	}
	if !ok {
		return refuse("stamp.exhausted", "no stamp is left above the version that stands now")
	}
	t.AddEffect(effect.Notice{Kind: effect.NoticeRestored, Pact: e.Pact, Record: e.Record, Field: e.Field})
	return effect.CommandResult{Op: op.ID}, queue.EnqueueInOtherSystems(t, "", e.Pact, e.Record)
}

// findConflictByLoser returns the conflict that op lost.
func findConflictByLoser(t *txn.Txn, key crdt.Key, op crdt.OpID) (Conflict, bool, error) {
	all, err := OfRegister(t.Tx, key)
	for i := range all {
		if all[i].Loser.ID() == op {
			return all[i], err == nil, err
		}
	}
	return Conflict{}, false, err
}

// pendingRestoreResult returns the result for a restore whose op is in the outbox already.
func pendingRestoreResult(t *txn.Txn, key crdt.Key, loser crdt.OpID) (effect.CommandResult, error) {
	pending, err := outbox.Pending(t.Tx, key)
	a := effect.CommandResult{AlreadyDone: true}
	for i := range pending {
		if pending[i].Op.Base.Pred == loser {
			a.Op = pending[i].Op.ID()
		}
	}
	return a, err
}

// ValidateRestoredValue decodes a value that an operator wants to put back. It returns a Refusal
// unless this site may write the value to the field now.
func ValidateRestoredValue(t *txn.Txn, p *pact.Pact, key crdt.Key, envelope []byte) (v value.Value, r effect.Refusal, err error) {
	refuse := func(code, message string) (value.Value, effect.Refusal, error) {
		return value.Value{}, effect.Refusal{Code: code, Message: message}, nil
	}
	field, ok := p.FieldForRegister(key.Field)
	if !ok {
		return refuse(effect.RefusedKind, "this is no value of a field; look at the record on both sides")
	}
	if !field.MayWrite(t.Config.Site) {
		return refuse(pact.ReasonWriter, "the pact does not let this site write the field")
	}
	life, err := t.DesiredRegister(key.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return v, r, err
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
		return refuse(effect.RefusedDeleted, "the record is deleted in the pact")
	}
	v, err = crdt.OpenPlain(envelope)
	if err != nil {
		return refuse(effect.RefusedValue, "the value cannot be read here")
	}
	if err := pact.CheckRegister(field, key, v); err != nil {
		return refuse(pact.ReasonValue, "the pact does not allow the value any more")
	}
	return v, r, nil
}
