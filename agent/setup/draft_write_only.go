package setup

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

func isChat(spec connectors.Spec) bool { return spec.Group == connectors.GroupChats }

// announced has, for each built-in pact with several record types, the types that become messages in a chat. The others
// are parts of these, like a product's variants, or only their targets, like an order's customer.
var announced = map[string][]crdt.Type{"contact": {"contact"}, "catalog": {"product"}, builtin.Order: {"order", "payment", "refund"}}

// bindWriteOnly adds a binding for each record type of p that a system which only receives should get.
func (d *Source) bindWriteOnly(out *Draft, subject *scaffold.System, p *pact.Pact) {
	types := lists.Map(p.RecordTypes(), func(t pact.RecordType) crdt.Type { return t.Name })
	narrow := func(wanted []crdt.Type) {
		if some := lists.Filter(types, func(t crdt.Type) bool { return slices.Contains(wanted, t) }); len(some) > 0 {
			types = some
		}
	}
	if narrow([]crdt.Type{crdt.Type(d.opts.Record)}); isChat(d.Spec) { // any other system needs the targets of references too
		narrow(d.opts.OtherTypes)
		narrow(announced[builtin.Identify(p)])
	}
	for _, t := range types {
		s, view := *subject, p.ViewFor(t)
		if d.opts.Record == "" {
			s.Name = builtin.SystemName(s.Name, view)
		}
		out.add(scaffold.NewWriteOnly(&s, view, isChat(d.Spec)), t, len(types) > 1)
	}
}

// linkField is the field with which a message in a chat links to its record.
const linkField = "record_link"

// addLinkField gives each record type of a new sync with a chat the field linkField, unless the records have no web address.
func addLinkField(c *proposal) {
	hasChat := slices.ContainsFunc(c.sides, func(one *side) bool { return isChat(one.spec) })
	hasPages := !slices.ContainsFunc(c.sides, func(one *side) bool { return one.spec.Group == connectors.GroupDatabases })
	if c.agreement != nil || c.req.Exported != nil || len(c.sides) != 2 || !hasChat || !hasPages {
		return
	}
	with := func(fields []pact.Field) []pact.Field {
		fields = append(slices.Clone(fields), pact.Field{Name: linkField, Type: pact.TypeText, Writers: []crdt.Site{c.files.Site}})
		slices.SortFunc(fields, func(a, b pact.Field) int { return strings.Compare(string(a.Name), string(b.Name)) })
		return fields
	}
	c.terms.Fields = with(c.terms.Fields)
	for i := range c.terms.Related {
		c.terms.Related[i].Fields = with(c.terms.Related[i].Fields)
	}
}

// addLinkRule adds the rule for linkField to each binding of out, if the pact has that field.
func addLinkRule(d *Source, out *Draft, p *pact.Pact) {
	if _, ok := p.Field(linkField); !ok {
		return
	}
	for _, rules := range out.rules {
		switch h, _ := binding.LoadHeader("", rules.Bytes(), binding.Sources{}); {
		case h != nil && h.KeyOnly():
		case d.Spec.WriteOnly && rules.Local("url") != "": // the records have a field of that name
			out.addRule(rules, linkField, "link")
		case d.Spec.WriteOnly:
			out.addRule(rules, linkField, "url")
		default:
			out.addRule(rules, linkField, yamlfile.Line{{Key: "field", Value: "$url"}, {Key: "direction", Value: "send"}})
		}
	}
}
