package operator

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file lets an operator resolve a conflict, in which two edits of one field were concurrent and one edit lost. The operator
// either restores the value that lost, or keeps the current value. Either way, a new op usually closes the conflict at every
// site.
//
// Here, to restore means to bring back a value, and has nothing to do with a backup. A conflict is Restoring while an op that
// restores its loser is in the outbox. It is Hidden if it is open at the hub, but is not shown at this site.

// HandleRestore emits the losing value of a conflict as a new edit. With e.Keep, it keeps the current value instead. e.Op may
// also name a local value that the agent has overwritten without having shared it.
func HandleRestore(t *txn.Txn, e event.RestoreCommand) (effect.CommandResult, error) {
	p := t.Config.View(e.Pact, e.Type)
	systems := t.SystemsFor(e.Pact, e.Type)
	if p == nil || len(systems) == 0 {
		return effect.Refuse(effect.RefusedNoConflict, "Entente does not sync this type of record"), nil
	}
	key := plan.RegisterKey(p, e.Record, e.Field)
	if fields.IsOverwrittenID(t, e.Op) {
		return fields.ResolveOverwritten(t, p, key, e)
	}
	c, found, err := fields.FindByLoser(t, p, key, e.Op)
	switch {
	case err != nil:
		return effect.CommandResult{}, err
	case !found:
		return effect.Refuse(effect.RefusedNoConflict, "this field has no conflict that the given op lost"), nil
	case c.State == crdt.ConflictResolved && !e.Keep && isLoserRestored(t, &c):
		return effect.CommandResult{AlreadyDone: true, Op: c.Resolver.ID}, nil
	case c.State == crdt.ConflictResolved:
		return effect.Refuse(effect.RefusedResolved, "the conflict is already resolved by a later edit: "+c.Resolver.ID.String()), nil
	}
	shown, err := c.ShownOp(t.Tx)
	switch {
	case err != nil:
		return effect.CommandResult{}, err
	// e.Current is the winner that the operator was shown. If the winner has changed since, the operator must look again. The
	// agent's own pending restore is no such change.
	case !e.Current.IsZero() && e.Current != shown.ID() && !c.Restoring:
		return effect.Refuse(effect.RefusedChanged, "the field has been edited since its values were shown"), nil
	case e.Keep:
		return keepCurrent(t, p, &c)
	}
	val, refusal, err := fields.OpenLoser(t, p, &c.Loser)
	if err != nil || refusal.Code != "" {
		return effect.CommandResult{Refusal: refusal}, err
	}
	if c.Restoring {
		return pendingRestoreResult(t, &c.Loser)
	}
	feed, err := localfeed.GetFeed(t.Tx, e.Pact)
	if err != nil {
		return effect.CommandResult{}, err
	}
	// The new op must show that it has seen both the loser and the current version. It names the loser as its predecessor, so it
	// can name the current version only by that version's origin. A version has an origin only once it has appeared in the feed.
	if !feed.CaughtUp || c.Current.IsZero() || c.Current.Origin.IsZero() {
		return effect.RefuseForNow(effect.RefusedBusy, unsyncedMessage), nil
	}
	// The new stamp must exceed both stamps (Above), so that the op wins.
	op, ok, err := record.EmitOp(t, systems[0], &plan.Op{
		Key: key, Value: val, When: plan.EditTime{Class: crdt.EvidenceCommit}, Code: "conflict.restored", Restores: true,
		Base: crdt.Base{Pred: e.Op, Origin: c.Current.Origin}, Above: max(c.Current.Op.Stamp, c.Loser.Stamp),
	})
	if err != nil {
		return effect.CommandResult{}, err
	}
	if !ok {
		return effect.Refuse("stamp.exhausted", "the field's current version has the highest possible stamp"), nil
	}
	t.AddEffect(effect.Notice{Kind: effect.NoticeRestored, Pact: e.Pact, Record: e.Record, Field: e.Field})
	return effect.CommandResult{Op: op.ID}, waits.EnqueueInOtherSystems(t, "", p, e.Record)
}

const (
	unsyncedMessage  = "the field's current version has not been synced with the hub yet; try again shortly"
	resolvingMessage = "the conflict is already being resolved"
)

