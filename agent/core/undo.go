package core

import (
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// UndoCommand is a person's word that a field shall have the value again that it had
// before. It becomes an op of this site on the version that is taken back, and a
// refusal if that does not stand any more. The answer is an Answer.
type UndoCommand struct {
	NowMillis int64
	Pact      crdt.Pact
	Record    crdt.RecordID
	Field     crdt.Field
	Op        crdt.OpID // that stands, and is taken back
	Value     []byte    // an envelope: what the field had before
	// Delta is, where Field is a share of a counter, by how much Op moved it. That is taken
	// off this agent's own share, whatever has moved since, if its Ledger allows; Value means nothing.
	Delta int64
	Note  string // for the journal
}

func (e UndoCommand) now() int64 { return e.NowMillis }

// refusedFieldChanged: another version stands meanwhile.
const refusedFieldChanged = "undo.changed"

func (s *step) handleUndo(e UndoCommand) error {
	answer, err := s.applyUndo(e)
	if err == nil {
		s.addEffect(answer)
	}
	return err
}

func (s *step) applyUndo(e UndoCommand) (CommandResult, error) {
	refuse := func(code, message string) (CommandResult, error) {
		return CommandResult{Refusal: Refusal{Code: code, Message: message, Temporary: code == refusedBusy}}, nil
	}
	p := s.cfg.Pacts[e.Pact]
	systems := s.systemsOf(e.Pact)
	if p == nil || len(systems) == 0 {
		return refuse(refusedUnknown, "this agent does not serve the pact")
	}
	key := crdt.Key{Pact: e.Pact, Type: p.Record, Record: e.Record, Field: e.Field}
	counter, _, share := e.Field.ShareOf()
	if share {
		if refusal, err := s.checkDeltaUndo(key, e.Op); err != nil || refusal.Code != "" {
			return CommandResult{Refusal: refusal}, err
		}
		key.Field = crdt.ShareField(counter, s.author())
	}
	r, own, err := Desired(s.tx, key)
	base := crdt.Base{Pred: e.Op, Origin: r.Origin}
	switch {
	case err != nil:
		return CommandResult{}, err
	case share:
		had, _ := readableValue(p, &r)
		c := crdt.Counter{Shares: map[crdt.Author]int64{s.author(): had.AsInt()}}
		sum, overflow := c.ShareAfter(s.author(), -e.Delta)
		if overflow != nil {
			return refuse("counter.overflow", overflow.Error())
		}
		on, err := s.shadowVersionOf(&r)
		if err != nil {
			return CommandResult{}, err
		}
		base, e.Value = on.Base(), crdt.Plain(value.Int(sum))
	case r.Op.ID() != e.Op:
		return refuse(refusedFieldChanged, "somebody has written the field since")
	case own || r.Origin.IsZero():
		return refuse(refusedBusy, "what stands in the field is still on its way between this agent and the hub")
	}
	val, refusal, err := s.validateRestoredValue(p, key, e.Value)
	if err != nil || refusal.Code != "" {
		return CommandResult{Refusal: refusal}, err
	}
	version, ok, err := s.emitOp(opSpec{
		key: key, value: val, system: systems[0], when: editTime{class: crdt.EvidenceCommit},
		base: base, above: r.Op.Stamp,
	})
	if err != nil {
		return CommandResult{}, err
	}
	if !ok {
		return refuse("stamp.exhausted", "no stamp is left above the version that stands now")
	}
	s.addJournalLine(key.Pact, key.Record, journal.Line{Kind: journal.Undone, Field: key.Field, Op: version.ID, Base: e.Op, Note: e.Note})
	return CommandResult{Op: version.ID}, s.enqueueInOtherSystems("", e.Pact, e.Record)
}
