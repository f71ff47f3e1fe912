package scaffold

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file writes the YAML text of a generated binding from its matches. It starts at Binding.write.

// UnsureMarker marks every generated comment that the user must review.
const UnsureMarker = "UNSURE"

const bindingHeader = `# Generated binding for system %s of site %s. Suggestions marked ` + UnsureMarker + ` are not active.
# Review each one, then uncomment, change or delete it.
apiVersion: entente/v1
kind: Binding
metadata: {name: %s}
pact: %s@%d
system: {name: %s, connector: %s%s}
`

// write returns the binding's text. Names from the system or the pact are quoted unless they are
// plain words, also in comments, so that they cannot inject a line.
func (b *Binding) write(s *System, p *pact.Pact) []byte {
	var out strings.Builder
	scope := ""
	if s.Connection != "" && s.Connection != s.Name {
		scope = ", connection: " + quote(s.Connection)
	}
	if s.Object != "" {
		scope += ", object: " + quote(s.Object)
	}
	if len(s.Scope) > 0 {
		scope += ", scope: " + formatScope(s.Scope)
	}
	fmt.Fprintf(&out, bindingHeader, quote(s.Name), s.Site, quote(s.BindingName()), p.Name, p.Version, quote(s.Name), quote(s.Connector), scope)
	if len(p.Whole().Related) > 0 {
		fmt.Fprintf(&out, "record: %s\n", quote(string(p.Record)))
	}
	if s.LinksOnly {
		out.WriteString("create: false   # another binding creates these rows\n")
	}
	if s.SendsOnly {
		out.WriteString("direction: send\n")
	}
	if s.Deletes {
		out.WriteString("on_delete: delete\n")
	}
	if s.RestoresEdits {
		out.WriteString("restore_edits: true   # undoes an update of a column that only receives\n")
	}
	if s.RestoresDeletes {
		out.WriteString("restore_deletes: true   # a deleted row comes back, and its deletion is not sent\n")
	}
	if s.CopiesAll {
		out.WriteString("brakes: {create_out: none}   # the first load may have any size\n")
	}
	if s.AlwaysAllows {
		out.WriteString("brakes: {delete_out: none}   # the table may be emptied or reloaded without approval\n")
	}
	if s.SharesNumber {
		out.WriteString("share_number: true   # lets a site with a copy of the table link its rows by primary key\n")
	}
	for _, name := range b.MissingRequired {
		example := "VALUE"
		for _, f := range s.Schema.Fields {
			if f.Name == name && len(f.Values) > 0 {
				example = quote(f.Values[0])
			}
		}
		fmt.Fprintf(&out, "# %s the system requires %s to create a record, and no rule below sets it:\n# on_create: {%s: %s}\n", UnsureMarker, quote(name), quote(name), example)
	}
	out.WriteString("fields:\n")
	for i := range b.Matches {
		b.Matches[i].write(&out, s.role())
	}
	return []byte(out.String())
}

// formatScope formats a scope in which slashes separate the keys of nested mappings.
func formatScope(scope map[string]string) string {
	var pairs []string
	nested := map[string]map[string]string{}
	for _, name := range lists.SortedKeys(scope) {
		first, rest, ok := strings.Cut(name, "/")
		if !ok {
			pairs = append(pairs, quote(name)+": "+quote(scope[name]))
			continue
		}
		if nested[first] == nil {
			nested[first] = map[string]string{}
		}
		nested[first][rest] = scope[name]
	}
	for _, name := range lists.SortedKeys(nested) {
		pairs = append(pairs, quote(name)+": "+formatScope(nested[name]))
	}
	return "{" + strings.Join(pairs, ", ") + "}"
}

// write appends the rule of m to b. An uncertain rule is commented out, below a comment with the reason.
func (m *Match) write(b *strings.Builder, site crdt.Site) {
	prefix := "  "
	if !m.Certain {
		prefix = "  # "
		requiredNote := ""
		if m.Required {
			requiredNote = ", which the pact requires"
		}
		fmt.Fprintf(b, "  # %s %s%s: %s", UnsureMarker, m.Field, requiredNote, strings.Join(strings.Fields(m.Reason), " "))
		others := slices.DeleteFunc(lists.Map(m.Alternatives, quote), func(name string) bool { return strings.Contains(m.Reason, name) })
		if len(others) > 0 {
			fmt.Fprintf(b, "; alternatives: %s", strings.Join(others, ", "))
		}
		b.WriteString("\n")
	}
	if m.Local == "" && m.parts == nil {
		return
	}
	for _, line := range m.rule(site) {
		b.WriteString(prefix + line + "\n")
	}
}

