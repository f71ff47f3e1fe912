package daemon

import (
	"context"
	"net/http"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// mountServices adds the admin services that outlive a reload, such as those that edit the agent's
// files. All fields of p are set when it is called.
func (p *Process) mountServices(mux *http.ServeMux) {
	p.console.Handle(mux)
	p.Pacts.Handle(mux)
	p.files = setup.New(setup.Config{
		File: p.File, Runtime: p.Runtime, Pacts: p.Pacts, Commit: p.Supervisor.Commit, Audit: p.Audit, Now: time.Now,
		FormerPairs: p.Supervisor.FormerPairs, FindLinked: p.Supervisor.FindLinked, CountReceived: p.Supervisor.CountReceived,
		WasUsed: p.Supervisor.WasUsed, Hub: p.ownHub, Agent: admin.Bind(adminrpc.NewLocalClient(mux)),
	})
	p.files.LoadDrafts(p.Initial.Config.Dir)
	p.files.Handle(mux)
	settings := setup.NewSettings(p.files, p.ownHub, p.console)
	mux.Handle(adminrpc.NoTimeout(adminv1.NewSettingsServiceHandler(settings, adminrpc.HandlerOptions())))
}

func (p *Process) finishRemoval(ctx context.Context) error {
	p.Supervisor.AdminHandler() // it calls mountServices
	p.files.FinishRemoval(ctx, p.Initial.Config.Dir)
	return nil
}
