package ledger

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	pact  = crdt.Pact("p")
	epoch = crdt.Epoch(7)
)

// fixture scripts the traffic of a hub with one pact.
type fixture struct {
	t         *testing.T
	ledger    *Ledger
	outboxes  map[crdt.Site]*Outbox
	seqs      map[crdt.Site]crdt.Seq
	positions map[crdt.OpID]int
	replica   *Replica
	state     State
	clock     int64
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{
		t: t, ledger: New(), outboxes: map[crdt.Site]*Outbox{}, seqs: map[crdt.Site]crdt.Seq{},
		positions: map[crdt.OpID]int{}, replica: NewReplica(), clock: 1 << 20,
	}
	f.state = State{pact: f.replica}
	for _, site := range []crdt.Site{"a", "b"} {
		f.outboxes[site] = f.ledger.NewOutbox(string(site))
	}
	return f
}

// op creates a site's next op on a field, based on the version on, which may be nil.
func (f *fixture) op(site crdt.Site, field crdt.Field, on *wire.Entry) crdt.Op {
	f.seqs[site]++
	f.clock++
	o := crdt.Op{
		Key:   crdt.Key{Pact: pact, Type: "t", Record: crdt.RecordID{1}, Field: field},
		Stamp: crdt.StampOf(f.clock, 0), Author: crdt.Author{Site: site, Agent: "m", Incarnation: 1}, Seq: f.seqs[site],
		PactVersion: 1, Evidence: crdt.Evidence{Class: crdt.EvidencePoll}, Value: crdt.Plain(value.Text("x")),
	}
	if on != nil {
		o.Base = crdt.Base{Pred: on.Register.Op.ID(), Origin: on.Register.Origin}
	}
	f.positions[o.ID()] = f.outboxes[site].Add(o, false)
	return o
}

func (f *fixture) send(o *crdt.Op) *Attempt {
	position := f.positions[o.ID()]
	return f.outboxes[o.Author.Site].Send(position, position)
}

// at returns the feed entry for an op at an offset.
func at(o crdt.Op, offset crdt.Offset) *wire.Entry {
	return &wire.Entry{Offset: offset, Register: crdt.NewRegister(o, crdt.Position{Epoch: epoch, Offset: offset})}
}

// deliver passes a feed batch to the subscriber.
func (f *fixture) deliver(head crdt.Offset, entries ...*wire.Entry) {
	batch := wire.FeedBatch{Cursor: crdt.Position{Epoch: epoch, Offset: head}, Head: head}
	for _, e := range entries {
		f.ledger.Observe(pact, epoch, e)
		batch.Entries = append(batch.Entries, *e)
	}
	for _, problem := range f.replica.Apply(&batch, false) {
		f.ledger.Violate(Order, "%s", problem)
	}
}

func (f *fixture) respond(a *Attempt, outcome wire.Outcome, reason wire.Reason, offset crdt.Offset) {
	f.t.Helper()
	if err := a.Finish([]wire.OpResult{{Outcome: outcome, Reason: reason, Offset: offset}}); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) applied(o *crdt.Op, offset crdt.Offset) {
	f.t.Helper()
	f.respond(f.send(o), wire.OutcomeApplied, "", offset)
}

// wantViolations runs the final checks and expects exactly these kinds of violation.
func (f *fixture) wantViolations(kinds ...Kind) {
	f.t.Helper()
	f.ledger.CheckFinalState(f.state)
	f.ledger.EndRound(State{}, f.state)
	var got []Kind
	for _, v := range f.ledger.Violations() {
		if !slices.Contains(got, v.Kind) {
			got = append(got, v.Kind)
		}
	}
	slices.Sort(got)
	slices.Sort(kinds)
	if !slices.Equal(got, kinds) {
		f.t.Errorf("violations %v, want %v: %v", got, kinds, f.ledger.Violations())
	}
	total := f.ledger.Others()
	for _, k := range []Kind{Lost, Duplicated, Diverged} {
		total += f.ledger.Count(k)
	}
	if total != len(f.ledger.Violations()) {
		f.t.Errorf("%d violations are counted, %d are kept", total, len(f.ledger.Violations()))
	}
}

