package authoring

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

func newTest() *cobra.Command {
	var junit string
	var allRows bool
	c := cmdutil.NewCommand("test PATH...", "Run the test cases of bindings offline",
		"Run the test cases of bindings, and check that mapped values survive a round trip. Cases are listed under\n"+
			"tests in a binding, or in a NAME_test.yaml file of kind BindingTest. No network or credentials are needed.\n"+
			"A directory, which may also be written as DIR/..., is searched with all its subdirectories.\n"+
			"The exit code is 1 if a case fails, and 2 if a file is invalid.")
	c.Args = cobra.MinimumNArgs(1)
	c.RunE = func(c *cobra.Command, args []string) error {
		w, err := openValid(c, args)
		if err != nil {
			return err
		}
		report := w.Test()
		if junit != "" {
			xml, err := report.JUnit()
			if err != nil {
				return err
			}
			if err := os.WriteFile(junit, xml, 0o644); err != nil {
				return render.EnvironmentError(err)
			}
		}
		return reportTests(c, allRows, report)
	}
	render.AddOutputFlag(c)
	c.Flags().StringVar(&junit, "junit", "", "also write the results to this file as JUnit XML")
	c.Flags().BoolVar(&allRows, "all-rows", false, "fail if a row of a mapping table is not covered by any case")
	return c
}

func reportTests(c *cobra.Command, allRows bool, r Report) error {
	ok := r.Failed == 0 && (!allRows || r.Untested == 0)
	summary := fmt.Sprintf("%s of %s: %d failed; %d of %s used by a case",
		admin.Count(r.Cases, "case"), admin.Count(len(r.Bindings), "binding"), r.Failed, r.Rows-r.Untested, admin.Count(r.Rows, "table row"))
	return render.Report(c, render.Result{OK: ok, Summary: summary, Result: r}, render.ExitFailed, func(w *render.Text) {
		writeReport(w, r)
	})
}

func writeReport(w io.Writer, r Report) {
	writeSkipped(w, r.Skipped)
	for _, b := range r.Bindings {
		failed := 0
		for _, result := range b.Results {
			if len(result.Failures) > 0 {
				failed++
				writeFailure(w, result)
			}
		}
		fmt.Fprintf(w, "%s (%s): %s, %d failed\n", b.Binding, b.File, admin.Count(len(b.Results), "case"), failed)
		for _, row := range b.Coverage.Untested {
			fmt.Fprintf(w, "  no case uses row %s of %s, %s:%d\n", row.Value, row.Field, row.File, row.Line)
		}
	}
}

// writeFailure prints a failed case with the expected and actual field values.
func writeFailure(w io.Writer, result binding.TestResult) {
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
