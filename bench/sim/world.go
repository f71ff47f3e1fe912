package sim

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/bench/sim/tornstore"
	"github.com/entente-sync/entente/bench/sim/trace"
	"github.com/entente-sync/entente/crdt"
)

// startMillis is the virtual time at which every run starts: 2026-01-01.
const startMillis int64 = 1_767_225_600_000

// world is the state of one run.
type world struct {
	config       *scenario.Config
	seed         uint64
	script       Script
	plan         scenario.Plan
	steps        int
	rng          *rand.Rand
	nowMillis    int64
	faultsActive bool
	keys         *keyring.Keyring // of the oracle
	rotations    int              // of the pact's key
	inFollowUp   bool
	hostileHub   bool // set by tests that expect alarms
	mergeState
	unlinkState
	hub           *hub
	agents        []*agent
	systems       []*system
	tornStores    []*tornstore.Store
	orphanBatches []sentBatch // batches in flight from closed sessions
	webhooks      []place     // in flight
	truth         *groundTruth
	trace         *trace.Trace
	secondPact    *secondPact // nil unless the plan has one
}

// fail ends the run with a Violation, which Simulator.Run recovers. names select the trace lines to
// show.
func (w *world) fail(invariant string, names []string, format string, args ...any) {
	panic(&Violation{Invariant: invariant, Message: fmt.Sprintf(format, args...), Filter: names})
}

// faultOccurs returns true with probability 1/oneIn if faults are active and this kind of fault is
// enabled.
func (w *world) faultOccurs(enabled bool, oneIn int) bool {
	return w.faultsActive && enabled && w.rng.IntN(oneIn) == 0
}

// must ends the run if an action of the simulator itself has failed.
func (w *world) must(action string, err error) {
	if err != nil {
		w.fail("simulator", nil, "%s: %v", action, err)
	}
}

func (w *world) tracef(format string, args ...any) { w.trace.Logf(w.nowMillis, format, args...) }

func (w *world) logf(p place, format string, args ...any) {
	if w.trace.Keep {
		w.tracef("%s %s", p.system.recordName(p.key), fmt.Sprintf(format, args...))
	}
}

func (w *world) build(seed uint64, onDisk bool) {
	w.keys = w.newKeyring(w.config.Pact.Members[0], maxRotations)
	w.hub = newHub(w)
	sites := []crdt.Site{"acme", "globex", "initech"}
	for i := range w.plan.Systems {
		p := &w.plan.Systems[i]
		sys := newSystem(w, p, fmt.Sprintf("system%d", i), seed<<8|uint64(i))
		w.systems = append(w.systems, sys)
		if w.plan.SharedAgent && i == len(w.plan.Systems)-1 {
			a := w.agents[0]
			w.agents[0] = newAgent(w, a.site(), append(a.systems, sys), a.skew)
			break
		}
		w.agents = append(w.agents, newAgent(w, sites[i], []*system{sys}, p.AgentSkew))
	}
	w.agents[len(w.agents)-1].skew += w.plan.ClockLeap
	for _, a := range w.agents {
		if onDisk {
			a.useTornStore()
		}
		a.open()
	}
}

// runActions runs the plan's actions with faults active.
func (w *world) runActions() {
	w.faultsActive = true
	backup, restore := w.rng.IntN(w.plan.Actions), w.rng.IntN(w.plan.Actions)
	if backup > restore {
		backup, restore = restore, backup
	}
	for i := range w.plan.Actions {
		w.rng = scenario.Rand(w.seed, uint64(i)+1)
		if !w.script.includes(i) {
			continue
		}
		switch {
		case i == backup:
			w.hub.backup = len(w.hub.log)
		case w.plan.ClockLeap > 0 && i == w.plan.Actions/3:
			w.agents[len(w.agents)-1].setClockBack(w.plan.ClockLeap)
		case w.plan.ClockLeap > 0 && i == w.plan.Actions/2:
			w.agents[len(w.agents)-1].setClockBack(clockLag)
		case i == restore && w.plan.HubRestore:
			w.restoreHub()
		}
		w.injectRareFaults(i)
		a := oneOf(w, w.agents)
		if a.session == nil && w.rng.IntN(3) == 0 {
			a.connect()
		}
		w.runAction(a, w.rng.IntN(100))
		if w.rng.IntN(100) == 0 {
			w.catchUp()
		}
	}
	w.faultsActive = false
	w.rng = scenario.Rand(w.seed, 1<<32)
}

// clockLag is how far behind the true time the last agent's clock ends up in plans with a
// ClockLeap.
const clockLag = 3 * time.Minute

func (a *agent) setClockBack(by time.Duration) {
	a.skew -= by
	a.w.tracef("%s clock is set back by %s", a.site(), by)
}

// catchUp lets all agents process their pending work, so that users see each other's edits.
func (w *world) catchUp() {
	for _, a := range w.agents {
		for _, sys := range a.systems {
			a.poll(sys, 0)
		}
		for n := 0; n < 40 && (a.runTask() || a.reseed() || a.publish() || a.deliverBatch() || a.deliverAck() || a.queueFeed() || a.deliverFeed()); n++ {
			continue
		}
	}
}

// userActionPercent is the share of actions that are user changes.
const userActionPercent = 8

