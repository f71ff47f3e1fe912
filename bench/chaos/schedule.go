package chaos

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"
)

// Draw returns the class whose turn it is in a round, and the source of the round's other choices. Each class
// has one turn in as many rounds as there are classes. Draw shuffles classes in place.
func Draw[C any](classes []C, seed uint64, round int) (C, *rand.Rand) {
	order := rand.New(rand.NewPCG(seed, uint64(round/len(classes))))
	order.Shuffle(len(classes), func(i, j int) { classes[i], classes[j] = classes[j], classes[i] })
	return classes[round%len(classes)], rand.New(rand.NewPCG(seed, 1<<32+uint64(round)))
}

// oneOf returns a random element.
func oneOf[T any](rng *rand.Rand, list []T) T { return list[rng.IntN(len(list))] }

// Schedule has the actions of a round. The zero value has none.
type Schedule struct{ steps []step }

type step struct {
	at time.Duration
	do func()
}

// Add schedules an action for a time since the round began. An action may call Add.
func (s *Schedule) Add(at time.Duration, do func()) {
	s.steps = append(s.steps, step{at, do})
	slices.SortStableFunc(s.steps, func(a, b step) int { return cmp.Compare(a.at, b.at) })
}

// Run performs each action at its time, and returns after the last one.
func (s *Schedule) Run() {
	for began := time.Now(); len(s.steps) > 0; {
		next := s.steps[0]
		s.steps = s.steps[1:]
		time.Sleep(next.at - time.Since(began))
		next.do()
	}
}

// End drops the remaining actions.
func (s *Schedule) End() { s.steps = nil }
