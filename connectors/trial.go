package connectors

import (
	"strings"

	"github.com/entente-sync/entente/crdt/value"
)

// A trial record is one that a user creates with "entente doctor --trial". It has two marks, because
// not every system stores a correlation key, and users can edit a text.
const (
	// TrialText begins a text field of a trial record.
	TrialText = "entente-trial-"
	// TrialCorrelation is the first half of a trial record's correlation key.
	TrialCorrelation = "e27e27e07a1a17e5"
)

// IsTrial reports whether r is a trial record, which must never be shared. A record with the correlation
// key of an agent is none, whatever text a partner has given it.
func (r *Record) IsTrial() bool {
	if len(r.Correlation) == 2*len(TrialCorrelation) {
		return strings.HasPrefix(r.Correlation, TrialCorrelation)
	}
	for _, v := range r.Fields {
		if v.Kind() == value.KindText && strings.HasPrefix(v.AsText(), TrialText) {
			return true
		}
	}
	return false
}
