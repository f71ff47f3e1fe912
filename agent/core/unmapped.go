package core

import (
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// outgoingValue returns the pact value to send for local values of f. It is null for a person whom
// the binding cannot map, such as a group, so that no partner keeps the previous one.
func (v *recordCtx) outgoingValue(f crdt.Field, local tuple) (value.Value, *Problem) {
	val, problem := v.sys.Binding.Get(f, local)
	if problem != nil && problem.Clear {
		return value.Null(), nil
	}
	return val, problem
}

// hasUnmappedPerson reports whether a person field is set, but is sent as empty.
func (v *recordCtx) hasUnmappedPerson(f crdt.Field, local tuple) bool {
	if field, ok := v.pact.Field(f); !ok || field.Type != pact.TypePerson {
		return false
	}
	val, problem := v.outgoingValue(f, local)
	return problem == nil && val.IsNull() && slices.ContainsFunc(v.sys.Binding.Locals(f), func(name string) bool {
		return !trimTextValue(local[name]).IsNull()
	})
}

// addressHidden reports whether f still has the same person, whose e-mail address the
// system has stopped showing: the value differs, but the history has no new change.
func (s *step) addressHidden(v *recordCtx, f crdt.Field, observed tuple) (bool, error) {
	sh, locals := v.shadow.Fields[f], v.sys.Binding.Locals(f)
	if sh.Observed == nil || sh.Debounce != nil || v.released || !historyCovers(&v.sys.Capabilities, locals) || !v.hasUnmappedPerson(f, observed) {
		return false, nil
	}
	marked := v.shadow.HistoryID == ""
	for _, c := range slices.Backward(v.rec.History) {
		if c.ID == v.shadow.HistoryID && c.ID != "" {
			marked = true
			break
		}
		if slices.Contains(locals, c.Field) {
			return false, nil
		}
	}
	// A history may leave out changes to hidden users, so the previous person must be absent too.
	if last, ok := lastChange(v.rec.History, locals); !marked || ok && !last.New.Equal(observed[last.Field]) {
		return false, nil
	}
	_, held, err := s.loadHold(v.system, v.shadow.ID, f) // a held edit is older than the mark
	return !held, err
}
