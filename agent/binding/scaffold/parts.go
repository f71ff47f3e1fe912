package scaffold

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file matches the parts of structured fields: the columns of an order's lines, or the street and city of an address.

// matchParts completes the match of an items field with matches for the parts of an item. For an address without a local
// counterpart, it looks for a separate local field for each part. bound has the local fields that other rules already use.
func (m *Match) matchParts(schema connectors.Schema, bound map[string]bool) {
	switch {
	case m.field.Type == pact.TypeItems && m.local != nil && len(m.local.Items) > 0:
		m.setParts(matchFields(&pact.Pact{Fields: m.field.Parts, Key: m.field.Key}, connectors.Schema{Fields: m.local.Items}))
	case m.field.Type == pact.TypeAddress && (m.local == nil || m.local.Kind != connectors.FieldAddress) && !m.isPlain:
		var address pact.Pact
		for _, name := range []crdt.Field{"line1", "line2", "city", "region", "postal_code", "country"} {
			address.Fields = append(address.Fields, pact.Field{Name: name, Type: pact.TypeText})
		}
		schema.Fields = lists.Without(schema.Fields, func(f connectors.FieldSchema) bool { return bound[f.Name] })
		if parts := matchFields(&address, schema); slices.ContainsFunc(parts, func(part Match) bool { return part.Local != "" }) {
			*m = Match{Field: m.Field, Required: m.Required, field: m.field, parts: parts, Reason: "several local fields resemble the parts of an address"}
		}
	}
}

// setParts sets the matches for the parts of an item. m stays certain only if all required parts are certain, and at least one
// part is.
func (m *Match) setParts(parts []Match) {
	m.parts = parts
	for i := range m.parts {
		part := &m.parts[i]
		if m.isPlain && part.field.Type == pact.TypeMoney && part.Local == string(part.Field) && part.local.Kind == connectors.FieldJSON {
			part.Certain, part.isPlain, part.Reason = true, true, "it is the column of that name" // the JSON has the currency too
		}
		if part.Required && !part.Certain {
			m.Certain, m.Reason = false, m.Reason+", but its part for "+string(part.Field)+" is not certain"
		}
	}
	m.Certain = m.Certain && slices.ContainsFunc(m.parts, func(part Match) bool { return part.Certain })
}

// partsRule returns the lines of a rule with nested rules. keys has the lines for the rule's other keys, beginning with `field`.
func (m *Match) partsRule(keys []string) []string {
	name := "items:"
	if m.field.Type == pact.TypeAddress {
		name, keys = "parts:", keys[1:] // it has no local field of its own
	}
	lines := append(keys, name)
	var nested strings.Builder
	for i := range m.parts {
		m.parts[i].write(&nested, "")
	}
	for line := range strings.Lines(nested.String()) {
		lines = append(lines, strings.TrimSuffix(line, "\n"))
	}
	return append([]string{key(string(m.Field)) + ":"}, indent(lines)...)
}
