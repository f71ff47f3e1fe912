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
	return cmdutil.NewGroup("agent", "Set up, run and pause an agent",
		"Set up, run and pause an agent. An agent runs at one site and syncs that site's systems with the hub.",
		newAgentInit(), newAgentJoin(), newAgentEncrypt(), WithServiceFlag(newAgentRun()), newService(), newConsole(), newReload(), newPause(), newResume(), newAuthLogin(all.SpecsFor), newTestNotifications())
}

// NewBinding returns "entente binding".
func NewBinding() *cobra.Command {
	return cmdutil.NewGroup("binding", "Create, test, plan and apply bindings",
		`Create, test, plan and apply bindings. A binding maps the fields of one of your systems to the fields of a
pact. It is private to your site.`,
		newPlan(), newApply(), newBindingList(), newBindingShow(), newBindingRollback())
}

// OperationCommands returns the top-level commands for daily operation.
func OperationCommands() []*cobra.Command {
	record := cmdutil.NewGroup("record", "Trace, sync, link and erase records, merge duplicate records, and undo edits",
		"Trace, sync, link and erase records, merge duplicate records, and undo edits. A record is one synced item, such as a ticket.",
		newTrace(), newWhy(), newSync(), newLink(), newUnlink(), newMerge(), newUndo(), newErase())
	return []*cobra.Command{newStatus(), newInbox(), newVerify(), record, newBackfill(), newAudit()}
}
