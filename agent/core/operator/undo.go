package operator

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file undoes one edit by emitting a new op. A counter is the sum of its shares, one register for each incarnation of each
// agent, and a delta is one change of a share. The CounterLedger below is unrelated to the ledger of a pact.

// HandleUndo sets a field back to an earlier value, provided that the edit e.Op is still the field's current version. For a
// counter, it reverses the delta of e.Op instead, whatever has happened since: to undo +5, it subtracts 5 from this agent's
// share.
func HandleUndo(t *txn.Txn, e event.UndoCommand) (effect.CommandResult, error) {
	p := t.Config.View(e.Pact, e.Type)
	systems := t.SystemsFor(e.Pact, e.Type)
	if p == nil || len(systems) == 0 {
		return effect.Refuse(effect.RefusedNoConflict, "Entente does not sync this type of record"), nil
	}
	key := plan.RegisterKey(p, e.Record, e.Field)
	if e.Field == crdt.FieldLifecycle {
		return undoLifecycle(t, p, e)
	}
	if links.IsAbsence(e.Field) {
		return undoUnsentDelete(t, p, e)
	}
	if Subscribes(p, key, e.Value) {
		return effect.Refuse(effect.RefusedUnsubscribed, "an undo subscribes nobody; only a new opt-in in one of the systems does"), nil
	}
	counter, _, share := e.Field.ShareOf()
	if share {
		if refusal, err := checkDeltaUndo(t, key, e.Op); err != nil || refusal.Code != "" {
			return effect.CommandResult{Refusal: refusal}, err
		}
		key.Field = crdt.ShareField(counter, t.Author())
	}
	// r is the newest version in the local feed or the outbox. The result own is true if the outbox has an op for the register.
	r, own, err := txn.Desired(t.Tx, key)
	// The op names the earlier version as its predecessor (see [plan.IsRestoration]), and the current version by its origin.
	base := crdt.Base{Pred: e.Earlier, Origin: r.Origin}
	switch {
	case err != nil:
		return effect.CommandResult{}, err
	case share:
		had, _ := txn.ReadableValue(t, p, &r)
		c := crdt.Counter{Shares: map[crdt.Author]int64{t.Author(): had.AsInt()}}
		sum, overflow := c.ShareAfter(t.Author(), -e.Delta)
		if overflow != nil {
			return effect.Refuse("counter.overflow", overflow.Error()), nil
		}
		on, err := t.ShadowVersionOf(&r)
		if err != nil {
			return effect.CommandResult{}, err
		}
		base, e.Value = on.Base(), value.Int(sum)
	case r.Op.ID() != e.Op:
		return effect.Refuse(effect.RefusedFieldChanged, "the field has changed since that edit"), nil
	// The undo's base needs the origin of the current version, which is known only once the feed has delivered that version.
	case own || r.Origin.IsZero():
		return effect.RefuseForNow(effect.RefusedBusy, fieldBusyMessage), nil
	}
	refusal, err := fields.CheckRestoredValue(t, p, key, e.Value)
	if err != nil || refusal.Code != "" {
		return effect.CommandResult{Refusal: refusal}, err
	}
	version, ok, err := record.EmitOp(t, systems[0], &plan.Op{
		Key: key, Value: e.Value, When: plan.EditTime{Class: crdt.EvidenceCommit},
		Base: base, Above: r.Op.Stamp, Restores: true,
	})
	if err != nil {
		return effect.CommandResult{}, err
	}
	if !ok {
		return effect.Refuse("stamp.exhausted", "the current version has the highest possible stamp and cannot be replaced"), nil
	}
	t.AddJournalLine(key.Pact, key.Record, journal.Line{Kind: journal.Undone, Field: key.Field, Op: version.ID, Base: e.Op, Note: e.Note})
	if share {
		if err := reverseInSource(t, key.Sibling(counter)); err != nil {
			return effect.CommandResult{}, err
		}
	}
	return effect.CommandResult{Op: version.ID}, waits.EnqueueInOtherSystems(t, "", p, e.Record)
}

// CounterSource returns the system that only sends a counter, if an undo can correct its number, or else "". All changes must have come
// from that system. Its number then differs from the counter's sum by exactly the changes that were undone.
func CounterSource(t *txn.Txn, counter crdt.Key) (string, error) {
	senders := lists.Filter(t.SystemsForKey(counter), func(system string) bool { return t.BindingOf(system).Sends(counter.Field) })
	field, ok := t.Config.View(counter.Pact, counter.Type).Field(counter.Field)
	if !ok || len(senders) != 1 || t.BindingOf(senders[0]).Receives(counter.Field) || !plan.RestoresSent(&t.Env, senders[0], field) {
		return "", nil
	}
	registers, err := localfeed.OfRecord(t.Tx, counter)
	isForeign := func(r crdt.Register) bool {
		return !r.Op.Key.Field.IsConflict() && model.VisibleField(r.Op.Key.Field) == counter.Field && !t.IsOwnAuthor(r.Op.Author)
	}
	if err != nil || slices.ContainsFunc(registers, isForeign) {
		return "", err
	}
	return senders[0], nil
}

