package cli

import (
	_ "embed"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// successorLines has a line "OLD | NEW" for each command or flag that was removed, or that users are likely to guess.
// Both are without "entente". The first line that fits applies, so a noun comes after its verbs.
//
//go:embed successors.txt
var successorLines string

// checkRemoved returns an error that names the successor if c with args begins with a removed command.
func checkRemoved(c *cobra.Command, args []string) error {
	typed := strings.Join(slices.Concat([]string{c.CommandPath()}, args), " ") + " "
	for line := range strings.Lines(successorLines) {
		old, next, _ := strings.Cut(strings.TrimSpace(line), " | ")
		if strings.HasPrefix(typed, "entente "+old+" ") {
			return render.Usagef("there is no %q; use %q", "entente "+old, "entente "+next)
		}
	}
	return nil
}
