package agentcmd

import (
	"cmp"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newBindingList() *cobra.Command {
	var agents selector
	c := &cobra.Command{
		Use:   "ls [SYSTEM]",
		Short: "List the versions of each system's binding",
		Long: "List the versions of each system's binding: when each was applied, by whom and why. A change of the binding file\n" +
			"also makes a version.",
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			versions, err := querySystem(c.Context(), &agents, args, (*admin.API).Bindings)
			if err != nil {
				return err
			}
			return render.Show(c, versions.items, func(w io.Writer) error {
				t := render.NewTable(w, "SITE", "SYSTEM", "VERSION", "REVISION", "ACTIVE", "APPLIED", "BY", "PLAN", "FILE", "REASON")
				for _, v := range versions.items {
					t.Row(v.Site, v.System, v.Number, v.Revision, render.YesNo(v.Active), dateTime(v.At),
						cmp.Or(v.By, "(file)"), render.OrDash(v.Plan), v.File, render.OrDash(v.Reason))
				}
				return t.Flush()
			})
		},
	}
	agents.addFlags(c, "system", "number")
	return c
}

func newBindingShow() *cobra.Command {
	var agents selector
	var number uint32
	c := &cobra.Command{
		Use:   "show SYSTEM",
		Short: "Print a system's binding",
		Long: "Print the active binding of a system, or an earlier version. Save and edit the output to prepare a change for\n" +
			"entente binding plan.",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			versions, err := querySystem(c.Context(), &agents, args, (*admin.API).Bindings)
			if err != nil {
				return err
			}
			for _, v := range versions.items {
				if number == 0 && v.Active || v.Number == number {
					_, err := io.WriteString(c.OutOrStdout(), v.Source)
					return err
				}
			}
			return render.Usagef("the binding of %s has no version %d; see %s", args[0], number, render.Command(c, "entente binding ls"))
		},
	}
	agents.add(c)
	c.Flags().Uint32Var(&number, "version", 0, "version to print (default: the active one)")
	return c
}

func newBindingRollback() *cobra.Command {
	var p planner
	var dryRun bool
	c := &cobra.Command{
		Use:   "rollback SYSTEM",
		Short: "Return to an earlier version of a binding",
		Long: "Activate the previous version of a system's binding, or the version given by --to, and show the effect on live\n" +
			"data. To check the effect first, preview it with --dry-run, then rerun with --confirm and the hash that the preview\n" +
			"prints. Nothing is rolled back if the effect has changed in between. The agent's binding file is rewritten.",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			p.req.System, p.req.Apply = args[0], !dryRun
			if p.req.Version == 0 {
				versions, err := querySystem(c.Context(), &p.agents, args, (*admin.API).Bindings)
				if err != nil {
					return err
				}
				active := slices.IndexFunc(versions.items, (*adminv1.BindingVersion).GetActive)
				if active < 1 {
					return render.Usagef("the binding of %s has no earlier version; see %s", args[0], render.Command(c, "entente binding ls"))
				}
				p.req.Version = versions.items[active-1].Number
			}
			return p.run(c, args)
		},
	}
	p.addFlags(c)
	cmdutil.AddReasonFlag(c, &p.req.Reason)
	c.Flags().Uint32Var(&p.req.Version, "to", 0, "version to activate (default: the previous one)")
	c.Flags().StringVar(&p.req.Hash, "confirm", "", "roll back only if the effect matches the plan with this hash")
	c.Flags().BoolVarP(&dryRun, "dry-run", "n", false, "show the plan without changing anything")
	return c
}
