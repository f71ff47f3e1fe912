// Package agentcmd implements the commands that run an agent or call its admin API.
//
// A command that lists data queries all selected agents, and a command that changes
// something needs exactly one. Output goes through package render. Every line that
// starts with "next:" is a complete command that can be pasted into a shell.
//
// Within cmd/entente, it may import assistant, cmdutil, codes, daemon, display and render.
package agentcmd

import (
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/connectors/all"
)

// NewAgent returns "entente agent".
func NewAgent() *cobra.Command {
	return cmdutil.NewGroup("agent", "Set up and run an agent without entente up",
		"Set up and run an agent without entente up. An agent runs at one site and syncs that site's systems with the hub.",
		newAgentInit(), newAgentJoin(), newAgentEncrypt(), WithServiceFlag(newAgentRun()), newService(), newReload(), newAuthLogin(all.SpecsFor), newTestNotifications())
}

// NewRecord returns "entente record".
func NewRecord() *cobra.Command {
	return cmdutil.NewGroup("record", "Trace, link, merge or erase a record, and undo edits",
		"Trace, sync, link and erase records, merge duplicate records, and undo edits. A record is one synced item, such as a ticket.",
		newTrace(), newWhy(), newSync(), newLink(), newUnlink(), newMerge(), newUndo(), newErase())
}
