package hubcmd

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newPacts() *cobra.Command {
	c := cmdutil.NewCommand("pacts", "List the pacts at the hub",
		`List the pacts that one node has. Only their members can create and change them.

STATE is invited (no version yet), active, revoked (all its agents are), ended, erasing (this node's files
may still have its data) or erased. PENDING counts the open proposals and invitations. BYTES is the size of
the members' data and of the ledger.`)
	return new(nodeFlags).connect(c, func(client *admin.Client, _ []string) error {
		resp, err := client.Pacts(c.Context())
		if err != nil {
			return err
		}
		return render.Show(c, resp, func(w *render.Text) {
			w.Row("PACT", "VERSION", "MEMBERS", "STATE", "PENDING", "REGISTERS", "BYTES")
			for _, p := range resp.Pacts {
				state := strings.ToLower(strings.TrimPrefix(p.State.String(), "HUB_PACT_STATE_"))
				w.Row(p.Pact, p.Version, strings.Join(p.Members, ","), state, p.Proposals+p.Invitations, p.Registers, p.StoredBytes+p.LedgerBytes)
			}
		})
	})
}

func newErase() *cobra.Command {
	c := cmdutil.NewCommand("erase PACT", "Delete the data of a pact that is no longer in use",
		`Delete the records and the history of a pact that has ended, or whose agents are all revoked.
This cannot be undone. The pact's ledger stays, so its name cannot be used again.

Each node removes the data from its files within about two minutes; until then, entente hub pacts
shows the state "erasing" on that node. Backups keep the data until you delete them.`)
	cmdutil.AddYesFlag(c)
	return new(nodeFlags).connect(c, func(client *admin.Client, args []string) error {
		if err := render.Confirm(c, "Permanently erase the data of pact "+args[0]+"?"); err != nil {
			return err
		}
		if _, err := client.EraseHubPact(c.Context(), &adminv1.EraseHubPactRequest{Pact: args[0]}); err != nil {
			return err
		}
		return render.Done(c, "erased pact "+args[0], render.Command(c, "entente hub pacts"), nil)
	})
}
