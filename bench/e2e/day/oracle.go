package day

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// Kind is a kind of violation.
type Kind string

// Kinds of violations.
const (
	Undone  Kind = "undone"  // a value changed, although nobody changed it at either company
	Lost    Kind = "lost"    // a change did not arrive, or arrived damaged
	Doubled Kind = "doubled" // a ticket, comment or file exists twice
	Leaked  Kind = "leaked"  // something internal is at the other company, or on the wrong ticket
)

// Violation is a difference between the systems and what people did.
type Violation struct {
	Kind Kind
	// Subject is the marker of a ticket, comment or file, followed by the field if it concerns one.
	Subject string
	Message string
}

// story is what people have done to one ticket and its copy. Sites are numbered 0 and 1.
type story struct {
	marker  string // in the title
	origin  int
	private bool // the binding's match excludes it
	entries []entry
	// settled has each site's ticket at the end of the last round. Its Key is "" if there was none.
	settled [2]Ticket
	round
}

// round is what people have done to a ticket in the current round.
type round struct {
	edits map[string]edit // by field
	// triggers has what will arrive at each site and may set off a rule there, since a person last set the status.
	triggers [2][]Trigger
}

// edit is the value that a person left in a field, after the rules of that person's system had run.
type edit struct {
	site  int
	value string
	// via has the field's values in this round, up to value. Each of them may have arrived.
	via []string
}

// entry is a comment or a file.
type entry struct {
	marker   string // in the text or the file's name
	site     int
	internal bool
	content  []byte // nil for a comment
	// corrections counts the edits of a comment.
	corrections int
}

// Every text that a person writes has a unique marker. It survives any change of markup.
var ticketMarker = regexp.MustCompile(`t\d+t`)

// oracle compares the systems with the stories.
type oracle struct {
	profiles  [2]Profile
	stories   []*story
	followers []follower
	// reported has the subjects that settle has returned, so that a lasting fault counts once.
	reported map[string]bool
}

// verdict collects the violations in one snapshot of the systems.
type verdict struct {
	*oracle
	violations []Violation
}

func (v *verdict) report(k Kind, subject, format string, args ...any) {
	if !v.reported[string(k)+subject] {
		v.violations = append(v.violations, Violation{k, subject, fmt.Sprintf(format, args...)})
	}
}

// byMarker groups tickets by the marker in their title.
func byMarker(tickets []Ticket) map[string][]Ticket {
	groups := map[string][]Ticket{}
	for _, t := range tickets {
		marker := ticketMarker.FindString(t.Fields[fieldTitle])
		groups[marker] = append(groups[marker], t)
	}
	return groups
}

// check returns the violations that have not been reported before. tickets has all tickets of each site.
func (o *oracle) check(tickets [2][]Ticket) []Violation {
	v := &verdict{oracle: o}
	groups := [2]map[string][]Ticket{byMarker(tickets[0]), byMarker(tickets[1])}
	texts := [2]string{allText(o.withoutFollowers(tickets[0])...), allText(o.withoutFollowers(tickets[1])...)}
	for _, f := range o.followers {
		v.checkFollower(f, groups, texts)
	}
	for site := range groups {
		for _, t := range groups[site][""] {
			v.report(Doubled, t.Number, "%s has %q, which nobody created", o.profiles[site].Name, t.Fields[fieldTitle])
		}
	}
	for _, s := range o.stories {
		now, complete := v.checkCopies(s, [2][]Ticket{groups[0][s.marker], groups[1][s.marker]})
		if !complete {
			continue // the other checks would only repeat that
		}
		for _, e := range s.entries {
			v.checkEntry(s, e, now, texts)
		}
		v.checkOrder(s, now)
		v.checkFields(s, now)
		v.checkResolvedNote(s, now)
	}
	return v.violations
}

// settle ends a round. It returns the new violations, and takes the tickets as the base of the next round.
func (o *oracle) settle(tickets [2][]Ticket) []Violation {
	violations := o.check(tickets)
	for _, v := range violations {
		if !strings.Contains(v.Subject, " ") { // a field can go wrong again, because its base is reset
			o.reported[string(v.Kind)+v.Subject] = true
		}
	}
	for site := range tickets {
		groups := byMarker(tickets[site])
		for _, s := range o.stories {
			if copies := groups[s.marker]; len(copies) > 0 {
				s.settled[site] = copies[0]
			}
			s.round = round{}
		}
	}
	return violations
}

// allText returns everything that can be read in the tickets.
func allText(tickets ...Ticket) string {
	var b strings.Builder
	for _, t := range tickets {
		fmt.Fprintln(&b, t.Fields, t.Comments, t.Links)
		for _, f := range t.Files {
			fmt.Fprintln(&b, f.Name)
		}
	}
	return b.String()
}

