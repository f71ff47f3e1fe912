package authoring

import (
	"github.com/spf13/cobra"
)

// BindingCommands returns this package's subcommands of "entente binding".
func BindingCommands() []*cobra.Command {
	return []*cobra.Command{newBindingInit(), newBindingPrepare(), newBindingTry(), newTest()}
}

// ConfigCommands returns this package's subcommands of "entente config".
func ConfigCommands() []*cobra.Command {
	return []*cobra.Command{newLint(), newSchema()}
}
