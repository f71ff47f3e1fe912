package daemon

import (
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/agent/setup"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// OwnHub is the agent's first hub, if that runs in the same process.
type OwnHub interface {
	pacts.OwnHub
	setup.OwnHub
	// Problems returns the hub's problems, which become the agent's, because nobody else watches this hub.
	Problems() []*adminv1.Problem
}

// problems returns those that the agent does not find by itself.
func (p *Process) problems() []*adminv1.Problem {
	all := setup.RecoveryProblems(p.File)
	if p.ownHub != nil {
		all = append(all, p.ownHub.Problems()...)
	}
	return all
}
