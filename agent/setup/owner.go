package setup

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file decides whose systems a sync connects, and refuses what would not keep two companies apart; see binding.Owners.

// KeyOwner is the key of a connection's owner, and the path of the problem that asks for it.
const KeyOwner = "owner"

// CompanyName returns the short name for what a user calls a company, such as globex-ltd for "Globex Ltd".
func CompanyName(company string) string {
	return strings.Join(strings.Fields(strings.ToLower(company)), "-")
}

// readOwners stores the owners that the request names, and tells each side of a sync between two companies who the other is.
func readOwners(c *proposal) {
	for i, requested := range c.req.Sides {
		known := c.files.Owners[requested.Connection]
		switch owner, err := crdt.ParseSite(CompanyName(requested.Owner)); {
		case requested.Owner == "", owner == known:
		case err != nil || owner == c.files.Site:
			c.rejectf(i, KeyOwner, "use the letters a to z, digits and hyphens, as in globex; for your own company, write %s", binding.Own)
		case known != "" && lists.ContainsBy(c.files.Bindings, (*binding.Header).Connection, requested.Connection):
			c.rejectf(i, KeyOwner, "%s is used by other syncs, and its owner is set to %s; if that is wrong, change it in the system's settings",
				requested.Connection, known)
		default:
			c.files.Owners[requested.Connection] = owner
			c.setKey(string(owner), "connections", requested.Connection, KeyOwner)
		}
	}
	switch template, _ := findTemplate(c.req.Sides[0].Template); { // an unknown one is reported later
	case len(c.sides) < 2:
	case hasOtherOwner(c):
		for i, one := range c.sides {
			one.opts.OtherCompany = cmp.Or(c.files.Owners.Other(c.req.Sides[1-i].Connection), c.files.Site)
		}
	case template.perPartner:
		c.rejectf(1, KeyOwner, "a provider and its customer are two companies; which company owns %s?", c.req.Sides[1].Connection)
	}
}

// hasOtherOwner reports whether one of the new sides is a system of another company.
func hasOtherOwner(c *proposal) bool {
	return slices.ContainsFunc(c.sides, func(one *side) bool { return c.files.Owners.Other(one.opts.Part.Connection) != "" })
}

// checkOwners asks whose system a desk would escalate its customers' tickets to, if nobody has said so. bindings include the new ones.
func checkOwners(c *proposal, bindings []*binding.Header) {
	withinCompany := c.files.Owners.WithinCompany(bindings, knownPacts(c))
	for i, one := range c.sides {
		desk, team := one.file.headers[0], c.req.Sides[1-i].Connection
		hasCustomers := slices.ContainsFunc(c.files.Bindings, func(h *binding.Header) bool {
			return config.SharesRecords(one.spec, desk, h) && h.IsCustomerOf(desk, withinCompany)
		})
		switch owner := c.files.Owners[team]; {
		case !hasCustomers, owner == binding.Own:
		case owner != "":
			c.note(i, "the tickets of your other partners are not escalated to "+string(owner)+", unless the rules for that partner pass them on")
		case c.req.AskOwner:
			c.rejectf(1-i, KeyOwner, "an escalation to your own team includes your customers' tickets, which another company must not get; "+
				"whose system is %s?", team)
		default:
			c.note(i, "the tickets of your customers can be escalated to "+team+" too; if that belongs to another company, set its owner")
		}
	}
}

// CheckInvitation returns an error if a new partner in a pact could not be kept apart from the partner of another pact.
func (s *Service) CheckInvitation(name crdt.Pact) error {
	files, err := s.read()
	if err != nil {
		return err
	}
	withinCompany := files.Owners.WithinCompany(files.Bindings, s.pactsOf(files.Bindings))
	withinCompany[name] = false
	for _, h := range lists.FilterBy(files.Bindings, (*binding.Header).Pact, name) {
		if other := config.FindUnseparable(s.specOf(files, h), h, files.Bindings, withinCompany); other != nil {
			return adminrpc.Refusedf(codeInvalid, "%s", binding.DescribeUnseparable(other))
		}
	}
	return nil
}

// pactsOf returns the terms of the pacts that bindings name, if the agent has them.
func (s *Service) pactsOf(bindings []*binding.Header) (all []*pact.Pact) {
	for _, name := range lists.SortedSet(lists.Map(bindings, (*binding.Header).Pact)) {
		if p, _ := s.config.Pacts.Terms(name); p != nil {
			all = append(all, p)
		}
	}
	return all
}
