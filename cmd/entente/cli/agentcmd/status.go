package agentcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/proto/adminhttp"
)

func newStatus() *cobra.Command {
	var sockets socketsFlag
	c := &cobra.Command{
		Use:   "status",
		Short: "Show whether each agent is syncing, and if not, why",
		Long: "Show each agent's connection to the hub and, for each system, the linked records, queued work, holds and\n" +
			"pauses. Problems are listed below the table. With -o wide, it also counts detached records, which were linked\n" +
			"but no longer sync.",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			clients, err := sockets.clients()
			if err != nil {
				return err
			}
			all, err := collect(c.Context(), clients, (*admin.Client).Status)
			if err != nil {
				return err
			}
			if render.Structured(c) {
				err = render.Print(c, all)
			} else {
				err = writeStatus(c.OutOrStdout(), all, render.Wide(c), &sockets)
			}
			return cmp.Or(err, render.ExitIfFound(c, slices.ContainsFunc(all, func(s admin.Status) bool { return !s.Ready || s.Holds > 0 })))
		},
	}
	render.AddExitCodeFlag(c, "an agent is not ready or a hold needs attention")
	sockets.add(c)
	render.AddOutputFlag(c, "site", "agent")
	return c
}

// collect asks every agent, in the order of their sockets.
func collect[T any](ctx context.Context, clients map[string]*admin.Client, ask func(*admin.Client, context.Context) (T, error)) ([]T, error) {
	var out []T
	for _, path := range cmdutil.SortedKeys(clients) {
		one, err := ask(clients[path], ctx)
		if _, refused := errors.AsType[*adminhttp.Error](err); refused {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		if err != nil {
			return nil, render.EnvironmentError(fmt.Errorf("%s: %w", path, err))
		}
		out = append(out, one)
	}
	return out, nil
}

func describeWaitingWrite(w admin.WaitingWrite) string {
	write := "the create of record " + w.Record
	if w.Key != "" {
		write = fmt.Sprintf("a new entry in the %s of record %s", w.Collection, w.Key)
	}
	return fmt.Sprintf("%s has no known result; it is retried after %s unless it appears first (ambiguous_wait); other records keep syncing",
		write, w.RetryAt.Format(time.RFC3339))
}

func writeStatus(w io.Writer, all []admin.Status, wide bool, sockets *socketsFlag) error {
	t := render.NewTable(w)
	fmt.Fprintln(t, "SITE\tAGENT\tREADY\tHUB\tPACT\tFEED\tOUTBOX\tCONFLICTS\tSYSTEM\tLINKED\tWAITING\tDOUBT\tHOLDS"+column(wide, "DETACHED"))
	for _, s := range all {
		for i, system := range s.Systems {
			p := pactOf(s.Pacts, system.Pact)
			site, agent, ready, hub, holds := s.Site, s.Agent, render.YesNo(s.Ready), hubState(s.Hub), strconv.Itoa(s.Holds)
			if i > 0 {
				site, agent, ready, hub, holds = "", "", "", "", ""
			}
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s@%d\t%d/%d\t%d\t%d\t%s\t%d\t%d\t%d\t%s%s\n", site, agent, ready, hub,
				p.Pact, p.Version, p.Cursor, p.Head, p.Outbox, p.Conflicts, system.System, system.Linked,
				system.Reads+system.Intents, system.InDoubt, holds, column(wide, strconv.Itoa(system.Detached)))
		}
	}
	for _, s := range all {
		for _, problem := range s.Problems {
			fmt.Fprintf(t, "%s/%s: %s\n", s.Site, s.Agent, problem)
		}
		for _, system := range s.Systems {
			writeLastFailure(t, s.Site+"/"+s.Agent, system)
			for _, name := range system.MissingFields {
				fmt.Fprintf(t, "%s/%s: system %s: field %q is missing or hidden and is not synced; run entente agent check\n", s.Site, s.Agent, system.System, name)
			}
			for _, w := range system.WaitingWrites {
				fmt.Fprintf(t, "%s/%s: system %s: %s\n", s.Site, s.Agent, system.System, describeWaitingWrite(w))
			}
		}
		for _, p := range s.Pacts {
			for i := range p.Paused {
				writeNotice(t, s.Site, &p.Paused[i])
			}
			if p.Offering || p.OfferRefused > 0 {
				fmt.Fprintf(t, "%s/%s: pact %s: offered to the hub: %d registers taken, %d refused, at most %d left\n",
					s.Site, s.Agent, p.Pact, p.Offered, p.OfferRefused, p.OfferLeft)
			}
		}
		for _, c := range s.Connections {
			writeConnection(t, s.Site+"/"+s.Agent, c)
		}
		for _, system := range s.Systems {
			if system.Paused != nil {
				writePause(t, system.Paused, sockets)
			}
			if system.Files > 0 {
				fmt.Fprintf(t, "%s/%s: %s: %d attachments are on their way, or wait for who has them; see: %s\n",
					s.Site, s.Agent, system.System, system.Files, sockets.at("entente holds"))
			}
		}
		if s.Holds > 0 {
			fmt.Fprintf(t, "%s/%s: %d held; see: %s\n", s.Site, s.Agent, s.Holds, sockets.at("entente holds"))
		}
	}
	return t.Flush()
}

// column is one more cell of a wide table.
func column(wide bool, text string) string {
	if !wide {
		return ""
	}
	return "\t" + text
}

func pactOf(pacts []admin.PactStatus, name string) admin.PactStatus {
	for _, p := range pacts {
		if p.Pact == name {
			return p
		}
	}
	return admin.PactStatus{Pact: name}
}

func hubState(h admin.HubStatus) string {
	if h.Connected {
		return "connected"
	}
	return "away"
}
