package feed

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// A store may have been restored from a backup. Only the hub can reveal that, through ops of this
// agent that the store does not know. So after a start, no record is read or written before the
// first handshake. Forgotten ops that were still in flight, or that a partner reseeds to a restored
// hub, are detected in the feed.
//
// A forgotten op is an op of this agent that the store does not know. To reissue an op is to emit its value again under a new ID.

// HandleHandshake starts a session for one pact, and requests that the outbox be sent from its first op. It detects three unusual
// situations. If the hub has ops of this agent that the store lacks, either the store is stale, or another copy of the agent has
// taken over. If the hub has a new epoch, the hub was restored from a backup and needs a reseed.
func HandleHandshake(t *txn.Txn, e event.Handshake) error {
	if err := calibrateClock(t, e.HubMillis); err != nil {
		return err
	}
	f, err := localfeed.GetFeed(t.Tx, e.Pact)
	if err != nil {
		return err
	}
	var known uint64 // the newest incarnation that the hub has seen
	for _, a := range e.Authors {
		known = max(known, a.Author.Incarnation)
	}
	stale, err := hubHasUnknownOps(t, e, f.HandledIncarnation)
	if err != nil {
		return err
	}
	// The unknown ops come from a newer copy of the agent only if this is a reconnection. At a pact's first handshake after a
	// start, they mean a stale store, even if this copy already holds the lease of another pact.
	// On a reconnection, this copy has taken a lease, has had a handshake for this pact, and is not newer than the hub's
	// incarnation.
	if stale && t.Self.Leased != 0 && f.HeadKnown() && known >= t.Self.Incarnation {
		return markSuperseded(t, known)
	}
	// The hub has ops of this agent, but the store has never seen the hub. So the store replaces a lost store, even if the
	// agent's credentials suggest a first start.
	if stale && f.Epoch == 0 {
		// The changes that the lost store has missed were live edits, and must not count as a backfill.
		if err := intents.ForgetFirstLoad(t, e.Pact); err != nil {
			return err
		}
	}
	if err := reports.NoteHandshake(t, &e, &f); err != nil {
		return err
	}
	first := !f.HeadKnown()
	newEpoch := f.Epoch != e.Epoch
	hubRestored := newEpoch && f.Epoch != 0 // otherwise this is the first epoch that the store sees
	switch {
	case newEpoch:
		if hubRestored {
			t.AddEffect(effect.Notice{Kind: effect.NoticeNewEpoch, Pact: e.Pact})
		}
		if gaps, err := reports.HasGaps(t.Tx, e.Pact); err != nil {
			return err
		} else if gaps {
			f.CompleteThrough = 0 // other members must still reseed the ops that this agent dropped
		}
		if f = feedForNewEpoch(&f, &e); !hubRestored && t.Self.IsRecovered() {
			f.RestoreHead = max(e.Head, 1) // the lost store may have created records without publishing their links
		}
	case stale:
		// Read the feed from the start. Nothing may be captured while the store is older than the
		// ops that this agent has published.
		f.Offset, f.CaughtUp = 0, false
	}
	if stale {
		t.Self.Leased = 0 // the lease was based on stale state; acquire it again
		f.HandledIncarnation = known
		if err := markStoreStale(t, e.Pact, &f, e.Head); err != nil {
			return err
		}
	}
	// Continue under an incarnation above all that the hub knows, so that no new op reuses an ID.
	if hubRestored || stale {
		if err := t.RenewIncarnation(known); err != nil {
			return err
		}
	}
	if newEpoch {
		if err := reopenOutbox(t, e); err != nil {
			return err
		}
	}
	if first {
		f.FirstHead = e.Head
	}
	f.Head, f.MaxHead, f.Lineage = e.Head, max(f.MaxHead, e.Head), e.Lineage
	f.CaughtUp = f.CaughtUp || f.Offset >= f.Head && !f.Reseed.Active
	t.RequestPublish(e.Pact, true)
	if err := erasure.WakeIfDue(t, e.Pact); err != nil {
		return err
	}
	if err := wakeIfKeysAwaited(t, e.Pact); err != nil {
		return err
	}
	if err := localfeed.PutFeed(t.Tx, e.Pact, f); err != nil {
		return err
	}
	return acquireLease(t, e.Pact, &f)
}

