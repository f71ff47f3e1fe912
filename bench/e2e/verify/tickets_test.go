//go:build long

package verify

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// The kinds of differences that are named more than once. An original was made in the system, and a copy by its agent.
const (
	kindField         = "field of an original"
	kindCopyField     = "field of a copy"
	kindCase          = "field, only its case"
	kindEmptied       = "field emptied"
	kindStatus        = "status"
	kindLabelAdded    = "label added"
	kindLabelRemoved  = "label removed"
	kindReference     = "reference"
	kindMissingRecord = "record: original missing"
	kindMissingCopy   = "record: copy missing"
	kindExtraRecord   = "record: extra"
	kindExtraFile     = "file: extra"
	kindSameSize      = "file: original replaced, same size"
)

const (
	copyChanged  = "entry.copy_changed"
	replaced     = "attachment.replaced"
	notRemoved   = "entry.not_removed"
	notFound     = "record.not_found"
	description  = "The printer is on fire."
	commentStart = "A comment on "
	plantedText  = "Planted behind the back of the agent"
)

// ticketKind is a kind of difference in a ticket.
type ticketKind struct {
	name string
	// inCopy means that the ticket, with its comment or file, is made at the other site.
	inCopy bool
	// needs is what the ticket must have: "comment", "file" or "label".
	needs string
	// applies is nil if the kind exists in all systems.
	applies     func(here *tracker) bool
	do          func(s *subject)
	found, hold string
	// stuck has the hold that the repair leaves at the other site, by the connectors that cannot follow it.
	stuck map[string]string
	// corrects means that the other site's ticket follows although that hold remains.
	corrects bool
	// repaired reports whether the other site's ticket has followed. It is nil if that ticket must not change.
	repaired func(s *subject, there ticket) bool
}

// subject is the ticket of one plant.
type subject struct {
	here, there *tracker
	marker      string         // in its title
	key         connectors.Key // here
	// parents has the key of one other ticket in each system.
	parents map[*tracker]connectors.Key
}

func (s *subject) file() simkit.File {
	return simkit.File{Name: s.marker + ".log", Content: []byte("first version of " + s.marker)}
}

func (s *subject) highPriority() string {
	for name, levels := range s.here.Priorities {
		if levels[0] == 2 {
			return name
		}
	}
	return ""
}

func fieldKinds() []ticketKind {
	rename := func(s *subject) { s.here.set(s.key, "title", "Planted "+s.marker) }
	renamed := func(s *subject, there ticket) bool { return there.Fields["title"] == "Planted "+s.marker }
	hasLabels := func(here *tracker) bool { return here.Labels }
	return []ticketKind{
		{name: kindField, do: rename, found: "field title: unsent", repaired: renamed},
		{name: kindCopyField, inCopy: true, do: rename, found: "field title: unsent", repaired: renamed},
		{
			name: kindCase, inCopy: true, found: "field title: unsent",
			do:       func(s *subject) { s.here.set(s.key, "title", "TICKET "+s.marker) },
			repaired: func(s *subject, there ticket) bool { return there.Fields["title"] == "TICKET "+s.marker },
		},
		{
			name: "field, rich text", found: "field description: unsent",
			do: func(s *subject) { s.here.set(s.key, "description", plantedText) },
			repaired: func(_ *subject, there ticket) bool { // Zendesk gets it as a note
				return strings.Contains(fmt.Sprint(there.Fields["description"], there.Comments), plantedText)
			},
		},
		{
			name: "field, priority", inCopy: true, found: "field priority: unsent",
			do: func(s *subject) { s.here.set(s.key, "priority", s.highPriority()) },
			repaired: func(s *subject, there ticket) bool {
				return slices.Contains(s.there.Priorities[there.Fields["priority"]], 2)
			},
		},
		{
			name: kindEmptied, needs: "assignee", found: "field assignee: unsent",
			do:       func(s *subject) { s.here.set(s.key, "assignee", "") },
			repaired: func(_ *subject, there ticket) bool { return there.Fields["assignee"] == "" },
		},
		{
			name: kindStatus, needs: "assignee", found: "field status: unsent",
			do:       func(s *subject) { s.here.set(s.key, "status", s.here.Resolve) },
			repaired: func(s *subject, there ticket) bool { return s.there.Stages[there.Fields["status"]] == day.Done },
		},
		{
			name: kindLabelAdded, applies: hasLabels, found: "field labels: unsent",
			do:       func(s *subject) { s.here.set(s.key, "labels", "planted") },
			repaired: func(_ *subject, there ticket) bool { return there.Fields["labels"] == "planted" },
		},
		{
			name: kindLabelRemoved, inCopy: true, needs: "label", applies: hasLabels, found: "field labels: unsent",
			do:       func(s *subject) { s.here.set(s.key, "labels", "") },
			repaired: func(_ *subject, there ticket) bool { return there.Fields["labels"] == "" },
		},
		{
			name: kindReference, found: "reference parent: unsent",
			do:       func(s *subject) { s.here.setParent(s.key, s.parents[s.here]) },
			repaired: func(s *subject, there ticket) bool { return there.parent == s.parents[s.there] },
		},
	}
}

