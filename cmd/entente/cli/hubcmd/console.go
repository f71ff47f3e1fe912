package hubcmd

import (
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/console"
	"github.com/entente-sync/entente/cmd/entente/console/access"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newConsole() *cobra.Command {
	req := &adminv1.CreateLoginLinkRequest{Role: adminv1.ConsoleRole_CONSOLE_ROLE_VIEWER}
	c := cmdutil.NewCommand("console", "Print a login link for the node's status page",
		"Print a link that signs you in to the read-only web console of a running hub node.\n\n"+cmdutil.ConsoleHelp)
	c.Flags().StringVar(&req.User, "user", "", "name of the link's recipient, for the node's log (default: your account)")
	return new(nodeFlags).connect(c, func(client *admin.Client, _ []string) error { return cmdutil.PrintLoginLink(c, client, req) })
}

// newConsoleServer returns the console's server. A hub has no audit file, so logins go to the log.
func newConsoleServer(config access.Config, log *slog.Logger) *access.Server {
	config.ViewersOnly, config.Command = true, "entente hub console"
	return access.New(config, func(by, action, reason string, details ...any) {
		log.With(details...).Info("console access", "action", action, "by", by, "reason", reason)
	}, log)
}

func (n *Node) newSite() *web.Site {
	return console.ForHub(admin.Bind(adminrpc.NewLocalClient(n.Hub.AdminHandler())), n.log)
}
