package operator

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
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

var ticketRefusal = effect.Refusal{Code: effect.RefusedNotRecreated, Message: "a new ticket would lack the number, comments and history of the deleted ticket"}

// CheckRecordUndo returns the reason why the deleted record id, whose type is p.Record, cannot be brought back or, if deleted is false,
// why the new record id cannot be deleted. It returns the zero Refusal if it can.
func CheckRecordUndo(t *txn.Txn, p *pact.Pact, id crdt.RecordID, deleted bool) (none effect.Refusal, err error) {
	if deleted {
		if p.HasType(pact.FieldType.IsCollection) {
			return ticketRefusal, nil
		}
		return none, nil
	}
	kept := !p.MayDelete(t.Config.Site)
	for _, system := range t.SystemsFor(p.Name, p.Record) {
		if t.Config.Systems[system].OnDelete.Delete {
			continue
		}
		sh, err := t.LoadShadow(system, id)
		if err != nil {
			return none, err
		}
		// The source of a one-way copy lacks a row that an undo has brought back.
		kept = kept || sh == nil || !sh.State().IsDetached()
	}
	if kept {
		return effect.Refusal{Code: effect.RefusedNotDeleted, Message: "the sync does not delete this record in every system"}, nil
	}
	return none, nil
}

// CheckUnsentDelete is like CheckRecordUndo for a live record that one of the agent's systems lacks, because the sync does not send
// its delete. report is the key of that system's absence register.
func CheckUnsentDelete(t *txn.Txn, p *pact.Pact, report crdt.Key) (none effect.Refusal, err error) {
	if p.HasType(pact.FieldType.IsCollection) {
		return ticketRefusal, nil
	}
	refusal := effect.Refusal{Code: effect.RefusedOneSided, Message: "the record cannot be created again in the system where it was deleted"}
	site, system, _ := report.Field.AbsenceOf()
	if site != t.Config.Site || !slices.Contains(t.SystemsForKey(report), system) {
		return refusal, nil
	}
	sh, err := t.LoadShadow(system, report.Record)
	if err != nil {
		return none, err
	}
	subscriptions, err := findSubscriptions(t, p, report.Record)
	if err != nil {
		return none, err
	}
	// The other systems keep their consent, so the new copy would get it. A record that is not detached may only be hidden.
	sys := t.Config.Systems[system]
	subscribes := slices.ContainsFunc(subscriptions, func(r crdt.Register) bool { return sys.Binding.Receives(r.Op.Key.Field) })
	if subscribes || sh == nil || !sh.State().IsDetached() || !sys.Creates() {
		return refusal, nil
	}
	return none, nil
}

// undoUnsentDelete is [HandleUndo] for an absence register. The system gets the record again from the pact's values.
func undoUnsentDelete(t *txn.Txn, p *pact.Pact, e event.UndoCommand) (none effect.CommandResult, err error) {
	report, err := t.DesiredRegister(plan.RegisterKey(p, e.Record, e.Field))
	if err != nil {
		return none, err
	}
	if report.Op.ID() != e.Op || !links.ReportsAbsence(t, &report) {
		return effect.Refuse(effect.RefusedFieldChanged, "the record was brought back since"), nil
	}
	if refusal, err := CheckUnsentDelete(t, p, report.Op.Key); err != nil || refusal.Code != "" {
		return effect.CommandResult{Refusal: refusal}, err
	}
	_, system, _ := e.Field.AbsenceOf()
	seen, err := t.ShadowVersionOf(&report)
	if err != nil {
		return none, err
	}
	present, ok, err := record.EmitOp(t, system, &plan.Op{
		Key: report.Op.Key, When: plan.EditTime{Class: crdt.EvidenceCommit}, Base: seen.Base(), Above: report.Op.Stamp, Restores: true,
	})
	if err != nil {
		return none, err
	}
	if !ok {
		return effect.Refuse("stamp.exhausted", "the delete has the highest possible stamp and cannot be replaced"), nil
	}
	t.AddJournalLine(p.Name, e.Record, journal.Line{Kind: journal.Undone, System: system, Field: crdt.FieldLifecycle, Op: present.ID, Base: e.Op, Note: e.Note})
	return effect.CommandResult{Op: present.ID}, pipeline.Run(t, system, e.Record, func(p *plan.FieldPlanner) { lifecycle.RecreateUnsent(p.Planner) })
}

// undoLifecycle is [HandleUndo] for a lifecycle.
func undoLifecycle(t *txn.Txn, p *pact.Pact, e event.UndoCommand) (result effect.CommandResult, err error) {
	life, err := t.Life(p, e.Record)
	if err != nil {
		return result, err
	}
	deleted := plan.IsDeleted(&life)
	refusal, err := CheckRecordUndo(t, p, e.Record, deleted)
	switch {
	case err != nil:
		return result, err
	case life.Op.ID() != e.Op && (deleted || life.Op.Base.Pred != e.Op):
		return effect.Refuse(effect.RefusedFieldChanged, "the record was deleted or brought back since"), nil
	case life.Op.ID() != e.Op: // the record has come back with a record that refers to it
		result = effect.CommandResult{AlreadyDone: true, Op: life.Op.ID()}
	case refusal.Code != "":
		return effect.CommandResult{Refusal: refusal}, nil
	case deleted:
		result, err = Undelete(t, p, e.Record)
	default:
		result, err = deleteNew(t, p, &life, e.TakesKeyOf)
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
// that has a later edit keeps its copy, and asks. former is as [event.UndoCommand.TakesKeyOf].
func deleteNew(t *txn.Txn, p *pact.Pact, life *crdt.Register, former crdt.RecordID) (none effect.CommandResult, err error) {
	if !former.IsZero() {
		if err := links.ChangeKeyBack(t, p, life.Op.Key.Record, former); err != nil {
			return none, err
		}
	}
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
