package agents

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/entente-sync/entente/bench/chaos"
)

// Class is a kind of fault.
type Class string

// The fault classes. All but the first three affect one site.
const (
	KillHub           Class = "kill -9 of the hub"
	KillAll           Class = "kill -9 of hub and agents"
	PauseHub          Class = "pause the hub"
	KillAgent         Class = "kill -9 of an agent"
	KillTwice         Class = "kill -9 of an agent, and again while it recovers"
	PauseAgent        Class = "pause an agent"
	CutFromHub        Class = "cut an agent off from the hub"
	HalfOpen          Class = "half-open connection to the hub"
	SystemUnreachable Class = "system unreachable, pending responses lost"
	LostResponses     Class = "responses lost after the write"
	SystemBusy        Class = "system returns 429"
	SystemDown        Class = "system returns 503"
	SystemHangs       Class = "system hangs"
)

// Classes returns all fault classes.
func Classes() []Class {
	return []Class{
		KillHub, KillAll, PauseHub, KillAgent, KillTwice, PauseAgent, CutFromHub, HalfOpen,
		SystemUnreachable, LostResponses, SystemBusy, SystemDown, SystemHangs,
	}
}

// Fault is one fault of a plan.
type Fault struct {
	Class Class
	Site  string        // of the affected agent or system
	At    time.Duration // since the round began
	For   time.Duration
}

// String describes the fault.
func (f Fault) String() string {
	return fmt.Sprintf("%d ms for %d ms: %s (%s)", f.At.Milliseconds(), f.For.Milliseconds(), f.Class, f.Site)
}

// maxFaultStart is the latest time in a round at which a fault begins.
const maxFaultStart = 1200 * time.Millisecond

// Plan returns the faults of a round, sorted by time. It is deterministic. Every class occurs
// within as many rounds as there are classes.
func Plan(seed uint64, round int) []Fault {
	classes := Classes()
	first, rng := chaos.Draw(classes, seed, round)
	faults := []Fault{fault(first, rng)}
	for rng.IntN(2) == 0 && len(faults) < 3 {
		faults = append(faults, fault(classes[rng.IntN(len(classes))], rng))
	}
	slices.SortFunc(faults, func(a, b Fault) int { return int(a.At - b.At) })
	return faults
}

func fault(c Class, rng *rand.Rand) Fault {
	f := Fault{
		Class: c, Site: sites()[rng.IntN(2)],
		At:  time.Duration(rng.Int64N(int64(maxFaultStart))),
		For: 100*time.Millisecond + time.Duration(rng.Int64N(int64(900*time.Millisecond))),
	}
	if c == SystemUnreachable { // long enough for the agent to try to write the other site's changes
		f.For += time.Second
	}
	return f
}
