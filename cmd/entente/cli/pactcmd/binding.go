package pactcmd

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/cmd/entente/cli/authoring"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// bindingFlags make a command that creates or joins a pact also write a first binding for it.
type bindingFlags struct {
	authoring.BindingOptions
	change adminv1.SyncChange // set by prepare
}

func (f *bindingFlags) add(c *cobra.Command) {
	flags := c.Flags()
	flags.StringVar(&f.From, "from", "", "your system and its project, queue or table, such as jira:OPS; for a whole database, use entente config prepare and entente config init instead")
	flags.StringArrayVar(&f.Scope, "scope", nil, "with --from, a "+authoring.ScopeUsage)
	flags.StringVar(&f.Record, "record", "", "with --from, sync only this record type")
	flags.StringVar(&f.System, "system", "", "with --from, a short name for the system, if several syncs use its connection")
	flags.StringVar(&f.Match, "match", "", "with --from, "+authoring.MatchUsage)
	flags.StringVar(&f.Existing, "existing", "", "with --from, "+authoring.ExistingUsage)
	authoring.AddTemplateFlags(c, &f.DraftOptions)
}

// extras returns the extras of a new built-in pact whose first binding has these flags.
func (f *bindingFlags) extras(s *session, builtinName string) ([]string, error) {
	side, err := f.Side()
	if err != nil || f.From == "" {
		return setup.ExtrasFor(builtinName, side), err
	}
	catalog, err := display.LoadCatalog(s.Ctx, s.API)
	if err != nil {
		return nil, err
	}
	specs, err := all.Specs()
	connector := catalog.Connection(side.Connection).GetConnector() // prepare reports an unknown connection
	return setup.ExtrasFor(builtinName, side, specs[connector]), err
}

// prepare proposes the binding, or returns nil without --from. It calls the system, so that wrong
// credentials fail the command before anything is signed. invited are the agents of the invitation that this one accepts.
func (f *bindingFlags) prepare(s *session, terms *pact.Pact, invited []*adminv1.PactAgent) (*adminv1.Proposal, error) {
	if f.From == "" {
		if args := f.Args(); len(args) > 0 {
			return nil, render.Usagef("%s needs --from", args[0])
		}
		return nil, nil
	}
	side, err := f.Side()
	if err != nil {
		return nil, err
	}
	f.change.Sides, f.change.Invitation = []*adminv1.SetupSide{side}, &adminv1.PactInvitation{Document: terms.Encode(), Agents: invited}
	proposal, err := s.ProposeChange(s.Ctx, &f.change)
	if code := adminrpc.CodeOf(err); code == "config.read_only" || code == "config.invalid" {
		return nil, render.Usagef("--from: %v; nothing was signed. Leave out --from, and afterward print the rules with %s --save -", err, f.InitCommand(string(terms.Name)))
	}
	if problems := proposal.GetProblems(); len(problems) > 0 {
		return nil, render.Usagef("%s: %s", strings.TrimSuffix(f.From+": "+problems[0].Path, ": "), problems[0].Message)
	}
	return proposal, err
}

// writeSends describes what leaves this site under the binding b, which is nil without --from, and warns
// of its side effects, such as the e-mail that the first load may cause.
func (f *bindingFlags) writeSends(w io.Writer, b *adminv1.Proposal) {
	if b == nil {
		fmt.Fprintln(w, "Your rules decide what leaves your company. They also send the existing records that they select.")
		fmt.Fprintln(w, "Your system may e-mail its users for each record and comment that is copied into it; entente doctor tells you.")
		return
	}
	fmt.Fprintf(w, "From %s, you will send:\n", f.From)
	for _, item := range b.Sends {
		fmt.Fprintf(w, "  - %s\n", item)
	}
	for _, warning := range b.Notes {
		fmt.Fprintf(w, "\nWARNING: %s\n", warning)
	}
}

// initCommand returns the command that writes the binding for an active pact.
func (f *bindingFlags) initCommand(s *session, pactName string) string {
	line := f.InitCommand(pactName)
	if status, err := s.Status(s.Ctx); err == nil && status.ConfigFile != "" && shorten(status.ConfigFile) != cmdutil.AgentFile {
		line += " --agent " + render.Quote(shorten(status.ConfigFile))
	}
	return line
}

// shorten returns an absolute path relative to the working directory, if it is in there.
func shorten(path string) string {
	if dir, err := os.Getwd(); err == nil {
		if rel, err := filepath.Rel(dir, path); err == nil && filepath.IsLocal(rel) {
			return rel
		}
	}
	return path
}

// bindingFiles returns the agent's binding files by pact. It is empty if this process cannot read them, as
// for a remote agent.
func (s *session) bindingFiles() map[crdt.Pact][]string {
	status, err := s.Status(s.Ctx)
	if err != nil || status.ConfigFile == "" {
		return nil
	}
	files, err := config.ReadAgentFiles(shorten(status.ConfigFile))
	if err != nil {
		return nil
	}
	byPact := map[crdt.Pact][]string{}
	for _, h := range files.Bindings {
		byPact[h.Pact()] = lists.Add(byPact[h.Pact()], h.File())
	}
	return byPact
}

// lacksBinding reports whether the agent certainly has no binding for a pact. A stopped system may be
// waiting for it.
func (s *session) lacksBinding(name string) bool {
	status, err := s.Status(s.Ctx)
	return err == nil && len(s.bindingFiles()[crdt.Pact(name)]) == 0 &&
		!lists.ContainsBy(status.Systems, (*adminv1.SystemStatus).GetPact, name) &&
		!problem.Has(status.Problems, admin.CodeSystemStopped)
}

// describesTables reports whether the active version of a pact was generated from tables.
func (s *session) describesTables(name string) bool {
	info, _, err := s.get(name)
	if err != nil {
		return false
	}
	p, err := pact.Decode(info.GetActive().GetDocument())
	return err == nil && p.Table != nil
}

// install writes the binding of a pact, which may be nil, and makes the agent load it. It returns a
// description for the user, or "". The pact has been signed by now, so a failure does not fail the
// command.
func (f *bindingFlags) install(s *session, b *adminv1.Proposal, pactName string) string {
	if b == nil && s.lacksBinding(pactName) {
		if s.describesTables(pactName) {
			return "nothing syncs until you add a system; for a database, run the SQL of entente config prepare --from CONNECTION --pact " +
				pactName + ", and then entente config init with the same flags"
		}
		return "nothing syncs until you add a system, in the console or with " + f.initCommand(s, pactName)
	}
	if b == nil {
		return ""
	}
	applied, err := s.ApplyChange(s.Ctx, &f.change)
	if err != nil {
		return fmt.Sprintf("the rules were not written: %v; write them with %s", err, f.initCommand(s, pactName))
	}
	dir, err := os.Getwd()
	if err != nil {
		return applied.Summary
	}
	return strings.ReplaceAll(" "+applied.Summary, " "+dir+string(filepath.Separator), " ")[1:]
}
