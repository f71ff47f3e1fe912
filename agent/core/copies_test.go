package core_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
)

const copySeeds = 40

var bothPacts = []crdt.Pact{"ops", "sales"}

type salesBinding struct{ testBinding }

func (salesBinding) Pact() crdt.Pact { return "sales" }

// soleHub is a modelHub with the two refusals that tell of another copy.
type soleHub struct {
	*modelHub
	said   map[crdt.OpID]crdt.Op
	newest uint64 // incarnation
}

func (h *soleHub) publish(e outbox.Entry, nowMillis int64) core.OpResult {
	id := e.Op.ID()
	was, known := h.said[id]
	switch {
	case known && h.refused[id] == "" && was.Digest() != e.Op.Digest():
		return core.OpResult{Op: id, Outcome: core.OutcomeRefused, Reason: "seq.reused"}
	case id.Author.Incarnation < h.newest && id.Seq == h.authors[id.Author]+1:
		h.authors[id.Author]++
		return h.refuse(core.OpResult{Op: id}, "author.superseded")
	}
	result := h.modelHub.publish(e, nowMillis)
	if result.Outcome != core.OutcomeGap {
		h.said[id], h.newest = e.Op, max(h.newest, id.Author.Incarnation)
	}
	return result
}

// agentCopy is one copy of an agent of two pacts.
type agentCopy struct {
	site
	hubs    map[crdt.Pact]*soleHub
	greeted int // of bothPacts, in this session
}

// firstCopy is an agent that works.
func firstCopy(t *testing.T, seed uint64) *agentCopy {
	c := &agentCopy{site: *newWorld(t, seed, memory.All()).sites[0], hubs: map[crdt.Pact]*soleHub{}}
	sales := tickets()
	sales.Name = "sales"
	c.cfg.Pacts["sales"] = sales
	c.cfg.Systems["crm"] = core.System{Capabilities: memory.All(), Binding: salesBinding{}}
	for _, name := range bothPacts {
		c.hubs[name] = &soleHub{modelHub: newHub(), said: map[crdt.OpID]crdt.Op{}}
	}
	c.store = store.NewMemory()
	c.start(128)
	settleCopies(c)
	return c
}

func (c *agentCopy) clone() *agentCopy {
	d := *c
	d.store, d.tasks, d.results, d.greeted = c.store.(*store.Memory).Clone(), nil, nil, 0
	return &d
}

func (c *agentCopy) start(chance byte) {
	c.tasks, c.results, c.greeted = nil, nil, 0
	c.step(core.Opened{NowMillis: c.w.now, Entropy: [32]byte{chance}, TakeOver: true})
}

func (c *agentCopy) stopped() bool {
	var by uint64
	c.view(func(tx store.Tx) (err error) { by, err = core.SupersededBy(tx); return err })
	return by != 0
}

// share says a new ticket, in the pact ops.
func (c *agentCopy) share() {
	if c.stopped() {
		return
	}
	key := c.thing("", "printer")
	c.w.now -= 999 // a copy may still begin in the same second
	c.observe(key)
	for c.work() {
	}
}

// talk does one thing that an uplink does. The pacts are greeted from the last to the first.
func (c *agentCopy) talk() {
	w := c.w
	w.now++
	name := bothPacts[w.rng.IntN(len(bothPacts))]
	switch h := c.hubs[name]; {
	case c.stopped():
	case c.greeted < len(bothPacts):
		c.greeted++
		name = bothPacts[len(bothPacts)-c.greeted]
		h = c.hubs[name]
		e := core.Handshake{NowMillis: w.now, Pact: name, Epoch: h.epoch, Head: h.head}
		for _, a := range sortedAuthors(h.authors) {
			e.Authors = append(e.Authors, core.AuthorState{Author: a, Seen: h.authors[a], Applied: h.authors[a]})
		}
		c.step(e)
	case w.rng.IntN(2) == 0:
		var at crdt.Position
		c.view(func(tx store.Tx) (err error) { at, err = core.Cursor(tx, name); return err })
		c.step(h.feed(name, at, 1+w.rng.IntN(6), w.now))
	default:
		var batch []outbox.Entry
		c.view(func(tx store.Tx) (err error) { batch, err = outbox.Unacked(tx, name, 0, 1+w.rng.IntN(6)); return err })
		e := core.Acked{NowMillis: w.now, Pact: name, Epoch: h.epoch}
		for _, entry := range batch {
			e.Results = append(e.Results, h.publish(entry, w.now))
		}
		c.step(e)
	}
}

