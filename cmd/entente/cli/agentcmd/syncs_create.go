package agentcmd

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// syncCreation is one run of "sync create".
type syncCreation struct {
	accounts
	template, label, kind, name, existing, from, like, pairs         string
	renumber, try, noStart, skipStatements, public, dryRun, children bool
	counters, alwaysAllow                                            []string
}

func newSyncCreate() *cobra.Command {
	var f syncCreation
	c := NewCommand("create SYSTEM SYSTEM", "Sync two systems in which you have accounts",
		`Connect two systems, check them, and start syncing. SYSTEM is NAME[:SCOPE], such as jira:OPS, or the path
of an SQLite file. NAME is a connection from entente sync connect, or else a connector, which is then connected with
--url, --secret-file, and --username or --client-id. SCOPE is a project or queue, or a list of tables. A database
without one syncs all tables.

To keep a CRM as tables that sync both ways, list its objects and name a database, as in salesforce:Account,Contact
postgres, or hubspot:contacts,companies,deals postgres. A deleted row then comes back, unless you add --send-deletes.

Templates:
  escalate  tickets of the first system that get the label escalate are copied to the second
  mirror    each system gets a copy of every record of the other
  copy      the second system gets every record of the first, and nothing is sent back
  track     issues of the first system that get the label track are copied, and close and reopen with their source;
            nothing is sent back, except that track-linked shows a link to the copy
  busy      the second calendar gets only the times of the first one's events; busy-both does that in both directions
  provider  the second system is a customer's; each side shares the tickets that it labels with the other's name
  customer  the second system is a provider's; otherwise the same
The default is copy to a system that only receives, provider for the tickets of two companies, escalate from a help desk
to another system, and otherwise mirror.

If a system belongs to another company, say so with --owner, as in --owner jira2=globex. That company is then kept apart
from your other partners. Before the tickets of customers can be escalated to a system, the command asks whose it is.

If the systems have several kinds of records in common, such as tickets and contacts, the command asks which to sync.
At the end it says how many records the sync covers, and why the others stay.

If a check fails, nothing is shared; correct the cause, and run the command again. If the other company runs
Entente too, use the console or entente sync invite.`,
		f.run)
	c.PreRunE = f.checkFlags
	flags := c.Flags()
	flags.StringVar(&f.template, "template", "", "how the systems work together; see the list above")
	flags.StringVar(&f.label, "label", "", "share only the tickets that have this label or tag")
	flags.BoolVar(&f.children, "children", false, display.ChildrenUsage)
	flags.StringVar(&f.kind, "kind", "", "the records to sync: ticket, contact, catalog, order or event; tables, for a CRM's objects in a database; or fields, for all fields of the first system")
	flags.StringVar(&f.name, "name", "", "name of the sync (default: the names of the systems)")
	flags.StringVar(&f.existing, "existing", "", "also share the existing records: copy them, or ask if both sides have some (default: none, except from databases and files)")
	flags.StringVar(&f.pairs, "pairs", "", "first link the records that another tool has synced, and copy the others: a CSV file, or SYSTEM:FIELD for a field with the other side's number")
	flags.StringVar(&f.from, "from", "", "take the fields and rules from this file of entente sync export, instead of a template")
	flags.StringVar(&f.like, "like", "", display.LikeUsage)
	cmdutil.AddDryRunFlag(c, &f.dryRun, "show the files, and what does not fit, without creating the sync")
	flags.BoolVar(&f.public, "public", false, "write to a system even if everybody can read it, as with a public repository")
	flags.Bool("all-files", false, display.AllFilesUsage)
	flags.BoolVar(&f.renumber, "renumber", false, "let each database assign its own ids, and translate the foreign keys")
	flags.StringSliceVar(&f.counters, "counter", nil, "an integer or decimal column whose changes on both sides add up, such as a balance or stock: `TABLE.COLUMN`")
	flags.StringSliceVar(&f.alwaysAllow, "always-allow", nil, "a `TABLE` that may be emptied or reloaded without approval, such as a queue")
	flags.Bool("pass-through", false, passThroughUsage+" (default: for products, stock and contacts)")
	flags.Bool("send-deletes", false, sendDeletesUsage)
	flags.Bool("ignore-size", false, "start although the tables seem too large for the disk or a storage limit")
	flags.BoolVar(&f.try, "try", false, "after the start, take a marked record through the sync, as entente doctor --trial does")
	flags.Bool("outside", false, display.OutsideUsage)
	flags.BoolVar(&f.noStart, "no-start", false, "only write and check the files; the same command without this flag starts the sync")
	flags.BoolVar(&f.skipStatements, "skip-statements", false, "continue although a database lacks something that needs SQL statements")
	flags.BoolP("yes", "y", false, "run the SQL statements that a database needs without asking")
	c.MarkFlagsMutuallyExclusive("from", "like", "template")
	c.MarkFlagsMutuallyExclusive("from", "like", "kind")
	f.accounts.addFlags(c)
	return c
}

