package operator

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt/pact"
)

// An engaged brake opens one hold for each change that it stops. This file handles the operator's decision about all those holds:
// to release the changes, so that they sync, or to discard them. The command is repeated for one batch of holds at a time. e.After
// is the position after the previous batch, and is nil for the first batch.

// resolveBrakeBatch limits the holds that one event.ResolveBrakeCommand handles, to fit in a store
// transaction.
const resolveBrakeBatch = 64

// HandleResolveBrake releases or discards one batch of a brake's holds. After the last batch it resets the brake. An incoming
// unsubscribe, such as a contact's opt-out from e-mail, is always released.
//
// A guard is a brake that has stopped one statement in a table, such as an UPDATE of most rows. The agent may still be reading
// the rows of that statement. A release then covers the remaining rows too. After a discard, the guard holds the remaining rows
// for another decision. Discarding the deletes of a table also takes back those that it had sent before it asked.
func HandleResolveBrake(t *txn.Txn, e event.ResolveBrakeCommand) error {
	if !e.Discard && e.After == nil {
		if err := waits.ApproveStatement(t, e.System, e.Kind); err != nil {
			return err
		}
	}
	guard, err := waits.GuardStateOf(t.Tx, e.System, e.Kind)
	if err != nil {
		return err
	}
	// The first batch has approved the guard's statement. If the guard is stopping rows again, another statement has engaged it
	// since, and the operator has not reviewed that statement.
	if !e.Discard && guard == waits.GuardStopping {
		t.AddEffect(effect.ResolveBrakeResult{})
		return nil
	}
	isLoss := e.Kind == model.BrakeDeleteOut && guard != waits.NoGuard
	if isLoss && e.Discard {
		n, more, err := undeleteSent(t, e.System)
		if err != nil {
			return err
		}
		if more { // the holds follow, from the first one
			t.AddEffect(effect.ResolveBrakeResult{Done: n, Next: waits.Cursor(&model.Hold{System: e.System})})
			return nil
		}
	}
	var held []model.Hold
	collect := store.Collect(&held, resolveBrakeBatch)
	err = waits.EachHold(t.Tx, e.System, e.After, func(h model.Hold) error {
		// BrakeRestored stops the records that have reverted to an older state, as after a restore from a backup. Its holds are
		// quiet while a restored table is still being compared, and are not up for a decision yet.
		undecided := h.Quiet && e.Kind == model.BrakeRestored
		openedAfterReview := e.BeforeMillis != 0 && h.SinceMillis >= e.BeforeMillis
		if h.Code != e.Kind.Code() || undecided || openedAfterReview {
			return nil
		}
		return collect(h)
	})
	if err != nil {
		return err
	}
	result := effect.ResolveBrakeResult{}
	for i := range held {
		h := &held[i]
		if discarded, err := waits.IsSkipped(t.Tx, h); err != nil {
			return err
		} else if discarded {
			continue
		}
		unsubscribe, err := isUnsubscribe(t, h)
		if err != nil {
			return err
		}
		result.Done++
		if e.Discard && !unsubscribe {
			err = resolveHold(t, h, event.ResolveHoldCommand{Skip: true, By: e.By, Reason: e.Reason})
		} else {
			err = HandleReleaseHold(t, event.ReleaseHoldCommand{System: h.System, Record: h.Record, Field: h.Field})
		}
		if err != nil {
			return err
		}
	}
	switch {
	case len(held) == resolveBrakeBatch:
		result.Next = waits.Cursor(&held[len(held)-1])
	case guard == waits.NoGuard: // a guard disengages by itself
		err = waits.ResetBrake(t, e.System, e.Kind)
	case isLoss:
		err = waits.EndLossQuestion(t, e.System)
	}
	if err != nil {
		return err
	}
	t.AddEffect(result)
	return nil
}

// isUnsubscribe reports whether h holds an unsubscribe that a discard would lose: a received unsubscribe, or that of a record that does
// not sync. An unsubscribe is a value that wins over every concurrent edit.
func isUnsubscribe(t *txn.Txn, h *model.Hold) (bool, error) {
	p := t.PactOf(h.System)
	if f, ok := p.Field(h.Field); ok && f.Type == pact.TypeConsent {
		if sh, err := t.LoadShadow(h.System, h.Record); err != nil || sh == nil { // see plan.ExchangeUnsubscribes
			return true, err
		}
	}
	key := plan.RegisterKey(p, h.Record, h.Field)
	if h.Outgoing {
		return false, nil
	}
	want, err := t.DesiredRegister(key)
	return txn.Prevails(t, &want), err
}
