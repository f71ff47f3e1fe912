package authoring

import (
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/workspace"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// fmtResult is the structured output of "config fmt".
type fmtResult struct {
	Documents int                `json:"documents"`
	Changed   []string           `json:"changed"` // with --check, the files that would change
	Findings  []yamlfile.Finding `json:"findings"`
}

func newFmt() *cobra.Command {
	var check bool
	c := &cobra.Command{
		Use:   "fmt PATH...",
		Short: "Format pacts, bindings and people tables",
		Long: "Rewrite files in the standard format: keys in the order of the reference, and two spaces of indentation.\n" +
			"Values and comments are preserved. A directory, or DIR/..., is searched recursively. With -, format standard input to\n" +
			"standard output.\n" +
			"The exit code is 1 if --check finds an unformatted file, and 2 if a file is invalid.",
		Args: cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if slices.Equal(args, []string{"-"}) {
				return formatStream(c)
			}
			files, findings, err := workspace.Format(args)
			if err != nil {
				return render.UsageError(err)
			}
			out := fmtResult{Documents: len(files), Changed: []string{}, Findings: append([]yamlfile.Finding{}, findings...)}
			for _, f := range files {
				if !f.Changed {
					continue
				}
				out.Changed = append(out.Changed, f.File)
				if check {
					continue
				}
				if err := atomicfile.Rewrite(f.File, f.Text); err != nil {
					return render.EnvironmentError(err)
				}
			}
			return out.report(c, check)
		},
	}
	render.AddOutputFlag(c)
	c.Flags().BoolVar(&check, "check", false, "list unformatted files and fail, instead of rewriting them")
	return c
}

// formatStream formats standard input to standard output, for use by editors.
func formatStream(c *cobra.Command) error {
	src, err := io.ReadAll(io.LimitReader(c.InOrStdin(), yamlfile.MaxBytes+1))
	if err != nil {
		return render.EnvironmentError(err)
	}
	text, findings := workspace.FormatText("-", src)
	if len(findings) > 0 {
		render.Findings(c.ErrOrStderr(), findings)
		return render.Exit(render.ExitInvalid)
	}
	_, err = c.OutOrStdout().Write(text)
	return err
}

func (r fmtResult) report(c *cobra.Command, check bool) error {
	outcome := "reformatted"
	if check {
		outcome = "not formatted"
	}
	result := render.Result{
		OK:      len(r.Findings) == 0 && (!check || len(r.Changed) == 0),
		Summary: fmt.Sprintf("%s, %d %s", render.Count(r.Documents, "document"), len(r.Changed), outcome),
		Result:  r,
	}
	exit := render.ExitFailed
	if len(r.Findings) > 0 {
		exit = render.ExitInvalid
	}
	return render.Report(c, result, exit, func(w io.Writer) error {
		for _, file := range r.Changed {
			fmt.Fprintln(w, file)
		}
		render.Findings(w, r.Findings)
		return nil
	})
}
