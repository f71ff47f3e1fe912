package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxNameAttempts limits the search for a name that no other pact or system has.
const maxNameAttempts = 100

// side is a validated SetupSide.
type side struct {
	spec connectors.Spec
	opts DraftOptions
	file *generated
}

func (c *proposal) reject(side int, rejected problems) {
	for _, p := range rejected {
		p.Side = uint32(side)
	}
	c.resp.Problems = append(c.resp.Problems, rejected...)
}

func (c *proposal) rejectf(side int, key, format string, args ...any) {
	var rejected problems
	rejected.add(key, format, args...)
	c.reject(side, rejected)
}

func (c *proposal) rejectDraft(ctx context.Context, side int, err error) {
	c.reject(side, explainDraft(ctx, c.sides[side].spec, c.sides[side].opts, err))
}

func (c *proposal) note(side int, notes ...string) {
	c.noteOn(c.sides[side].opts.Part.Connection, notes)
}

func (c *proposal) noteOn(connection string, notes []string) {
	for _, note := range notes {
		text := cmp.Or(c.resp.Phrases[note], phrase.Format("%s", note))
		c.resp.Notes = lists.Add(c.resp.Notes, addPhrase(c.resp, phrase.Format("%s: %s", phrase.Connection(connection), text)))
	}
}

// addPhrase adds the phrase of a note or warning to a response, and returns its text.
func addPhrase(resp *adminv1.Proposal, p *adminv1.Phrase) string {
	if resp.Phrases == nil {
		resp.Phrases = map[string]*adminv1.Phrase{}
	}
	text := phrase.Text(p)
	resp.Phrases[text] = p
	return text
}

func (c *proposal) readSides(ctx context.Context) error {
	if n := len(c.req.Sides); n < 1 || n > 2 || c.terms == nil && (n == 1) != (c.req.Partner != "") {
		return adminrpc.Invalidf("a sync needs two systems, or one system and a partner")
	}
	if site, err := crdt.ParseSite(c.req.Partner); c.req.Partner != "" && (err != nil || site == c.files.Site) {
		c.rejectf(0, "partner", "use lower-case letters, digits and hyphens, and not your own name")
	}
	for i, requested := range c.req.Sides {
		connection, err := c.describeConnection(c.files, requested.Connection)
		if err != nil {
			return err
		}
		one := &side{spec: c.runtime().Specs[connection.Connector]}
		var rejected problems
		if one.opts, rejected = c.draftOptions(one.spec, requested); len(rejected) == 0 {
			rejected = c.resolveScope(ctx, one)
		} else {
			c.offerScopes(ctx, one, rejected)
		}
		one.opts.InForm = adminrpc.CallerFrom(ctx).Via != adminrpc.ViaSocket
		if len(c.req.Sides) == 2 { // as with "entente sync create"
			one.opts.ScopeFlag = "--set " + requested.Connection + ".scope."
		}
		if len(rejected) == 0 {
			_, rejected = readHeader(ctx, one.spec, one.opts, false)
		}
		one.opts.Renumber, one.opts.Replaces = c.req.Renumber, crdt.Pact(c.req.Replaces)
		c.sides = append(c.sides, one)
		c.reject(i, rejected)
	}
	readOwners(c)
	return nil
}

// chooseTerms sets the terms of a new pact, and the roles of the sides.
func (c *proposal) chooseTerms(ctx context.Context) error {
	if c.agreement == nil {
		if chooseObjects(ctx, c); len(c.resp.Problems) > 0 {
			return nil
		}
		if err := c.draftTerms(ctx); err != nil {
			return err
		}
	}
	for i, one := range c.sides {
		one.opts.ToChat = len(c.sides) == 2 && isChat(c.sides[1-i].spec)
		if c.terms != nil && len(c.terms.Members) == 1 && (i > 0 || len(c.bindingsOfPact()) > 0) {
			one.opts.Role = c.other()
		}
	}
	if c.terms != nil {
		recognizeExport(c)
		markCounters(c)
		addLinkField(c)
		choosePassing(c)
		chooseDeletes(c)
		chooseAlwaysAllowed(c)
	}
	return nil
}

