package sim

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/crdt"
)

// followUp drives the second phase of a run (see scenario.FollowUp), starting from the state that
// the oracle has checked.
type followUp struct {
	*finalState
	focus []crdt.RecordID // the records that users edit
}

// run runs the plan's follow-up on records that exist in every system.
func (f *followUp) run() {
	live := slices.DeleteFunc(slices.Clone(f.records), func(id crdt.RecordID) bool {
		return f.deleted[id] || slices.ContainsFunc(f.systems, func(sys *system) bool { return f.truth.deleted[place{sys, f.links[sys][id]}] })
	})
	if len(live) == 0 || len(live) == 1 && f.plan.FollowUp == scenario.RecordMerge {
		return
	}
	f.rng.Shuffle(len(live), func(i, j int) { live[i], live[j] = live[j], live[i] })
	f.inFollowUp, f.focus = true, live[:min(2, len(live))]
	switch sys := f.randomSystem(); f.plan.FollowUp {
	case scenario.SystemRestore:
		f.runSystemRestore(sys)
	case scenario.RecordMove:
		f.runMove(sys, live[0])
	case scenario.RecordMerge:
		f.runMerge(sys, live[0], live[1])
	case scenario.Unlink:
		f.runUnlink(sys, live[0])
	case scenario.StoreRecovery:
		f.runStoreRecovery(sys)
	}
}

func (w *world) randomSystem() *system { return oneOf(w, w.systems) }

// runFaults enables all faults for 80 actions and leaves work in progress. Users edit the records
// in f.focus in all systems except idle, which may be nil.
func (f *followUp) runFaults(idle *system) {
	f.faultsActive = true
	for _, sys := range f.systems {
		sys.mem.SetFaults(slices.Concat(sys.plan.Quirks, sys.plan.Faults)...)
	}
	for range 80 {
		a := oneOf(f.world, f.agents)
		if a.session == nil {
			a.connect()
		}
		if roll := f.rng.IntN(100); roll >= userActionPercent {
			f.runAction(a, roll)
		} else if sys := f.randomSystem(); sys != idle && len(f.focus) > 0 {
			f.changeRecord(place{sys, f.links[sys][oneOf(f.world, f.focus)]})
		}
		if f.deliverWebhook(); f.rng.IntN(40) == 0 {
			f.catchUp()
		}
	}
	f.faultsActive = false
}

// runFaultsAndDrain calls runFaults, ends the faults and drains.
func (f *followUp) runFaultsAndDrain(idle *system) {
	f.runFaults(idle)
	f.heal()
	f.drain()
}

// runNextDay calls runFaultsAndDrain a day later, when agents start a sweep.
func (f *followUp) runNextDay(idle *system) {
	f.advance((24 * time.Hour).Milliseconds())
	f.runFaultsAndDrain(idle)
	for range 1 + f.truth.creates/minQuietRounds { // a sweep reads one record per round
		f.drain()
	}
}
