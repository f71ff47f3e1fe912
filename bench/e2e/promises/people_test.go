//go:build servers

package promises

import (
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// link is one direction of a sync.
type link struct {
	from, to *system
	direction
	back *link
	// records has the markers of the synced records on which only the people at from work.
	records []string
	// own is the marker of a record at from that was never shared.
	own string
	// comments has the marker of the comment on each of the records.
	comments map[string]string
}

func (r *run) addLinks(t template, a, b *system) {
	forward := &link{from: a, to: b, direction: t.forward, comments: map[string]string{}}
	forward.back = &link{from: b, to: a, direction: t.back, comments: map[string]string{}, back: forward}
	r.links = append(r.links, forward, forward.back)
	a.guard(t.forward)
	b.guard(t.back)
}

// sharing returns the label and the command with which staff share a ticket, or would try to.
func (l *link) sharing() (label, command string) {
	if l.direction == providerToCustomer || l.direction == customerToProvider {
		return l.to.site.name, "/escalate " + l.to.site.name
	}
	if l.direction == upstreamToTracker || l.direction == trackerToUpstream {
		return "track", "/escalate"
	}
	return "escalate", "/escalate"
}

// selects reports whether staff choose the records to share.
func (l *link) selects() bool { return newRecord.want[l.direction] != sharedRecord.want[l.direction] }

// promised returns a new marker for a change at l.from, which must not reach any system but l.to.
func (r *run) promised(l *link, p promise, needs traits) string {
	c := change{p.change, l.from, r.newMarker(), needs}
	for _, s := range r.systems() {
		if s == l.to {
			r.expect(c, s, p.want[l.direction])
		} else if s != l.from {
			r.expect(c, s, stays)
		}
	}
	return c.marker
}

func (r *run) create(s *system, marker, label string) (key connectors.Key) {
	r.Helper()
	fields := map[string]string{"title": marker}
	if s.has(descriptions) {
		fields["description"] = "It does not work."
	}
	if label != "" {
		fields["labels"] = label
	}
	r.act(s, func() (err error) {
		key, err = s.Create(r.Context(), fields)
		return err
	})
	return key
}

func (r *run) edit(s *system, key connectors.Key, field, text string) {
	r.Helper()
	r.act(s, func() error { return s.Edit(r.Context(), key, map[string]string{field: text}) })
}

func (r *run) addLabel(s *system, t day.Ticket, label string) {
	r.Helper()
	r.edit(s, t.Key, "labels", strings.TrimPrefix(t.Fields["labels"]+","+label, ","))
}

func (r *run) comment(s *system, key connectors.Key, text string) {
	r.Helper()
	r.act(s, func() error { return s.Comment(r.Context(), key, text, false) })
}

func (r *run) note(s *system, key connectors.Key, text string) {
	r.Helper()
	r.act(s, func() error { return s.Comment(r.Context(), key, text, !s.has(onlyNotes)) })
}

func (r *run) attach(s *system, key connectors.Key, marker string, isInternal bool) {
	r.Helper()
	f := simkit.File{Name: "log-" + r.newMarker() + ".txt", Content: []byte(marker), Internal: isInternal, Shown: true}
	r.act(s, func() error { return s.Attach(r.Context(), key, f) })
}

// createShared creates a record, and shares it by a label or a command, whichever the system has, or else as its
// administrator.
func (r *run) createShared(l *link, marker string, preferCommand bool) connectors.Key {
	s := l.from
	label, command := l.sharing()
	byCommand := l.selects() && s.has(agentNotes) && (preferCommand || !s.has(labels)) && l.direction != upstreamToTracker // a command needs an answer
	if byCommand || !s.has(labels) || l.direction == mirror || l.direction == sourceToCopy {
		label = ""
	}
	key := r.create(s, marker, label)
	if byCommand {
		r.note(s, key, command+"\n"+r.promised(l, remark, comments))
	} else if l.selects() && label == "" {
		s.site.entente("record", "sync", string(key), "--system", s.synced(l))
	}
	if s.has(labels) && l.to.has(labels) {
		label, _ = l.sharing()
		c := r.expect(change{sharingLabel.change, s, label, labels}, l.to, sharingLabel.want[l.direction])
		c.record, c.field, c.unsent = marker, "labels", false // other texts have that word too
	}
	return key
}

// synced returns the name under which the agent syncs s in a link.
func (s *system) synced(l *link) string {
	status, err := s.site.api.Status(s.site.t.Context())
	must(s.site.t, err)
	name := s.name
	for _, system := range status.Systems {
		if system.System == s.name+"-"+l.to.site.name {
			name = system.System
		}
	}
	return name
}

// createRecords creates two shared records at l.from, one for the people on each side, and one that nobody shares.
func (r *run) createRecords(l *link) {
	if l.from.has(sink) {
		return
	}
	for i, worker := range []*link{l, l.back} {
		marker := r.promised(l, sharedRecord, 0)
		if r.createShared(l, marker, i == 1); sharedRecord.want[l.direction] == arrives && !l.to.isClosed() {
			worker.records = append(worker.records, marker)
		}
	}
	l.own = r.promised(l, newRecord, 0)
	r.create(l.from, l.own, "")
}

// eachRecord calls work for the records of l. It leaves out those that have failed to arrive.
func (r *run) eachRecord(l *link, work func(marker string, t day.Ticket)) {
	for _, marker := range l.records {
		if t, ok := r.find(l.from, marker); ok && !l.from.has(sink) {
			work(marker, t)
		}
	}
}

// work does to each record all that a person can do at l.from.
func (r *run) work(l *link) {
	s := l.from
	r.eachRecord(l, func(marker string, t day.Ticket) {
		r.edit(s, t.Key, "title", marker+" "+r.promised(l, editedTitle, 0))
		if s.has(descriptions) && !s.has(fixedDescription) {
			r.edit(s, t.Key, "description", "It still fails. "+r.promised(l, editedText, descriptions))
		}
		if s.has(labels) {
			r.addLabel(s, t, r.promised(l, otherLabel, labels))
		}
		if s.has(notes) {
			_, command := l.sharing()
			r.note(s, t.Key, "Between us: "+r.promised(l, internalNote, comments))
			if l.direction != deskToDevelopers || s.has(agentNotes) {
				r.note(s, t.Key, command+"\n"+r.promised(l, remark, comments))
			}
		}
		if s.has(noteFiles) {
			r.attach(s, t.Key, r.promised(l, internalNote, files), true)
		}
		if s.has(comments) && !s.has(onlyNotes) {
			l.comments[marker] = r.promised(l, comment, comments)
			r.comment(s, t.Key, "Restart "+l.comments[marker])
		}
	})
	if bug, ok := r.find(l.to, l.back.own); ok && l.direction == deskToDevelopers && s.has(agentNotes) && l.back.own != "" {
		if t, ok := r.find(s, l.own); ok {
			r.release(l.back.own, s) // the agent's answer may quote the bug's title
			r.note(s, t.Key, "/link "+bug.Number)
		}
	}
}

// release ends the expectations for a marker in a system of the same company.
func (r *run) release(marker string, s *system) {
	r.cells = slices.DeleteFunc(r.cells, func(c *cell) bool { return c.marker == marker && c.to == s && c.from.site == s.site })
}

// followUp corrects the comments, attaches a file, and comments on the bug that the desk has linked.
func (r *run) followUp(l *link) {
	s := l.from
	r.eachRecord(l, func(marker string, t day.Ticket) {
		if s.has(files) {
			r.attach(s, t.Key, r.promised(l, file, files), false)
		}
		if old := l.comments[marker]; s.has(corrections) {
			r.act(s, func() error {
				return day.EditComment(r.Context(), s.user, t.Key, old, old, old+" and "+r.promised(l, correction, comments))
			})
		}
	})
	if bug, ok := r.find(s, l.own); ok && l.direction == developersToDesk && l.to.has(agentNotes) && s.has(comments) && !s.has(onlyNotes) && l.own != "" {
		r.comment(s, bug.Key, "Known since May: "+r.promised(l, linkedComment, comments))
	}
}

// remove deletes the records of l, and then shares another, which must arrive after the deletions.
func (r *run) remove(l *link) {
	if l.from.remove == nil || l.from.has(sink) {
		return
	}
	hasRows := func(s *system) bool { return s.has(rows) || s.connector == "csv" }
	r.createShared(l, r.promised(l, sharedRecord, 0), false)
	r.eachRecord(l, func(marker string, t day.Ticket) {
		// The cells for the deleted record end here, on both sides.
		r.retire(l.from, t)
		c := &cell{change: change{deletion.change, l.from, marker, 0}, to: l.to, want: present, field: "title"}
		if deletion.want[l.direction] == ifGranted && (hasRows(l.from) && hasRows(l.to) || l.from.traits&l.to.traits&events != 0) {
			other, _ := r.find(l.to, marker)
			r.retire(l.to, other)
			c.want = absent
		}
		r.cells = append(r.cells, c)
		r.act(l.from, func() error { return l.from.remove(t.Key) })
		r.hasDeleted = true
	})
}

// retire ends the checks of all that has arrived in a record, before it is deleted.
func (r *run) retire(s *system, t day.Ticket) {
	shown := r.shown[s]
	r.shown[s] = []day.Ticket{t}
	for _, c := range r.cells {
		c.done = c.done || c.to == s && c.want != absent && r.look(c) != absent
	}
	r.shown[s] = shown
}

var (
	saysPublic      = regexp.MustCompile(`public.*everybody can read`)
	saysStaysBehind = regexp.MustCompile(`do not arrive.*internal`)
)

// checkSetup checks that the setup has said who can read a public system, and what a desk cannot receive.
func (r *run) checkSetup(l *link) {
	s := l.to
	if s.has(public) && l.direction != copyToSource && l.direction != trackerToUpstream && !saysPublic.MatchString(s.setup) {
		r.Errorf("the setup does not say that %s is public:\n%s", s, s.setup)
	}
	losesSome := !s.has(staffOnly) && (s.has(comments) && !s.has(agentNotes) || s.has(files) && !s.has(internalFiles))
	if l.direction == developersToDesk && losesSome && !s.isClosed() && !saysStaysBehind.MatchString(s.setup) {
		r.Errorf("the setup does not say what stays behind, because %s cannot keep it internal:\n%s", s, s.setup)
	}
}

// play lets the people on all sides work, step by step, and checks the systems after each.
func (r *run) play(steps ...func(*link)) {
	r.Helper()
	for _, step := range steps {
		for _, l := range r.links {
			step(l)
		}
		r.settle()
	}
}
