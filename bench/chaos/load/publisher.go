package load

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/bench/chaos/ledger"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// Publisher writes to one pact as one agent. It resends each op unchanged until it has a final
// result. It is safe for concurrent use.
type Publisher struct {
	client
	outbox   *ledger.Outbox
	view     *Subscriber
	workload Workload

	inFlight atomic.Int64 // batches

	mu      sync.Mutex
	rng     *rand.Rand
	author  crdt.Author
	seq     crdt.Seq
	ops     []*item // position i is ops[i-1]
	newest  crdt.Offset
	acked   int // all positions up to this one have a final result
	pending map[crdt.Key]*item
	writing bool
	leader  string // address, or ""
}

// item is one op of the outbox.
type item struct {
	op     crdt.Op
	offset crdt.Offset // from the result; 0 if there is none yet
	done   bool
}

// NewPublisher returns a publisher whose ops are based on the versions that view has received. It connects as
// view does. Call Run to start it.
func NewPublisher(who identity.Agent, view *Subscriber, workload Workload, rng *rand.Rand) *Publisher {
	return &Publisher{
		client: view.client, view: view, workload: workload, rng: rng,
		outbox:  view.ledger.NewOutbox(fmt.Sprintf("%s/%s in %s", who.Site, who.Name, view.pact)),
		author:  crdt.Author{Site: who.Site, Agent: who.Name, Incarnation: 1},
		pending: map[crdt.Key]*item{},
	}
}

// Run generates ops while writing is enabled, and publishes them until ctx ends.
func (p *Publisher) Run(ctx context.Context) {
	var both sync.WaitGroup
	both.Go(func() {
		for ctx.Err() == nil {
			p.mu.Lock()
			pause := time.Duration(10+p.rng.IntN(60)) * time.Millisecond
			if p.writing && len(p.ops)-p.acked < maxUnacked {
				for range 1 + p.rng.IntN(10) {
					p.write()
				}
			}
			p.mu.Unlock()
			retry.Sleep(ctx, pause)
		}
	})
	both.Go(func() {
		var backoff outage
		for turn := 0; ctx.Err() == nil; turn++ {
			peer := p.next(turn)
			s := &session{publisher: p, peer: peer}
			s.run(ctx)
			retry.Sleep(ctx, backoff.pause(s.epoch != 0))
		}
	})
	both.Wait()
}

// maxUnacked limits the backlog, so that a round's history stays small.
const maxUnacked = 400

// SetWriting starts or stops the generation of ops.
func (p *Publisher) SetWriting(on bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.writing = on
}

// Restart starts a new incarnation, as an agent does after a restart.
func (p *Publisher) Restart() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.author.Incarnation++
	p.seq = 0
}

// Idle reports whether all ops have a final result and no batch is in flight.
func (p *Publisher) Idle() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.acked == len(p.ops) && p.inFlight.Load() == 0
}

// Progress describes the state of the outbox for a report.
func (p *Publisher) Progress() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return fmt.Sprintf("%s/%s in %s: %d of %d acked, %d in flight", p.author.Site, p.author.Agent, p.pact, p.acked, len(p.ops), p.inFlight.Load())
}

// next returns the node to dial: the leader if a node has named it, otherwise any node.
func (p *Publisher) next(turn int) Peer {
	p.mu.Lock()
	defer p.mu.Unlock()
	if address := p.leader; address != "" {
		p.leader = ""
		for _, peer := range p.peers {
			if peer.Address == address {
				return peer
			}
		}
	}
	return p.peers[(turn+p.rng.IntN(2))%len(p.peers)]
}

// write generates one op. The caller holds mu.
func (p *Publisher) write() {
	w := p.workload.next(p.rng, p.author.Site)
	key := crdt.Key{Pact: p.pact, Type: p.workload.Type, Record: w.record, Field: w.field}
	base, above := p.base(key)
	if p.rng.IntN(12) == 0 {
		base, above = crdt.Base{}, 0 // a blind write
	}
	stamp := crdt.StampAt(time.Now())
	if p.rng.IntN(20) == 0 && above == 0 {
		stamp = crdt.StampAt(time.Now().Add(-5 * time.Second))
	}
	if stamp <= above {
		stamp, _ = above.Next()
	}
	p.seq++
	op := crdt.Op{
		Key: key, Stamp: stamp, Author: p.author, Seq: p.seq, Base: base,
		PactVersion: 1, Binding: 1, Evidence: crdt.Evidence{Class: crdt.EvidencePoll}, Value: w.value,
	}
	it := &item{op: op}
	p.ops = append(p.ops, it)
	if !w.forbidden {
		p.pending[key] = it
	}
	p.outbox.Add(op, w.forbidden)
}

