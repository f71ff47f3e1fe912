package rules

import "slices"

// CounterAction is the decision about a counter's change or write.
type CounterAction string

// Counter actions.
const (
	CounterNothing     CounterAction = "nothing"
	CounterEmit        CounterAction = "emit"         // add the delta to this agent's share
	CounterFromWritten CounterAction = "from written" // later deltas count from the written number
	CounterFromHistory CounterAction = "from history" // later deltas come from the history
	CounterAmbiguous   CounterAction = "ambiguous"    // hold the field; a guess could count a delta twice
)

// Step is one change of a counter in a system's history.
type Step struct {
	Old, New int64
	ByAgent  bool
}

// CounterHistory is the history of a counter since the last capture.
type CounterHistory struct {
	Complete bool // the system records the field, back to that capture
	Steps    []Step
}

// Delta sums the steps that were not made by the agent. ok is false unless the history leads from
// one number to the other without a gap.
func (h CounterHistory) Delta(from, to int64) (delta int64, ok bool) {
	for _, s := range h.Steps {
		if s.Old != from {
			return 0, false
		}
		if !s.ByAgent {
			delta += s.New - s.Old
		}
		from = s.New
	}
	return delta, h.Complete && from == to
}

// CounterChange describes a counter that has a shadow.
type CounterChange struct {
	Sends             bool // the binding sends the field
	Previous, Current int64
	History           CounterHistory
	LateDeltas        []int64 // deltas of writes that timed out and may still take effect
}

// Decide returns CounterEmit with the users' delta, CounterNothing or CounterAmbiguous.
func (c CounterChange) Decide() (action CounterAction, delta int64) {
	delta, inHistory := c.History.Delta(c.Previous, c.Current)
	if !inHistory {
		delta = c.Current - c.Previous
	}
	switch {
	case delta == 0, !c.Sends:
		return CounterNothing, 0
	case !inHistory && slices.Contains(c.LateDeltas, delta):
		return CounterAmbiguous, 0
	}
	return CounterEmit, delta
}

// CounterReadBack describes a counter in the first read after its write.
type CounterReadBack struct {
	Create    bool // the write created the record
	Done      bool // the write is known to have happened; otherwise it is ambiguous
	InHistory bool // the history leads from the number before the write to the current one
	Untouched bool // both the number and the record's revision are the same as before the write
}

// Decide returns from where later deltas are counted, CounterNothing if the write did not happen,
// or CounterAmbiguous.
func (r CounterReadBack) Decide() CounterAction {
	switch {
	case r.InHistory && !r.Create:
		return CounterFromHistory // the outcome of the write does not matter
	case r.Create, r.Done:
		return CounterFromWritten
	case r.Untouched:
		return CounterNothing
	}
	return CounterAmbiguous
}
