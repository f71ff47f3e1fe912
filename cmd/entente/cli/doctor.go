package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/doctor"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/connectors/all"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/problem"
)

func newDoctor() *cobra.Command {
	var file string
	var checks, trial []string
	var strict bool
	var record cmdutil.RecordFlag
	c := cmdutil.NewCommand("doctor", "Check the setup and the connections, and name what to fix",
		`Diagnose an agent or hub node, and show who must fix each problem. Run it before the first sync, and whenever
something fails. Without --trial, nothing is changed, and the agent or node need not be running.

The checks cover the configuration, DNS and connectivity (net), proxies (proxy), certificates (tls), clocks (clock),
the store and disk space (store), credentials and permissions (creds), whether each binding fits its system
(binding), the pacts (pact), and the state of the agent's process (sync).

What only a write can prove is reported as not checked. --trial SYSTEM then tests the running sync of that system: it
creates a marked record, waits for its copy, an edit, a comment, a file and a status in the other system, and cleans up.
It never writes to a system that only sends, asks before it reaches a partner or the public, and names the steps that it
skips. The systems may notify their users of the record.

The exit code is 2 if the configuration is invalid or only a binding does not fit, and 3 for any other failure.`)
	c.RunE = func(c *cobra.Command, _ []string) error {
		for _, check := range checks {
			if !slices.Contains(doctor.Checks, check) {
				return render.Usagef("--check: unknown check %q; %s", check, yamlfile.DidYouMean(check, doctor.Checks))
			}
		}
		file, err := findConfig(file)
		if err != nil {
			return err
		}
		specs, err := all.SpecsFor(file)
		if err != nil {
			return err
		}
		recorder, err := record.Start(cmdutil.WarningLogger(c))
		if err != nil {
			return render.EnvironmentError(err)
		}
		defer record.Report(c.ErrOrStderr())
		findings := doctor.Run(c.Context(), file, doctor.Options{
			Checks: checks, Trial: trial, Specs: specs, Software: cmdutil.Software(), Recorder: recorder,
			AllowOutside: func(question string) bool { return render.Permits(c, "outside", question) },
		})
		return reportDoctor(c, strict, findings)
	}
	addConfigFlag(c, &file)
	flags := c.Flags()
	flags.StringSliceVar(&checks, "check", nil, "run only these checks: "+strings.Join(doctor.Checks, ", "))
	cmdutil.CompleteFlag(c, "check", func() []string { return doctor.Checks })
	flags.StringSliceVar(&trial, "trial", nil, "also take a marked record through the sync of each of these systems")
	flags.Bool("outside", false, display.OutsideUsage)
	flags.BoolVar(&strict, "strict", false, "treat warnings as errors")
	record.Add(c)
	render.AddOutputFlag(c)
	return c
}

// doctorLine is a finding in the JSON output.
type doctorLine struct {
	Check   string `json:"check"`
	Subject string `json:"subject"`
	State   string `json:"state"`
	Code    string `json:"code,omitempty"`
	Message string `json:"message"`
	Next    string `json:"next,omitempty"`
	Who     string `json:"who,omitempty"`
}

func reportDoctor(c *cobra.Command, strict bool, findings []*adminv1.Problem) error {
	count := map[adminv1.Problem_Severity]int{}
	var lines []doctorLine
	for _, f := range findings {
		count[f.Severity]++
		lines = append(lines, doctorLine{f.Check, f.Subject, doctor.StateOf(f), f.Code, f.Message, f.Remedy, f.Party})
	}
	result := render.Result{
		OK: count[problem.Critical] == 0 && (!strict || count[problem.Warning] == 0),
		Summary: fmt.Sprintf("%d ok, %s, %d failed, %d skipped",
			count[problem.Passed], admin.Count(count[problem.Warning], "warning"), count[problem.Critical], count[problem.Skipped]),
		Result: lines,
	}
	if problem.Has(findings, doctor.CodeStopped) {
		result.Summary = "THE AGENT IS NOT RUNNING; " + result.Summary
	}
	exit := render.ExitEnvironment
	outsideFiles := func(f *adminv1.Problem) bool {
		return f.Severity == problem.Critical && f.Check != "config" && f.Check != "binding"
	}
	if count[problem.Critical] > 0 && !slices.ContainsFunc(findings, outsideFiles) {
		exit = render.ExitInvalid
	}
	if found := lists.FindBy(findings, (*adminv1.Problem).GetSeverity, problem.Critical); found != nil {
		result.Error = render.CheckError(exit, found.Subject+": "+found.Message, found.Remedy)
	}
	return render.Report(c, result, exit, func(w *render.Text) {
		ok, failed, arrow := render.Marks(w)
		marks := map[adminv1.Problem_Severity]string{problem.Passed: ok, problem.Info: "i", problem.Warning: "!", problem.Critical: failed, problem.Skipped: "-"}
		for _, f := range doctor.Condense(findings) {
			fmt.Fprintf(w, "%-2s %-7s %s: %s\n", marks[f.Severity], f.Check, f.Subject, render.Printable(f.Message))
			if f.Remedy != "" {
				fmt.Fprintf(w, "           %s %s: %s\n", arrow, f.Party, render.LinkDocs(f.Remedy))
			}
		}
	})
}
