package cli

import (
	_ "embed"
	"strings"

	"github.com/spf13/cobra"
)

// exampleLines are commands as people type them; each stands in the help of the command
// that it calls.
//
//go:embed examples.txt
var exampleLines string

// exitCodes ends the help of every command.
const exitCodes = `
Exit codes: 0 success; 1 failure; 2 invalid usage, file or request; 3 unreachable or access denied
`

// addHelp gives every command its examples, and what its exit code says.
func addHelp(root *cobra.Command) {
	// "entente help" works, but only --help is advertised.
	root.SetHelpCommandGroupID("Other")
	usage := strings.ReplaceAll(root.UsageTemplate(), `(or .IsAvailableCommand (eq .Name "help"))`, ".IsAvailableCommand")
	root.SetUsageTemplate(strings.TrimRight(usage, "\n") + "\n" + exitCodes)
	for line := range strings.Lines(exampleLines) {
		c, _, err := root.Find(strings.Fields(line)[1:])
		cobra.CheckErr(err) // a test types them all
		if c.Example != "" {
			c.Example += "\n"
		}
		c.Example += "  " + strings.TrimSpace(line)
	}
	// A group shows what is below it.
	for _, c := range root.Commands() {
		groupExamples(c)
	}
}

func groupExamples(c *cobra.Command) {
	var below []string
	for _, sub := range c.Commands() {
		groupExamples(sub)
		if !sub.Hidden {
			first, _, _ := strings.Cut(sub.Example, "\n")
			below = append(below, first)
		}
	}
	if c.Example == "" {
		c.Example = strings.Join(below, "\n")
	}
}
