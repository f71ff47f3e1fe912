package replica

import (
	"fmt"
	"slices"
	"sync"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// quantumBytes is how much a pact, or a site within a pact, may send per turn. It is small compared
// with a log entry, so that a small command shares the next entry with another pact's backlog.
const quantumBytes = 16 << 10

// proposalOverhead is an upper bound of the memory that a queued command needs besides its
// encoding, including a flow created for it alone.
const proposalOverhead = 512

// exclusiveAfterBytes is how much one pact must send, with no other pact in between, before it may
// fill the pipeline again. It is about one second of a site's quota, so a pact that sent within the
// last second finds the pipeline uncongested.
const exclusiveAfterBytes = 64 << 20

// proposal is a queued or in-flight command.
type proposal struct {
	flow    command.Flow
	encoded command.Encoded
	exempt  bool           // receives its result even during a dispute (see ErrDisputed)
	size    int            // cost, recorded when it leaves the queue
	done    chan<- outcome // buffered, so that sending never blocks
}

func (p *proposal) cost() int { return len(p.encoded) + proposalOverhead }

// fairQueue holds the commands that wait for a log entry. It has a FIFO queue for each site of each
// pact (a flow), and serves them by deficit round robin, first across pacts and then across a
// pact's sites. A pact therefore waits for one quantum of each other pact, not for its whole
// backlog. The hub's own commands have priority.
//
// The queue is bounded in bytes, in total and per pact. When it is full, a new command evicts the
// newest commands of the largest user, as long as that user has more queued than the sender would
// have. So ErrBusy goes to the pact that fills the queue. Eviction only removes the tail of a flow,
// which preserves its order.
//
// Raft commits entries in order, so round robin alone would not help a command that arrives while
// one pact fills the pipeline. While several pacts are active, a pact is therefore throttled at
// maxPactInFlight bytes in flight.
//
// A flow uses memory only while it has queued or in-flight commands.
type fairQueue struct {
	maxBytes, maxPactBytes int
	maxPactInFlight        int           // at least 1
	ready                  chan struct{} // signaled when a command may be available

	mu        sync.Mutex
	bytes     int
	control   siteQueue              // the hub's own commands
	pacts     roundRobin[*pactQueue] // pacts that may send
	throttled []*pactQueue           // pacts that wait for their in-flight commands
	byPact    map[crdt.Pact]*pactQueue

	lastPact       crdt.Pact // pact of the last command popped
	exclusiveBytes int       // bytes popped since a different pact's command
}

type pactQueue struct {
	flowState
	name     crdt.Pact
	sites    roundRobin[*siteQueue]
	inFlight int // bytes popped but not completed
}

type siteQueue struct {
	flowState
	name    crdt.Site
	waiting []proposal
}

func (s *siteQueue) first() *proposal { return &s.waiting[0] }

func (s *siteQueue) put(p proposal) {
	s.waiting = append(s.waiting, p)
	s.bytes += p.cost()
}

func (s *siteQueue) popFirst() proposal {
	p := s.waiting[0]
	s.waiting[0] = proposal{} // do not retain the command in the backing array
	s.waiting = s.waiting[1:]
	s.bytes -= p.cost()
	return p
}

func (s *siteQueue) popLast() proposal {
	last := len(s.waiting) - 1
	p := s.waiting[last]
	s.waiting[last] = proposal{}
	s.waiting = s.waiting[:last]
	s.bytes -= p.cost()
	return p
}

func newQueue(maxBytes, maxPactBytes, maxPactInFlight int) *fairQueue {
	return &fairQueue{
		maxBytes: maxBytes, maxPactBytes: min(maxPactBytes, maxBytes), maxPactInFlight: maxPactInFlight, exclusiveBytes: exclusiveAfterBytes,
		ready: make(chan struct{}, 1), byPact: map[crdt.Pact]*pactQueue{},
	}
}

// push appends p to its flow, or returns ErrBusy.
func (q *fairQueue) push(p proposal) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if p.flow == (command.Flow{}) {
		if q.control.bytes+p.cost() > q.maxBytes {
			return ErrBusy
		}
		q.control.put(p)
	} else if !q.put(p) {
		return ErrBusy
	}
	q.wake()
	return nil
}

