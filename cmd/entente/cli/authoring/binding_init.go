package authoring

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// runtimeFor returns what the commands that work without a running agent need to open the agent's file.
func runtimeFor(file string) (config.Runtime, error) {
	specs, err := all.SpecsFor(file)
	if err != nil {
		return config.Runtime{}, err
	}
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) && file == cmdutil.AgentFile {
		return config.Runtime{}, render.Usagef("there is no %s in this directory; select the agent's configuration with -f", file)
	}
	return config.Runtime{Specs: specs, Log: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry(), Software: cmdutil.Software()}, nil
}

// openSystem opens one system of an agent's file.
func openSystem(file string, part config.Part) (*config.System, error) {
	rt, err := runtimeFor(file)
	if err != nil {
		return nil, err
	}
	s, err := setup.OpenSystem(context.Background(), file, part, rt)
	return s, withExitCode(err)
}

// discoverFields is setup.Discover with an exit code.
func discoverFields(ctx context.Context, s *config.System) (connectors.Schema, error) {
	schema, err := setup.Discover(ctx, s)
	return schema, withExitCode(err)
}

// withExitCode adds the exit code and the flag to an error of package setup, which may be nil.
func withExitCode(err error) error {
	if _, ok := errors.AsType[*setup.SystemError](err); ok {
		return render.EnvironmentError(err)
	}
	e, ok := errors.AsType[*setup.OptionError](err)
	switch {
	case !ok:
		return err
	case e.Option == "":
		return render.UsageError(err)
	}
	return render.Usagef("--%s: %w", e.Option, err)
}

// MatchUsage describes the flag --match of the commands that write a binding.
const MatchUsage = `share only the records that match this CEL expression, such as '"partner" in it.labels'; false shares none of your own`

// AddTemplateFlags adds the flags --template, --children, --public and --all-files to a command that writes a binding, and lists the templates in its help.
func AddTemplateFlags(c *cobra.Command, o *setup.DraftOptions) {
	c.Flags().BoolVar(&o.ShareChildren, "children", false, display.ChildrenUsage)
	c.Flags().BoolVar(&o.AllFiles, "all-files", false, display.AllFilesUsage)
	c.Flags().BoolVar(&o.Public, "public", false, "write to the system even if everybody can read it, as with a public repository")
	c.Flags().StringVar(&o.Template, "template", "", "which records your system shares and receives; see the list above (default mirror; sync accept matches the inviter's)")
	c.Long += "\n\nTemplates, of which each side chooses its own:"
	var names []string
	for _, t := range setup.Templates() {
		c.Long += fmt.Sprintf("\n  %-14s %s", t.Name, t.Summary)
		names = append(names, t.Name)
	}
	c.Long += "\nA template only sets ordinary rules, which you can change later."
	_ = c.RegisterFlagCompletionFunc("template", cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp)) // the flag exists
}

// ExistingUsage describes the flag --existing.
const ExistingUsage = "if both sides have records and there is no key: copy them to each other, or link them (default: the inbox asks)"

// ScopeUsage describes the flag --scope.
const ScopeUsage = "further setting of the scope as `KEY=VALUE`, such as delimiter=';' or types/price=decimal; may be repeated"

// parseScope parses the values of --scope.
func parseScope(settings []string) (map[string]string, error) {
	scope := map[string]string{}
	for _, setting := range settings {
		key, value, ok := strings.Cut(setting, "=")
		if _, repeated := scope[key]; !ok || repeated {
			return nil, render.Usagef("--scope %s: write KEY=VALUE once for each key, and separate the items of a list with commas", setting)
		}
		scope[key] = value
	}
	return scope, nil
}

// initFlags holds the flags of "config init".
type initFlags struct {
	BindingOptions
	pact, partner string
	force         bool
}

