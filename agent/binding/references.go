package binding

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file relates the bindings of an agent to each other. One file may have several bindings, such as one for orders and one
// for customers. If an order refers to its customer, Targets finds the system that syncs the customers.

// LoadAll is like Load for a file that may hold several bindings as YAML documents. It returns the valid bindings, and the
// findings of the invalid bindings.
func LoadAll(name string, src []byte, pacts ...*pact.Pact) (all []*Binding, findings []Finding) {
	for _, doc := range yamlfile.Split(src) {
		b, more := Load(name, doc, pacts...)
		if findings = append(findings, more...); b != nil {
			all = append(all, b)
		}
	}
	return all, findings
}

// Select returns the source of the named system from a file; see [SourceFor]. An empty name selects the
// only document.
func Select(name string, src []byte, system string) ([]byte, error) {
	documents := yamlfile.Split(src)
	if system == "" && len(documents) == 1 {
		return documents[0], nil
	}
	var names []string
	for _, document := range documents {
		h, findings := readHeader(name, document, nil)
		if h == nil {
			return nil, yamlfile.Err(findings)
		}
		if names = append(names, h.Systems()...); slices.Contains(h.Systems(), system) {
			return SourceFor(document, system), nil
		}
	}
	return nil, fmt.Errorf("%s has the bindings of these systems: %s; select one with --system", name, strings.Join(names, ", "))
}

// Targets returns the system that syncs the targets of b's references, for each record type other than b's own type. bindings
// has all the agent's bindings.
//
// If b names a system under the key `references`, that system is used. Otherwise it is the system whose binding has the target's
// record type, and the same pact and connection as b. There is a finding for each type that has no such system, or several.
func (b *Binding) Targets(bindings []*Binding) (systems map[crdt.Type]string, findings []Finding) {
	systems = map[crdt.Type]string{}
	var seen []crdt.Type
	for _, name := range b.names {
		r := b.fields[name]
		for _, ref := range r.Field.Refs() {
			target := b.pact.Target(ref)
			mapsPart := slices.Contains(r.MappedParts(), string(ref.Name))
			isUnmappedPart := ref != r.Field && !mapsPart
			if target == b.Record() || slices.Contains(seen, target) || isUnmappedPart || mapping.IsDerived(r) {
				continue
			}
			seen = append(seen, target)
			chosen, found := b.keys.References[string(target)], candidates(b, target, bindings)
			fail := func(path, suggestion, format string, args ...any) {
				findings = append(findings, b.doc.Finding("binding.reference", path, suggestion, format, args...))
			}
			switch {
			case len(found) == 1:
				systems[target] = found[0]
			case chosen != "":
				fail(yamlfile.Join("/references", string(target)), "name the system of a valid binding with record: "+string(target),
					"no system %q syncs records of type %s of pact %s", chosen, target, b.pactName)
			case len(found) == 0:
				fail(r.Path, "add a binding with record: "+string(target)+", or remove the rule",
					"%s refers to records of type %s, but connection %s has no valid binding for them", name, target, b.Connection())
			default:
				fail(r.Path, "choose one: references: {"+string(target)+": "+found[0]+"}",
					"%s refers to records of type %s, which several systems sync: %s", name, target, strings.Join(found, ", "))
			}
		}
	}
	return systems, findings
}

// KeyTargets is like [Binding.Targets] for the foreign keys that b maps, including keys to b's own record type. If a type has no
// system, or several, KeyTargets omits it without a finding. A foreign key syncs even if its target does not.
func KeyTargets(b *Binding, bindings []*Binding) map[crdt.Type]string {
	systems := map[crdt.Type]string{}
	for _, name := range b.names {
		f := b.fields[name].Field
		if !f.IsForeignKey() {
			continue
		}
		if f.To == b.Record() {
			systems[f.To] = b.System()
		} else if found := candidates(b, f.To, bindings); len(found) == 1 {
			systems[f.To] = found[0]
		}
	}
	return systems
}

// candidates returns the systems that could resolve b's references to a type.
func candidates(b *Binding, target crdt.Type, bindings []*Binding) (systems []string) {
	chosen := b.keys.References[string(target)]
	for _, other := range bindings {
		fits := other.System() == chosen || chosen == "" && other.Connection() == b.Connection()
		if fits && other.pactName == b.pactName && other.Record() == target {
			systems = lists.Add(systems, other.System())
		}
	}
	return systems
}

// Siblings returns the systems, sorted, that bind the same object as b to another record type of its
// pact, as for customers and suppliers in one table.
func (b *Binding) Siblings(bindings []*Binding) (systems []string) {
	for _, other := range bindings {
		sameObject := other.Connection() == b.Connection() && other.Object() == b.Object() && maps.Equal(other.Scope(), b.Scope())
		if sameObject && other.pactName == b.pactName && other.Record() != b.Record() {
			systems = append(systems, other.System())
		}
	}
	return lists.SortedSet(systems)
}
