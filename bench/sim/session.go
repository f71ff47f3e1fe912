package sim

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// session is an agent's connection to the hub, with the messages in flight. Batches and acks can be
// reordered; the feed cannot.
type session struct {
	epoch      crdt.Epoch
	next       uint64 // outbox position of the next op to send
	generation int    // incremented by each rewind, which sends the outbox again from its start
	batches    []sentBatch
	acks       []ack
	feed       []event.FeedBatch
	cursor     crdt.Position // the hub's position in the subscription
}

// sentBatch is a batch in flight.
type sentBatch struct {
	site       crdt.Site
	batch      wire.Batch
	generation int
}

// ack is the hub's response to a batch, in flight.
type ack struct {
	sentBatch
	result wire.BatchResult
}

const (
	maxInFlight    = 4 // batches and acks per session
	maxFeedBatches = 4 // feed batches per session
)

func (s *session) rewind() {
	s.generation++
	s.next = 0
}

// connect performs the handshake and subscribes at the stored cursor.
func (a *agent) connect() {
	info, authors := a.w.hub.handshake(a)
	e := event.Handshake{
		NowMillis: a.clock(), HubMillis: a.w.nowMillis, Pact: scenario.PactName,
		Epoch: info.Epoch, Head: info.Head, Lineage: info.Lineage,
	}
	for _, s := range authors {
		e.Authors = append(e.Authors, event.AuthorState(s))
	}
	a.session = nil
	if !a.step(e) {
		return
	}
	a.session = &session{epoch: info.Epoch, cursor: load(a, txn.Cursor, scenario.PactName)}
}

// disconnect ends the session. Batches in flight may still reach the hub.
func (a *agent) disconnect() {
	if a.session != nil {
		a.w.orphanBatches = append(a.w.orphanBatches, a.session.batches...)
		a.session = nil
	}
}

// hasUnackedOps reports whether the outbox has ops that the hub has not acknowledged.
func (a *agent) hasUnackedOps() (found bool) {
	a.view(func(tx store.Tx) error {
		entries, err := outbox.Unacked(tx, scenario.PactName, 0, 1)
		found = len(entries) > 0
		return err
	})
	return found
}

// publish sends the next ops of the outbox. It returns false if there is nothing to send.
func (a *agent) publish() bool {
	s := a.session
	if s == nil || len(s.batches)+len(s.acks) >= maxInFlight || a.isReseeding() {
		return false
	}
	b := wire.Batch{Pact: scenario.PactName, Epoch: s.epoch}
	a.view(func(tx store.Tx) error {
		entries, err := outbox.Unacked(tx, scenario.PactName, s.next, 1+a.w.rng.IntN(6))
		for i := range entries {
			e := &entries[i]
			if i == 0 {
				b.After = e.After
			} else if e.After != b.Ops[i-1].ID() {
				break // a batch has only one predecessor
			}
			b.Ops, s.next = append(b.Ops, e.Op), e.Position+1
		}
		return err
	})
	if len(b.Ops) == 0 {
		return false
	}
	for range a.copies() {
		s.batches = append(s.batches, sentBatch{a.site(), b, s.generation})
	}
	return true
}

// reseed sends the next reseed batch to a hub in a new epoch, sometimes twice. With network faults
// the response may be lost. It returns false if no reseed is in progress.
func (a *agent) reseed() bool {
	if a.session == nil {
		return false
	}
	var part feed.ReseedPart
	reseeding := false
	a.view(func(tx store.Tx) (err error) {
		part, reseeding, err = feed.NextReseedPart(tx, scenario.PactName, 1+a.w.rng.IntN(8), 1<<20, wire.OpBytes)
		return err
	})
	if !reseeding {
		return false
	}
	batch := wire.ReseedBatch{Pact: scenario.PactName, Epoch: a.session.epoch, Lineage: part.OldLineage}
	for _, r := range part.Registers {
		batch.Registers = append(batch.Registers, wire.ReseedRegister{Op: r.Op, Origin: r.Origin})
	}
	if part.End {
		batch.End = &wire.ReseedEnd{After: part.After, Cursors: part.Covered}
	}
	for range 1 + a.w.rng.IntN(2)*a.w.rng.IntN(2) {
		result := a.w.hub.reseed(a.site(), batch)
		ev := event.ReseedAcked{NowMillis: a.clock(), Pact: scenario.PactName, Epoch: a.session.epoch, Next: part.Next}
		for i, r := range result.Results {
			switch {
			case r.Outcome == wire.OutcomeRetry && r.Reason == wire.ReasonEpochChanged:
				a.disconnect()
				return true
			case r.Outcome == wire.OutcomeRetry:
				return true
			case r.Outcome != wire.OutcomeApplied:
				a.w.fail("hub", nil, "%s: reseeded register %d: %s %s", a.site(), i, r.Outcome, r.Reason)
			case i == len(part.Registers):
				ev.Done = true
			default:
				ev.Accepted++
			}
		}
		if a.w.faultOccurs(a.w.plan.NetworkFaults, 10) {
			continue
		}
		a.step(ev)
		if a.session == nil {
			return true
		}
	}
	return true
}

