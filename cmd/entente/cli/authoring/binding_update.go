package authoring

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// updateFlags holds the flags of "binding update".
type updateFlags struct {
	BindingOptions
	pact, newPact string
	ignore, force bool
}

func newBindingUpdate() *cobra.Command {
	var f updateFlags
	c := &cobra.Command{
		Use:   "update --from CONNECTION[:TABLES] --pact PACT",
		Short: "Add new columns and tables to a pact and its bindings",
		Long: "Bind the columns and tables that both a database and its pact have, and remove the rules for fields that the pact\n" +
			"lacks. Other lines of the bindings stay as they are, and the database is only read.\n" +
			"--new-pact first writes the next version of the pact, with the database's new columns, enum values and tables. Read\n" +
			"it, then propose it. The running agent keeps its bindings until that version is active. The other sites accept it,\n" +
			"and then run entente binding prepare and this command. --ignore lists all differences in the bindings as unshared\n" +
			"instead, so that they are no longer reported. TABLES limits the command to some tables.",
		Args: cobra.NoArgs,
		RunE: f.run,
	}
	cmdutil.AddAgentFlag(c, &f.AgentFile)
	c.Flags().StringVar(&f.From, "from", "", "connection of a database in the agent's file")
	c.Flags().StringVar(&f.pact, "pact", "", "pact file, or the name of an active pact of the agent")
	c.Flags().StringVar(&f.newPact, "new-pact", "", "also generate the next version of the pact and write it to this file")
	c.Flags().BoolVar(&f.ignore, "ignore", false, "share and bind nothing, and stop reporting the present differences")
	c.Flags().BoolVar(&f.force, "force", false, "overwrite the file of --new-pact")
	render.AddOutputFlag(c)
	cmdutil.RequireFlag(c, "from")
	cmdutil.RequireFlag(c, "pact")
	return c
}

func (f *updateFlags) run(c *cobra.Command, _ []string) error {
	mode := setup.Bind
	switch {
	case f.ignore && f.newPact != "":
		return render.Usagef("specify either --new-pact FILE or --ignore")
	case f.ignore:
		mode = setup.Ignore
	case f.newPact != "":
		mode = setup.Share
	}
	f.Prepare = true
	s, err := f.open(c.Context())
	if err != nil {
		return err
	}
	defer s.Close()
	p, err := s.Pact(f.pact)
	if err != nil {
		return err
	}
	update, err := s.Update(c.Context(), p, mode)
	if err != nil {
		return withExitCode(err)
	}
	lines, next := update.Changes, ""
	if update.NextVersion != nil {
		if err := writeNewFiles(map[string][]byte{f.newPact: update.NextVersion}, f.force); err != nil {
			return err
		}
		f.pact, next = f.newPact, "entente pact propose "+render.Quote(f.newPact)
		lines = append(lines, "wrote the next version of the pact to "+f.newPact+"; the changed bindings apply once it is active")
	}
	if err := writeNewFiles(update.Files, true); err != nil {
		return err
	}
	if update.NewTables {
		lines = append(lines, "a new table may need grants; run the SQL of: "+prepareCommand(f.AgentFile, s.Name, f.pact))
	}
	if len(lines) == 0 {
		lines = []string{"nothing was changed"}
	}
	render.PrintNotes(c, update.Notes)
	return render.Done(c, strings.Join(lines, "\n"), next, update)
}