// isLoserRestored reports whether the op that has resolved c is still the current version, and has the value that lost.
func isLoserRestored(t *txn.Txn, c *fields.Conflict) bool {
	return c.Current.Op.ID() == c.Resolver.ID && haveEqualValues(t, &c.Current.Op, &c.Loser)
}

// pendingRestoreResult returns the result for a restore if an op that closes the conflict is in the outbox already. If that op
// restores the loser's value, the command is already done. Otherwise the command is refused.
func pendingRestoreResult(t *txn.Txn, loser *crdt.Op) (effect.CommandResult, error) {
	pending, err := outbox.Pending(t.Tx, loser.Key)
	result := effect.Refuse(effect.RefusedResolved, resolvingMessage)
	for i := range pending {
		if op := &pending[i].Op; op.Base.Pred == loser.ID() && haveEqualValues(t, op, loser) {
			result = effect.CommandResult{AlreadyDone: true, Op: op.ID()}
		}
	}
	return result, err
}

// keepCurrent closes an open conflict at every site without changing the field's value. If this site cannot write the op that
// closes the conflict, the conflict is closed only here. If a delete is held because of the conflict, the operator must still
// decide about that delete separately.
func keepCurrent(t *txn.Txn, p *pact.Pact, c *fields.Conflict) (effect.CommandResult, error) {
	key := c.Loser.Key
	switch obstacle, err := fields.CheckWritable(t, p, key); {
	case err != nil:
		return effect.CommandResult{}, err
	case c.Hidden:
		return effect.Refuse(effect.RefusedResolved, "the conflict is already closed on this side"), nil
	case c.Restoring:
		return effect.Refuse(effect.RefusedResolved, resolvingMessage), nil
	case obstacle.Code != "":
		return effect.CommandResult{}, localfeed.HideConflict(t.Tx, c.Key)
	}
	feed, err := localfeed.GetFeed(t.Tx, key.Pact)
	if err != nil {
		return effect.CommandResult{}, err
	}
	_, readable := txn.ReadableValue(t, p, &c.Current)
	switch site := fields.DecidingSite(p, key.Field, c.Loser.Author.Site); {
	case site != "" && site != t.Config.Site:
		return effect.Refuse(effect.RefusedOtherDecides, "the sync leaves this decision to "+string(site)+", whose edit lost"), nil
	case !feed.CaughtUp || c.Current.Origin.IsZero():
		return effect.RefuseForNow(effect.RefusedBusy, unsyncedMessage), nil
	case !readable:
		return effect.Refuse(effect.RefusedUnreadable, "Entente cannot read the current value"), nil
	}
	system, err := systemForKeep(t, c)
	if err != nil {
		return effect.CommandResult{}, err
	}
	if system == "" {
		return effect.Refuse(effect.RefusedNotLinked, "the record has no local copy on this side"), nil
	}
	return effect.CommandResult{}, pipeline.Run(t, system, key.Record, func(p *plan.FieldPlanner) { plan.KeepWinner(p, c.Conflict) })
}

// systemForKeep returns the system in whose name the conflict is closed. It prefers a linked system that defends one of the
// conflict's two edits, meaning that the field's conflict policy applies to that edit there. Otherwise it returns any linked
// system, or "" if no system is linked.
func systemForKeep(t *txn.Txn, c *fields.Conflict) (found string, err error) {
	key := c.Loser.Key
	for _, system := range t.SystemsFor(key.Pact, key.Type) {
		sh, err := t.LoadShadow(system, key.Record)
		if err != nil {
			return "", err
		}
		if sh == nil {
			continue
		}
		edit, err := fields.LoadDefended(t, system, key.Record, key.Field)
		if err != nil {
			return "", err
		}
		if found == "" || edit.Op == c.Loser.ID() || edit.Op == c.Current.Op.ID() {
			found = system
		}
	}
	return found, nil
}

// haveEqualValues reports whether both ops can be opened and have the same value.
func haveEqualValues(t *txn.Txn, a, b *crdt.Op) bool {
	first, errFirst := t.Open(a)
	second, errSecond := t.Open(b)
	return errFirst == nil && errSecond == nil && first.Equal(second)
}
