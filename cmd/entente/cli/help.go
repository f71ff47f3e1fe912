package cli

import (
	_ "embed"
	"strings"

	"github.com/spf13/cobra"
)

// exampleLines has one example per line. Each appears in the help of the command that it runs.
//
//go:embed examples.txt
var exampleLines string

// exitCodes is the template that ends the help of every command.
const exitCodes = `
Exit codes: 0 success; 1 failure; 2 invalid usage, file or request; 3 unreachable or access denied
{{- if .Flags.Lookup "exit-code"}};
  4 only with --exit-code: the condition in that flag's description is true{{end}}
`

// addHelp adds the examples and the list of exit codes to the help of every command.
func addHelp(root *cobra.Command) {
	// "entente help" works, but only --help is advertised.
	root.SetHelpCommandGroupID(root.Groups()[0].ID)
	usage := strings.ReplaceAll(root.UsageTemplate(), `(or .IsAvailableCommand (eq .Name "help"))`, ".IsAvailableCommand")
	root.SetUsageTemplate(strings.TrimRight(usage, "\n") + "\n" + exitCodes)
	for line := range strings.Lines(exampleLines) {
		c, _, err := root.Find(strings.Fields(line)[1:])
		cobra.CheckErr(err) // a test checks every example
		if c.Example != "" {
			c.Example += "\n"
		}
		c.Example += "  " + strings.TrimSpace(line)
	}
	for _, c := range root.Commands() {
		groupExamples(c)
	}
	root.Example = "  entente up\n  entente sync create zendesk jira:OPS\n  entente inbox"
}

// groupExamples gives a command without examples the first one of each subcommand.
func groupExamples(c *cobra.Command) {
	var examples []string
	for _, sub := range c.Commands() {
		groupExamples(sub)
		if !sub.Hidden {
			first, _, _ := strings.Cut(sub.Example, "\n")
			examples = append(examples, first)
		}
	}
	if c.Example == "" {
		c.Example = strings.Join(examples, "\n")
	}
}