func newBindingInit() *cobra.Command {
	var f initFlags
	c := cmdutil.NewCommand("init --from CONNECTION[:SCOPE] --pact PACT", "Write a first binding for a system",
		"Write a first binding for a connection in the agent's file. SCOPE is a project, repository or queue.\n"+
			"For a built-in pact (see entente pact init), this is the mapping that comes with the connector, checked against\n"+
			"the system's fields.\n"+
			"If the pact has several record types, the file has one binding for each, with the system name CONNECTION-PACT-TYPE.\n"+
			"For any other pact, fields are matched by name and type, and uncertain matches are written as comments.\n"+
			"For a database, leave SCOPE out: a new pact then has every table, and --pact binds every record type to the table\n"+
			"that the pact describes. Or list tables as [TYPE=]TABLE[+CHILD], such as db:customers,orders+order_lines. The rows\n"+
			"of a CHILD table become items. Rows keep their primary keys, unless the pact is generated with --renumber.\n"+
			"For Salesforce and HubSpot, SCOPE may list objects, such as salesforce:Account,Contact or hubspot:companies,deals.\n"+
			"--new-pact also proposes a pact. The system is only read, and no file is overwritten without --force.")
	c.RunE = f.run
	cmdutil.AddAgentFlag(c, &f.AgentFile)
	flags := c.Flags()
	flags.StringVar(&f.From, "from", "", "connection in the agent's file and its project, queue or table, such as jira:OPS")
	flags.StringArrayVar(&f.Scope, "scope", nil, ScopeUsage)
	flags.StringVar(&f.System, "system", "", "name of the synced system, if several bindings share the connection (default CONNECTION, or CONNECTION-AGENT if the site has another agent in the pact)")
	flags.StringVar(&f.Record, "record", "", "bind only this record type of the pact (default: all that the connector has a ready binding for, or else the first)")
	flags.StringVar(&f.Part.Object, "object", "", "type of the local records, for a binding that is matched by name (default: the connector's first)")
	flags.StringVar(&f.Match, "match", "", MatchUsage)
	AddTemplateFlags(c, &f.DraftOptions)
	flags.StringVar(&f.pact, "pact", "", "pact file, or the name of an active or proposed pact of the agent")
	flags.StringVar(&f.PactFile, "new-pact", "", "also generate a pact and write it to this file")
	flags.StringVar(&f.partner, "partner", "partner", "with --new-pact, the name of the partner's site")
	flags.BoolVar(&f.Renumber, "renumber", false, "with --new-pact for a database, let each site assign its own ids, and translate the foreign keys")
	flags.StringArrayVar(&f.References, "reference", nil,
		"with --new-pact for a database, declare a foreign key that has no constraint as `TABLE.COLUMN=TABLE`; leave the last part empty if the column is none; may be repeated")
	flags.StringVar(&f.Existing, "existing", "", ExistingUsage)
	flags.StringSliceVar(&f.LinkBy, "link-by", nil, "with --existing link, the pact fields that must be equal (default: the primary key or number)")
	flags.StringVar(&f.OnInitialSync, "on-initial-sync", "", "whose values win if existing records differ: 'prefer SITE', newest or hold (default: the differences wait in the inbox)")
	flags.StringVar(&f.File, "save", "", "file to write; - prints the binding (default SITE-SYSTEM.yaml, where the agent's file expects it)")
	flags.BoolVar(&f.force, "force", false, "overwrite existing files")
	flags.BoolP("yes", "y", false, "do not ask for confirmation after a warning, such as that another pact syncs the same records")
	render.AddOutputFlag(c)
	cmdutil.RequireFlag(c, "from")
	return c
}

// initResult is the structured output of "config init".
type initResult struct {
	setup.Draft
	Pact string `json:"pact"` // path of the pact file, or name of a pact of the agent
}

// open opens the system that the flags name.
func (o *BindingOptions) open(ctx context.Context) (_ *setup.Source, err error) {
	opts := o.DraftOptions
	opts.Part = config.ParsePart(o.From)
	opts.Part.Object, opts.NewPact = o.Part.Object, o.PactFile != ""
	if opts.Part.Scope, err = parseScope(o.Scope); err != nil {
		return nil, err
	}
	if opts.Runtime, err = runtimeFor(o.AgentFile); err != nil {
		return nil, err
	}
	s, err := setup.OpenSource(ctx, opts)
	if missing, ok := errors.AsType[*config.MissingScopeError](err); ok {
		return nil, render.Usagef("--from needs the %s too; write --from %s", missing.Key, missing.Usage())
	}
	return s, withExitCode(err)
}

func (f *initFlags) run(c *cobra.Command, _ []string) error {
	if (f.pact == "") == (f.PactFile == "") {
		return render.Usagef("specify either --pact PACT or --new-pact FILE")
	}
	if len(f.References) > 0 && f.PactFile == "" {
		return render.Usagef("--reference applies only to --new-pact; an existing pact already says which fields are references")
	}
	if f.Renumber && f.PactFile == "" {
		return render.Usagef("--renumber applies only to --new-pact; an existing pact already says whether ids are kept")
	}
	s, err := f.open(c.Context())
	if err != nil {
		return err
	}
	defer s.Close()
	p, proposed, err := f.loadPact(s)
	if err != nil {
		return err
	}
	if !p.IsMember(s.Site) {
		return render.Usagef("site %s is not a member of pact %s", s.Site, p.Name)
	}
	out, err := s.Generate(c.Context(), p, nil)
	if err != nil {
		return withExitCode(err)
	}
	if f.File = out.File; out.Duplicate != "" && f.File != "-" {
		return render.Usagef("%s already syncs the same records with pact %s; %s", out.Duplicate, p.Name, config.DuplicateAdvice)
	}
	render.PrintNotes(c, out.Notes)
	if PrintWarnings(c, out.Warnings) && f.File != "-" {
		if err := render.Confirm(c, "Write the binding?"); err != nil {
			return err
		}
	}
	files := map[string][]byte{}
	if proposed != nil {
		files[f.pact] = proposed
	}
	if f.File != "-" {
		if err := bindingfile.CheckWritableDir(filepath.Dir(f.File)); err != nil {
			return render.Usagef("%w; choose another file with --save, or print the binding with --save -", err)
		}
		files[f.File] = out.Text
	}
	if err := writeNewFiles(files, f.force); err != nil {
		return err
	}
	if f.File == "-" {
		_, err := c.OutOrStdout().Write(out.Text)
		return err
	}
	next := "entente doctor -f " + render.Quote(f.AgentFile)
	switch {
	case out.IsDatabase && !slices.ContainsFunc(out.Matches, func(m scaffold.Match) bool { return !m.Certain }):
		if proposed != nil {
			next = prepareCommand(f.AgentFile, s.Name, f.pact)
		}
	case !out.Ready:
		next = "entente config lint " + render.Quote(out.File)
		if filepath.Ext(f.pact) != "" { // lint finds an active pact through the agent's file
			next += " " + render.Quote(f.pact)
		}
	}
	summary := out.Summary()
	if out.Ready && !setup.IsListed(f.File, s.Bindings) {
		summary += "\nadd the file to the bindings in " + f.AgentFile + " before you continue"
	}
	return render.Done(c, summary, next, &initResult{out, f.pact})
}

