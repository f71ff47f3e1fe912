package core

import (
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// outgoingValue returns the pact value to send for local values of f. It is null for a person whom
// the binding cannot map, such as a group, so that no partner keeps the previous one.
func (rc *recordCtx) outgoingValue(f crdt.Field, local tuple) (value.Value, *Problem) {
	val, problem := rc.sys.Binding.Get(f, local)
	if problem != nil && problem.Clear {
		return value.Null(), nil
	}
	return val, problem
}

// hasUnmappedPerson reports whether a person field is set, but is sent as empty.
func (rc *recordCtx) hasUnmappedPerson(f crdt.Field, local tuple) bool {
	if field, ok := rc.pact.Field(f); !ok || field.Type != pact.TypePerson {
		return false
	}
	val, problem := rc.outgoingValue(f, local)
	return problem == nil && val.IsNull() && slices.ContainsFunc(rc.sys.Binding.Locals(f), func(name string) bool {
		return !trimTextValue(local[name]).IsNull()
	})
}

// addressHidden reports whether f still has the same person, whose e-mail address the
// system has stopped showing: the value differs, but the history has no new change.
func (t *step) addressHidden(rc *recordCtx, f crdt.Field, observed tuple) (bool, error) {
	sh, locals := rc.shadow.Fields[f], rc.sys.Binding.Locals(f)
	if sh.Observed == nil || sh.Debounce != nil || rc.released || !historyCovers(&rc.sys.Capabilities, locals) || !rc.hasUnmappedPerson(f, observed) {
		return false, nil
	}
	marked := rc.shadow.HistoryID == ""
	for _, c := range slices.Backward(rc.rec.History) {
		if c.ID == rc.shadow.HistoryID && c.ID != "" {
			marked = true
			break
		}
		if slices.Contains(locals, c.Field) {
			return false, nil
		}
	}
	// A history may leave out changes to hidden users, so the previous person must be absent too.
	if last, ok := lastChange(rc.rec.History, locals); !marked || ok && !last.New.Equal(observed[last.Field]) {
		return false, nil
	}
	_, held, err := t.loadHold(rc.system, rc.shadow.ID, f) // a held edit is older than the mark
	return !held, err
}
