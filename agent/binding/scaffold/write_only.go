package scaffold

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

const writeOnlyHeader = `# Generated binding for a system that only receives. Remove the fields that it should not get.
apiVersion: entente/v1
kind: Binding
metadata: {name: %s}
pact: %s@%d
system: {name: %s, connection: %s, connector: %s, scope: %s}
write_only: true
`

// NewWriteOnly generates the binding of a system that cannot be read, such as Slack or a webhook. Such a system has no fields of
// its own, so it gets the fields of the view p under their own names.
//
// isChat is true if people will read each record as a message. References then show the names of their targets, choices are
// written in words, and the fields that mean nothing to a reader are left out.
func NewWriteOnly(s *System, p *pact.Pact, isChat bool) Binding {
	text := fmt.Sprintf(writeOnlyHeader, quote(s.BindingName()), p.Name, p.Version, quote(s.Name), quote(s.Connection), quote(s.Connector), formatScope(s.Scope))
	if len(p.Whole().Related) > 0 {
		text += "record: " + quote(string(p.Record)) + "\n"
	}
	if isChat {
		text += "on_create: {record_type: " + quote(inWords(string(p.Record))) + "}\n"
	}
	var out Binding
	text += "fields:\n"
	for i := range p.Fields {
		f := &p.Fields[i]
		keys, ok := writeOnlyRule(s, f)
		if isChat && ok {
			keys, ok = chatRule(p, f, keys)
		}
		if ok {
			text += fmt.Sprintf("  %s: {%s}\n", key(string(f.Name)), strings.Join(keys, ", "))
			out.Matches = append(out.Matches, Match{Field: f.Name, Local: string(f.Name), Certain: true, Reason: "the system takes any field"})
		}
	}
	out.Text = []byte(text)
	_, findings := binding.Load(s.BindingName()+".yaml", out.Text, p)
	out.Findings = yamlfile.Errors(findings)
	return out
}

// writeOnlyRule returns the keys of the rule for f, beginning with the local field. ok is false if the system cannot take f.
func writeOnlyRule(s *System, f *pact.Field) (keys []string, ok bool) {
	switch {
	case f.Type.IsCollection():
		collection := binding.CollectionOf(f.Type)
		return []string{"field: " + string(collection)}, s.Capabilities.Has(collection)
	case f.Type == pact.TypePerson:
		return []string{"field: " + quote(string(f.Name)), "match_by: email"}, true
	}
	return []string{"field: " + quote(string(f.Name))}, true
}

// notForReaders has, by record type, the fields of the built-in pacts that only a system needs.
var notForReaders = map[crdt.Type][]string{
	"contact": {"consent"},
	"product": {"skus", "images", "kind"},
	"variant": {"image", "tracked"},
	"order":   {"customer", "tax_included"},
	"event":   {"time_zones", "exceptions", "other"},
}

// chatRule adapts the keys of a rule to a message. ok is false if the message leaves f out.
func chatRule(p *pact.Pact, f *pact.Field, keys []string) (_ []string, ok bool) {
	name := string(f.Name)
	isID := func(f pact.Field) bool { return strings.HasSuffix(string(f.Name), "_id") && f.Type == pact.TypeText }
	// A record from a CRM has its own id and the ids of its lookups, which mean nothing to a reader. A table's column such as
	// tax_id may be meaningful, so it stays.
	isOfCRM := slices.ContainsFunc(p.Fields, func(f pact.Field) bool { return isID(f) && len(f.Writers) > 0 })
	isUseless := isID(*f) && isOfCRM || f.Type == pact.TypeRefSet || slices.Contains(notForReaders[p.Record], name)
	if isUseless && !slices.Contains(p.Key, f.Name) { // every binding needs the fields of the key
		return nil, false
	}
	if reference, isName := strings.CutSuffix(name, "_name"); isName && isReference(p, reference) {
		return nil, false // the rule of the reference shows this name
	}
	switch f.Type {
	case pact.TypeRichText:
		keys = append(keys, "format: plain")
	case pact.TypeEnum:
		rows := lists.Map(f.Values, func(v string) string { return quote(v) + ": " + quote(inWords(v)) })
		keys = append(keys, "map: {"+strings.Join(rows, ", ")+"}")
	case pact.TypeItems:
		var parts []string
		for _, part := range f.Parts {
			if part.Type != pact.TypeRef {
				parts = append(parts, key(string(part.Name))+": "+quote(string(part.Name)))
			}
		}
		keys = append(keys, "items: {"+strings.Join(parts, ", ")+"}")
	case pact.TypeRef:
		target := p.ViewFor(p.Target(f))
		shown := lists.Find([]string{"name", "title", "email", "sku"}, func(name string) bool { return hasField(target, name) })
		fallback := "null"
		if hasField(p, name+"_name") { // as for a lead, whose company is only a text
			fallback = fmt.Sprintf("record[%q]", name+"_name")
		}
		write := fmt.Sprintf("linked[%[1]q] == null ? %[3]s : linked[%[1]q].%[2]s", name, shown, fallback)
		return append(keys, "write: "+quote(write)), shown != "" && target.Record != p.Record
	}
	return keys, true
}

func hasField(p *pact.Pact, name string) bool {
	_, ok := p.Field(crdt.Field(name))
	return ok
}

func isReference(p *pact.Pact, name string) bool {
	f, ok := p.Field(crdt.Field(name))
	return ok && f.Type == pact.TypeRef && p.Target(f) != p.Record
}

// inWords returns a name of a pact as a person would write it: "In progress" for in_progress.
func inWords(name string) string {
	letters := []rune(strings.ReplaceAll(name, "_", " "))
	return strings.ToUpper(string(letters[:min(len(letters), 1)])) + string(letters[min(len(letters), 1):])
}
