//go:build long

package multisite

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// site is one company with its simulator and its agent.
type site struct {
	*simkit.Server
	agent *rig.Agent
}

func (s *site) String() string { return s.Definition.Name }

func (s *site) tickets() (all []simkit.Ticket) {
	s.Use(func(t simkit.Tracker) { all = ticketsOf(t) })
	return all
}

// ticketsOf returns all tickets. It normalizes ServiceNow's two low priorities, because Terms names
// only one.
func ticketsOf(t simkit.Tracker) []simkit.Ticket {
	all := t.Tickets()
	for _, ticket := range all {
		if ticket.Fields["priority"] == "5 - Planning" {
			ticket.Fields["priority"] = "4 - Low"
		}
	}
	return all
}

// choices returns the pact's values of an enum that the system can distinguish.
func (s *site) choices(field string) (values []string) {
	var seen []string
	for _, v := range enums[field] {
		// Any reply sets JSM's status "Waiting for support", so it stands for both open and in_progress. Work that has begun
		// therefore stays in progress elsewhere when a request returns to that status.
		if s.Definition.Connector == "jsm" && v == "open" {
			continue
		}
		if local := s.Definition.Terms.Local(field, v); !slices.Contains(seen, local) {
			seen, values = append(seen, local), append(values, v)
		}
	}
	return values
}

var (
	scalars = []string{"title", "description", "status", "priority"}
	enums   = map[string][]string{"status": {"open", "done", "in_progress"}, "priority": {"normal", "high", "low", "urgent"}}
)

// expected is the users' input to one ticket, in the pact's values.
type expected struct {
	initial map[string]string
	// editor is the only site that edits a field, so its last edit must be the final
	// value. The title of every third ticket has none: all sites edit it.
	editor map[string]*site
	// edits holds the last edit of each field by each site.
	edits map[string]map[*site]string
	// defaultPriority is the initial priority at the editing site, which its user never selects.
	// Tickets start with each system's own default, and a return to it between two polls would not
	// be a change.
	defaultPriority string
	labels          []string
	comments        []string
	notes           map[string]*site // internal comments, with the site that has them
	resolvedAt      *site            // the ServiceNow site whose close notes the others get as a comment, or nil
}

// workload simulates the users of all sites. It is not safe for concurrent use.
type workload struct {
	sites   []*site
	random  *rand.Rand
	tickets []*expected // by the number in the title
	serial  int
	actions map[string]int // by kind
}

// numberOf returns the number in a ticket's title, or -1.
func numberOf(t simkit.Ticket) (n int) {
	if _, err := fmt.Sscanf(t.Fields["title"], "Ticket %d", &n); err != nil {
		return -1
	}
	return n
}

func (p *workload) text(number int, kind string) string {
	p.serial++
	return fmt.Sprintf("Ticket %d %s version %04d", number, kind, p.serial)
}

// takesComments reports whether users add public comments to a ticket. The rules of a service desk then
// change its status, so users edit only the status of the other tickets, and only that one is compared.
func takesComments(number int) bool { return number%2 == 0 }

func (p *workload) create(s *site) (err error) {
	n := len(p.tickets)
	e := &expected{
		initial: map[string]string{"title": p.text(n, "title"), "description": p.text(n, "description"), "status": "open"},
		editor:  map[string]*site{}, edits: map[string]map[*site]string{}, notes: map[string]*site{},
	}
	for _, field := range scalars {
		e.edits[field] = map[*site]string{}
		if field != "title" || n%3 != 0 {
			candidates := slices.DeleteFunc(slices.Clone(p.sites), func(s *site) bool { return !s.updates(field) })
			e.editor[field] = candidates[p.random.IntN(len(candidates))]
		}
	}
	if takesComments(n) {
		delete(e.initial, "status")
	}
	p.tickets = append(p.tickets, e)
	p.actions["create"]++
	s.Use(func(t simkit.Tracker) {
		_, err = t.Create(map[string]string{"title": e.initial["title"], "description": e.initial["description"]})
	})
	return err
}

// updates reports whether changes of a field are synced with this site.
func (s *site) updates(field string) bool {
	return s.agent.Binds(field) && !slices.Contains(s.Definition.Immutable, field)
}

// act makes one random change to a ticket at the site.
func (p *workload) act(s *site) (err error) {
	s.Use(func(t simkit.Tracker) {
		observed := ticketsOf(t)
		ticket := observed[p.random.IntN(len(observed))]
		n := numberOf(ticket)
		if n < 0 || n >= len(p.tickets) {
			err = fmt.Errorf("no user entered the title %q", ticket.Fields["title"])
			return
		}
		e := p.tickets[n]
		editable := slices.DeleteFunc(slices.Clone(scalars), func(field string) bool {
			return e.editor[field] != s && e.editor[field] != nil || field == "status" && takesComments(n)
		})
		noteTaker, takesNotes := t.(simkit.NoteTaker)
		switch dice := p.random.IntN(4); {
		case len(editable) > 0 && dice > 0:
			err = p.edit(s, t, ticket, editable[p.random.IntN(len(editable))])
			if in, ok := t.(*servicenowsim.Instance); ok && in.Stored("incident", ticket.Key)["close_notes"] == servicenowsim.CloseNotes {
				e.resolvedAt = s
			}
		case dice == 1 && takesNotes:
			text := p.text(n, "confidential")
			e.notes[text] = s
			p.actions["internal comment"]++
			err = noteTaker.Note(ticket.Key, text)
		case dice == 2 && s.agent.Binds("labels"):
			p.serial++
			label := fmt.Sprint("label", p.serial)
			e.labels = append(e.labels, label)
			p.actions["label"]++
			err = t.Edit(ticket.Key, map[string]string{"labels": strings.TrimPrefix(ticket.Fields["labels"]+","+label, ",")})
		case takesComments(n):
			text := p.text(n, "comment")
			e.comments = append(e.comments, text)
			p.actions["comment"]++
			err = t.Comment(ticket.Key, text)
		}
	})
	return err
}

func (p *workload) edit(s *site, t simkit.Tracker, ticket simkit.Ticket, field string) error {
	n, terms := numberOf(ticket), s.Definition.Terms
	text := p.text(n, field)
	if enums[field] != nil {
		e := p.tickets[n]
		if field == "priority" && len(e.edits[field]) == 0 {
			e.defaultPriority = ticket.Fields[field]
		}
		others := slices.DeleteFunc(s.choices(field), func(v string) bool {
			return terms.Local(field, v) == ticket.Fields[field] || field == "priority" && terms.Local(field, v) == e.defaultPriority
		})
		text = others[p.random.IntN(len(others))]
	}
	p.tickets[n].edits[field][s] = text
	p.actions[field]++
	return t.Edit(ticket.Key, map[string]string{field: terms.Local(field, text)})
}