// base returns the base for an op on key, and its stamp: the publisher's own last op until the feed
// has passed it, and the version from the feed after that.
func (p *Publisher) base(key crdt.Key) (crdt.Base, crdt.Stamp) {
	if own := p.pending[key]; own != nil {
		if own.offset == 0 || p.view.Cursor() < own.offset {
			return crdt.Base{Pred: own.op.ID(), Origin: own.op.Base.Origin}, own.op.Stamp
		}
		delete(p.pending, key)
	}
	current := p.view.Current(key)
	if current.Offset == 0 {
		return crdt.Base{}, 0
	}
	return crdt.Base{Pred: current.ID, Origin: crdt.Position{Epoch: p.view.epoch(), Offset: current.Offset}}, current.Stamp
}

func (s *Subscriber) epoch() crdt.Epoch {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replica.Cursor.Epoch
}

// unacked returns a batch of unacknowledged ops after a position, and its first and last position.
// from is greater than to if there are none.
func (p *Publisher) unacked(behind, maxOps int) (b wire.Batch, from, to int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.batch(max(behind, p.acked), maxOps)
}

// ackedBatch returns a batch of ops that were already acknowledged.
func (p *Publisher) ackedBatch(maxOps int) (b wire.Batch, from, to int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.acked == 0 {
		return wire.Batch{}, 1, 0
	}
	behind := p.acked - 1 - p.rng.IntN(min(p.acked, 500))
	return p.batch(behind, min(maxOps, p.acked-behind))
}

// batch returns ops of one incarnation after a position. The caller holds mu.
func (p *Publisher) batch(behind, maxOps int) (b wire.Batch, from, to int) {
	for i := behind; i < len(p.ops) && len(b.Ops) < maxOps; i++ {
		op := p.ops[i].op
		if len(b.Ops) > 0 && op.Author != b.Ops[0].Author {
			break
		}
		b.Ops = append(b.Ops, op)
	}
	if behind > 0 {
		b.After = p.ops[behind-1].op.ID()
	}
	b.Pact = p.pact
	return b, behind + 1, behind + len(b.Ops)
}

// recordResults records the results of the ops that start at position from.
func (p *Publisher) recordResults(from int, results []wire.OpResult) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, r := range results {
		it := p.ops[from-1+i]
		if r.Outcome == wire.OutcomeApplied || r.Outcome == wire.OutcomeRefused {
			if !it.done {
				it.done, it.offset = true, r.Offset
				p.newest = max(p.newest, r.Offset)
			}
		}
	}
	for p.acked < len(p.ops) && p.ops[p.acked].done {
		p.acked++
	}
}

// Pact returns the pact that the publisher writes to.
func (p *Publisher) Pact() crdt.Pact { return p.pact }

// Newest returns the greatest acknowledged offset.
func (p *Publisher) Newest() crdt.Offset {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.newest
}

// CheckAuthors checks that a node reports the publisher's last sequence number. The publisher must
// be idle.
func (p *Publisher) CheckAuthors(ctx context.Context, peer Peer) error {
	resp, err := p.handshake(ctx, peer)
	for range maxAttempts {
		// A follower whose feed is at the head may briefly lack refused ops, which have no offset.
		if behind := err == nil && p.checkSeen(peer, resp) != nil; !behind && !temporary(err) || ctx.Err() != nil {
			break
		}
		retry.Sleep(ctx, 50*time.Millisecond)
		resp, err = p.handshake(ctx, peer)
	}
	if err != nil {
		return fmt.Errorf("handshake with node %s: %w", peer.Name, err)
	}
	return p.checkSeen(peer, resp)
}

func (p *Publisher) checkSeen(peer Peer, resp wire.HandshakeResponse) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	want := p.author
	for _, a := range resp.Pacts[0].Authors {
		if a.Author == want && a.Seen != p.seq {
			return fmt.Errorf("node %s has %s up to seq %d, but %d was acked", peer.Name, want, a.Seen, p.seq)
		} else if a.Author == want {
			return nil
		}
	}
	if p.seq > 0 {
		return fmt.Errorf("node %s lacks author %s, but seq %d was acked", peer.Name, want, p.seq)
	}
	return nil
}
