package hubcmd

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newMembers() *cobra.Command {
	c := cmdutil.NewCommand("members", "List the nodes of the hub",
		`List the nodes of the hub, and show how many more can fail before it stops accepting writes.

ROLE is leader, voter (a full member, which counts toward the majority) or learner (a new node that
is still catching up). LAG is the number of log entries that a node is behind the leader.`)
	return new(nodeFlags).connect(c, func(client *admin.Client, _ []string) error {
		resp, err := client.Members(c.Context())
		if err != nil {
			return err
		}
		return render.Show(c, resp, func(w *render.Text) {
			writeMembers(w, resp, render.Command(c, "entente hub recover --dry-run"))
		})
	})
}

// writeMembers prints the member table and the hub's health. It suggests
// recoverCommand if there is no leader.
func writeMembers(w *render.Text, resp *adminv1.ListMembersResponse, recoverCommand string) {
	w.Row("NODE", "ROLE", "ALIVE", "LAG", "VERSION", "CERT EXPIRES", "AGENT ADDRESS")
	for _, m := range resp.Members {
		alive, lag, expires := "-", "-", "-"
		if m.Alive != nil {
			alive, lag = render.YesNo(m.GetAlive()), strconv.FormatUint(m.GetLag(), 10)
		}
		if m.CertificateExpireTime != nil {
			expires = m.CertificateExpireTime.AsTime().Format(time.DateOnly)
		}
		role := strings.ToLower(strings.TrimPrefix(m.Role.String(), "MEMBER_ROLE_"))
		w.Row(m.Name, role, alive, lag, render.OrDash(m.SoftwareVersion), expires, render.OrDash(m.AgentAddress))
	}
	switch resp.Health {
	case adminv1.HubHealth_HUB_HEALTH_OK:
		fmt.Fprintf(w, "hub %s: failure tolerance %d\n", resp.HubId, resp.GetFailureTolerance())
	case adminv1.HubHealth_HUB_HEALTH_NO_LEADER:
		fmt.Fprintf(w, "hub %s: no leader, so writes are rejected\n", resp.HubId)
		fmt.Fprintln(w, "Start the other nodes. Only if they are permanently lost, stop this one and recover from it.")
		render.Next(w, recoverCommand)
	default:
		fmt.Fprintf(w, "hub %s: %s cannot reach leader %s; retry, or run this command on %[3]s\n", resp.HubId, resp.Node, resp.Leader)
	}
}

func newDigest() *cobra.Command {
	c := cmdutil.NewCommand("digest", "Show a checksum of each pact's data on one node",
		`Show a checksum of each pact's data on one node.

The table is identical on nodes that have the same data, and before and after a restore once the
agents have uploaded what the backup lacked. JSON output adds the epoch and log positions, which
can differ. A register is one field of one record.`)
	return new(nodeFlags).connect(c, func(client *admin.Client, _ []string) error {
		resp, err := client.Digests(c.Context())
		if err != nil {
			return err
		}
		return render.Show(c, resp, func(w *render.Text) {
			w.Row("PACT", "VERSION", "REGISTERS", "DIGEST")
			for _, p := range resp.Pacts {
				w.Row(p.Pact, p.Version, p.Registers, fmt.Sprintf("%.*s", shortDigest, p.Digest))
			}
		})
	})
}
