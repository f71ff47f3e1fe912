package binding

import (
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file finds out which syncs leave the company. Another company takes part in a sync in one of two ways: it runs an agent of
// its own, and is a member of the pact, or it only gives this agent an account in its system. Both count as a partner.

// Own is the owner of a system that belongs to the agent's own company.
const Own crdt.Site = "own"

// Owners has the key owner of each connection, by the connection's name. It is "" if nobody has said whose system that is.
type Owners map[string]crdt.Site

// Other returns the company that owns the system of a connection, or "" unless that is another company.
func (o Owners) Other(connection string) crdt.Site {
	if o[connection] == Own {
		return ""
	}
	return o[connection]
}

// OthersIn returns the other companies whose systems a pact syncs, sorted by name. bindings has all the agent's bindings.
func (o Owners) OthersIn(bindings []*Header, name crdt.Pact) (companies []crdt.Site) {
	for _, h := range bindings {
		if company := o.Other(h.Connection()); company != "" && h.Pact() == name {
			companies = append(companies, company)
		}
	}
	return lists.SortedSet(companies)
}

// WithinCompany returns the set of the pacts that connect only the company's own systems at this agent. bindings has all the agent's
// bindings. A pact that has ever had a partner is not in the set. A pact with only one binding for each record type is not in the
// set either, because a partner may be about to join it.
func (o Owners) WithinCompany(bindings []*Header, pacts []*pact.Pact) map[crdt.Pact]bool {
	within := map[crdt.Pact]bool{}
	for _, p := range pacts {
		if len(p.Members) > 1 || len(p.Former) > 0 || len(o.OthersIn(bindings, p.Name)) > 0 {
			continue
		}
		first := map[crdt.Type]string{} // the first binding of each record type, without its routes
		for _, h := range bindings {
			if h.Pact() != p.Name {
				continue
			}
			if system, ok := first[h.RecordIn(p)]; ok && system != h.ownSystem {
				within[p.Name] = true
				break
			}
			first[h.RecordIn(p)] = h.ownSystem
		}
	}
	return within
}

// CountPartners returns [Neighbor.Partners] for two pacts. withinCompany is a result of [Owners.WithinCompany].
func CountPartners(withinCompany map[crdt.Pact]bool, a, b crdt.Pact) (n int) {
	for _, name := range []crdt.Pact{a, b} {
		if !withinCompany[name] {
			n++
		}
	}
	return n
}

// IsCustomerOf reports whether h brings another company's tickets into a system, from which the binding desk escalates them. The
// two bindings must have the same records.
func (h *Header) IsCustomerOf(desk *Header, withinCompany map[crdt.Pact]bool) bool {
	return !withinCompany[h.Pact()] && h.escalatesThrough(desk) && h.direction != mapping.Send
}
