package daemon

import (
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/agent/setup"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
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
	all := append(setup.RecoveryProblems(p.File), p.notifications.Problems()...)
	if p.ownHub != nil {
		all = append(all, p.ownHub.Problems()...)
	}
	if p.taskProblems == nil {
		return all
	}
	// A directory that takes no backups fails the hub and a task alike.
	return append(all, lists.Without(p.taskProblems(), func(found *adminv1.Problem) bool { return problem.Has(all, found.Code) })...)
}
