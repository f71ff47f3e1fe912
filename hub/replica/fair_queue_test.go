package replica

import (
	"errors"
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/command"
)

func newProposal(pact crdt.Pact, site crdt.Site, bytes int) (proposal, chan outcome) {
	done := make(chan outcome, 1)
	return proposal{flow: command.Flow{Pact: pact, Site: site}, encoded: make(command.Encoded, bytes), done: done}, done
}

// A quiet pact's command waits for at most one quantum plus one command of each other pact,
// regardless of their backlog.
func TestQueueBusyPactDelaysOthersByOneQuantum(t *testing.T) {
	const large = 60_000
	for _, busyPacts := range []int{1, 3, 10} {
		q := newQueue(1<<30, 1<<30, 1<<30)
		for i := range busyPacts {
			for range 1000 {
				p, _ := newProposal(crdt.Pact(fmt.Sprint("spam", i)), "acme", large)
				if err := q.push(p); err != nil {
					t.Fatal(err)
				}
			}
		}
		for range 77 { // advance to the middle of a round
			q.pop(large)
		}
		p, _ := newProposal("quiet", "globex", 300)
		if err := q.push(p); err != nil {
			t.Fatal(err)
		}
		before := 0
		for {
			p, ok, _ := q.pop(large)
			if !ok {
				t.Fatal("the quiet pact's command was never popped")
			}
			if p.flow.Pact == "quiet" {
				break
			}
			before += p.cost()
		}
		if limit := busyPacts * (quantumBytes + large + proposalOverhead); before > limit {
			t.Errorf("%d busy pacts: %d bytes went before it, limit %d", busyPacts, before, limit)
		}
	}
}

// pipeline simulates proposeLoop and resultLoop: up to slots entries are in flight, and they
// complete in order.
type pipeline struct {
	q       *fairQueue
	slots   int
	entries [][]proposal
}

// fill moves queued commands into the free slots. It returns the bytes of other pacts popped before
// the first command of pact, and whether there was such a command.
func (l *pipeline) fill(pact crdt.Pact) (others int, found bool) {
	for len(l.entries) < l.slots {
		var entry []proposal
		room := command.MaxEntryBytes
		for {
			p, ok, _ := l.q.pop(room)
			if !ok {
				break
			}
			room -= len(p.encoded)
			entry = append(entry, p)
			if found = found || p.flow.Pact == pact; !found {
				others += p.cost()
			}
		}
		if len(entry) == 0 {
			break
		}
		l.entries = append(l.entries, entry)
	}
	return others, found
}

func (l *pipeline) completeOldest() {
	l.q.complete(l.entries[0])
	l.entries = l.entries[1:]
}

func (l *pipeline) inFlightBytes() (bytes int) {
	for _, entry := range l.entries {
		for _, p := range entry {
			bytes += p.cost()
		}
	}
	return bytes
}

// The bytes committed ahead of a quiet pact's command are bounded by each busy pact's in-flight
// limit plus one turn. This holds from the quiet pact's second command on, provided that it sends
// once per exclusiveAfterBytes. Its first command may find the pipeline full.
func TestQueueBoundsBytesAheadOfQuietPact(t *testing.T) {
	const large, maxInFlight, slots = 20_000, 128 << 10, 8
	for _, busyPacts := range []int{1, 3} {
		l := &pipeline{q: newQueue(64<<20, 16<<20, maxInFlight), slots: slots}
		for quiet := range 50 {
			for i := range busyPacts {
				for range 100 { // more than fits in flight
					p, _ := newProposal(crdt.Pact(fmt.Sprint("spam", i)), "acme", large)
					if l.q.push(p) != nil {
						break // the queue is full
					}
				}
			}
			for range slots { // a round trip
				l.fill("")
				if len(l.entries) > 0 {
					l.completeOldest()
				}
			}
			l.fill("")
			ahead := l.inFlightBytes()
			p, _ := newProposal("quiet", "globex", 300)
			if err := l.q.push(p); err != nil {
				t.Fatal(err)
			}
			for {
				others, found := l.fill("quiet")
				ahead += others
				if found {
					break
				}
				l.completeOldest()
			}
			limit := busyPacts * (maxInFlight + large + proposalOverhead + quantumBytes + large + proposalOverhead)
			if quiet == 0 {
				limit = slots*(command.MaxEntryBytes+command.MaxEntryBytes/300*proposalOverhead) + limit
			}
			if ahead > limit {
				t.Fatalf("%d busy pacts, command %d: %d bytes go ahead of it, limit %d", busyPacts, quiet, ahead, limit)
			}
		}
	}
}

