package ledger

import (
	"fmt"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// Outbox records the ops of one agent in one pact, across incarnations. Positions start at 1.
type Outbox struct {
	ledger *Ledger
	id     int
	name   string
	ops    []*entry // in order of position
}

// NewOutbox adds an empty outbox to the ledger.
func (l *Ledger) NewOutbox(name string) *Outbox {
	l.mu.Lock()
	defer l.mu.Unlock()
	outbox := &Outbox{ledger: l, id: len(l.outboxes), name: name}
	l.outboxes = append(l.outboxes, outbox)
	return outbox
}

// Add records an op before it is sent, and returns its position. refused is set if the pact forbids
// the op.
func (o *Outbox) Add(op crdt.Op, refused bool) int {
	l := o.ledger
	l.mu.Lock()
	defer l.mu.Unlock()
	e := &entry{op: op, digest: op.Digest(), outbox: o.id, position: len(o.ops) + 1, refused: refused}
	e.conflictField = crdt.ConflictField(op.Key.Field, e.digest)
	o.ops = append(o.ops, e)
	l.byID[opKey{op.Key.Pact, op.ID()}] = e
	return e.position
}

// Attempt is one transmission of a batch.
type Attempt struct {
	outbox   *Outbox
	from, to int // positions, inclusive
	called   int64

	returned int64
	acked    [2]int // first and last position with a final result, or zero
	gap      int    // first position with a gap result, or 0
	unknown  bool   // ops without a final result may still be applied
}

// Send records that a batch is about to be sent.
func (o *Outbox) Send(from, to int) *Attempt {
	l := o.ledger
	l.mu.Lock()
	defer l.mu.Unlock()
	a := &Attempt{outbox: o, from: from, to: to, called: l.now()}
	for _, e := range o.ops[from-1 : to] {
		if e.attempts++; e.attempts == 1 {
			e.sent = a.called
		}
	}
	l.attempts = append(l.attempts, a)
	return a
}

// Abandon records that no response will arrive.
func (a *Attempt) Abandon() {
	l := a.outbox.ledger
	l.mu.Lock()
	defer l.mu.Unlock()
	a.returned, a.unknown = l.now(), true
}

// Finish records the hub's response. It returns an error if the number of results is wrong.
func (a *Attempt) Finish(results []wire.OpResult) error {
	l := a.outbox.ledger
	l.mu.Lock()
	defer l.mu.Unlock()
	a.returned = l.now()
	if len(results) != a.to-a.from+1 {
		l.violate(WrongResult, "%s: %d results for positions %d to %d", a.outbox.name, len(results), a.from, a.to)
		return fmt.Errorf("%d results", len(results))
	}
	for i, r := range results {
		position := a.from + i
		switch r.Outcome {
		case wire.OutcomeApplied, wire.OutcomeRefused:
			if a.acked[0] == 0 {
				a.acked[0] = position
			}
			a.acked[1] = position
			l.recordResult(a, a.outbox.ops[position-1], r)
		case wire.OutcomeGap:
			if a.gap == 0 {
				a.gap = position
			}
		default:
			a.unknown = a.unknown || r.Reason == wire.ReasonLeaderLost
		}
	}
	return nil
}

// recordResult records a final result.
func (l *Ledger) recordResult(a *Attempt, e *entry, r wire.OpResult) {
	id := e.op.ID()
	if e.acked != 0 {
		if r.Outcome != e.outcome || r.Reason != e.reason {
			l.violate(WrongResult, "%s: %s %q, now %s %q", id, e.outcome, e.reason, r.Outcome, r.Reason)
		}
		return
	}
	e.acked, e.outcome, e.reason = a.returned, r.Outcome, r.Reason
	l.acked++
	switch {
	case e.refused != (r.Outcome == wire.OutcomeRefused):
		l.violate(WrongResult, "%s: %s %q", id, r.Outcome, r.Reason)
	case r.Outcome == wire.OutcomeRefused:
		return
	case r.Offset == 0:
		l.violate(WrongResult, "%s: applied without an offset", id)
	}
	if e.attempts == 1 {
		e.effect = r.Offset
		if e.origin != 0 && e.origin != e.effect {
			l.violate(WrongResult, "%s was acked at offset %d and is at %d", id, e.effect, e.origin)
		}
	}
	if pred := l.byID[opKey{e.op.Key.Pact, e.op.Base.Pred}]; pred != nil {
		pred.superseded = true
	}
}
