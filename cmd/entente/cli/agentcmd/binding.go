package agentcmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newBindingList() *cobra.Command {
	return newQuery("ls [SYSTEM]", "List the versions of each system's binding",
		`List the versions of each system's binding: when each was applied, by whom and why. A change of the binding file
also makes a version.`,
		func(agents *selector, args []string) error {
			versions, err := querySystem(agents, args, (*admin.API).Bindings)
			if err != nil {
				return err
			}
			return render.Show(agents.cmd, versions.items, func(w *render.Text) {
				w.Row("SITE", "SYSTEM", "VERSION", "REVISION", "ACTIVE", "APPLIED", "BY", "PLAN", "FILE", "REASON")
				for _, v := range versions.items {
					w.Row(v.Site, v.System, v.Number, v.Revision, render.YesNo(v.Active), dateTime(v.At),
						cmp.Or(v.By, "(file)"), render.OrDash(v.Plan), v.File, render.OrDash(v.Reason))
				}
			})
		}, "system", "number")
}

func newBindingShow() *cobra.Command {
	var agents selector
	var number uint32
	c := cmdutil.NewCommand("show SYSTEM", "Print a system's binding",
		`Print the active binding of a system, or an earlier version. Save and edit the output to prepare a change for
entente binding plan.`)
	c.RunE = func(c *cobra.Command, args []string) error {
		v, err := findVersion(&agents, args[0], number, 0)
		if err != nil {
			return err
		}
		_, err = io.WriteString(c.OutOrStdout(), v.Source)
		return err
	}
	agents.add(c)
	c.Flags().Uint32Var(&number, "version", 0, "version to print (default: the active one)")
	return c
}

func newBindingRollback() *cobra.Command {
	var p planner
	var dryRun bool
	c := cmdutil.NewCommand("rollback SYSTEM", "Return to an earlier version of a binding",
		`Activate the previous version of a system's binding, or the version given by --to, and show the effect on live
data. To check the effect first, preview it with --dry-run, then rerun with --confirm and the hash that the preview
prints. Nothing is rolled back if the effect has changed in between. The agent's binding file is rewritten.`)
	c.RunE = func(c *cobra.Command, args []string) error {
		v, err := findVersion(&p.agents, args[0], p.version, 1)
		if err != nil {
			return err
		}
		p.req.File, p.req.Source, p.version, p.applies = v.File, v.Source, v.Number, !dryRun
		return p.run(c, args)
	}
	p.addFlags(c)
	cmdutil.AddReasonFlag(c, &p.change.Reason)
	flags := c.Flags()
	flags.Uint32Var(&p.version, "to", 0, "version to activate (default: the previous one)")
	flags.StringVar(&p.change.Confirmed, "confirm", "", "roll back only if the effect matches the plan with this hash")
	cmdutil.AddDryRunFlag(c, &dryRun, "show the plan without changing anything")
	return c
}

// findVersion returns a version of a system's binding. For the number 0, it is the one that is age before the active one.
func findVersion(agents *selector, system string, number uint32, age int) (*adminv1.BindingVersion, error) {
	versions, err := querySystem(agents, []string{system}, (*admin.API).Bindings)
	if err != nil {
		return nil, err
	}
	i, name := slices.IndexFunc(versions.items, func(v *adminv1.BindingVersion) bool { return v.Number == number }), fmt.Sprint("version ", number)
	if number == 0 {
		i, name = slices.IndexFunc(versions.items, (*adminv1.BindingVersion).GetActive)-age, "earlier version"
	}
	if i < 0 {
		return nil, render.Usagef("the binding of %s has no %s; see %s", system, name, render.Command(agents.cmd, "entente binding ls"))
	}
	return versions.items[i], nil
}