// stirCopies lets people work and connections break.
func stirCopies(all ...*agentCopy) {
	rng := all[0].w.rng
	for range rng.IntN(30) {
		switch c := all[rng.IntN(len(all))]; rng.IntN(12) {
		case 0:
			c.greeted = 0
		case 1:
			c.share()
		default:
			c.talk()
		}
	}
}

// settleCopies lets the copies hear all, and returns those that work then.
func settleCopies(all ...*agentCopy) []*agentCopy {
	for range 100 * len(all) {
		all[all[0].w.rng.IntN(len(all))].talk()
	}
	return slices.DeleteFunc(slices.Clone(all), (*agentCopy).stopped)
}

// Of two copies of an agent exactly one goes on, whatever their clock says and in whatever
// order they reach the hub; the other one can take over.
func TestOneOfTwoCopiesWorks(t *testing.T) {
	opened := func(afterMillis int64) func(a, b *agentCopy) {
		return func(a, b *agentCopy) {
			a.w.now += afterMillis
			a.start(1)
			b.start(2)
		}
	}
	for name, begin := range map[string]func(a, b *agentCopy){
		"later":              opened(5000),
		"in the same second": opened(0),
		"clock set back":     opened(-5000),
		"beside the first":   func(_, b *agentCopy) { b.start(1) },
		"a machine cloned while it runs": func(a, b *agentCopy) {
			settleCopies(a, b)
			a.share()
		},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(copySeeds) {
				a := firstCopy(t, seed)
				b := a.clone()
				begin(a, b)
				stirCopies(a, b)
				works := settleCopies(a, b)
				if len(works) != 1 {
					a.w.fatalf("seed %d: %d copies work", seed, len(works))
				}
				if works[0] == b {
					a, b = b, a
				}
				b.start(3)
				stirCopies(a, b)
				if settleCopies(a, b); !a.stopped() || b.stopped() {
					a.w.fatalf("seed %d: after the take-over, the first stopped: %v, the second: %v", seed, a.stopped(), b.stopped())
				}
			}
		})
	}
}

// Copies that have drawn the same chance cannot tell which is the newer one.
func TestCopiesOfOneNameDoNotBothWork(t *testing.T) {
	for seed := range uint64(copySeeds) {
		a := firstCopy(t, seed)
		b := a.clone()
		a.start(1)
		b.start(1)
		stirCopies(a, b)
		if len(settleCopies(a, b)) == 2 {
			a.w.fatalf("seed %d: both work", seed)
		}
	}
}

// A snapshot of a disk may be current in one pact and old in another. Alone, it works.
func TestAnOldCopyAloneWorks(t *testing.T) {
	for seed := range uint64(copySeeds) {
		a := firstCopy(t, seed)
		stirCopies(a)
		old := a.clone()
		for range a.w.rng.IntN(3) {
			stirCopies(a)
			a.start(200)
		}
		stirCopies(a)
		a.w.now += 5000
		old.start(1)
		stirCopies(old)
		if len(settleCopies(old)) != 1 {
			a.w.fatalf("seed %d: it stopped", seed)
		}
	}
}

// Copies differ in every incarnation that they take, not only in that of their start.
func TestCopiesNeverShareAnIncarnation(t *testing.T) {
	first := firstCopy(t, 1)
	a, b := first.clone(), first.clone()
	first.share()
	settleCopies(first)
	taken := map[uint64]string{first.incarnation(): "the first"}
	for i, c := range []*agentCopy{a, b} {
		note := func(when string) {
			who := fmt.Sprint("copy ", i, when)
			if other, ok := taken[c.incarnation()]; ok {
				t.Errorf("%s is %s", who, other)
			}
			taken[c.incarnation()] = who
		}
		c.start(byte(i))
		note(" at its start")
		c.talk()
		c.talk()
		note(" once it knows that it is old")
	}
}