func recordKinds() []ticketKind {
	drop := func(s *subject) { s.here.drop(s.key) }
	isTold := func(s *subject, there ticket) bool {
		return s.there.endNotes[s.marker] == 1 && there.Fields["description"] == description && len(there.Comments) == 0
	}
	return []ticketKind{
		{
			name: kindExtraRecord, needs: "nothing", found: "extra_record: unsent",
			do:       func(s *subject) { s.key = s.here.insert("Planted " + s.marker) },
			repaired: func(_ *subject, there ticket) bool { return there.Key != "" },
		},
		{name: kindMissingRecord, do: drop, found: "missing_record: unsent", repaired: isTold},
		{name: kindMissingCopy, inCopy: true, do: drop, found: "missing_record: unsent", repaired: isTold},
	}
}

func commentKinds() []ticketKind {
	edit := func(s *subject) { s.here.rewriteComment(s.key, plantedText) }
	remove := func(s *subject) { s.here.rewriteComment(s.key, "") }
	journal := map[string]string{"servicenow": notRemoved}
	hasPlanted := func(_ *subject, there ticket) bool {
		return strings.Count(fmt.Sprint(there.Comments), plantedText) == 1
	}
	return []ticketKind{
		{name: "comment: extra", do: func(s *subject) { s.here.addComment(s.key, plantedText) }, found: "extra_entry comments: unsent", repaired: hasPlanted},
		{name: "comment: original edited", needs: "comment", do: edit, found: "entry comments: unsent", repaired: hasPlanted, stuck: journal, corrects: true},
		{
			name: "comment: original missing", needs: "comment", do: remove, found: "missing_entry comments: unsent", stuck: journal,
			repaired: func(s *subject, there ticket) bool {
				return !slices.ContainsFunc(there.Comments, func(c simkit.Comment) bool { return strings.Contains(c.Text, s.marker) })
			},
		},
		{name: "comment: copy edited", inCopy: true, needs: "comment", do: edit, found: "entry comments: held (" + copyChanged + ")", hold: copyChanged},
		{name: "comment: copy missing", inCopy: true, needs: "comment", do: remove, found: "missing_entry comments: held (" + copyChanged + ")", hold: copyChanged},
	}
}

func fileKinds() []ticketKind {
	replace := func(s *subject) { s.here.rewriteFile(s.key, []byte(plantedText)) }
	garble := func(s *subject) { s.here.rewriteFile(s.key, bytes.ToUpper(s.file().Content)) }
	hasDigests := func(here *tracker) bool { return here.Connector == "servicenow" }
	remove := func(s *subject) { s.here.rewriteFile(s.key, nil) }
	hasFile := func(there ticket, content string) bool {
		return slices.ContainsFunc(there.Files, func(f simkit.File) bool { return string(f.Content) == content })
	}
	hasPlanted := func(_ *subject, there ticket) bool { return hasFile(there, plantedText) }
	return []ticketKind{
		{
			name: kindExtraFile, found: "extra_entry attachments: unsent", repaired: hasPlanted,
			do: func(s *subject) {
				s.here.addFile(s.key, simkit.File{Name: "planted.log", Content: []byte(plantedText), Shown: true})
			},
		},
		{name: "file: original replaced", needs: "file", do: replace, found: "entry attachments: held (" + replaced + ")", hold: replaced},
		{name: kindSameSize, needs: "file", applies: hasDigests, do: garble, found: "entry attachments: held (" + replaced + ")", hold: replaced},
		{
			name: "file: copy replaced, same size", inCopy: true, needs: "file", applies: hasDigests, do: garble,
			found: "entry attachments: held (" + copyChanged + ")", hold: copyChanged,
		},
		{
			name: "file: original missing", needs: "file", do: remove, found: "missing_entry attachments: unsent",
			repaired: func(s *subject, there ticket) bool { return !hasFile(there, string(s.file().Content)) },
		},
		{name: "file: copy replaced", inCopy: true, needs: "file", do: replace, found: "entry attachments: held (" + copyChanged + ")", hold: copyChanged},
		{name: "file: copy missing", inCopy: true, needs: "file", do: remove, found: "missing_entry attachments: held (" + copyChanged + ")", hold: copyChanged},
	}
}

