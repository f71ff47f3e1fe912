package agentcmd

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// NewBinding returns "entente binding".
func NewBinding() *cobra.Command {
	c := cmdutil.NewGroup("binding", "Write a binding and try it, look at those that are and were in force, and go back to one",
		"Write a binding and try it, look at those that are and were in force, and go back to one. A new one is put in force with entente plan\n"+
			"and entente apply.")
	c.AddCommand(newBindingList(), newBindingShow(), newBindingRollback())
	return c
}

func newBindingList() *cobra.Command {
	var sockets socketsFlag
	c := &cobra.Command{
		Use:   "ls [SYSTEM]",
		Short: "List the versions of each system's binding: when, by whom, and which is in force",
		Long:  "List the versions of each system's binding: when each came into force, by whom, and why. A binding that was applied stays in force\nuntil the agent's file names a changed one.",
		Args:  cobra.MaximumNArgs(1),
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
		Short: "Print the text of a system's binding, as it is in force or as it was",
		Long:  "Print the text of a system's binding, as it is in force or as it was: a draft to begin from, for entente plan.",
		Args:  cobra.ExactArgs(1),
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
	c.Flags().Uint64Var(&number, "version", 0, "as it was (0: in force)")
	return c
}

func newBindingRollback() *cobra.Command {
	var f planFlags
	var to uint64
	var hash string
	var dry bool
	c := &cobra.Command{
		Use:   "rollback SYSTEM",
		Short: "Put an earlier binding in force again",
		Long: "Put an earlier binding in force again: the one before the present one, or --to. What that does to live data is planned and\n" +
			"shown; with --plan it is done only if it is what that plan showed, with --dry-run not at all.",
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
	c.Flags().Uint64Var(&to, "to", 0, "the version to go back to (0: the one before)")
	c.Flags().StringVar(&hash, "plan", "", "go back only if it does what this plan showed")
	c.Flags().BoolVarP(&dry, "dry-run", "n", false, "plan it; write nothing")
	return c
}
