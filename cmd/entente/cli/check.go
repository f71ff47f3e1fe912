package cli

import (
	"fmt"
	"io"
	"log/slog"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/check"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/internal/cli/render"
	"github.com/entente-sync/entente/cmd/entente/internal/doctor"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

func newCheck() *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "check",
		Short: "Check that an agent can sync with its systems and hub",
		Long: "Check that each system and hub node in an agent's configuration is reachable and accepts the credentials, that\n" +
			"the systems have the fields and permissions that the bindings need, and that the agent's pacts are active.\n" +
			"Nothing is changed, and the agent need not be running.\n" +
			"The exit code is 2 if only a binding does not match its system, and 3 for any other failure.",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			specs, err := all.Specs()
			if err != nil {
				return err
			}
			loaded, err := config.LoadAgent(file, config.Runtime{
				Specs: specs, Log: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry(), Software: cmdutil.Software(),
			})
			if err != nil {
				return err
			}
			peers := check.All(c.Context(), &loaded.Config)
			for i, s := range loaded.Config.Systems { // their results come first
				peers[i].Notes = append(peers[i].Notes, loaded.ChainWarnings[s.Name]...)
			}
			return reportCheck(c, file, peers, doctor.CheckPacts(c.Context(), loaded))
		},
	}
	cmdutil.AddAgentFileFlag(c, &file)
	render.AddOutputFlag(c)
	return c
}

// reportCheck prints the results for the systems and hub nodes, and those for the pacts.
func reportCheck(c *cobra.Command, file string, peers, pacts []check.Result) error {
	results, hasFailed := slices.Concat(peers, pacts), func(r check.Result) bool { return !r.OK }
	passed, skipped, exit := 0, 0, render.ExitInvalid
	for _, r := range results {
		if r.Skipped {
			skipped++
		} else if r.OK {
			passed++
		} else if len(yamlfile.Errors(r.Findings)) == 0 {
			exit = render.ExitEnvironment
		}
	}
	result := render.Result{OK: passed+skipped == len(results), Summary: fmt.Sprintf("%d of %d checks passed", passed, len(results)-skipped), Result: results}
	if skipped > 0 {
		result.Summary += fmt.Sprintf(", %d skipped", skipped)
	}
	if i := slices.IndexFunc(results, hasFailed); i >= 0 {
		result.Error = render.CheckError(exit, results[i].Subject+": "+results[i].Message, results[i].Next)
	}
	err := render.Report(c, result, exit, func(w io.Writer) error {
		ok, failed, arrow := render.Marks(w)
		for _, r := range results {
			mark := failed
			if r.Skipped {
				mark = "-"
			} else if r.OK {
				mark = ok
			}
			fmt.Fprintf(w, "%s %s   %s\n", mark, r.Subject, render.Printable(r.Message))
			for _, note := range slices.Concat(r.Warnings, r.Notes) {
				fmt.Fprintf(w, "  ! %s\n", render.Printable(note))
			}
			if r.Next != "" {
				fmt.Fprintf(w, "  %s %s\n", arrow, r.Next)
			}
			render.Findings(w, r.Findings)
		}
		return nil
	})
	if exit == render.ExitEnvironment && slices.ContainsFunc(peers, hasFailed) && !render.Structured(c) {
		render.Next(c.OutOrStdout(), "entente doctor -f "+render.Quote(file))
	}
	return err
}
