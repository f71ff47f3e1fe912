package hubcmd

import (
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub/admin"
)

func newHubMembers() *cobra.Command {
	var node nodeFlag
	c := &cobra.Command{
		Use:   "members",
		Short: "Show the nodes of a hub: who leads, who votes, who learns",
		Long:  "Show the nodes of a hub as one of them sees it: who leads, who votes, who learns, how far each is, when its certificate ends, and how\nmany more may fail.",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			client, err := node.client()
			if err != nil {
				return err
			}
			members, err := client.Members(c.Context())
			if err != nil {
				return err
			}
			if render.Structured(c) {
				return render.Print(c, members)
			}
			return writeMembers(c.OutOrStdout(), members, node.configuration())
		},
	}
	node.add(c)
	render.AddOutputFlag(c)
	return c
}

// writeMembers prints who belongs to the hub, and what to do if it takes nothing;
// file is the configuration of the node that was asked.
func writeMembers(w io.Writer, members admin.Members, file string) error {
	t := render.NewTable(w, "NODE", "ROLE", "ALIVE", "LAG", "VERSION", "CERTIFICATE", "AGENTS", "REPLACES")
	for _, m := range members.Members {
		alive, lag, expires := "-", "-", "-"
		if m.Alive != nil && m.Lag != nil {
			alive, lag = render.YesNo(*m.Alive), strconv.FormatUint(*m.Lag, 10)
		}
		if m.CertificateExpires != nil {
			expires = m.CertificateExpires.Format(time.DateOnly)
		}
		t.Row(m.Node, m.Role, alive, lag, render.OrDash(m.Software), expires, render.OrDash(m.Agents), render.OrDash(m.Replaces))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	switch tolerance := members.FailureTolerance; {
	case members.Leader == "":
		_, err := fmt.Fprintf(w, "hub %s: no leader known: the hub takes no writes\nnext: start the other nodes, else entente hub recover --dry-run -f %s\n",
			members.Hub, file)
		return err
	case tolerance == nil:
		_, err := fmt.Fprintf(w, "hub %s: %s leads and does not answer %s: how many more may fail is not known\nnext: try again, or ask at %s\n",
			members.Hub, members.Leader, members.Node, members.Leader)
		return err
	default:
		_, err := fmt.Fprintf(w, "hub %s: %d more may fail\n", members.Hub, *tolerance)
		return err
	}
}