// rule returns the lines of the field's rule.
func (m *Match) rule(site crdt.Site) []string {
	name, parts := key(string(m.Field)), []string{"field: " + quote(m.Local)}
	if direction := direction(m.field, site); direction != "" {
		parts = append(parts, "direction: "+direction)
	}
	switch {
	case m.parts != nil:
		return m.partsRule(parts)
	case m.field.Type == pact.TypeMoney && m.local.Kind != connectors.FieldMoney && !(m.isPlain && m.local.Kind == connectors.FieldJSON):
		parts = append(parts, "currency: CODE")
	case m.field.Type == pact.TypeConsent && m.local.Kind == connectors.FieldBool:
		parts = append(parts, "opt_out: true")
	case m.field.Type == pact.TypePerson:
		parts = append(parts, "match_by: email", "unmapped: keep")
	case m.needsEmptyTable():
		var rows []string
		for _, v := range ValuesOf(m.field) {
			rows = append(rows, key(v)+": VALUE")
		}
		parts = append(parts, "map: {"+strings.Join(rows, ", ")+"}", "unmapped: hold")
	case m.table != nil:
		lines := append([]string{name + ":"}, indent(append(parts, "map:"))...)
		return append(append(lines, m.table.write()...), "  unmapped: hold")
	case m.field.Type.IsCollection() || len(parts) > 1:
	default:
		return []string{name + ": " + quote(m.Local)}
	}
	return []string{name + ": {" + strings.Join(parts, ", ") + "}"}
}

// needsEmptyTable reports whether the field needs a table for which no local options are known.
func (m *Match) needsEmptyTable() bool {
	return m.table == nil && !m.isPlain && (len(m.field.Choices()) > 0 || m.field.Type == pact.TypeBool && m.local.Kind != connectors.FieldBool)
}

// direction returns the direction of f at site, or "" if every member may write it.
func direction(f *pact.Field, site crdt.Site) string {
	switch {
	case len(f.Writers) == 0:
		return ""
	case !slices.Contains(f.Writers, site):
		return string(mapping.Receive)
	case len(f.Writers) == 1:
		return string(mapping.Send)
	}
	return string(mapping.Both)
}

// write returns the lines of the map key.
func (t *table) write() []string {
	var out []string
	for _, r := range t.rows {
		line := "    " + key(r.value) + ": "
		if len(r.certain) == 0 {
			line = "    # " + key(r.value) + ": "
		}
		switch {
		case len(r.certain) > 0 && len(r.possible) > 0:
			line += cells(r.certain) + "   # " + UnsureMarker + ": or " + cells(slices.Concat(r.certain, r.possible))
		case len(r.certain) > 0:
			line += cells(r.certain)
		case len(r.possible) > 0:
			line += cells(r.possible) + "   # " + UnsureMarker + ": check that the meanings match"
		case r.fallback != "":
			line += "{write: " + quote(r.fallback) + "}   # " + UnsureMarker + ": no exact match; this is the closest option"
		default:
			line += "VALUE   # " + UnsureMarker + ": no matching option; receiving this value opens a hold"
		}
		out = append(out, line)
	}
	if n := min(len(t.unmatched), maxListed); n > 0 {
		names := joinQuoted(t.unmatched[:n])
		if n < len(t.unmatched) {
			names += fmt.Sprintf(" and %d more", len(t.unmatched)-n)
		}
		out = append(out, "    # not mapped: "+names+"; these values open a hold")
	}
	return out
}

// key formats a pact value as the key of a table row. Booleans are not quoted.
func key(value string) string {
	if value == "true" || value == "false" {
		return value
	}
	return quote(value)
}

func cells(all []string) string {
	if len(all) == 1 {
		return quote(all[0])
	}
	return FormatList(all)
}

// FormatList formats texts as a YAML list on one line.
func FormatList(all []string) string { return "[" + joinQuoted(all) + "]" }

func joinQuoted(all []string) string { return strings.Join(lists.Map(all, quote), ", ") }

func quote(s string) string { return yamlfile.FormatText(s) }