func (q *fairQueue) wake() {
	retry.Wake(q.ready)
}

// put appends p to its flow, which it creates if necessary. It returns false if there is no room.
func (q *fairQueue) put(p proposal) bool {
	pact := q.byPact[p.flow.Pact]
	if pact == nil {
		pact = &pactQueue{name: p.flow.Pact}
	}
	i := slices.IndexFunc(pact.sites.list, func(s *siteQueue) bool { return s.name == p.flow.Site })
	site := &siteQueue{name: p.flow.Site}
	if i >= 0 {
		site = pact.sites.list[i]
	}
	if !q.makeRoom(pact, site, p.cost()) {
		return false
	}
	if len(pact.sites.list) == 0 {
		q.byPact[pact.name] = pact
		q.pacts.add(pact)
	}
	if !slices.Contains(pact.sites.list, site) {
		pact.sites.add(site)
	}
	site.put(p)
	q.addBytes(pact, p.cost())
	return true
}

// unschedule removes a pact from the round robin or from the throttled list.
func (q *fairQueue) unschedule(pact *pactQueue) {
	if !q.unthrottle(pact) {
		q.pacts.remove(pact)
	}
}

// unthrottle removes a pact from the throttled list and reports whether it was there.
func (q *fairQueue) unthrottle(pact *pactQueue) bool {
	i := slices.Index(q.throttled, pact)
	if i >= 0 {
		q.throttled = slices.Delete(q.throttled, i, i+1)
	}
	return i >= 0
}

// mayPropose reports whether a pact may have more bytes in flight.
func (q *fairQueue) mayPropose(pact *pactQueue) bool {
	shared := len(q.byPact) > 1 || q.exclusiveBytes < exclusiveAfterBytes
	return !shared || pact.inFlight < q.maxPactInFlight
}

func (q *fairQueue) addBytes(pact *pactQueue, cost int) {
	pact.bytes += cost
	q.bytes += cost
}

// makeRoom evicts commands until cost more bytes fit. It evicts only from a site or pact that has
// more queued than site or pact would have, and reports whether it succeeded.
func (q *fairQueue) makeRoom(pact *pactQueue, site *siteQueue, cost int) bool {
	for pact.bytes+cost > q.maxPactBytes {
		longest := pact.sites.longest()
		if longest == nil || longest.bytes <= site.bytes+cost {
			return false
		}
		q.evict(pact, longest)
	}
	for q.bytes+cost > q.maxBytes {
		longest := q.longest()
		if longest == nil || longest.bytes <= pact.bytes+cost {
			return false
		}
		q.evict(longest, longest.sites.longest())
	}
	return true
}

// longest returns the pact with the most queued bytes, or nil.
func (q *fairQueue) longest() *pactQueue {
	longest := q.pacts.longest()
	for _, pact := range q.throttled {
		if longest == nil || pact.bytes > longest.bytes {
			longest = pact
		}
	}
	return longest
}

func (q *fairQueue) evict(pact *pactQueue, site *siteQueue) {
	p := site.popLast()
	q.recordRemoval(pact, site, &p)
	p.done <- outcome{err: errEvicted}
}

var errEvicted = fmt.Errorf("%w: evicted in favor of a smaller sender", ErrBusy)

// recordRemoval updates the accounting after p was removed from site.
func (q *fairQueue) recordRemoval(pact *pactQueue, site *siteQueue, p *proposal) {
	q.addBytes(pact, -p.cost())
	if len(site.waiting) == 0 {
		pact.sites.remove(site)
	}
	if len(pact.sites.list) == 0 {
		q.unschedule(pact)
		pact.deficit = 0
		q.removeIfIdle(pact)
	}
}

// removeIfIdle deletes a pact that has no queued or in-flight commands.
func (q *fairQueue) removeIfIdle(pact *pactQueue) {
	if len(pact.sites.list) == 0 && pact.inFlight == 0 {
		delete(q.byPact, pact.name)
	}
}