// A single active pact fills the pipeline, and does so again once the others have been idle for
// exclusiveAfterBytes.
func TestQueueSinglePactFillsPipeline(t *testing.T) {
	const large, maxInFlight = 20_000, 128 << 10
	l := &pipeline{q: newQueue(64<<20, 16<<20, maxInFlight), slots: 8}
	taken := 0
	fill := func() int {
		for range 200 {
			p, _ := newProposal("bulk", "acme", large)
			if err := l.q.push(p); err != nil {
				break // the queue is full
			}
		}
		before := l.inFlightBytes()
		l.fill("")
		taken += l.inFlightBytes() - before
		return l.inFlightBytes()
	}
	full := fill()
	if full < 7*command.MaxEntryBytes {
		t.Fatalf("only %d bytes are in flight", full)
	}
	p, _ := newProposal("quiet", "globex", 300)
	if err := l.q.push(p); err != nil {
		t.Fatal(err)
	}
	for range 8 {
		l.completeOldest()
		fill()
	}
	if got := fill(); got > maxInFlight+large+proposalOverhead {
		t.Fatalf("%d bytes are in flight while another pact is active", got)
	}
	for taken = 0; taken < exclusiveAfterBytes+full; {
		l.completeOldest()
		fill()
	}
	if got := fill(); got != full {
		t.Fatalf("%d bytes are in flight after the other pact went idle, want %d", got, full)
	}
}

// Backlogged pacts get equal bytes regardless of command size, and so do the sites within a pact.
func TestQueueSharesByBytes(t *testing.T) {
	q := newQueue(1<<30, 1<<30, 1<<30)
	sizes := map[command.Flow]int{
		{Pact: "a", Site: "acme"}: 300, {Pact: "b", Site: "acme"}: 9_000,
		{Pact: "c", Site: "acme"}: 60_000, {Pact: "c", Site: "globex"}: 2_000,
	}
	for flow, size := range sizes {
		for range 40_000_000 / size {
			p, _ := newProposal(flow.Pact, flow.Site, size)
			if err := q.push(p); err != nil {
				t.Fatal(err)
			}
		}
	}
	pacts, sites := map[crdt.Pact]int{}, map[crdt.Site]int{}
	for total := 0; total < 30_000_000; {
		p, ok, _ := q.pop(1 << 20)
		if !ok {
			t.Fatal("the queue is empty")
		}
		total += p.cost()
		pacts[p.flow.Pact] += p.cost()
		if p.flow.Pact == "c" {
			sites[p.flow.Site] += p.cost()
		}
	}
	const slack = 2 * (quantumBytes + 60_000 + proposalOverhead)
	for pact, bytes := range pacts {
		if bytes < 10_000_000-slack || bytes > 10_000_000+slack {
			t.Errorf("pact %s got %d of 30 MB", pact, bytes)
		}
	}
	for site, bytes := range sites {
		if bytes < 5_000_000-slack || bytes > 5_000_000+slack {
			t.Errorf("site %s got %d of its pact's 10 MB", site, bytes)
		}
	}
}