// setKey sets a key in a YAML file.
func setKey(t *testing.T, file, value string, path ...string) {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	edited, err := yamlfile.Set(string(text), value, path...)
	must(t, err)
	rig.WriteFile(t, file, edited)
}

// pair gives two companies the built-in pact and the ready bindings, with one more field for a reference.
func pair(t *testing.T, hub *rig.Server, trackers [2]*tracker) {
	t.Helper()
	for i, c := range trackers {
		c.Join(t, hub, []string{"acme", "globex"}[i])
		c.Agent.Entente("pact", "init", "ticket", "--members", "acme,globex")
		setKey(t, filepath.Join(c.Agent.Dir, "ticket.yaml"), "{type: ref}", "fields", "parent")
		args := []string{"config", "init", "--from", c.Connector, "--pact", "ticket.yaml", "--existing", "copy", "--yes"}
		for key, value := range c.Scope {
			args = append(args, "--scope", key+"="+value)
		}
		c.Agent.Entente(args...)
		path, _ := c.Binding(t)
		setKey(t, path, c.parentField, "fields", "parent")
		c.Agent.Entente("agent", "reload")
	}
	code := rig.InvitationCode(trackers[0].Agent.Entente("sync", "invite", "globex", "--pact", "ticket.yaml", "--yes"))
	trackers[1].Agent.Entente("sync", "accept", code, "--yes")
}

// create makes the ticket of a plant, as a user.
func (s *subject) create(t *testing.T, k *ticketKind) {
	t.Helper()
	origin := s.here
	if k.inCopy {
		origin = s.there
	}
	fields := map[string]string{"title": "Ticket " + s.marker, "description": description}
	switch k.needs {
	case "nothing":
		return
	case "label":
		fields["labels"] = "billing"
	case "assignee":
		fields["assignee"] = origin.Contractor
	}
	key, err := origin.System.Create(t.Context(), fields)
	must(t, err)
	switch k.needs {
	case "assignee": // ServiceNow would refuse an assigned ticket that is new
		must(t, origin.System.Edit(t.Context(), key, map[string]string{"status": origin.Start}))
	case "comment":
		must(t, origin.System.Comment(t.Context(), key, commentStart+s.marker, false))
	case "file":
		must(t, origin.System.Attach(t.Context(), key, s.file()))
	}
}

// isCopied reports whether a site has the ticket that create has made.
func (s *subject) isCopied(k *ticketKind, got ticket) bool {
	return map[string]bool{
		"nothing": true, "": got.Key != "", "label": got.Fields["labels"] != "", "assignee": got.Fields["assignee"] != "",
		"comment": len(got.Comments) > 0, "file": len(got.Files) > 0,
	}[k.needs]
}

var markerInTitle = regexp.MustCompile(`t\d+t`)

// byMarker returns all tickets of a system without the agent's notes, and sets endNotes.
func (c *tracker) byMarker(t *testing.T) map[string]ticket {
	t.Helper()
	all := map[string]ticket{}
	c.endNotes = map[string]int{}
	for _, one := range c.tickets() {
		marker := markerInTitle.FindString(one.Fields["title"])
		if _, exists := all[marker]; exists {
			t.Fatalf("%s has the ticket %s twice", c.Name, marker)
		}
		// The agent's links and internal notes name the partner's ticket.
		one.Links, one.Comments = nil, slices.DeleteFunc(one.Comments, func(c simkit.Comment) bool { return rig.IsLinkNote(c.Text) })
		count := len(one.Comments)
		one.Comments = slices.DeleteFunc(one.Comments, func(c simkit.Comment) bool {
			return rig.Shows(c.Text, wording.Ended(rig.AnyTicket, wording.Deleted, true)) || rig.Shows(c.Text, wording.Ended(rig.AnyTicket, wording.Deleted, false))
		})
		c.endNotes[marker] = count - len(one.Comments)
		if len(one.Comments) == 0 {
			one.Comments = nil
		}
		all[marker] = one
	}
	return all
}

