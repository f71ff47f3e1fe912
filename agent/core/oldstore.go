package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// A store may have been restored from a backup. Only the hub can reveal that, through ops of this
// agent that the store does not know. So after a start, no record is read or written before the
// first handshake. Forgotten ops that were still in flight, or that a partner reseeds to a restored
// hub, are detected in the feed.

const refusedNoHandshake = "agent.hub_unreachable"

// refuseBeforeHandshake refuses a command that would emit an op before the first handshake, and
// reports whether it did. After such an op, hubHasUnknownOps could not detect the ops of earlier
// incarnations.
func (t *step) refuseBeforeHandshake(ev Event) (refused bool, err error) {
	var p *pact.Pact
	switch e := ev.(type) {
	case LinkCommand:
		p = t.pactOf(e.System)
	case PairCommand:
		p = t.pactOf(e.System)
	case ExcludeCommand:
		p = t.pactOf(e.System)
	case MergeCommand:
		p = t.cfg.Pacts[e.Pact]
	case RestoreCommand:
		p = t.cfg.Pacts[e.Pact]
	case UndoCommand:
		p = t.cfg.Pacts[e.Pact]
	case ResolveHoldCommand:
		if h, _, err := t.loadHold(e.System, e.Record, e.Field); err != nil || !e.Skip || !isConflictHold(&h) {
			return false, err
		}
		p = t.pactOf(e.System)
	}
	if p == nil {
		return false, nil
	}
	if f, err := inbox.GetFeed(t.tx, p.Name); err != nil || f.HeadKnown() {
		return false, err
	}
	t.addEffect(CommandResult{Refusal: Refusal{Code: refusedNoHandshake, Message: "no hub has answered for this pact since the agent started", Temporary: true}})
	return true, nil
}

// hubHasUnknownOps reports whether the hub has ops of this agent that the outbox never numbered. It
// ignores incarnations up to handled.
func (t *step) hubHasUnknownOps(e Handshake, handled uint64) (bool, error) {
	st, err := outbox.GetState(t.tx, e.Pact)
	if err != nil {
		return false, err
	}
	for _, a := range e.Authors {
		own := a.Author.Site == t.cfg.Site && a.Author.Agent == t.cfg.Agent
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
func (t *step) markStoreStale(name crdt.Pact, f *inbox.Feed, head crdt.Offset) error {
	t.addEffect(Notice{Kind: NoticeStaleStore, Pact: name})
	t.self.Generation++
	f.RestoreHead = head
	return errors.Join(t.dropCountersFromCreates(name), t.saveIdentity())
}

// detectForgottenOps checks a batch, before it is applied, for forgotten ops that the handshake did
// not reveal. This incarnation may have emitted their counter deltas a second time.
func (t *step) detectForgottenOps(e *FeedBatch, f *inbox.Feed) error {
	found := false
	for i := range e.Entries {
		r := &e.Entries[i]
		if !f.CaughtUp && r.Op.Author.Incarnation <= f.HandledIncarnation {
			continue // the handshake covered that incarnation, and nothing was captured since
		}
		forgotten, err := t.isForgottenOp(e.Pact, r)
		if counter, _, share := r.Op.Key.Field.ShareOf(); forgotten && share && err == nil {
			err = t.resetCounterShadows(r.Op.Key, counter)
		}
		if err != nil {
			return err
		}
		found = found || forgotten
	}
	if !found {
		return nil
	}
	return t.markStoreStale(e.Pact, f, max(e.Head, e.Cursor.Offset))
}

// isForgottenOp reports whether an earlier incarnation emitted r and this store has no record of
// it. A known op stays in the outbox until it has appeared in the feed.
func (t *step) isForgottenOp(name crdt.Pact, r *crdt.Register) (bool, error) {
	key, by := r.Op.Key, r.Op.Author
	if !t.isOwnAuthor(by) || by.Incarnation >= t.self.Incarnation || key.Pact != name || key.Field.IsConflict() || key.Record == crdt.LeaseRecord() {
		return false, nil
	}
	if _, waits, err := outbox.Find(t.tx, name, r.Op.ID()); err != nil || waits {
		return false, err
	}
	stored, err := inbox.Register(t.tx, key)
	return r.Compare(&stored) > 0, err
}
