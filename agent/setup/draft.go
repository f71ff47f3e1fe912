package setup

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// DraftOptions selects the system to bind.
type DraftOptions struct {
	AgentFile string
	Runtime   config.Runtime
	// For a database, Part.Name lists tables as [TYPE=]TABLE[+CHILD], separated by commas. Without a
	// list, a new pact has every table, and a binding every record type of its pact. For a CRM, it may list objects.
	Part config.Part
	// NewPact means that Source.NewPact will be called. Renumber makes it leave out the ids that a database generates.
	NewPact, Renumber bool
	// PactFile is where the new pact will be written, or "".
	PactFile string
	// References declares foreign keys without a constraint for a new pact, each as TABLE.COLUMN=TABLE. An empty
	// target declares that the column is none.
	References []string
	// Existing, LinkBy and OnInitialSync, if set, become the keys on_existing, link_by and on_initial_sync of each binding.
	Existing, OnInitialSync string
	LinkBy                  []string
	// Template is the name of one of the [Templates], or "". If Label is set, it shares only the records with that label.
	Template, Label string
	// Public allows writing to a system whose records everybody can read.
	Public bool
	// AllFiles sets the key all_files, so that the files are sent which no shared text shows.
	AllFiles bool
	// ShareChildren sets the key share_children, if the binding shares only some of its records.
	ShareChildren bool
	// Role is the member of the pact whose part the system takes. The default is the agent's site. The second of a
	// site's own databases takes a partner's, so that it gets tables, grants and a range of ids as a partner's would.
	Role crdt.Site
	// Other is the schema of the site's other database in the pact, or nil.
	Other *sqlschema.Schema
	// SyncWith becomes the key sync_with of each binding, unless it is empty.
	SyncWith string
	// OtherTypes are the record types of the site's other system in the pact, if that is known.
	OtherTypes []crdt.Type
	// ToChat means that the pact's other side is a chat of this agent.
	ToChat bool
	// WithinCompany means that the pact's other side is a system of this agent and this company too.
	WithinCompany bool
	// OtherCompany is the company that owns that system, if the two systems belong to different companies.
	OtherCompany crdt.Site
	// PassThrough becomes the key pass_through of each binding, unless it is nil.
	PassThrough *bool
	// CRM is the connector whose objects the sync keeps as tables, or "". Both sides have it. SendDeletes then lets the
	// deletion of a row delete its record.
	CRM         string
	SendDeletes bool
	// AlwaysAllow has the record types whose tables may be emptied or reloaded without approval.
	AlwaysAllow []crdt.Type
	// WithFile means that one side of the sync is a file, and the other a file or a table. Both then apply deletes.
	WithFile bool
	// ScopeFlag precedes KEY=VALUE in advice about a file's scope. The default is "--scope ".
	ScopeFlag string
	// InForm means that the user fills in a form, so that the advice has no flags.
	InForm bool
	// Replaces is an unfinished setup whose bindings are about to be removed, or "".
	Replaces crdt.Pact
	// Prepare means that the database is only prepared or followed, so the listed tables need not exist.
	Prepare bool
	// These are optional: the system's name, the only record type to bind, the binding's match
	// expression, and the path of its file.
	System, Record, Match, File string
}

// OptionError is a mistake in the [DraftOptions].
type OptionError struct {
	// Option is "from" for Options.Part, "record", "match", "template", "public", or "" if the message names it.
	Option  string
	Message string
	// Advice says what to do, and Command how to do it on the command line. Either may be empty.
	Advice, Command string
	// LacksTables means that the database lacks tables of the pact.
	LacksTables bool
}

func (e *OptionError) Error() string {
	if e.Command == "" {
		return e.withAdvice()
	}
	return e.withAdvice() + "; on the command line, " + e.Command
}

// withAdvice returns the error without its command.
func (e *OptionError) withAdvice() string {
	if e.Advice == "" {
		return e.Message
	}
	return e.Message + "; " + e.Advice
}

func optionErrorf(option, format string, args ...any) error {
	return &OptionError{Option: option, Message: fmt.Sprintf(format, args...)}
}

