package authoring

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/workspace"
)

func newTest() *cobra.Command {
	var junit string
	var untested bool
	c := &cobra.Command{
		Use:   "test PATH...",
		Short: "Run the cases of bindings, and the round trips that every binding must survive",
		Long: "Cases stand in a binding under tests, or in a file of kind " + binding.KindTest + " (NAME_test.yaml).\n" +
			"Nothing is read but the files. Exit code 1: a case failed; 2: a file has errors.",
		Args: cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			w, err := workspace.Open(args, workspace.Options{NoSchema: true})
			if err != nil {
				return render.UsageError(err)
			}
			if broken := yamlfile.Errors(w.Findings()); len(broken) > 0 {
				return linted{Documents: w.Documents, Errors: len(broken), Findings: broken}.say(c, false)
			}
			report := w.Test()
			if junit != "" {
				var xml bytes.Buffer
				if err := report.WriteJUnit(&xml); err != nil {
					return err
				}
				if err := os.WriteFile(junit, xml.Bytes(), 0o644); err != nil {
					return render.EnvironmentError(err)
				}
			}
			return sayReport(c, untested, report)
		},
	}
	render.AddOutputFlag(c)
	c.Flags().StringVar(&junit, "junit", "", "also write the results as JUnit's XML to this file")
	c.Flags().BoolVar(&untested, "all-rows", false, "a row that no case uses counts as a failure")
	return c
}

func sayReport(c *cobra.Command, allRows bool, r workspace.Report) error {
	ok := r.Failed == 0 && (!allRows || r.Untested == 0)
	summary := fmt.Sprintf("%s of %s: %d failed; %d of %s used by a case",
		render.Count(r.Cases, "case"), render.Count(len(r.Bindings), "binding"), r.Failed, r.Rows-r.Untested, render.Count(r.Rows, "table row"))
	var err error
	if render.Structured(c) {
		err = render.Print(c, render.Result{OK: ok, Summary: summary, Result: r})
	} else {
		writeReport(c.OutOrStdout(), r)
		_, err = fmt.Fprintln(c.OutOrStdout(), summary)
	}
	if err == nil && !ok {
		err = render.Exit(render.ExitFailed)
	}
	return err
}

func writeReport(w io.Writer, r workspace.Report) {
	for _, b := range r.Bindings {
		failed := 0
		for _, result := range b.Results {
			if len(result.Failures) > 0 {
				failed++
				writeFailure(w, result)
			}
		}
		fmt.Fprintf(w, "%s (%s): %s, %d failed\n", b.Binding, b.File, render.Count(len(b.Results), "case"), failed)
		for _, row := range b.Coverage.Untested {
			fmt.Fprintf(w, "  no case uses row %s of %s, %s:%d\n", row.Value, row.Field, row.File, row.Line)
		}
	}
}

// writeFailure prints a case that failed, as a difference of fields.
func writeFailure(w io.Writer, result binding.Result) {
	fmt.Fprintf(w, "FAIL %s   %s:%d\n", result.Name, result.File, result.Line)
	for _, f := range result.Failures {
		fmt.Fprintf(w, "  %s:%d:%d %s\n", f.File, f.Line, f.Column, f.Message)
		if f.Want != "" {
			fmt.Fprintf(w, "  - %s: %s\n", f.Field, f.Want)
		}
		if f.Got != "" {
			fmt.Fprintf(w, "  + %s: %s\n", f.Field, f.Got)
		}
	}
}
