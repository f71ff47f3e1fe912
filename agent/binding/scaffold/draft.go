// Package scaffold proposes bindings and pacts from what a system says of its fields.
// It binds what it is sure of; everything else it writes as a comment, with its
// reason and what is next best, for a person to decide. It is pure: the same
// answers of a system give the same text.
package scaffold

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// System is one system, as a binding is to know it.
type System struct {
	Site         crdt.Site
	Name         string // the binding's system.name
	Connection   string // its name in the agent's file; empty means System
	Connector    string
	Scope        map[string]string
	Schema       connectors.Schema
	Capabilities connectors.Capabilities
}

// Binding is a proposed binding.
type Binding struct {
	Text    []byte  `json:"-"`
	Matches []Match `json:"matches"` // one for each field of the pact, in its order
	// MissingRequired are local fields without which the system creates no record, and which no
	// field of the pact fills.
	MissingRequired []string `json:"needed,omitempty"`
	// Findings keep the text from being used as it is: a person must decide first.
	Findings []yamlfile.Finding `json:"faults,omitempty"`
}

// BindingName is what a binding of the subject is called.
func (s *System) BindingName() string { return string(s.Site) + "-" + s.Name }

// New proposes a binding of a system to a pact. Every rule in it passes lint and
// check. What is left in Faults no rule can mend: no field is sure, one that the pact
// knows records by is not, or the system wants more of a new record than the pact has.
func New(s *System, p *pact.Pact) Binding {
	out := Binding{Matches: append(matchFields(p, s.Schema), matchCollections(p, s.Capabilities)...)}
	slices.SortFunc(out.Matches, func(a, b Match) int { return strings.Compare(string(a.Field), string(b.Field)) })
	for {
		out.MissingRequired = out.missingRequired(s)
		out.Text = out.write(s, p)
		if !out.demoteInvalid(s, p) {
			return out
		}
	}
}

// matchCollections binds the logs that the system has.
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
			m.Local, m.Certain, m.Reason = string(collection), true, "the system has them"
		}
		out = append(out, m)
	}
	return out
}

// demoteInvalid takes back rules that the checks refuse, with what they say as the reason,
// and reports whether there were any.
func (d *Binding) demoteInvalid(s *System, p *pact.Pact) bool {
	b, findings := binding.Load(s.BindingName()+".yaml", d.Text, p)
	if b != nil {
		findings = append(b.CheckSchema(s.Schema), b.CheckWrites(s.Capabilities)...)
	}
	d.Findings = yamlfile.Errors(findings)
	demoted := false
	for _, f := range d.Findings {
		rest, ok := strings.CutPrefix(f.Path, "/fields/")
		name, _, _ := strings.Cut(rest, "/")
		at := slices.IndexFunc(d.Matches, func(m Match) bool { return string(m.Field) == name })
		if !ok || at < 0 || !d.Matches[at].Certain {
			continue
		}
		m := &d.Matches[at]
		m.Certain, m.Reason, demoted = false, m.Reason+", but "+f.Message, true
		if f.Suggestion != "" {
			m.Reason += ": " + f.Suggestion
		}
	}
	return demoted
}

// missingRequired lists what a create would lack, if there are any.
func (b *Binding) missingRequired(s *System) []string {
	written := map[string]bool{}
	for _, m := range b.Matches {
		if m.Certain && m.local != nil && direction(m.field, s.Site) != string(binding.Send) {
			written[m.Local] = true
		}
	}
	var out []string
	for _, f := range s.Schema.Fields {
		if len(written) > 0 && f.Required && !f.ReadOnly && !written[f.Name] {
			out = append(out, f.Name)
		}
	}
	return out
}
