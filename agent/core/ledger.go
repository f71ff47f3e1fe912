package core

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
)

// Codes of refusals to undo a counter delta.
const (
	// RefusedAlreadyUndone means that the delta has been undone before.
	RefusedAlreadyUndone = "undo.already_reverted"
	refusedForeignDelta  = "undo.other_agent"
	refusedUndoUnknown   = "undo.ambiguous"
)

// CounterLedger determines which deltas of one counter this agent may undo. An undo is an opposite
// delta that does not name the delta it cancels. To prevent a double undo, only the agent that
// emitted a delta may undo it, and only while its journal has all its later deltas of that counter.
type CounterLedger struct {
	cfg                        *Config
	emitted, undone, reversals map[crdt.OpID]bool
	// gap is the newest incarnation whose last delta is missing from the journal, or 0.
	gap uint64
}

// LoadCounterLedger reads the ledger of the counter to which the register share belongs. The result
// is reliable only after the feed has caught up. It returns only store errors.
func LoadCounterLedger(tx store.Tx, cfg *Config, share crdt.Key) (*CounterLedger, error) {
	l := &CounterLedger{cfg: cfg, emitted: map[crdt.OpID]bool{}, undone: map[crdt.OpID]bool{}, reversals: map[crdt.OpID]bool{}}
	counter := visibleField(share.Field)
	if err := journal.Scan(tx, share.Pact, share.Record, 0, func(line journal.Line) error {
		switch {
		case visibleField(line.Field) != counter:
		case line.Kind == journal.Edited:
			l.emitted[line.Op] = true
		case line.Kind == journal.Undone:
			l.undone[line.Base], l.reversals[line.Op] = true, true
		}
		return nil
	}); err != nil {
		return nil, err
	}
	parts, err := inbox.PartsOf(tx, share)
	for i := range parts {
		op := &parts[i].Op
		if of, author, ok := op.Key.Field.ShareOf(); ok && of == counter && l.isOwn(author) && !l.emitted[op.ID()] {
			l.gap = max(l.gap, author.Incarnation)
		}
	}
	return l, err
}

func (l *CounterLedger) isOwn(a crdt.Author) bool {
	return a.Site == l.cfg.Site && a.Agent == l.cfg.Agent
}

// IsReversal reports whether op is a delta that undid another one.
func (l *CounterLedger) IsReversal(op crdt.OpID) bool { return l.reversals[op] }

// CheckUndo returns the reason why the delta op cannot be undone, or the zero Refusal if it can.
func (l *CounterLedger) CheckUndo(op crdt.OpID) Refusal {
	switch {
	case !l.isOwn(op.Author):
		return Refusal{Code: refusedForeignDelta, Message: "only the agent that said a movement takes it back"}
	case l.undone[op]:
		return Refusal{Code: RefusedAlreadyUndone, Message: "the movement was taken back already"}
	case !l.emitted[op] || op.Author.Incarnation <= l.gap:
		return Refusal{Code: refusedUndoUnknown, Message: "the journal does not tell whether the movement was taken back already"}
	}
	return Refusal{}
}

// checkDeltaUndo is [CounterLedger.CheckUndo], but refuses until the feed has caught up.
func (t *step) checkDeltaUndo(share crdt.Key, op crdt.OpID) (Refusal, error) {
	if feed, err := inbox.GetFeed(t.tx, share.Pact); err != nil || !feed.CaughtUp {
		return Refusal{Code: refusedBusy, Message: "the feed was not read to its head yet", Temporary: true}, err
	}
	l, err := LoadCounterLedger(t.tx, t.cfg, share)
	if err != nil {
		return Refusal{}, err
	}
	return l.CheckUndo(op), nil
}
