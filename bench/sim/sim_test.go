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

// seedsDefault returns the number of seeds to run if SEEDS is not set.
func seedsDefault() uint64 {
	if testing.Short() {
		return 20
	}
	return 300
}

// collectPercent spares the collector: a world is small and lives for milliseconds.
const collectPercent = 800

// shrinkDefault bounds the runs that look for a smaller script of a failure.
const shrinkDefault = 400

// script is what SCRIPT says, the whole seed without it.
func script(t *testing.T) sim.Script {
	t.Helper()
	s, err := sim.ParseScript(os.Getenv("SCRIPT"))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func number(name string, otherwise uint64) uint64 {
	if n, err := strconv.ParseUint(os.Getenv(name), 10, 64); err == nil && n > 0 {
		return n
	}
	return otherwise
}

func lab(t *testing.T) *sim.Lab {
	t.Helper()
	l, err := sim.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// report replays a failed seed with its trace, which must be the same run.
func report(t *testing.T, l *sim.Lab, r sim.Result) {
	t.Helper()
	played := script(t)
	again := l.Run(r.Seed, sim.Options{Keep: true, Script: played})
	t.Errorf("SEED=%d breaks %s\nworld: %s\ntrace:\n%s", r.Seed, r.Violation, r.World, strings.Join(again.Story, "\n"))
	if again.Hash != r.Hash {
		t.Errorf("SEED=%d: run again it was another run", r.Seed)
	}
	if played.Only != nil || os.Getenv("SHRINK") == "0" {
		return
	}
	small := l.Shrink(r, int(number("SHRINK", shrinkDefault)))
	short := l.Run(r.Seed, sim.Options{Keep: true, Script: small})
	if short.Violation != nil {
		t.Errorf("SEED=%d SCRIPT=%s is %d actions that break %s\ntrace:\n%s", r.Seed, small, len(small.Only), short.Violation,
			strings.Join(short.Story, "\n"))
	}
}

// TestSeeds plays SEEDS seeds (or the one that SEED names) on every core.
func TestSeeds(t *testing.T) {
	l := lab(t)
	defer debug.SetGCPercent(debug.SetGCPercent(collectPercent))
	first, n := uint64(1), number("SEEDS", seedsDefault())
	if one := number("SEED", 0); one > 0 {
		first, n = one, 1
	}
	first = number("FROM", first)
	var next, ran, edits, ops, writes, steps, torn atomic.Uint64
	var group sync.WaitGroup
	var mu sync.Mutex
	var failed []sim.Result
	played := script(t)
	effects, stores := make([]byte, n*sha256.Size), make([]byte, n*sha256.Size)
	began := time.Now()
	for range runtime.GOMAXPROCS(0) {
		group.Go(func() {
			for {
				i := next.Add(1) - 1
				if i >= n {
					return
				}
				r := l.Run(first+i, sim.Options{Script: played})
				copy(effects[i*sha256.Size:], r.EffectHash[:])
				copy(stores[i*sha256.Size:], r.Hash[:])
				ran.Add(1)
				edits.Add(uint64(r.Edits))
				ops.Add(uint64(r.Ops))
				writes.Add(uint64(r.Writes))
				steps.Add(uint64(r.Steps))
				torn.Add(uint64(r.Torn))
				if r.Violation != nil {
					mu.Lock()
					t.Logf("seed %d: %s", r.Seed, r.Violation)
					if failed = append(failed, r); uint64(len(failed)) >= number("FAILURES", 1) {
						next.Store(n) // enough is known
					}
					mu.Unlock()
				}
			}
		})
	}
	group.Wait()
	for _, r := range failed {
		report(t, l, r)
	}
	// A refactoring must keep both hashes, and a change of storage formats the first.
	t.Logf("effect hash %.8x, store hash %.8x", sha256.Sum256(effects), sha256.Sum256(stores))
	took := time.Since(began).Seconds()
	t.Logf("%d seeds in %.1f s (%.1f seeds/s): %d edits, %d ops, %d writes, %d torn commits; %d steps, %.0f steps/s on each of %d cores",
		ran.Load(), took, float64(ran.Load())/took, edits.Load(), ops.Load(), writes.Load(), torn.Load(), steps.Load(),
		float64(steps.Load())/took/float64(runtime.GOMAXPROCS(0)), runtime.GOMAXPROCS(0))
}

// A seed belongs to the code that ran it; each of these has a test of its own in agent/core, too.
func TestSeedsThatOnceFailed(t *testing.T) {
	l := lab(t)
	for _, seed := range []uint64{
		4554, 32807, 33373, // an agent loses its disk, or gets an older one, between a create and the hub's hearing of it
		241,    // a label that the system respelled is removed elsewhere while the store is stale
		102110, // a create waits for a read that a wrong clock put off
		116904, // an older edit of a leader comes after the merge
	} {
		if r := l.Run(seed, sim.Options{}); r.Violation != nil {
			t.Errorf("SEED=%d breaks %s", seed, r.Violation)
		}
	}
}

// One seed is one run: whether the trace is kept or not, the hash is the same.
func TestReplay(t *testing.T) {
	l := lab(t)
	for seed := uint64(1); seed <= 10; seed++ {
		a, b := l.Run(seed, sim.Options{}), l.Run(seed, sim.Options{Keep: true})
		if a.Hash != b.Hash {
			t.Errorf("seed %d ran in two ways", seed)
		}
	}
	if a, b := l.Run(1, sim.Options{}), l.Run(2, sim.Options{}); a.Hash == b.Hash {
		t.Error("two seeds are one run")
	}
}

// The store in memory is the real one's twin: torn commits and all, a world is the same on both.
func TestRealStoresChangeNoRun(t *testing.T) {
	l, torn := lab(t), 0
	for seed := uint64(128); seed <= 6*128; seed += 128 {
		onDisk, twin := l.Run(seed, sim.Options{}), l.Run(seed, sim.Options{InMemory: true})
		if torn += onDisk.Torn; onDisk.Hash != twin.Hash {
			t.Errorf("seed %d is another run on real stores; it breaks %v", seed, onDisk.Violation)
		}
	}
	if torn == 0 {
		t.Error("no commit was torn")
	}
}

// A script is the same after it was written down, and one that leaves things out
// is a run like any other.
func TestScript(t *testing.T) {
	l := lab(t)
	s, err := sim.ParseScript(sim.Script{Only: []int{3, 17, 90, 91, 200}, Without: []int{0, 2}}.String())
	if err != nil || len(s.Only) != 5 || len(s.Without) != 2 {
		t.Fatalf("read %v: %v", s, err)
	}
	a, b := l.Run(5, sim.Options{Script: s}), l.Run(5, sim.Options{Script: s, Keep: true})
	if a.Hash != b.Hash || a.Violation != nil {
		t.Errorf("a script ran in two ways, or into %v", a.Violation)
	}
	if whole := l.Run(5, sim.Options{}); whole.Hash == a.Hash || whole.Steps <= a.Steps {
		t.Errorf("the script has %d steps, the seed %d", a.Steps, whole.Steps)
	}
	if _, err := sim.ParseScript("1,x"); err == nil {
		t.Error("x is a number")
	}
}
