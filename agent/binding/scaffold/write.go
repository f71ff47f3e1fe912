package scaffold

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// Unsure begins every comment that a person must read.
const Unsure = "UNSURE"

const head = `# A proposal for system %s of %s. What says ` + Unsure + ` waits for you and does nothing: read the
# reason, then take the # away, choose something else, or remove it.
apiVersion: entente/v1
kind: Binding
metadata: {name: %s}
pact: %s@%d
system: {name: %s, connector: %s%s}
`

// write spells the draft out. What comes from the system or the pact is quoted
// wherever it is no plain word, in comments too: it cannot begin a line.
func (d *Draft) write(s *Subject, p *pact.Pact) []byte {
	var b strings.Builder
	scope := ""
	if s.Connection != "" && s.Connection != s.System {
		scope = ", connection: " + quote(s.Connection)
	}
	if len(s.Scope) > 0 {
		scope += ", scope: " + yamlfile.FormatMapping(s.Scope)
	}
	fmt.Fprintf(&b, head, quote(s.System), s.Site, quote(s.Name()), p.Name, p.Version, quote(s.System), quote(s.Connector), scope)
	for _, name := range d.Needed {
		example := "VALUE"
		for _, f := range s.Schema.Fields {
			if f.Name == name && len(f.Values) > 0 {
				example = quote(f.Values[0])
			}
		}
		fmt.Fprintf(&b, "# %s the system creates no record without %s, and no field below fills it:\n# on_create: {%s: %s}\n", Unsure, quote(name), quote(name), example)
	}
	b.WriteString("fields:\n")
	for i := range d.Matches {
		d.Matches[i].write(&b, s.Site)
	}
	return []byte(b.String())
}

func (m *Match) write(b *strings.Builder, site crdt.Site) {
	mark := "  "
	if !m.Sure {
		mark = "  # "
		wants := ""
		if m.Required {
			wants = ", which the pact requires"
		}
		fmt.Fprintf(b, "  # %s %s%s: %s", Unsure, m.Field, wants, strings.Join(strings.Fields(m.Reason), " "))
		others := slices.DeleteFunc(quoteAll(m.Others), func(name string) bool { return strings.Contains(m.Reason, name) })
		if len(others) > 0 {
			fmt.Fprintf(b, "; next best: %s", strings.Join(others, ", "))
		}
		b.WriteString("\n")
	}
	if m.Local == "" {
		return
	}
	for _, line := range m.rule(site) {
		b.WriteString(mark + line + "\n")
	}
}

// rule is the field's rule, line by line.
func (m *Match) rule(site crdt.Site) []string {
	name, parts := key(string(m.Field)), []string{"field: " + quote(m.Local)}
	if direction := direction(m.field, site); direction != "" {
		parts = append(parts, "direction: "+direction)
	}
	switch {
	case m.field.Type == pact.TypePerson:
		parts = append(parts, "match_by: email", "unmapped: keep")
	case m.blank():
		var rows []string
		for _, v := range valuesOf(m.field) {
			rows = append(rows, key(v)+": VALUE")
		}
		parts = append(parts, "map: {"+strings.Join(rows, ", ")+"}", "unmapped: hold")
	case m.table != nil:
		lines := []string{name + ":"}
		for _, part := range parts {
			lines = append(lines, "  "+part)
		}
		return append(append(append(lines, "  map:"), m.table.write()...), "  unmapped: hold")
	case m.field.Type.IsCollection() || len(parts) > 1:
	default:
		return []string{name + ": " + quote(m.Local)}
	}
	return []string{name + ": {" + strings.Join(parts, ", ") + "}"}
}

// blank reports whether the field needs a table of which nothing is known.
func (m *Match) blank() bool {
	return m.table == nil && (m.field.Type == pact.TypeEnum || m.field.Type == pact.TypeBool && m.local.Kind != connectors.FieldBool)
}

// direction is "" for a field that everybody may write.
func direction(f *pact.Field, site crdt.Site) string {
	switch {
	case len(f.Writers) == 0:
		return ""
	case !slices.Contains(f.Writers, site):
		return string(binding.Receive)
	case len(f.Writers) == 1:
		return string(binding.Send)
	}
	return string(binding.Both)
}

// write is the map, a row a line.
func (t *table) write() []string {
	var out []string
	for _, r := range t.rows {
		line := "    " + key(r.value) + ": "
		if len(r.sure) == 0 {
			line = "    # " + key(r.value) + ": "
		}
		switch {
		case len(r.sure) > 0 && len(r.maybe) > 0:
			line += cells(r.sure) + "   # " + Unsure + ": or " + cells(slices.Concat(r.sure, r.maybe))
		case len(r.sure) > 0:
			line += cells(r.sure)
		case len(r.maybe) > 0:
			line += cells(r.maybe) + "   # " + Unsure + ": it may also mean something else"
		case r.twin != "":
			line += "{write: " + quote(r.twin) + "}   # " + Unsure + ": nothing here means just that"
		default:
			line += "VALUE   # " + Unsure + ": nothing here means it; it is held when it arrives"
		}
		out = append(out, line)
	}
	if n := min(len(t.held), listMax); n > 0 {
		names := strings.Join(quoteAll(t.held[:n]), ", ")
		if n < len(t.held) {
			names += fmt.Sprintf(" and %d more", len(t.held)-n)
		}
		out = append(out, "    # no row reads "+names+": such a value is held")
	}
	return out
}

// key writes a value of the pact before its row; true and false are as they are.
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
	return "[" + strings.Join(quoteAll(all), ", ") + "]"
}

func quoteAll(all []string) []string {
	out := make([]string, len(all))
	for i, s := range all {
		out[i] = quote(s)
	}
	return out
}

func quote(s string) string { return yamlfile.FormatText(s) }
