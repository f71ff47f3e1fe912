package setup

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Template is one site's side of a common way to work together. It only sets ordinary keys of that site's binding.
type Template struct {
	Name string
	// Summary says what the site shares and receives.
	Summary string

	forTickets bool // it needs the built-in ticket pact
	perPartner bool // a site has one such binding for each partner
	sharesNone bool
	// direction is that of the whole binding, or "".
	direction mapping.Direction
	apply     func(*templateEditor)
}

// escalateLabel is the label that shares a ticket under the template escalate-from.
const escalateLabel = "escalate"

// PartnerLabel returns the label that shares a ticket with a partner under the templates provider and customer.
func PartnerLabel(partner crdt.Site) string {
	if partner == model.UnnamedSite {
		return escalateLabel
	}
	return string(partner)
}

// Templates returns all templates. The first is the default.
func Templates() []Template {
	return []Template{
		{Name: "mirror", Summary: "share all records, and receive all", apply: (*templateEditor).shareAll},
		{
			Name: "escalate-from", Summary: "a service desk: share the tickets that staff escalate, and receive no new ones", forTickets: true,
			apply: (*templateEditor).escalate,
		},
		{
			Name: "escalate-to", Summary: "a team: receive the escalated tickets, and share none of your own", forTickets: true, sharesNone: true,
			apply: (*templateEditor).takeEscalations,
		},
		{
			Name: "provider", Summary: "share the tickets labeled with this customer's name, and receive its requests", forTickets: true, perPartner: true,
			apply: func(e *templateEditor) {
				e.shareWithPartner(model.RoleProvider)
				e.SetInRule("comments", "public", "receive_as") // they are the customer's own words
			},
		},
		{
			Name: "customer", Summary: "share the tickets labeled with the provider's name, and receive those that it shares", forTickets: true, perPartner: true,
			apply: func(e *templateEditor) { e.shareWithPartner(model.RoleCustomer) },
		},
		{
			Name: "copy-from", Summary: "share all records, and receive nothing", direction: mapping.Send,
			apply: (*templateEditor).shareAll,
		},
		{
			Name: "copy-to", Summary: "receive all records, and share nothing", sharesNone: true, direction: mapping.Receive,
			apply: (*templateEditor).shareNone,
		},
		{
			Name: "busy-from", Summary: "a calendar: share only the times of its events, and receive nothing", direction: mapping.Send,
			apply: (*templateEditor).shareBusyTimes,
		},
		{
			Name: "busy-to", Summary: "a calendar: block the times of the other side's events, and leave your own events alone", sharesNone: true,
			direction: mapping.Receive, apply: (*templateEditor).blockBusyTimes,
		},
		{Name: "track-from", Summary: "an upstream tracker: share the labeled issues, and receive nothing", forTickets: true, apply: (*templateEditor).trackFrom},
		{Name: "track-to", Summary: "follow the upstream issues, and share nothing", forTickets: true, sharesNone: true, apply: (*templateEditor).trackTo},
		{
			Name: "track-linked-from", Summary: "as track-from, but show a link to each copy", forTickets: true,
			apply: func(e *templateEditor) {
				e.trackFrom()
				e.SetKey("notes", yamlfile.Line{{Key: "link_back", Value: true}})
			},
		},
		{
			Name: "track-linked-to", Summary: "as track-to, but send that link", forTickets: true, sharesNone: true,
			apply: func(e *templateEditor) {
				e.trackTo()
				e.SetKey("share_number", true)
			},
		},
	}
}

// Counterpart returns the name of the template that matches the other side's, or "" if that is unknown.
func Counterpart(theirs string) string {
	return map[string]string{
		"provider": "customer", "customer": "provider", "escalate-from": "escalate-to", "escalate-to": "escalate-from",
		"copy-from": "copy-to", "copy-to": "copy-from", "busy-from": "busy-to", "busy-to": "busy-from",
		"mirror": "mirror", "track-from": "track-to", "track-to": "track-from",
		"track-linked-from": "track-linked-to", "track-linked-to": "track-linked-from",
	}[theirs]
}

// findTemplate returns the template with a name, or the default for "".
func findTemplate(name string) (Template, error) {
	var names []string
	for _, t := range Templates() {
		if t.Name == name || name == "" {
			return t, nil
		}
		names = append(names, t.Name)
	}
	return Template{}, optionErrorf("template", "there is no template %q; choose from %s", name, strings.Join(names, ", "))
}

// partnerOf returns the other member of a pact of two, or "".
func partnerOf(p *pact.Pact, site crdt.Site) crdt.Site {
	if i := slices.Index(p.Members, site); i >= 0 && len(p.Members) == 2 {
		return p.Members[1-i]
	}
	return ""
}
