package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/bench/sim/tornstore"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

const agentName = scenario.AgentName

// agent simulates an agent process: the real core and store, and a driver that runs one task at a
// time when the scheduler picks it.
type agent struct {
	w       *world
	cfg     *model.Config
	store   store.Store
	systems []*system
	skew    time.Duration
	session *session

	tasks        []task // pending connector calls
	results      []taskResult
	crashes      int
	rotations    int // the number of key rotations whose keys it has
	writeEffects int // write effects, whether executed or not

	backup                  *store.Memory // an earlier copy of the store
	recoveryKey             [32]byte      // saved from a store that was lost
	inboundCut, outboundCut bool          // messages from the hub, or to it, are not delivered
}

// task makes one call to a system. It returns either the next task or a result.
type task func() (next task, done *taskResult)

// taskResult is an event that has not yet been passed to the core.
type taskResult struct {
	event func(nowMillis int64) event.Event
	after func() // called after the commit; may be nil
}

func newAgent(w *world, site crdt.Site, systems []*system, skew time.Duration) *agent {
	a := &agent{w: w, store: store.NewMemory(), systems: systems, skew: skew, cfg: &model.Config{
		Site: site, Agent: agentName, Pacts: map[crdt.Pact]*pact.Pact{scenario.PactName: w.config.Pact},
		Systems: map[string]model.System{}, BackoffMax: 4 * time.Second, AttestationInterval: attestationInterval,
	}}
	a.setKeys(0)
	for _, sys := range systems {
		sys.agent = a
		policy := model.AutomationShare
		if sys.plan.RevertsRules {
			policy = model.AutomationRevert
		}
		a.cfg.Systems[sys.name] = model.System{
			Capabilities: sys.mem.Capabilities(), Binding: sys.binding, OnDelete: sys.deletePolicy(), Brakes: w.brakes(),
			AmbiguousWait: w.plan.AmbiguousWait(), OnAutomation: policy,
		}
	}
	return a
}

func (a *agent) site() crdt.Site { return a.cfg.Site }

func (a *agent) clock() int64 {
	now := a.w.nowMillis + a.skew.Milliseconds()
	if a.w.plan.FastClock && a == a.w.agents[0] {
		now += 60_000
	}
	return now
}

// open starts the process, discarding all in-memory state. An agent that has lost its store gets
// different entropy than at its first start.
func (a *agent) open() {
	a.tasks, a.results = nil, nil
	a.disconnect()
	entropy := [32]byte{byte(len(a.site())), a.site()[0]}
	if a.recoveryKey != [32]byte{} {
		entropy[0]++
	}
	a.step(event.Opened{NowMillis: a.clock(), Entropy: entropy, Recovery: a.recoveryKey})
}

func (a *agent) crash(where string) {
	a.w.tracef("%s crashes %s", a.site(), where)
	a.crashes++
	a.open()
}

// step processes one event as the engine does, and reports whether it was committed.
func (a *agent) step(ev event.Event) bool {
	t := a.w.trace
	var effects []effect.Effect
	a.w.steps++
	crashes := a.w.faultOccurs(a.w.plan.Crashes, 250) || a.w.faultOccurs(a.w.plan.Crashes && a.w.plan.TornWrites, 40)
	err := a.store.Update(func(tx store.Tx) (err error) {
		if effects, err = core.Step(t.Tx(tx), a.cfg, ev); err == nil && crashes {
			return tornstore.ErrCrash
		}
		return err
	})
	if errors.Is(err, tornstore.ErrCrash) {
		a.crash(fmt.Sprintf("before the commit of %T", ev))
		return false
	}
	if err != nil {
		a.w.fail("core", nil, "%s: %v", a.site(), err)
	}
	if t.Keep {
		a.w.tracef("%s <- %s", a.site(), a.w.describe(a, ev))
	}
	for _, e := range effects {
		t.AddEffect(e)
		if t.Keep {
			a.w.tracef("%s    -> %s", a.site(), a.w.describe(a, e))
		}
		if a.w.faultOccurs(a.w.plan.Crashes, 400) {
			a.crash("before an effect")
			return true
		}
		a.execute(e)
	}
	return true
}

