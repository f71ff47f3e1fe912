package sim_test

import (
	"crypto/sha256"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/sim"
)

// defaultSeeds returns the number of seeds to run if SEEDS is not set.
func defaultSeeds() uint64 {
	if testing.Short() {
		return 20
	}
	return 300
}

func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // a run is small and takes milliseconds
	m.Run()
}

// defaultShrinkRuns limits the search for a smaller script if SHRINK is not set.
const defaultShrinkRuns = 400

// envScript parses the environment variable SCRIPT.
func envScript(t *testing.T) sim.Script {
	t.Helper()
	s, err := sim.ParseScript(os.Getenv("SCRIPT"))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func envNumber(name string, otherwise uint64) uint64 {
	if n, err := strconv.ParseUint(os.Getenv(name), 10, 64); err == nil && n > 0 {
		return n
	}
	return otherwise
}

func newSimulator(t *testing.T) *sim.Simulator {
	t.Helper()
	s, err := sim.New()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// report replays a failed seed to print its trace, and then shrinks it.
func report(t *testing.T, s *sim.Simulator, r sim.Result) {
	t.Helper()
	script := envScript(t)
	again := s.Run(r.Seed, sim.Options{KeepTrace: true, Script: script})
	t.Errorf("SEED=%d violates %s\nscenario: %s\ntrace:\n%s", r.Seed, r.Violation, r.Scenario, strings.Join(again.Trace, "\n"))
	if again.Hash != r.Hash {
		t.Errorf("SEED=%d: the replay differs from the first run", r.Seed)
	}
	if script.Only != nil || os.Getenv("SHRINK") == "0" {
		return
	}
	small := s.Shrink(r, int(envNumber("SHRINK", defaultShrinkRuns)))
	short := s.Run(r.Seed, sim.Options{KeepTrace: true, Script: small})
	if short.Violation != nil {
		t.Errorf("SEED=%d SCRIPT=%s has %d actions and violates %s\ntrace:\n%s", r.Seed, small, len(small.Only), short.Violation,
			strings.Join(short.Trace, "\n"))
	}
}

// TestSeeds runs SEEDS seeds in parallel, or the single seed SEED.
func TestSeeds(t *testing.T) {
	s := newSimulator(t)
	first, n := uint64(1), envNumber("SEEDS", defaultSeeds())
	if seed := envNumber("SEED", 0); seed > 0 {
		first, n = seed, 1
	}
	first = envNumber("FROM", first)
	var next, ran, edits, ops, attestations, writes, steps, torn atomic.Uint64
	var group sync.WaitGroup
	var mu sync.Mutex
	var failed []sim.Result
	script := envScript(t)
	effects, stores := make([]byte, n*sha256.Size), make([]byte, n*sha256.Size)
	began := time.Now()
	for range runtime.GOMAXPROCS(0) {
		group.Go(func() {
			for {
				i := next.Add(1) - 1
				if i >= n {
					return
				}
				r := s.Run(first+i, sim.Options{Script: script})
				copy(effects[i*sha256.Size:], r.EffectHash[:])
				copy(stores[i*sha256.Size:], r.Hash[:])
				ran.Add(1)
				edits.Add(uint64(r.Edits))
				ops.Add(uint64(r.Ops))
				attestations.Add(uint64(r.Attestations))
				writes.Add(uint64(r.Writes))
				steps.Add(uint64(r.Steps))
				torn.Add(uint64(r.Torn))
				if r.Violation != nil {
					mu.Lock()
					t.Logf("seed %d: %s", r.Seed, r.Violation)
					if failed = append(failed, r); uint64(len(failed)) >= envNumber("FAILURES", 1) {
						next.Store(n) // stop all workers
					}
					mu.Unlock()
				}
			}
		})
	}
	group.Wait()
	for _, r := range failed {
		report(t, s, r)
	}
	// A refactoring must keep both hashes. A change of storage formats must keep the effect hash.
	t.Logf("effect hash %.8x, store hash %.8x", sha256.Sum256(effects), sha256.Sum256(stores))
	took := time.Since(began).Seconds()
	t.Logf("%d seeds in %.1f s (%.1f seeds/s): %d edits, %d ops (%d attestations), %d writes, %d torn commits; %d steps, %.0f steps/s on each of %d cores",
		ran.Load(), took, float64(ran.Load())/took, edits.Load(), ops.Load(), attestations.Load(), writes.Load(), torn.Load(), steps.Load(),
		float64(steps.Load())/took/float64(runtime.GOMAXPROCS(0)), runtime.GOMAXPROCS(0))
}

// Each of these seeds once found a bug. A code change can alter what a seed exercises, so each bug
// also has a test in agent/core.
func TestRegressionSeeds(t *testing.T) {
	t.Parallel()
	s := newSimulator(t)
	for _, seed := range []uint64{
		4554, 32807, 33373, // a store is lost or restored after a create and before the hub receives it
		241,    // a label that the system normalized is removed elsewhere while the store is stale
		102110, // a create waits for a read that a wrong clock postponed
		740,    // two sites change a counter by the same amount while a store is stale
		141,    // the agent's write empties a set that has a held mismatch
		116904, // an older edit of the merge target arrives after the merge
		537,    // a reference that a create left out is cleared before the create is confirmed; only this seed tests it
		622,    // a comment is copied before a status, has a later stamp, and sets off a rule; only this seed tests it
		1694,   // an original is readable again while its copy is hidden
		1931,   // a rule that is reverted sets the pact's new value, and the store is restored; only this seed tests it
	} {
		if r := s.Run(seed, sim.Options{}); r.Violation != nil {
			t.Errorf("SEED=%d violates %s", seed, r.Violation)
		}
	}
}

// A seed always produces the same run, with or without a trace.
func TestReplay(t *testing.T) {
	t.Parallel()
	s := newSimulator(t)
	for seed := uint64(1); seed <= 10; seed++ {
		a, b := s.Run(seed, sim.Options{}), s.Run(seed, sim.Options{KeepTrace: true})
		if a.Hash != b.Hash {
			t.Errorf("seed %d is not deterministic", seed)
		}
	}
	if a, b := s.Run(1, sim.Options{}), s.Run(2, sim.Options{}); a.Hash == b.Hash {
		t.Error("two seeds produced the same run")
	}
}

// A run is the same on the memory store and on real stores with torn commits. Only multiples of 128
// have those; see scenario.Plan.drawTornWrites.
func TestRealStoresMatchMemoryStore(t *testing.T) {
	t.Parallel()
	s, torn := newSimulator(t), 0
	for seed := uint64(128); seed <= 6*128; seed += 128 {
		onDisk, inMemory := s.Run(seed, sim.Options{}), s.Run(seed, sim.Options{InMemory: true})
		if torn += onDisk.Torn; onDisk.Hash != inMemory.Hash {
			t.Errorf("seed %d runs differently on real stores; violation: %v", seed, onDisk.Violation)
		}
	}
	if torn == 0 {
		t.Error("no commit was torn")
	}
}

// A script survives formatting and parsing, and a partial run is deterministic.
func TestScript(t *testing.T) {
	simulator := newSimulator(t)
	s, err := sim.ParseScript(sim.Script{Only: []int{3, 17, 90, 91, 200}, Without: []int{0, 2}}.String())
	if err != nil || len(s.Only) != 5 || len(s.Without) != 2 {
		t.Fatalf("read %v: %v", s, err)
	}
	a, b := simulator.Run(5, sim.Options{Script: s}), simulator.Run(5, sim.Options{Script: s, KeepTrace: true})
	if a.Hash != b.Hash || a.Violation != nil {
		t.Errorf("the script is not deterministic, or fails: %v", a.Violation)
	}
	if whole := simulator.Run(5, sim.Options{}); whole.Hash == a.Hash || whole.Steps <= a.Steps {
		t.Errorf("the script has %d steps, the seed %d", a.Steps, whole.Steps)
	}
	if _, err := sim.ParseScript("1,x"); err == nil {
		t.Error("ParseScript accepted an invalid number")
	}
}
