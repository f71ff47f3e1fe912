//go:build servers && long

package up_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// confirm runs a command that shows a preview, and then confirms it.
func (e *escalation) confirm(args ...string) {
	e.Helper()
	preview, _ := e.in.Try(args...)
	confirmation := regexp.MustCompile(`(--confirm) (\w+)`).FindStringSubmatch(preview)
	if confirmation == nil {
		e.Fatalf("%q shows no preview:\n%s", args, preview)
	}
	e.in.Entente(append(args, confirmation[1:]...)...)
}

// issue returns the team's issue for which match is true.
func (e *escalation) issue(match func(day.Ticket) bool) day.Ticket {
	issues := e.tickets(e.team)
	return issues[slices.IndexFunc(issues, match)]
}

func (e *escalation) numberOf(issue connectors.Key) string {
	return e.issue(func(t day.Ticket) bool { return t.Key == issue }).Number
}

// countEntries returns how many comments and files each record of the two systems has.
func (e *escalation) countEntries() map[string]int {
	counts := map[string]int{}
	for side, c := range []*day.Company{e.desk, e.team} {
		for _, ticket := range e.tickets(c) {
			counts[fmt.Sprint(side, " ", ticket.Key)] = len(ticket.Comments) + len(ticket.Files)
		}
	}
	return counts
}

// The backup has a comment with a file. It lacks a second such comment, a change of the status, and a link that an operator made.
func TestRestoreAddsNoCommentAndFindsHandLinks(t *testing.T) {
	t.Parallel()
	for _, template := range []string{"escalate", "mirror"} {
		t.Run(template, func(t *testing.T) {
			t.Parallel()
			e := &escalation{T: t, desk: day.Simulate(t, "zendesk", false), team: day.Simulate(t, "jira", false)}
			e.in = start(t, rig.Binary(t), rig.Dir(t))
			e.in.Entente("sync", "create", e.in.addSystem("desk", e.desk), e.in.addSystem("team", e.team), "--template", template)
			share := func(title string) pair {
				key := e.newTicket(title, map[string]string{"escalate": "/escalate", "mirror": "A note"}[template])
				e.await(e.team, 1, title)
				return pair{key, e.issue(func(issue day.Ticket) bool { return issue.Fields["title"] == title }).Key}
			}
			crash, hang := share("Crash"), share("Hang")
			e.talk(crash, "before")
			e.settle()
			dir, backups := e.in.Dir, e.backUp()

			e.talk(crash, "unsaved")
			must(t, e.team.System.Attach(t.Context(), crash.issue, simkit.File{Name: "fix.txt", Content: []byte("fix"), Shown: true}))
			e.texts = append(e.texts, fmt.Sprint([]byte("fix")))
			must(t, e.team.System.Edit(t.Context(), crash.issue, map[string]string{"status": "In Progress"}))
			e.settle()
			e.confirm("record", "unlink", e.numberOf(hang.issue), "--system", "team")
			if template == "escalate" { // a mirror has no unshared issue, so it links the same issue again
				var err error
				hang.issue, err = e.team.System.Create(t.Context(), map[string]string{"title": "Known bug"})
				must(t, err)
			}
			e.confirm("record", "link", "desk:"+string(hang.ticket), e.numberOf(hang.issue), "--system", "team")
			e.talk(hang, "linked")
			e.settle()
			e.countNotes()
			before := e.countEntries()

			must(t, e.in.Kill())
			e.startRestored(dir, backups, "desk-team")
			for _, p := range []pair{crash, hang} {
				question := "Restored " + string(p.ticket) + "?"
				must(t, e.desk.System.Comment(t.Context(), p.ticket, question, false))
				e.texts = append(e.texts, question)
				before[fmt.Sprint(0, " ", p.ticket)]++
				before[fmt.Sprint(1, " ", p.issue)]++
			}
			e.settle()
			e.countNotes()
			if after := e.countEntries(); !maps.Equal(after, before) {
				t.Errorf("the records have %v entries, want %v:\n%v\n%v", after, before, e.tickets(e.desk), e.tickets(e.team))
			}
		})
	}
}
