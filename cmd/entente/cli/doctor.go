package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/doctor"
	"github.com/entente-sync/entente/connectors/all"
)

func newDoctor() *cobra.Command {
	var file string
	var checks []string
	var strict bool
	c := &cobra.Command{
		Use:   "doctor [-f FILE]",
		Short: "Look at everything that an agent or a hub's node needs, and say who must mend what",
		Long: "Look at everything that an agent or a hub's node needs: its configuration, names and connections (net), proxies, certificates\n" +
			"and who really issued them (tls), clocks, the store and its space, and what the systems let the agent's account do (creds).\n" +
			"It changes nothing, and works whether the agent or node runs or not. Exit code 2: the configuration; 3: anything else.",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			for _, check := range checks {
				if !slices.Contains(doctor.Checks, check) {
					return render.Usagef("--check: there is no check %q; %s", check, yamlfile.DidYouMean(check, doctor.Checks))
				}
			}
			file, err := examined(file)
			if err != nil {
				return err
			}
			specs, err := all.Specs()
			if err != nil {
				return err
			}
			found := doctor.Run(c.Context(), file, doctor.Options{Checks: checks, Specs: specs, Software: cmdutil.Software()})
			return sayExamined(c, strict, found)
		},
	}
	c.Flags().StringVarP(&file, "file", "f", "", "the configuration of the agent or node (default: "+cmdutil.AgentFile+" or "+cmdutil.HubFile+")")
	c.Flags().StringSliceVar(&checks, "check", nil, "only these: "+strings.Join(doctor.Checks, ", "))
	cmdutil.CompleteFlag(c, "check", func() []string { return doctor.Checks })
	c.Flags().BoolVar(&strict, "strict", false, "warnings count as errors")
	render.AddOutputFlag(c)
	return c
}

// examined is the file that is named, or the one that is here.
func examined(file string) (string, error) {
	if file != "" {
		return file, nil
	}
	for _, name := range []string{cmdutil.AgentFile, cmdutil.HubFile} {
		if _, err := os.Stat(name); err == nil {
			return name, nil
		}
	}
	return "", render.UsageError(errors.New("which agent or node? There is neither " + cmdutil.AgentFile + " nor " + cmdutil.HubFile + " here: add -f FILE"))
}

func sayExamined(c *cobra.Command, strict bool, found []doctor.Finding) error {
	count := map[doctor.State]int{}
	for i := range found {
		count[found[i].State]++
	}
	ok := count[doctor.Failed] == 0 && (!strict || count[doctor.Warning] == 0)
	summary := fmt.Sprintf("%d ok, %d warnings, %d failed, %d not looked at", count[doctor.OK], count[doctor.Warning], count[doctor.Failed], count[doctor.Skipped])
	var err error
	if render.Structured(c) {
		err = render.Print(c, render.Result{OK: ok, Summary: summary, Result: found})
	} else {
		err = writeExamined(c.OutOrStdout(), found, summary)
	}
	switch {
	case err != nil || ok:
		return err
	case found[0].State == doctor.Failed: // the configuration
		return render.Exit(render.ExitInvalid)
	}
	return render.Exit(render.ExitEnvironment)
}

func writeExamined(w io.Writer, found []doctor.Finding, summary string) error {
	marks := map[doctor.State]string{doctor.OK: "ok", doctor.Warning: "!", doctor.Failed: "x", doctor.Skipped: "-"}
	arrow := "->"
	if render.IsTerminal(w) {
		marks[doctor.OK], marks[doctor.Failed], arrow = "✓", "✗", "→"
	}
	for _, f := range found {
		fmt.Fprintf(w, "%-2s %-6s %s: %s\n", marks[f.State], f.Check, f.Subject, render.Printable(f.Message))
		if f.Next != "" {
			fmt.Fprintf(w, "          %s %s: %s\n", arrow, f.Who, f.Next)
		}
	}
	_, err := fmt.Fprintln(w, summary)
	return err
}