// checkCopies checks how often a ticket exists. complete is false if it is missing where it belongs.
func (v *verdict) checkCopies(s *story, copies [2][]Ticket) (now [2]Ticket, complete bool) {
	complete = true
	for site, found := range copies {
		name := v.profiles[site].Name
		switch {
		case s.private && site != s.origin:
			if len(found) > 0 {
				v.report(Leaked, s.marker, "%s has a ticket that is not shared", name)
			}
		case len(found) == 0:
			v.report(Lost, s.marker, "%s lacks the ticket", name)
			complete = false
		default:
			if len(found) > 1 {
				v.report(Doubled, s.marker, "%s has the ticket %d times", name, len(found))
			}
			now[site] = found[0]
		}
	}
	return now, complete
}

// checkEntry checks a comment or a file. texts has allText of each site.
func (v *verdict) checkEntry(s *story, e entry, now [2]Ticket, texts [2]string) {
	for site, t := range now {
		name := v.profiles[site].Name
		// A file is shown in a comment, which arrives in a help desk as an internal note.
		if p := v.profiles[site]; site != e.site && e.content != nil && p.PublicFiles && !s.private {
			if slices.ContainsFunc(t.Files, func(f simkit.File) bool { return strings.Contains(f.Name, e.marker) }) {
				v.report(Leaked, e.marker, "%s lets its customer see a file of %s", name, s.marker)
			}
			continue
		}
		if site != e.site && (e.internal || s.private) {
			if strings.Contains(texts[site], e.marker) {
				v.report(Leaked, e.marker, "%s has an internal entry of %s", name, s.marker)
			}
			continue
		}
		want := e
		want.internal = e.internal || site != e.site && v.profiles[site].HelpDesk
		switch kind, fault := judgeEntry(t, want, v.profiles[site].AppendOnly); {
		case kind != "":
			v.report(kind, e.marker, "%s %s an entry of %s", name, fault, s.marker)
		case strings.Count(texts[site], e.marker) > strings.Count(allText(t), e.marker):
			v.report(Leaked, e.marker, "%s has an entry of %s on another ticket", name, s.marker)
		}
	}
}

// judgeEntry returns what is wrong with a comment or a file in t, or "".
func judgeEntry(t Ticket, e entry, appendOnly bool) (Kind, string) {
	switch n := countEntry(t, e); {
	case e.content == nil:
		return judgeComment(t, e, appendOnly)
	case n == 0:
		return Lost, "lacks"
	case n > 1:
		return Doubled, "repeats"
	}
	return "", ""
}

// countEntry counts the intact occurrences of an entry in a ticket.
func countEntry(t Ticket, e entry) (n int) {
	if e.content != nil {
		for _, f := range t.Files {
			if strings.Contains(f.Name, e.marker) && bytes.Equal(f.Content, e.content) {
				n++
			}
		}
		return n
	}
	for _, c := range t.Comments {
		if c.Internal == e.internal {
			n += strings.Count(c.Text, e.marker)
		}
	}
	return n
}

// checkFields checks that each edit stands and has arrived, and that nothing else has changed.
func (v *verdict) checkFields(s *story, now [2]Ticket) {
	for _, field := range []string{fieldTitle, fieldDescription, fieldStatus, fieldPriority, fieldAssignee, fieldLabels} {
		subject := s.marker + " " + field
		e, edited := s.edits[field]
		left := [2]string{s.settled[0].Fields[field], s.settled[1].Fields[field]}
		if edited {
			left[e.site] = e.value
		}
		if field == fieldStatus {
			if automated, ok := v.automatedEdit(s, now); ok {
				e, edited = automated, true
				left[e.site] = e.value
			}
		}
		for site, t := range now {
			p, got := v.profiles[site], t.Fields[field]
			switch {
			case t.Key == "":
			case field == fieldStatus && edited && site != e.site && p.refuses(t, v.profiles[e.site].Stages[e.value]): // the system allows no such status
			case edited && site != e.site && !slices.Contains(p.Keeps, field):
				change := remoteChange{from: v.profiles[e.site], to: p, edit: e, before: left[site], after: got}
				if kind := change.judge(field); kind != "" {
					v.report(kind, subject, "%s went from %q to %q, and %s from %q to %q",
						change.from.Name, s.settled[e.site].Fields[field], e.value, p.Name, left[site], got)
				}
			case !edited && s.settled[site].Key == "": // a new copy has its system's default
			case field == fieldStatus && site != s.origin && s.settled[site].Key == "" && p.Stages[got] == New: // so does one that keeps its status
			case got != left[site]:
				v.report(Undone, subject, "%s had %q, and now has %q", p.Name, left[site], got)
			}
		}
	}
}

