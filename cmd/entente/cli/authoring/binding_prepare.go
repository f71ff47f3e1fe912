package authoring

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// prepareFlags holds the flags of "config prepare".
type prepareFlags struct {
	BindingOptions
	pact  string
	apply bool
}

// prepareResult is the structured output of "config prepare".
type prepareResult struct {
	Statements []string `json:"statements"`
	Notes      []string `json:"notes,omitempty"`
	Applied    bool     `json:"applied"`
}

func newBindingPrepare() *cobra.Command {
	var f prepareFlags
	c := cmdutil.NewCommand("prepare --from CONNECTION[:TABLES] --pact PACT", "Print or run the SQL that a database needs for a pact",
		"Print the SQL for everything that a database still lacks to sync a pact: missing tables and columns with their\n"+
			"constraints, a range for each sequence so that the sites' ids cannot collide, grants for the connection's user,\n"+
			"and the publication. Read it, then run it as an administrator, as in: entente config prepare ... | psql shop.\n"+
			"No SQL is printed if the database is ready. Remarks, such as values that a column cannot hold, go to standard error.\n"+
			"--apply runs the SQL as the connection's user, which needs the rights for that. No table or row is ever removed.\n"+
			"A database whose binding only sends needs only what reading takes, and its sequences and triggers stay as they are.\n"+
			"TABLES limits it to some record types, or names their tables, as in entente config init.")
	c.RunE = f.run
	cmdutil.AddAgentFlag(c, &f.AgentFile)
	flags := c.Flags()
	flags.StringVar(&f.From, "from", "", "connection of a database in the agent's file")
	flags.StringVar(&f.pact, "pact", "", "pact file, or the name of an active or proposed pact of the agent")
	flags.StringVar(&f.Template, "template", "", "copy-from or copy-to, if the binding does not exist yet and will have that template")
	flags.BoolVar(&f.apply, "apply", false, "run the statements instead of printing them")
	render.AddOutputFlag(c)
	cmdutil.RequireFlag(c, "from")
	cmdutil.RequireFlag(c, "pact")
	return c
}

// prepareCommand returns the "config prepare" command for a connection and a pact.
func prepareCommand(agentFile, connection, pact string) string {
	line := "entente config prepare --from " + render.Quote(connection) + " --pact " + render.Quote(pact)
	if agentFile != cmdutil.AgentFile {
		line += " --agent " + render.Quote(agentFile)
	}
	return line
}

func (f *prepareFlags) run(c *cobra.Command, _ []string) error {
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
	if !p.IsMember(s.Site) {
		return render.Usagef("site %s is not a member of pact %s", s.Site, p.Name)
	}
	plan, err := s.Prepare(c.Context(), p, nil)
	if err != nil {
		return withExitCode(err)
	}
	render.PrintNotes(c, plan.Remarks)
	out := prepareResult{Statements: append([]string{}, plan.All()...), Notes: plan.Remarks, Applied: f.apply}
	summary := fmt.Sprintf("the database needs %s for pact %s", admin.Count(len(plan.All()), "statement"), p.Name)
	switch {
	case len(plan.All()) == 0:
		summary = fmt.Sprintf("the database needs no statement for pact %s", p.Name)
		if !f.apply {
			c.PrintErrln(summary)
		}
	case f.apply:
		if err := plan.Apply(c.Context()); err != nil {
			return render.EnvironmentError(fmt.Errorf("%w; run the command without --apply to print what is left, and give that to an administrator", err))
		}
		summary = fmt.Sprintf("ran %s for pact %s", admin.Count(len(plan.All()), "statement"), p.Name)
	}
	if f.apply {
		return render.Done(c, summary, "", &out)
	}
	return render.Show(c, render.Result{OK: true, Summary: summary, Result: &out}, func(w *render.Text) {
		fmt.Fprint(w, plan.SQL())
	})
}
