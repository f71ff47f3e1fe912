package agentcmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/auth"
)

// loginTimeout limits how long a login waits for the user.
const loginTimeout = 15 * time.Minute

func newAuthLogin(loadSpecs func(agentFile string) (map[string]connectors.Spec, error)) *cobra.Command {
	var file, redirectURL string
	var objects []string
	var paste bool
	c := cmdutil.NewCommand("login CONNECTION", "Log in to a system with OAuth 2.0 in a browser",
		`Log in to a system with OAuth 2.0 in a browser, and store the refresh token in the agent's data directory.
Run it as the user that runs the agent. A running agent uses the new login without a restart.
Only connections with the auth method oauth2_authorization_code need a login.`)
	c.RunE = func(c *cobra.Command, args []string) error {
		specs, err := loadSpecs(file)
		if err != nil {
			return err
		}
		connection, err := config.OpenConnection(file, args[0], config.Runtime{Specs: specs})
		if err != nil {
			return err
		}
		defer connection.Close()
		env := connection.Env
		if env.Auth.Method != connectors.AuthAuthorizationCode {
			return render.Usagef("connection %s needs no login: its auth.method is not %s", env.Name, connectors.AuthAuthorizationCode)
		}
		files, err := config.ReadAgentFiles(file)
		if err != nil {
			return err
		}
		if env.Auth.OAuth.Scopes, err = files.LoginScopes(connection.Spec, env, objects); err != nil {
			return render.Usagef("--object: %v", err)
		}
		opts, next := auth.LoginOptions{RedirectURL: redirectURL}, "Waiting for the browser. If it is on another machine, start again with --paste."
		if paste {
			opts.Paste, next = c.InOrStdin(), "The browser ends on a page that may fail to load. Paste the URL of that page here:"
		}
		opts.Show = func(url string) {
			c.PrintErrf("Open this URL and sign in with the account that the agent should use:\n\n  %s\n\n%s\n", url, next)
		}
		ctx, cancel := context.WithTimeout(c.Context(), loginTimeout)
		defer cancel()
		if err := auth.Login(ctx, env, opts); err != nil {
			return err
		}
		fmt.Fprintf(c.OutOrStdout(), "Logged in to %s.\n", env.Name)
		return nil
	}
	cmdutil.AddAgentFileFlag(c, &file)
	flags := c.Flags()
	flags.StringVar(&redirectURL, "redirect-url", auth.DefaultRedirectURL, "redirect URL that is registered for the OAuth client")
	flags.StringArrayVar(&objects, "object", nil, "record type to ask access for (repeatable), where each has its own scopes; default those of the bindings, or all")
	flags.BoolVar(&paste, "paste", false, "read the redirect URL from standard input, for a machine without a browser")
	return c
}
