package partners

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// sharing describes the terms of a pact.
type sharing struct {
	Fields []display.PactField
	Rules  []string
	// Warning is set for a pact without encryption.
	Warning string
	YAML    string
}

func describeSharing(terms *pact.Pact, self *adminv1.PactAgent) *sharing {
	s := &sharing{Fields: display.PactFields(terms, crdt.Site(self.GetSite())), Rules: display.PactRules(terms), YAML: string(pactfile.Format(terms))}
	if terms.Unencrypted {
		s.Warning = web.Sentence(display.Unencrypted)
	}
	return s
}

var typeNames = map[pact.FieldType]string{
	pact.TypeRichText: "Formatted text", pact.TypeEnum: "Choice", pact.TypeNumber: "Whole number", pact.TypeDecimal: "Decimal number",
	pact.TypeBool: "Yes or no", pact.TypeDateTime: "Date and time", pact.TypeRef: "Link to a record", pact.TypeRefSet: "Links to records",
	pact.TypeJSON: "Structured data", pact.TypeTextSet: "Tags", pact.TypeTextList: "List of texts", pact.TypeEmail: "E-mail address",
	pact.TypeComments: "Comments", pact.TypeWorklogs: "Work logs", pact.TypeAttachments: "Attachments",
}

// typeName returns the name of a field type for users.
func typeName(t pact.FieldType) string {
	return cmp.Or(typeNames[t], web.Heading(string(t)))
}

// review is the data of the template "review": what a version changes, and what follows from it.
type review struct {
	Changes  []change
	Warnings []string
	Misfits  []*adminv1.BindingMisfit
	// AddsAgent is true if a fingerprint is among the changes.
	AddsAgent bool
	// YAML is the whole new version.
	YAML string
}

// change is one changed key of the pact's file.
type change struct {
	pactfile.Change
	// Verb, Noun and Name form a heading such as "Adds the field due". Name may be empty.
	Verb, Noun, Name string
	// Field is the new definition of a field, or nil.
	Field *display.PactField
	// Ended has the sentences that only the old version makes true, and Begun those of the new one.
	Ended, Begun []string
}

var settingNames = map[string]string{
	"members": "the members", "former_members": "the former members", "encryption": "the encryption setting", "record": "the record type",
	"delete": "the permission to delete records", "merge": "the permission to merge records", "key": "the key that links records", "limits": "the limits",
}

// compare describes what next changes in prev, which is nil for the first version.
func (c current) compare(prev, next *adminv1.PactVersion) (*review, error) {
	d, err := display.ComparePacts(c.History, prev, next)
	if err != nil {
		return nil, err
	}
	terms, err := display.Terms(next)
	if err != nil {
		return nil, err
	}
	fields := map[string]*display.PactField{}
	for _, f := range describeSharing(terms, c.Self).Fields {
		fields[f.Name] = &f
	}
	before, err := display.Terms(prev)
	if err != nil {
		return nil, err
	}
	r := &review{Warnings: d.Warnings, YAML: string(pactfile.Format(terms))}
	for _, changed := range d.Changes {
		one := change{Change: changed, Verb: "Changes", Noun: settingNames[changed.Key]}
		if changed.Old == "" {
			one.Verb = "Adds"
		} else if changed.New == "" {
			one.Verb = "Removes"
		}
		switch path := strings.Split(changed.Key, "."); {
		case path[0] == "agents":
			one.Noun, one.Name = "the installation", strings.TrimPrefix(changed.Key, "agents.")
			r.AddsAgent = r.AddsAgent || changed.New != ""
		case path[0] == "fields":
			one.Noun, one.Name, one.Field = "the field", path[1], fields[path[1]]
		case len(path) == 4: // related.TYPE.fields.FIELD
			one.Noun, one.Name, one.Field = "the field", path[1]+"."+path[3], fields[path[1]+"."+path[3]]
		case one.Noun == "":
			one.Noun, one.Name = "the setting", changed.Key
		}
		if one.Begun = display.ExplainPact(terms, changed.Key); before != nil {
			old := display.ExplainPact(before, changed.Key)
			one.Ended, one.Begun = display.Except(old, one.Begun), display.Except(one.Begun, old)
		}
		r.Changes = append(r.Changes, one)
	}
	return r, nil
}

// reviewNext is like compare for a version that would replace the active one, and adds the
// consequences for the members and for this site's mappings.
func (p *pages) reviewNext(ctx context.Context, c current, next *adminv1.PactVersion) (*review, error) {
	r, err := c.compare(c.Active, next)
	if err != nil {
		return nil, err
	}
	added, removed := display.MemberChanges(c.Active, next)
	for _, site := range added {
		if c.Active != nil {
			r.Warnings = append(r.Warnings, display.NewMember(site))
		}
	}
	if len(added) > 0 {
		pacts, err := p.api.PactsWithHistories(ctx)
		if err != nil {
			return nil, err
		}
		r.Warnings = append(r.Warnings, display.NamesakeWarnings(pacts, next.Agents, append(display.AllMembers(c.PactInfo), c.Self.GetSite())...)...)
	}
	for _, site := range removed {
		r.Warnings = append(r.Warnings, display.RemovedMember(site))
	}
	if len(removed) > 0 && display.EndsWithout(c.PactInfo, len(removed)) {
		r.Warnings = append(r.Warnings, "That ends the sync permanently.")
	}
	p.checkBindings(ctx, r, next.Document)
	return r, nil
}

// checkBindings adds the systems that would stop under a pact document to r.
func (p *pages) checkBindings(ctx context.Context, r *review, document []byte) {
	resp, err := p.api.CheckPactBindings(ctx, &adminv1.CheckPactBindingsRequest{Document: document})
	if r.Misfits = resp.GetMisfits(); err != nil {
		r.Warnings = append(r.Warnings, "Your rules could not be checked against this version. "+web.ErrorText(err))
	}
	for _, m := range r.Misfits { // the page omits the lines, so repeated messages add nothing
		m.Findings = slices.CompactFunc(m.Findings, func(a, b *adminv1.Problem) bool { return a.Message == b.Message })
	}
}

// version is a version that has taken effect.
type version struct {
	*adminv1.PactVersion
	By string
	// Summary names the members that have joined or left.
	Summary string
}

// version returns History[i].
func (c current) version(i int) version {
	v := version{PactVersion: c.History[i]}
	if i == 0 {
		v.By, v.Summary = display.Proposer(nil, v.PactVersion), "The sync began."
		return v
	}
	v.By = display.Proposer(c.History[i-1], v.PactVersion)
	added, removed := display.MemberChanges(c.History[i-1], v.PactVersion)
	switch {
	case len(added) > 0:
		v.Summary = display.Join(added) + " joined."
	case len(removed) == 1 && removed[0] == v.Proposer:
		v.Summary = v.Proposer + " left."
	case len(removed) > 0:
		v.Summary = v.Proposer + " removed " + display.Join(removed) + "."
	}
	return v
}
