package agentcmd

import (
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// NewConsole returns "entente console".
func NewConsole() *cobra.Command {
	var role string
	req := &adminv1.CreateLoginLinkRequest{}
	roles := map[string]adminv1.ConsoleRole{"admin": adminv1.ConsoleRole_CONSOLE_ROLE_ADMIN, "viewer": adminv1.ConsoleRole_CONSOLE_ROLE_VIEWER}
	c := NewCommand("console", "Print a link that signs you in to the web console",
		"Print a link that signs you in to the web console. Entente must be running.\n\n"+cmdutil.ConsoleHelp,
		func(c *Session, _ []string) error { return cmdutil.PrintLoginLink(c.Command, c, req) })
	c.PreRunE = func(*cobra.Command, []string) error {
		if req.Role = roles[role]; req.Role == adminv1.ConsoleRole_CONSOLE_ROLE_UNSPECIFIED {
			return render.Usagef("--role is %q, want admin or viewer", role)
		}
		return nil
	}
	c.Flags().StringVar(&role, "role", "admin", "admin, or viewer for a session that can change nothing")
	cmdutil.CompleteFlag(c, "role", func() []string { return lists.SortedKeys(roles) })
	c.Flags().StringVar(&req.User, "user", "", "name of the link's recipient, for the audit log (default: your account)")
	return c
}