// SystemError is a failed call to the system.
type SystemError struct{ Err error }

func (e *SystemError) Error() string { return e.Err.Error() }

// Unwrap returns e.Err.
func (e *SystemError) Unwrap() error { return e.Err }

// Source is a system whose fields have been read. The caller closes it.
type Source struct {
	*config.System

	opts      DraftOptions
	template  Template
	subject   scaffold.System
	schemaErr error             // why a write-only system has no fields
	fileNotes []string          // about a file's columns, without regard to a pact
	database  *database         // if the system is one
	objects   []scaffold.Object // those of a CRM that the options list
	file      string            // set by place
	neighbors []*binding.Header // the agent's other bindings; set by Generate
}

// OpenSource opens a system and reads its fields. Errors in the agent's file wrap configfile.ErrInvalid.
func OpenSource(ctx context.Context, opts DraftOptions) (*Source, error) {
	if valid := builtin.ValidName(opts.System); valid != opts.System {
		return nil, optionErrorf("", "a system's name has up to 63 lower-case letters, digits and inner hyphens; use --system %s", cmp.Or(valid, "NAME"))
	}
	template, err := findTemplate(opts.Template)
	if err != nil {
		return nil, err
	}
	d := &Source{opts: opts, template: template}
	s, err := d.openObjects(ctx)
	if s == nil && err == nil {
		s, err = d.open(ctx)
	}
	if err != nil {
		return nil, err
	}
	var schema connectors.Schema
	if d.System = s; d.database != nil {
		err = d.readTables(ctx)
	} else if !d.isFile() {
		schema, err = Discover(ctx, s)
	}
	// A write-only system has no fields to match, but may have a ready binding.
	if _, readable := s.Object.(connectors.Source); err != nil && readable {
		_ = s.Close() // the first error explains more
		return nil, err
	}
	d.schemaErr, d.subject = err, scaffold.System{
		Site: s.Site, Role: opts.Role, Name: cmp.Or(opts.System, s.Name), Connection: s.Name, Connector: s.Spec.Name, Object: d.opts.Part.Object,
		Scope: s.Scope, Schema: schema, Capabilities: s.Object.Capabilities(),
	}
	if d.isFile() {
		if err := d.openFile(ctx); err != nil {
			_ = s.Close() // the first error explains more
			return nil, err
		}
	}
	return d, nil
}

// readNeighbors is like [config.System.Neighbors], without the bindings of Options.Replaces.
func (d *Source) readNeighbors(name crdt.Pact) (config.Neighbors, error) {
	n, err := d.Neighbors(name)
	n.Bindings = slices.DeleteFunc(n.Bindings, func(h *binding.Header) bool { return h.Pact() == d.opts.Replaces })
	return n, err
}

func (d *Source) role() crdt.Site { return cmp.Or(d.opts.Role, d.Site) }

// OpenSystem is like config.OpenSystem, but also loads an object that is connectors.Deferred.
func OpenSystem(ctx context.Context, agentFile string, part config.Part, rt config.Runtime) (*config.System, error) {
	s, err := config.OpenSystem(agentFile, part, rt)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	if s.Object, err = connectors.Load(ctx, s.Object); err != nil {
		_ = s.Close() // the first error explains more
		return nil, &SystemError{err}
	}
	return s, nil
}

func (d *Source) openSystem(ctx context.Context, part config.Part) (*config.System, error) {
	return OpenSystem(ctx, d.opts.AgentFile, part, d.opts.Runtime)
}

// NewPact returns the file of a pact with a partner that has the system's fields.
func (d *Source) NewPact(name crdt.Pact, partner crdt.Site) ([]byte, error) {
	switch {
	case d.schemaErr != nil:
		return nil, d.schemaErr
	case d.isFile():
		return d.newFilePact(name, partner), nil
	case d.database != nil:
		return d.newTablesPact(name, partner, scaffold.TablesOptions{Renumber: d.opts.Renumber, Previous: d.previousPact(name)})
	case d.copiesObjects():
		return scaffold.NewObjectsPact(name, d.objects, partner), nil
	}
	return scaffold.NewPact(name, &d.subject, partner), nil
}

