package demo

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// expectedTicket is what both systems must show of one ticket once it is synced.
type expectedTicket struct {
	// keys has an empty key for a side until the ticket's copy was found there.
	keys [2]connectors.Key
	// fields use the pact's names and values.
	fields fieldMap
	// comments are the users' comments, by side.
	comments [2][]string
	// closeNotes are the notes with which a user has resolved the ticket, by side. The other side gets them as a comment.
	closeNotes [2][]string
}

// noteResolution records the close notes that a user on one side enters together with the local fields.
func (t *expectedTicket) noteResolution(s *company, side int, local fieldMap) {
	if s.entersCloseNotes(local) {
		t.closeNotes[side] = []string{servicenowsim.CloseNotes}
	}
}

// entersCloseNotes reports whether a user who sets the local fields must also enter close notes.
func (s *company) entersCloseNotes(local fieldMap) bool {
	return s.server.Definition.Name == "servicenow" && local["status"] == "Resolved"
}

// translate returns the local values that a user on this side enters to set fields, and their
// meaning in the pact. It omits unbound fields. A status that the system cannot distinguish from
// open means open.
func (s *company) translate(fields fieldMap) (local, shared fieldMap) {
	local, shared = s.localFields(fields), fieldMap{}
	for name := range local {
		shared[name] = fields[name]
	}
	if local["status"] == s.terms.Local("status", "open") {
		shared["status"] = "open"
	}
	if local["priority"] == s.terms.Local("priority", "high") { // some systems have no urgent
		shared["priority"] = "high"
	}
	return local, shared
}

func newExpectedTicket(fields fieldMap) *expectedTicket {
	t := &expectedTicket{fields: fieldMap{"description": "", "status": "open", "labels": ""}}
	maps.Copy(t.fields, fields)
	return t
}

// seeded returns what both systems must show of seedTickets.
func (p *ticketPair) seeded() (all []*expectedTicket) {
	for _, seed := range seedTickets {
		s := p.sides[seed.side]
		_, shared := s.translate(seed.fields)
		t := newExpectedTicket(shared)
		t.keys[seed.side] = s.titled(seed.fields["title"]).Key
		if seed.comment != "" && s.isPublic(seed.comment) {
			t.comments[seed.side] = []string{seed.comment}
		}
		t.noteResolution(s, seed.side, s.localFields(seed.fields))
		all = append(all, t)
	}
	return all
}

// create adds a ticket as a user on one side.
func (p *ticketPair) create(side int, fields fieldMap) (*expectedTicket, error) {
	local, shared := p.sides[side].translate(fields)
	t := newExpectedTicket(shared)
	t.noteResolution(p.sides[side], side, local)
	var err error
	p.sides[side].server.Use(func(tracker simkit.Tracker) { t.keys[side], err = tracker.Create(local) })
	return t, err
}

// edit changes a ticket as a user on each side. It holds both simulators' locks, so that no agent
// sees one edit before the other is made.
func (p *ticketPair) edit(t *expectedTicket, edits [2]fieldMap) (err error) {
	p.sides[0].server.Use(func(first simkit.Tracker) {
		p.sides[1].server.Use(func(second simkit.Tracker) {
			for side, tracker := range []simkit.Tracker{first, second} {
				local, shared := p.sides[side].translate(edits[side])
				for _, name := range p.sides[side].server.Definition.Immutable {
					delete(local, name)
					delete(shared, name)
				}
				if len(local) > 0 && err == nil {
					maps.Copy(t.fields, shared)
					t.noteResolution(p.sides[side], side, local)
					err = tracker.Edit(t.keys[side], local)
				}
			}
		})
	})
	return err
}

// comment adds a comment as a user on one side. It is expected on the other side unless the system
// has only internal comments.
func (p *ticketPair) comment(side int, t *expectedTicket, text string) error {
	public, err := p.sides[side].comment(t.keys[side], text)
	if public {
		t.comments[side] = append(t.comments[side], text)
	}
	return err
}

// comment adds a comment as a user. public is false if the system has only internal comments.
func (s *company) comment(key connectors.Key, text string) (public bool, err error) {
	s.server.Use(func(tracker simkit.Tracker) { err = tracker.Comment(key, text) })
	return s.isPublic(text), err
}

