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

// schemaOf describes each kind of file that people write, by the word for it.
var schemaOf = map[string]func(binding.Around) (*yamlfile.Schema, error){
	"agent":   agentSchema,
	"pact":    func(binding.Around) (*yamlfile.Schema, error) { return pactfile.Schema(), nil },
	"binding": bindingSchema,
	"people":  func(binding.Around) (*yamlfile.Schema, error) { return binding.PeopleSchema(), nil },
	"test":    func(binding.Around) (*yamlfile.Schema, error) { return binding.TestSchema(), nil },
}

func agentSchema(binding.Around) (*yamlfile.Schema, error) {
	specs, err := all.Specs()
	if err != nil {
		return nil, err
	}
	return config.AgentSchema(specs), nil
}

func bindingSchema(around binding.Around) (*yamlfile.Schema, error) {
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
		Short: "Describe the keys of a file, for people or, as JSON Schema, for editors",
		Long: "KIND is " + strings.Join(kinds, ", ") + ". An editor completes and checks a file that names its schema in the first line:\n" +
			"  # yaml-language-server: $schema=./binding.json\n" +
			"With --pact the schema of a binding has the pact's fields and values; with --from it has the fields and options that\n" +
			"the system has now, and entente config lint compares with those as well. Only that asks the system; nothing is written.",
		Args:      cobra.MaximumNArgs(1),
		ValidArgs: kinds,
		RunE: func(c *cobra.Command, args []string) error {
			binds := slices.Equal(args, []string{"binding"})
			switch {
			case len(args) == 0 && render.Structured(c):
				return render.UsageError(errors.New("name a kind: " + strings.Join(kinds, ", ")))
			case len(args) == 1 && schemaOf[args[0]] == nil:
				return render.Usagef("no file is called %q; %s", args[0], yamlfile.DidYouMean(args[0], kinds))
			case !binds && (from != "" || pactName != ""):
				return render.Usagef("--from and --pact are for the schema of a binding")
			case len(args) == 0:
				args = kinds
			}
			around, err := surroundings(c.Context(), configFile, from, pactName)
			if err != nil {
				return err
			}
			return writeSchemas(c, args, around)
		},
	}
	cmdutil.AddAgentFlag(c, &configFile)
	c.Flags().StringVar(&from, "from", "", "the system, and which part of it: tracker:shop")
	c.Flags().StringVar(&pactName, "pact", "", "the pact: its file, or its name, if the agent's file has it")
	render.AddOutputFlag(c)
	return c
}

func writeSchemas(c *cobra.Command, kinds []string, around binding.Around) error {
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

// surroundings reads what is known around a binding.
func surroundings(ctx context.Context, configFile, from, pactName string) (binding.Around, error) {
	specs, err := all.Specs()
	if err != nil {
		return binding.Around{}, err
	}
	out := binding.Around{Connectors: cmdutil.SortedKeys(specs)}
	s := &config.System{}
	if from != "" {
		if s, err = openSystem(configFile, config.ParsePart(from)); err != nil {
			return out, err
		}
		schema, err := fieldsOf(ctx, s)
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
