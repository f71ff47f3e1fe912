package crdttest_test

import (
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
)

func chooser(t *rapid.T) func(int) int {
	return func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "choice") }
}

func TestNoEditIsSilentlyLost(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		sim := crdttest.NewSimulation(chooser(t))
		if err := sim.Run(80); err != nil {
			t.Fatal(err)
		}
	})
}

func TestNoEditIsLostWithReorderedAndRefusedOps(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		sim := crdttest.NewSimulation(chooser(t))
		sim.Unordered = true
		if err := sim.Run(80); err != nil {
			t.Fatal(err)
		}
	})
}

// Seeded runs can be longer than rapid's, which must be able to shrink.
func TestLongHistories(t *testing.T) {
	seeds := uint64(300)
	if testing.Short() {
		seeds = 30
	}
	for seed := range seeds {
		sim := crdttest.NewSimulation(rand.New(rand.NewPCG(seed, 1)).IntN)
		sim.Unordered = seed%3 == 0
		if err := sim.Run(400); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// The simulation must detect each bug that the conflict rule exists to avoid.
func TestSimulationDetectsBrokenRules(t *testing.T) {
	bugs := map[string]func(sim *crdttest.Simulation){
		"the same author implies seen": func(sim *crdttest.Simulation) {
			sim.Log.Classify = func(cur, op *crdt.Register, l crdt.Lineage, preds []crdt.OpID) crdt.Verdict {
				v := crdt.Classify(cur, op, l, preds)
				if v == crdt.VerdictWon && cur.Op.Author == op.Op.Author {
					return crdt.VerdictReplace
				}
				return v
			}
		},
		"a greater stamp implies seen": func(sim *crdttest.Simulation) {
			sim.Log.Classify = func(cur, op *crdt.Register, l crdt.Lineage, preds []crdt.OpID) crdt.Verdict {
				if v := crdt.Classify(cur, op, l, preds); v != crdt.VerdictWon {
					return v
				}
				return crdt.VerdictReplace
			}
		},
		"a lesser stamp implies superseded": func(sim *crdttest.Simulation) {
			sim.Log.Classify = func(cur, op *crdt.Register, l crdt.Lineage, preds []crdt.OpID) crdt.Verdict {
				if v := crdt.Classify(cur, op, l, preds); v != crdt.VerdictLost {
					return v
				}
				return crdt.VerdictSuperseded
			}
		},
		"an origin covers the next offset too": func(sim *crdttest.Simulation) {
			sim.Log.Classify = func(cur, op *crdt.Register, l crdt.Lineage, preds []crdt.OpID) crdt.Verdict {
				off := *op
				if !off.Op.Base.Origin.IsZero() {
					off.Op.Base.Origin.Offset += 2
				}
				return crdt.Classify(cur, &off, l, preds)
			}
		},
		"offsets compare across epochs": func(sim *crdttest.Simulation) {
			sim.Log.Classify = func(cur, op *crdt.Register, l crdt.Lineage, preds []crdt.OpID) crdt.Verdict {
				c, o := *cur, *op
				c.Origin.Epoch, o.Op.Base.Origin.Epoch = min(c.Origin.Epoch, 1), min(o.Op.Base.Origin.Epoch, 1)
				return crdt.Classify(&c, &o, l, preds)
			}
		},
		"the predecessor is ignored": func(sim *crdttest.Simulation) {
			sim.Log.Classify = func(cur, op *crdt.Register, l crdt.Lineage, preds []crdt.OpID) crdt.Verdict {
				blind := *op
				blind.Op.Base.Pred = crdt.OpID{}
				return crdt.Classify(cur, &blind, l, preds)
			}
		},
		"a losing op's offset is its origin": func(sim *crdttest.Simulation) { sim.LoserOffsets = true },
	}
	for name, inject := range bugs {
		found := false
		for seed := uint64(0); seed < 400 && !found; seed++ {
			sim := crdttest.NewSimulation(rand.New(rand.NewPCG(seed, 2)).IntN)
			inject(sim)
			found = sim.Run(120) != nil
		}
		if !found {
			t.Errorf("%s: not found in 400 histories", name)
		}
	}
}