// reverseInSource has the [CounterSource] of a counter get its sum.
func reverseInSource(t *txn.Txn, counter crdt.Key) error {
	system, err := CounterSource(t, counter)
	if err != nil || system == "" {
		return err
	}
	return waits.Decide(t, system, counter.Record, plan.CounterReversal(counter.Field))
}

// Subscribes reports whether v, as the value of a register, subscribes a person.
func Subscribes(p *pact.Pact, key crdt.Key, v value.Value) bool {
	field, ok := p.FieldForKey(key)
	return ok && field.Type == pact.TypeConsent && v.AsText() == pact.Subscribed
}

// CounterLedger determines which deltas of one counter this agent may undo. An undo is an opposite delta, which does not name the
// delta that it cancels, so only the journal shows what was undone. To prevent a double undo, only the agent that emitted a delta
// may undo it, and only while the agent's journal has all its later deltas of that counter.
type CounterLedger struct {
	cfg *model.Config
	// These sets come from the journal. emitted has the deltas that this agent has emitted. undone has the deltas that it has
	// undone, and reversals has the opposite deltas that undid them.
	emitted, undone, reversals map[crdt.OpID]bool
	// gap is the newest incarnation whose last delta is missing from the journal, or 0.
	gap uint64
}

// LoadCounterLedger reads the ledger of the counter to which the register share belongs. The result
// is reliable only after the feed has caught up. It returns only store errors.
func LoadCounterLedger(tx store.Tx, cfg *model.Config, share crdt.Key) (*CounterLedger, error) {
	l := &CounterLedger{cfg: cfg, emitted: map[crdt.OpID]bool{}, undone: map[crdt.OpID]bool{}, reversals: map[crdt.OpID]bool{}}
	counter := model.VisibleField(share.Field)
	if err := journal.Scan(tx, share.Pact, share.Record, 0, func(line journal.Line) error {
		switch {
		case model.VisibleField(line.Field) != counter:
		case line.Kind == journal.Edited:
			l.emitted[line.Op] = true
		case line.Kind == journal.Undone:
			l.undone[line.Base], l.reversals[line.Op] = true, true
		}
		return nil
	}); err != nil {
		return nil, err
	}
	registers, err := localfeed.OfRecord(tx, share)
	for i := range registers {
		op := &registers[i].Op
		// A share's current op is the last delta of its incarnation. If the journal lacks that op, it may also lack an undo.
		if of, author, ok := op.Key.Field.ShareOf(); ok && of == counter && l.isOwn(author) && !l.emitted[op.ID()] {
			l.gap = max(l.gap, author.Incarnation)
		}
	}
	return l, err
}

func (l *CounterLedger) isOwn(a crdt.Author) bool {
	return a.Site == l.cfg.Site && a.Agent == l.cfg.Agent
}

// IsReversal reports whether op is a delta that undid another delta.
func (l *CounterLedger) IsReversal(op crdt.OpID) bool { return l.reversals[op] }

// CheckUndo returns the reason why the delta op cannot be undone, or the zero Refusal if it can.
func (l *CounterLedger) CheckUndo(op crdt.OpID) effect.Refusal {
	switch {
	case !l.isOwn(op.Author):
		return effect.Refusal{Code: effect.RefusedForeignDelta, Message: "only the installation that sent a counter change can undo it"}
	case l.undone[op]:
		return effect.Refusal{Code: effect.RefusedAlreadyUndone, Message: "the counter change was already undone"}
	case !l.emitted[op] || op.Author.Incarnation <= l.gap:
		return effect.Refusal{Code: effect.RefusedUndoAmbiguous, Message: "the journal is incomplete, so the counter change may already have been undone"}
	}
	return effect.Refusal{}
}

// checkDeltaUndo is [CounterLedger.CheckUndo], but refuses until the feed has caught up.
func checkDeltaUndo(t *txn.Txn, share crdt.Key, op crdt.OpID) (effect.Refusal, error) {
	if feed, err := localfeed.GetFeed(t.Tx, share.Pact); err != nil || !feed.CaughtUp {
		return effect.Refusal{Code: effect.RefusedBusy, Message: "Entente has not caught up with the hub yet; try again shortly", Temporary: true}, err
	}
	l, err := LoadCounterLedger(t.Tx, t.Config, share)
	if err != nil {
		return effect.Refusal{}, err
	}
	return l.CheckUndo(op), nil
}
