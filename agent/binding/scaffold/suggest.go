package scaffold

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file offers the matching of fields one field at a time, for a user who edits an existing binding.

// Suggest returns the best match in s for each of fields that has a candidate with a similar name
// or similar options.
func Suggest(s *System, fields []pact.Field) []Match {
	p := &pact.Pact{Fields: fields}
	all := append(matchFields(p, s.Schema), matchCollections(p, s.Capabilities)...)
	return slices.DeleteFunc(all, func(m Match) bool { return m.Local == "" || m.byKind })
}

// Pair returns the match of a pact field with a local field that the user has chosen.
func Pair(f *pact.Field, local *connectors.FieldSchema) Match {
	m := Match{Field: f.Name, Local: local.Name, field: f, local: local}
	if values := ValuesOf(f); len(values) > 0 && len(local.Values) > 0 {
		m.table = new(matchOptions(values, local.Values))
	}
	if f.Type == pact.TypeItems {
		m.matchParts(connectors.Schema{}, nil)
	}
	return m
}

// Rule returns the rule of m at a site, as a value for yamlfile.Set. The rule's map is the result of [Match.Table].
func (m Match) Rule(site crdt.Site) string {
	if m.parts == nil && m.local != nil && (m.table != nil || m.needsEmptyTable()) {
		rule := "\nfield: " + quote(m.Local)
		if direction := direction(m.field, site); direction != "" {
			rule += "\ndirection: " + direction
		}
		if table := m.Table(); table != "" {
			rule += "\nmap:" + strings.ReplaceAll(table, "\n", "\n  ") + "\nunmapped: hold"
		}
		return rule
	}
	rule := strings.TrimPrefix(strings.Join(m.rule(site), "\n"), key(string(m.Field))+":")
	return strings.TrimPrefix(strings.ReplaceAll(rule, "\n  ", "\n"), " ")
}

// Table returns the value table of m as a value for yamlfile.Set, or "" if it has no rows. It includes
// the options that New would leave for the user to confirm.
func (m Match) Table() (table string) {
	if m.table == nil {
		return ""
	}
	for _, r := range m.table.rows {
		if options := slices.Concat(r.certain, r.possible); len(options) > 0 {
			table += "\n" + key(r.value) + ": " + cells(options)
		} else if r.fallback != "" {
			table += "\n" + key(r.value) + ": {write: " + quote(r.fallback) + "}"
		}
	}
	return table
}
