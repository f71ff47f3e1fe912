// Package agentcmd implements the commands that run an agent or call its admin API.
package agentcmd

import (
	"github.com/spf13/cobra"
)

// Commands returns the top-level commands of this package.
func Commands() []*cobra.Command {
	return []*cobra.Command{
		newAgent(), newStatus(), newHolds(), newBrakes(), newConflicts(), newRestoreValue(), newTrace(), newWhy(), newUndo(), newPlan(), newApply(), newShadow(),
		newLink(), newUnlink(), newMerge(), newSync(), newBackfill(), newResync(), newPause(), newResume(), newMonitor(), newAuth(),
	}
}
