package daemon

import (
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// findMisfits returns the systems whose binding files do not fit terms.
func (p *Process) findMisfits(terms *pact.Pact) (all []*adminv1.BindingMisfit, err error) {
	misfits, err := config.FindMisfits(p.File, terms)
	for _, m := range misfits {
		misfit := &adminv1.BindingMisfit{System: m.System}
		for _, f := range m.Findings {
			misfit.Findings = append(misfit.Findings, &adminv1.ConfigFinding{
				Code: f.Code, File: f.File, Line: uint32(f.Line), Column: uint32(f.Column), Path: f.Path, Message: f.Message, Suggestion: f.Suggestion,
			})
		}
		all = append(all, misfit)
	}
	return all, err
}
