package agentcmd

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/internal/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// minInterval is the shortest time between samples, each of which scans the agent's store.
const minInterval = 100 * time.Millisecond

// clearScreen moves the cursor home and erases the terminal.
const clearScreen = "\x1b[H\x1b[J"

func newMonitor() *cobra.Command {
	var agents selector
	var check healthCheck
	var interval time.Duration
	var count int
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
			switch {
			case check.format != "":
				return check.run(c, &agents)
			case count < 0 || interval < minInterval:
				return render.Usagef("--count must not be negative, and --every must be at least %s", minInterval)
			case once:
				count = 1
			}
			return watch(c, &agents, count, interval)
		},
	}
	agents.addFlags(c)
	c.Flags().DurationVar(&interval, "every", 2*time.Second, "time between updates")
	c.Flags().IntVar(&count, "count", 0, "exit after this many updates (0: run until interrupted)")
	c.Flags().BoolVar(&once, "once", false, "print one update and exit; rates need two updates")
	check.addFlags(c)
	c.MarkFlagsMutuallyExclusive("once", "count")
	return c
}

// sample is the state of one system at one time.
type sample struct {
	At     time.Time `json:"at"`
	Site   string    `json:"site"`
	Agent  string    `json:"agent"`
	System string    `json:"system"`
	Pact   string    `json:"pact"`
	State  string    `json:"state"` // running, paused, or waiting if the agent is not ready
	// The rates are edits per second since the previous sample, and nil in the first.
	OutPerSecond *float64 `json:"out_per_second,omitempty"`
	InPerSecond  *float64 `json:"in_per_second,omitempty"`
	Waiting      uint32   `json:"waiting"` // queued reads, writes, attachments and ops
	LagSeconds   float64  `json:"lag_seconds"`
	Holds        uint32   `json:"holds"`
	LastError    string   `json:"last_error,omitempty"`

	sent, written uint64
	problems      []string // why the agent is not ready
}

// watch prints samples until it has tried count times or the command is interrupted. An
// unreachable agent is an error only the first and the last time: it may be restarting.
func watch(c *cobra.Command, agents *selector, count int, interval time.Duration) error {
	ctx := c.Context()
	var previous []sample
	for n := 1; ; n++ {
		samples, err := takeSamples(ctx, agents)
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && (n == 1 || n == count):
			return err
		case err != nil:
			fmt.Fprintln(c.ErrOrStderr(), time.Now().UTC().Format(time.TimeOnly), err)
		default:
			setRates(samples, previous)
			previous = samples
			if err := render.Show(c, samples, func(w io.Writer) error {
				if render.IsTerminal(w) {
					fmt.Fprint(w, clearScreen)
				}
				return writeSamples(w, samples, n == 1 || render.IsTerminal(w))
			}); err != nil {
				return err
			}
		}
		if n == count || !retry.Sleep(ctx, interval) {
			return nil
		}
	}
}

// takeSamples returns a sample of every system of the selected agents.
func takeSamples(ctx context.Context, agents *selector) ([]sample, error) {
	samples, err := query(ctx, agents, func(api *admin.API, ctx context.Context) (samples []sample, err error) {
		status, err := api.Status(ctx)
		if err != nil {
			return nil, err
		}
		if status.Failover.GetStandby() { // it runs no systems
			s := newSample(status, &adminv1.SystemStatus{System: "-"}, nil)
			s.State = "standby"
			return []sample{s}, nil
		}
		groups, err := api.HoldGroups(ctx)
		if err != nil {
			return nil, err
		}
		for _, system := range status.Systems {
			samples = append(samples, newSample(status, system, groups))
		}
		return samples, nil
	})
	if err != nil {
		return nil, err
	}
	return samples.items, nil
}

func newSample(status *adminv1.AgentStatus, system *adminv1.SystemStatus, groups []*adminv1.HoldGroup) sample {
	pact := findPact(status, system.Pact)
	s := sample{
		At: time.Now().UTC(), Site: status.Site, Agent: status.Agent, System: system.System, Pact: system.Pact, State: "running",
		Waiting: system.PendingReads + system.PendingWrites + system.PendingAttachments + pact.Outbox, LagSeconds: pact.Lag.AsDuration().Seconds(),
		sent: system.Sent, written: system.Written,
	}
	if system.Pause != nil {
		s.State = "paused"
	} else if !status.Ready {
		s.State = "waiting"
	}
	if f := system.LastFailure; f != nil {
		s.LastError = f.At.AsTime().Format(time.TimeOnly) + " " + f.Code + ": " + f.Message
	}
	for _, problem := range status.Problems {
		s.problems = append(s.problems, problem.Message)
	}
	for _, g := range groups {
		if g.System == system.System {
			s.Holds += g.Waiting
		}
	}
	return s
}

// setRates computes the rates of samples. It skips a system whose counters have
// decreased, which means that its agent restarted.
func setRates(samples, previous []sample) {
	for i := range samples {
		for j := range previous {
			s, p := &samples[i], &previous[j]
			if seconds := s.At.Sub(p.At).Seconds(); s.name() == p.name() && seconds > 0 && s.sent >= p.sent && s.written >= p.written {
				s.OutPerSecond, s.InPerSecond = new(float64(s.sent-p.sent)/seconds), new(float64(s.written-p.written)/seconds)
			}
		}
	}
}

func writeSamples(w io.Writer, samples []sample, withHeader bool) error {
	rate := func(r *float64) string {
		if r == nil {
			return "-"
		}
		return fmt.Sprintf("%.1f", *r)
	}
	t := render.NewTable(w)
	if withHeader {
		t.Row("TIME", "SITE", "SYSTEM", "PACT", "STATE", "OUT/S", "IN/S", "WAITING", "LAG", "HOLDS", "LAST ERROR")
	}
	for i := range samples {
		s := &samples[i]
		t.Row(s.At.Format(time.TimeOnly), s.Site, s.System, s.Pact, s.State, rate(s.OutPerSecond), rate(s.InPerSecond),
			s.Waiting, time.Duration(s.LagSeconds)*time.Second, s.Holds, render.OrDash(s.LastError))
	}
	return t.Flush()
}
