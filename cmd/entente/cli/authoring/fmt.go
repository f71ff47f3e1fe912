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

// reformatted is the result of fmt in JSON.
type reformatted struct {
	Documents int                `json:"documents"`
	Changed   []string           `json:"changed"` // with --check: would be
	Findings  []yamlfile.Finding `json:"findings"`
}

func newFmt() *cobra.Command {
	var check bool
	c := &cobra.Command{
		Use:   "fmt PATH...",
		Short: "Lay out pacts, bindings and people tables in the one way",
		Long: "Fmt rewrites files, and those in directories and below DIR/..., so that their differences are differences of meaning: keys in\n" +
			"the order of the reference, two spaces a level, comments where they were. It changes no value. With - it reads a text and\n" +
			"prints it. Exit code 1: with --check, a file is laid out otherwise; 2: a file cannot be read.",
		Args: cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if slices.Equal(args, []string{"-"}) {
				return formatStream(c)
			}
			files, findings, err := workspace.Format(args)
			if err != nil {
				return render.UsageError(err)
			}
			out := reformatted{Documents: len(files), Changed: []string{}, Findings: append([]yamlfile.Finding{}, findings...)}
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
			return out.say(c, check)
		},
	}
	render.AddOutputFlag(c)
	c.Flags().BoolVar(&check, "check", false, "write nothing; fail if a file is laid out otherwise")
	return c
}

// formatStream is for editors: a text in, a text out.
func formatStream(c *cobra.Command) error {
	src, err := io.ReadAll(io.LimitReader(c.InOrStdin(), yamlfile.BytesMax+1))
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

func (r reformatted) say(c *cobra.Command, check bool) error {
	did := "laid out anew"
	if check {
		did = "to be laid out anew: entente config fmt PATH"
	}
	summary := fmt.Sprintf("%s, %d %s", render.Count(r.Documents, "document"), len(r.Changed), did)
	var err error
	if render.Structured(c) {
		err = render.Print(c, render.Result{OK: len(r.Findings) == 0 && (!check || len(r.Changed) == 0), Summary: summary, Result: r})
	} else {
		for _, file := range r.Changed {
			fmt.Fprintln(c.OutOrStdout(), file)
		}
		render.Findings(c.OutOrStdout(), r.Findings)
		_, err = fmt.Fprintln(c.OutOrStdout(), summary)
	}
	switch {
	case err != nil:
		return err
	case len(r.Findings) > 0:
		return render.Exit(render.ExitInvalid)
	case check && len(r.Changed) > 0:
		return render.Exit(render.ExitFailed)
	}
	return nil
}
