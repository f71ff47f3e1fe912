package cmdutil

import (
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// AddAgentFileFlag adds -f to a command that reads an agent's configuration.
func AddAgentFileFlag(c *cobra.Command, file *string) {
	*file = DefaultFile(AgentFile)
	c.Flags().VarP(fileValue{file, AgentFileAt}, "file", "f", "the agent's configuration file, or its directory")
}

// AddAgentFlag is like AddAgentFileFlag, and also adds the synonym --agent, which the commands that call an agent have too.
func AddAgentFlag(c *cobra.Command, file *string) {
	AddAgentFileFlag(c, file)
	c.Flags().Var(fileValue{file, AgentFileAt}, "agent", "same as -f")
}

// AgentFileAt returns the agent.yaml in path if path is a directory, and otherwise path.
func AgentFileAt(path string) string {
	if isDir(path) {
		return filepath.Join(path, AgentFile)
	}
	return path
}

// AgentSocket returns the admin socket of an agent. The path is its configuration
// file, a directory that contains agent.yaml, or its data directory.
func AgentSocket(path string) (string, error) {
	if file := AgentFileAt(path); file == path || exists(file) {
		return config.AgentSocket(file)
	}
	return configfile.AdminSocket(filepath.Clean(path)), nil
}
