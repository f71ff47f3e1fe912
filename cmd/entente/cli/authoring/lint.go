package authoring

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/workspace"
)

// linted is the result of lint in JSON.
type linted struct {
	Documents int                `json:"documents"`
	Errors    int                `json:"errors"`
	Warnings  int                `json:"warnings"`
	Findings  []yamlfile.Finding `json:"findings"`
}

func newLint() *cobra.Command {
	var strict, offline, fix bool
	c := &cobra.Command{
		Use:   "lint PATH...",
		Short: "Judge pacts, bindings and people tables by themselves",
		Long: "Lint reads files, directories, and DIR/... for all below; YAML blocks in Markdown too.\n" +
			"It reads no network and no credential, and writes nothing without --fix. That corrects misspelt keys\n" +
			"and words of the language and how values are written, where nothing else can be meant; what a file says is yours to change.\n" +
			"Exit code 2: something is wrong.",
		Args: cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			w, err := workspace.Open(args, workspace.Options{NoSchema: offline})
			if err != nil {
				return render.UsageError(err)
			}
			if fix {
				if w, err = mended(w, args, workspace.Options{NoSchema: offline}); err != nil {
					return err
				}
			}
			out := linted{Documents: w.Documents, Findings: w.Findings()}
			out.Warnings = len(yamlfile.Warnings(out.Findings))
			out.Errors = len(out.Findings) - out.Warnings
			return out.say(c, out.Errors == 0 && (!strict || out.Warnings == 0))
		},
	}
	render.AddOutputFlag(c)
	c.Flags().BoolVar(&strict, "strict", false, "warnings count as errors")
	c.Flags().BoolVar(&fix, "fix", false, "correct what can only be a slip of the pen, then tell what is left")
	c.Flags().BoolVar(&offline, "offline", false, "do not read schemas that were discovered before")
	return c
}

// mended makes the safe edits that findings propose and looks again, since one may uncover
// the next.
func mended(w *workspace.Workspace, paths []string, opts workspace.Options) (*workspace.Workspace, error) {
	const roundsMax = 20
	for range roundsMax {
		made, err := workspace.ApplyFixes(w.Findings())
		if err != nil {
			return nil, render.EnvironmentError(err)
		}
		if made == 0 {
			break
		}
		if w, err = workspace.Open(paths, opts); err != nil {
			return nil, render.UsageError(err)
		}
	}
	return w, nil
}

func (l linted) say(c *cobra.Command, ok bool) error {
	summary := fmt.Sprintf("%s: %s, %s", render.Count(l.Documents, "document"), render.Count(l.Errors, "error"), render.Count(l.Warnings, "warning"))
	var err error
	if render.Structured(c) {
		if l.Findings == nil {
			l.Findings = []yamlfile.Finding{}
		}
		err = render.Print(c, render.Result{OK: ok, Summary: summary, Result: l})
	} else {
		render.Findings(c.OutOrStdout(), l.Findings)
		_, err = fmt.Fprintln(c.OutOrStdout(), summary)
	}
	switch {
	case err != nil:
		return err
	case !ok:
		return render.Exit(render.ExitInvalid)
	}
	return nil
}