// isReseeding reports whether a reseed must finish before the agent publishes or reads the feed.
func (a *agent) isReseeding() bool { return load(a, feed.ReseedOpen, scenario.PactName) }

// copies returns how often a message arrives. Network faults may lose or duplicate it.
func (a *agent) copies() int {
	if a.w.faultOccurs(a.w.plan.NetworkFaults, 10) {
		return a.w.rng.IntN(3)
	}
	return 1
}

// pick removes the first message from a queue, or a random one during network faults.
func pick[M any](w *world, queue *[]M) M {
	i := 0
	if w.faultOccurs(w.plan.NetworkFaults, 1) {
		i = w.rng.IntN(len(*queue))
	}
	return removeAt(queue, i)
}

func removeAt[M any](queue *[]M, i int) M {
	m := (*queue)[i]
	*queue = slices.Delete(*queue, i, i+1)
	return m
}

// deliverBatch delivers one batch to the hub. It returns false if none can be delivered.
func (a *agent) deliverBatch() bool {
	s := a.session
	if s == nil || len(s.batches) == 0 || a.outboundCut {
		return false
	}
	m := pick(a.w, &s.batches)
	r := ack{m, a.w.hub.publish(m.site, m.batch)}
	for range a.copies() {
		s.acks = append(s.acks, r)
	}
	return true
}

// deliverAck delivers one ack to the core. It returns false if none can be delivered. Retry and gap
// results for batches sent before a rewind are stale and are dropped.
func (a *agent) deliverAck() bool {
	s := a.session
	if s == nil || len(s.acks) == 0 || a.inboundCut {
		return false
	}
	r := pick(a.w, &s.acks)
	ev := event.Acked{NowMillis: a.clock(), HubMillis: r.result.TimeMillis, Pact: scenario.PactName, Epoch: s.epoch}
	for i, res := range r.result.Results {
		retry := res.Outcome == wire.OutcomeRetry || res.Outcome == wire.OutcomeGap
		if retry && res.Reason == wire.ReasonEpochChanged {
			a.disconnect()
			return true
		}
		if retry && r.generation != s.generation {
			continue
		}
		ev.Results = append(ev.Results, event.OpResult{
			Op: r.batch.Ops[i].ID(), Outcome: event.Outcome(res.Outcome), Reason: string(res.Reason), Offset: res.Offset,
		})
	}
	if len(ev.Results) > 0 {
		a.step(ev)
	}
	return true
}

// queueFeed makes the hub send the next feed batch. It returns false if there is nothing new.
func (a *agent) queueFeed() bool {
	s := a.session
	if s == nil || len(s.feed) >= maxFeedBatches || a.isReseeding() {
		return false
	}
	batch, entries, err := a.w.hub.feed(s.cursor, 1+a.w.rng.IntN(8))
	if err != nil { // the epoch changed, so the agent needs a new handshake
		a.disconnect()
		return true
	}
	f := load(a, localfeed.GetFeed, scenario.PactName)
	if batch.Cursor == s.cursor && (f.CaughtUp || len(s.feed) > 0) {
		return false
	}
	s.cursor = batch.Cursor
	ev := event.FeedBatch{Pact: scenario.PactName, Cursor: batch.Cursor, Head: batch.Head, Lineage: batch.Lineage}
	for _, e := range entries {
		if err := a.cfg.Keyring.Verify(ev.Pact, &e.Register.Op); err != nil {
			a.w.fail("core", nil, "%s: op %s: %v", a.site(), e.Register.Op.ID(), err)
		}
		ev.Entries = append(ev.Entries, e.Register)
	}
	s.feed = append(s.feed, ev)
	return true
}

// deliverFeed delivers the next feed batch to the core. With network faults it may be delivered
// again.
func (a *agent) deliverFeed() bool {
	s := a.session
	if s == nil || len(s.feed) == 0 || a.inboundCut {
		return false
	}
	ev := s.feed[0]
	if !a.w.faultOccurs(a.w.plan.NetworkFaults, 10) {
		s.feed = s.feed[1:]
	}
	ev.NowMillis = a.clock()
	a.step(ev)
	return true
}
