package core

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
)

// Why a movement of a counter is not taken back.
const (
	// RefusedAlreadyUndone: it was taken back already.
	RefusedAlreadyUndone = "undo.taken"
	refusedForeignDelta  = "undo.foreign"
	refusedUndoUnknown   = "undo.unsure"
)

// CounterLedger says which movements of one counter this agent may take back. An opposite
// movement does not tell the pact what it is for, so that only one party may make it: the
// agent that said the movement, while its journal has all that it said of the counter since.
type CounterLedger struct {
	cfg                        *Config
	emitted, undone, reversals map[crdt.OpID]bool
	// gap is the newest incarnation whose last movement the journal lacks; 0 for none.
	gap uint64
}

// LoadCounterLedger reads the ledger of the counter that has this share. It is true once the feed
// was read to its head. Errors are the store's.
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

// IsReversal reports whether a movement has taken another one back.
func (l *CounterLedger) IsReversal(op crdt.OpID) bool { return l.reversals[op] }

// CheckUndo says why a movement is not taken back; it is zero if it may be.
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

// checkDeltaUndo asks the ledger within the step that takes a movement back.
func (s *step) checkDeltaUndo(share crdt.Key, op crdt.OpID) (Refusal, error) {
	if feed, err := inbox.GetFeed(s.tx, share.Pact); err != nil || !feed.CaughtUp {
		return Refusal{Code: refusedBusy, Message: "the feed was not read to its head yet", Temporary: true}, err
	}
	l, err := LoadCounterLedger(s.tx, s.cfg, share)
	if err != nil {
		return Refusal{}, err
	}
	return l.CheckUndo(op), nil
}
