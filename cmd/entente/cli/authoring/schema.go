package authoring

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/pactfile"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/config"
	"github.com/entente-sync/entente/connectors/all"
)

// schemaOf maps each KIND argument to the function that builds its schema.
var schemaOf = map[string]func(binding.SchemaOptions) (*yamlfile.Schema, error){
	"agent":   agentSchema,
	"hub":     func(binding.SchemaOptions) (*yamlfile.Schema, error) { return config.HubSchema(), nil },
	"pact":    func(binding.SchemaOptions) (*yamlfile.Schema, error) { return pactfile.Schema(), nil },
	"binding": bindingSchema,
	"people":  func(binding.SchemaOptions) (*yamlfile.Schema, error) { return binding.PeopleSchema(), nil },
	"test":    func(binding.SchemaOptions) (*yamlfile.Schema, error) { return binding.TestSchema(), nil },
}

func agentSchema(binding.SchemaOptions) (*yamlfile.Schema, error) {
	specs, err := all.Specs()
	if err != nil {
		return nil, err
	}
	return config.AgentSchema(specs), nil
}

func bindingSchema(around binding.SchemaOptions) (*yamlfile.Schema, error) {
	specs, err := all.Specs()
	if err != nil {
		return nil, err
	}
	return config.BindingSchema(around, specs)
}

func newSchema() *cobra.Command {
	var configFile, from, pactName string
	kinds := cmdutil.SortedKeys(schemaOf)
	c := &cobra.Command{
		Use:   "schema [KIND]",
		Short: "Print the reference or JSON Schema of a kind of file",
		Long: "Print the keys of a kind of file as Markdown, or with --json as a JSON Schema.\n" +
			"KIND is one of " + strings.Join(kinds, ", ") + ". For completion in an editor, start a file with:\n" +
			"  # yaml-language-server: $schema=./binding.json\n" +
			"With --pact, a binding's schema includes the pact's fields and values. With --from, it includes the system's\n" +
			"current fields and options, which entente config lint then also checks. Only --from connects to a system.",
		Args:      cobra.MaximumNArgs(1),
		ValidArgs: kinds,
		RunE: func(c *cobra.Command, args []string) error {
			binds := slices.Equal(args, []string{"binding"})
			switch {
			case len(args) == 0 && render.Structured(c):
				return render.UsageError(errors.New("specify a kind: " + strings.Join(kinds, ", ")))
			case len(args) == 1 && schemaOf[args[0]] == nil:
				return render.Usagef("unknown kind %q; %s", args[0], yamlfile.DidYouMean(args[0], kinds))
			case !binds && (from != "" || pactName != ""):
				return render.Usagef("--from and --pact apply only to the kind binding")
			case len(args) == 0:
				args = kinds
			}
			around, err := loadBindingContext(c.Context(), configFile, from, pactName)
			if err != nil {
				return err
			}
			return writeSchemas(c, args, around)
		},
	}
	cmdutil.AddAgentFlag(c, &configFile)
	c.Flags().StringVar(&from, "from", "", "connection and scope whose fields to include, such as jira:OPS")
	c.Flags().StringVar(&pactName, "pact", "", "pact file, or the name of a pact in the agent's configuration")
	render.AddOutputFlag(c)
	return c
}

func writeSchemas(c *cobra.Command, kinds []string, around binding.SchemaOptions) error {
	w := c.OutOrStdout()
	for i, kind := range kinds {
		s, err := schemaOf[kind](around)
		switch {
		case err != nil:
			return err
		case render.Structured(c):
			return render.Print(c, s)
		case i > 0:
			fmt.Fprintln(w)
		}
		if _, err := io.WriteString(w, s.Reference()); err != nil {
			return err
		}
	}
	return nil
}

// loadBindingContext loads the connectors, system fields and pact for a binding's schema.
func loadBindingContext(ctx context.Context, configFile, from, pactName string) (binding.SchemaOptions, error) {
	specs, err := all.Specs()
	if err != nil {
		return binding.SchemaOptions{}, err
	}
	out := binding.SchemaOptions{Connectors: cmdutil.SortedKeys(specs)}
	s := &config.System{}
	if from != "" {
		if s, err = openSystem(configFile, config.ParsePart(from)); err != nil {
			return out, err
		}
		schema, err := discoverFields(ctx, s)
		if err != nil {
			return out, err
		}
		out.System = &schema
	}
	if pactName != "" {
		out.Pact, _, err = s.Pact(pactName)
	}
	return out, err
}
