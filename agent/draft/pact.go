package draft

import (
	"cmp"
	"context"
	"path"
	"strings"

	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/pactfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// Header is the first line of a file.
type Header struct {
	Columns []connectors.FieldSchema
	// Key has the key columns of the scope, which the file may lack.
	Key []string

	subject scaffold.System
	file    string
}

// ReadHeader returns the header of the file that opts select, or nil if the system is no file.
func ReadHeader(ctx context.Context, opts Options) (*Header, error) {
	s, err := OpenSystem(ctx, opts.AgentFile, opts.Part, opts.Runtime)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	reader, ok := s.Object.(connectors.HeaderReader)
	if !ok {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, systemTimeout)
	defer cancel()
	h := &Header{file: opts.Part.Name}
	if h.Columns, h.Key, err = reader.ReadHeader(ctx); err != nil {
		return nil, &SystemError{err}
	}
	h.subject = scaffold.System{Site: s.Site, Scope: s.Scope, Schema: connectors.Schema{Fields: h.Columns}}
	return h, nil
}

// Terms returns a pact with the file's columns, whose only member is the agent's site.
func (h *Header) Terms() (*pact.Pact, error) {
	source := strings.TrimSuffix(h.file, path.Ext(h.file))
	return loadTerms(scaffold.NewFieldsPact(termsName, &h.subject, source, h.Key, otherSite(h.subject.Site)), h.subject.Site)
}

// Terms returns a pact with all fields of the system, whose only member is the agent's site.
func (d *Source) Terms() (*pact.Pact, error) {
	if d.schemaErr != nil {
		return nil, d.schemaErr
	}
	if d.database == nil {
		return loadTerms(scaffold.NewFieldsPact(termsName, &d.subject, cmp.Or(d.opts.Part.Name, "record"), nil, otherSite(d.Site)), d.Site)
	}
	// The partner's system need not be a database, and the user may remove any field.
	text, err := d.newTablesPact(termsName, otherSite(d.Site), scaffold.TablesOptions{Renumber: true, Plain: true})
	if err != nil {
		return nil, err
	}
	return loadTerms(text, d.Site)
}

const termsName = "new"

// otherSite returns a name for the second member that a proposed file must have.
func otherSite(site crdt.Site) crdt.Site {
	if site == "partner" {
		return "other"
	}
	return "partner"
}

func loadTerms(text []byte, site crdt.Site) (*pact.Pact, error) {
	p, findings := pactfile.Load("pact.yaml", text)
	if p == nil {
		return nil, optionErrorf("from", "no pact can be drafted from these fields: %s: %s", strings.TrimPrefix(findings[0].Path, "/"), findings[0].Message)
	}
	p.Members = []crdt.Site{site}
	return p, nil
}