// startTrackers pairs two ticket systems, and creates a ticket for each kind of difference in each.
func startTrackers(t *testing.T, hub *rig.Server, acme, globex *tracker) *scene {
	t.Helper()
	trackers := [2]*tracker{acme, globex}
	pair(t, hub, trackers)
	var now [2]map[string]ticket
	sc := &scene{read: func() any {
		now = [2]map[string]ticket{acme.byMarker(t), globex.byMarker(t)}
		return now
	}}
	parent := &subject{here: acme, marker: "t0t", parents: map[*tracker]connectors.Key{}}
	parent.create(t, &ticketKind{})
	copied := []func() bool{func() bool { return now[1][parent.marker].Key != "" }}
	var synced [2]map[string]ticket
	for i, here := range trackers {
		for _, k := range slices.Concat(recordKinds(), fieldKinds(), commentKinds(), fileKinds()) {
			if k.applies != nil && !k.applies(here) {
				continue
			}
			s := &subject{here: here, there: trackers[1-i], marker: fmt.Sprintf("t%dt", len(copied)), parents: parent.parents}
			s.create(t, &k)
			copied = append(copied, func() bool { return s.isCopied(&k, now[0][s.marker]) && s.isCopied(&k, now[1][s.marker]) })
			var planted ticket
			var holds [2]string
			holds[i], holds[1-i] = k.hold, k.stuck[s.there.Connector]
			found := []string{k.found}
			if k.name == kindExtraFile && slices.Contains([]string{"zendesk", "jira", "servicenow", "servicedeskplus"}, here.Connector) { // it comes with a comment
				found = []string{"extra_entry comments: unsent", k.found}
			}
			if k.name == kindStatus && here.Connector == "servicenow" { // it comes with close notes
				found = append(found, "extra_entry comments: unsent")
			}
			sc.plants = append(sc.plants, &plant{
				kind: k.name, site: i, found: found, holds: holds,
				do: func() (keys [2]string) {
					if synced[0] == nil {
						synced = sc.read().([2]map[string]ticket)
					}
					s.key = synced[i][s.marker].Key
					k.do(s)
					planted = here.byMarker(t)[s.marker]
					keys[i], keys[1-i] = string(s.key), string(synced[1-i][s.marker].Key)
					return keys
				},
				check: func() error {
					stays := k.repaired == nil || holds[1-i] != "" && !k.corrects
					switch got, there := now[i][s.marker], now[1-i][s.marker]; {
					case !reflect.DeepEqual(got, planted):
						return fmt.Errorf("the ticket went from %v to %v", planted, got)
					case stays && !reflect.DeepEqual(there, synced[1-i][s.marker]), !stays && !k.repaired(s, there):
						return fmt.Errorf("the ticket at the other site went from %v to %v", synced[1-i][s.marker], there)
					}
					return nil
				},
			})
		}
	}
	for done := range copied {
		rig.Eventually(t, fmt.Sprintf("the copy of the ticket t%dt", done), func() error {
			if now[0] == nil || !copied[done]() {
				sc.read()
				return fmt.Errorf("got %v and %v", now[0][fmt.Sprintf("t%dt", done)], now[1][fmt.Sprintf("t%dt", done)])
			}
			return nil
		})
	}
	for i, c := range trackers {
		parent.parents[c] = now[i][parent.marker].Key
		sc.sites[i] = site{system: c.title, agent: c.Agent}
	}
	sc.awaitIdle(t)
	for _, c := range trackers {
		if c.Redmine != nil { // it computes the priority of a parent, which verify therefore cannot compare
			c.Agent.Verify("--ack", "priority", "--sample", "1")
		}
	}
	// After each poll of these systems, the agent rereads a few tickets in turn, and would repair some differences first.
	for i, c := range trackers {
		if sc.sites[i].rarePolls = c.Connector != "jira"; sc.sites[i].rarePolls {
			must(t, c.Agent.Stop(time.Minute))
			for _, key := range []string{"poll", "idle_poll"} {
				setKey(t, filepath.Join(c.Agent.Dir, "agent.yaml"), "1h", "connections", c.Connector, key)
			}
			c.Agent.Start()
			c.Agent.Await("/readyz")
		}
	}
	return sc
}
