//go:build servers && long

package stories

import (
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// The story follows the manual's steps for a ticket that was copied although the other side had it, and for a change of account.
func TestRepairsOfAMirror(t *testing.T) {
	s := newStory(t, "repairs-gitea-redmine.md")
	developers, operations := newGitea(t), newRedmine(t)
	s.begin("Repairing a mirror", "Acme mirrors Gitea and Redmine. At first, Entente uses Grace Okafor's personal token for Gitea.")
	service := developers.Secret
	developers.Secret = developers.Gitea.Human.Token
	s.syncOwn("mirror", developers, operations)

	s.day("Both teams enter the same problem")
	bug := s.open(developers, "Checkout fails with a saved card", "Paying with a saved card returns HTTP 500.")
	s.comment(developers, bug, "It began with release 4.2.")
	report := s.open(operations, "Customers cannot pay", "Three customers have called since noon.")
	s.comment(operations, report, "Here is what one of them saw.", textFile("error.txt"))
	s.settle()
	s.do("The administrator unlinks both copies, and links Gitea #1 with Redmine #2.", func() {
		s.confirm(developers.Agent, "record", "unlink", "redmine:2")
		s.confirm(developers.Agent, "record", "unlink", "redmine:1")
		s.confirm(developers.Agent, "record", "link", "gitea:1", "2")
	})

	s.day("Entente gets a service account")
	s.post(operations, report, message{files: []file{textFile("payments.log")}})
	s.settle()
	s.do("The administrator enters the token of a service account for Gitea.", func() {
		listed, err := developers.API.ListConnections(t.Context(), &adminv1.ListConnectionsRequest{})
		rig.Must(t, err)
		saved, err := developers.API.SaveConnection(t.Context(), &adminv1.SaveConnectionRequest{Name: "gitea", Secret: service, Revision: listed.Revision})
		if err != nil || len(saved.Problems) > 0 {
			t.Fatal(saved, err)
		}
	})
	s.comment(developers, bug, "The fix is in release 4.2.1.")
	s.settle()
	s.comment(operations, report, "Payments work again.")
	s.end()
}

var confirmation = regexp.MustCompile(`--confirm \w+`)

// confirm runs a command that shows a preview, and then runs it again with the confirmation that the preview suggests.
func (s *story) confirm(agent *rig.Server, args ...string) {
	s.t.Helper()
	agent.Entente(append(args, strings.Fields(confirmation.FindString(agent.Entente(args...)))...)...)
	s.settle()
}
