package ledger

import (
	"fmt"
	"sync"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// Kind classifies violations.
type Kind string

// The kinds of violation.
const (
	Lost        Kind = "lost"         // an acked op has no effect, or a feed lacks a version
	Duplicated  Kind = "duplicated"   // an op has two offsets, or two ops share an ID or offset
	Diverged    Kind = "diverged"     // nodes or subscribers differ
	Order       Kind = "order"        // a feed or an admission is out of order
	Phantom     Kind = "phantom"      // a feed has an op that was never sent
	WrongResult Kind = "wrong result" // a result changed or is incorrect
	Stuck       Kind = "stuck"        // no progress after all faults ended
	Fault       Kind = "fault"        // a node handled a fault incorrectly
)

// Violation is one failed check.
type Violation struct {
	Kind    Kind
	Message string
}

func (v Violation) String() string { return string(v.Kind) + ": " + v.Message }

// maxViolations limits the violations that are stored. All are counted.
const maxViolations = 50

// Ledger records and checks the traffic of a hub. It is safe for concurrent use.
type Ledger struct {
	began time.Time

	mu         sync.Mutex
	outboxes   []*Outbox
	byID       map[opKey]*entry
	pacts      map[crdt.Pact]*feedHistory
	violations []Violation
	counts     map[Kind]int
	acked      int
	attempts   []*Attempt // of the current round
}

// opKey identifies an op. Sequence numbers are counted per pact.
type opKey struct {
	pact crdt.Pact
	id   crdt.OpID
}

// entry is the record of one op.
type entry struct {
	op            crdt.Op
	digest        crdt.Digest
	outbox        int
	position      int        // in its outbox, from 1
	conflictField crdt.Field // name of its conflict record
	refused       bool       // must be refused

	sent, acked int64 // nanoseconds since the ledger began; 0 if not yet
	attempts    int
	outcome     wire.Outcome // the first final result
	reason      wire.Reason
	effect      crdt.Offset // offset of its last effect; known only if the first attempt was acknowledged
	origin      crdt.Offset // offset in feeds; 0 if it was never seen as current
	superseded  bool        // it is the base of an applied op
}

// feedHistory has all feed entries of one pact, from any node at any time.
type feedHistory struct {
	epoch   crdt.Epoch
	at      map[crdt.Offset]crdt.Digest
	origins map[crdt.Digest]crdt.Offset
}

// New returns an empty ledger.
func New() *Ledger {
	return &Ledger{
		began: time.Now(), byID: map[opKey]*entry{}, pacts: map[crdt.Pact]*feedHistory{}, counts: map[Kind]int{},
	}
}

func (l *Ledger) now() int64 { return int64(time.Since(l.began)) + 1 }

// Violate records a violation.
func (l *Ledger) Violate(kind Kind, format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.violate(kind, format, args...)
}

func (l *Ledger) violate(kind Kind, format string, args ...any) {
	l.counts[kind]++
	if len(l.violations) < maxViolations {
		l.violations = append(l.violations, Violation{kind, fmt.Sprintf(format, args...)})
	}
}

// Violations returns the first violations, in order.
func (l *Ledger) Violations() []Violation {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.violations
}

// Count returns the number of violations of a kind.
func (l *Ledger) Count(kind Kind) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.counts[kind]
}

// Acked returns the number of ops with a final result, and the number of all ops.
func (l *Ledger) Acked() (acked, made int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.acked, len(l.byID)
}

// Observe records and checks a feed entry.
func (l *Ledger) Observe(pact crdt.Pact, epoch crdt.Epoch, e *wire.Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.pacts[pact]
	if p == nil {
		p = &feedHistory{epoch: epoch, at: map[crdt.Offset]crdt.Digest{}, origins: map[crdt.Digest]crdt.Offset{}}
		l.pacts[pact] = p
	}
	r := &e.Register
	if epoch != p.epoch || r.Origin.Epoch != p.epoch {
		l.violate(Lost, "pact %s: epoch %s, it was %s", pact, epoch, p.epoch)
	}
	if other, known := p.at[e.Offset]; known && other != r.Digest {
		l.violate(Duplicated, "pact %s: offset %d has both %s and another op", pact, e.Offset, r.Op.ID())
	}
	p.at[e.Offset] = r.Digest
	if origin, known := p.origins[r.Digest]; known && origin != e.Offset {
		l.violate(Duplicated, "pact %s: %s on %s was at offset %d and is at %d", pact, r.Op.ID(), r.Op.Key.Field, origin, e.Offset)
	}
	p.origins[r.Digest] = e.Offset
	if r.Origin.Offset != e.Offset {
		l.violate(Order, "pact %s: %s at offset %d has origin %d", pact, r.Op.ID(), e.Offset, r.Origin.Offset)
	}
	if r.Op.Key.Field.IsConflict() {
		l.checkConflict(pact, &r.Op)
		return
	}
	known := l.byID[opKey{pact, r.Op.ID()}]
	switch {
	case known == nil:
		l.violate(Phantom, "pact %s: offset %d has %s, which was never sent", pact, e.Offset, r.Op.ID())
	case known.digest != r.Digest:
		l.violate(Duplicated, "pact %s: op %s differs from the op sent with that ID", pact, r.Op.ID())
	default:
		known.origin = e.Offset
		if known.effect != 0 && known.effect != e.Offset {
			l.violate(WrongResult, "pact %s: %s was acked at offset %d and is at %d", pact, r.Op.ID(), known.effect, e.Offset)
		}
	}
}

// checkConflict checks that the loser in a conflict record is an op that was sent.
func (l *Ledger) checkConflict(pact crdt.Pact, op *crdt.Op) {
	conflict, err := crdt.DecodeConflict(op)
	if err != nil {
		l.violate(Phantom, "pact %s: %v", pact, err)
		return
	}
	if known := l.byID[opKey{pact, conflict.Loser.ID()}]; known == nil || known.digest != conflict.Loser.Digest() {
		l.violate(Phantom, "pact %s: a conflict record of %s, which was never sent", pact, conflict.Loser.ID())
	}
}

// Others returns the number of violations that are not Lost, Duplicated or Diverged.
func (l *Ledger) Others() (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for kind, count := range l.counts {
		if kind != Lost && kind != Duplicated && kind != Diverged {
			n += count
		}
	}
	return n
}
