//go:build servers && long

package pair_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/pair"
)

// TestText checks e-mail, text formats, length limits and the order of comments. The
// subtests share the servers.
func TestText(t *testing.T) {
	p := newFixture(t, 12*time.Minute)
	must(t, p.EditConfig("pacts/tickets.yaml", "max: 200, required: true}", "max: 250, required: true}\n  due: {type: date}"))
	must(t, p.EditConfig("bindings/acme.yaml", "  title: subject\n", "  title: subject\n  due: due_date\n"))
	must(t, p.EditConfig("bindings/globex.yaml", "  title: Subject\n", "  title: Subject\n  due: Due\n"))
	issue := p.createIssue(t, "order")
	for i := range 6 { // Redmine accepts several notes within one second
		must(t, p.Redmine.Comment(p.ctx, p.Redmine.Human, issue, fmt.Sprint("note ", i+1), false))
	}
	must(t, p.Run(pair.Hub, pair.Acme, pair.Globex))
	t.Run("comment order", p.testOrder)
	t.Run("e-mail", p.testMail)
	t.Run("long subjects", p.testLongSubjects)
}

func (p fixture) testOrder(t *testing.T) {
	_, ticket := p.syncedContaining(t, "order")
	if len(ticket.Comments) != 6 {
		t.Fatalf("comments = %q", ticket.Comments)
	}
	for i, got := range ticket.Comments {
		if want := fmt.Sprintf("%s (Acme): note %d", p.Redmine.Human.Name, i+1); got != want {
			t.Errorf("comment %d is %q, want %q", i+1, got, want)
		}
	}
}

func (p fixture) testMail(t *testing.T) {
	mail := func(ticket, entity string) string {
		id, err := p.RT.Mail(p.ctx, ticket, "From: "+p.RT.Human.Email+"\nSubject: mail\nMIME-Version: 1.0\nContent-Type: "+entity)
		must(t, err)
		return id
	}
	id := mail("", "multipart/mixed; boundary=B\n\n--B\nContent-Type: text/html\n\n<p>It <b>smokes</b>.</p>\n"+
		"--B\nContent-Type: image/png\nContent-Transfer-Encoding: base64\n\niVBORw0KGgo=\n--B\nContent-Type: text/plain\n\nSince noon.\n--B--\n")
	mail(id, "text/html\n\n<p>Turn it <b>off</b></p>")
	mail(id, "text/plain\n\nif a<b and <eth0> is down")
	issue, _ := p.syncedContaining(t, "mail")
	if want := "It *smokes*.\n\nSince noon."; issue.Description != want {
		t.Errorf("description = %q, want %q", issue.Description, want)
	}
	// Redmine's Textile shows a "<" as typed, or needs an entity for it.
	unescape := strings.NewReplacer("&lt;", "<", "&#60;", "<", "&gt;", ">", "&#62;", ">")
	if c := issue.Comments; len(c) != 2 || !strings.HasSuffix(c[0], "Turn it *off*") || !strings.HasSuffix(unescape.Replace(c[1]), "if a<b and <eth0> is down") {
		t.Errorf("comments = %q", c)
	}
	files, err := p.Redmine.Files(p.ctx, p.Redmine.Human, issue.Key)
	if must(t, err); len(files) != 1 {
		t.Errorf("files = %q", files)
	}

	must(t, p.Redmine.Edit(p.ctx, p.Redmine.Human, issue.Key, map[string]any{"description": "It *burns*.", "due_date": "2027-03-01"}))
	issue, ticket := p.syncedContaining(t, "mail")
	if issue.Description != "It *burns*." || ticket.Description != "It burns." || len(issue.Comments)+len(issue.Internal) != 2 {
		t.Errorf("after an edit, acme has %+v and globex %+v", issue, ticket)
	}
	raw, err := p.RT.Ticket(p.ctx, p.RT.Human, id)
	if must(t, err); raw["Due"] != "2027-03-01T12:00:00Z" {
		t.Errorf("Due = %v", raw["Due"])
	}
}

func (p fixture) testLongSubjects(t *testing.T) {
	long := "long"
	for len(long) < 230 {
		long += fmt.Sprintf(" w%03d", len(long))
	}
	wide, over := "wide"+strings.Repeat("漢", 70), "over"+strings.Repeat("x", 250)
	for _, subject := range []string{long, wide, over} {
		p.createIssue(t, subject)
	}
	for word, want := range map[string][2]string{"long": {long, long[:200]}, "wide": {wide, wide[:199]}, "over": {over, over[:200]}} {
		if issue, ticket := p.syncedContaining(t, word); issue.Title != want[0] || ticket.Title != want[1] {
			t.Errorf("acme has %q and globex %q, want %q", issue.Title, ticket.Title, want)
		}
	}
	_, ticket := p.syncedContaining(t, "long")
	must(t, p.RT.Edit(p.ctx, p.RT.Human, ticket.Key, map[string]any{"Subject": "URGENT: " + ticket.Title}))
	if issue, _ := p.syncedContaining(t, "long"); issue.Title != "URGENT: "+long {
		t.Errorf("after an edit in RT, acme has %q", issue.Title)
	}
}
