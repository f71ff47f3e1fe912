package agentcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// nagiosTimeout leaves time to report a hanging agent before the ten seconds that plugins usually get.
const nagiosTimeout = 8 * time.Second

// checkAgents prints the problems of the selected agents as a Nagios check, and ends the command with its exit code.
func checkAgents(agents *selector) error {
	out := agents.cmd.OutOrStdout()
	sessions, err := agents.sessions()
	if err != nil {
		return render.NagiosUnknown(out, err)
	}
	var reports []problem.Report
	systems := 0
	for _, agent := range sessions {
		ctx, cancel := context.WithTimeout(agent.Ctx, nagiosTimeout)
		status, err := agent.Status(ctx)
		cancel()
		if errors.Is(err, fs.ErrPermission) { // the agent may be fine
			return render.NagiosUnknown(out, err)
		}
		if err != nil {
			reports = append(reports, problem.Report{Problems: []*adminv1.Problem{{
				Code: admin.CodeNotResponding, Severity: problem.Critical,
				Message: fmt.Sprintf("the agent at %s does not respond: %v", agent.socket, err), Remedy: "Start it. If it is running, read the end of its log.",
			}}})
			continue
		}
		systems += len(status.Systems)
		reports = append(reports, problem.Report{Name: status.Site + "/" + status.Agent, Problems: status.Problems, Measures: measuresOf(status)})
	}
	exitCode, err := problem.WriteNagios(out, admin.Count(systems, "system")+" running", reports...)
	if err != nil {
		return err
	}
	return render.Exit(exitCode)
}

// measuresOf returns the performance data of each system, in both directions together.
func measuresOf(status *adminv1.AgentStatus) (all []problem.Measure) {
	for _, s := range status.Systems {
		pact := findPact(status, s.Pact)
		all = append(all,
			problem.Measure{Label: s.System + " lag_seconds", Value: max(pact.Lag.GetSeconds(), s.PendingAge.GetSeconds())},
			problem.Measure{Label: s.System + " waiting", Value: int64(s.PendingReads + s.PendingWrites + s.PendingAttachments + pact.Outbox)},
			problem.Measure{Label: s.System + " holds", Value: int64(s.Holds)})
	}
	return all
}
