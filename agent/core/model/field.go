package model

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// IsCounter reports whether f is a counter.
func IsCounter(p *pact.Pact, f crdt.Field) bool {
	field, ok := p.Field(f)
	return ok && field.Type == pact.TypeCounter
}

// VisibleField returns the counter that a share or baseline register belongs to. It returns other
// fields unchanged.
func VisibleField(register crdt.Field) crdt.Field {
	if f, _, ok := register.ShareOf(); ok {
		return f
	}
	if f, ok := register.BaselineOf(); ok {
		return f
	}
	return register
}
