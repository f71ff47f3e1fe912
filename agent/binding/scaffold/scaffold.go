// Package scaffold generates first versions of bindings and pacts from a system's schema.
//
// New matches the system's fields to a pact's fields by name, label, type and options. It writes the certain matches as rules.
// It writes the uncertain matches as comments, with a reason and alternatives. NewPact proposes a pact. The output of both
// functions is deterministic.
//
// Within agent, it may import binding, mapping, pactfile and tables.
package scaffold

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// System describes the system that a binding or pact is generated for.
type System struct {
	Site crdt.Site
	// Role is the member whose rights the binding gets. The default is Site.
	Role crdt.Site

	Name         string // the binding's system.name
	Connection   string // its name in the agent's file; empty means the same as Name
	Connector    string
	Object       string // empty means the connector's first
	Scope        map[string]string
	Schema       connectors.Schema
	Capabilities connectors.Capabilities
	// Known has the local field for each pact field that needs no guess. The local field "" leaves the pact field out of the
	// binding. If the items of a field are the rows of a child table, the key for one of their parts is FIELD.PART.
	Known map[crdt.Field]string
	// Deletes makes the binding apply the deletes of other sites. It makes [NewFieldsPact] let both sites delete.
	Deletes bool
	// RestoresEdits and RestoresDeletes set the keys restore_edits and restore_deletes.
	RestoresEdits, RestoresDeletes bool
	// CopiesAll lifts the brake on new local records, which would stop the first load.
	CopiesAll bool
	// AlwaysAllows lifts a table's brake on deletes and reloads. It excludes CopiesAll, which is not for tables.
	AlwaysAllows bool
	// SharesNumber makes the binding publish the keys of its rows, by which another site can link an existing copy.
	SharesNumber bool
	// LinksOnly makes the binding link existing records by their key, and create none.
	LinksOnly bool
	// SendsOnly makes the binding write nothing, so that read-only fields can be bound.
	SendsOnly bool
}

// Binding is a generated binding.
type Binding struct {
	Text    []byte  `json:"-"`
	Matches []Match `json:"matches"` // one per pact field, sorted by name
	// MissingRequired lists the local fields that a create requires and that no rule sets.
	MissingRequired []string `json:"missing_required,omitempty"`
	// Findings lists the errors that the user must correct before Text can be used.
	Findings []yamlfile.Finding `json:"findings,omitempty"`
}

// BindingName returns the metadata.name of the system's binding.
func (s *System) BindingName() string { return string(s.Site) + "-" + s.Name }

func (s *System) role() crdt.Site { return cmp.Or(s.Role, s.Site) }

// New generates a binding of s to p in which every rule passes validation. Findings remain if no
// match is certain, if a field of the natural key is not matched, or if a create needs fields that
// the pact lacks.
func New(s *System, p *pact.Pact) Binding {
	out := Binding{Matches: append(s.match(p), matchCollections(p, s.Capabilities)...)}
	slices.SortFunc(out.Matches, func(a, b Match) int { return cmp.Compare(a.Field, b.Field) })
	for {
		out.MissingRequired = out.missingRequired(s)
		out.Text = out.write(s, p)
		if !out.demoteInvalid(s, p) {
			return out
		}
	}
}

