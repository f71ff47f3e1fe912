package agents

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Class is a kind of fault.
type Class string

// Classes of fault. Each but the first three and PauseHub meets one site.
const (
	KillHub     Class = "kill -9 of the hub"
	KillAll     Class = "kill -9 of hub and agents"
	PauseHub    Class = "pause the hub"
	KillAgent   Class = "kill -9 of an agent"
	KillTwice   Class = "kill -9 of an agent, and again while it recovers"
	PauseAgent  Class = "pause an agent"
	CutFromHub  Class = "cut an agent off from the hub"
	HalfOpen    Class = "half-open connection to the hub"
	SystemShut  Class = "system out of reach, answers under way lost"
	LostAnswers Class = "answers lost after the write"
	SystemBusy  Class = "system answers 429"
	SystemDown  Class = "system answers 503"
	SystemHangs Class = "system hangs"
)

// Classes returns all of them.
func Classes() []Class {
	return []Class{
		KillHub, KillAll, PauseHub, KillAgent, KillTwice, PauseAgent, CutFromHub, HalfOpen,
		SystemShut, LostAnswers, SystemBusy, SystemDown, SystemHangs,
	}
}

// Fault is one fault of a plan.
type Fault struct {
	Class Class
	Site  string        // of the agent or system that it meets
	At    time.Duration // since the round began
	For   time.Duration
}

// String is the fault for people.
func (f Fault) String() string {
	return fmt.Sprintf("%4d ms for %4d ms: %s (%s)", f.At.Milliseconds(), f.For.Milliseconds(), f.Class, f.Site)
}

// workMax is how long after its beginning a round may still begin faults.
const workMax = 1200 * time.Millisecond

// Plan returns the faults of a round, in order. It is a pure function, and in as
// many rounds as there are classes each comes once as the first that is drawn.
func Plan(seed uint64, round int) []Fault {
	classes := Classes()
	deck := rand.New(rand.NewPCG(seed, uint64(round/len(classes))))
	deck.Shuffle(len(classes), func(i, j int) { classes[i], classes[j] = classes[j], classes[i] })
	draw := rand.New(rand.NewPCG(seed, 1<<32+uint64(round)))
	faults := []Fault{fault(classes[round%len(classes)], draw)}
	for draw.IntN(2) == 0 && len(faults) < 3 {
		faults = append(faults, fault(classes[draw.IntN(len(classes))], draw))
	}
	slices.SortFunc(faults, func(a, b Fault) int { return int(a.At - b.At) })
	return faults
}

func fault(c Class, draw *rand.Rand) Fault {
	f := Fault{
		Class: c, Site: sites()[draw.IntN(2)],
		At:  time.Duration(draw.Int64N(int64(workMax))),
		For: 100*time.Millisecond + time.Duration(draw.Int64N(int64(900*time.Millisecond))),
	}
	if c == SystemShut { // long enough for what others do meanwhile to be written
		f.For += time.Second
	}
	return f
}

// planText is a round's plan for people.
func planText(faults []Fault) string {
	var lines []string
	for _, f := range faults {
		lines = append(lines, "  "+f.String())
	}
	return strings.Join(lines, "\n")
}
