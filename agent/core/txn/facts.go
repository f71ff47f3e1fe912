package txn

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/crdt"
)

// Facts is the memory of the state for which a step computes a plan. It is reused, because each record has a dozen plans.
type Facts struct {
	state   plan.State
	fields  map[crdt.Field]*plan.FieldState
	all     []*plan.FieldState // the first len(fields) are in use
	scratch plan.Scratch
}

// Reset returns an empty state. The previous one becomes invalid.
func (f *Facts) Reset() *plan.State {
	clear(f.fields)
	f.state = plan.State{}
	f.state.Scratch = &f.scratch
	return &f.state
}

// Field returns the facts about a field in the result of Reset. It adds them if there are none.
func (f *Facts) Field(name crdt.Field) *plan.FieldState {
	if found := f.fields[name]; found != nil {
		return found
	}
	if f.fields == nil {
		f.fields = map[crdt.Field]*plan.FieldState{}
	}
	if len(f.all) == len(f.fields) {
		f.all = append(f.all, new(plan.FieldState))
	}
	added := f.all[len(f.fields)]
	*added, f.fields[name], f.state.Fields = plan.FieldState{}, added, f.fields
	return added
}
