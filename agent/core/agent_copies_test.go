package core_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

const copySeeds = 40

var bothPacts = []crdt.Pact{"ops", "sales"}

type salesBinding struct{ testBinding }

func (salesBinding) Pact() crdt.Pact { return "sales" }

// fencingHub is a modelHub with the two refusals that reveal another copy of an agent.
type fencingHub struct {
	*modelHub
	published map[crdt.OpID]crdt.Op
	newest    uint64 // the newest incarnation seen
}

func (h *fencingHub) publish(e outbox.Entry, nowMillis int64) event.OpResult {
	id := e.Op.ID()
	was, known := h.published[id]
	switch {
	case known && h.refused[id] == "" && was.Digest() != e.Op.Digest():
		return event.OpResult{Op: id, Outcome: event.OutcomeRefused, Reason: "seq.reused"}
	case id.Author.Incarnation < h.newest && id.Seq == h.authors[id.Author]+1:
		h.authors[id.Author]++
		return h.refuse(event.OpResult{Op: id}, "author.superseded")
	}
	result := h.modelHub.publish(e, nowMillis)
	if result.Outcome != event.OutcomeGap {
		h.published[id], h.newest = e.Op, max(h.newest, id.Author.Incarnation)
	}
	return result
}

// agentCopy is one copy of an agent that serves two pacts.
type agentCopy struct {
	site
	hubs       map[crdt.Pact]*fencingHub
	handshakes int // handshakes in this session, one for each of bothPacts
}

// firstCopy returns a running agent that holds the lease in both pacts.
func firstCopy(t *testing.T, seed uint64) *agentCopy {
	c := &agentCopy{site: *newWorld(t, seed, memory.All()).sites[0], hubs: map[crdt.Pact]*fencingHub{}}
	sales := tickets()
	sales.Name = "sales"
	c.cfg.Pacts["sales"] = sales
	c.cfg.Systems["crm"] = model.System{Capabilities: memory.All(), Binding: salesBinding{}}
	for _, name := range bothPacts {
		c.hubs[name] = &fencingHub{modelHub: newHub(), published: map[crdt.OpID]crdt.Op{}}
	}
	c.store = store.NewMemory()
	c.start(128)
	convergeCopies(c)
	return c
}

func (c *agentCopy) clone() *agentCopy {
	d := *c
	d.store, d.tasks, d.results, d.handshakes = c.store.(*store.Memory).Clone(), nil, nil, 0
	return &d
}

func (c *agentCopy) start(nonce byte) {
	c.tasks, c.results, c.handshakes = nil, nil, 0
	c.step(event.Opened{NowMillis: c.w.now, Entropy: [32]byte{nonce}, TakeOver: true})
}

func (c *agentCopy) stopped() bool {
	var by uint64
	c.view(func(tx store.Tx) (err error) { by, err = txn.SupersededBy(tx); return err })
	return by != 0
}

// share creates and captures a new ticket in the pact "ops".
func (c *agentCopy) share() {
	if c.stopped() {
		return
	}
	key := c.createRecord("", "printer")
	c.w.now -= 999 // createRecord advanced the clock by a second; a copy must still be able to start in the same one
	c.observe(key)
	for c.work() {
	}
}

// stepUplink performs one random uplink action. Handshakes go from the last pact to the first.
func (c *agentCopy) stepUplink() {
	w := c.w
	w.now++
	name := bothPacts[w.rng.IntN(len(bothPacts))]
	switch h := c.hubs[name]; {
	case c.stopped():
	case c.handshakes < len(bothPacts):
		c.handshakes++
		name = bothPacts[len(bothPacts)-c.handshakes]
		h = c.hubs[name]
		e := event.Handshake{NowMillis: w.now, Pact: name, Epoch: h.epoch, Head: h.head}
		for _, a := range sortedAuthors(h.authors) {
			e.Authors = append(e.Authors, event.AuthorState{Author: a, Seen: h.authors[a], Applied: h.authors[a]})
		}
		c.step(e)
	case w.rng.IntN(2) == 0:
		var at crdt.Position
		c.view(func(tx store.Tx) (err error) { at, err = txn.Cursor(tx, name); return err })
		c.step(h.feed(name, at, 1+w.rng.IntN(6), w.now))
	default:
		var batch []outbox.Entry
		c.view(func(tx store.Tx) (err error) { batch, err = outbox.Unacked(tx, name, 0, 1+w.rng.IntN(6)); return err })
		e := event.Acked{NowMillis: w.now, Pact: name, Epoch: h.epoch}
		for _, entry := range batch {
			e.Results = append(e.Results, h.publish(entry, w.now))
		}
		c.step(e)
	}
}

