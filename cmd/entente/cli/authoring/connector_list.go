package authoring

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// connectorInfo is one entry of entente connector list. No list is nil.
type connectorInfo struct {
	Name    string   `json:"name"`
	Title   string   `json:"title"`
	Summary string   `json:"summary"`
	Objects []string `json:"objects"`
	// Auth lists the methods, with "none" if credentials are optional.
	Auth    []string         `json:"auth"`
	Options []options.Option `json:"options"`
	Scope   []options.Option `json:"scope"`
	// ReadyBindings names the built-in pacts for which there is a ready binding.
	ReadyBindings []string         `json:"ready_bindings"`
	Simulators    []string         `json:"simulators"`
	Tier          string           `json:"tier"`
	TestedAgainst string           `json:"tested_against"`
	OptionsSchema *yamlfile.Schema `json:"options_schema"`
	ScopeSchema   *yamlfile.Schema `json:"scope_schema"`
}

func newConnectorList() *cobra.Command {
	c := cmdutil.NewCommand("list [NAME]", "List the connectors, their settings, and what they were tested against",
		"List the connectors. Each entry shows the record types that it syncs (objects), its authentication methods, the\n"+
			"settings of a connection (options) and those that select records, such as a project (scope), the built-in pacts\n"+
			"for which entente config init can write a complete mapping (ready bindings), and what it was tested against.\n"+
			"With NAME, show one connector and explain its settings. The JSON form includes the JSON Schemas of the settings.")
	c.RunE = func(c *cobra.Command, args []string) error {
		list, err := listConnectors(args)
		if err != nil {
			return err
		}
		return render.Show(c, list, func(w *render.Text) {
			for i := range list {
				if i > 0 {
					fmt.Fprintln(w)
				}
				list[i].write(w, len(args) > 0)
			}
		})
	}
	render.AddOutputFlag(c)
	return c
}

// listConnectors describes the named connectors, or all if there are no names.
func listConnectors(names []string) ([]connectorInfo, error) {
	specs, err := all.SpecsFor(cmdutil.DefaultFile(cmdutil.AgentFile))
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		names = lists.SortedKeys(specs)
	}
	var list []connectorInfo
	for _, name := range names {
		spec, ok := specs[name]
		if !ok {
			return nil, render.Usagef("unknown connector %q; %s", name, yamlfile.DidYouMean(name, lists.SortedKeys(specs)))
		}
		list = append(list, describeConnector(spec))
	}
	return list, nil
}

func describeConnector(spec connectors.Spec) connectorInfo {
	info := connectorInfo{
		Name: spec.Name, Title: spec.Title, Summary: spec.Summary, Objects: spec.Objects, Tier: string(spec.Tier), TestedAgainst: spec.TestedAgainst,
		Auth: []string{}, Simulators: simulatorNames(spec.Name), ReadyBindings: builtin.Supported(spec),
		Options: append([]options.Option{}, options.Describe(spec.Options)...), OptionsSchema: config.SettingsSchema(spec.Options),
		Scope: append([]options.Option{}, options.Describe(spec.Scope)...), ScopeSchema: config.ScopeSchema(spec),
	}
	for _, method := range spec.Auth {
		if method == connectors.AuthNone {
			method = "none"
		}
		info.Auth = append(info.Auth, string(method))
	}
	return info
}

// write prints the connector. explain adds a line for each setting.
func (info *connectorInfo) write(w *render.Text, explain bool) {
	fmt.Fprintf(w, "%s (%s): %s\n", info.Name, info.Title, info.Summary)
	row := func(label string, values ...string) {
		w.Row("  "+label, render.OrDash(strings.Join(values, ", ")))
	}
	settings := func(label string, all []options.Option) {
		if !explain {
			row(label, lists.Map(all, settingName)...)
			return
		}
		for _, o := range all {
			row(label+"."+o.Name, o.Doc+" ("+settingType(o, "")+")")
		}
	}
	row("objects", info.Objects...)
	row("auth", info.Auth...)
	settings("options", info.Options)
	settings("scope", info.Scope)
	row("ready bindings", info.ReadyBindings...)
	row("simulators", info.Simulators...)
	row("tier", info.Tier)
	row("tested against", info.TestedAgainst)
}

func settingName(o options.Option) string {
	if o.Required {
		return o.Name + " (required)"
	}
	return o.Name
}

// settingType describes the values of a setting. Literal values are put between quotes.
func settingType(o options.Option, quote string) string {
	text := o.Type
	if o.Values != nil {
		text = quote + strings.Join(o.Values, quote+" or "+quote) + quote
		if o.Type == "list" {
			text = "list of " + text
		}
	}
	if o.Required {
		text += ", required"
	}
	return text
}