// conflictOp returns the conflict record of loser.
func conflictOp(loser, winner crdt.Op) crdt.Op {
	a, b := crdt.NewRegister(loser, crdt.Position{}), crdt.NewRegister(winner, crdt.Position{})
	record := crdt.NewConflict(&a, &b)
	return record.Op()
}

// The history has a deliberate overwrite and a concurrent one.
func TestCorrectHistoryPasses(t *testing.T) {
	f := newFixture(t)
	first := f.op("a", "f", nil)
	f.applied(&first, 1)
	f.deliver(1, at(first, 1))
	second := f.op("b", "f", at(first, 1))
	f.applied(&second, 2)
	f.deliver(2, at(second, 2))
	third := f.op("a", "f", at(first, 1)) // concurrent with second
	f.applied(&third, 4)
	f.deliver(4, at(conflictOp(second, third), 3), at(third, 4))
	f.wantViolations()
	if acked, made := f.ledger.Acked(); acked != 3 || made != 3 {
		t.Errorf("%d of %d are acked", acked, made)
	}
}

// misbehavior is an incorrect history and the violations that it must cause.
type misbehavior struct {
	run  func(f *fixture)
	want []Kind
}

func badFeeds() map[string]misbehavior {
	return map[string]misbehavior{
		"an acked op is missing": {func(f *fixture) {
			o := f.op("a", "f", nil)
			f.applied(&o, 1)
		}, []Kind{Lost, Order}},
		"an op was replaced by one that had not seen it": {func(f *fixture) {
			first, second := f.op("a", "f", nil), f.op("b", "f", nil)
			f.applied(&first, 1)
			f.applied(&second, 2)
			f.deliver(2, at(second, 2))
		}, []Kind{Lost}},
		"one op at two offsets": {func(f *fixture) {
			o := f.op("a", "f", nil)
			f.applied(&o, 1)
			f.deliver(1, at(o, 1))
			f.ledger.Observe(pact, epoch, at(o, 2))
		}, []Kind{WrongResult, Duplicated}},
		"two ops at one offset": {func(f *fixture) {
			first, second := f.op("a", "f", nil), f.op("b", "g", nil)
			f.applied(&first, 1)
			f.deliver(1, at(first, 1))
			f.respond(f.send(&second), wire.OutcomeRetry, wire.ReasonLeaderLost, 0)
			f.applied(&second, 9)
			f.deliver(2, at(second, 2))
			f.ledger.Observe(pact, epoch, at(second, 1))
		}, []Kind{Duplicated}},
		"an op ID is reused": {func(f *fixture) {
			o := f.op("a", "f", nil)
			f.applied(&o, 1)
			f.deliver(1, at(o, 1))
			o.Value = crdt.Plain(value.Text("y"))
			f.ledger.Observe(pact, epoch, at(o, 2))
		}, []Kind{Duplicated}},
		"an op that was never sent": {func(f *fixture) {
			o := f.op("a", "f", nil)
			f.applied(&o, 1)
			f.deliver(1, at(o, 1))
			o.Seq = 99
			f.ledger.Observe(pact, epoch, at(o, 2))
		}, []Kind{Phantom}},
		"a conflict record of an op that was never sent": {func(f *fixture) {
			o := f.op("a", "f", nil)
			f.applied(&o, 1)
			f.deliver(1, at(o, 1))
			other := o
			other.Seq = 99
			f.ledger.Observe(pact, epoch, at(conflictOp(other, o), 2))
		}, []Kind{Phantom}},
		"an offset that moved": {func(f *fixture) {
			o := f.op("a", "f", nil)
			f.applied(&o, 1)
			f.deliver(2, at(o, 2))
		}, []Kind{WrongResult}},
		"another epoch": {func(f *fixture) {
			o := f.op("a", "f", nil)
			f.applied(&o, 1)
			f.deliver(1, at(o, 1))
			f.ledger.Observe(pact, epoch+1, at(o, 1))
		}, []Kind{Lost}},
	}
}

