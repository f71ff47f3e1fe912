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

// Subject is one system, as a binding is to know it.
type Subject struct {
	Site         crdt.Site
	System       string // the binding's system.name
	Connection   string // its name in the agent's file; empty means System
	Connector    string
	Scope        map[string]string
	Schema       connectors.Schema
	Capabilities connectors.Capabilities
}

// Draft is a proposed binding.
type Draft struct {
	Text    []byte  `json:"-"`
	Matches []Match `json:"matches"` // one for each field of the pact, in its order
	// Needed are local fields without which the system creates no record, and which no
	// field of the pact fills.
	Needed []string `json:"needed,omitempty"`
	// Faults keep the text from being used as it is: a person must decide first.
	Faults []yamlfile.Finding `json:"faults,omitempty"`
}

// Name is what a binding of the subject is called.
func (s *Subject) Name() string { return string(s.Site) + "-" + s.System }

// New proposes a binding of a system to a pact. Every rule in it passes lint and
// check. What is left in Faults no rule can mend: no field is sure, one that the pact
// knows records by is not, or the system wants more of a new record than the pact has.
func New(s *Subject, p *pact.Pact) Draft {
	out := Draft{Matches: append(matchFields(p, s.Schema), matchLogs(p, s.Capabilities)...)}
	slices.SortFunc(out.Matches, func(a, b Match) int { return strings.Compare(string(a.Field), string(b.Field)) })
	for {
		out.Needed = out.needed(s)
		out.Text = out.write(s, p)
		if !out.doubt(s, p) {
			return out
		}
	}
}

// matchLogs binds the logs that the system has.
func matchLogs(p *pact.Pact, c connectors.Capabilities) []Match {
	var out []Match
	for i := range p.Fields {
		f := &p.Fields[i]
		if !f.Type.IsCollection() {
			continue
		}
		log := binding.LogOf(f.Type)
		m := Match{Field: f.Name, Required: f.Required, field: f, Reason: "the system has no " + string(log)}
		if c.Has(log) {
			m.Local, m.Sure, m.Reason = string(log), true, "the system has them"
		}
		out = append(out, m)
	}
	return out
}

// doubt takes back rules that the checks refuse, with what they say as the reason,
// and reports whether there were any.
func (d *Draft) doubt(s *Subject, p *pact.Pact) bool {
	b, findings := binding.Load(s.Name()+".yaml", d.Text, p)
	if b != nil {
		findings = append(b.CheckSchema(s.Schema), b.CheckWrites(s.Capabilities)...)
	}
	d.Faults = yamlfile.Errors(findings)
	any := false
	for _, f := range d.Faults {
		rest, ok := strings.CutPrefix(f.Path, "/fields/")
		name, _, _ := strings.Cut(rest, "/")
		at := slices.IndexFunc(d.Matches, func(m Match) bool { return string(m.Field) == name })
		if !ok || at < 0 || !d.Matches[at].Sure {
			continue
		}
		m := &d.Matches[at]
		m.Sure, m.Reason, any = false, m.Reason+", but "+f.Message, true
		if f.Suggestion != "" {
			m.Reason += ": " + f.Suggestion
		}
	}
	return any
}

// needed lists what a create would lack, if there are any.
func (d *Draft) needed(s *Subject) []string {
	written := map[string]bool{}
	for _, m := range d.Matches {
		if m.Sure && m.local != nil && direction(m.field, s.Site) != string(binding.Send) {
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