func (c *proposal) draftTerms(ctx context.Context) error {
	name := c.freeName(ctx)
	if name == "" {
		c.rejectf(0, "name", "choose a name that no other sync has had, of up to %d lower-case letters, digits and hyphens", crdt.NameBytesMax)
		return nil
	}
	if c.req.Exported != nil {
		if (importer{c}).importTerms(name); c.terms != nil || len(c.resp.Problems) > 0 {
			return nil
		}
	}
	if c.req.Builtin != "" {
		var err error
		extras := ExtrasFor(c.req.Builtin, c.req.Sides[0], lists.Map(c.sides, func(one *side) connectors.Spec { return one.spec })...)
		if _, c.terms, err = builtin.PactWith(c.req.Builtin, extras, name, c.files.Site); err != nil {
			return adminrpc.Invalidf("%v", err)
		}
		return nil
	}
	opts := c.sides[0].opts
	opts.NewPact = true
	source, err := OpenSource(ctx, opts)
	if err == nil {
		defer source.Close()
		c.terms, err = source.Terms(!isDatabase(c.sides[len(c.sides)-1].spec))
	}
	if err != nil {
		c.rejectDraft(ctx, 0, err)
		return nil
	}
	if c.terms.Name = name; c.req.Exported != nil {
		dropFurtherColumns(c)
	}
	c.note(0, source.TermsNotes()...)
	chooseFileDeletes(c)
	return nil
}

// freeName returns the name of the new pact, or "" if the requested one cannot be used. A hub has each name only
// once, so the default begins with the site's, except for the sites that entente up has not named.
func (c *proposal) freeName(ctx context.Context) crdt.Pact {
	isFree := func(name string) bool {
		_, err := c.config.Pacts.GetPact(ctx, &adminv1.GetPactRequest{Pact: name})
		// Bindings can outlive their pact, as after a restore. They would count as the first side of the new one.
		isBound := lists.ContainsBy(c.files.Bindings, (*binding.Header).Pact, crdt.Pact(name))
		return (err != nil || name == c.req.Replaces) && !isBound && builtin.ValidName(name) == name
	}
	if c.req.Name != "" && isFree(c.req.Name) {
		return crdt.Pact(c.req.Name)
	}
	words := []string{string(c.files.Site), c.sides[0].opts.Part.Connection, cmp.Or(c.req.Partner, c.sides[len(c.sides)-1].opts.Part.Connection)}
	base := builtin.ValidName(fmt.Sprintf("%.56s", strings.TrimPrefix(strings.Join(words, "-"), string(model.UnnamedSite)+"-")))
	for n, name := 2, base; c.req.Name == "" && n < maxNameAttempts; n, name = n+1, fmt.Sprintf("%s-%d", base, n) {
		if isFree(name) {
			return crdt.Pact(name)
		}
	}
	return ""
}

func (c *proposal) bindingsOfPact() []*binding.Header {
	return lists.FilterBy(c.files.Bindings, (*binding.Header).Pact, c.terms.Name)
}

func (c *proposal) other() crdt.Site {
	return cmp.Or(crdt.Site(c.req.Partner), OtherSite(c.files.Site))
}

// view returns the terms for which the bindings are generated. Those of a single site get a second member, which
// stands for the other side.
func (c *proposal) view() *pact.Pact {
	view := *c.terms
	if len(view.Members) == 1 {
		view.Members = []crdt.Site{c.files.Site, c.other()}
		if slices.Sort(view.Members); len(view.Deletes) > 0 {
			view.Deletes = view.Members
		}
	}
	return &view
}

