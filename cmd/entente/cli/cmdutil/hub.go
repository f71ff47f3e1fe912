package cmdutil

import (
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
)

// UpHubDir is the subdirectory in which "entente up" keeps its hub.
const UpHubDir = "hub"

// TermsDir is the subdirectory in which "entente up" keeps a copy of the terms of each sync.
const TermsDir = "terms"

// AddHubFileFlag adds -f to a command that reads a hub node's configuration. *file is the default.
func AddHubFileFlag(c *cobra.Command, file *string) {
	c.Flags().VarP(fileValue{file, HubFileAt}, "file", "f", "the node's configuration file or its directory, or the directory of entente up")
}

// DefaultHubFile returns the hub node's file that ENTENTE_CONFIG selects, or else that of the working directory.
func DefaultHubFile() string {
	if path := os.Getenv(FileEnv); path != "" {
		return HubFileAt(path)
	}
	return HubFileAt(".")
}

// HubFileAt returns the hub node's file that path selects, whether or not that file exists. A directory selects its
// hub.yaml. The directory of "entente up", or the agent.yaml in it, selects the hub that runs beside the agent. Any other
// path is the file itself.
func HubFileAt(path string) string {
	dir, file := filepath.Dir(path), path
	if isDir(path) {
		dir, file = path, filepath.Join(path, HubFile)
		if exists(file) {
			return file
		}
	} else if filepath.Base(path) != AgentFile {
		return path
	}
	if own := filepath.Join(dir, UpHubDir, HubFile); IsUpHub(own) {
		return own
	}
	return file
}

// IsUpHub reports whether file is the file of a hub in a directory of "entente up".
func IsUpHub(file string) bool {
	file, err := filepath.Abs(file)
	dir := filepath.Dir(file)
	return err == nil && filepath.Base(dir) == UpHubDir && exists(file) && exists(filepath.Join(filepath.Dir(dir), AgentFile))
}
