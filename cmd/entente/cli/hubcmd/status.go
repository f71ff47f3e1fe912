package hubcmd

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/dustin/go-humanize/english"
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

func newStatus() *cobra.Command {
	c := cmdutil.NewCommand("status", "Show whether the hub is healthy, and if not, why",
		`List the problems of all nodes of the hub, each with its severity, code, start and remedy.

  critical  a node or the whole hub accepts no changes
  warning   changes are late, the hub tolerates fewer failures, or an outage is near
  info      an ordinary wait, or a fact that needs no action

The console, doctor and the metric entente_problem show the same list.`)
	render.AddExitCodeFlag(c, "there is a warning or a critical problem")
	checked := false
	new(nodeFlags).connect(c, func(client *admin.Client, _ []string) error {
		status, err := client.GetHubStatus(c.Context(), &adminv1.GetHubStatusRequest{})
		if render.Nagios(c) {
			checked = true
			return writeNagios(c.OutOrStdout(), status, err)
		}
		if err != nil {
			return err
		}
		err = render.Show(c, status, func(w *render.Text) {
			fmt.Fprintln(w, summarize(status))
			for _, p := range status.Problems {
				fmt.Fprintln(w, problem.Text(p))
				if len(p.Command) > 0 {
					fmt.Fprint(w, "  ")
					render.Next(w, render.Command(c, "entente "+strings.Join(p.Command, " ")))
				}
			}
		})
		if err != nil {
			return err
		}
		return render.ExitIfFound(c, problem.NeedsAction(status.Problems))
	})
	render.AllowNagios(c)
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		err := run(c, args)
		if render.Nagios(c) && !checked { // no node was selected
			return render.NagiosUnknown(c.OutOrStdout(), err)
		}
		return err
	}
	return c
}

func summarize(status *adminv1.GetHubStatusResponse) string {
	verdict, hub := "is healthy", status.GetHub()
	if problem.NeedsAction(status.GetProblems()) {
		verdict = "needs attention"
	}
	return fmt.Sprintf("hub %s %s: %s, leader %s", hub.GetHubId(), verdict, english.Plural(len(hub.GetMembers()), "node", ""), render.OrDash(hub.GetLeader()))
}

// writeNagios prints the check, and returns an error that sets its exit code. failure is the error of the call.
func writeNagios(w io.Writer, status *adminv1.GetHubStatusResponse, failure error) error {
	if errors.Is(failure, fs.ErrPermission) { // the node may be fine
		return render.NagiosUnknown(w, failure)
	}
	report := problem.Report{Problems: status.GetProblems()}
	if failure != nil {
		report.Problems = []*adminv1.Problem{{Code: "member.no_response", Severity: problem.Critical, Message: failure.Error()}}
	} else {
		report.Measures = []problem.Measure{{Label: "nodes", Value: int64(len(status.Nodes))}, {Label: "failure_tolerance", Value: int64(status.Hub.GetFailureTolerance())}}
	}
	code, err := problem.WriteNagios(w, summarize(status), report)
	if err != nil {
		return err
	}
	return render.Exit(code)
}
