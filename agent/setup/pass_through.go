package setup

import (
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// choosePassing sets the options on which it depends whether changes pass between the new sides and other syncs. A company
// wants its products, stock and contacts to be the same in all of its systems. That is not so for tickets, for the orders of
// two stores, or for private calendars.
func choosePassing(c *proposal) {
	if len(c.terms.Members) > 1 || c.req.Partner != "" || hasOtherOwner(c) {
		return
	}
	setting := c.req.PassThrough
	if setting == nil && slices.Contains([]string{"catalog", "contact"}, builtin.Identify(c.terms)) {
		setting = new(true)
	}
	for _, one := range c.sides {
		one.opts.WithinCompany, one.opts.PassThrough = true, setting
	}
}

// checkPassing refuses two new sides that close a ring of syncs, and otherwise notes the syncs to which their changes pass.
// bindings include the new ones.
func checkPassing(c *proposal, bindings []*binding.Header) {
	specOf := func(h *binding.Header) connectors.Spec { return c.specOf(c.files, h) }
	pacts := knownPacts(c)
	if ring := config.FindRing(bindings, pacts, c.files.Owners, specOf); ring != nil {
		c.rejectf(0, "", "%s; %s", ring, ring.Advice())
		return
	}
	titleOf := func(h *binding.Header) string {
		if spec := specOf(h); spec.Name == h.Connection() {
			return spec.Title
		}
		return h.Connection()
	}
	withinCompany := c.files.Owners.WithinCompany(bindings, pacts)
	for i, one := range c.sides {
		var beyond []string
		for _, neighbor := range c.files.Bindings {
			passes := func(h *binding.Header) bool {
				return config.SharesRecords(one.spec, h, neighbor) && config.PassesThrough(h, neighbor, withinCompany)
			}
			// A CRM's tickets and contacts are different records, even if their scopes do not show that.
			isTickets := func(h *binding.Header) bool {
				return slices.ContainsFunc(pacts, func(p *pact.Pact) bool { return p.Name == h.Pact() && p.Record == builtin.Ticket })
			}
			if !slices.ContainsFunc(one.file.headers, passes) || isTickets(neighbor) != isTickets(one.file.headers[0]) {
				continue
			}
			for _, far := range lists.FilterBy(c.files.Bindings, (*binding.Header).Pact, neighbor.Pact()) {
				if far.File() != neighbor.File() {
					beyond = lists.Add(beyond, titleOf(far))
				}
			}
		}
		if len(beyond) > 0 {
			middle, other := titleOf(one.file.headers[0]), titleOf(c.sides[1-i].file.headers[0])
			c.resp.PassesThrough = true
			c.resp.Notes = append(c.resp.Notes, fmt.Sprintf("%[1]s also syncs with %[2]s. Changes pass through %[1]s between %[2]s and %[3]s, "+
				"as long as neither sync has a partner.", middle, english.WordSeries(beyond, "and"), other))
		}
	}
}

// knownPacts returns the terms of each pact that has bindings, and those of the change.
func knownPacts(c *proposal) []*pact.Pact {
	return append(lists.Without(c.pactsOf(c.files.Bindings), func(p *pact.Pact) bool { return p.Name == c.terms.Name }), c.terms)
}

// specOf returns the connector of a binding, which need not name it.
func (s *Service) specOf(files *config.AgentFiles, h *binding.Header) connectors.Spec {
	return s.runtime().Specs[files.Document.Node(yamlfile.Join("/connections", h.Connection())).Child("connector").AsText()]
}
