package stories

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// This file has what people do. Each action adds its line to the story's account.

// open creates a ticket as a member of staff.
func (s *story) open(at *site, title, text string) *topic {
	return s.create(at, title, message{text: text})
}

// request creates a ticket as the customer, or as a member of staff if the system has no customers.
func (s *story) request(at *site, title, text string, files ...file) *topic {
	return s.create(at, title, message{text: text, files: files, byCustomer: at.customer != ""})
}

func (s *story) create(at *site, title string, m message) *topic {
	s.t.Helper()
	c := &topic{title: title, keys: map[*site]connectors.Key{}, numbers: map[*site]string{}}
	if at.sharesAll {
		s.beginSharing(c)
		s.changed = append(s.changed, c)
	}
	at.system.create(title, m)
	if _, ok := s.find(at, c); !ok {
		s.t.Fatalf("%s lacks the new ticket %q", at.Name, title)
	}
	s.tell("%s opens %s, %q%s.", at.author(m), c.numbers[at], title, describeFiles(m.files))
	return c
}

// comment adds an ordinary comment as a member of staff. In a help desk, that is a public reply.
func (s *story) comment(at *site, c *topic, text string, files ...file) {
	s.post(at, c, message{text: text, files: files})
}

// reply adds a comment as the customer, or as a member of staff if the system has no customers.
func (s *story) reply(at *site, c *topic, text string) {
	s.post(at, c, message{text: text, byCustomer: at.customer != ""})
}

// note adds an internal comment.
func (s *story) note(at *site, c *topic, text string) {
	s.post(at, c, message{text: text, internal: true})
}

func (s *story) post(at *site, c *topic, m message) {
	s.t.Helper()
	verb := "comments"
	if m.internal {
		verb = "writes an internal note"
	}
	quoted := `"` + strings.ReplaceAll(m.text, "\n", `", and on the next line "`) + `"`
	if key, ok := s.act(at, c, "%[1]s %[2]s on %[5]s%[3]s: %[4]s", at.author(m), verb, describeFiles(m.files), quoted); ok {
		m.typing = func() { s.agents.AwaitPolls(s.t) }
		at.system.post(key, m)
	}
}

func describeFiles(files []file) (text string) {
	for _, f := range files {
		if f.isPicture() {
			text += ", with the pasted screenshot " + f.name
		} else {
			text += ", with the file " + f.name
		}
	}
	return text
}

// escalate writes a command that shares the ticket.
func (s *story) escalate(at *site, c *topic, command string) {
	s.beginSharing(c)
	s.note(at, c, command)
}

// share adds a label, or writes a command if the system has no labels.
func (s *story) share(at *site, c *topic, label, command string) {
	if !at.Labels {
		s.escalate(at, c, command)
		return
	}
	s.beginSharing(c)
	s.label(at, c, label)
}

// unshare reverses share.
func (s *story) unshare(at *site, c *topic, label string) {
	if !at.Labels {
		s.note(at, c, "/unlink")
	} else if key, ok := s.act(at, c, "%s removes the %s `%s` from %s.", at.staff, at.labelWord, label); ok {
		at.setLabel(key, label, false)
	}
}

func (s *story) label(at *site, c *topic, label string) {
	if key, ok := s.act(at, c, "%s adds the %s `%s` to %s.", at.staff, at.labelWord, label); ok {
		at.setLabel(key, label, true)
	}
}

// setStatus does nothing if status is "", because the system has no such status.
func (s *story) setStatus(at *site, c *topic, status string) {
	if status == "" {
		return
	}
	if key, ok := s.act(at, c, "%[1]s sets %[3]s to %[2]s.", at.staff, status); ok {
		at.edit(key, "status", status)
	}
}

func (s *story) assign(at *site, c *topic) {
	if key, ok := s.act(at, c, "%[1]s assigns %[3]s to %[2]s.", at.staff, at.assignee.Name); ok {
		at.edit(key, "assignee", at.assignee.Login)
	}
}

func (s *story) retitle(at *site, c *topic, title string) {
	if key, ok := s.act(at, c, "%[1]s changes the title of %[3]s to %[2]q.", at.staff, title); ok {
		at.edit(key, "title", title)
	}
}

// retitleAtOnce changes a title in two systems, before the first change has arrived in the second. To be sure of
// that, it pauses the second system meanwhile.
func (s *story) retitleAtOnce(c *topic, first *site, firstTitle string, second *site, secondTitle string) {
	s.settle()
	s.find(first, c) // while the tickets have the title by which they are found
	s.find(second, c)
	each := func(command string) {
		for _, system := range s.status(second).Systems {
			if system.Connection == second.Connector {
				second.Agent.Entente("sync", command, system.System)
			}
		}
	}
	each("pause")
	s.retitle(first, c, firstTitle)
	// The systems' clocks are known only to about a second, and the second change must be the later one.
	later := time.After(4 * time.Second)
	s.settle()
	<-later
	if key, ok := s.act(second, c, "Moments later, before that has arrived, %[1]s changes the title of %[3]s to %[2]q.", second.staff, secondTitle); ok {
		second.edit(key, "title", secondTitle)
	}
	each("resume")
	s.settle()
}

// resolve marks a ticket as done. notes says how it was solved, and may be "".
func (s *story) resolve(at *site, c *topic, notes string) {
	var details string
	if at.resolution != "" {
		details = ", with the resolution " + at.resolution
	}
	r, canResolve := at.system.(resolver)
	if notes != "" && at.hasCloseNotes {
		details += fmt.Sprintf(", with the notes %q", notes)
	} else if notes != "" {
		s.comment(at, c, notes)
	}
	if !strings.HasSuffix(details, `"`) {
		details += "."
	}
	key, ok := s.act(at, c, "%[1]s sets %[4]s to %[2]s%[3]s", at.staff, at.Resolve, details)
	if ok && canResolve {
		r.resolve(key, notes)
	} else if ok {
		at.edit(key, "status", at.Resolve)
	}
}

// reject closes an issue that will not be worked on.
func (s *story) reject(at *site, c *topic) {
	if key, ok := s.act(at, c, "%s closes %s as not planned.", at.staff); ok {
		at.system.(rejecter).reject(key)
	}
}

// close gives a resolved ticket the status that follows, if the system has one.
func (s *story) close(at *site, c *topic) {
	if !at.closesForGood {
		s.setStatus(at, c, at.closed)
	} else if key, ok := s.act(at, c, "%s is closed for good, as happens some days after a ticket was solved."); ok {
		at.edit(key, "status", at.closed)
	}
}

// delete deletes a copy. A later action in that system looks for a new one.
//
// A poll does not show a deletion, so the agent finds it with its next write or its next check of all records. The next action
// on the topic does not wait for idle agents, because a check could then come first in some runs.
func (s *story) delete(at *site, c *topic, reason string) {
	if key, ok := s.act(at, c, "%[1]s deletes %[3]s, %[2]s.", at.staff, reason); ok {
		at.system.(deleter).delete(key)
		delete(c.keys, at)
		s.changed = slices.DeleteFunc(s.changed, func(other *topic) bool { return other == c })
	}
}
