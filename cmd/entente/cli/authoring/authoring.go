package authoring

import (
	"github.com/spf13/cobra"
)

// ConfigCommands returns this package's subcommands of "entente config".
func ConfigCommands() []*cobra.Command {
	return []*cobra.Command{newBindingInit(), newBindingPrepare(), newLint(), newTest(), newSchema()}
}
