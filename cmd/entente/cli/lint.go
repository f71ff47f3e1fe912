package cli

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/yamlfile"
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
	var asJSON bool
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
				return &usageError{err}
			}
			if fix {
				if w, err = mended(w, args, workspace.Options{NoSchema: offline}); err != nil {
					return err
				}
			}
			out := linted{Documents: w.Documents, Findings: w.Findings()}
			out.Warnings = len(yamlfile.Warnings(out.Findings))
			out.Errors = len(out.Findings) - out.Warnings
			return out.say(c, asJSON, out.Errors == 0 && (!strict || out.Warnings == 0))
		},
	}
	c.Flags().BoolVar(&asJSON, "json", false, "print JSON")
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
		made, err := workspace.Mend(w.Findings())
		if err != nil {
			return nil, &environmentError{err}
		}
		if made == 0 {
			break
		}
		if w, err = workspace.Open(paths, opts); err != nil {
			return nil, &usageError{err}
		}
	}
	return w, nil
}

func (l linted) say(c *cobra.Command, asJSON, ok bool) error {
	summary := fmt.Sprintf("%s: %s, %s", count(l.Documents, "document"), count(l.Errors, "error"), count(l.Warnings, "warning"))
	var err error
	if asJSON {
		if l.Findings == nil {
			l.Findings = []yamlfile.Finding{}
		}
		err = writeJSON(c.OutOrStdout(), answered{Command: c.CommandPath(), OK: ok, Summary: summary, Result: l})
	} else {
		writeFindings(c.OutOrStdout(), l.Findings)
		_, err = fmt.Fprintln(c.OutOrStdout(), summary)
	}
	switch {
	case err != nil:
		return err
	case !ok:
		return &usageError{errSilent}
	}
	return nil
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// writeFindings prints findings for people: code and place, then what is wrong,
// then what to do.
func writeFindings(w io.Writer, findings []yamlfile.Finding) {
	wrong, careful, arrow := "x", "!", "->"
	if isTerminal(w) {
		wrong, careful, arrow = "✗", "!", "→"
	}
	for _, f := range findings {
		mark := wrong
		if f.Warning {
			mark = careful
		}
		fmt.Fprintf(w, "%s %s   %s:%d:%d", mark, f.Code, f.File, f.Line, f.Column)
		if f.Path != "" {
			fmt.Fprintf(w, "   %s", f.Path)
		}
		fmt.Fprintf(w, "\n  %s\n", f.Message)
		if f.Suggestion != "" {
			fmt.Fprintf(w, "  %s %s\n", arrow, f.Suggestion)
		}
	}
}