func (a *agent) system(name string) *system {
	i := slices.IndexFunc(a.systems, func(sys *system) bool { return sys.name == name })
	if i < 0 {
		a.w.fail("core", nil, "%s: effect for unknown system %q", a.site(), name)
	}
	return a.systems[i]
}

func (a *agent) execute(e effect.Effect) {
	switch e := e.(type) {
	case effect.Publish:
		if a.session != nil && e.Rewind {
			a.session.rewind()
		}
	case effect.Notice:
		a.checkNoFalseAlarm(e)
		if e.Code == model.CodeRecordBug {
			a.w.fail("core", nil, "%s holds record %s with %s", a.site(), e.Record, e.Code)
		}
	case effect.Read:
		a.tasks = append(a.tasks, a.system(e.System).read(e.Key))
	case effect.Write:
		a.writeEffects++
		a.tasks = append(a.tasks, a.system(e.System).write(e))
	case effect.List:
		a.tasks = append(a.tasks, a.system(e.System).listPage(e))
	case effect.Find:
		a.tasks = append(a.tasks, a.system(e.System).find(e))
	}
}

// runTask runs a random pending task or result. It returns false if there is none.
func (a *agent) runTask() bool {
	n := len(a.tasks) + len(a.results)
	if n == 0 {
		return false
	}
	i := a.w.rng.IntN(n)
	if i < len(a.results) {
		res := removeAt(&a.results, i)
		if a.step(res.event(a.clock())) && res.after != nil {
			res.after()
		}
		return true
	}
	i -= len(a.results)
	next, done := a.tasks[i]()
	if next != nil {
		a.tasks[i] = next
		return true
	}
	removeAt(&a.tasks, i)
	a.results = append(a.results, *done)
	return true
}

// poll passes one page of a system's changes to the core.
func (a *agent) poll(sys *system, limit int) {
	cursor := load(a, core.SourceCursor, sys.name)
	page, err := sys.conn.List(context.Background(), cursor, limit)
	if err == nil {
		a.step(event.Listed{NowMillis: a.clock(), System: sys.name, Items: page.Items, Next: page.Next, More: page.More})
	}
}

func (a *agent) view(fn func(store.Tx) error) {
	if err := a.store.View(fn); err != nil {
		a.w.fail("core", nil, "%s: view: %v", a.site(), err)
	}
}

// load returns what read finds in the agent's store for a pact or a system.
func load[K, V any](a *agent, read func(store.Tx, K) (V, error), name K) (v V) {
	a.view(func(tx store.Tx) (err error) { v, err = read(tx, name); return err })
	return v
}

// desired returns the agent's current version of a register, or the zero value.
func (a *agent) desired(id crdt.RecordID, field crdt.Field) (r crdt.Register) {
	a.view(func(tx store.Tx) (err error) {
		r, _, err = txn.Desired(tx, crdt.Key{Pact: scenario.PactName, Type: a.w.config.Pact.Record, Record: id, Field: field})
		return err
	})
	return r
}

// loseStore restarts the agent with an empty store and its recovery key.
func (a *agent) loseStore() {
	a.w.tracef("%s loses its store", a.site())
	a.view(func(tx store.Tx) (err error) { a.recoveryKey, _, err = txn.RecoveryKey(tx); return err })
	a.replaceStore(store.NewMemory())
}

// restoreStore restarts the agent on an earlier copy of its store.
func (a *agent) restoreStore(to *store.Memory) {
	a.w.tracef("%s is restored from an old store", a.site())
	a.replaceStore(to)
}

// replaceStore restarts the agent on another store. For the oracle, that counts as a crash.
func (a *agent) replaceStore(with *store.Memory) {
	a.crashes++
	a.markAllKeysLost()
	a.store = with
	if a.w.faultsActive && a.rotations > 0 {
		a.setKeys(a.w.rng.IntN(a.rotations + 1)) // the keys are restored or lost with the store
	}
	a.open()
}