func (f *syncCreation) checkFlags(*cobra.Command, []string) error {
	if _, ok := display.FindTemplate(f.template); !ok && f.template != "" {
		return render.Usagef("--template: choose escalate, mirror, copy, track, track-linked, busy, busy-both, provider or customer")
	}
	if !slices.Contains([]string{"", "copy", "ask"}, f.existing) {
		return render.Usagef("--existing: choose copy or ask")
	}
	return nil
}

func (f *syncCreation) run(c *Session, args []string) error {
	for _, text := range f.owners { // an answer that is ignored would make another company's system count as one's own
		name, _, _ := strings.Cut(text, "=")
		if !strings.Contains(text, "=") || !slices.ContainsFunc(args, func(arg string) bool { return arg == name || strings.HasPrefix(arg, name+":") }) {
			return render.Usagef("--owner: write NAME=COMPANY, with the name of one of the two systems")
		}
	}
	if f.like != "" {
		f.like = c.SyncID(f.like)
	}
	var systems []*system
	for i, arg := range args {
		s, err := connect(c, arg, f.settingsOf(arg), i > 0)
		if err != nil {
			return err
		}
		systems = append(systems, s)
	}
	if f.dryRun {
		change, err := f.change(c.Command, systems)
		if err != nil {
			return err
		}
		return changeSync(c, change, true)
	}
	s, err := findUnfinished(c, systems)
	if err == nil && s == nil {
		s, err = f.create(c, systems)
	}
	if err != nil {
		return err
	}
	if s.IsDraft() && !f.keepsDraft() {
		if _, err := c.ApplyChange(c.Ctx, &adminv1.SyncChange{Pact: s.Name, Register: true}); err != nil {
			return err
		}
	}
	preview, err := checkSetup(c, s)
	if err != nil {
		return err
	}
	if preview.Load != nil {
		c.PrintErrln(admin.DescribeEstimate(preview.Load))
	}
	counts := lists.Map(display.DescribeCounts(s, preview), render.Printable)
	result, next := map[string]string{"name": s.Name, "title": s.Title()}, c.CommandLine("sync show", s.Name)
	printExisting(c, s, preview.ExistingPlan)
	if f.noStart {
		if err := f.runTrial(c, s); err != nil { // it only says that it needs a running sync
			return err
		}
		return c.Done(strings.Join(append([]string{"wrote the files of " + s.Title() + ", which has not been started"}, counts...), "\n"), next, result)
	}
	if err := confirmSize(c, s, preview.Load); err != nil {
		return err
	}
	// A script has chosen the direction with its template.
	if preview.ExistingPlan.GetOverwritten() > 0 && render.CanAsk(c.Command) {
		if err := render.Confirm(c.Command, "Start, and overwrite these values?"); err != nil {
			return err
		}
	}
	if f.pairs != "" {
		if err := linkBeforeStart(c, s, f.pairs); err != nil {
			return err
		}
		f.existing = "copy"
	}
	req := &adminv1.Start{Distinct: f.existing == "copy"}
	req.Existing = f.existing != "" || display.IsUntimed(preview) || slices.ContainsFunc(systems, func(s *system) bool { return s.connector.Database })
	if req.Existing {
		if err := f.confirmFlood(c, systems, preview); err != nil {
			return err
		}
	}
	if _, err := display.StartSync(c.Ctx, c.API, preview, preview.Revision, req); err != nil {
		return err
	}
	if err := f.runTrial(c, s); err != nil {
		return err
	}
	summary := "started " + s.Title() + "; a record is shared when it is created or next changed"
	if req.Existing {
		summary = "started " + s.Title() + "; the existing records are being shared"
	} else if slices.ContainsFunc(preview.Previews, func(p *adminv1.SetupPreview) bool { return p.Shared > 0 && p.Count != nil && !p.Count.Unwanted }) {
		counts = append(counts, "The existing records wait for their next change. To share them now, use entente sync load.")
	}
	return c.Done(strings.Join(slices.Concat([]string{summary}, preview.Notes, counts), "\n"), next, result)
}