// PrintWarnings prints warnings to standard error, and reports whether there were any.
func PrintWarnings(c *cobra.Command, warnings []string) bool {
	for _, w := range warnings {
		c.PrintErrf("WARNING: %s\n", render.Printable(w))
	}
	return len(warnings) > 0
}

// loadPact returns the pact to bind and sets f.pact to its path. With --new-pact, it
// generates the pact and also returns its text.
func (f *initFlags) loadPact(s *setup.Source) (p *pact.Pact, proposed []byte, err error) {
	if f.PactFile == "" {
		p, err = s.Pact(f.pact)
		return p, nil, err
	}
	f.pact = f.PactFile
	name, err := crdt.ParsePact(strings.TrimSuffix(filepath.Base(f.pact), filepath.Ext(f.pact)))
	if err != nil {
		return nil, nil, render.Usagef("--new-pact: the file name must be a valid pact name: %w", err)
	}
	if proposed, err = s.NewPact(name, crdt.Site(f.partner)); err != nil {
		return nil, nil, withExitCode(err)
	}
	p, findings := pactfile.Load(f.pact, proposed)
	if p == nil {
		return nil, nil, render.UsageError(yamlfile.Err(findings))
	}
	return p, proposed, nil
}

// writeNewFiles writes the files. Without force, it writes none if one of them exists.
func writeNewFiles(files map[string][]byte, force bool) error {
	for _, name := range lists.SortedKeys(files) {
		if _, err := os.Stat(name); !force && !errors.Is(err, fs.ErrNotExist) {
			return render.Usagef("%s exists; choose another file with --save, or overwrite it with --force", name)
		}
	}
	for _, name := range lists.SortedKeys(files) {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			return render.EnvironmentError(err)
		}
		if err := os.WriteFile(name, files[name], 0o644); err != nil {
			return render.EnvironmentError(err)
		}
	}
	return nil
}

// BindingOptions are the flags of the commands that open a system for a binding.
type BindingOptions struct {
	setup.DraftOptions
	// From and Scope become DraftOptions.Part.
	From  string
	Scope []string
}

// Args returns the options that are set, as command-line arguments.
func (o *BindingOptions) Args() (args []string) {
	add := func(flag string, values ...string) {
		for _, value := range values {
			if value != "" {
				args = append(args, flag, value)
			}
		}
	}
	add("--from", o.From)
	add("--scope", o.Scope...)
	add("--record", o.Record)
	add("--system", o.System)
	add("--template", o.Template)
	if o.Public {
		args = append(args, "--public")
	}
	if o.AllFiles {
		args = append(args, "--all-files")
	}
	if o.ShareChildren {
		args = append(args, "--children")
	}
	add("--match", o.Match)
	add("--existing", o.Existing)
	return args
}

// InitCommand returns the "config init" command with these options for a pact.
func (o *BindingOptions) InitCommand(pactName string) string {
	options := *o
	options.From = cmp.Or(o.From, "CONNECTION:SCOPE")
	return "entente config init" + render.QuoteAll(slices.Insert(options.Args(), 2, "--pact", pactName))
}

// Side returns the options as the side of a sync.
func (o *BindingOptions) Side() (*adminv1.SetupSide, error) {
	part := config.ParsePart(o.From)
	scope, err := parseScope(append([]string{"=" + part.Name}, o.Scope...))
	return &adminv1.SetupSide{
		Connection: part.Connection, Scope: scope, Record: o.Record, System: o.System, Template: o.Template, Public: o.Public, Match: o.Match, Existing: o.Existing,
		AllFiles: o.AllFiles, ShareChildren: o.ShareChildren,
	}, err
}
