package hubsync

import (
	"errors"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields/counters"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
)

// hubHasUnknownOps reports whether the hub has ops of this agent that the outbox never numbered. It
// ignores incarnations up to handled.
func hubHasUnknownOps(t *txn.Txn, e event.Handshake, handled uint64) (bool, error) {
	st, err := outbox.GetState(t.Tx, e.Pact)
	if err != nil {
		return false, err
	}
	for _, a := range e.Authors {
		own := a.Author.Site == t.Config.Site && a.Author.Agent == t.Config.Agent
		known := max(a.Seen, a.Reseeded)
		if !own || known == 0 || a.Author.Incarnation <= handled {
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
func markStoreStale(t *txn.Txn, name crdt.Pact, f *inbox.Feed, head crdt.Offset) error {
	t.AddEffect(effect.Notice{Kind: effect.NoticeStaleStore, Pact: name})
	t.Self.Generation++
	f.RestoreHead = head
	return errors.Join(counters.DropFromCreates(t, name), t.SaveIdentity())
}

// detectForgottenOps checks a batch, before it is applied, for forgotten ops that the handshake did
// not reveal. This incarnation may have emitted their counter deltas a second time.
func detectForgottenOps(t *txn.Txn, e *event.FeedBatch, f *inbox.Feed) error {
	found := false
	for i := range e.Entries {
		r := &e.Entries[i]
		if !f.CaughtUp && r.Op.Author.Incarnation <= f.HandledIncarnation {
			continue // the handshake covered that incarnation, and nothing was captured since
		}
		forgotten, err := isForgottenOp(t, e.Pact, r)
		if counter, _, share := r.Op.Key.Field.ShareOf(); forgotten && share && err == nil {
			err = counters.ResetShadows(t, r.Op.Key, counter)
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

// isForgottenOp reports whether an earlier incarnation emitted r and this store has no record of
// it. A known op stays in the outbox until it has appeared in the feed.
func isForgottenOp(t *txn.Txn, name crdt.Pact, r *crdt.Register) (bool, error) {
	key, by := r.Op.Key, r.Op.Author
	if !t.IsOwnAuthor(by) || by.Incarnation >= t.Self.Incarnation || key.Pact != name || key.Field.IsConflict() || key.Record == crdt.LeaseRecord() {
		return false, nil
	}
	if _, waits, err := outbox.Find(t.Tx, name, r.Op.ID()); err != nil || waits {
		return false, err
	}
	stored, err := inbox.Register(t.Tx, key)
	return r.Compare(&stored) > 0, err
}
