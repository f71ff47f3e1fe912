//go:build servers

package promises

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// parties are the systems of a chain.
type parties struct {
	*run
	desk, customer, otherCustomer, developers *system
}

func (c chain) play(r *run) {
	p := parties{run: r, desk: r.startFirst(c.desk)}
	p.customer = r.syncPartner(provider, p.desk, "globex", c.customer)
	p.otherCustomer = r.syncPartner(provider, p.desk, "initech", c.otherCustomer)
	if c.ownDevelopers {
		p.developers = r.syncOwn(escalate, p.desk, c.developers)
	} else {
		p.developers = r.syncPartner(escalate, p.desk, "hooli", c.developers)
		p.passToPartner("hooli")
	}
	r.play(r.checkSetup)
	ticket := p.escalateTicket()
	r.play(r.createRecords, r.work, r.followUp)
	r.checkUnsent()
	r.checkGreen()
	p.offerToOtherCustomer(ticket)
	r.play(r.remove)
}

// passToPartner lets the customers' tickets go on to an invited company.
func (p parties) passToPartner(partner string) {
	all, err := p.desk.site.api.Pacts(p.Context())
	rig.Must(p.T, err)
	i := slices.IndexFunc(all, func(info *adminv1.PactInfo) bool { return strings.HasSuffix(info.Name, "-"+partner) })
	p.desk.site.entente("sync", "edit", all[i].Name, "--pass-through", "--yes")
}

func (p parties) link(from, to *system) *link {
	return p.links[slices.IndexFunc(p.links, func(l *link) bool { return l.from == from && l.to == to })]
}

// promised returns a new marker for a change. atDesk is what the table for two systems says about it.
func (p parties) promised(row chainPromise, from *system, needs traits, atDesk outcome) string {
	c := change{row.change, from, p.newMarker(), needs}
	for s, o := range map[*system]outcome{p.desk: atDesk, p.customer: row.customer, p.otherCustomer: row.otherCustomer, p.developers: row.developers} {
		if s != from {
			p.expect(c, s, o)
		}
	}
	return c.marker
}

// escalateTicket takes a customer's ticket to the developers, and returns its marker. Meanwhile, the desk links the other
// customer's ticket to a known bug that has the same number as the first customer's ticket.
func (p parties) escalateTicket() string {
	// The systems are empty, so these two get the same number.
	ticket, bugTitle := p.newMarker(), p.newMarker()
	key, bugKey := p.createShared(p.link(p.customer, p.desk), ticket, false), p.create(p.developers, bugTitle, "")
	p.expect(change{customersWords.change, p.customer, ticket, 0}, p.desk, arrives)
	follower := p.run.promised(p.link(p.otherCustomer, p.desk), sharedRecord, 0)
	p.createShared(p.link(p.otherCustomer, p.desk), follower, false)
	if p.customer.has(labels) {
		p.create(p.customer, p.promised(customersLabel, p.customer, 0, arrives), "acme,initech,escalate")
	}
	p.settle()

	p.comment(p.customer, key, "Our key is "+p.promised(customersWords, p.customer, comments, inPublic))
	p.attach(p.customer, key, p.promised(customersWords, p.customer, files, inPublic), false)
	p.expect(change{customersWords.change, p.customer, ticket, 0}, p.developers, customersWords.developers)
	p.expect(change{customersWords.change, p.customer, ticket, 0}, p.otherCustomer, customersWords.otherCustomer)
	atDesk, _ := p.find(p.desk, ticket)
	if p.desk.has(agentNotes) {
		p.note(p.desk, p.keyOf(p.desk, ticket), "/escalate\n"+p.promised(staffRemark, p.desk, comments, noPromise))
		bug, _ := p.find(p.developers, bugTitle)
		p.note(p.desk, p.keyOf(p.desk, follower), "/link "+bug.Number)
	} else {
		p.addLabel(p.desk, atDesk, "escalate")
	}
	p.settle()

	issue := p.keyOf(p.developers, ticket)
	p.comment(p.desk, atDesk.Key, "We are on it: "+p.promised(staffReply, p.desk, comments, noPromise))
	p.comment(p.developers, issue, "Same hole as at Initech: "+p.promised(developersWords, p.developers, comments, onlyInternal))
	p.attach(p.developers, issue, p.promised(developersWords, p.developers, files, onlyInternal), false)
	p.edit(p.developers, issue, "title", ticket+" "+p.promised(developersWords, p.developers, 0, stays))
	later := change{customersWords.change, p.customer, p.promised(customersWords, p.customer, comments, inPublic), comments}
	p.comment(p.customer, key, "Any news? "+later.marker)
	onFollower := p.expect(later, p.desk, stays)
	onFollower.record, onFollower.unsent = follower, false
	if p.desk.has(agentNotes) {
		p.comment(p.developers, bugKey, "Known since May: "+p.promised(developersWords, p.developers, comments, ownCompany))
	}
	p.settle()
	return ticket
}

func (p parties) keyOf(s *system, marker string) connectors.Key {
	t, ok := p.find(s, marker)
	if !ok {
		p.Fatalf("the case cannot continue, because %s lacks %s", s, marker)
	}
	return t.Key
}

// offerToOtherCustomer tries to share the ticket with the other customer too. The cells for its texts exist already.
func (p parties) offerToOtherCustomer(ticket string) {
	t, _ := p.find(p.desk, ticket)
	label, command := p.link(p.desk, p.otherCustomer).sharing()
	p.expect(change{wrongLabel.change, p.customer, ticket, 0}, p.otherCustomer, wrongLabel.otherCustomer)
	if !p.desk.has(labels) {
		p.note(p.desk, t.Key, command)
		p.settle()
		return
	}
	p.addLabel(p.desk, t, label)
	p.settle()
	holds, err := p.desk.site.api.Holds(p.Context(), nil)
	must(p, err)
	if !slices.ContainsFunc(holds, func(h *adminv1.Hold) bool { return !h.GetQuiet() && h.GetKey() == string(t.Key) }) {
		p.Errorf("no hold says why %s is not shared with %s; the holds are %v", t.Number, label, holds)
	}
}