// keepsDraft reports whether the sync can be a draft until its start. Other commands work on the sync of --no-start, and pairs are
// linked before the start.
func (f *syncCreation) keepsDraft() bool { return !f.noStart && f.pairs == "" }

// findUnfinished returns the sync of these systems that an earlier run has not started, or nil.
func findUnfinished(c *Session, systems []*system) (*display.Sync, error) {
	all, err := display.ListSyncs(c.Ctx, c.API)
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		lacks := func(one *system) bool {
			if listsObjects(systems) { // no binding has the list as its scope
				return !slices.ContainsFunc(s.Sides, func(side display.Side) bool { return side.Connection.Name == one.side.Connection })
			}
			return !slices.ContainsFunc(s.Sides, one.is) && !hasTitledScope(c, s, one)
		}
		if len(s.Sides) != len(systems) || !s.Pending() || slices.ContainsFunc(systems, lacks) {
			continue
		}
		c.PrintErrf("continuing the setup of %s with the settings in its files; to begin again, run: %s\n", s.Name, c.CommandLine("sync remove", s.Name))
		return s, nil
	}
	return nil, nil
}

// hasTitledScope reports whether a sync has a system whose scope the user has given by its title, as in slack:#leads.
func hasTitledScope(c *Session, s *display.Sync, one *system) bool {
	if one.scope == "" {
		return false
	}
	resp, _ := c.ListScopes(c.Ctx, &adminv1.ListScopesRequest{Connection: one.side.Connection}) // the setup reports a failure
	titles := map[string]string{}
	for _, choice := range resp.GetScopes() {
		titles[choice.Value] = choice.Title
	}
	value, _ := setup.FindScope(titles, one.scope)
	side := &adminv1.SetupSide{Connection: one.side.Connection, Scope: map[string]string{one.connector.Scope[0].Key: value}}
	return slices.ContainsFunc(s.Sides, func(other display.Side) bool { return other.Is(one.connector, side) })
}