// reopenOutbox prepares the outbox for a hub with a new epoch. Pending ops are usually published again unchanged, continuing from
// the sequence numbers at the end of the reseed.
//
// The exception is a gap in the sequence numbers, left by a refused op that this hub never saw. Nothing can fill the gap, so all
// ops after the gap are reissued under the new incarnation.
func reopenOutbox(t *txn.Txn, e event.Handshake) error {
	all, err := outbox.List(t.Tx, e.Pact)
	if err != nil {
		return err
	}
	seen := map[crdt.Author]crdt.Seq{}
	for _, a := range e.Authors {
		seen[a.Author] = a.Seen
	}
	gap := len(all)
	for i := 1; i < len(all); i++ {
		// After names the op that preceded this op when it was emitted. There is a gap if that op has left the outbox, and the hub
		// has not seen it either.
		before := all[i].After
		if before != all[i-1].Op.ID() && seen[before.Author] < before.Seq {
			gap = i
			break
		}
	}
	renamed := map[crdt.OpID]crdt.OpID{}
	for _, entry := range all[gap:] {
		op, base := entry.Op, entry.Base()
		if to, ok := renamed[base.Pred]; ok {
			base.Pred = to
		}
		if err := dropFromOutbox(t, entry); err != nil {
			return err
		}
		if counter, _, share := op.Key.Field.ShareOf(); share {
			// Another member may reseed this delta, so reissuing it could count it twice.
			if err := fields.ResetCounter(t, op.Key, counter); err != nil {
				return err
			}
			continue
		}
		reissued, ok, err := reissueOp(t, op, base, op.Stamp)
		if err != nil {
			return err
		}
		if !ok {
			onBase := shadow.Version{ID: base.Pred, Origin: base.Origin}
			if err := holdDroppedOp(t, &op, onBase, model.CodeKeyMissing, "the change cannot be sent to the restored hub, because Entente lacks its encryption key; edit the field again"); err != nil {
				return err
			}
			continue
		}
		renamed[op.ID()] = reissued.ID
		if err := fields.ReplaceVersion(t, op.Key, op.ID(), reissued); err != nil {
			return err
		}
	}
	o, err := t.Outbox(e.Pact)
	if err != nil {
		return err
	}
	return o.ResetAcks()
}

// hubHasUnknownOps reports whether the hub has ops of this agent that the outbox never numbered. It ignores the incarnations up
// to handled, for which the agent has already recovered.
func hubHasUnknownOps(t *txn.Txn, e event.Handshake, handled uint64) (bool, error) {
	st, err := outbox.GetState(t.Tx, e.Pact)
	if err != nil {
		return false, err
	}
	for _, a := range e.Authors {
		known := max(a.Seen, a.Reseeded)
		if !t.IsOwnAuthor(a.Author) || known == 0 || a.Author.Incarnation <= handled {
			continue
		}
		newer := a.Author.Incarnation > st.Author.Incarnation
		if newer || a.Author.Incarnation == st.Author.Incarnation && known > st.Seq {
			return true, nil
		}
	}
	return false, nil
}

// markStoreStale starts a new generation, which invalidates all shadows. Records in the feed up to
// head may already have been created locally. The caller stores f.
func markStoreStale(t *txn.Txn, name crdt.Pact, f *localfeed.Feed, head crdt.Offset) error {
	t.AddEffect(effect.Notice{Kind: effect.NoticeStaleStore, Pact: name})
	t.Self.Generation++
	f.RestoreHead = head
	// The store does not know which deltas were emitted for the counters of its open creates after the backup.
	if err := fields.DropCountersFromCreates(t, name); err != nil {
		return err
	}
	return t.SaveIdentity()
}

// detectForgottenOps checks a batch, before it is applied, for ops of this agent that the store lacks and that the handshake did
// not reveal. If it finds such an op, the store is stale. If the op is a counter delta, the counter is also reset, because this
// incarnation may have emitted the same delta a second time.
func detectForgottenOps(t *txn.Txn, e *event.FeedBatch, f *localfeed.Feed) error {
	found := false
	for i := range e.Entries {
		r := &e.Entries[i]
		if !f.CaughtUp && r.Op.Author.Incarnation <= f.HandledIncarnation {
			continue // the handshake covered that incarnation, and nothing was captured since
		}
		forgotten, err := isForgottenOp(t, e.Pact, r)
		if counter, _, share := r.Op.Key.Field.ShareOf(); forgotten && share && err == nil {
			err = fields.ResetCounter(t, r.Op.Key, counter)
		}
		if err != nil {
			return err
		}
		found = found || forgotten
	}
	if !found {
		return nil
	}
	return markStoreStale(t, e.Pact, f, max(e.Head, e.Cursor.Offset))
}

// isForgottenOp reports whether an earlier incarnation of this agent emitted r, and this store has no record of r. An op that the
// store knows is either in the outbox or covered by the local feed, because an op stays in the outbox until it has appeared in
// the feed.
func isForgottenOp(t *txn.Txn, name crdt.Pact, r *crdt.Register) (bool, error) {
	key, by := r.Op.Key, r.Op.Author
	fromEarlierRun := t.IsOwnAuthor(by) && by.Incarnation < t.Self.Incarnation
	if !fromEarlierRun || key.Pact != name || key.Field.IsConflict() || key.Record == crdt.LeaseRecord() {
		return false, nil
	}
	if _, waits, err := outbox.Find(t.Tx, name, r.Op.ID()); err != nil || waits {
		return false, err
	}
	// The register of an erased record is missing from the store on purpose.
	if void, err := txn.IsVoid(t, key); err != nil || void {
		return false, err
	}
	stored, err := localfeed.Register(t.Tx, key)
	return r.Compare(&stored) > 0, err
}
