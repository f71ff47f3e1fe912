package agentcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

func newConflicts() *cobra.Command {
	c := newConflictsList("conflicts", "Review concurrent edits and restore overwritten values")
	c.AddCommand(newConflictsList("ls", "List open conflicts"), newConflictsShow(), newRestoreValue())
	return c
}

func newConflictsList(use, short string) *cobra.Command {
	var sockets socketsFlag
	var asked admin.ConflictsAsked
	c := &cobra.Command{
		Use:   use,
		Short: short,
		Long: "List open conflicts with both values and their authors. A conflict occurs when two sites edit the same field\n" +
			"at the same time. One value wins, and the other is kept so that entente conflicts restore can put it back.",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			all, err := conflictsOf(c.Context(), &sockets, asked)
			if err != nil {
				return err
			}
			if render.Structured(c) {
				err = render.Print(c, all)
			} else {
				err = writeConflicts(c.OutOrStdout(), all, &sockets)
			}
			sayCut(c.ErrOrStderr(), len(all), render.Commands(c, "entente status counts the open ones, entente conflicts show RECORD finds each"))
			return cmp.Or(err, render.ExitIfFound(c, len(all) > 0))
		},
	}
	render.AddExitCodeFlag(c, "a conflict is listed")
	sockets.add(c)
	c.Flags().StringVar(&asked.Pact, "pact", "", "only conflicts in this pact")
	c.Flags().BoolVar(&asked.All, "all", false, "include resolved conflicts")
	render.AddOutputFlag(c, "record")
	return c
}

func newConflictsShow() *cobra.Command {
	var sockets socketsFlag
	asked := admin.ConflictsAsked{All: true}
	c := &cobra.Command{
		Use:   "show RECORD [FIELD]",
		Short: "Show both values of each conflict of a record",
		Long: "Show the winning and the losing value of each conflict of a record, in full.\n" +
			"RECORD is a ticket number, a local key or a record ID.",
		Args: cobra.RangeArgs(1, 2),
		RunE: func(c *cobra.Command, args []string) error {
			asked.Record = args[0]
			if len(args) > 1 {
				asked.Field = args[1]
			}
			all, err := conflictsOf(c.Context(), &sockets, asked)
			if err != nil {
				return err
			}
			if render.Structured(c) {
				return render.Print(c, all)
			}
			return showConflicts(c.OutOrStdout(), all, &sockets)
		},
	}
	sockets.add(c)
	render.AddOutputFlag(c)
	return c
}

func conflictsOf(ctx context.Context, sockets *socketsFlag, asked admin.ConflictsAsked) ([]admin.Conflict, error) {
	clients, err := sockets.clients()
	if err != nil {
		return nil, err
	}
	if err := served(ctx, clients, "pact", asked.Pact); err != nil {
		return nil, err
	}
	each, err := askKnown(ctx, sockets, func(client *admin.Client, ctx context.Context) ([]admin.Conflict, error) {
		return client.Conflicts(ctx, asked)
	})
	all := []admin.Conflict{}
	for _, some := range each {
		all = append(all, some...)
	}
	return all, err
}

func writeConflicts(w io.Writer, all []admin.Conflict, sockets *socketsFlag) error {
	t := render.NewTable(w, "AT", "PACT", "RECORD", "KEY", "FIELD", "STATE", "LOST BY", "LOST AT", "LOST VALUE", "NOW BY", "NOW VALUE", "OP")
	for i := range all {
		k := &all[i]
		t.Row(k.Here, k.Pact, k.Record, keysOf(k.Keys), k.Field, stateOf(k),
			by(k.Lost), k.Lost.At.Format(time.DateTime), render.Clip(k.Lost.Value), by(k.Current), render.Clip(k.Current.Value), k.Lost.Op)
	}
	if len(all) > 0 {
		fmt.Fprintf(t, "next: %s; to put a lost value back: %s\n",
			sockets.at("entente conflicts show RECORD"), sockets.at("entente conflicts restore RECORD FIELD --op OP"))
	}
	return t.Flush()
}