// change returns the edit of an empty sync that the flags ask for.
func (f *syncCreation) change(c *cobra.Command, systems []*system) (*adminv1.SyncChange, error) {
	req := &adminv1.SyncChange{
		Name: f.name, Renumber: f.renumber, Counters: f.counters, AlwaysAllow: f.alwaysAllow, Like: f.like, Draft: f.keepsDraft(), Job: display.JobOther,
	}
	if f.pairs != "" {
		req.Job = display.JobSwitch
	} else if f.existing == "copy" {
		req.ExistingAnswer = f.existing
	}
	kind, err := f.chooseKind(c, systems)
	if err != nil {
		return nil, err
	}
	crm := display.FindCRM(systems[0].connector, systems[1].connector)
	if kind == display.KindTables && crm < 0 {
		return nil, render.Usagef("--kind tables needs a CRM and a database; see entente sync create --help")
	}
	if kind != kindFields && kind != display.KindTables {
		req.Builtin = kind
	}
	if sends, _ := c.Flags().GetBool("send-deletes"); sends { // the flag exists
		req.SendDeletes = &sends
	}
	if c.Flags().Changed("pass-through") {
		passes, _ := c.Flags().GetBool("pass-through") // the flag exists
		req.PassThrough = &passes
	}
	req.AskOwner = f.template == "" || render.CanAsk(c)
	name, reversed := display.DefaultTemplate(systems[0].connector, systems[1].connector, req.Builtin, systems[0].otherOwner != systems[1].otherOwner)
	if f.template == "" && reversed {
		systems = []*system{systems[1], systems[0]}
	}
	name = cmp.Or(f.template, name)
	templates, _ := display.FindTemplate(name)
	req.BothWays = name == display.BusyBoth
	allFiles, _ := c.Flags().GetBool("all-files") // the flag exists
	for i, s := range systems {
		s.side.Template, s.side.Label, s.side.Public, s.side.AllFiles = templates[i], f.label, f.public, allFiles
		s.side.ShareChildren = f.children
		req.Sides = append(req.Sides, s.side)
	}
	if kind == display.KindTables && crm == 1 {
		slices.Reverse(req.Sides)
	}
	if f.skipStatements {
		req.Prepare = adminv1.SyncChange_PREPARE_SKIP
	}
	if f.like != "" {
		return req, nil
	}
	if f.from == "" {
		c.PrintErrf("template %s, from %s to %s\n", name, systems[0].side.Connection, systems[1].side.Connection)
		return req, nil
	}
	content, err := os.ReadFile(f.from)
	if err != nil {
		return nil, render.UsageError(err)
	}
	if req.Exported, err = display.ParseExport(content); err != nil {
		return nil, render.Usagef("%s: %v", f.from, err)
	}
	return req, nil
}

// kindFields takes the place of a built-in pact's name if the sync has all fields of the first system.
const kindFields = "fields"

const passThroughUsage = "let changes pass between this sync and the other syncs of its systems, while none has a partner"

const sendDeletesUsage = "for a CRM as tables: let the deletion of a row delete its record in the CRM; by default the row comes back"

// listsObjects reports whether one system is a CRM whose scope lists objects, and the other a database without a list of its own tables.
func listsObjects(systems []*system) bool {
	i := display.FindCRM(systems[0].connector, systems[1].connector)
	if i < 0 || systems[i].scope == "" || systems[1-i].scope != "" && !strings.Contains(systems[i].scope, ",") {
		return false
	}
	// The scope of a CRM with a fixed list of objects may be a pipeline instead.
	objects := systems[i].connector.Objects
	return len(objects) == 1 || strings.Contains(systems[i].scope, ",") || setup.FindObject(objects, systems[i].scope) != ""
}

