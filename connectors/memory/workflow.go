package memory

import (
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// SetWorkflows makes connectors move these fields only along their workflows, which
// reads then tell. The status "" is that of an empty field, and of a record before its
// create. Users are not bound. The caller does not change byField afterwards.
func (s *System) SetWorkflows(byField map[string]connectors.Workflow) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.workflows = byField
}

// moves reports whether a field of r, nil before a create, may be set to v.
func (s *System) moves(r *record, field string, v value.Value) bool {
	w, bound := s.workflows[field]
	from := ""
	if r != nil {
		from = r.fields[field].AsText()
	}
	return !bound || from == v.AsText() || slices.Contains(w[from], v.AsText())
}
