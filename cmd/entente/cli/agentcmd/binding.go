package agentcmd

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

func newBindingList() *cobra.Command {
	var sockets socketsFlag
	c := &cobra.Command{
		Use:   "ls [SYSTEM]",
		Short: "List the versions of each system's binding",
		Long: "List the versions of each system's binding: when each was applied, by whom and why. An applied version stays\n" +
			"active until another is applied or the binding file in the agent's configuration changes.",
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			all, err := bindingsOf(c, &sockets, args)
			if err != nil {
				return err
			}
			if render.Structured(c) {
				return render.Print(c, all)
			}
			t := render.NewTable(c.OutOrStdout(), "AT", "SYSTEM", "VERSION", "REVISION", "IN FORCE", "SINCE", "BY", "PLAN", "FILE", "REASON")
			for i := range all {
				v := &all[i]
				who := v.By
				if who == "" {
					who = "(file)"
				}
				t.Row(v.Here, v.System, v.Number, v.Revision, render.YesNo(v.InForce), v.At.Format(time.DateTime),
					who, render.OrDash(v.Plan), v.File, render.OrDash(render.OneLine(v.Reason)))
			}
			return t.Flush()
		},
	}
	sockets.add(c)
	render.AddOutputFlag(c, "system", "number")
	return c
}

func bindingsOf(c *cobra.Command, sockets *socketsFlag, args []string) ([]admin.BindingVersion, error) {
	clients, err := sockets.clients()
	if err != nil {
		return nil, err
	}
	each, err := collect(c.Context(), clients, (*admin.Client).Bindings)
	all := []admin.BindingVersion{}
	for _, some := range each {
		for i := range some {
			if len(args) == 0 || some[i].System == args[0] {
				all = append(all, some[i])
			}
		}
	}
	return all, err
}

func newBindingShow() *cobra.Command {
	var sockets socketsFlag
	var number uint64
	c := &cobra.Command{
		Use:   "show SYSTEM",
		Short: "Print a system's binding",
		Long: "Print the active binding of a system, or an earlier version. Save and edit the output to prepare a change for\n" +
			"entente binding plan.",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			all, err := bindingsOf(c, &sockets, args)
			if err != nil {
				return err
			}
			for i := range all {
				if v := &all[i]; number == 0 && v.InForce || v.Number == number {
					_, err := fmt.Fprint(c.OutOrStdout(), v.Source)
					return err
				}
			}
			return render.Usagef("no such version of the binding of %q; see %s", args[0], sockets.at("entente binding ls"))
		},
	}
	sockets.add(c)
	c.Flags().Uint64Var(&number, "version", 0, "version to print (default: the active one)")
	return c
}

func newBindingRollback() *cobra.Command {
	var f planFlags
	var to uint64
	var hash string
	var dry bool
	c := &cobra.Command{
		Use:   "rollback SYSTEM",
		Short: "Return to an earlier version of a binding",
		Long: "Activate the previous version of a system's binding, or the version given by --to, and show the effect on live\n" +
			"data. Use --dry-run to preview the effect, then --plan to roll back only if it is unchanged.",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if to == 0 {
				all, err := bindingsOf(c, &f.sockets, args)
				if err != nil {
					return err
				}
				for i := range all {
					if all[i].InForce && i > 0 {
						to = all[i-1].Number
					}
				}
				if to == 0 {
					return render.UsageError(errors.New("the system's binding has no version before the one in force; see " + f.sockets.at("entente binding ls")))
				}
			}
			p := admin.PlanStart{System: args[0], Version: to, Apply: hash}
			if hash == "" && !dry {
				p.Apply = admin.ApplyAnything
			}
			return f.follow(c, p)
		},
	}
	f.verbFlags.add(c)
	f.addRate(c)
	f.addReason(c)
	c.Flags().Uint64Var(&to, "to", 0, "version to activate (default: the previous one)")
	c.Flags().StringVar(&hash, "plan", "", "roll back only if the effect matches the plan with this hash")
	c.Flags().BoolVarP(&dry, "dry-run", "n", false, "show the plan without changing anything")
	return c
}