func badResults() map[string]misbehavior {
	return map[string]misbehavior{
		"a result that changed": {func(f *fixture) {
			o := f.op("a", "f", nil)
			f.applied(&o, 1)
			f.deliver(1, at(o, 1))
			f.respond(f.send(&o), wire.OutcomeRefused, wire.ReasonSeqReused, 0)
		}, []Kind{WrongResult}},
		"a refusal without reason": {func(f *fixture) {
			o := f.op("a", "f", nil)
			f.respond(f.send(&o), wire.OutcomeRefused, wire.ReasonStampFuture, 0)
		}, []Kind{WrongResult}},
		"no response": {func(f *fixture) {
			o := f.op("a", "f", nil)
			f.send(&o).Abandon()
		}, []Kind{Stuck}},
		"sent after an ack but ordered before it": {func(f *fixture) {
			first := f.op("a", "f", nil)
			f.applied(&first, 5)
			second := f.op("b", "g", nil)
			f.applied(&second, 3)
			f.deliver(5, at(second, 3), at(first, 5))
		}, []Kind{Order}},
		"a gap though everything before was acked": {func(f *fixture) {
			first := f.op("a", "f", nil)
			f.applied(&first, 1)
			second := f.op("a", "g", nil)
			f.respond(f.send(&second), wire.OutcomeGap, wire.ReasonSeqGap, 0)
			f.applied(&second, 2)
			f.deliver(2, at(first, 1), at(second, 2))
		}, []Kind{Order}},
		"applied after a gap": {func(f *fixture) {
			f.op("a", "f", nil)
			second := f.op("a", "g", nil)
			f.applied(&second, 1)
			f.deliver(1, at(second, 1))
		}, []Kind{Order, Stuck}},
		"the op with the lower stamp is current": {func(f *fixture) {
			first, second := f.op("a", "f", nil), f.op("b", "f", nil)
			f.applied(&first, 1)
			f.applied(&second, 2)
			f.deliver(2, at(first, 1), at(conflictOp(second, first), 2))
		}, []Kind{Order}},
		"a feed that goes back": {func(f *fixture) {
			o := f.op("a", "f", nil)
			f.applied(&o, 1)
			f.deliver(1, at(o, 1))
			f.deliver(0)
		}, []Kind{Order}},
		"a register twice in a feed": {func(f *fixture) {
			o := f.op("a", "f", nil)
			f.applied(&o, 1)
			f.deliver(1, at(o, 1))
			f.deliver(1, at(o, 1))
		}, []Kind{Order}},
	}
}

func TestMisbehaviorIsDetected(t *testing.T) {
	cases := badFeeds()
	maps.Copy(cases, badResults())
	for name, l := range cases {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			l.run(f)
			f.wantViolations(l.want...)
		})
	}
}

// An op without a response may or may not have been applied.
func TestUnknownOutcomes(t *testing.T) {
	f := newFixture(t)
	first := f.op("a", "f", nil)
	f.send(&first).Abandon()
	second := f.op("a", "g", nil)
	f.respond(f.send(&second), wire.OutcomeApplied, "", 2) // implies that first was applied
	f.respond(f.send(&first), wire.OutcomeApplied, "", 1)
	f.deliver(2, at(first, 1), at(second, 2))
	f.wantViolations()
}

func TestDifference(t *testing.T) {
	f := newFixture(t)
	first, second := f.op("a", "f", nil), f.op("a", "g", nil)
	f.deliver(2, at(first, 1), at(second, 2))
	same, less, other := f.replica.Clone(), f.replica.Clone(), f.replica.Clone()
	delete(less.Registers, second.Key)
	other.Registers[second.Key] = Version{Offset: 3}
	for _, c := range []struct {
		f, g *Replica
		want string
	}{
		{f.replica, same, ""}, {f.replica, less, "is missing"}, {less, f.replica, "is unexpected"}, {f.replica, other, "#0 at 3"},
	} {
		if got := c.f.Difference(c.g); got != c.want && (c.want == "" || !strings.Contains(got, c.want)) {
			t.Errorf("difference %q, want %q", got, c.want)
		}
	}
}
