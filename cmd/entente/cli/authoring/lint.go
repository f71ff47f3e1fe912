package authoring

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// lintResult is the structured output of "config lint".
type lintResult struct {
	Documents int                `json:"documents"`
	Errors    int                `json:"errors"`
	Warnings  int                `json:"warnings"`
	Findings  []yamlfile.Finding `json:"findings"`
	Skipped   []Skipped          `json:"skipped,omitempty"`
}

func newLint() *cobra.Command {
	var strict, offline bool
	c := cmdutil.NewCommand("lint PATH...", "Validate pacts, bindings, people tables and profiles offline",
		"Validate pacts, bindings, people tables and profiles, including YAML blocks in Markdown files. A directory, or DIR/..., is\n"+
			"searched recursively, and each skipped YAML file is listed. No network or credentials are needed, and no file is changed.\n"+
			"The exit code is 2 if there are errors.")
	c.Args = cobra.MinimumNArgs(1)
	c.RunE = func(c *cobra.Command, args []string) error {
		w, err := OpenWorkspace(args, offline)
		if err != nil {
			return render.UsageError(err)
		}
		out := lintResult{Documents: w.Documents, Findings: w.Findings(), Skipped: w.Skipped}
		out.Warnings = len(yamlfile.Warnings(out.Findings))
		out.Errors = len(out.Findings) - out.Warnings
		return out.report(c, out.Errors == 0 && (!strict || out.Warnings == 0))
	}
	render.AddOutputFlag(c)
	c.Flags().BoolVar(&strict, "strict", false, "treat warnings as errors")
	c.Flags().BoolVar(&offline, "offline", false, "do not compare bindings with saved schemas of their systems")
	return c
}

func (l lintResult) report(c *cobra.Command, ok bool) error {
	if l.Findings == nil {
		l.Findings = []yamlfile.Finding{}
	}
	summary := fmt.Sprintf("%s: %s, %s", admin.Count(l.Documents, "document"), admin.Count(l.Errors, "error"), admin.Count(l.Warnings, "warning"))
	return render.Report(c, render.Result{OK: ok, Summary: summary, Result: l}, render.ExitInvalid, func(w *render.Text) {
		writeSkipped(w, l.Skipped)
		render.Findings(w, l.Findings)
	})
}

// openValid opens a workspace without its saved schemas. If a file has errors, it prints them as lint does, and fails.
func openValid(c *cobra.Command, paths []string) (*Workspace, error) {
	w, err := OpenWorkspace(paths, true)
	if err != nil {
		return nil, render.UsageError(err)
	}
	if broken := yamlfile.Errors(w.Findings()); len(broken) > 0 {
		return nil, lintResult{Documents: w.Documents, Errors: len(broken), Findings: broken, Skipped: w.Skipped}.report(c, false)
	}
	return w, nil
}
