package scaffold

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file proposes a pact for tickets from the fields of one system. It starts at NewPact. The usual fields, such as title and
// status, are enabled, and all other fields are commented out.

const pactHeader = `# Proposed pact between %s and %s, with the fields that most partners need. Uncomment other
# fields to share them. Both sites and the hub must use the same pact.
apiVersion: entente/v1
kind: Pact
metadata: {name: %s, version: 1}
members: [%[1]s, %[2]s]
record: ticket
delete: {grant: []}   # deletes are not synced
limits: {history_days: 30}   # for how long an edit can be undone
fields:
`

// commonFields lists the fields that a proposed pact enables, in order.
var commonFields = []string{"title", "description", "status", "priority", "assignee", "due", "labels"}

// maxListed limits the options that are listed for one field.
const maxListed = 30

// NewPact proposes a pact between the site of s and a partner, based on the fields of s. name must
// be a valid pact name.
func NewPact(name crdt.Pact, s *System, partner crdt.Site) []byte {
	var b strings.Builder
	fmt.Fprintf(&b, pactHeader, s.Site, partner, name)
	proposed := proposedFields(s)
	for _, f := range proposed {
		prefix := "  "
		if !f.common {
			prefix = "  # "
		}
		fmt.Fprintf(&b, "%s%s: {%s}\n", prefix, f.name, f.definition)
	}
	addCollection := func(prefix, name string, t pact.FieldType) {
		taken := slices.ContainsFunc(proposed, func(f proposal) bool { return f.name == name })
		if s.Capabilities.Has(binding.CollectionOf(t)) && !taken {
			fmt.Fprintf(&b, "%s%s: {type: %s, withdraw: true}\n", prefix, name, t)
		}
	}
	addCollection("  ", "comments", pact.TypeComments)
	addCollection("  # ", "files", pact.TypeAttachments)
	addCollection("  # ", "work", pact.TypeWorklogs)
	return []byte(b.String())
}

// proposal is one field of a proposed pact.
type proposal struct {
	name, definition string
	// common is true if the field is enabled. Otherwise it is commented out.
	common bool
	// rank is the field's index in commonFields, or the length of that list for any other field.
	rank int
}

// proposedFields returns a pact field for each local field, with the common fields first. A standard field whose name is a
// synonym of a common field gets the common name, so summary becomes title.
func proposedFields(s *System) []proposal {
	var out []proposal
	for i := range s.Schema.Fields {
		f := &s.Schema.Fields[i]
		one := proposal{definition: typeOf(f), rank: len(commonFields)}
		for _, name := range []string{stripPrefixes(f.Name), stripPrefixes(f.Label)} {
			if meanings := fieldSynonyms[name]; len(meanings) > 0 && !f.Custom && one.rank == len(commonFields) {
				if at := slices.Index(commonFields, meanings[0]); at >= 0 {
					one.name, one.rank = meanings[0], at
				}
			}
		}
		if one.name == "" {
			one.name = cmp.Or(identifier(stripPrefixes(f.Name)), identifier(stripPrefixes(f.Label)), fmt.Sprint("field_", i+1))
		}
		one.common = one.rank < len(commonFields) && !f.ReadOnly
		if !slices.ContainsFunc(out, func(o proposal) bool { return o.name == one.name }) {
			out = append(out, one)
		}
	}
	if len(out) > 0 && !slices.ContainsFunc(out, func(f proposal) bool { return f.common }) {
		out[0].common = true // a pact needs at least one field
	}
	slices.SortStableFunc(out, func(a, b proposal) int { return cmp.Compare(a.rank, b.rank) })
	return out
}

// typeOf returns the pact definition for a local field.
func typeOf(f *connectors.FieldSchema) string {
	switch f.Kind {
	case connectors.FieldEnum:
		var values []string
		for _, v := range f.Values {
			if v = strings.ReplaceAll(normalize(v), " ", "_"); v != "" {
				values = lists.Add(values, v)
			}
		}
		// The names of groups, versions and the like come and go, so a lookup becomes a text and not an enum.
		if len(values) > 0 && len(values) <= maxListed && f.Lookup == nil {
			return "type: enum, values: " + FormatList(values)
		}
	case connectors.FieldPerson:
		return "type: person, share: [email]"
	case connectors.FieldSet:
		return "type: set<text>"
	case connectors.FieldRefs:
		return "type: set<ref>"
	case connectors.FieldList:
		return "type: list<text>"
	case connectors.FieldItems:
		return itemsType(f.Items)
	case connectors.FieldText:
		if f.Required {
			return "type: text, required: true"
		}
	case connectors.FieldRichText, connectors.FieldNumber, connectors.FieldBool, connectors.FieldDate, connectors.FieldTime,
		connectors.FieldMoney, connectors.FieldAddress, connectors.FieldRef:
		return "type: " + string(f.Kind)
	}
	return "type: text"
}

// itemsType returns the pact definition for local items with the given parts.
func itemsType(parts []connectors.FieldSchema) string {
	var fields []string
	for i := range parts {
		name, definition := identifier(normalize(parts[i].Name)), typeOf(&parts[i])
		if name != "" && slices.Contains(pact.PartTypes(), typeIn(definition)) {
			fields = append(fields, key(name)+": {"+definition+"}")
		}
	}
	if len(fields) == 0 {
		return "type: json"
	}
	return "type: items, fields: {" + strings.Join(fields, ", ") + "}"
}

var invalidNameChars = regexp.MustCompile(`[^a-z0-9]+`)

// identifier converts a normalized name to a pact field name, or to "" if it has no valid
// characters.
func identifier(name string) string {
	id := strings.Trim(invalidNameChars.ReplaceAllString(name, "_"), "_")
	return strings.Trim(id[:min(len(id), crdt.NameBytesMax)], "_")
}
