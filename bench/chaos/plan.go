package chaos

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// Class is a kind of fault.
type Class string

// The fault classes.
const (
	KillOne      Class = "kill one"
	KillLeader   Class = "kill leader"
	KillTwo      Class = "kill two"
	KillAll      Class = "kill all"
	KillCatchUp  Class = "kill while catching up"
	PauseLeader  Class = "pause leader"
	PauseOne     Class = "pause follower"
	Partition    Class = "partition"
	OneWayCut    Class = "one-way cut"
	Isolation    Class = "isolate leader"
	Delay        Class = "delay"
	RateLimit    Class = "rate limit"
	HalfOpen     Class = "half-open connections"
	SlowDisk     Class = "slow disk"
	StalledDisk  Class = "stalled disk"
	FullDisk     Class = "full disk"
	FailedSync   Class = "failed sync"
	PowerOne     Class = "power loss, one"
	PowerAll     Class = "power loss, all"
	PowerTornOne Class = "power loss with torn writes, one"
	PowerTornAll Class = "power loss with torn writes, all"
	BitFlip      Class = "bit flip at rest"
	Restart      Class = "graceful restart"
)

// Classes returns all fault classes.
func Classes() []Class {
	return []Class{
		KillOne, KillLeader, KillTwo, KillAll, KillCatchUp, PauseLeader, PauseOne, Partition, OneWayCut, Isolation,
		Delay, RateLimit, HalfOpen, SlowDisk, StalledDisk, FullDisk, FailedSync,
		PowerOne, PowerAll, PowerTornOne, PowerTornAll, BitFlip, Restart,
	}
}

// combinable returns the classes that can be added to another fault.
func combinable() []Class {
	return []Class{KillOne, PauseLeader, PauseOne, OneWayCut, Delay, RateLimit, HalfOpen, SlowDisk, Restart}
}

// isExclusive reports whether a class must be the only fault of its round, because a damaged node
// is rebuilt from the other two.
func isExclusive(c Class) bool { return c == BitFlip || c == FailedSync }

// Role selects the node that a fault affects, by its role at the time of the fault.
type Role int

// The roles.
const (
	AnyNode Role = iota
	LeaderNode
	FollowerNode
)

// Fault is one fault of a plan.
type Fault struct {
	Class  Class
	At     time.Duration // since the round began
	For    time.Duration
	Role   Role
	Pick   int           // selects among the nodes that have the role
	Delay  time.Duration // of a message or a sync
	Rate   int           // bytes per second
	Spare  int64         // bytes that stay free
	Toward int           // for OneWayCut: 0 cuts off all other nodes, 1 only one
	Seed   uint64        // for the fault's own random choices
}

func (f Fault) String() string {
	roles := [...]string{"any", "leader", "follower"}
	s := fmt.Sprintf("%d ms %s (%s %d) for %d ms", f.At.Milliseconds(), f.Class, roles[f.Role], f.Pick, f.For.Milliseconds())
	if f.Delay > 0 {
		s += fmt.Sprintf(", delay %s", f.Delay)
	}
	if f.Rate > 0 {
		s += fmt.Sprintf(", %d B/s", f.Rate)
	}
	return s
}

// roundLength is the duration of a round's faults.
const roundLength = 1300 * time.Millisecond

// Plan returns the faults of one round. It is deterministic. Each class is the first fault once in
// as many rounds as there are classes.
func Plan(seed uint64, round int) []Fault {
	first, rng := Draw(Classes(), seed, round)
	faults := []Fault{fault(first, rng)}
	if !isExclusive(first) {
		for rng.IntN(2) == 0 && len(faults) < 3 {
			faults = append(faults, fault(oneOf(rng, combinable()), rng))
		}
	}
	return faults
}

func fault(c Class, rng *rand.Rand) Fault {
	f := Fault{
		Class: c, Pick: rng.IntN(3), Seed: rng.Uint64(),
		At:     time.Duration(100+rng.IntN(500)) * time.Millisecond,
		For:    time.Duration(100+rng.IntN(900)) * time.Millisecond,
		Toward: rng.IntN(2),
	}
	switch c {
	case KillLeader, PauseLeader, Isolation:
		f.Role = LeaderNode
	case PauseOne:
		f.Role = FollowerNode
	case KillCatchUp:
		f.Role, f.At, f.For = FollowerNode, 0, roundLength
	case Delay:
		f.Delay = time.Duration(2+rng.IntN(60)) * time.Millisecond
	case RateLimit:
		f.Rate = 10_000 + rng.IntN(300_000)
	case SlowDisk:
		f.Delay = time.Duration(5+rng.IntN(80)) * time.Millisecond
	case StalledDisk:
		f.Delay, f.For = time.Hour, roundLength
	case FullDisk:
		f.Spare = int64(rng.IntN(64 << 10))
	case BitFlip:
		f.At, f.For = 0, 0
	}
	if c == Partition || c == SlowDisk || c == StalledDisk || c == FullDisk || c == FailedSync || c == Restart {
		f.Role = Role(rng.IntN(3))
	}
	return f
}
