package agentcmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func newTestNotifications() *cobra.Command {
	var file string
	c := cmdutil.NewCommand("test-notifications", "Send a test message to each notification destination",
		`Send a test message to each destination under notifications in the agent's file. The agent need not be running.
The command fails if a destination does not accept the message.`)
	c.RunE = func(c *cobra.Command, _ []string) error {
		loaded, err := config.LoadNotifications(file)
		if err != nil {
			return err
		}
		if len(loaded.Destinations) == 0 {
			return render.Usagef("%s has no notifications key; see docs/manual/15-notifications-and-webhooks.md", file)
		}
		var failures []error
		names := lists.SortedKeys(loaded.Destinations)
		for _, name := range names {
			if err := loaded.SendTest(c.Context(), name); err != nil {
				failures = append(failures, fmt.Errorf("%s: %w", name, err))
			}
		}
		if len(failures) > 0 {
			return render.EnvironmentError(errors.Join(failures...))
		}
		return render.Done(c, "sent a test message by "+strings.Join(names, ", "), "", names)
	}
	cmdutil.AddAgentFileFlag(c, &file)
	render.AddOutputFlag(c)
	return c
}
