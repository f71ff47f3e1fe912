package cmdutil

import (
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// AddAgentFileFlag adds -f to a command that reads an agent's configuration.
func AddAgentFileFlag(c *cobra.Command, file *string) {
	*file = DefaultFile(AgentFile)
	c.Flags().VarP((*agentFileValue)(file), "file", "f", "the agent's configuration file, or its directory")
}

// AddAgentFlag is like AddAgentFileFlag, and also adds the synonym --agent, which the commands that call an agent have too.
func AddAgentFlag(c *cobra.Command, file *string) {
	AddAgentFileFlag(c, file)
	c.Flags().Var((*agentFileValue)(file), "agent", "same as -f")
}

// agentFileValue is a flag value that resolves a directory to its agent.yaml.
type agentFileValue string

func (v *agentFileValue) String() string { return string(*v) }
func (v *agentFileValue) Type() string   { return "string" }

func (v *agentFileValue) Set(path string) error {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, AgentFile)
	}
	*v = agentFileValue(path)
	return nil
}

// AgentSocket returns the admin socket of an agent. The path is its configuration
// file, a directory that contains agent.yaml, or its data directory.
func AgentSocket(path string) (string, error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return config.AgentSocket(path)
	}
	file := filepath.Join(path, AgentFile)
	if _, err := os.Stat(file); err == nil {
		return config.AgentSocket(file)
	}
	return configfile.AdminSocket(filepath.Clean(path)), nil
}
