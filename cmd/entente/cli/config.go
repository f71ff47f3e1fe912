package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/authoring"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/config"
)

func newConfig() *cobra.Command {
	return cmdutil.NewGroup("config", "Validate, format and inspect configuration files",
		"Validate, format and inspect the YAML files of agents, hub nodes, pacts and bindings. These commands need no\n"+
			"running agent.",
		append(authoring.ConfigCommands(), newConfigShow())...)
}

func newConfigShow() *cobra.Command {
	var file string
	var origin bool
	c := &cobra.Command{
		Use:   "show [-f FILE]",
		Short: "Print the settings that count, and where each comes from",
		Long:  "Print the settings that count: what the file says, what the environment says instead, and the defaults. Secrets are ***.\nNothing that the file names is read.",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			file, err := examined(file)
			if err != nil {
				return err
			}
			all, err := config.Settings(file)
			if err != nil {
				return err
			}
			if render.Structured(c) {
				return render.Print(c, all)
			}
			return writeSettings(c.OutOrStdout(), all, origin || render.Wide(c))
		},
	}
	c.Flags().StringVarP(&file, "file", "f", "", "the configuration (default: "+cmdutil.AgentFile+" or "+cmdutil.HubFile+")")
	c.Flags().BoolVar(&origin, "origin", false, "say where each setting comes from")
	render.AddOutputFlag(c)
	return c
}

func writeSettings(w io.Writer, all []config.Setting, origin bool) error {
	t := render.NewTable(w)
	for _, s := range all {
		text := "-"
		switch v := s.Value.(type) {
		case nil:
		case []string:
			text = strings.Join(v, ", ")
		default:
			text = fmt.Sprint(v)
		}
		if origin {
			t.Row(s.Key, text, s.Origin)
		} else {
			t.Row(s.Key, text)
		}
	}
	return t.Flush()
}
