package daemon

import (
	"context"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/proto/adminrpc"
)

// runConsole serves the web console, which calls the admin API within the process.
func (p *Process) runConsole(ctx context.Context) error {
	return p.console.Run(ctx, func() *web.Site {
		return console.ForAgent(admin.Bind(adminrpc.NewLocalClient(p.Supervisor.AdminHandler())), p.Runtime.Log)
	})
}
