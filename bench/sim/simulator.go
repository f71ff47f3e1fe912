package sim

import (
	"fmt"
	"runtime/debug"

	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/bench/sim/trace"
)

// Simulator runs seeds. It is safe for concurrent use.
type Simulator struct{ configs *scenario.Configs }

// New returns a Simulator.
func New() (*Simulator, error) {
	configs, err := scenario.LoadConfigs()
	if err != nil {
		return nil, err
	}
	return &Simulator{configs}, nil
}

// Options configures a run.
type Options struct {
	// KeepTrace records the trace as text. It does not change the run.
	KeepTrace bool
	// Script selects a part of the run.
	Script Script
	// InMemory uses memory stores even if the plan has torn writes. It does not change the run.
	InMemory bool
}

// Result is the outcome of a run.
type Result struct {
	Seed     uint64
	Scenario string // description of the plan
	// Hash covers all store writes, hub log entries and clock changes, in order.
	Hash [32]byte
	// EffectHash covers the effects of the core and the ops that reached the hub, in order. Unlike
	// Hash, it does not depend on storage formats.
	EffectHash   [32]byte
	Violation    *Violation // nil if all invariants held
	Trace        []string   // lines relevant to the violation, if the trace was kept
	Edits        int        // changes by users
	Ops          int        // distinct ops proposed to the hub
	Attestations int        // attestations that the hub applied
	Writes       int        // write calls to systems
	Steps        int        // events processed by agent cores
	Torn         int        // commits of real stores that were partly written

	actions, faults int // the numbers that a script selects from
}

// Violation describes a violated invariant.
type Violation struct {
	Invariant string
	Message   string
	Filter    []string // strings that select the relevant lines of the trace
}

// String returns the invariant and the message.
func (v *Violation) String() string { return v.Invariant + ": " + v.Message }

// maxTraceLines limits Result.Trace.
const maxTraceLines = 400

// Run simulates one seed.
func (s *Simulator) Run(seed uint64, o Options) (res Result) {
	w := &world{
		seed: seed, script: o.Script, rng: scenario.Rand(seed, 0), nowMillis: startMillis,
		truth: newGroundTruth(), trace: trace.New(startMillis, o.KeepTrace),
	}
	w.plan = scenario.Draw(seed, w.rng)
	w.config = s.configs.For(&w.plan)
	res.Seed, res.Scenario = seed, w.plan.String()
	res.actions, res.faults = w.plan.Actions, len(w.plan.Disablers())
	w.plan.Disable(o.Script.Without)
	defer func() {
		if p := recover(); p != nil {
			v, ok := p.(*Violation)
			if !ok {
				v = &Violation{Invariant: "panic", Message: fmt.Sprintf("%v\n%s", p, debug.Stack())}
			}
			res.Violation = v
			names := v.Filter
			if len(names) > 0 { // add the events that affect all records
				names = append([]string{"crashes", "restore", "set back", "loses", "faults end"}, names...)
			}
			res.Trace = w.trace.Filter(names, maxTraceLines)
		}
		res.Hash, res.EffectHash = w.trace.Hashes()
		res.Edits, res.Steps, res.Torn = w.truth.changes, w.steps, w.removeTornStores()
		if w.hub != nil {
			res.Ops, res.Attestations = len(w.hub.ops), w.hub.countAttestations()
		}
		for _, sys := range w.systems {
			res.Writes += sys.writes
		}
	}()
	w.build(seed, w.plan.TornWrites && !o.InMemory)
	w.runActions()
	w.heal()
	w.drain()
	next := followUp{finalState: w.checkInvariants()}
	next.run()
	return res
}
