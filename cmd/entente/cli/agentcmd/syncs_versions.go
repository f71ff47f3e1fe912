package agentcmd

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func writeVersions(w *render.Text, titles *names.Names, versions []*adminv1.BindingVersion) {
	w.Row("RULES OF", "VERSION", "REVISION", "ACTIVE", "APPLIED", "BY", "PLAN", "FILE", "REASON")
	for _, v := range versions {
		w.Row(titles.System(v.System), v.Number, v.Revision, render.YesNo(v.Active), dateTime(v.At),
			cmp.Or(v.By, "(file)"), render.OrDash(v.Plan), v.File, render.OrDash(v.Reason))
	}
}

func newRollback() *cobra.Command {
	change := &adminv1.SyncChange{}
	var version uint32
	var dryRun bool
	c := NewCommand("rollback SYSTEM|SYNC", "Return to an earlier version of a system's rules",
		`Return to the previous version of a system's rules, or to the one given by --to, and ask first if records would change.
entente sync show -o wide lists the versions. To check the effect first, use --dry-run, which prints the command that
goes on only if the effect is still the same. The file of the rules is rewritten.`,
		func(c *Session, args []string) error {
			v, err := findVersion(c, args[0], version, 1)
			if err != nil {
				return err
			}
			if dryRun {
				return runPlan(c, &adminv1.StartPlanRequest{File: v.File, Source: v.Source}, c.CommandLine("sync rollback", v.System, "--to", fmt.Sprint(v.Number)))
			}
			return applyBinding(c, change, v.System, v.Source)
		})
	cmdutil.AddYesFlag(c)
	cmdutil.AddReasonFlag(c, &change.Reason)
	addConfirmFlag(c, &change.Confirmed)
	c.Flags().Uint32Var(&version, "to", 0, "version to return to (default: the previous one)")
	cmdutil.AddDryRunFlag(c, &dryRun, "show the effect without changing anything")
	return c
}

// findVersion returns a version of a system's binding. For the number 0, it is the one that is age before the active one.
func findVersion(c *Session, id string, number uint32, age int) (*adminv1.BindingVersion, error) {
	system, err := c.systemID(id)
	if err != nil {
		return nil, err
	}
	all, err := c.Bindings(c.Ctx)
	if err != nil {
		return nil, err
	}
	versions := lists.FilterBy(all, (*adminv1.BindingVersion).GetSystem, system)
	if len(versions) == 0 {
		return nil, render.Usagef("there is no system %q; see entente sync list", id)
	}
	i, name := slices.IndexFunc(versions, func(v *adminv1.BindingVersion) bool { return v.Number == number }), fmt.Sprint("version ", number)
	if number == 0 {
		i, name = slices.IndexFunc(versions, (*adminv1.BindingVersion).GetActive)-age, "earlier version"
	}
	if i < 0 {
		return nil, render.Usagef("the rules of %s have no %s; see %s", c.Names().System(system), name, c.CommandLine("sync show", system, "-o", "wide"))
	}
	return versions[i], nil
}