// prepareDatabases first reads all databases, because the ranges of ids in each depend on the other.
func (c *proposal) prepareDatabases(ctx context.Context) error {
	sources := make([]*Source, len(c.sides))
	for i, one := range c.sides {
		if !isDatabase(one.spec) {
			continue
		}
		if err := nameTables(ctx, c, i); err != nil {
			c.rejectDraft(ctx, i, err)
			return nil
		}
		opts := one.opts
		opts.Prepare = true
		source, err := OpenSource(ctx, opts)
		if err != nil {
			c.rejectDraft(ctx, i, err)
			return nil
		}
		defer source.Close()
		if sources[i] = source; len(c.sides) == 2 {
			c.sides[1-i].opts.Other = source.Tables()
		}
	}
	for i, source := range sources {
		if source == nil || c.req.Prepare == adminv1.SyncChange_PREPARE_SKIP {
			continue
		}
		if !c.hasMemo { // both sides may be in one database
			ctx = sqlkit.WithMemo(ctx)
		}
		plan, err := source.Prepare(ctx, c.view(), c.sides[i].opts.Other)
		if err != nil {
			c.rejectDraft(ctx, i, err)
			continue
		}
		c.runStatements(ctx, i, source.Name, plan)
	}
	return nil
}

// runStatements runs the statements for a connection if the request asks for that, and otherwise adds them to the response.
func (c *proposal) runStatements(ctx context.Context, side int, connection string, plan *Preparation) {
	switch c.noteOn(connection, plan.Remarks); {
	case len(plan.All()) == 0:
	case !c.applying || c.req.Prepare != adminv1.SyncChange_PREPARE_RUN:
		c.resp.Preparations = append(c.resp.Preparations, &adminv1.Preparation{Connection: connection, Sql: plan.SQL(), Optional: len(plan.Statements) == 0})
	default:
		err := plan.Apply(ctx)
		c.hasMemo = false
		c.config.Audit.RecordCaller(ctx, "database prepared", "", "connection", connection, "statements", len(plan.All()), "complete", err == nil)
		if errors.Is(err, errOptional) {
			advice := "ask the database's administrator to run them, or continue without them"
			if adminrpc.CallerFrom(ctx).Via == adminrpc.ViaSocket {
				advice += " (on the command line: --skip-statements)"
			}
			c.rejectf(side, "prepare", "%s could not run all statements: %s, so %s", connection, detailOf(err), advice)
		} else if err != nil {
			c.rejectf(side, "prepare", "%s could not run all statements: %s; ask the database's administrator to run the remaining ones", connection, detailOf(err))
		}
	}
}

func (c *proposal) generateFiles(ctx context.Context) error {
	// The question follows the statements, so that one screen can show both.
	if c.awaitsCounters = c.req.AskCounters && len(c.resp.PossibleCounters) > 0; c.awaitsCounters {
		return nil
	}
	others := slices.Clone(c.files.Bindings)
	for i, one := range c.sides {
		if err := c.generateFile(ctx, i, others); err != nil {
			return err
		}
		if one.file != nil {
			others = append(others, one.file.headers...)
			for _, warning := range one.file.chains {
				addPhrase(c.resp, warning)
			}
			c.note(i, slices.Concat(one.file.Notes, one.file.Warnings)...)
			checkConsent(c, i)
		}
	}
	if len(c.resp.Problems) > 0 {
		return nil
	}
	if chooseFiles(c); len(c.sides) < 2 {
		return nil
	}
	for _, name := range c.sides[0].otherPacts(c.files, c.terms.Name) {
		if slices.Contains(c.sides[1].otherPacts(c.files, c.terms.Name), name) && !reversesBusyTimes(c, name) {
			format := "these records already sync in %s, and a second sync would duplicate them; change or remove that one"
			if waiting, _ := waitingBindings(c.files, string(name)); len(waiting) > 0 {
				format = "you have begun to set up %s for these records; continue that setup, or discard it"
			}
			c.rejectf(0, "", format, name)
			return nil
		}
	}
	if c.req.BothWays {
		c.note(1, "a second sync will block the times of this calendar in "+c.sides[0].opts.Part.Connection+" in the same way")
	}
	dropUnusedTypes(c)
	checkTaxation(c)
	passTaxation(c)
	checkOwners(c, others)
	checkPassing(c, others)
	return nil
}

