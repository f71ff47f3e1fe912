package profilesim

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// gitLab follows https://docs.gitlab.com/api/: issues, notes, members and project_markdown_uploads.
type gitLab struct{ *Store }

var (
	gitLabUnsafeName = regexp.MustCompile(`[^\pL\pN_.+-]`)
	gitLabClose      = regexp.MustCompile(`(?mi)^/close\s*$`)
)

func serveGitLab(s *Store) {
	g := gitLab{s}
	s.authorization, s.statuses, s.touchInterval = bearer, []string{"opened", "closed"}, time.Minute
	s.failure = func(status int, field, message string) any {
		return object{"message": fmt.Sprint(status, " ", field, " ", message)}
	}
	s.addressOf = func(f *file) string {
		return fmt.Sprintf("/uploads/%032d/%s", f.id, gitLabUnsafeName.ReplaceAllString(f.name, "_"))
	}

	const project, issue = "/api/v4/projects/{project}", "/api/v4/projects/{project}/issues/{issue}"
	s.handle("GET /api/v4/user", func(c *call) any { return g.showUser(c.user) })
	s.handle("GET /api/v4/projects", func(c *call) any { return paged(c, []string{s.project, OtherProject}, g.showProject) })
	s.handle("GET "+project, func(c *call) any { return g.showProject(g.projectOf(c)) })
	s.handle("GET "+project+"/members/all", func(c *call) any { return paged(c, users, g.showUser) })
	s.handle("GET "+project+"/issues", func(c *call) any {
		author := findUser(c.Param("author_id"))
		all := lists.Filter(s.changed(g.projectOf(c), c.Param("updated_after")), func(t *ticket) bool { return author == nil || t.author == author })
		return paged(c, ordered(all, c.Param("sort")), g.show)
	})
	s.handle("POST "+project+"/issues", func(c *call) any {
		only(c.body, "title", "description", "labels", "assignee_ids", "due_date")
		return g.write(c, ticket{project: g.projectOf(c), author: c.user})
	})
	s.handle("GET "+issue, func(c *call) any { return g.show(g.issue(c)) })
	s.handle("PUT "+issue, func(c *call) any {
		s.addNote(g.issue(c), note{author: c.user, body: "changed the issue", event: true})
		return g.write(c, *g.issue(c))
	})
	s.handle("DELETE "+issue, func(c *call) any {
		g.issue(c).deleted = true
		return nil
	})
	s.handle("GET "+issue+"/notes", func(c *call) any { return paged(c, ordered(g.issue(c).notes, c.Param("sort")), g.showNote) })
	s.handle("POST "+issue+"/notes", func(c *call) any {
		only(c.body, "body", "internal")
		t := g.issue(c)
		return g.showNote(s.addNote(t, note{author: c.user, body: g.runQuickActions(t, c.body["body"]), internal: c.body["internal"] == true}))
	})
	s.handle("PUT "+issue+"/notes/{note}", func(c *call) any {
		return g.showNote(s.editNote(s.note(c.PathValue("note")), g.runQuickActions(g.issue(c), c.body["body"])))
	})
	s.handle("DELETE "+issue+"/notes/{note}", func(c *call) any {
		s.deleteNote(s.note(c.PathValue("note")))
		return nil
	})
	s.handle("POST "+project+"/uploads", func(c *call) any {
		f := s.upload(c, "file")
		address := s.addressOf(f)
		return object{"id": f.id, "alt": f.name, "url": address, "full_path": "/-/project/7" + address, "markdown": "[" + f.name + "](" + address + ")"}
	})
	s.handle("GET "+project+"/uploads/{secret}/{name}", func(c *call) any {
		f := found(s.files[number(c.PathValue("secret"))])
		requireFound(strings.HasSuffix(c.URL.Path, s.addressOf(f)))
		return f
	})
}

func (g gitLab) projectOf(c *call) string { return g.knownProject(c.PathValue("project")) }

func (g gitLab) issue(c *call) *ticket {
	t := g.liveTicket(c.PathValue("issue"))
	requireFound(t.project == g.projectOf(c))
	return t
}

// runQuickActions returns a text without them. It knows only /close.
func (gitLab) runQuickActions(t *ticket, v any) string {
	body := strings.ReplaceAll(text(v), "\r", "")
	if gitLabClose.MatchString(body) {
		t.status = 1
	}
	return strings.TrimRight(gitLabClose.ReplaceAllString(body, ""), " \n")
}

func (g gitLab) write(c *call, t ticket) object {
	for name, v := range c.body {
		switch name {
		case "title":
			t.title = strings.TrimSpace(text(v))
		case "description":
			t.body = g.runQuickActions(&t, v)
		case "state_event":
			t.status = slices.Index([]string{"reopen", "close"}, text(v))
			require(t.status >= 0, name, "does not have a valid value")
		case "assignee_ids":
			t.assignee = findUser(strings.Join(texts(v), ""))
		case "due_date":
			if t.due = v; v == "" {
				t.due = nil
			}
		case "labels":
			t.labels = texts(v)
		case "add_labels":
			t.labels = slices.Concat(t.labels, texts(v))
		case "remove_labels":
			t.labels = simkit.Except(t.labels, texts(v)...)
		}
	}
	require(t.title != "" && utf8.RuneCountInString(t.title) <= 255, "title", "is missing or too long")
	return g.show(g.save(t))
}

func (gitLab) showProject(name string) object {
	return object{"id": 7, "path_with_namespace": name, "visibility": "private"}
}

func (gitLab) showUser(u *user) object {
	shown := object{"id": u.id, "username": u.login, "name": u.name, "state": "active", "public_email": u.email}
	if u == syncUser {
		shown["public_email"] = nil
	}
	return shown
}

func (g gitLab) show(t *ticket) object {
	return object{
		"id": t.id + 5000, "iid": t.id, "project_id": 7, "title": t.title, "description": t.body, "state": g.statuses[t.status],
		"labels": append([]string{}, t.labels...), "author": g.showUser(t.author), "assignees": simkit.Map(simkit.Except([]*user{t.assignee}, nil), g.showUser),
		"created_at": stamp(t.created), "updated_at": stamp(t.updated), "confidential": t.confidential, "due_date": t.due, "moved_to_id": nil, "milestone": nil,
		"web_url": g.origin + "/" + t.project + "/-/issues/" + text(t.id),
	}
}

func (g gitLab) showNote(n *note) object {
	return object{
		"id": n.id, "body": n.body, "author": g.showUser(n.author), "created_at": stamp(n.created), "updated_at": stamp(n.updated),
		"system": n.event, "internal": n.internal,
	}
}
