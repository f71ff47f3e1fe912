package run

import (
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// This file keeps the systems of different companies apart, whatever has changed since a sync was set up.

// ownersOf returns the owners of the agent's connections.
func ownersOf(set *Systems) binding.Owners {
	owners := binding.Owners{}
	for _, c := range set.config.Connections {
		owners[c.Name] = c.Owner
	}
	return owners
}

// headersOf returns the bindings of all configured systems.
func headersOf(set *Systems) []*binding.Header {
	return lists.Map(set.Configured, func(c spec.System) *binding.Header { return c.BindingHeader() })
}

// findUnseparable returns the reason to stop the system c, or "". Of two syncs with partners that know one record by different keys,
// neither can see what the other has written. The sync that has the system's plain keys is stopped.
func findUnseparable(c *spec.System, withinCompany map[crdt.Pact]bool) string {
	h := c.BindingHeader()
	for _, n := range c.Neighbors {
		if n.Apart == "" && c.Connector.KeySpaceOf(h.Scope()) == "" && binding.IsUnseparable(c.Connector, h, n.Header, withinCompany) {
			return codeMisfit + ": " + binding.DescribeUnseparable(n.Header)
		}
	}
	return ""
}

// ownerQuestions asks whose each system is to which a desk may escalate the tickets of its customers, until that has been said.
func ownerQuestions(set *Systems) (all []*adminv1.Problem) {
	owners, headers := ownersOf(set), headersOf(set)
	withinCompany := owners.WithinCompany(headers, set.config.Pacts)
	for _, c := range set.Configured {
		desk := c.BindingHeader()
		hasCustomers := slices.ContainsFunc(c.Neighbors, func(n binding.Neighbor) bool { return n.Apart == "" && n.IsCustomerOf(desk, withinCompany) })
		if c.AwaitStart || !withinCompany[desk.Pact()] || !hasCustomers {
			continue
		}
		for _, h := range lists.FilterBy(headers, (*binding.Header).Pact, desk.Pact()) {
			team := h.Connection()
			if team == desk.Connection() || owners[team] != "" || lists.ContainsBy(all, (*adminv1.Problem).GetSubject, team) {
				continue
			}
			all = append(all, &adminv1.Problem{
				Code: admin.CodeOwnerUnknown, Severity: problem.Warning, Subject: team, Pacts: []string{string(desk.Pact())},
				Message: fmt.Sprintf("%s: whose system is this? The tickets of your customers can be escalated to it", team),
				Remedy:  "If it belongs to another company, give that company's name as its owner. Otherwise give own.",
				Command: []string{"sync", "connect", team, "--owner", string(binding.Own)},
			})
		}
	}
	return all
}
