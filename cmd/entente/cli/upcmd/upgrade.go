package upcmd

import (
	"context"
	"fmt"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	hubconfig "github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// upgrade converts the data of the hub and of the agent together, so that neither changes if the other is refused. It does nothing
// if a file cannot be loaded, which stops the start a little later.
func (u *up) upgrade(ctx context.Context) error {
	agent, err := config.DataDir(u.path(cmdutil.AgentFile))
	if err != nil || u.install { // the service upgrades, as the directory's owner
		return nil //nolint:nilerr // see above
	}
	dirs := []configfile.DataDir{agent}
	if u.has(hubFile) {
		hub, err := hubconfig.LoadHub(u.path(hubFile), u.log, nil)
		if err != nil {
			return nil //nolint:nilerr // see above
		}
		dirs = append(dirs, hub.DataDir())
	}
	return cmdutil.Upgrade(ctx, u.report, dirs...)
}

func (u *up) report(text string) { fmt.Fprintln(u.out, text) }