// A site that fills its pact's queue is the only one refused. Another site of the pact evicts its
// newest command.
func TestQueueRefusesOnlyTheLargestSite(t *testing.T) {
	q := newQueue(1_000_000, 100_000, 1<<30)
	var last chan outcome
	put := func(pact crdt.Pact, site crdt.Site) error {
		p, done := newProposal(pact, site, 10_000-proposalOverhead)
		err := q.push(p)
		if err == nil {
			last = done
		}
		return err
	}
	for range 10 {
		if err := put("spam", "acme"); err != nil {
			t.Fatal(err)
		}
	}
	newestOfAcme := last
	if err := put("spam", "acme"); !errors.Is(err, ErrBusy) {
		t.Fatalf("command beyond the pact's limit: %v, want ErrBusy", err)
	}
	if err := put("quiet", "globex"); err != nil {
		t.Fatalf("another pact: %v", err)
	}
	if err := put("spam", "globex"); err != nil {
		t.Fatalf("another site of that pact: %v", err)
	}
	select {
	case a := <-newestOfAcme:
		if !errors.Is(a.err, ErrBusy) {
			t.Fatalf("evicted command: %v", a.err)
		}
	default:
		t.Fatal("no command was evicted")
	}
}

// A queue filled by many pacts still accepts a quiet pact's command.
func TestFullQueueAcceptsQuietPact(t *testing.T) {
	q := newQueue(1_000_000, 400_000, 1<<30)
	for i := 0; ; i++ {
		p, _ := newProposal(crdt.Pact(fmt.Sprint("spam", i%50)), "acme", 10_000-proposalOverhead)
		if err := q.push(p); err != nil {
			if i != 100 {
				t.Fatalf("full after %d", i)
			}
			break
		}
	}
	p, done := newProposal("quiet", "acme", 10_000-proposalOverhead)
	if err := q.push(p); err != nil {
		t.Fatal(err)
	}
	select {
	case a := <-done:
		t.Fatalf("the quiet pact's command was evicted: %v", a.err)
	default:
	}
	if q.waitingBytes() != 1_000_000 {
		t.Fatalf("%d bytes are queued", q.waitingBytes())
	}
}

// The hub's own commands go first, and are accepted even when pacts have filled the queue.
func TestQueueServesHubCommandsFirst(t *testing.T) {
	q := newQueue(10_000, 10_000, 1<<30)
	for range 20 {
		p, _ := newProposal("spam", "acme", 100)
		_ = q.push(p) // fills the queue
	}
	p, _ := newProposal("", "", 200)
	if err := q.push(p); err != nil {
		t.Fatal(err)
	}
	if p, ok, _ := q.pop(1000); !ok || p.flow != (command.Flow{}) {
		t.Fatalf("first command is of flow %v, want the hub's own", p.flow)
	}
}

// A command that does not fit in the current entry keeps its turn.
func TestQueueOversizedCommandKeepsTurn(t *testing.T) {
	q := newQueue(1<<20, 1<<20, 1<<30)
	for _, name := range []crdt.Pact{"a", "b"} {
		p, _ := newProposal(name, "acme", 50_000)
		if err := q.push(p); err != nil {
			t.Fatal(err)
		}
	}
	if _, ok, more := q.pop(49_999); ok || !more {
		t.Fatalf("ok %v, more %v", ok, more)
	}
	for _, name := range []crdt.Pact{"a", "b"} {
		if p, ok, _ := q.pop(50_000); !ok || p.flow.Pact != name {
			t.Fatalf("%s comes before %s", p.flow.Pact, name)
		}
	}
}

// model tracks, for each flow, the commands that were pushed and neither popped nor evicted.
type model struct {
	t        *rapid.T
	q        *fairQueue
	flows    map[command.Flow][]queuedCommand
	inFlight []proposal // popped but not completed
}

// complete completes the n oldest in-flight commands.
func (m *model) complete(n int) {
	n = min(n, len(m.inFlight))
	m.q.complete(m.inFlight[:n])
	m.inFlight = m.inFlight[n:]
}

type queuedCommand struct {
	done chan outcome
	size int
}

