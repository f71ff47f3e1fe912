// Package authoring implements the commands that create, validate and test pacts,
// bindings and connectors. None of them needs a running agent.
package authoring

import (
	"github.com/spf13/cobra"
)

// Commands returns the top-level commands of this package.
func Commands() []*cobra.Command {
	return []*cobra.Command{newLint(), newTest(), newSchema(), newFmt(), newPact(), newConnector()}
}

// BindingCommands returns this package's subcommands of "entente binding".
func BindingCommands() []*cobra.Command {
	return []*cobra.Command{newBindingInit(), newBindingTry()}
}
