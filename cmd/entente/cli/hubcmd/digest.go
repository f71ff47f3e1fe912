package hubcmd

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub/admin"
)

func newHubDigest() *cobra.Command {
	var node nodeFlag
	c := &cobra.Command{
		Use:   "digest",
		Short: "Sum up what a node holds of each pact, to compare it",
		Long: "Asks one node what it has applied. The table is the same on two nodes that hold\n" +
			"the same, and before and after a restore whose agents brought back what was\n" +
			"missing; --json adds what may differ then: epoch, entry and heads.",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			client, err := node.client()
			if err != nil {
				return err
			}
			digests, err := client.Digests(c.Context())
			if err != nil {
				return err
			}
			if render.Structured(c) {
				return render.Print(c, digests)
			}
			return writeDigests(c.OutOrStdout(), &digests)
		},
	}
	node.add(c)
	render.AddOutputFlag(c)
	return c
}

func writeDigests(w io.Writer, d *admin.Digests) error {
	t := render.NewTable(w, "PACT", "VERSION", "REGISTERS", "DIGEST")
	for _, p := range d.Pacts {
		fmt.Fprintf(t, "%s\t%d\t%d\t%.16s\n", p.Pact, p.Version, p.Registers, p.Digest) // cut as a backup's is
	}
	return t.Flush()
}
