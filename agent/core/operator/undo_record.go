package operator

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file undoes the delete or the creation of a whole record.

// CheckRecordUndo returns the reason why a deleted record of the type p.Record cannot be brought back or, if deleted is false, why
// a new record cannot be deleted. It returns the zero Refusal if it can.
func CheckRecordUndo(cfg *model.Config, p *pact.Pact, deleted bool) effect.Refusal {
	keepsCopy := func(name string) bool {
		view := cfg.PactOf(name)
		return view != nil && view.Name == p.Name && view.Record == p.Record && !cfg.Systems[name].OnDelete.Delete
	}
	switch {
	case deleted && p.HasType(pact.FieldType.IsCollection):
		return effect.Refusal{Code: effect.RefusedNotRecreated, Message: "a new ticket would lack the number, comments and history of the deleted ticket"}
	case !deleted && (!p.MayDelete(cfg.Site) || slices.ContainsFunc(cfg.SystemNames(), keepsCopy)):
		return effect.Refusal{Code: effect.RefusedNotDeleted, Message: "the sync does not delete this record in every system"}
	}
	return effect.Refusal{}
}

// undoLifecycle is [HandleUndo] for a lifecycle.
func undoLifecycle(t *txn.Txn, p *pact.Pact, e event.UndoCommand) (result effect.CommandResult, err error) {
	life, err := t.Life(p, e.Record)
	if err != nil {
		return result, err
	}
	deleted := plan.IsDeleted(&life)
	switch refusal := CheckRecordUndo(t.Config, p, deleted); {
	case life.Op.ID() != e.Op && (deleted || life.Op.Base.Pred != e.Op):
		return effect.Refuse(effect.RefusedFieldChanged, "the record was deleted or brought back since"), nil
	case life.Op.ID() != e.Op: // the record has come back with a record that refers to it
		result = effect.CommandResult{AlreadyDone: true, Op: life.Op.ID()}
	case refusal.Code != "":
		return effect.CommandResult{Refusal: refusal}, nil
	case deleted:
		result, err = Undelete(t, p, e.Record)
	default:
		result, err = deleteNew(t, p, &life)
	}
	if err != nil || result.Refusal.Code != "" {
		return result, err
	}
	t.AddJournalLine(p.Name, e.Record, journal.Line{Kind: journal.Undone, Field: crdt.FieldLifecycle, Op: result.Op, Base: e.Op, Note: e.Note})
	return result, nil
}

// findSubscriptions returns the consents of a record that say "subscribed".
func findSubscriptions(t *txn.Txn, p *pact.Pact, id crdt.RecordID) (found []crdt.Register, err error) {
	for i := range p.Fields {
		if p.Fields[i].Type != pact.TypeConsent {
			continue
		}
		r, err := t.DesiredRegister(plan.RegisterKey(p, id, p.Fields[i].Name))
		if err != nil {
			return nil, err
		}
		if v, _ := txn.ReadableValue(t, p, &r); Subscribes(p, r.Op.Key, v) {
			found = append(found, r)
		}
	}
	return found, nil
}

// keepSentColumns keeps the columns that a table only sends, so that a row which a user has deleted there gets them back. life is
// the delete. If the agent has deleted the row, the journal has all its columns already.
func keepSentColumns(t *txn.Txn, system string, life *crdt.Op) error {
	b := t.BindingOf(system)
	onlySends := func(f crdt.Field) bool { return !b.Receives(f) }
	if !t.Config.Systems[system].Capabilities.Table || !slices.ContainsFunc(b.Fields(), onlySends) {
		return nil
	}
	sh, err := t.LoadShadow(system, life.Key.Record)
	if err != nil || sh == nil {
		return err
	}
	kept, err := journal.LocalValues(t.Tx, system, life.Key, life.ID())
	if err != nil || kept != "" {
		return err
	}
	columns, rc := model.Tuple{}, record.NewContext(t, system)
	for _, f := range b.Fields() {
		if onlySends(f) && plan.KeepsLocals(&t.Env, rc, f) {
			columns.SetAll(sh.Field(f).Observed.Tuple())
		}
	}
	record.KeepLocals(t, system, life.Key, life.ID(), shadow.ValuesOf(columns))
	return nil
}

// deleteNew deletes the live record whose lifecycle is life. The delete has seen the present version of each field, so a system
// that has a later edit keeps its copy, and asks.
func deleteNew(t *txn.Txn, p *pact.Pact, life *crdt.Register) (none effect.CommandResult, err error) {
	registers, err := t.Registers(life.Op.Key)
	if err != nil {
		return none, err
	}
	seen := map[crdt.Field]crdt.Base{}
	for _, f := range registers.Fields(func(f crdt.Field) bool { return !f.Reserved() }) {
		seen[f] = registers.VersionOf(new(registers.Desired(f))).Base()
	}
	op, ok, err := record.EmitOp(t, t.SystemsFor(p.Name, p.Record)[0], &plan.Op{
		Key: life.Op.Key, Value: crdt.Lifecycle{Deleted: true, Seen: seen}.Value(), When: plan.EditTime{Class: crdt.EvidenceCommit},
		Base: registers.VersionOf(life).Base(), Above: life.Op.Stamp, Restores: true,
	})
	if err != nil {
		return none, err
	}
	if !ok {
		return effect.Refuse("stamp.exhausted", "the record has the highest possible stamp and cannot be deleted"), nil
	}
	return effect.CommandResult{Op: op.ID}, waits.EnqueueInOtherSystems(t, "", p, life.Op.Key.Record)
}
