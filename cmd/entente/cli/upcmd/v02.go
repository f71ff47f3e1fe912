package upcmd

import (
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
)

// convertRestoredV02 converts the files that were just restored, if they come from a backup of version 0.2. Only its archive has
// no comment. Converting them again, when a restore is repeated, changes nothing.
func (u *up) convertRestoredV02(from *source) error {
	if from.settings.Comment != "" {
		return nil
	}
	edits, err := config.ConvertFilesV02(u.path(cmdutil.AgentFile))
	if err != nil {
		return err
	}
	for _, edit := range edits {
		if err := edit.Apply(u.report); err != nil {
			return err
		}
	}
	return nil
}
