package demo

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// ticketScenario syncs two ticket systems both ways, and has a guided tour.
var ticketScenario = scenario{(*Demo).chooseTicketPact, (*Demo).seedTicketPair}

func (h *Demo) seedTicketPair() error {
	h.Guided, h.Hints = true, h.ticketHints()
	h.Comments = h.sides[0].binds("comments") && h.sides[1].binds("comments")
	return h.createTickets(seedTickets)
}

// chooseTicketPact selects the built-in ticket pact with a grant to merge records, which the guides practice.
func (h *Demo) chooseTicketPact() error {
	if !h.sides[0].server.HasTracker() || !h.sides[1].server.HasTracker() {
		return nil
	}
	text, _, err := builtin.Pact(builtin.Ticket, builtin.Ticket, sites[:]...)
	if err != nil {
		return err
	}
	text = bytes.Replace(text, []byte("\nfields:"), []byte("\nmerge: {grant: [globex]}  # sites that may run entente record merge\nfields:"), 1)
	p, findings := pactfile.Load(pactFile, text)
	if h.cfg.editPact != nil {
		h.cfg.editPact(p)
	}
	h.pacts, h.pactFiles[pactFile] = append(h.pacts, p), text
	return yamlfile.Err(findings)
}

// The ready bindings map every value of their simulators. The demo removes one, to show a hold.
const (
	jiraPriorities        = "    map: {low: [Low, Lowest],"
	jiraPrioritiesWithGap = "    # The demo starts without a mapping for Lowest, so that its tour can show a hold.\n    map: {low: Low,"
)

// lowBrake is in Acme's binding of tickets, so that a user of the demo can engage a brake.
const lowBrake = "brakes: {create_out: 40}  # more than 40 new tickets in an hour need approval"

// openSimulator serves a simulator, and opens its agent with the ready bindings.
func (h *Demo) openSimulator(s *company, port int) error {
	d := s.server.Definition
	h.onClose(func() error {
		s.server.Close()
		return nil
	})
	url, err := h.serve(port, s.server)
	if err != nil {
		return err
	}
	settings, problems := options.Parse(s.spec.Options, d.Options)
	if len(problems) > 0 {
		return problems[0]
	}
	for _, p := range h.pacts {
		name, file := s.Site+"-"+d.Connector, s.Site+".yaml"
		if len(h.pacts) > 1 {
			name, file = name+"-"+string(p.Name), s.Site+"-"+string(p.Name)+".yaml"
		}
		target := builtin.Target{Site: crdt.Site(s.Site), Name: name, Connection: d.Connector, Spec: s.spec, Options: settings, Scope: d.Scope}
		if s.server.HasTracker() && builtin.Identify(p) != builtin.Ticket {
			target.Scope = nil // it selects the tickets
		}
		text, err := builtin.Binding(p, target)
		if err != nil {
			return err
		}
		if h.Gap == nil && bytes.Contains(text, []byte(jiraPriorities)) {
			text = bytes.Replace(text, []byte(jiraPriorities), []byte(jiraPrioritiesWithGap), 1)
			h.Gap = &tourGap{Site: s.Site, Value: "Lowest", MapsTo: "low"}
		}
		if s == h.sides[0] && p.Name == builtin.Ticket && h.cfg.OldTickets == 0 {
			text = bytes.Replace(text, []byte("\nfields:"), []byte("\n"+lowBrake+"\nfields:"), 1)
		}
		if err := h.writeBinding(s, file, text); err != nil {
			return err
		}
		for _, document := range yamlfile.Split(text) {
			b, findings := binding.Load(file, document, p)
			if len(findings) > 0 {
				return yamlfile.Err(findings)
			}
			s.bindings = append(s.bindings, b)
		}
	}
	s.Connection = connectionOf(d, url)
	if s.HasTickets = builtin.Identify(h.pacts[0]) == builtin.Ticket; s.HasTickets {
		s.Page, s.TicketPage = url+simkit.PagePath, url+simkit.PagePath+"?key="
		if s.Started = s.terms.Local("status", "in_progress"); s.Started == s.terms.Local("status", "open") {
			s.Started = s.terms.Local("status", "done")
		}
	} else {
		s.Page = url + simkit.RecordsPath
	}
	if s.server.HasTracker() {
		s.server.Use(func(t simkit.Tracker) { _, s.manualWebhook = t.(simkit.WebhookAdmin) })
	}
	return h.openAgent(s)
}

// fieldMap has the fields of a ticket or record as texts.
type fieldMap map[string]string

// seedTicket is a ticket that exists before the agents start. Its fields have the pact's names and values.
type seedTicket struct {
	side    int
	fields  fieldMap
	comment string
}

// seedTickets are the tickets that the initial sync of ticketScenario copies.
var seedTickets = []seedTicket{
	{0, fieldMap{"title": "Export times out for large accounts", "description": "It started after the update on Monday.", "status": "in_progress", "priority": "high", "labels": "bug"}, "It fails above 50,000 rows."},
	{0, fieldMap{"title": "Add a dark theme", "priority": "low", "labels": "design,feature"}, ""},
	{1, fieldMap{"title": "Login page is slow", "description": "It takes five seconds to load.", "status": "in_progress", "labels": "bug"}, "I can reproduce this."},
	{1, fieldMap{"title": "Update the install guide", "status": "done", "labels": "docs"}, ""},
}

// createTickets creates tickets as the users of their sides.
func (h *Demo) createTickets(tickets []seedTicket) (err error) {
	for _, t := range tickets {
		s := h.sides[t.side]
		s.server.Use(func(tracker simkit.Tracker) {
			var key connectors.Key
			if key, err = tracker.Create(s.localFields(t.fields)); err == nil && t.comment != "" {
				err = tracker.Comment(key, t.comment)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// localFields returns the values that a user on this side enters to set fields of the pact. It omits unbound fields.
func (s *company) localFields(fields fieldMap) fieldMap {
	local := fieldMap{}
	for name, text := range fields {
		if s.binds(name) {
			local[name] = s.terms.Local(name, text)
		}
	}
	return local
}

// String names the side in messages: "acme's jira".
func (s *company) String() string { return fmt.Sprintf("%s's %s", s.Site, s.server.Definition.Name) }

func (s *company) binds(field string) bool {
	return !slices.Contains(s.bindings[0].UnmappedFields(), crdt.Field(field))
}

// ticketHints returns the notes for the start page.
func (h *Demo) ticketHints() []string {
	var unsynced []string
	for _, f := range h.pacts[0].Fields {
		if name := string(f.Name); !h.sides[0].binds(name) || !h.sides[1].binds(name) {
			unsynced = append(unsynced, name)
		}
	}
	hints := []string{
		"Change a ticket's title on one side and its status on the other. Both edits survive.",
		"Select a ticket's title to open it in its simulator.",
	}
	if len(unsynced) > 0 {
		hints = append(hints, "Not synced by default: "+strings.Join(unsynced, ", ")+".")
	}
	return hints
}
