package upcmd

import (
	"context"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/agentcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/daemon"
)

// installService sets up the directory in this process, so that the user sees any error, and leaves running it to a service.
func (u *up) installService(c *cobra.Command) (err error) {
	if err := u.run(c, func(context.Context, daemon.OwnHub) error { return nil }); err != nil {
		return err
	}
	if u.dir, err = filepath.Abs(u.dir); err != nil {
		return err
	}
	in := daemon.Installation{
		Args:      []string{"up", "--dir", u.dir, "--service", daemon.UpServiceName},
		ConfigDir: u.dir, PrivateDirs: []string{u.path(dataDir), u.path(config.SecretsDir)},
	}
	if u.has(hubFile) {
		in.PrivateDirs = append(in.PrivateDirs, u.path(hubDir))
	}
	if err := agentcmd.InstallUpService(c.Context(), u.path(cmdutil.AgentFile), in); err != nil {
		return err
	}
	return u.announce(c.Context())
}
