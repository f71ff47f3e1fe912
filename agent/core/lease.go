package core

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Of one agent one copy works. Whoever opens a store takes a new incarnation, and
// once it has read what the hub has it says so in a register of each pact: the lease.
// A copy that had said so before, and meets a newer incarnation there, at a greeting,
// or in a refusal, is superseded: it does nothing any more until a person says so.
// No copy yields to an older incarnation.

// SupersededBy returns the incarnation of the copy that has taken over, 0 if this one
// works.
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

// acquireLease says that this copy works, unless it did.
func (s *step) acquireLease(name crdt.Pact, f *inbox.Feed) error {
	systems := s.systemsOf(name)
	if !f.CaughtUp || f.Reseed.Active || s.self.Superseded != 0 || s.self.LeaseRefused == s.self.Incarnation || s.cfg.Pacts[name] == nil || len(systems) == 0 {
		return nil
	}
	r, err := s.desiredRegister(s.leaseKey(name))
	if err != nil || s.ownsLease(&r) {
		return err
	}
	notices, err := s.buildLeaseValue(name)
	if err != nil {
		return err
	}
	if err := s.emitLease(name, &r, notices); err != nil || s.self.Leased == s.self.Incarnation {
		return err
	}
	s.self.Leased = s.self.Incarnation
	return s.saveIdentity()
}

// ownsLease reports whether this copy has said r.
func (s *step) ownsLease(r *crdt.Register) bool {
	by := r.Op.Author
	return by.Site == s.cfg.Site && by.Agent == s.cfg.Agent && by.Incarnation == s.self.Leased || by == s.author()
}

// emitLease says the lease on the version r.
func (s *step) emitLease(name crdt.Pact, r *crdt.Register, notices value.Value) error {
	base, err := s.shadowVersionOf(r)
	if err != nil {
		return err
	}
	_, _, err = s.emitOp(opSpec{
		key: s.leaseKey(name), value: notices, system: s.systemsOf(name)[0],
		base: base.Base(), above: r.Op.Stamp, when: editTime{class: crdt.EvidencePoll},
	})
	return err
}

// receiveLease reads who works, as the feed shows it.
func (s *step) receiveLease(r *crdt.Register) error {
	by := r.Op.Author
	if by.Site != s.cfg.Site || by.Agent != s.cfg.Agent || by.Incarnation <= s.self.Incarnation {
		return nil
	}
	if s.self.Leased != 0 {
		return s.markSuperseded(by.Incarnation)
	}
	return s.renewIncarnation(by.Incarnation) // an older copy of the store, or an older life's clock
}

// isSupersededBy reports whether ops that this copy never said, the newest by the incarnation
// known, show that another one has taken over. At the first greeting of a life in a pact
// they show an old store instead, though this copy may hold the lease of another pact.
func (s *step) isSupersededBy(known uint64, f *inbox.Feed) bool {
	return s.self.Leased != 0 && f.HeadKnown() && known >= s.self.Incarnation
}

// hasClonedOps reports whether a slice has an op of this very incarnation that its outbox never
// numbered: the machine was copied while it ran, or two copies drew the same chance.
// Neither is the newer one then, and both may stop.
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

// markSuperseded ends the work of this copy.
func (s *step) markSuperseded(by uint64) error {
	s.self.Superseded = max(by, 1)
	return s.saveIdentity()
}

// dropRefusedLease gives up a claim that the hub refused: whoever cannot say that it works
// does so anyway, unless a clone has made the claim under the same name.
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