// complete records that popped proposals are no longer in flight.
func (q *fairQueue) complete(proposals []proposal) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i := range proposals {
		p := &proposals[i]
		pact := q.byPact[p.flow.Pact]
		if pact == nil {
			continue // one of the hub's own commands
		}
		pact.inFlight -= p.size
		if q.mayPropose(pact) && q.unthrottle(pact) {
			q.pacts.add(pact)
			q.wake()
		}
		q.removeIfIdle(pact)
	}
}

// pop removes the next command if it has at most available bytes; a larger one keeps its turn. more
// reports whether an unthrottled command may be queued. The caller must pass p to complete later.
func (q *fairQueue) pop(available int) (p proposal, ok, more bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.control.waiting) > 0 {
		if len(q.control.waiting[0].encoded) > available {
			return proposal{}, false, true
		}
		return q.control.popFirst(), true, true
	}
	pact := q.next()
	if pact == nil {
		return proposal{}, false, false
	}
	site := pact.nextSite()
	if len(site.first().encoded) > available {
		return proposal{}, false, true
	}
	p = site.popFirst()
	pact.deficit -= p.cost()
	site.deficit -= p.cost()
	q.markInFlight(pact, &p)
	q.recordRemoval(pact, site, &p)
	return p, true, true
}

// next returns the pact whose turn it is, or nil. It throttles pacts that have reached their
// in-flight limit.
func (q *fairQueue) next() *pactQueue {
	for len(q.pacts.list) > 0 {
		pact := q.pacts.next(func(pact *pactQueue) int { return pact.nextSite().first().cost() })
		if q.mayPropose(pact) {
			return pact
		}
		q.pacts.remove(pact)
		pact.deficit = 0 // a throttled pact does not accumulate credit
		q.throttled = append(q.throttled, pact)
	}
	return nil
}

// markInFlight counts p against its pact's in-flight limit.
func (q *fairQueue) markInFlight(pact *pactQueue, p *proposal) {
	p.size = p.cost()
	pact.inFlight += p.size
	if pact.name != q.lastPact && q.lastPact != "" {
		q.exclusiveBytes = 0
	}
	q.lastPact = pact.name
	q.exclusiveBytes = min(q.exclusiveBytes+p.size, exclusiveAfterBytes)
}

// nextSite returns the site whose turn it is.
func (p *pactQueue) nextSite() *siteQueue {
	return p.sites.next(func(s *siteQueue) int { return s.first().cost() })
}

// waitingBytes returns the total cost of the queued commands.
func (q *fairQueue) waitingBytes() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.bytes + q.control.bytes
}

// flowState is the state of one member of a roundRobin.
type flowState struct {
	bytes   int // queued
	deficit int // bytes that it may still send in its turn
}

func (t *flowState) state() *flowState { return t }

// roundRobin schedules members by deficit round robin. Every member has something to send.
type roundRobin[M interface {
	comparable
	state() *flowState
}] struct {
	list    []M
	current int // index of the member whose turn it is
}

// add inserts m at the end of the current round.
func (t *roundRobin[M]) add(m M) {
	t.list = slices.Insert(t.list, t.current, m)
	if len(t.list) == 1 {
		t.advance() // starts m's turn
		return
	}
	t.current++
}

// remove deletes m. If it was m's turn, the next member's turn begins.
func (t *roundRobin[M]) remove(m M) {
	i := t.current
	if t.list[i] != m {
		i = slices.Index(t.list, m)
	}
	t.list = slices.Delete(t.list, i, i+1)
	if i < t.current {
		t.current--
		return
	}
	if i == t.current && len(t.list) > 0 {
		t.current--
		t.advance()
	}
}

// advance starts the next member's turn.
func (t *roundRobin[M]) advance() {
	t.current = (t.current + 1) % len(t.list)
	t.list[t.current].state().deficit += quantumBytes
}

// next returns the first member whose deficit covers the cost of its next command. Members that it
// skips keep their deficit for the next round.
func (t *roundRobin[M]) next(cost func(M) int) M {
	for {
		m := t.list[t.current]
		if cost(m) <= m.state().deficit {
			return m
		}
		t.advance()
	}
}

// longest returns the member with the most queued bytes, or the zero value.
func (t *roundRobin[M]) longest() (longest M) {
	most := -1
	for _, m := range t.list {
		if b := m.state().bytes; b > most {
			longest, most = m, b
		}
	}
	return longest
}
