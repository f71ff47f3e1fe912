package sim

import (
	"context"
	"fmt"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/wire"
)

// second is another pact on the same hub, with one who writes to it. Nothing that
// happens there may be seen here, nor the other way round.
type second struct {
	w      *world
	author crdt.Author
	seq    crdt.Seq
	newest map[crdt.Key]crdt.OpID
}

const secondName crdt.Pact = "ledger"

// secondPact has the members and fields of the first.
func secondPact(first *pact.Pact) []byte {
	p := *first
	p.Name, p.Record = secondName, "entry"
	return p.Encode()
}

func newSecond(w *world) *second {
	return &second{w: w, author: crdt.Author{Site: "acme", Agent: "books", Incarnation: 1}, newest: map[crdt.Key]crdt.OpID{}}
}

// write says something about one of a few entries, on top of what is known. An
// answer that does not come is asked for again, in the same bytes.
func (s *second) write() {
	rng := s.w.rng
	key := crdt.Key{Pact: secondName, Type: "entry", Record: crdt.RecordID{1 + byte(rng.IntN(4))}, Field: "title"}
	after := crdt.OpID{Author: s.author, Seq: s.seq}
	if s.seq == 0 {
		after = crdt.OpID{}
	}
	s.seq++
	op := crdt.Op{
		Key: key, Author: s.author, Seq: s.seq, Stamp: crdt.StampOf(s.w.nowMillis, uint16(s.seq)), PactVersion: 1, Binding: 1,
		Base: crdt.Base{Pred: s.newest[key]}, Evidence: crdt.Evidence{Class: crdt.EvidenceHistory}, Value: crdt.Plain(value.Text(fmt.Sprint("entry ", s.seq))),
	}
	info, err := s.w.hub.machine.Pact(secondName)
	if err != nil {
		s.w.fail("17 isolation", nil, "the second pact: %v", err)
	}
	b := wire.Batch{Pact: secondName, Epoch: info.Epoch, After: after, Ops: []crdt.Op{op}}
	for {
		got := s.w.hub.admission.Admit(context.Background(), identity.Agent{Site: s.author.Site, Name: s.author.Agent}, b).Wait(context.Background()).Results[0]
		if got.Outcome == wire.OutcomeRetry {
			continue
		}
		if got.Outcome != wire.OutcomeApplied {
			s.w.fail("17 isolation", nil, "op %d of the second pact: %s %s", s.seq, got.Outcome, got.Reason)
		}
		s.newest[key] = op.ID()
		return
	}
}

// check asks whether the second pact holds what was written there, and only that.
func (s *second) check(registers []*state.StoredRegister) {
	n := 0
	for _, r := range registers {
		if r.Register.Op.Key.Pact != secondName {
			continue
		}
		n++
		if s.newest[r.Register.Op.Key] != r.Register.Op.ID() {
			s.w.fail("17 isolation", nil, "%s of the second pact is %s", r.Register.Op.Key, r.Register.Op.ID())
		}
	}
	if n != len(s.newest) {
		s.w.fail("17 isolation", nil, "the second pact has %d registers, want %d", n, len(s.newest))
	}
}