// reversesBusyTimes reports whether the new sync and another pact block times in opposite directions. Neither copies the other's copies.
func reversesBusyTimes(c *proposal, other crdt.Pact) bool {
	isBusy := func(h *binding.Header) bool { return h.Role() == model.RoleBusy }
	blocked := lists.Find(lists.FilterBy(c.files.Bindings, (*binding.Header).Pact, other), isBusy)
	i := slices.IndexFunc(c.sides, func(one *side) bool { return isBusy(one.file.headers[0]) })
	return blocked != nil && i >= 0 && !config.SharesRecords(c.sides[i].spec, c.sides[i].file.headers[0], blocked)
}

// otherPacts returns the other pacts that sync records of a side.
func (one *side) otherPacts(files *config.AgentFiles, own crdt.Pact) (names []crdt.Pact) {
	for _, old := range files.Bindings {
		overlaps := func(h *binding.Header) bool { return config.SharesRecords(one.spec, h, old) }
		if old.Pact() != own && slices.ContainsFunc(one.file.headers, overlaps) {
			names = append(names, old.Pact())
		}
	}
	return names
}

// generateFile sets the file of a side, with names that none of the other bindings has.
func (c *proposal) generateFile(ctx context.Context, side int, others []*binding.Header) error {
	one, view := c.sides[side], c.view()
	opts := one.opts
	if side > 0 && c.sides[0].file != nil {
		opts.OtherTypes = lists.Map(c.sides[0].file.headers, func(h *binding.Header) crdt.Type { return h.RecordIn(view) })
	}
	for n := 2; n < maxNameAttempts; {
		out, err := generateFor(ctx, opts, view)
		if err != nil {
			c.rejectDraft(ctx, side, err)
			return nil
		}
		// The agent keeps the links of a removed system under its name, so a name can be used only once.
		isUsed, err := c.config.WasUsed(ctx, out.headers[0].System())
		if err != nil {
			return err
		}
		switch same := out.duplicateIn(others, one.spec, view); {
		case same != nil:
			c.rejectf(side, "", "%s has the same records in this sync; choose another project or system", same.System())
			return nil
		case (isUsed || c.isTaken(out, others)) && one.opts.System != "":
			c.rejectf(side, "system", "another system or file has had this name; choose another")
			return nil
		case isUsed || c.isTaken(out, others):
			opts.System = builtin.ValidName(fmt.Sprintf("%s-%d", opts.Part.Connection, n))
			n++
		case side > 0 && opts.SyncWith == "" && c.sides[0].file != nil && isPeer(out.headers[0], c.sides[0].file.headers[0]):
			opts.SyncWith = c.sides[0].file.headers[0].System()
		default:
			one.file = out
			return nil
		}
	}
	c.rejectf(side, "system", "choose a name for this system")
	return nil
}

// isPeer reports whether two bindings are for projects that would not copy each other's records unasked.
func isPeer(a, b *binding.Header) bool { return a.Connector() == b.Connector() && a.IsPeer(b) }

func (c *proposal) installFiles(context.Context) error {
	for _, one := range c.sides {
		for _, h := range one.file.headers {
			c.setKey(true, "systems", h.System(), "await_start")
			c.files.AwaitStart[h.System()] = true
		}
		if err := c.list(one.file); err != nil {
			return err
		}
		one.file.print()
		c.texts[one.file.File] = one.file.Text
	}
	return nil
}

func systemsOf(headers []*binding.Header) []string {
	return lists.Map(headers, (*binding.Header).System)
}
