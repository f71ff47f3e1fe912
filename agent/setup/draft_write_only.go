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

// addLinkRule adds the rule for linkField to each binding in b, if the pact has that field.
func (d *Source) addLinkRule(b *scaffold.Binding, p *pact.Pact) error {
	if _, ok := p.Field(linkField); !ok {
		return nil
	}
	e := templateEditor{binding: b}
	e.editEach(func(one *templateEditor) bool {
		rule := "{field: $url, direction: send}"
		switch h, _ := binding.LoadHeader("", one.binding.Text, binding.Sources{}); {
		case h != nil && h.KeyOnly():
			return true
		case d.Spec.WriteOnly && one.local("url") != "": // the records have a field of that name
			rule = "link"
		case d.Spec.WriteOnly:
			rule = "url"
		}
		one.setRule(linkField, rule)
		return true
	})
	for i, m := range b.Matches {
		b.Matches[i].Certain = m.Certain || strings.HasSuffix(string(m.Field), linkField)
	}
	return e.err
}