func (m *model) push(flow command.Flow, size int) {
	p, done := newProposal(flow.Pact, flow.Site, size)
	switch err := m.q.push(p); {
	case err == nil:
		m.flows[flow] = append(m.flows[flow], queuedCommand{done, size})
	case !errors.Is(err, ErrBusy):
		m.t.Fatal(err)
	}
}

// pop reports whether a command was available.
func (m *model) pop() bool {
	p, ok, more := m.q.pop(1 << 20)
	if !ok {
		if more {
			m.t.Fatal("a queued command does not fit")
		}
		return false
	}
	queued := m.flows[p.flow]
	if len(queued) == 0 || p.done != (chan<- outcome)(queued[0].done) {
		m.t.Fatalf("flow %v: out of order", p.flow)
	}
	m.flows[p.flow] = queued[1:]
	m.inFlight = append(m.inFlight, p)
	return true
}

// check removes evicted commands, which must be at the tail of their flow, and checks the queue's
// byte counts.
func (m *model) check() {
	bytes := 0
	for flow, queued := range m.flows {
		for len(queued) > 0 && len(queued[len(queued)-1].done) > 0 {
			if a := <-queued[len(queued)-1].done; !errors.Is(a.err, ErrBusy) {
				m.t.Fatalf("evicted with %v", a.err)
			}
			queued = queued[:len(queued)-1]
		}
		for _, left := range queued {
			if len(left.done) > 0 {
				m.t.Fatal("evicted from the middle of a flow")
			}
			bytes += left.size + proposalOverhead
		}
		m.flows[flow] = queued
	}
	if m.q.waitingBytes() != bytes || m.q.bytes > m.q.maxBytes {
		m.t.Fatalf("%d bytes are queued, %d counted, limit %d", bytes, m.q.waitingBytes(), m.q.maxBytes)
	}
	inFlight := map[crdt.Pact]int{}
	for _, p := range m.inFlight {
		inFlight[p.flow.Pact] += p.size
	}
	for _, p := range m.q.byPact {
		if p.bytes > m.q.maxPactBytes {
			m.t.Fatalf("pact %s has %d bytes", p.name, p.bytes)
		}
		if p.inFlight != inFlight[p.name] {
			m.t.Fatalf("pact %s has %d bytes in flight, counted %d", p.name, inFlight[p.name], p.inFlight)
		}
	}
}

// For any sequence of operations, flows stay in order, eviction removes only tails, limits hold, no
// command is lost or duplicated, and an empty queue retains nothing.
func TestQueueProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q := newQueue(rapid.IntRange(5_000, 200_000).Draw(t, "all"), rapid.IntRange(2_000, 250_000).Draw(t, "each"), rapid.IntRange(1, 60_000).Draw(t, "flight"))
		m := &model{t: t, q: q, flows: map[command.Flow][]queuedCommand{}}
		for range rapid.IntRange(1, 300).Draw(t, "steps") {
			switch rapid.IntRange(0, 5).Draw(t, "operation") {
			case 0, 1:
				m.pop()
				continue
			case 2:
				m.complete(rapid.IntRange(1, 5).Draw(t, "completed"))
				continue
			}
			m.push(command.Flow{
				Pact: rapid.SampledFrom([]crdt.Pact{"a", "b", "c", "d"}).Draw(t, "pact"),
				Site: rapid.SampledFrom([]crdt.Site{"x", "y", "z"}).Draw(t, "site"),
			}, rapid.IntRange(1, 40_000).Draw(t, "size"))
			m.check()
		}
		for m.pop() || len(m.inFlight) > 0 {
			m.check()
			m.complete(1)
		}
		m.check()
		if len(q.byPact)+len(q.pacts.list)+len(q.throttled)+len(q.control.waiting)+q.bytes != 0 {
			t.Fatalf("the empty queue retains %d pacts, %d bytes", len(q.byPact), q.bytes)
		}
	})
}
