package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// A store may be an older copy of itself, and only the hub can tell: by ops of this agent
// that the store does not know (SEMANTICS rule 8). So no life reads or writes a record
// before its first greeting. Ops that were still on their way then, or that a partner brings
// to a restored hub, show in the feed.

const refusedUngreeted = "agent.ungreeted"

// tooEarly refuses a person's word that would make an op before the first greeting: behind
// an op of this life, forgot sees nothing of earlier ones.
func (s *step) tooEarly(ev Event) (refused bool, err error) {
	var p *pact.Pact
	switch e := ev.(type) {
	case Tied:
		p = s.pactOf(e.System)
	case Paired:
		p = s.pactOf(e.System)
	case Excluded:
		p = s.pactOf(e.System)
	case Merged:
		p = s.cfg.Pacts[e.Pact]
	case RestoreCommand:
		p = s.cfg.Pacts[e.Pact]
	case Undone:
		p = s.cfg.Pacts[e.Pact]
	case ResolveHoldCommand:
		if h, _, err := s.holdOf(e.System, e.Record, e.Field); err != nil || !e.Skip || !disputed(&h) {
			return false, err
		}
		p = s.pactOf(e.System)
	}
	if p == nil {
		return false, nil
	}
	if f, err := inbox.GetFeed(s.tx, p.Name); err != nil || f.HeadKnown() {
		return false, err
	}
	s.emit(CommandResult{Refusal: Refusal{Code: refusedUngreeted, Message: "no hub has answered for this pact since the agent started", Temporary: true}})
	return true, nil
}

// forgot reports whether the hub knows ops of this agent that its outbox never
// numbered, by incarnations that were not dealt with yet.
func (s *step) forgot(e Handshake, dealtWith uint64) (bool, error) {
	st, err := outbox.GetState(s.tx, e.Pact)
	if err != nil {
		return false, err
	}
	for _, a := range e.Authors {
		own := a.Author.Site == s.cfg.Site && a.Author.Agent == s.cfg.Agent
		known := max(a.Seen, a.Heard)
		if !own || known == 0 || a.Author.Incarnation <= dealtWith {
			continue
		}
		newer := a.Author.Incarnation > st.Author.Incarnation
		if newer || a.Author.Incarnation == st.Author.Incarnation && known > st.Seq {
			return true, nil
		}
	}
	return false, nil
}

// aged puts in doubt what this store remembers, and whether what a feed has up to head
// was created here. The caller stores f.
func (s *step) aged(name crdt.Pact, f *inbox.Feed, head crdt.Offset) error {
	s.emit(Notice{Kind: NoticeStaleStore, Pact: name})
	s.self.Generation++
	f.RestoreHead = head
	return errors.Join(s.unsure(name), s.saveIdentity())
}

// stragglers looks in a slice that is yet to be taken in for ops of a forgotten life which
// the greeting did not tell of. This life may have said their movements a second time.
func (s *step) stragglers(e *FeedBatch, f *inbox.Feed) error {
	found := false
	for i := range e.Entries {
		r := &e.Entries[i]
		if !f.CaughtUp && r.Op.Author.Incarnation <= f.HandledIncarnation {
			continue // the greeting told of that life, and nothing was captured since
		}
		is, err := s.straggles(e.Pact, r)
		if counter, _, share := r.Op.Key.Field.ShareOf(); is && share && err == nil {
			err = s.recount(r.Op.Key, counter)
		}
		if err != nil {
			return err
		}
		found = found || is
	}
	if !found {
		return nil
	}
	return s.aged(e.Pact, f, max(e.Head, e.Cursor.Offset))
}

// straggles reports whether an earlier life of this agent said r, and this store does not
// know that. An op that it has said stays in the outbox until the feed has shown it.
func (s *step) straggles(name crdt.Pact, r *crdt.Register) (bool, error) {
	key, by := r.Op.Key, r.Op.Author
	if !s.own(by) || by.Incarnation >= s.self.Incarnation || key.Pact != name || key.Field.IsConflict() || key.Record == crdt.LeaseRecord() {
		return false, nil
	}
	if _, waits, err := outbox.Find(s.tx, name, r.Op.ID()); err != nil || waits {
		return false, err
	}
	held, err := inbox.Register(s.tx, key)
	return r.Compare(&held) > 0, err
}
