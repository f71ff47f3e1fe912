package pactcmd

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/authoring"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// bindingFlags make a command that creates or joins a pact also write a first binding for it.
type bindingFlags struct{ authoring.BindingOptions }

func (f *bindingFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.From, "from", "", "also write a binding for this connection and project, queue or table, such as jira:OPS")
	c.Flags().StringArrayVar(&f.Scope, "scope", nil, "with --from, a "+authoring.ScopeUsage)
	c.Flags().StringVar(&f.Record, "record", "", "with --from, bind only this record type of the pact")
	c.Flags().StringVar(&f.System, "system", "", "with --from, the name of the synced system, if several bindings share the connection")
	c.Flags().StringVar(&f.Match, "match", "", "with --from, "+authoring.MatchUsage)
	c.Flags().StringVar(&f.Existing, "existing", "", "with --from, "+authoring.ExistingUsage)
	authoring.AddTemplateFlags(c, &f.Template, &f.Public)
}

// prepare generates the binding, or returns nil without --from. It calls the system, so that wrong
// credentials fail the command before anything is signed. invited is as in authoring.PrepareBinding.
func (f *bindingFlags) prepare(s *session, terms *pact.Pact, invited []*adminv1.PactAgent) (*authoring.NewBinding, error) {
	if f.From == "" {
		if args := f.Args(); len(args) > 0 {
			return nil, render.Usagef("%s needs --from", args[0])
		}
		return nil, nil
	}
	status, err := s.Status(s.ctx)
	if err != nil {
		return nil, err
	}
	if status.ConfigFile == "" {
		return nil, render.Usagef("--from needs an agent that runs from a configuration file")
	}
	return authoring.PrepareBinding(s.ctx, shorten(status.ConfigFile), &f.BindingOptions, terms, invited)
}

// writeSends describes what leaves this site under the binding b, which is nil without --from, and warns
// of its side effects, such as the e-mail that the first load may cause.
func (f *bindingFlags) writeSends(w io.Writer, b *authoring.NewBinding) {
	if b == nil {
		fmt.Fprintln(w, "Your binding decides what leaves your site. It also sends the existing records in its scope.")
		fmt.Fprintln(w, "Your system may e-mail its users for each record and comment that is copied into it; entente doctor tells you.")
		return
	}
	fmt.Fprintf(w, "From %s, your binding will send:\n", f.From)
	for _, item := range b.Sends {
		fmt.Fprintf(w, "  - %s\n", item)
	}
	for _, warning := range b.Cautions {
		fmt.Fprintf(w, "\nWARNING: %s\n", warning)
	}
}

// initCommand returns the command that writes the binding for an active pact.
func (f *bindingFlags) initCommand(s *session, pactName string) string {
	line := f.InitCommand(pactName)
	if status, err := s.Status(s.ctx); err == nil && status.ConfigFile != "" && shorten(status.ConfigFile) != cmdutil.AgentFile {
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
	status, err := s.Status(s.ctx)
	if err != nil || status.ConfigFile == "" {
		return nil
	}
	files, err := config.ReadAgentFiles(shorten(status.ConfigFile))
	if err != nil {
		return nil
	}
	byPact := map[crdt.Pact][]string{}
	for _, h := range files.Bindings {
		if !slices.Contains(byPact[h.Pact()], h.File()) {
			byPact[h.Pact()] = append(byPact[h.Pact()], h.File())
		}
	}
	return byPact
}

// lacksBinding reports whether the agent certainly has no binding for a pact. A stopped system may be
// waiting for it.
func (s *session) lacksBinding(name string) bool {
	status, err := s.Status(s.ctx)
	return err == nil && len(s.bindingFiles()[crdt.Pact(name)]) == 0 &&
		!slices.ContainsFunc(status.Systems, func(system *adminv1.SystemStatus) bool { return system.Pact == name }) &&
		!slices.ContainsFunc(status.Problems, func(p *adminv1.Problem) bool { return p.Code == admin.CodeSystemStopped })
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
func (f *bindingFlags) install(s *session, b *authoring.NewBinding, pactName string) string {
	if b == nil && s.lacksBinding(pactName) {
		if s.describesTables(pactName) {
			return "nothing syncs until the pact has a binding; for a database, run the SQL of entente binding prepare --from CONNECTION --pact " +
				pactName + ", and then entente binding init with the same flags"
		}
		return "nothing syncs until the pact has a binding; write one with " + f.initCommand(s, pactName)
	}
	if b == nil {
		return ""
	}
	summary, err := b.Write()
	if err != nil {
		return fmt.Sprintf("the binding was not written: %v; write it with %s", err, f.initCommand(s, pactName))
	}
	resp, err := s.ReloadConfig(s.ctx, &adminv1.ReloadConfigRequest{})
	if err != nil {
		return fmt.Sprintf("%s\nthe agent has not loaded it yet: %v", summary, err)
	}
	lines := []string{summary}
	for _, f := range resp.Findings {
		lines = append(lines, fmt.Sprintf("nothing syncs until you correct %s:%d: %s: %s", f.File, f.Line, f.Code, f.Message))
	}
	return strings.Join(lines, "\n")
}
