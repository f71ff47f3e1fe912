// Package authoring implements the commands that create, validate and test pacts,
// bindings and connectors. None of them needs a running agent.
package authoring

import (
	"github.com/spf13/cobra"
)

// BindingCommands returns this package's subcommands of "entente binding".
func BindingCommands() []*cobra.Command {
	return []*cobra.Command{newBindingInit(), newBindingPrepare(), newBindingUpdate(), newBindingTry(), newTest()}
}

// ConfigCommands returns this package's subcommands of "entente config".
func ConfigCommands() []*cobra.Command {
	return []*cobra.Command{newLint(), newSchema()}
}
