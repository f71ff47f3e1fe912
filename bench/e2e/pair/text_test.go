//go:build system && !short

package pair_test

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/pair"
)

type textPair struct {
	*pair.Pair
	ctx context.Context
}

// TestText checks e-mail, text formats, length limits and the order of comments. The
// subtests share the servers.
func TestText(t *testing.T) {
	ctx, servers := pair.StartForTest(t, filepath.Join("..", "..", ".."), 0, 12*time.Minute)
	p := textPair{servers, ctx}
	must(t, p.EditConfig("pacts/tickets.yaml", "max: 200, required: true}", "max: 250, required: true}\n  due: {type: date}"))
	must(t, p.EditConfig("bindings/acme.yaml", "  title: subject\n", "  title: subject\n  due: due_date\n"))
	must(t, p.EditConfig("bindings/globex.yaml", "  title: Subject\n", "  title: Subject\n  due: Due\n"))
	issue := p.newIssue(t, map[string]any{"subject": "order"})
	for i := range 6 { // Redmine accepts several notes within one second
		must(t, p.Redmine.Comment(ctx, p.Redmine.Human, issue, fmt.Sprint("note ", i+1), false))
	}
	must(t, p.Run(pair.Hub, pair.Acme, pair.Globex))
	t.Run("comment order", p.testOrder)
	t.Run("e-mail", p.testMail)
	t.Run("long subjects", p.testLongSubjects)
}

func (p textPair) newIssue(t *testing.T, fields map[string]any) string {
	t.Helper()
	id, err := p.Redmine.Create(p.ctx, p.Redmine.Human, fields)
	must(t, err)
	return id
}

func (p textPair) settled(t *testing.T, word string) (acme, globex pair.Ticket) {
	t.Helper()
	waitIdle(p.ctx, t, p.Pair)
	issues, tickets := readBoth(p.ctx, t, p.Pair)
	titled := func(ticket pair.Ticket) bool { return strings.Contains(ticket.Title, word) }
	i, j := slices.IndexFunc(issues, titled), slices.IndexFunc(tickets, titled)
	if i < 0 || j < 0 {
		t.Fatalf("%q is missing: acme has %+v, globex %+v", word, issues, tickets)
	}
	return issues[i], tickets[j]
}

func (p textPair) testOrder(t *testing.T) {
	_, ticket := p.settled(t, "order")
	if len(ticket.Comments) != 6 {
		t.Fatalf("comments = %q", ticket.Comments)
	}
	for i, got := range ticket.Comments {
		want := fmt.Sprintf(`^%s \(acme, \d{4}-\d\d-\d\d \d\d:\d\d UTC\):\n\nnote %d$`, p.Redmine.Human.Name, i+1)
		if !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("comment %q does not match %s", got, want)
		}
	}
}

func (p textPair) testMail(t *testing.T) {
	mail := func(ticket, entity string) string {
		id, err := p.RT.Mail(p.ctx, ticket, "From: "+p.RT.Human.Email+"\nSubject: mail\nMIME-Version: 1.0\nContent-Type: "+entity)
		must(t, err)
		return id
	}
	id := mail("", "multipart/mixed; boundary=B\n\n--B\nContent-Type: text/html\n\n<p>It <b>smokes</b>.</p>\n"+
		"--B\nContent-Type: image/png\nContent-Transfer-Encoding: base64\n\niVBORw0KGgo=\n--B\nContent-Type: text/plain\n\nSince noon.\n--B--\n")
	mail(id, "text/html\n\n<p>Turn it <b>off</b></p>")
	mail(id, "text/plain\n\nif a<b and <eth0> is down")
	issue, _ := p.settled(t, "mail")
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
	issue, ticket := p.settled(t, "mail")
	if issue.Description != "It *burns*." || ticket.Description != "It burns." || len(issue.Comments)+len(issue.Internal) != 2 {
		t.Errorf("after an edit, acme has %+v and globex %+v", issue, ticket)
	}
	raw, err := p.RT.Ticket(p.ctx, p.RT.Human, id)
	if must(t, err); raw["Due"] != "2027-03-01T12:00:00Z" {
		t.Errorf("Due = %v", raw["Due"])
	}
}

func (p textPair) testLongSubjects(t *testing.T) {
	long := "long"
	for len(long) < 230 {
		long += fmt.Sprintf(" w%03d", len(long))
	}
	wide, over := "wide"+strings.Repeat("漢", 70), "over"+strings.Repeat("x", 250)
	for _, subject := range []string{long, wide, over} {
		p.newIssue(t, map[string]any{"subject": subject})
	}
	for word, want := range map[string][2]string{"long": {long, long[:200]}, "wide": {wide, wide[:199]}, "over": {over, over[:200]}} {
		if issue, ticket := p.settled(t, word); issue.Title != want[0] || ticket.Title != want[1] {
			t.Errorf("acme has %q and globex %q, want %q", issue.Title, ticket.Title, want)
		}
	}
	_, ticket := p.settled(t, "long")
	must(t, p.RT.Edit(p.ctx, p.RT.Human, ticket.Key, map[string]any{"Subject": "URGENT: " + ticket.Title}))
	if issue, _ := p.settled(t, "long"); issue.Title != "URGENT: "+long {
		t.Errorf("after an edit in RT, acme has %q", issue.Title)
	}
}
