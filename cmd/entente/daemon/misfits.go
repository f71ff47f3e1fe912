package daemon

import (
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// findMisfits returns the systems whose binding files do not fit terms.
func (p *Process) findMisfits(terms *pact.Pact) (all []*adminv1.BindingMisfit, err error) {
	misfits, err := config.FindMisfits(p.File, terms)
	for _, m := range misfits {
		all = append(all, &adminv1.BindingMisfit{System: m.System, Findings: problem.InFiles(m.Findings)})
	}
	return all, err
}