// match returns a match for each field of p that is not a collection. It takes the fields in s.Known as they are, and guesses
// the rest. If s.Known is set and the pact describes a field's column, a guess for that field is never certain.
func (s *System) match(p *pact.Pact) (out []Match) {
	rest, schema := *p, s.Schema
	rest.Fields, schema.Fields = nil, slices.Clone(schema.Fields)
	for i := range p.Fields {
		f := &p.Fields[i]
		name, known := s.Known[f.Name]
		if column, exists := s.Schema.Field(name); known && exists {
			m := Match{
				Field: f.Name, Local: name, Certain: true, Reason: "it is the column of that name", Required: f.Required, field: f, local: &column,
			}
			if options := m.local.Values; len(options) > 0 && slices.ContainsFunc(f.Choices(), func(v string) bool { return !slices.Contains(options, v) }) {
				m.table = new(matchOptions(f.Choices(), options))
			}
			m.isPlain = m.table == nil
			if f.Table != nil && len(column.Items) > 0 {
				m.setParts(s.items(f, column.Items).match(&pact.Pact{Fields: f.Parts, Key: f.Key}))
			} else {
				m.matchParts(s.Schema, nil)
			}
			out, schema.Fields = append(out, m), slices.DeleteFunc(schema.Fields, func(local connectors.FieldSchema) bool { return local.Name == name })
		} else if !known || name != "" {
			rest.Fields = append(rest.Fields, *f)
		}
	}
	for _, m := range matchFields(&rest, schema) {
		if m.Certain && m.field.Column != nil && s.Known != nil {
			m.Certain, m.Reason = false, m.Reason+", but the pact's column is "+quote(m.field.Column.Name)
		}
		out = append(out, m)
	}
	return out
}

// items returns the child table that has the items of f, with its columns as the fields.
func (s *System) items(f *pact.Field, columns []connectors.FieldSchema) *System {
	child := &System{Schema: connectors.Schema{Fields: columns}, Known: map[crdt.Field]string{}}
	for i := range f.Parts {
		if name, known := s.Known[f.Name+"."+f.Parts[i].Name]; known {
			child.Known[f.Parts[i].Name] = name
		}
	}
	return child
}

// matchCollections matches the pact's collections to those that the system supports.
func matchCollections(p *pact.Pact, c connectors.Capabilities) []Match {
	var out []Match
	for i := range p.Fields {
		f := &p.Fields[i]
		if !f.Type.IsCollection() {
			continue
		}
		collection := binding.CollectionOf(f.Type)
		m := Match{Field: f.Name, Required: f.Required, field: f, Reason: "the system has no " + string(collection)}
		if c.Has(collection) {
			m.Local, m.Certain, m.Reason = string(collection), true, "the system supports it"
		}
		out = append(out, m)
	}
	return out
}

// demoteInvalid validates the generated text. It marks each match whose rule fails as uncertain, and adds the finding to the
// match's reason. It reports whether it has changed a match, in which case the text must be written again.
func (b *Binding) demoteInvalid(s *System, p *pact.Pact) bool {
	loaded, findings := binding.Load(s.BindingName()+".yaml", b.Text, p)
	if loaded != nil {
		findings = append(loaded.Checks().CheckSchema(s.Schema), loaded.Checks().CheckWrites(s.Capabilities)...)
	}
	b.Findings = yamlfile.Errors(findings)
	demoted := false
	for _, f := range b.Findings {
		rest, ok := strings.CutPrefix(f.Path, "/fields/")
		name, _, _ := strings.Cut(rest, "/")
		at := slices.IndexFunc(b.Matches, func(m Match) bool { return string(m.Field) == name })
		if !ok || at < 0 || !b.Matches[at].Certain {
			continue
		}
		m := &b.Matches[at]
		m.Certain, m.Reason, demoted = false, m.Reason+", but "+f.Message, true
		if f.Suggestion != "" {
			m.Reason += ": " + f.Suggestion
		}
	}
	return demoted
}

// missingRequired returns the required local fields that no rule sets, or nil if the binding creates
// no record.
func (b *Binding) missingRequired(s *System) []string {
	written := map[string]bool{}
	for _, m := range b.Matches {
		if m.Certain && m.local != nil && direction(m.field, s.role()) != string(mapping.Send) {
			written[m.Local] = true
		}
	}
	var out []string
	for _, f := range s.Schema.Fields {
		if len(written) > 0 && !s.LinksOnly && !s.SendsOnly && f.Required && !f.ReadOnly && !written[f.Name] {
			out = append(out, f.Name)
		}
	}
	return out
}