// runCopiesAtRandom mixes uplink actions with new tickets and broken connections.
func runCopiesAtRandom(all ...*agentCopy) {
	rng := all[0].w.rng
	for range rng.IntN(30) {
		switch c := all[rng.IntN(len(all))]; rng.IntN(12) {
		case 0:
			c.handshakes = 0
		case 1:
			c.share()
		default:
			c.stepUplink()
		}
	}
}

// convergeCopies lets the copies exchange everything with the hubs, and returns those that are
// still running.
func convergeCopies(all ...*agentCopy) []*agentCopy {
	for range 100 * len(all) {
		all[all[0].w.rng.IntN(len(all))].stepUplink()
	}
	return slices.DeleteFunc(slices.Clone(all), (*agentCopy).stopped)
}

// Exactly one of two copies of an agent keeps running, regardless of their clocks and of the order
// in which they reach the hub. The other one can take over.
func TestExactlyOneOfTwoCopiesRuns(t *testing.T) {
	t.Parallel()
	opened := func(afterMillis int64) func(a, b *agentCopy) {
		return func(a, b *agentCopy) {
			a.w.now += afterMillis
			a.start(1)
			b.start(2)
		}
	}
	for name, begin := range map[string]func(a, b *agentCopy){
		"later":                opened(5000),
		"in the same second":   opened(0),
		"clock set back":       opened(-5000),
		"while the first runs": func(_, b *agentCopy) { b.start(1) },
		"a machine cloned while it runs": func(a, b *agentCopy) {
			convergeCopies(a, b)
			a.share()
		},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(copySeeds) {
				a := firstCopy(t, seed)
				b := a.clone()
				begin(a, b)
				runCopiesAtRandom(a, b)
				running := convergeCopies(a, b)
				if len(running) != 1 {
					a.w.fatalf("seed %d: %d copies are running, want 1", seed, len(running))
				}
				if running[0] == b {
					a, b = b, a
				}
				b.start(3)
				runCopiesAtRandom(a, b)
				if convergeCopies(a, b); !a.stopped() || b.stopped() {
					a.w.fatalf("seed %d: after the takeover, the first stopped: %v, the second: %v", seed, a.stopped(), b.stopped())
				}
			}
		})
	}
}

// A nonce is the random input of a start. Copies with the same nonce cannot determine which is
// newer, but at least one stops.
func TestCopiesWithEqualNoncesDoNotBothRun(t *testing.T) {
	t.Parallel()
	for seed := range uint64(copySeeds) {
		a := firstCopy(t, seed)
		b := a.clone()
		a.start(1)
		b.start(1)
		runCopiesAtRandom(a, b)
		if len(convergeCopies(a, b)) == 2 {
			a.w.fatalf("seed %d: both copies are running", seed)
		}
	}
}

// A disk snapshot may be current in one pact and stale in another. If it is the only copy, it runs.
func TestStaleCopyRunsIfAlone(t *testing.T) {
	t.Parallel()
	for seed := range uint64(copySeeds) {
		a := firstCopy(t, seed)
		runCopiesAtRandom(a)
		old := a.clone()
		for range a.w.rng.IntN(3) {
			runCopiesAtRandom(a)
			a.start(200)
		}
		runCopiesAtRandom(a)
		a.w.now += 5000
		old.start(1)
		runCopiesAtRandom(old)
		if len(convergeCopies(old)) != 1 {
			a.w.fatalf("seed %d: the only copy stopped", seed)
		}
	}
}

// Copies differ in every incarnation that they use, not only in the first.
func TestCopiesNeverShareAnIncarnation(t *testing.T) {
	t.Parallel()
	first := firstCopy(t, 1)
	a, b := first.clone(), first.clone()
	first.share()
	convergeCopies(first)
	taken := map[uint64]string{first.incarnation(): "the first"}
	for i, c := range []*agentCopy{a, b} {
		note := func(when string) {
			who := fmt.Sprint("copy ", i, when)
			if other, ok := taken[c.incarnation()]; ok {
				t.Errorf("%s has the same incarnation as %s", who, other)
			}
			taken[c.incarnation()] = who
		}
		c.start(byte(i))
		note(" at its start")
		c.stepUplink()
		c.stepUplink()
		note(" after detecting its stale store")
	}
}
