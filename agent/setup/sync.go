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
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// maxNameAttempts limits the search for a name that no other pact or system has.
const maxNameAttempts = 100

// side is a validated SetupSide.
type side struct {
	spec connectors.Spec
	opts DraftOptions
	file *generated
}

// creation is the state of one CreateSetup. A step that finds a problem adds it to resp, and no later step runs.
type creation struct {
	*Service
	req   *adminv1.CreateSetupRequest
	resp  *adminv1.CreateSetupResponse
	files *config.AgentFiles
	sides []*side
	terms *pact.Pact
}

// CreateSetup implements SetupService. It creates no pact and no file until it has generated all bindings.
func (s *Service) CreateSetup(ctx context.Context, req *adminv1.CreateSetupRequest) (*adminv1.CreateSetupResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	files, err := s.readForSetup()
	if err != nil {
		return nil, err
	}
	c := &creation{Service: s, req: req, resp: &adminv1.CreateSetupResponse{}, files: files}
	for _, step := range []func(context.Context) error{c.readSides, c.chooseTerms, c.prepareDatabases, c.generateFiles, c.createPact} {
		if err := step(ctx); err != nil {
			return nil, err
		}
		if len(c.resp.Problems)+len(c.resp.Preparations) > 0 {
			return c.resp, nil
		}
	}
	if err := c.installFiles(ctx); err != nil {
		return nil, err
	}
	return c.resp, nil
}

func (c *creation) reject(side int, rejected problems) {
	for _, p := range rejected {
		p.Side = uint32(side)
	}
	c.resp.Problems = append(c.resp.Problems, rejected...)
}

func (c *creation) rejectf(side int, key, format string, args ...any) {
	var rejected problems
	rejected.add(key, format, args...)
	c.reject(side, rejected)
}

func (c *creation) rejectDraft(ctx context.Context, side int, err error) {
	c.reject(side, explainDraft(ctx, c.sides[side].spec, c.sides[side].opts, err))
}

func (c *creation) note(side int, notes []string) {
	for _, note := range notes {
		if note = c.sides[side].opts.Part.Connection + ": " + note; !slices.Contains(c.resp.Notes, note) {
			c.resp.Notes = append(c.resp.Notes, note)
		}
	}
}

func (c *creation) readSides(ctx context.Context) error {
	if n := len(c.req.Sides); n < 1 || n > 2 || c.req.Pact == "" && (n == 1) != (c.req.Partner != "") {
		return adminrpc.Invalidf("a sync needs two systems, or one system and a partner")
	}
	if site, err := crdt.ParseSite(c.req.Partner); c.req.Partner != "" && (err != nil || site == c.files.Site) {
		c.rejectf(0, "partner", "use lower-case letters, digits and hyphens, and not the name of your own site")
	}
	for i, requested := range c.req.Sides {
		connection, err := c.describeConnection(c.files, requested.Connection)
		if err != nil {
			return err
		}
		one := &side{spec: c.config.Runtime.Specs[connection.Connector]}
		var rejected problems
		if one.opts, rejected = c.draftOptions(one.spec, requested); len(rejected) == 0 {
			_, rejected = readHeader(ctx, one.spec, one.opts)
		}
		one.opts.Renumber = c.req.Renumber
		c.sides = append(c.sides, one)
		c.reject(i, rejected)
	}
	return nil
}

// chooseTerms sets c.terms, and the roles of the sides.
func (c *creation) chooseTerms(ctx context.Context) (err error) {
	if c.req.Pact != "" {
		c.terms, err = c.Service.terms(crdt.Pact(c.req.Pact))
	} else {
		err = c.draftTerms(ctx)
	}
	if err != nil {
		return err
	}
	for i, one := range c.sides {
		if c.terms != nil && len(c.terms.Members) == 1 && (i > 0 || len(c.bindingsOfPact()) > 0) {
			one.opts.Role = c.other()
		}
	}
	return nil
}

