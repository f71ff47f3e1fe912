package plan

import "testing"

func TestCounterChange(t *testing.T) {
	history := func(steps ...Step) CounterHistory { return CounterHistory{Complete: true, Steps: steps} }
	// In every row, the shadow has the number 10.
	for _, row := range []struct {
		name   string
		facts  CounterChange
		action CounterAction
		delta  int64
	}{
		{"unchanged", CounterChange{Sends: true, Current: 10}, CounterNothing, 0},
		{"the difference is the delta", CounterChange{Sends: true, Current: 7}, CounterEmit, -3},
		{"a receive-only field", CounterChange{Current: 7}, CounterNothing, 0},

		{"the agent's write", CounterChange{Sends: true, Current: 15, History: history(Step{10, 15, true})}, CounterNothing, 0},
		{"edits before and after the agent's write", CounterChange{Sends: true, Current: 12, History: history(Step{10, 9, false}, Step{9, 14, true}, Step{14, 12, false})}, CounterEmit, -3},
		{"an edit cancels the agent's write", CounterChange{Sends: true, Current: 10, History: history(Step{10, 15, true}, Step{15, 10, false})}, CounterEmit, -5},
		{"a history with a gap", CounterChange{Sends: true, Current: 15, History: history(Step{11, 15, true})}, CounterEmit, 5},
		{"a history that ends early", CounterChange{Sends: true, Current: 16, History: history(Step{10, 15, true})}, CounterEmit, 6},

		{"a late write has the same delta", CounterChange{Sends: true, Current: 15, LateDeltas: []int64{5}}, CounterAmbiguous, 0},
		{"a late write has another delta", CounterChange{Sends: true, Current: 15, LateDeltas: []int64{4}}, CounterEmit, 5},
		{"the history attributes the late write's delta to a user", CounterChange{Sends: true, Current: 15, LateDeltas: []int64{5}, History: history(Step{10, 15, false})}, CounterEmit, 5},
	} {
		row.facts.Previous = 10
		if action, delta := row.facts.Decide(); action != row.action || delta != row.delta {
			t.Errorf("%s: got %v %d, want %v %d", row.name, action, delta, row.action, row.delta)
		}
	}
}

func TestCounterReadBack(t *testing.T) {
	type facts = CounterReadBack
	table[facts, CounterAction]{
		{"a create", facts{Create: true, InHistory: true}, CounterFromWritten},
		{"a successful write", facts{Done: true}, CounterFromWritten},
		{"a successful write with a history", facts{Done: true, InHistory: true}, CounterFromHistory},
		{"an ambiguous write with a history", facts{InHistory: true}, CounterFromHistory},
		{"an ambiguous write left the record untouched", facts{Untouched: true}, CounterNothing},
		{"an ambiguous write without evidence", facts{}, CounterAmbiguous},
	}.run(t)
}
