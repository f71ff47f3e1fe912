package memory

import (
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// SetWorkflows restricts how connectors may change the given fields; users are not
// restricted. Reads return the workflows in Record.Workflows. The status "" stands
// for an empty field and for a record that is being created. The caller must not
// modify byField afterward.
func (s *System) SetWorkflows(byField map[string]connectors.Workflow) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.workflows = byField
}

// allowsTransition reports whether a field of r may be set to v. r is nil for a create.
func (s *System) allowsTransition(r *record, field string, v value.Value) bool {
	w, restricted := s.workflows[field]
	from := ""
	if r != nil {
		from = r.fields[field].AsText()
	}
	return !restricted || from == v.AsText() || slices.Contains(w[from], v.AsText())
}
