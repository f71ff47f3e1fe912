package cli

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/authoring"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

func newConfig() *cobra.Command {
	return cmdutil.NewGroup("config", "Write, validate and test configuration files",
		`Write, validate and test the YAML files of agents, hub nodes, pacts and bindings. A pact defines the shared
fields of a sync, and a binding maps them to one system. These commands need no running agent. To put a changed
file into effect, use entente sync plan and entente sync apply.`,
		append(authoring.ConfigCommands(), newConfigShow())...)
}

func newConfigShow() *cobra.Command {
	var file string
	var origin bool
	c := cmdutil.NewCommand("show", "Print the effective settings of an agent or hub node",
		`Print the effective settings of an agent or hub node. Environment variables override the file
(ENTENTE_HUB_ADDRESSES sets hub.addresses), and the file overrides the defaults. Secrets are shown as ***. No
other file is read.`)
	c.RunE = func(c *cobra.Command, _ []string) error {
		file, err := findConfig(file)
		if err != nil {
			return err
		}
		specs, err := all.SpecsFor(file)
		if err != nil {
			return err
		}
		settings, err := cmdutil.Settings(file, specs)
		if err != nil {
			return err
		}
		for _, warning := range cmdutil.EnvWarnings(file, specs) {
			c.PrintErrln("WARNING:", render.Printable(warning))
		}
		return render.Show(c, settings, func(w *render.Text) { writeSettings(w, settings, origin || render.Wide(c)) })
	}
	addConfigFlag(c, &file)
	c.Flags().BoolVar(&origin, "origin", false, "also show where each setting comes from")
	render.AddOutputFlag(c)
	return c
}

func writeSettings(w *render.Text, settings []configfile.Setting, origin bool) {
	for _, s := range settings {
		text := "-"
		switch v := s.Value.(type) {
		case nil:
		case []string:
			text = strings.Join(v, ", ")
		default:
			text = fmt.Sprint(v)
		}
		if origin {
			w.Row(s.Key, text, s.Origin)
		} else {
			w.Row(s.Key, text)
		}
	}
}

func addConfigFlag(c *cobra.Command, file *string) {
	c.Flags().StringVarP(file, "file", "f", "", "configuration file of an agent or hub node, or its directory (default: the working directory)")
}

// findConfig returns path, or else ENTENTE_CONFIG, if it is a file. If it is a directory or empty,
// findConfig looks in that or the working directory for agent.yaml, then hub.yaml.
func findConfig(path string) (string, error) {
	path = cmp.Or(path, os.Getenv(cmdutil.FileEnv))
	dir := cmp.Or(path, ".")
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return path, nil // the loader reports a missing file
	}
	for _, name := range []string{cmdutil.AgentFile, cmdutil.HubFile} {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return filepath.Join(dir, name), nil
		}
	}
	return "", render.Usagef("found neither %s nor %s in %q; select a file with -f FILE", cmdutil.AgentFile, cmdutil.HubFile, dir)
}