// previousPact returns the agent's pact with a name, or else the one in Options.PactFile, or nil.
func (d *Source) previousPact(name crdt.Pact) *pact.Pact {
	for _, source := range []string{string(name), d.opts.PactFile} {
		if p, err := d.Pact(source); err == nil {
			return p
		}
	}
	return nil
}

// Draft is a generated binding file, which has one binding for each record type.
type Draft struct {
	// File is Options.File, or else a path where the agent's file expects bindings.
	File string `json:"file"`
	// Ready means that the binding is the connector's ready binding for a built-in pact.
	Ready bool `json:"ready,omitempty"`
	scaffold.Binding

	// Notes are what the user should know before the binding is used: what a file leaves open, tables that are left out,
	// values that its columns cannot hold, triggers, and ids that can collide.
	Notes []string `json:"notes,omitempty"`
	// IsDatabase means that the bindings are of tables.
	IsDatabase bool `json:"-"`

	// Guessed has the pact's record types if there are several, and nothing but their order selected the first.
	Guessed []string `json:"-"`
	// Warnings name other pacts that sync the same records, and tables that a pact shares under another name.
	Warnings []string `json:"-"`
	// Duplicate is the file of a binding next to which the agent would refuse this one, or "". See config.FindDuplicate.
	Duplicate string `json:"-"`

	// chains has the phrases of the warnings about other pacts.
	chains []*adminv1.Phrase
	// rules has the bindings of Text as trees, with any later changes. printed has the same elements in the order of Text.
	rules, printed ruletree.File

	files     fileFacts
	taxation  connectors.Taxation
	headers   []*binding.Header
	headerErr error // why one is missing
}

// Generate returns the binding file for p. invited are the agents that an invitation to p lists, or
// nil unless this agent is about to accept one.
func (d *Source) Generate(ctx context.Context, p *pact.Pact, invited []*adminv1.PactAgent) (Draft, error) {
	subject := d.subject
	subject.SendsOnly = d.template.direction == mapping.Send
	d.file = d.opts.File
	n, err := d.place(&subject, p, invited)
	if err != nil {
		return Draft{}, err
	}
	neighbors, withinCompany := n.Bindings, n.Owners.WithinCompany(n.Bindings, n.Pacts)
	// A sync that has ended leaves its label to the next, in which the same records then link again.
	running := lists.Without(neighbors, func(h *binding.Header) bool { return slices.Contains(n.Ended, h.Pact()) })
	d.neighbors, withinCompany[p.Name] = running, d.opts.WithinCompany
	out, err := d.generate(ctx, &subject, p)
	for _, document := range yamlfile.Split(out.Text) {
		h, findings := binding.LoadHeader(out.File, document, binding.Sources{})
		if h == nil {
			out.headerErr = yamlfile.Err(findings)
			continue
		}
		out.headers = append(out.headers, h)
		out.chains = append(out.chains, config.ChainWarnings(d.Spec, h, running, withinCompany)...)
		if same := config.FindDuplicate(d.Spec, h, neighbors, p); same != nil && same.System() != h.System() {
			out.Duplicate = same.File()
		}
		if other := config.FindUnseparable(d.Spec, h, neighbors, withinCompany); other != nil {
			return out, optionErrorf("from", "%s", binding.DescribeUnseparable(other))
		}
	}
	out.Warnings = append(out.Warnings, lists.SortedSet(lists.Map(out.chains, phrase.Text))...)
	return out, err
}

// IsListed reports whether one of the listed paths names the existing file or its directory.
func IsListed(file string, listed []string) bool {
	written, _ := os.Stat(file) // SameFile is false for nil
	dir, _ := os.Stat(filepath.Dir(file))
	return slices.ContainsFunc(listed, func(path string) bool {
		info, _ := os.Stat(path)
		return os.SameFile(written, info) || filepath.Ext(file) == ".yaml" && os.SameFile(dir, info)
	})
}
