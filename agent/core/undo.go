package core

import (
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// UndoCommand sets a field back to an earlier value at an operator's request. It emits an op based
// on the undone version, and is refused if that version is no longer current. The result is a
// [CommandResult].
type UndoCommand struct {
	NowMillis int64
	Pact      crdt.Pact
	Record    crdt.RecordID
	Field     crdt.Field
	Op        crdt.OpID // the current version, which is undone
	Value     []byte    // envelope of the earlier value
	// Delta replaces Value if Field is a share of a counter. It is the amount that Op added. If the
	// [CounterLedger] allows it, Delta is subtracted from this agent's share, regardless of later
	// deltas.
	Delta int64
	Note  string // for the journal
}

func (e UndoCommand) Now() int64 { return e.NowMillis }

// refusedFieldChanged means that the field has a newer version.
const refusedFieldChanged = "undo.changed"

func (t *step) handleUndo(e UndoCommand) error {
	answer, err := t.applyUndo(e)
	if err == nil {
		t.addEffect(answer)
	}
	return err
}

func (t *step) applyUndo(e UndoCommand) (CommandResult, error) {
	refuse := func(code, message string) (CommandResult, error) {
		return CommandResult{Refusal: Refusal{Code: code, Message: message, Temporary: code == refusedBusy}}, nil
	}
	p := t.cfg.Pacts[e.Pact]
	systems := t.systemsOf(e.Pact)
	if p == nil || len(systems) == 0 {
		return refuse(refusedUnknown, "this agent does not serve the pact")
	}
	key := crdt.Key{Pact: e.Pact, Type: p.Record, Record: e.Record, Field: e.Field}
	counter, _, share := e.Field.ShareOf()
	if share {
		if refusal, err := t.checkDeltaUndo(key, e.Op); err != nil || refusal.Code != "" {
			return CommandResult{Refusal: refusal}, err
		}
		key.Field = crdt.ShareField(counter, t.author())
	}
	r, own, err := Desired(t.tx, key)
	base := crdt.Base{Pred: e.Op, Origin: r.Origin}
	switch {
	case err != nil:
		return CommandResult{}, err
	case share:
		had, _ := readableValue(p, &r)
		c := crdt.Counter{Shares: map[crdt.Author]int64{t.author(): had.AsInt()}}
		sum, overflow := c.ShareAfter(t.author(), -e.Delta)
		if overflow != nil {
			return refuse("counter.overflow", overflow.Error())
		}
		on, err := t.shadowVersionOf(&r)
		if err != nil {
			return CommandResult{}, err
		}
		base, e.Value = on.Base(), crdt.Plain(value.Int(sum))
	case r.Op.ID() != e.Op:
		return refuse(refusedFieldChanged, "somebody has written the field since")
	case own || r.Origin.IsZero():
		return refuse(refusedBusy, "what stands in the field is still on its way between this agent and the hub")
	}
	val, refusal, err := t.validateRestoredValue(p, key, e.Value)
	if err != nil || refusal.Code != "" {
		return CommandResult{Refusal: refusal}, err
	}
	version, ok, err := t.emitOp(opSpec{
		key: key, value: val, system: systems[0], when: editTime{class: crdt.EvidenceCommit},
		base: base, above: r.Op.Stamp,
	})
	if err != nil {
		return CommandResult{}, err
	}
	if !ok {
		return refuse("stamp.exhausted", "no stamp is left above the version that stands now")
	}
	t.addJournalLine(key.Pact, key.Record, journal.Line{Kind: journal.Undone, Field: key.Field, Op: version.ID, Base: e.Op, Note: e.Note})
	return CommandResult{Op: version.ID}, t.enqueueInOtherSystems("", e.Pact, e.Record)
}
