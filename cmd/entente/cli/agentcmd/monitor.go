package agentcmd

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// everyMin is the shortest pause between two looks: each reads what it counts.
const everyMin = 100 * time.Millisecond

func newMonitor() *cobra.Command {
	var sockets socketsFlag
	var every time.Duration
	var count int
	var p probe
	var once bool
	c := &cobra.Command{
		Use:   "monitor",
		Short: "Watch throughput, lag and errors for each system",
		Long: "Show edits per second, queued work, lag, holds and the last error for each system, until interrupted. On a\n" +
			"terminal the table is updated in place.\n" +
			"With --format, run one health check for a monitoring system and exit with 0 (OK), 1 (WARNING), 2 (CRITICAL) or\n" +
			"3 (UNKNOWN).",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if p.format != "" {
				return p.run(c, &sockets)
			}
			if count < 0 || every < everyMin {
				return render.Usagef("--count is 0 or more, --every %s or more", everyMin)
			}
			if once {
				count = 1
			}
			clients, err := sockets.clients()
			if err != nil {
				return err
			}
			return watch(c.Context(), clients, count, every, newScreen(c))
		},
	}
	sockets.add(c)
	c.Flags().DurationVar(&every, "every", 2*time.Second, "time between updates")
	c.Flags().IntVar(&count, "count", 0, "exit after this many updates (0: run until interrupted)")
	c.Flags().BoolVar(&once, "once", false, "print one update and exit; rates need at least two")
	render.AddOutputFlag(c)
	p.add(c)
	c.MarkFlagsMutuallyExclusive("once", "count")
	return c
}

// watched is one system at one moment.
type watched struct {
	At     time.Time `json:"at"`
	Here   string    `json:"here"`
	Agent  string    `json:"agent"`
	System string    `json:"system"`
	Pact   string    `json:"pact"`
	State  string    `json:"state"` // runs, paused, waits (for the hub, or something else that status names)
	// Edits a second since the look before; nil at the first.
	OutPerSecond *float64       `json:"outPerSecond,omitempty"`
	InPerSecond  *float64       `json:"inPerSecond,omitempty"`
	Waiting      uint64         `json:"waiting"` // records to read, writes, and ops on their way to the hub
	LagSeconds   float64        `json:"lagSeconds"`
	Holds        int            `json:"holds"`
	Failure      *admin.Failure `json:"failure,omitempty"`

	sent, written uint64
	problems      []string // why its agent is not ready
}

// watch looks and shows until count looks are made, or ctx ends. An agent that does
// not answer at the first look is an error; later it may be starting anew.
func watch(ctx context.Context, clients map[string]*admin.Client, count int, every time.Duration, s *screen) error {
	var before []watched
	for n := 1; ; n++ {
		now, err := look(ctx, clients)
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && (n == 1 || n == count):
			return err
		case err != nil:
			err = s.say(err)
		default:
			rates(now, before)
			before = now
			err = s.show(now)
		}
		if err != nil || n == count {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(every):
		}
	}
}

// look asks every agent how its systems stand.
func look(ctx context.Context, clients map[string]*admin.Client) ([]watched, error) {
	statuses, err := collect(ctx, clients, (*admin.Client).Status)
	if err != nil {
		return nil, err
	}
	causes, err := collect(ctx, clients, (*admin.Client).Causes)
	if err != nil {
		return nil, err
	}
	out := []watched{}
	for i, s := range statuses {
		for _, one := range s.Systems {
			p := pactOf(s.Pacts, one.Pact)
			w := watched{
				At: time.Now().UTC(), Here: s.Site, Agent: s.Agent, System: one.System, Pact: one.Pact, State: "runs",
				Waiting: uint64(one.Reads+one.Intents+one.Files) + p.Outbox, LagSeconds: p.LagSeconds, Failure: one.Failure,
				sent: one.Sent, written: one.Written, problems: s.Problems,
			}
			switch {
			case one.Paused != nil:
				w.State = "paused"
			case !s.Ready:
				w.State = "waits"
			}
			for k := range causes[i] {
				if causes[i][k].System == one.System {
					w.Holds += causes[i][k].Waiting
				}
			}
			out = append(out, w)
		}
	}
	return out, nil
}

// rates compares two looks. A count that went back is of an agent that began anew.
func rates(now, before []watched) {
	for i := range now {
		for k := range before {
			w, b := &now[i], &before[k]
			span := w.At.Sub(b.At).Seconds()
			if w.Here != b.Here || w.System != b.System || span <= 0 || w.sent < b.sent || w.written < b.written {
				continue
			}
			out, in := float64(w.sent-b.sent)/span, float64(w.written-b.written)/span
			w.OutPerSecond, w.InPerSecond = &out, &in
		}
	}
}

// screen shows looks one after another: in one place on a terminal.
type screen struct {
	w, err io.Writer
	c      *cobra.Command
	renews bool
	begun  bool
}

func newScreen(c *cobra.Command) *screen {
	w := c.OutOrStdout()
	return &screen{c: c, w: w, err: c.ErrOrStderr(), renews: !render.Structured(c) && render.IsTerminal(w)}
}

// clearScreen goes to the first place and empties what is behind it.
const clearScreen = "\x1b[H\x1b[J"

// say tells of a look that failed.
func (s *screen) say(err error) error {
	_, err = fmt.Fprintf(s.err, "%s %v\n", time.Now().UTC().Format(time.TimeOnly), err)
	return err
}

func (s *screen) show(rows []watched) error {
	if render.Structured(s.c) {
		return render.Print(s.c, rows)
	}
	var text strings.Builder
	t := render.NewTable(&text)
	if s.renews {
		text.WriteString(clearScreen)
	}
	if s.renews || !s.begun {
		fmt.Fprintln(t, "TIME\tAT\tSYSTEM\tPACT\tSTATE\tOUT/S\tIN/S\tWAITING\tLAG\tHOLDS\tLAST ERROR")
	}
	s.begun = true
	for i := range rows {
		r := &rows[i]
		t.Row(r.At.Format(time.TimeOnly), r.Here, r.System, r.Pact, r.State,
			rate(r.OutPerSecond), rate(r.InPerSecond), r.Waiting, (time.Duration(r.LagSeconds) * time.Second).String(), r.Holds, lastError(r.Failure))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	_, err := io.WriteString(s.w, text.String())
	return err
}

func rate(r *float64) string {
	if r == nil {
		return "-"
	}
	return fmt.Sprintf("%.1f", *r)
}

func lastError(f *admin.Failure) string {
	if f == nil {
		return "-"
	}
	return f.At.Format(time.TimeOnly) + " " + f.Code + ": " + render.OneLine(f.Message)
}
