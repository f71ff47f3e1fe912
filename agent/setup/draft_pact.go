package setup

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// Terms returns a pact with all fields of the system, whose only member is the agent's site. It needs Options.NewPact.
// If plain is set, the pact describes no tables, because the other system is no database.
func (d *Source) Terms(plain bool) (*pact.Pact, error) {
	var text []byte
	var err error
	switch other := OtherSite(d.Site); {
	case d.database != nil && plain:
		text, err = d.newTablesPact(termsName, other, scaffold.TablesOptions{Renumber: true, Plain: true})
	case d.schemaErr == nil && d.database == nil && !d.isFile() && !d.copiesObjects():
		text = scaffold.NewFieldsPact(termsName, &d.subject, cmp.Or(d.opts.Part.Name, "record"), nil, other)
	default:
		text, err = d.NewPact(termsName, other)
	}
	if err != nil {
		return nil, err
	}
	return loadTerms(text, d.Site)
}

// TermsNotes returns the remarks that Terms has made about a database, a file or a CRM, such as the tables or fields that it has left out.
func (d *Source) TermsNotes() []string {
	if d.copiesObjects() {
		return describeOmitted(d.objects)
	}
	if d.database == nil {
		return d.fileNotes
	}
	return d.database.notes.Lines()
}

const termsName = "new"

// OtherSite returns a name for a second member, where a pact needs one that does not exist.
func OtherSite(site crdt.Site) crdt.Site {
	if site == "partner" {
		return "other"
	}
	return "partner"
}

func loadTerms(text []byte, site crdt.Site) (*pact.Pact, error) {
	p, findings := pactfile.Load("pact.yaml", text)
	if p == nil {
		return nil, optionErrorf("from", "these fields cannot be synced: %s: %s", strings.TrimPrefix(findings[0].Path, "/"), findings[0].Message)
	}
	p.Members, p.Deletes = []crdt.Site{site}, slices.DeleteFunc(p.Deletes, func(member crdt.Site) bool { return member != site })
	return p, nil
}
