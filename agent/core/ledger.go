package core

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
)

// Why a movement of a counter is not taken back.
const (
	// RefusedTaken: it was taken back already.
	RefusedTaken   = "undo.taken"
	refusedForeign = "undo.foreign"
	refusedUnsure  = "undo.unsure"
)

// Ledger says which movements of one counter this agent may take back. An opposite
// movement does not tell the pact what it is for, so that only one party may make it: the
// agent that said the movement, while its journal has all that it said of the counter since.
type Ledger struct {
	cfg                   *Config
	said, taken, opposite map[crdt.OpID]bool
	// gap is the newest incarnation whose last movement the journal lacks; 0 for none.
	gap uint64
}

// LedgerOf reads the ledger of the counter that has this share. It is true once the feed
// was read to its head. Errors are the store's.
func LedgerOf(tx store.Tx, cfg *Config, share crdt.Key) (*Ledger, error) {
	l := &Ledger{cfg: cfg, said: map[crdt.OpID]bool{}, taken: map[crdt.OpID]bool{}, opposite: map[crdt.OpID]bool{}}
	counter := wholeOf(share.Field)
	if err := journal.Scan(tx, share.Pact, share.Record, 0, func(at journal.Line) error {
		switch {
		case wholeOf(at.Field) != counter:
		case at.Kind == journal.Edited:
			l.said[at.Op] = true
		case at.Kind == journal.Undone:
			l.taken[at.Base], l.opposite[at.Op] = true, true
		}
		return nil
	}); err != nil {
		return nil, err
	}
	parts, err := inbox.PartsOf(tx, share)
	for i := range parts {
		op := &parts[i].Op
		if of, whose, ok := op.Key.Field.ShareOf(); ok && of == counter && l.own(whose) && !l.said[op.ID()] {
			l.gap = max(l.gap, whose.Incarnation)
		}
	}
	return l, err
}

func (l *Ledger) own(a crdt.Author) bool { return a.Site == l.cfg.Site && a.Agent == l.cfg.Agent }

// Opposite reports whether a movement has taken another one back.
func (l *Ledger) Opposite(op crdt.OpID) bool { return l.opposite[op] }

// Refusal says why a movement is not taken back; it is zero if it may be.
func (l *Ledger) Refusal(op crdt.OpID) Refusal {
	switch {
	case !l.own(op.Author):
		return Refusal{Code: refusedForeign, Message: "only the agent that said a movement takes it back"}
	case l.taken[op]:
		return Refusal{Code: RefusedTaken, Message: "the movement was taken back already"}
	case !l.said[op] || op.Author.Incarnation <= l.gap:
		return Refusal{Code: refusedUnsure, Message: "the journal does not tell whether the movement was taken back already"}
	}
	return Refusal{}
}

// mayTakeBack asks the ledger within the step that takes a movement back.
func (s *step) mayTakeBack(share crdt.Key, op crdt.OpID) (Refusal, error) {
	if feed, err := inbox.GetFeed(s.tx, share.Pact); err != nil || !feed.CaughtUp {
		return Refusal{Code: refusedBusy, Message: "the feed was not read to its head yet", Temporary: true}, err
	}
	l, err := LedgerOf(s.tx, s.cfg, share)
	if err != nil {
		return Refusal{}, err
	}
	return l.Refusal(op), nil
}
