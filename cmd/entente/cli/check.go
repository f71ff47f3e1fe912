package cli

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/config"
	"github.com/entente-sync/entente/connectors/all"
)

func newCheck() *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "check",
		Short: "Ask an agent's systems and hub whether it could work with them",
		Long: "Check reads an agent's file and asks every system and every node of the hub: does it answer, is the account let in,\n" +
			"has it the fields that the binding names. It changes nothing. Exit code 2: a binding does not fit; 3: something\ndoes not answer, a permission is missing, or the hub does not have the agent's pacts.",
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
			return sayChecked(c, agent.Check(c.Context(), &loaded.Config))
		},
	}
	cmdutil.AddAgentFileFlag(c, &file)
	render.AddOutputFlag(c)
	return c
}

func sayChecked(c *cobra.Command, all []agent.CheckResult) error {
	var result error
	bad := 0
	for _, one := range all {
		switch {
		case one.OK:
			continue
		case len(yamlfile.Errors(one.Findings)) == 0:
			result = render.Exit(render.ExitEnvironment)
		case result == nil:
			result = render.Exit(render.ExitInvalid)
		}
		bad++
	}
	summary := fmt.Sprintf("%d of %d can be worked with", len(all)-bad, len(all))
	var err error
	if render.Structured(c) {
		err = render.Print(c, render.Result{OK: bad == 0, Summary: summary, Result: all})
	} else {
		err = writeChecked(c.OutOrStdout(), all, summary)
	}
	return errors.Join(err, result)
}

func writeChecked(w io.Writer, all []agent.CheckResult, summary string) error {
	good, wrong, arrow := "ok", "x", "->"
	if render.IsTerminal(w) {
		good, wrong, arrow = "✓", "✗", "→"
	}
	for _, one := range all {
		mark := wrong
		if one.OK {
			mark = good
		}
		fmt.Fprintf(w, "%s %s   %s\n", mark, one.Subject, one.Message)
		for _, note := range slices.Concat(one.Warnings, one.Notes) {
			fmt.Fprintf(w, "  ! %s\n", note)
		}
		if one.Next != "" {
			fmt.Fprintf(w, "  %s %s\n", arrow, one.Next)
		}
		render.Findings(w, one.Findings)
	}
	_, err := fmt.Fprintln(w, summary)
	return err
}