// chooseKind returns the built-in pact that the command means, or else kindFields or display.KindTables. It asks if several would fit.
func (f *syncCreation) chooseKind(c *cobra.Command, systems []*system) (string, error) {
	fitting := display.Builtins(systems[0].connector, systems[1].connector)
	switch {
	case f.kind != "":
		return f.kind, nil
	case f.from+f.like == "" && f.label == "" && slices.Contains([]string{"", display.Mirror, display.Copy}, f.template) && listsObjects(systems):
		return display.KindTables, nil
	case len(fitting) == 0:
		return kindFields, nil
	case len(fitting) == 1, f.from+f.like != "": // an exported sync has its own fields
		return fitting[0], nil
	case fitting[0] == builtin.Ticket && (f.label != "" || f.template != "" && f.template != display.Mirror && f.template != display.Copy):
		return builtin.Ticket, nil
	}
	for _, s := range systems { // as in hubspot:contacts or salesforce:Case
		name := strings.TrimSuffix(strings.ToLower(s.scope), "s")
		if name = cmp.Or(map[string]string{"case": builtin.Ticket}[name], name); slices.Contains(fitting, name) && !s.connector.Database {
			return name, nil
		}
	}
	choices := "Which records should sync?\n"
	for _, name := range fitting {
		_, summary := builtin.Describe(name)
		choices += fmt.Sprintf("  %-8s %s\n", name, summary)
	}
	last, summary := kindFields, "Other records, with all their fields in "+systems[0].connector.Title+"."
	if i := display.FindCRM(systems[0].connector, systems[1].connector); i >= 0 {
		crm := systems[i]
		last, summary = display.KindTables, fmt.Sprintf("The objects of %s as tables, with their own fields. To choose them, write %s:%s.",
			crm.connector.Title, crm.side.Connection, strings.Join(crm.connector.DefaultTables, ","))
	}
	choices += fmt.Sprintf("  %-8s %s", last, summary)
	if !render.CanAsk(c) {
		return "", render.Usagef("%s\nChoose with --kind, as in --kind %s", choices, fitting[0])
	}
	c.PrintErrln(choices)
	answer, err := render.Prompt(c, "Kind:")
	if answer = strings.ToLower(strings.TrimSpace(answer)); err == nil && answer != last && !slices.Contains(fitting, answer) {
		err = render.Usagef("choose %s or %s", strings.Join(fitting, ", "), last)
	}
	return answer, err
}

// confirmFlood asks before each existing record becomes a message, unless the user has asked for the existing records.
func (f *syncCreation) confirmFlood(c *Session, systems []*system, preview *adminv1.Proposal) error {
	target := lists.Find(systems, func(s *system) bool { return s.connector.WriteOnly })
	hasRecords := slices.ContainsFunc(preview.Previews, func(p *adminv1.SetupPreview) bool { return p.Shared > 0 || p.More })
	if target == nil || f.existing != "" || !hasRecords {
		return nil
	}
	c.PrintErrf("The existing records cannot be left out, so each of them will be sent to %s.\n", target.connector.Title)
	return render.Confirm(c.Command, "Start anyway?")
}

// create writes the pact and the bindings, after it has prepared the databases.
func (f *syncCreation) create(c *Session, systems []*system) (*display.Sync, error) {
	req, err := f.change(c.Command, systems)
	if err != nil {
		return nil, err
	}
	if req.Builtin == builtin.Ticket && req.Exported == nil {
		proposal, err := withProgress(c, c.ProposeChange, req)
		if err != nil && len(proposal.GetProblems()) == 0 { // the problems are reported below
			return nil, err
		}
		if answered, err := askOwner(c, req, proposal, systems); err != nil {
			return nil, err
		} else if answered {
			f.kind = req.Builtin
			return f.create(c, systems) // the answer may change the template
		}
		offerAllFiles(c, req, proposal)
	}
	if req.Builtin == "contact" && f.from+f.like == "" {
		if err := askNewPeople(c, systems); err != nil {
			return nil, err
		}
	}
	printed, err := confirmColumns(c, req, systems)
	if err != nil {
		return nil, err
	}
	resp, err := applyWithCounters(c, req)
	if len(resp.GetPreparations()) > 0 && len(resp.Problems) == 0 {
		render.PrintNotes(c.Command, display.Except(resp.Notes, printed))
		printed = append(printed, resp.Notes...) // those about new tables do not come again once the tables exist
		if err := confirmStatements(c.Command, resp.Preparations, systems); err != nil {
			return nil, err
		}
		req.Prepare = adminv1.SyncChange_PREPARE_RUN
		resp, err = withProgress(c, c.ApplyChange, req)
	}
	if p := lists.FindBy(resp.GetProblems(), (*adminv1.Problem).GetPath, "counters"); p != nil {
		return nil, render.Usagef("--counter: %s", p.Message)
	}
	if len(resp.GetProblems()) > 0 {
		return nil, settingError(c.Command, req.Sides[resp.Problems[0].Side].Connection, resp.Problems[0])
	}
	if err != nil {
		return nil, err
	}
	render.PrintNotes(c.Command, display.Except(resp.Notes, printed))
	if resp.PassesThrough {
		c.PrintErrf("To keep the syncs apart, run: %s\n", c.CommandLine("sync edit", resp.Pact, "--pass-through=false"))
	}
	return display.FindSync(c.Ctx, c.API, resp.Pact)
}

