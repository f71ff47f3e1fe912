package fields

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file has a record read again when one of the agent's edits has lost a conflict. The stages then apply the field's
// conflict policy, with the facts from [LoadLost]. The policy is "newest" by default, which keeps the winner. Other policies
// merge the two values, or ask an operator. A conflict record is the register in which the hub keeps a losing op.

// ReceiveConflict handles a conflict record from the feed. If the losing edit is this agent's, it enqueues
// the affected record. It hides the conflicts from before this site joined, and the conflicts that a rule's reaction has lost.
func ReceiveConflict(t *txn.Txn, r *crdt.Register) error {
	c, err := crdt.DecodeConflict(&r.Op)
	p := t.Config.View(r.Op.Key.Pact, r.Op.Key.Type)
	if err != nil || p == nil {
		return nil
	}
	if joined, _ := t.Config.Keyring.Joins(p.Name); t.Config.Keyring.IsWithheld(&c.Loser) || c.Loser.PactVersion < joined {
		// The conflict concerns only the sites that were members before this site joined.
		return localfeed.HideConflict(t.Tx, r.Op.Key)
	}
	field, ok := p.Field(c.Loser.Key.Field)
	newestWins := ok && plan.NewestWins(field)
	if newestWins && c.Loser.Evidence.Class == crdt.EvidenceReaction {
		// No user's edit was replaced. For example, a rule started a ticket that the agent had assigned, while the user who assigned
		// the ticket put it on hold.
		return localfeed.HideConflict(t.Tx, r.Op.Key)
	}
	// Only the losing agent applies a policy, and only to the fields of a record, not to its entries.
	if r.Op.Key.Type != p.Record || !t.IsOwnAuthor(c.Loser.Author) {
		return nil
	}
	// For the policies other than "newest", plan.ResolveConflicts closes the holds.
	if newestWins && c.State != crdt.ConflictOpen {
		if err := closeConflictHolds(t, &c.Loser); err != nil {
			return err
		}
	}
	return waits.EnqueueInAllSystems(t, r.Op.Key)
}

// EnqueueIfConflicted enqueues a read of a record that has open conflicts. Call it when a version's origin becomes known,
// because plan.ResolveConflicts waits for the origin.
func EnqueueIfConflicted(t *txn.Txn, system string, sh *shadow.Record, key crdt.Key) error {
	open, err := localfeed.ConflictsOf(t.Tx, key)
	if err != nil || len(open) == 0 {
		return err
	}
	return waits.EnqueueKey(t, system, sh.Key)
}

// closeConflictHolds closes the holds of a losing edit whose conflict has been resolved.
func closeConflictHolds(t *txn.Txn, loser *crdt.Op) error {
	for _, system := range t.SystemsForKey(loser.Key) {
		h, _, err := waits.LoadHold(t, system, loser.Key.Record, loser.Key.Field)
		if err == nil && h.IsConflict() && h.Version == loser.ID() {
			err = waits.CloseHold(t, system, h.Record, h.Field)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// WakeAwaitingRecord is called when the op in e is acknowledged by the hub, is covered (the feed's cursor has passed it), or is
// dropped from the outbox. It enqueues the op's record if [AwaitHub] has made the record wait for the op.
func WakeAwaitingRecord(t *txn.Txn, e *outbox.Entry) error {
	if !e.Awaited {
		return nil
	}
	return waits.EnqueueInAllSystems(t, e.Op.Key)
}

// LoadLost returns the open conflicts of key's record that this agent's edits have lost, with the losing values.
func LoadLost(t *txn.Txn, p *pact.Pact, key crdt.Key) (lost []plan.Conflict, err error) {
	open, err := localfeed.ConflictsOf(t.Tx, key)
	if err != nil {
		return nil, err
	}
	for i := range open {
		c, malformed := crdt.DecodeConflict(&open[i].Op)
		if malformed != nil || !t.IsOwnAuthor(c.Loser.Author) {
			continue
		}
		val, refusal, err := OpenLoser(t, p, &c.Loser)
		if err != nil {
			return nil, err
		}
		lost = append(lost, plan.Conflict{Conflict: c, Restorable: refusal.Code == "", Value: val})
	}
	return lost, nil
}

// AwaitHub flags op in the outbox, so that key's record is read again when the hub has decided on op; see [plan.AwaitHub]. It
// does nothing if op has already left the outbox.
func AwaitHub(t *txn.Txn, key crdt.Key, op crdt.OpID) error {
	pending, err := t.PendingEntriesOf(key)
	i := slices.IndexFunc(pending, func(e *outbox.Entry) bool { return e.Op.ID() == op })
	if err != nil || i < 0 {
		return err
	}
	o, err := t.Outbox(key.Pact)
	if err != nil {
		return err
	}
	return o.MarkAwaited(pending[i].Position)
}
