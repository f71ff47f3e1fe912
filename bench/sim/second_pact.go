package sim

import (
	"context"
	"fmt"

	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// secondPact is the only writer of an unrelated pact on the same hub. Neither pact may affect the
// other.
type secondPact struct {
	w      *world
	author crdt.Author
	seq    crdt.Seq
	newest map[crdt.Key]crdt.OpID
}

func newSecondPact(w *world) *secondPact {
	return &secondPact{w: w, author: crdt.Author{Site: "acme", Agent: scenario.SecondAgentName, Incarnation: 1}, newest: map[crdt.Key]crdt.OpID{}}
}

// write publishes an op on top of the current version of one of four records. It retries the same
// batch until the hub applies it.
func (s *secondPact) write() {
	rng := s.w.rng
	key := crdt.Key{Pact: scenario.SecondPactName, Type: "entry", Record: crdt.RecordID{1 + byte(rng.IntN(4))}, Field: "title"}
	after := crdt.OpID{Author: s.author, Seq: s.seq}
	if s.seq == 0 {
		after = crdt.OpID{}
	}
	s.seq++
	op := crdt.Op{
		Key: key, Author: s.author, Seq: s.seq, Stamp: crdt.StampOf(s.w.nowMillis, uint16(s.seq)), PactVersion: 1, Binding: 1,
		Base: crdt.Base{Pred: s.newest[key]}, Evidence: crdt.Evidence{Class: crdt.EvidenceHistory},
		Value: crdt.Plain(value.Text(fmt.Sprint("entry ", s.seq))),
	}
	info, err := s.w.hub.machine.Pact(scenario.SecondPactName)
	if err != nil {
		s.w.fail("isolation", nil, "the second pact: %v", err)
	}
	b := wire.Batch{Pact: scenario.SecondPactName, Epoch: info.Epoch, After: after, Ops: []crdt.Op{op}}
	for {
		got := s.w.hub.admission.Admit(identity.Agent{Site: s.author.Site, Name: s.author.Agent}, b).Wait(context.Background()).Results[0]
		if got.Outcome == wire.OutcomeRetry {
			continue
		}
		if got.Outcome != wire.OutcomeApplied {
			s.w.fail("isolation", nil, "op %d of the second pact: %s %s", s.seq, got.Outcome, got.Reason)
		}
		s.newest[key] = op.ID()
		return
	}
}

// check checks that the second pact contains exactly the ops that were written last.
func (s *secondPact) check(registers []*state.StoredRegister) {
	n := 0
	for _, r := range registers {
		if r.Register.Op.Key.Pact != scenario.SecondPactName {
			continue
		}
		n++
		if s.newest[r.Register.Op.Key] != r.Register.Op.ID() {
			s.w.fail("isolation", nil, "%s of the second pact is %s", r.Register.Op.Key, r.Register.Op.ID())
		}
	}
	if n != len(s.newest) {
		s.w.fail("isolation", nil, "the second pact has %d registers, want %d", n, len(s.newest))
	}
}