// confirmColumns prints the notes of a sync with a file, which have the types of its columns, and asks whether to use those. It
// returns the printed notes. Without a terminal, it leaves them to the caller.
func confirmColumns(c *Session, req *adminv1.SyncChange, systems []*system) (printed []string, err error) {
	if !render.CanAsk(c.Command) || !slices.ContainsFunc(systems, func(s *system) bool { return s.connector.UntypedColumns }) {
		return nil, nil
	}
	proposal, err := withProgress(c, c.ProposeChange, req)
	if len(proposal.GetProblems()) > 0 { // the caller reports them
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	render.PrintNotes(c.Command, proposal.Notes)
	return proposal.Notes, render.Confirm(c.Command, "Are the types of the columns right?")
}

// askNewPeople asks what a new person becomes in each system that has both leads and contacts. Without a terminal, it
// names the default.
func askNewPeople(c *Session, systems []*system) error {
	for _, s := range systems {
		setting := lists.FindBy(s.connector.Scope, (*adminv1.ConnectorSetting).GetKey, setup.NewPeopleKey)
		if len(setting.GetValues()) < 2 || s.side.Scope[setting.Key] != "" || s.side.Template == "copy-from" {
			continue
		}
		usual, other := setting.Values[0], setting.Values[1]
		if !render.CanAsk(c.Command) {
			c.PrintErrf("A person whom %s does not have yet becomes a %s there. For a %s, set up the sync with --set %s.scope.%s=%[3]s.\n",
				s.connector.Title, usual, other, s.side.Connection, setting.Key)
			continue
		}
		answer, err := render.Prompt(c.Command, fmt.Sprintf("Should a person whom %s does not have yet become a %s or a %s? [%[2]s]", s.connector.Title, usual, other))
		if err != nil {
			return err
		}
		if answer = cmp.Or(strings.ToLower(strings.TrimSpace(answer)), usual); !slices.Contains(setting.Values, answer) {
			return render.Usagef("choose %s or %s", usual, other)
		}
		if s.side.Scope == nil {
			s.side.Scope = map[string]string{}
		}
		s.side.Scope[setting.Key] = answer
	}
	return nil
}

// offerAllFiles says which files of each side stay behind, and asks whether to send them. Without a terminal, they stay.
func offerAllFiles(c *Session, req *adminv1.SyncChange, proposal *adminv1.Proposal) {
	for i, side := range req.Sides {
		if offer := proposal.GetAllFilesOffers()[uint32(i)]; offer != "" {
			c.PrintErrf("%s %s (--all-files).\n", side.Connection, render.Printable(offer))
			side.AllFiles = render.Permits(c.Command, "all-files", "Send all files of "+side.Connection+"?")
		}
	}
}

// askOwner asks whose a system is, if the proposal needs to know that. It reports whether one of systems has got its owner.
func askOwner(c *Session, req *adminv1.SyncChange, proposal *adminv1.Proposal, systems []*system) (answered bool, err error) {
	question := lists.FindBy(proposal.GetProblems(), (*adminv1.Problem).GetPath, setup.KeyOwner)
	if question == nil || !render.CanAsk(c.Command) || req.Sides[question.Side].Owner != "" {
		return false, nil
	}
	s := lists.Find(systems, func(s *system) bool { return s.side == req.Sides[question.Side] })
	c.PrintErrln(render.Printable(question.Message))
	answer, err := render.Prompt(c.Command, "Enter the name of the company that owns "+s.side.Connection+", or own:")
	s.setOwner(nil, strings.TrimSpace(answer))
	return s.side.Owner != "", err
}

// confirmStatements shows the statements and asks, unless they only fill empty SQLite files.
func confirmStatements(c *cobra.Command, all []*adminv1.Preparation, systems []*system) error {
	ask := false
	for _, p := range all {
		if !slices.ContainsFunc(systems, func(s *system) bool { return s.side.Connection == p.Connection && s.isEmptyFile }) {
			c.PrintErrf("-- %s needs these statements:\n%s\n", p.Connection, render.Printable(p.Sql))
			ask = true
		}
	}
	if !ask {
		return nil
	}
	if err := render.Confirm(c, "Run them now? Otherwise an administrator can run them."); err != nil {
		advice := "if the account lacks the rights for the statements, let the database's administrator run them instead, and run this command again"
		if !slices.ContainsFunc(all, func(p *adminv1.Preparation) bool { return !p.Optional }) {
			advice += "; if nobody may run them, the sync can start without them: add --skip-statements"
		}
		return fmt.Errorf("%w; %s", err, advice)
	}
	return nil
}

// checkSetup prints what the preflight has found, and fails if the sync must not start.
func checkSetup(c *Session, s *display.Sync) (*adminv1.Proposal, error) {
	preview, err := withProgress(c, c.ProposeChange, &adminv1.SyncChange{Pact: s.Name, Sample: true})
	if err != nil {
		return nil, err
	}
	resp, err := withProgress(c, c.CheckSetup, &adminv1.CheckSetupRequest{Pact: s.Name})
	if err != nil {
		return nil, err
	}
	var failures []string
	for _, p := range preview.Previews {
		for _, message := range p.Errors {
			failures = append(failures, s.Names.System(p.System)+": "+message)
		}
	}
	for _, p := range preview.Previews {
		if p.Unmeasured != "" {
			c.PrintErrf("! %s: the estimate of the first load lacks this table: %s\n", render.Printable(s.Names.System(p.System)), render.Printable(p.Unmeasured))
		}
	}
	for _, one := range resp.Checks {
		line := display.CheckLine(s.Names, one)
		if one.Severity == problem.Critical {
			failures = append(failures, line)
		} else if one.Severity == problem.Warning {
			c.PrintErrf("! %s\n", render.Printable(line))
		}
	}
	if len(failures) == 0 {
		return preview, nil
	}
	return nil, render.EnvironmentError(fmt.Errorf("%s was not started, and has shared nothing:\n  %s\ncorrect that in the system, the console or the files "+
		"that %s lists, and run this command again", s.Title(), strings.Join(failures, "\n  "), c.CommandLine("sync show", s.Name)))
}

// runTrial prints the steps of the trial, if the user has asked for one, and fails if a step does.
func (f *syncCreation) runTrial(c *Session, s *display.Sync) error {
	if !f.try {
		return nil
	}
	steps, err := display.RunTrial(c.Ctx, c.API, s.Name, "", func(question string) bool { return render.Permits(c.Command, "outside", question) })
	if err != nil {
		return err
	}
	var failures []string
	for _, step := range steps {
		step.Subject = cmp.Or(step.Subject, s.Title())
		line := display.CheckLine(s.Names, step)
		c.PrintErrf("trial: %s\n", render.Printable(line))
		if step.Severity == problem.Critical {
			failures = append(failures, line)
		}
	}
	if len(failures) == 0 {
		return nil
	}
	return render.EnvironmentError(fmt.Errorf("%s was started, but its trial has failed:\n  %s\nthe sync keeps running; to pause it, run: %s",
		s.Title(), strings.Join(failures, "\n  "), c.CommandLine("sync pause", s.Name)))
}