// runAction runs the action that roll, a random number below 100, selects for a.
func (w *world) runAction(a *agent, roll int) {
	a.exchangeKeys()
	sys := oneOf(w, a.systems)
	switch {
	case roll < userActionPercent:
		w.userAction(sys)
	case roll < 18:
		a.poll(sys, 1+w.rng.IntN(5))
	case roll < 52:
		a.runTask()
	case roll < 59:
		if !a.reseed() {
			a.publish()
		}
	case roll < 66:
		a.deliverBatch()
	case roll < 73:
		a.deliverAck()
	case roll < 80:
		a.queueFeed()
	case roll < 87:
		a.deliverFeed()
	case roll < 88 && w.plan.NetworkFaults:
		w.tracef("%s connection breaks", a.site())
		a.disconnect()
	case roll < 89 && w.plan.Crashes:
		a.crash("between events")
	case roll < 90 && len(w.orphanBatches) > 0:
		m := pick(w, &w.orphanBatches)
		w.hub.publish(m.site, m.batch)
	case roll < 91 && w.plan.HubRestarts:
		w.restartHub()
	default:
		w.advance(int64(w.rng.IntN(1500)))
		a.step(event.Woken{NowMillis: a.clock()})
	}
}

func (w *world) advance(ms int64) {
	w.nowMillis += ms
	w.trace.Mix(uint64(w.nowMillis))
}

func (w *world) restartHub() {
	if w.rng.IntN(3) == 0 {
		w.hub.checkpoint()
		return
	}
	w.tracef("hub restarts")
	w.hub.restart()
	for _, a := range w.agents {
		a.disconnect()
	}
}

func (w *world) restoreHub() {
	if w.hub.backup == 0 {
		return
	}
	w.tracef("hub is restored to entry %d of %d", w.hub.backup, len(w.hub.log))
	w.hub.restore()
	for _, a := range w.agents {
		a.disconnect()
	}
}

// heal ends all temporary faults. The systems' quirks, such as normalization, remain.
func (w *world) heal() {
	w.tracef("all faults end")
	for _, sys := range w.systems {
		sys.mem.SetFaults(sys.plan.Quirks...)
	}
	w.healOneWayCuts()
	w.rereadRenamedFields()
	for _, a := range w.agents {
		a.disconnect()
	}
	w.orphanBatches = nil
	w.returnAllToScope()
}

// Limits of drain, which works in rounds of roundMillis.
const (
	roundMillis    = 5000
	maxRounds      = 400
	minQuietRounds = 9    // longer than the agents' longest wait
	maxSteps       = 5000 // per agent and round
)

// drain runs until nothing changes any more, and fails if that takes too much virtual time.
func (w *world) drain() {
	defer w.truth.clearKeysLost()
	extraRounds := 0
	if w.plan.ClockLeap > 0 { // work that was scheduled before the clock was set back runs late
		extraRounds = int((10*time.Minute + clockLag).Milliseconds()) / roundMillis
	}
	for round, quiet := 0, 0; quiet < minQuietRounds+extraRounds; round++ {
		if round > maxRounds+2*extraRounds {
			w.fail("progress", []string{""}, "still active after %d s of virtual time: %s", maxRounds*roundMillis/1000, w.describeBacklog())
		}
		before := w.activity()
		for _, a := range w.agents {
			a.receiveKeys()
			if a.session == nil {
				a.connect()
			}
			for _, sys := range a.systems {
				a.poll(sys, 0)
			}
			for n := 0; a.reseed() || a.publish() || a.deliverBatch() || a.deliverAck() || a.queueFeed() || a.deliverFeed() || a.runTask(); n++ {
				if n > maxSteps {
					w.fail("progress", nil, "%s is in an endless loop: %s", a.site(), w.describeBacklog())
				}
			}
		}
		w.advance(roundMillis)
		waiting := w.writesPending()
		for _, a := range w.agents {
			a.step(event.Woken{NowMillis: a.clock()})
			waiting = waiting || a.hasUnackedOps()
		}
		if quiet++; waiting || w.activity() != before {
			quiet = 0
		}
	}
}

// activity returns a number that grows with every write effect, write call and hub log entry.
func (w *world) activity() int {
	n := len(w.hub.log)
	for _, a := range w.agents {
		n += a.writeEffects
	}
	for _, sys := range w.systems {
		n += sys.writes
	}
	return n
}

func (w *world) describeBacklog() string {
	out := fmt.Sprintf("hub log %d;", len(w.hub.log))
	for _, a := range w.agents {
		for _, sys := range a.systems {
			out += fmt.Sprintf(" %s %+v, %d writes;", sys, load(a, core.StatusOf, sys.name), sys.writes)
		}
		out += fmt.Sprintf(" unacked ops at %s: %v;", a.site(), a.hasUnackedOps())
	}
	return out
}

// checkRereadIsNoOp makes the agents reread every record, and checks that this causes no write or
// op. Writes that a system refuses do not count, because their retries may come at any time.
func (w *world) checkRereadIsNoOp() {
	changes := func() int {
		n := w.activity()
		for _, sys := range w.systems {
			n -= 2 * sys.refusedWrites // an effect and a call
		}
		return n
	}
	before := changes()
	for _, sys := range w.systems {
		for _, key := range sys.mem.Keys() {
			sys.hint(key)
		}
	}
	w.drain()
	if after := changes(); after != before {
		w.fail("no echo", nil, "rereading all records caused %d writes or ops", after-before)
	}
}

// useTornStore replaces the agent's store by a real one.
func (a *agent) useTornStore() {
	w := a.w
	s, err := tornstore.New(scenario.Rand(w.seed, 1<<40))
	w.must("open store", err)
	a.store, w.tornStores = s, append(w.tornStores, s)
}

// removeTornStores deletes the real stores and returns the number of torn updates.
func (w *world) removeTornStores() (torn int) {
	for _, s := range w.tornStores {
		_ = s.Remove() // the result of the run is already known
		torn += s.Torn
	}
	return torn
}
