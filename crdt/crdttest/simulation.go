package crdttest

import (
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/hlc"
	"github.com/entente-sync/entente/crdt/value"
)

// Simulation is a few agents that edit one register through a Log. It tracks which versions each
// user had really seen, independently of the ops' bases, and reports any edit that is lost without
// a conflict record.
//
// Each agent serves one or two systems. A system shows a version until the agent applies a newer
// one, and its user edits that version. Agents publish and read at random times, so they may lag or
// be offline for long. Clocks are skewed, agents restart, acks are lost, and the log is rebuilt in
// new epochs.
type Simulation struct {
	Log    *Log
	choose func(n int) int // returns a random number in [0, n)
	agents []*agent
	seen   map[crdt.OpID]map[crdt.OpID]bool // true causal history of each op
	sent   []crdt.OpID
	now    int64

	// Unordered publishes outboxes in any order, and refuses some ops while keeping the ops that
	// are based on them. The rule must still lose nothing, but may record false conflicts.
	Unordered bool
	// LoserOffsets makes agents use the offset of a losing op as its origin. This is a deliberate
	// bug that the simulation must detect.
	LoserOffsets bool
}

type agent struct {
	author  crdt.Author
	seq     crdt.Seq
	feed    crdt.Register // the newest version read
	cursor  crdt.Position
	outbox  []*pending
	systems []*system
}

type pending struct {
	version crdt.Register
	sent    bool
	at      crdt.Position
}

type system struct {
	shown      crdt.Register
	skewMillis int64
}

// NewSimulation returns a simulation that makes its random choices with choose.
func NewSimulation(choose func(n int) int) *Simulation {
	sim := &Simulation{Log: NewLog(), choose: choose, seen: map[crdt.OpID]map[crdt.OpID]bool{}, now: 1000}
	for i := range 2 + choose(3) {
		a := &agent{author: crdt.Author{Site: crdt.Site(fmt.Sprintf("site%d", i)), Agent: "one", Incarnation: 1}}
		for range 1 + choose(2) {
			a.systems = append(a.systems, &system{skewMillis: int64(choose(11) - 5)})
		}
		sim.agents = append(sim.agents, a)
	}
	return sim
}

// Run runs the given number of steps and then lets every agent catch up. It returns the first
// violation.
func (sim *Simulation) Run(steps int) error {
	for range steps {
		if err := sim.step(); err != nil {
			return err
		}
	}
	for range 2 { // the second round reads the ops published in the first
		for _, a := range sim.agents {
			for range len(a.outbox) {
				if err := sim.publish(a); err != nil {
					return err
				}
			}
			sim.read(a)
			for _, s := range a.systems {
				s.shown = a.wanted()
			}
		}
	}
	return sim.checkConverged()
}

func (sim *Simulation) step() error {
	sim.now += int64(sim.choose(3))
	a := sim.agents[sim.choose(len(sim.agents))]
	s := a.systems[sim.choose(len(a.systems))]
	switch sim.choose(20) {
	case 0, 1, 2, 3:
		return sim.edit(a, s)
	case 4, 5, 6, 7, 8, 9:
		return sim.publish(a)
	case 10, 11, 12:
		sim.read(a)
	case 13, 14, 15, 16:
		s.shown = a.wanted()
	case 17, 18: // restart: a new incarnation inherits the outbox
		a.author.Incarnation++
		a.seq = 0
	case 19:
		sim.Log.Rebuild()
	}
	return nil
}

// edit makes a user edit the version that the system shows.
func (sim *Simulation) edit(a *agent, s *system) error {
	clock := sim.now + s.skewMillis
	stamp, err := hlc.Next(clock, clock, s.shown.Op.Stamp)
	if err != nil {
		return err
	}
	a.seq++
	op := Op(stamp, a.author.Site, a.seq, "")
	op.Author, op.Base = a.author, baseOn(&s.shown)
	op.Value = crdt.Plain(value.Int(int64(sim.choose(2))))
	saw := map[crdt.OpID]bool{}
	if !s.shown.IsZero() {
		maps.Copy(saw, sim.seen[s.shown.Op.ID()])
		saw[s.shown.Op.ID()] = true
	}
	sim.seen[op.ID()] = saw
	s.shown = crdt.NewRegister(op, crdt.Position{})
	a.outbox = append(a.outbox, &pending{version: s.shown})
	return nil
}

// baseOn returns the base of an edit. An edit of an op with an unknown origin inherits the origin
// of that op's base.
func baseOn(shown *crdt.Register) crdt.Base {
	if shown.IsZero() {
		return crdt.Base{}
	}
	b := crdt.Base{Pred: shown.Op.ID(), Origin: shown.Origin}
	if b.Origin.IsZero() {
		b.Origin = shown.Op.Base.Origin
	}
	return b
}

