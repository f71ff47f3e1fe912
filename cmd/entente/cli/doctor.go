package cli

import (
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/doctor"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

func newDoctor() *cobra.Command {
	var file string
	var checks, trial []string
	var strict bool
	var record cmdutil.RecordFlag
	c := &cobra.Command{
		Use:   "doctor",
		Short: "Diagnose an agent or hub node",
		Long: `Diagnose an agent or hub node, and show who must fix each problem. Run it before the first sync, and whenever
something fails. Without --trial, nothing is changed, and the agent or node need not be running.

The checks cover the configuration, DNS and connectivity (net), proxies (proxy), certificates (tls), clocks (clock),
the store and disk space (store), credentials and permissions (creds), whether each binding fits its system
(binding), the pacts (pact), and the state of the agent's process (sync).

What only a write can prove is reported as not checked. --trial SYSTEM then tests the running sync of that system: it
creates a marked record, waits for its copy, an edit, a comment, a file and a status in the other system, and cleans up.
It never writes to a system that only sends, asks before it reaches a partner or the public, and names the steps that it
skips. The systems may notify their users of the record.

The exit code is 2 if the configuration is invalid or only a binding does not fit, and 3 for any other failure.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			for _, check := range checks {
				if !slices.Contains(doctor.Checks, check) {
					return render.Usagef("--check: unknown check %q; %s", check, yamlfile.DidYouMean(check, doctor.Checks))
				}
			}
			file, err := findConfig(file)
			if err != nil {
				return err
			}
			specs, err := all.Specs()
			if err != nil {
				return err
			}
			recorder, err := record.Start(slog.New(slog.NewTextHandler(c.ErrOrStderr(), &slog.HandlerOptions{Level: slog.LevelWarn})))
			if err != nil {
				return render.EnvironmentError(err)
			}
			defer record.Report(c.ErrOrStderr())
			findings := doctor.Run(c.Context(), file, doctor.Options{
				Checks: checks, Trial: trial, Specs: specs, Software: cmdutil.Software(), Recorder: recorder,
				AllowOutside: func(question string) bool { return render.Permits(c, "outside", question) },
			})
			return reportDoctor(c, strict, findings)
		},
	}
	addConfigFlag(c, &file)
	c.Flags().StringSliceVar(&checks, "check", nil, "run only these checks: "+strings.Join(doctor.Checks, ", "))
	cmdutil.CompleteFlag(c, "check", func() []string { return doctor.Checks })
	c.Flags().StringSliceVar(&trial, "trial", nil, "also take a marked record through the sync of each of these systems")
	c.Flags().Bool("outside", false, display.OutsideUsage)
	c.Flags().BoolVar(&strict, "strict", false, "treat warnings as errors")
	record.Add(c)
	render.AddOutputFlag(c)
	return c
}

func reportDoctor(c *cobra.Command, strict bool, findings []doctor.Finding) error {
	count := map[doctor.State]int{}
	for _, f := range findings {
		count[f.State]++
	}
	result := render.Result{
		OK:      count[doctor.Failed] == 0 && (!strict || count[doctor.Warning] == 0),
		Summary: fmt.Sprintf("%d ok, %s, %d failed, %d skipped", count[doctor.OK], render.Count(count[doctor.Warning], "warning"), count[doctor.Failed], count[doctor.Skipped]),
		Result:  findings,
	}
	if slices.ContainsFunc(findings, func(f doctor.Finding) bool { return f.Code == doctor.CodeStopped }) {
		result.Summary = "THE AGENT IS NOT RUNNING; " + result.Summary
	}
	exit := render.ExitEnvironment
	outsideFiles := func(f doctor.Finding) bool {
		return f.State == doctor.Failed && f.Check != "config" && f.Check != "binding"
	}
	if count[doctor.Failed] > 0 && !slices.ContainsFunc(findings, outsideFiles) {
		exit = render.ExitInvalid
	}
	if i := slices.IndexFunc(findings, func(f doctor.Finding) bool { return f.State == doctor.Failed }); i >= 0 {
		result.Error = render.CheckError(exit, findings[i].Subject+": "+findings[i].Message, findings[i].Next)
	}
	return render.Report(c, result, exit, func(w io.Writer) error {
		ok, failed, arrow := render.Marks(w)
		marks := map[doctor.State]string{doctor.OK: ok, doctor.Note: "i", doctor.Warning: "!", doctor.Failed: failed, doctor.Skipped: "-"}
		for _, f := range doctor.Condense(findings) {
			fmt.Fprintf(w, "%-2s %-7s %s: %s\n", marks[f.State], f.Check, f.Subject, render.Printable(f.Message))
			if f.Next != "" {
				fmt.Fprintf(w, "           %s %s: %s\n", arrow, f.Who, render.LinkDocs(f.Next))
			}
		}
		return nil
	})
}