// checkResolvedNote checks that a ticket has got one more ResolvedNote if its copy was resolved, and otherwise none.
func (v *verdict) checkResolvedNote(s *story, now [2]Ticket) {
	for site, p := range v.profiles {
		if p.ResolvedNote == "" || now[site].Key == "" {
			continue
		}
		note, stages := entry{marker: p.ResolvedNote, internal: true}, v.profiles[1-site].Stages
		want := countEntry(s.settled[site], note)
		if stages[now[1-site].Fields[fieldStatus]] == Done && stages[s.settled[1-site].Fields[fieldStatus]] != Done {
			want++
		}
		if got := countEntry(now[site], note); got < want {
			v.report(Lost, s.marker+" note", "%s was not told that the copy is resolved", p.Name)
		} else if got > want {
			v.report(Doubled, s.marker+" note", "%s was told %d times that the copy is resolved, want %d", p.Name, got, want)
		}
	}
}

// automatedEdit returns the status that a rule has set when a comment or an assignee arrived. A rule never counts
// against a status that a person set afterward.
func (o *oracle) automatedEdit(s *story, now [2]Ticket) (edit, bool) {
	e, edited := s.edits[fieldStatus]
	for site, p := range o.profiles {
		before, after := s.settled[site].Fields[fieldStatus], now[site].Fields[fieldStatus]
		had := func(status string) bool {
			arrived, _ := remoteChange{from: o.profiles[e.site], to: p, edit: e, before: before, after: status}.judgeStatus()
			return status == before || edited && arrived
		}
		refused := edited && p.refuses(now[site], o.profiles[1-site].Stages[now[1-site].Fields[fieldStatus]])
		if !refused && slices.ContainsFunc(p.Rules, func(r Rule) bool {
			return slices.Contains(s.triggers[site], r.On) && r.To == after && slices.ContainsFunc(r.From, had)
		}) {
			return edit{site: site, value: after}, true
		}
	}
	return edit{}, false
}

// remoteChange is an edit in one system, and what became of the same field in the other.
type remoteChange struct {
	from, to      Profile
	edit                 // in from
	before, after string // in to; before is "" for a new ticket
}

// judge returns the kind of violation, or "" if the result is right.
func (c remoteChange) judge(field string) Kind {
	var arrived, mustStay bool
	switch field {
	case fieldTitle:
		arrived = c.after == c.value
	case fieldDescription:
		arrived = strings.Contains(words(listNumber.ReplaceAllString(c.after, "")), words(listNumber.ReplaceAllString(c.value, "")))
	case fieldStatus:
		arrived, mustStay = c.judgeStatus()
	case fieldPriority:
		levels := c.from.Priorities[c.value]
		arrived = levels == nil || c.to.Priorities == nil ||
			slices.ContainsFunc(c.to.Priorities[c.after], func(level int) bool { return slices.Contains(levels, level) })
	case fieldAssignee:
		known := c.value != "" && c.value == c.from.Contractor && c.to.Contractor != ""
		ownPerson := slices.Contains(c.to.Staff, c.before)
		arrived, mustStay = !known || c.after == c.to.Contractor, !known && ownPerson
		// The contractor may have arrived first, and stays if the next person is unknown.
		if !known && c.from.Contractor != "" && slices.Contains(c.via, c.from.Contractor) && c.after == c.to.Contractor {
			mustStay = false
		}
	case fieldLabels:
		arrived = !c.from.Labels || !c.to.Labels || maps.Equal(labelSet(c.after), labelSet(c.value))
	}
	switch {
	case mustStay && c.after != c.before:
		return Undone
	case !arrived:
		return Lost
	}
	return ""
}

// judgeStatus reports whether a status has arrived, and whether the receiver's own status already said the same.
func (c remoteChange) judgeStatus() (arrived, mustStay bool) {
	sent, before, after := c.from.Stages[c.value], c.to.Stages[c.before], c.to.Stages[c.after]
	if _, hasSameName := c.to.Stages[c.value]; c.to.SameCompany && hasSameName && (sent == Working || sent == Waiting) {
		return c.after == c.value, false
	}
	switch sent {
	case Done:
		return after == Done, before == Done
	case New:
		// A system without such a status has nothing to show it with, so a ticket that waits there may keep waiting.
		return after == New || after == Open || after == Waiting && before == Waiting && c.to.Back == "", false
	case Working:
		arrived = after == Working || after == Waiting || after == Open && c.to.Stages[c.to.Start] != Working
	default:
		arrived = after != Done
	}
	// Work that was stopped and started again within the round has rightly ended the receiver's hold.
	stopped := slices.ContainsFunc(c.via, func(status string) bool { return c.from.Stages[status] == New || c.from.Stages[status] == Done })
	return arrived, (before == Working || before == Waiting) && !stopped
}

var (
	notAlphanumeric = regexp.MustCompile(`[^\pL\pN]+`)
	listNumber      = regexp.MustCompile(`\d\. `) // markup in some systems, and text in others
)

// words reduces a text to its letters and digits, in lower case.
func words(text string) string { return notAlphanumeric.ReplaceAllString(strings.ToLower(text), "") }

// labelSet returns labels without regard to their syntax.
func labelSet(labels string) map[string]bool {
	set := map[string]bool{}
	for label := range strings.SplitSeq(labels, ",") {
		set[words(label)] = true
	}
	delete(set, "")
	return set
}
