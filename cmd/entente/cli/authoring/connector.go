package authoring

import (
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
)

// NewConnector returns "entente connector".
func NewConnector() *cobra.Command {
	return cmdutil.NewGroup("connector", "Inspect and test connectors", "Inspect and test connectors. A connector links Entente to one kind of system, such as Jira.",
		newConnectorList(), newConnectorCertify())
}
