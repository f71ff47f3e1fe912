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

func (s *step) leaseKey(name crdt.Pact) crdt.Key {
	return crdt.Key{
		Pact: name, Type: s.cfg.Pacts[name].Record, Record: crdt.LeaseRecord(), Field: crdt.LinkField(s.cfg.Site, string(s.cfg.Agent)),
	}
}

// acquireLease emits the lease of a pact once the feed has caught up, unless this copy already
// holds it.
func (s *step) acquireLease(name crdt.Pact, f *inbox.Feed) error {
	systems := s.systemsOf(name)
	if !f.CaughtUp || f.Reseed.Active || s.self.Superseded != 0 || s.self.LeaseRefused == s.self.Incarnation || s.cfg.Pacts[name] == nil || len(systems) == 0 {
		return nil
	}
	r, err := s.desiredRegister(s.leaseKey(name))
	if err != nil || s.ownsLease(&r) {
		return err
	}
	leaseValue, err := s.buildLeaseValue(name)
	if err != nil {
		return err
	}
	if err := s.emitLease(name, &r, leaseValue); err != nil || s.self.Leased == s.self.Incarnation {
		return err
	}
	s.self.Leased = s.self.Incarnation
	return s.saveIdentity()
}

// ownsLease reports whether this copy wrote the lease r.
func (s *step) ownsLease(r *crdt.Register) bool {
	author := r.Op.Author
	return author.Site == s.cfg.Site && author.Agent == s.cfg.Agent && author.Incarnation == s.self.Leased || author == s.author()
}

// emitLease emits a lease op that replaces the version r.
func (s *step) emitLease(name crdt.Pact, r *crdt.Register, leaseValue value.Value) error {
	base, err := s.shadowVersionOf(r)
	if err != nil {
		return err
	}
	_, _, err = s.emitOp(opSpec{
		key: s.leaseKey(name), value: leaseValue, system: s.systemsOf(name)[0],
		base: base.Base(), above: r.Op.Stamp, when: editTime{class: crdt.EvidencePoll},
	})
	return err
}

// receiveLease handles a lease from the feed, which may show a newer incarnation of this agent.
func (s *step) receiveLease(r *crdt.Register) error {
	author := r.Op.Author
	if author.Site != s.cfg.Site || author.Agent != s.cfg.Agent || author.Incarnation <= s.self.Incarnation {
		return nil
	}
	if s.self.Leased != 0 {
		return s.markSuperseded(author.Incarnation)
	}
	return s.renewIncarnation(author.Incarnation) // the store is stale, or an earlier run had a faster clock
}

// isSupersededBy reports whether unknown ops of this agent, the newest from the incarnation known,
// mean that another copy has taken over. At a pact's first handshake after a start they mean a
// stale store instead, even if this copy holds the lease of another pact.
func (s *step) isSupersededBy(known uint64, f *inbox.Feed) bool {
	return s.self.Leased != 0 && f.HeadKnown() && known >= s.self.Incarnation
}

// hasClonedOps reports whether a batch has an op of this incarnation that its outbox never
// numbered: the machine was cloned while running, or two copies drew the same nonce. Neither copy
// is newer, so both may stop.
func (s *step) hasClonedOps(e *FeedBatch) (bool, error) {
	self, newest := s.author(), crdt.Seq(0)
	for i := range e.Entries {
		if op := &e.Entries[i].Op; op.Author == self && op.Key.Pact == e.Pact {
			newest = max(newest, op.Seq)
		}
	}
	if newest == 0 {
		return false, nil
	}
	st, err := outbox.GetState(s.tx, e.Pact)
	return st.Author != self || newest > st.Seq, err
}

// markSuperseded stops this copy.
func (s *step) markSuperseded(author uint64) error {
	s.self.Superseded = max(author, 1)
	return s.saveIdentity()
}

// dropRefusedLease drops a lease op that the hub refused. The agent continues without a lease,
// unless the refusal shows that a clone used the same op ID.
func (s *step) dropRefusedLease(e outbox.Entry, reason string) error {
	if reason == "seq.reused" && e.Op.Author == s.author() {
		return s.markSuperseded(s.self.Incarnation)
	}
	s.self.LeaseRefused = e.Op.Author.Incarnation
	if err := s.saveIdentity(); err != nil {
		return err
	}
	return s.dropFromOutbox(e)
}
