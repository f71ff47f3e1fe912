package agentcmd

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

func newPause() *cobra.Command {
	var until, notice string
	c := newPauseVerb("pause", "Pause syncing",
		"Stop syncing a system in both directions until it is resumed, even across restarts. The agent keeps recording\n"+
			"which records change on either side, so nothing is lost and no backlog builds up in the system.\n"+
			"NAME is a system, a binding, or a pact, which selects all of this agent's systems in that pact.",
		func(v *admin.PauseVerb) error {
			if v.Notice = notice; until == "" {
				return nil
			}
			at, err := comingTime("until", until, time.Now())
			v.Until = &at
			return err
		})
	c.Flags().StringVar(&notice, "notice", "", "message for the other sites, shown in their status (default: they are not notified)")
	c.Flags().StringVar(&until, "until", "", "resume automatically after a duration (2h, 1d), or at a time (RFC 3339) or date (2026-01-31)")
	return c
}

func newResume() *cobra.Command {
	return newPauseVerb("resume", "Resume syncing",
		"Resume syncing a paused system. Changes made on either side during the pause are synced.\n"+
			"NAME is a system, a binding, or a pact, which selects all of this agent's systems in that pact.",
		func(*admin.PauseVerb) error { return nil })
}

// newPauseVerb makes a verb about pauses; with completes what is asked.
func newPauseVerb(verb, short, long string, with func(*admin.PauseVerb) error) *cobra.Command {
	var f verbFlags
	var all bool
	c := &cobra.Command{
		Use: verb + " NAME | --all", Short: short, Long: long, Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if all == (len(args) > 0) {
				return render.Usagef("name a system, a binding or a pact, or add --all for the whole agent")
			}
			v := admin.PauseVerb{Verb: verb, By: whoami(), Reason: f.reason}
			if err := with(&v); err != nil {
				return render.UsageError(err)
			}
			name := "--all"
			if len(args) > 0 {
				v.Name, name = args[0], args[0]
			}
			client, err := f.client()
			if err != nil {
				return err
			}
			paused, err := client.Pause(c.Context(), v)
			if err != nil {
				return err
			}
			if verb == "pause" {
				return render.Done(c, pausedSystems(paused), f.sockets.at("entente agent resume "+name), paused)
			}
			return render.Done(c, "resumed; "+pausedSystems(paused), f.sockets.at("entente status"), paused)
		},
	}
	f.add(c)
	f.addReason(c)
	c.Flags().BoolVar(&all, "all", false, "select all systems of the agent")
	return c
}

func pausedSystems(all []admin.Pause) string {
	if len(all) == 0 {
		return "nothing is paused"
	}
	names := make([]string, len(all))
	for i := range all {
		names[i] = all[i].System
	}
	return "paused: " + strings.Join(names, ", ")
}

// writePause says that a system is paused, since when and by whom.
func writePause(w io.Writer, p *admin.Pause, sockets *socketsFlag) {
	fmt.Fprintf(w, "%s: %s is paused since %s by %s", p.Here, p.System, p.Since.Format(time.DateTime), render.OrDash(render.OneLine(p.By)))
	if p.Until != nil {
		fmt.Fprintf(w, ", until %s", p.Until.Format(time.DateTime))
	}
	if p.Reason != "" {
		fmt.Fprintf(w, ": %s", render.OneLine(p.Reason))
	}
	fmt.Fprintf(w, "; next: %s\n", sockets.at("entente agent resume "+p.System))
}

// writeNotice says what the site here was told of a pause elsewhere.
func writeNotice(w io.Writer, here string, p *admin.Pause) {
	fmt.Fprintf(w, "%s: %s has paused %s since %s", here, p.Here, render.OneLine(p.System), p.Since.Format(time.DateTime))
	if p.Until != nil {
		fmt.Fprintf(w, ", until %s", p.Until.Format(time.DateTime))
	}
	fmt.Fprintf(w, ": %s\n", render.OneLine(p.Notice))
}

// comingTime reads what a flag says of the future: a date, a time or a while.
func comingTime(flag, text string, now time.Time) (time.Time, error) {
	if while, ok := spanOf(text); ok {
		return now.Add(while), nil
	}
	at, err := timeOf(flag, text, now)
	if err == nil && !at.After(now) {
		err = fmt.Errorf("--%s: %s is over", flag, text)
	}
	return at, err
}