// isPublic reports whether no ticket has text as an internal comment.
func (s *company) isPublic(text string) bool {
	isNote := func(c simkit.Comment) bool { return c.Internal && c.Text == text }
	return !slices.ContainsFunc(s.tickets(), func(shown simkit.Ticket) bool { return slices.ContainsFunc(shown.Comments, isNote) })
}

// titled returns the first ticket with a title, or one without a key.
func (s *company) titled(title string) simkit.Ticket {
	for _, t := range s.tickets() {
		if t.Fields["title"] == title {
			return t
		}
	}
	return simkit.Ticket{}
}

// compare returns the first difference between the systems and the expected
// tickets, whose titles are unique. It fills in their missing keys.
func (p *ticketPair) compare(expected []*expectedTicket) error {
	for side, s := range p.sides {
		shown := s.tickets()
		if len(shown) != len(expected) {
			return fmt.Errorf("%s has %d tickets, want %d", s, len(shown), len(expected))
		}
		for _, want := range expected {
			title := want.fields["title"]
			i := slices.IndexFunc(shown, func(t simkit.Ticket) bool {
				return t.Key == want.keys[side] || want.keys[side] == "" && t.Fields["title"] == title
			})
			if i < 0 {
				return fmt.Errorf("%s has no ticket %q", s, title)
			}
			want.keys[side] = shown[i].Key
			if err := s.compareFields(shown[i], want.fields); err != nil {
				return fmt.Errorf("%s, ticket %s: %w", s, shown[i].Number, err)
			}
			helpDesk := p.agents[side].Initial.Config.Systems[0].Object.Capabilities().IsHelpDesk()
			copied := slices.Concat(want.comments[1-side], want.closeNotes[1-side])
			if err := compareComments(shown[i].Comments, want.comments[side], copied, string(sites[1-side]), helpDesk); err != nil {
				return fmt.Errorf("%s, ticket %s: %w", s, shown[i].Number, err)
			}
		}
	}
	return nil
}

func (s *company) compareFields(shown simkit.Ticket, expected fieldMap) error {
	for _, name := range slices.Sorted(maps.Keys(expected)) {
		got, want := shown.Fields[name], s.terms.Local(name, expected[name])
		if name == "labels" {
			got, want = sortLabels(got), sortLabels(want)
		}
		// An edit of an immutable field is shown in an internal comment instead.
		noted := slices.Contains(s.server.Definition.Immutable, name) &&
			slices.ContainsFunc(shown.Comments, func(c simkit.Comment) bool { return c.Internal && strings.HasSuffix(c.Text, want) })
		if s.binds(name) && got != want && !noted {
			return fmt.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	return nil
}

func sortLabels(labels string) string {
	return strings.Join(slices.Sorted(strings.SplitSeq(labels, ",")), ",")
}

// compareComments checks that each public comment is shown once: a local one unchanged, and a copied one below a
// byline that names its site. In a help desk, the copies must be internal.
func compareComments(shown []simkit.Comment, local, copied []string, otherSite string, helpDesk bool) error {
	isCopy := func(c simkit.Comment, text string) bool {
		byline, ok := strings.CutSuffix(c.Text, text)
		return ok && strings.Contains(strings.ToLower(byline), otherSite) && c.Internal == helpDesk
	}
	shown = slices.DeleteFunc(slices.Clone(shown), func(c simkit.Comment) bool {
		namesCopy := strings.HasPrefix(c.Text, "Copied to ") || strings.HasPrefix(c.Text, "Copied from ") // not internal where only staff read
		return namesCopy || c.Internal && !slices.ContainsFunc(copied, func(text string) bool { return isCopy(c, text) })
	})
	if want := len(local) + len(copied); len(shown) != want {
		return fmt.Errorf("want %d comments, got %+v", want, shown)
	}
	for _, text := range local {
		if !slices.ContainsFunc(shown, func(c simkit.Comment) bool { return c.Text == text }) {
			return fmt.Errorf("comment %q is missing or changed", text)
		}
	}
	for _, text := range copied {
		if !slices.ContainsFunc(shown, func(c simkit.Comment) bool { return isCopy(c, text) }) {
			return fmt.Errorf("no copy of comment %q with a byline in %+v", text, shown)
		}
	}
	return nil
}