// stateOf says whom an open conflict waits for.
func stateOf(k *admin.Conflict) string {
	if k.Asks == "" {
		return k.State
	}
	return k.State + ", asks " + k.Asks
}

func by(v admin.Version) string { return v.Site + "/" + v.Agent }

// keysOf lists local keys by system.
func keysOf(keys map[string]string) string {
	var out []string
	for _, system := range cmdutil.SortedKeys(keys) {
		out = append(out, system+":"+keys[system])
	}
	return strings.Join(out, ",")
}

func showConflicts(w io.Writer, all []admin.Conflict, sockets *socketsFlag) error {
	for i := range all {
		k := &all[i]
		fmt.Fprintf(w, "%s: record %s (%s) of pact %s, field %s: %s\n", k.Here, k.Record, keysOf(k.Keys), k.Pact, k.Field, stateOf(k))
		writeVersion(w, "lost", k.Lost)
		writeVersion(w, "won", k.Won)
		if k.OrderUncertain {
			fmt.Fprintln(w, "  order uncertain: the edit that lost may have been the later one")
		}
		if k.Current.Op != k.Won.Op {
			writeVersion(w, "now", k.Current)
		}
		if k.Answered != nil {
			writeVersion(w, "answered", *k.Answered)
		}
		if k.State == "open" {
			fmt.Fprintln(w, "  next:", sockets.at(fmt.Sprintf("entente conflicts restore %s %s --op %s", k.Record, k.Field, k.Lost.Op)))
		}
		if k.Asks == k.Here && k.Asks != "" {
			fmt.Fprintln(w, "  or, to accept what stands:", sockets.at(fmt.Sprintf("entente holds skip --record %s --field %s", k.Record, k.Field)))
		}
	}
	if len(all) == 0 {
		fmt.Fprintln(w, "no edit of that record lost")
	}
	return nil
}

func writeVersion(w io.Writer, what string, v admin.Version) {
	value := "(replaced since: not kept here)"
	if v.Value != nil {
		value = strings.ReplaceAll(render.Printable(*v.Value), "\n", "\n           ")
	}
	who := by(v)
	if v.Person != "" {
		who += " (" + render.OneLine(v.Person) + ")"
	}
	fmt.Fprintf(w, "  %-8s %s  by %s  op %s\n           %s\n", what, v.At.Format(time.DateTime), who, v.Op, value)
}

func newRestoreValue() *cobra.Command {
	var f verbFlags
	var r admin.Restore
	c := &cobra.Command{
		Use:   "restore RECORD FIELD --op OP",
		Short: "Restore the value that lost a conflict",
		Long: "Write the value that lost a conflict as a new edit, which syncs to all sites and resolves the conflict.\n" +
			"Repeating the command has no further effect.\n" +
			"RECORD is a ticket number, a local key or a record ID.",
		Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			r.Record, r.Field, r.By, r.Reason = args[0], args[1], whoami(), f.reason
			client, err := f.client()
			if err != nil {
				return err
			}
			done, err := client.Restore(c.Context(), r)
			if err != nil {
				return err
			}
			summary := fmt.Sprintf("%s of record %s has the lost value again (op %s)", done.Field, done.Record, done.Op)
			if done.Already {
				summary = fmt.Sprintf("%s of record %s has had the lost value again since op %s; nothing more was done", done.Field, done.Record, done.Op)
			}
			return render.Done(c, summary, f.sockets.at("entente conflicts show "+done.Record), done)
		},
	}
	f.add(c)
	f.addReason(c)
	c.Flags().StringVar(&r.Op, "op", "", "ID of the losing edit, from the OP column of entente conflicts ls")
	c.Flags().StringVar(&r.Pact, "pact", "", "the record's pact, if RECORD is ambiguous")
	cmdutil.RequireFlag(c, "op")
	return c
}