func (sim *Simulation) publish(a *agent) error {
	var unsent []*pending
	for _, p := range a.outbox {
		if !p.sent {
			unsent = append(unsent, p)
		}
	}
	if len(unsent) == 0 {
		if len(a.outbox) > 0 { // an ack was lost: publish again
			sim.Log.Apply(a.outbox[sim.choose(len(a.outbox))].version.Op)
		}
		return nil
	}
	p := unsent[0]
	if sim.Unordered {
		p = unsent[sim.choose(len(unsent))]
	}
	if sim.Unordered && sim.choose(10) == 0 { // refused; the system keeps the value until the next write
		a.outbox = slices.DeleteFunc(a.outbox, func(q *pending) bool { return q == p })
		return nil
	}
	before := sim.Log.Current
	open := slices.Collect(maps.Keys(sim.Log.Open))
	result := sim.Log.Apply(p.version.Op)
	p.sent, p.at = true, result.At
	sim.sent = append(sim.sent, p.version.Op.ID())
	if sim.LoserOffsets && result.Verdict == crdt.VerdictLost {
		sim.misassignOrigin(a, p)
	}
	return sim.check(&before, open, &p.version, result.Verdict)
}

// misassignOrigin gives a losing op the offset of its conflict record as its origin.
func (sim *Simulation) misassignOrigin(a *agent, p *pending) {
	p.version.Origin = p.at
	for _, s := range a.systems {
		if s.shown.Digest == p.version.Digest {
			s.shown.Origin = p.version.Origin
		}
	}
}

// read fetches the newest version from the feed. An op leaves the outbox only when the cursor has
// passed it.
func (sim *Simulation) read(a *agent) {
	a.feed = sim.Log.Current
	a.cursor = crdt.Position{Epoch: sim.Log.Epoch, Offset: sim.Log.Head}
	a.outbox = slices.DeleteFunc(a.outbox, func(p *pending) bool { return p.sent && sim.Log.Lineage.Covers(a.cursor, p.at) })
}

// wanted returns the version that an agent's systems should show: the join of the feed and the
// agent's pending ops.
func (a *agent) wanted() crdt.Register {
	r := a.feed
	for _, p := range a.outbox {
		r = *crdt.Join(&r, &p.version)
	}
	return r
}

// check compares the verdict on op with the true causal history. before is the version that was
// current, and open lists the losers of the open conflict records, before op was applied.
func (sim *Simulation) check(before *crdt.Register, open []crdt.OpID, op *crdt.Register, v crdt.Verdict) error {
	id, cur := op.Op.ID(), before.Op.ID()
	sawCur := !before.IsZero() && sim.seen[id][cur]
	switch v {
	case crdt.VerdictReplace:
		if !sawCur {
			return fmt.Errorf("%s replaced %s unseen", id, cur)
		}
	case crdt.VerdictSuperseded:
		older := func(later crdt.OpID) bool { return sim.seen[later][id] }
		if !older(cur) && !slices.ContainsFunc(open, older) {
			return fmt.Errorf("%s was dropped as superseded, but no kept op had seen it", id)
		}
	case crdt.VerdictWon, crdt.VerdictLost:
		if !sim.Unordered && (sawCur || sim.seen[cur][id]) {
			return fmt.Errorf("%s and %s are not concurrent", id, cur)
		}
	case crdt.VerdictMalformed, crdt.VerdictDuplicate:
		return fmt.Errorf("%s was classified as %s", id, v)
	}
	if want := crdt.Join(before, op); want.Digest != sim.Log.Current.Digest {
		return fmt.Errorf("%s: the rule and the join keep different versions", id)
	}
	return sim.checkNoLoss()
}

// checkNoLoss checks that every op is current, is in an open conflict record, or was seen by such
// an op.
func (sim *Simulation) checkNoLoss() error {
	for _, id := range sim.sent {
		had := func(later crdt.OpID) bool { return later == id || sim.seen[later][id] }
		if had(sim.Log.Current.Op.ID()) {
			continue
		}
		if !slices.ContainsFunc(slices.Collect(maps.Keys(sim.Log.Open)), had) {
			return fmt.Errorf("%s is lost: %d ops, current %s", id, len(sim.sent), sim.Log.Current.Op.ID())
		}
	}
	return nil
}

func (sim *Simulation) checkConverged() error {
	for _, a := range sim.agents {
		for _, s := range a.systems {
			if s.shown.Digest != sim.Log.Current.Digest {
				return fmt.Errorf("after catching up, a system of %s differs from the hub", a.author)
			}
		}
	}
	return nil
}