func (c *creation) draftTerms(ctx context.Context) error {
	name := c.freeName(ctx)
	if name == "" {
		c.rejectf(0, "name", "choose a name that no other sync has had, of up to %d lower-case letters, digits and hyphens", crdt.NameBytesMax)
		return nil
	}
	if c.req.Builtin != "" {
		var err error
		if _, c.terms, err = builtin.Pact(c.req.Builtin, name, c.files.Site); err != nil {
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
	c.terms.Name = name
	c.note(0, source.TermsNotes())
	return nil
}

// freeName returns the name of the new pact, or "" if the requested one cannot be used. A hub has each name only
// once, so the default begins with the site's, except for the sites that entente up has not named.
func (c *creation) freeName(ctx context.Context) crdt.Pact {
	isFree := func(name string) bool {
		_, err := c.config.Pacts.GetPact(ctx, &adminv1.GetPactRequest{Pact: name})
		// Bindings can outlive their pact, as after a restore. They would count as the first side of the new one.
		isBound := slices.ContainsFunc(c.files.Bindings, func(h *binding.Header) bool { return string(h.Pact()) == name })
		return err != nil && !isBound && builtin.ValidName(name) == name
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

func (c *creation) bindingsOfPact() []*binding.Header {
	return slices.DeleteFunc(slices.Clone(c.files.Bindings), func(h *binding.Header) bool { return h.Pact() != c.terms.Name })
}

func (c *creation) other() crdt.Site {
	return cmp.Or(crdt.Site(c.req.Partner), OtherSite(c.files.Site))
}

// view returns the terms for which the bindings are generated. Those of a single site get a second member, which
// stands for the other side.
func (c *creation) view() *pact.Pact {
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
func (c *creation) prepareDatabases(ctx context.Context) error {
	sources := make([]*Source, len(c.sides))
	for i, one := range c.sides {
		if !isDatabase(one.spec) {
			continue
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
		if source == nil || c.req.Prepare == adminv1.CreateSetupRequest_PREPARE_SKIP {
			continue
		}
		if err := c.prepare(ctx, i, source); err != nil {
			c.rejectDraft(ctx, i, err)
		}
	}
	return nil
}

func (c *creation) prepare(ctx context.Context, side int, source *Source) error {
	plan, err := source.Prepare(ctx, c.view(), c.sides[side].opts.Other)
	if err != nil {
		return err
	}
	switch c.note(side, plan.Remarks); {
	case len(plan.Statements) == 0:
	case c.req.Prepare != adminv1.CreateSetupRequest_PREPARE_RUN:
		c.resp.Preparations = append(c.resp.Preparations, &adminv1.Preparation{Connection: source.Name, Sql: plan.SQL()})
	default:
		err = plan.Apply(ctx)
		c.config.Audit.RecordCaller(ctx, "database prepared", "", "connection", source.Name, "statements", len(plan.Statements), "complete", err == nil)
		if err != nil {
			c.rejectf(side, "prepare", "%s could not run all statements: %s; ask the database's administrator to run the remaining ones", source.Name, detailOf(err))
		}
	}
	return nil
}

func (c *creation) generateFiles(ctx context.Context) error {
	others := slices.Clone(c.files.Bindings)
	for i, one := range c.sides {
		if err := c.generateFile(ctx, i, others); err != nil {
			return err
		}
		if one.file != nil {
			others = append(others, one.file.headers...)
			c.note(i, slices.Concat(one.file.Notes, one.file.Warnings))
		}
	}
	if len(c.sides) < 2 || len(c.resp.Problems) > 0 {
		return nil
	}
	for _, name := range c.otherPacts(c.sides[0]) {
		if slices.Contains(c.otherPacts(c.sides[1]), name) {
			c.rejectf(0, "", "these records already sync in %s, and a second sync would duplicate them; change or remove that one", name)
			break
		}
	}
	return nil
}

// otherPacts returns the other pacts that sync records of a side.
func (c *creation) otherPacts(one *side) (names []crdt.Pact) {
	for _, old := range c.files.Bindings {
		overlaps := func(h *binding.Header) bool { return config.SharesRecords(one.spec, h, old) }
		if old.Pact() != c.terms.Name && slices.ContainsFunc(one.file.headers, overlaps) {
			names = append(names, old.Pact())
		}
	}
	return names
}

// generateFile sets the file of a side, with names that none of the other bindings has.
func (c *creation) generateFile(ctx context.Context, side int, others []*binding.Header) error {
	one, view := c.sides[side], c.view()
	opts := one.opts
	for n := 2; n < maxNameAttempts; {
		out, err := generate(ctx, opts, view)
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
		case (isUsed || out.isTaken(others)) && one.opts.System != "":
			c.rejectf(side, "system", "another system or file has had this name; choose another")
			return nil
		case isUsed || out.isTaken(others):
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

func (c *creation) createPact(ctx context.Context) error {
	if c.req.Pact != "" {
		return nil
	}
	_, err := c.config.Pacts.CreatePact(ctx, &adminv1.CreatePactRequest{Document: c.terms.Encode()})
	if adminrpc.CodeOf(err) == "pact.name_taken" {
		c.rejectf(0, "name", "the hub already has a sync named %s; choose another name", c.terms.Name)
		return nil
	}
	return err
}

func (c *creation) installFiles(ctx context.Context) error {
	for i, one := range c.sides {
		files, err := c.read()
		if err != nil {
			return err
		}
		if err := c.install(ctx, files, one.file); errors.Is(err, errNameUsed) {
			c.rejectf(i, "system", "%v", err)
			return nil
		} else if err != nil {
			return err
		}
		c.config.Audit.RecordCaller(ctx, "setup created", "", "system", strings.Join(systemsOf(one.file.headers), ", "), "pact", c.terms.Name, "file", one.file.File)
	}
	c.resp.Pact = string(c.terms.Name)
	return nil
}

func systemsOf(headers []*binding.Header) (names []string) {
	for _, h := range headers {
		names = append(names, h.System())
	}
	return names
}
