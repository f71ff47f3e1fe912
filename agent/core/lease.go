package core

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Only one copy of an agent may run. Opening a store starts a new incarnation, which, once it has
// caught up with the feed, writes a lease register in each pact. A copy that has taken a lease and
// then sees a newer incarnation (in the lease, a handshake or a refusal) is superseded: it stops
// until an operator makes it take over. A copy never yields to an older incarnation.

// SupersededBy returns the incarnation of the copy that has taken over, or 0 if this copy is
// active.
func SupersededBy(tx store.Tx) (uint64, error) {
	b, ok, err := tx.Get(pack.Key(tableIdentity))
	if err != nil || !ok {
		return 0, err
	}
	id, err := decodeIdentity(b)
	return id.Superseded, err
}

func (t *step) leaseKey(name crdt.Pact) crdt.Key {
	return crdt.Key{
		Pact: name, Type: t.cfg.Pacts[name].Record, Record: crdt.LeaseRecord(), Field: crdt.LinkField(t.cfg.Site, string(t.cfg.Agent)),
	}
}

// acquireLease emits the lease of a pact once the feed has caught up, unless this copy already
// holds it.
func (t *step) acquireLease(name crdt.Pact, f *inbox.Feed) error {
	systems := t.systemsOf(name)
	if !f.CaughtUp || f.Reseed.Active || t.self.Superseded != 0 || t.self.LeaseRefused == t.self.Incarnation || t.cfg.Pacts[name] == nil || len(systems) == 0 {
		return nil
	}
	r, err := t.desiredRegister(t.leaseKey(name))
	if err != nil || t.ownsLease(&r) {
		return err
	}
	leaseValue, err := t.buildLeaseValue(name)
	if err != nil {
		return err
	}
	if err := t.emitLease(name, &r, leaseValue); err != nil || t.self.Leased == t.self.Incarnation {
		return err
	}
	t.self.Leased = t.self.Incarnation
	return t.saveIdentity()
}

// ownsLease reports whether this copy wrote the lease r.
func (t *step) ownsLease(r *crdt.Register) bool {
	author := r.Op.Author
	return author.Site == t.cfg.Site && author.Agent == t.cfg.Agent && author.Incarnation == t.self.Leased || author == t.author()
}

// emitLease emits a lease op that replaces the version r.
func (t *step) emitLease(name crdt.Pact, r *crdt.Register, leaseValue value.Value) error {
	base, err := t.shadowVersionOf(r)
	if err != nil {
		return err
	}
	_, _, err = t.emitOp(opSpec{
		key: t.leaseKey(name), value: leaseValue, system: t.systemsOf(name)[0],
		base: base.Base(), above: r.Op.Stamp, when: editTime{class: crdt.EvidencePoll},
	})
	return err
}

// receiveLease handles a lease from the feed, which may show a newer incarnation of this agent.
func (t *step) receiveLease(r *crdt.Register) error {
	author := r.Op.Author
	if author.Site != t.cfg.Site || author.Agent != t.cfg.Agent || author.Incarnation <= t.self.Incarnation {
		return nil
	}
	if t.self.Leased != 0 {
		return t.markSuperseded(author.Incarnation)
	}
	return t.renewIncarnation(author.Incarnation) // the store is stale, or an earlier run had a faster clock
}

// isSupersededBy reports whether unknown ops of this agent, the newest from the incarnation known,
// mean that another copy has taken over. At a pact's first handshake after a start they mean a
// stale store instead, even if this copy holds the lease of another pact.
func (t *step) isSupersededBy(known uint64, f *inbox.Feed) bool {
	return t.self.Leased != 0 && f.HeadKnown() && known >= t.self.Incarnation
}

// hasClonedOps reports whether a batch has an op of this incarnation that its outbox never
// numbered: the machine was cloned while running, or two copies drew the same nonce. Neither copy
// is newer, so both may stop.
func (t *step) hasClonedOps(e *FeedBatch) (bool, error) {
	self, newest := t.author(), crdt.Seq(0)
	for i := range e.Entries {
		if op := &e.Entries[i].Op; op.Author == self && op.Key.Pact == e.Pact {
			newest = max(newest, op.Seq)
		}
	}
	if newest == 0 {
		return false, nil
	}
	st, err := outbox.GetState(t.tx, e.Pact)
	return st.Author != self || newest > st.Seq, err
}

// markSuperseded stops this copy.
func (t *step) markSuperseded(author uint64) error {
	t.self.Superseded = max(author, 1)
	return t.saveIdentity()
}

// dropRefusedLease drops a lease op that the hub refused. The agent continues without a lease,
// unless the refusal shows that a clone used the same op ID.
func (t *step) dropRefusedLease(e outbox.Entry, reason string) error {
	if reason == "seq.reused" && e.Op.Author == t.author() {
		return t.markSuperseded(t.self.Incarnation)
	}
	t.self.LeaseRefused = e.Op.Author.Incarnation
	if err := t.saveIdentity(); err != nil {
		return err
	}
	return t.dropFromOutbox(e)
}
