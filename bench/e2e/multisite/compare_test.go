//go:build long

package multisite

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// differences lists where the systems differ from the users' input.
type differences struct {
	// lost are tickets, labels and comments that are missing, and fields with a wrong value.
	lost []string
	// duplicated are tickets, labels and comments that no user entered, or that exist too often.
	duplicated []string
	// leaked are internal comments in another system, or public in their own.
	leaked []string
}

func (d *differences) count() int { return len(d.lost) + len(d.duplicated) + len(d.leaked) }

func (d *differences) String() string {
	summary := fmt.Sprintf("%d lost, %d duplicated, %d leaked", len(d.lost), len(d.duplicated), len(d.leaked))
	return strings.Join(slices.Concat([]string{summary}, d.lost, d.duplicated, d.leaked), "\n")
}

func (d *differences) wantOnce(count int, what string) {
	switch {
	case count == 0:
		d.lost = append(d.lost, what+" is missing")
	case count > 1:
		d.duplicated = append(d.duplicated, fmt.Sprintf("%s exists %d times", what, count))
	}
}

// compare reads all systems. The users must have stopped.
func (p *workload) compare() *differences {
	d := &differences{}
	winners := map[string]string{} // the first site's value, by ticket and field
	for _, s := range p.sites {
		copies := make([][]simkit.Ticket, len(p.tickets))
		for _, t := range s.tickets() {
			if n := numberOf(t); n >= 0 && n < len(copies) {
				copies[n] = append(copies[n], t)
			} else {
				d.duplicated = append(d.duplicated, fmt.Sprintf("%s has the unknown ticket %q", s, t.Fields["title"]))
			}
		}
		for n, e := range p.tickets {
			where := fmt.Sprintf("%s, ticket %d", s, n)
			if d.wantOnce(len(copies[n]), where); len(copies[n]) == 0 {
				continue
			}
			observed := copies[n][0]
			for _, field := range scalars {
				allowed, id := e.allowed(s, field), fmt.Sprint(n, field)
				if winner, ok := winners[id]; ok && e.editor[field] == nil {
					allowed = []string{winner}
				}
				winners[id] = observed.Fields[field]
				if allowed != nil && !slices.Contains(allowed, observed.Fields[field]) {
					d.lost = append(d.lost, fmt.Sprintf("%s: %s is %q, want one of %q (edited at %v)", where, field, observed.Fields[field], allowed, e.editor[field]))
				}
			}
			if s.agent.Binds("labels") {
				d.compareLabels(where, observed.Fields["labels"], e.labels)
			}
			d.compareComments(where, s, observed.Comments, e)
		}
	}
	return d
}

// allowed returns the final values that a site may have, or nil if any value is allowed.
func (e *expected) allowed(s *site, field string) (values []string) {
	values = slices.Sorted(maps.Values(e.edits[field]))
	if initial, ok := e.initial[field]; ok && values == nil {
		values = []string{initial}
	}
	if !s.updates(field) {
		return nil
	}
	for i, v := range values {
		values[i] = s.Definition.Terms.Local(field, v)
	}
	return values
}

func (d *differences) compareLabels(where, observed string, entered []string) {
	labels := strings.FieldsFunc(observed, func(r rune) bool { return r == ',' })
	for _, label := range entered {
		before := len(labels)
		labels = slices.DeleteFunc(labels, func(l string) bool { return l == label })
		d.wantOnce(before-len(labels), where+": "+label)
	}
	for _, label := range labels {
		d.duplicated = append(d.duplicated, fmt.Sprintf("%s has the unknown label %q", where, label))
	}
}

// replacedNote matches the agent's note about an edit that has lost a conflict. It does not match a copy of that note in another
// system, because a copy begins with a byline.
var replacedNote = regexp.MustCompile(`^(The|[\w ]+'s) change to [\w ]+ was replaced\. `)

// compareComments allows a byline before a comment, and the agent's notes. These must be internal, except that a system without
// internal comments gets the note about a replaced edit as an ordinary comment.
func (d *differences) compareComments(where string, s *site, observed []simkit.Comment, e *expected) {
	remove := func(match func(simkit.Comment) bool) int {
		before := len(observed)
		observed = slices.DeleteFunc(observed, match)
		return before - len(observed)
	}
	texts := e.comments
	if e.resolvedAt != nil && e.resolvedAt != s {
		texts = append(slices.Clip(texts), servicenowsim.CloseNotes)
	}
	for _, text := range texts {
		d.wantOnce(remove(func(c simkit.Comment) bool { return !c.Internal && strings.HasSuffix(c.Text, text) }), fmt.Sprintf("%s: %q", where, text))
	}
	for text, origin := range e.notes {
		if origin == s {
			d.wantOnce(remove(func(c simkit.Comment) bool { return c.Internal && c.Text == text }), fmt.Sprintf("%s: %q", where, text))
		}
	}
	var hasInternal bool
	s.Use(func(t simkit.Tracker) { _, hasInternal = t.(simkit.NoteTaker) })
	for i, c := range observed {
		isNote := c.Internal || !hasInternal && replacedNote.MatchString(c.Text)
		switch {
		case strings.Contains(c.Text, "confidential"):
			d.leaked = append(d.leaked, fmt.Sprintf("%s has %q", where, c.Text))
		case !isNote || slices.Contains(observed[:i], c):
			d.duplicated = append(d.duplicated, fmt.Sprintf("%s has the unknown or repeated comment %q", where, c.Text))
		}
	}
}
