//go:build servers

package redmine

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/mention"
	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/crdt/value"
)

func serverEnv(s *realtest.RedmineServer) connectors.Env {
	return connectors.Env{
		Name: "redmine", URL: s.URL, RatePerSecond: 1000, Options: Options{CorrelationField: s.KeyField, Activity: "Development"},
		Auth: connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(s.Service.Token)},
	}
}

// TestServer covers what the conformance suite does not. The subtests share a
// server, because starting one takes seconds.
func TestServer(t *testing.T) {
	t.Parallel()
	s := realtest.Redmine(t)
	p := openProject(t, serverEnv(s), s.Project)
	t.Run("edit during first listing", func(t *testing.T) { testEditDuringFirstListing(t, s, p) })
	t.Run("all fields", func(t *testing.T) { testAllFields(t, s, p) })
	t.Run("create resolved", func(t *testing.T) { testCreateResolved(t, p) })
	t.Run("invalid values", func(t *testing.T) { testInvalidValues(t, s, p) })
	t.Run("names", func(t *testing.T) { testNames(t, s, p) })
	t.Run("workflow", func(t *testing.T) { testWorkflow(t, s) })
	t.Run("parents", func(t *testing.T) { testParents(t, p) })
	t.Run("trackers", func(t *testing.T) { testTrackers(t, s) })
	t.Run("files of notes", func(t *testing.T) { testFilesOfNotes(t, s, p) })
	t.Run("private and moved", func(t *testing.T) { testPrivateAndMoved(t, s, p) })
	t.Run("authors and mentions", func(t *testing.T) { testAuthorsAndMentions(t, s) })
	t.Run("limited roles", func(t *testing.T) { testLimitedRoles(t, s) })
	t.Run("public project", func(t *testing.T) { testPublicProject(t, s) })
	t.Run("wrong text format", func(t *testing.T) {
		userCreates(t, s, map[string]any{"subject": "format"})
		env := serverEnv(s)
		env.Options = Options{CorrelationField: s.KeyField, TextFormat: "markdown"}
		wantError(t, openProject(t, env, s.Project).Check(t.Context()), connectors.ClassInvalid, "options.text_format")
	})
	t.Run("basic auth", func(t *testing.T) {
		env := serverEnv(s)
		env.Auth = connectors.Auth{Method: connectors.AuthBasic, Username: s.Service.Login, Secret: connectors.NewSecret(s.Service.Password)}
		must(t, openProject(t, env, s.Project).Check(t.Context()))
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func userCreates(t *testing.T, s *realtest.RedmineServer, body map[string]any) connectors.Key {
	t.Helper()
	id, err := s.Create(t.Context(), s.Human, body)
	must(t, err)
	return connectors.Key(id)
}

func testEditDuringFirstListing(t *testing.T, s *realtest.RedmineServer, p *project) {
	const issues = 7
	var keys, listed []connectors.Key
	for i := range issues {
		keys = append(keys, userCreates(t, s, map[string]any{"subject": "issue " + strconv.Itoa(i)}))
	}
	var at connectors.Cursor
	pages := 0
	for more := true; more; pages++ {
		page := changes(t, p, at, 2)
		for _, item := range page.Items {
			listed = append(listed, item.Key)
		}
		if pages == 0 {
			must(t, s.Edit(t.Context(), s.Human, string(keys[0]), map[string]any{"subject": "edited"}))
		}
		at, more = page.Next, page.More
	}
	if !slices.Equal(listed, keys) || pages != (issues+1)/2+1 { // one page is for time entries
		t.Errorf("listed %v in %d pages, want %v", listed, pages, keys)
	}
	if !slices.ContainsFunc(changes(t, p, at, 0).Items, func(item connectors.Item) bool { return item.Key == keys[0] }) {
		t.Error("the issue that was edited during the listing is not listed after it")
	}
}

func testAllFields(t *testing.T, s *realtest.RedmineServer, p *project) {
	created := create(t, p, fields{"subject": value.Text("fields"), "assigned_to": value.Text(s.Human.Email), "Region": value.Text("north")})
	must(t, created.Err)
	before := read(t, p, created.Key)
	before.Partial = []connectors.Collection{connectors.Worklogs} // the response to a create has no spent_hours
	if !reflect.DeepEqual(created.Record, &before) {
		t.Errorf("create returned %+v, but a read returns %+v", created.Record, before)
	}
	want := fields{
		"parent": value.Text(string(userCreates(t, s, map[string]any{"subject": "parent"}))), "description": value.Text("text"),
		"status": value.Text("Resolved"), "priority": value.Text("Urgent"), "tracker": value.Text("Support"),
		"assigned_to": value.Text(s.Service.Email), "done_ratio": value.Int(40), "Region": value.Text("south"),
		"due_date": value.Date(time.Date(time.Now().Year()+2, 2, 28, 0, 0, 0, 0, time.UTC)), "Labels": connectors.SetOf([]string{"two words", "one"}),
	}
	must(t, update(t, p, created.Key, want).Err)
	rec, last := read(t, p, created.Key), map[string]connectors.Change{}
	for _, c := range rec.History {
		last[c.Field] = c
	}
	for field, v := range want {
		if c := last[field]; !rec.Fields[field].Equal(v) || !c.New.Equal(v) || !c.Old.Equal(before.Fields[field]) {
			t.Errorf("%s = %v, with history from %v to %v; want from %v to %v", field, rec.Fields[field], c.Old, c.New, before.Fields[field], v)
		}
	}
	if rec.CreatedBy.Email != s.Service.Email {
		t.Errorf("created by %+v", rec.CreatedBy)
	}
	must(t, update(t, p, created.Key, fields{"assigned_to": value.Text(before.People[s.Human.Email].ID)}).Err)
	cleared := fields{"assigned_to": value.Null(), "parent": value.Null(), "due_date": value.Null(), "Region": value.Null(), "Labels": value.Null()}
	must(t, update(t, p, created.Key, cleared).Err)
	rec = read(t, p, created.Key)
	for field := range cleared {
		if v, ok := rec.Fields[field]; !ok || !v.IsNull() {
			t.Errorf("%s = %v after it was cleared", field, v)
		}
	}
}

// The default workflow allows only New for a new issue.
func testCreateResolved(t *testing.T, p *project) {
	created := create(t, p, fields{"subject": value.Text("done"), "status": value.Text("Resolved")})
	must(t, created.Err)
	if got := read(t, p, created.Key).Fields["status"].AsText(); got != "Resolved" {
		t.Errorf("status = %s", got)
	}
}

func testInvalidValues(t *testing.T, s *realtest.RedmineServer, p *project) {
	key := userCreates(t, s, map[string]any{"subject": "invalid"})
	for field, v := range (fields{
		"subject": value.Null(), "Region": value.Text("west"), "assigned_to": value.Text("nobody@acme.example"),
		"done_ratio": value.Int(400), "status": value.Text("Unknown"), "Entente key": value.Text("x"),
		"due_date": value.Date(time.Date(1990, 1, 1, 0, 0, 0, 0, time.UTC)), "tracker": value.List(), "parent": value.Text("999999"),
	}) {
		wantError(t, update(t, p, key, fields{field: v}).Err, connectors.ClassInvalid, field)
	}
}

// Allowed statuses depend on the issue: one with an open subtask cannot be closed.
func testWorkflow(t *testing.T, s *realtest.RedmineServer) {
	env := serverEnv(s)
	env.Options = Options{ReadTransitions: true}
	p := openProject(t, env, s.Project)
	parent := userCreates(t, s, map[string]any{"subject": "parent"})
	child := userCreates(t, s, map[string]any{"subject": "child", "parent_issue_id": parent})
	for key, closable := range map[connectors.Key]bool{parent: false, child: true} {
		if next := read(t, p, key).Workflows[fieldStatus]["New"]; !slices.Contains(next, "In Progress") || slices.Contains(next, "Closed") != closable {
			t.Errorf("issue %s: next statuses %v, want closable = %t", key, next, closable)
		}
	}
	wantError(t, update(t, p, parent, fields{"status": value.Text("Closed")}).Err, connectors.ClassInvalid, "status")
}

func testPrivateAndMoved(t *testing.T, s *realtest.RedmineServer, p *project) {
	key := userCreates(t, s, map[string]any{"subject": "moved"})
	must(t, s.Edit(t.Context(), s.Admin, string(key), map[string]any{"is_private": true}))
	if !read(t, p, key).Restricted {
		t.Error("a private issue is not restricted")
	}
	must(t, s.NewProject(t.Context(), "other"))
	must(t, s.Edit(t.Context(), s.Admin, string(key), map[string]any{"project_id": "other"}))
	_, err := tryRead(t, p, key)
	wantError(t, err, connectors.ClassNotFound, "")
	wantError(t, update(t, p, key, fields{"subject": value.Text("x")}).Err, connectors.ClassNotFound, "")
}

func testFilesOfNotes(t *testing.T, s *realtest.RedmineServer, p *project) {
	for _, private := range []bool{false, true} {
		key := userCreates(t, s, map[string]any{"subject": "files"})
		must(t, s.AttachWithNote(t.Context(), s.Human, string(key), "a.txt", []byte("a"), "see the file", private))
		rec := read(t, p, key)
		if file := rec.Attachments()[0]; file.Internal != private || file.Comment != rec.Comments()[0].Key {
			t.Errorf("private %t: file %+v, notes %+v", private, file, rec.Comments())
		}
	}
}

func testAuthorsAndMentions(t *testing.T, s *realtest.RedmineServer) {
	for _, c := range []struct {
		account          realtest.Account
		author           string
		internal, isUser bool
	}{
		{s.Admin, s.Human.Email, false, true},
		{s.Admin, s.Human.Email, true, false},
		{s.Admin, "stranger@example.org", false, false},
		{s.Service, s.Human.Email, false, false},
	} {
		env := serverEnv(s)
		env.Auth.Secret = connectors.NewSecret(c.account.Token)
		p, text := openProject(t, env, s.Project), "Ask @"+s.Colleague.Name+" today."
		w := connectors.Write{
			Kind: connectors.WriteAddEntry, Key: userCreates(t, s, map[string]any{"subject": "authors"}), Collection: connectors.Comments,
			Entry: connectors.EntryInput{Body: text, Author: c.author, Mentions: true, Internal: c.internal},
		}
		for _, kind := range []connectors.WriteKind{connectors.WriteAddEntry, connectors.WriteUpdateEntry} {
			w.Kind = kind
			must(t, connectors.WriteOne(t.Context(), p, w).Err)
			rec, err := connectors.ReadOne(t.Context(), p, w.Key, connectors.Selection{})
			must(t, err)
			notes := rec.Comments()
			if len(notes) != 1 || !notes[0].Author.Self || (notes[0].Author.Name == s.Human.Name) != c.isUser || notes[0].Internal != c.internal ||
				!strings.Contains(notes[0].Body, "@"+s.Colleague.Login) || mention.Of(&rec).ToNames(notes[0].Body) != text {
				t.Fatalf("%s as %s for %s: got %+v", kind, c.account.Login, c.author, notes)
			}
			w.Entry.Key = notes[0].Key
		}
	}
}

// limitRoles gives the role of customers to the colleague, and one that can edit issues but add no notes to the service
// account. The colleague then answers the mail about a private note, which makes Redmine store the answer as private.
const limitRoles = `
project = Project.find_by!(:identifier => 'limited')
{'cy' => %i[view_issues add_issue_notes], 'entente' => %i[view_issues edit_issues edit_issue_notes view_private_notes]}.each do |login, permissions|
  member = project.members.find_by!(:user_id => User.find_by!(:login => login).id)
  member.update!(:roles => [Role.create!(:name => login, :permissions => permissions, :users_visibility => 'all')])
end
note = Journal.where(:journalized_id => project.issues.ids, :private_notes => true).last
Mailer.with_synched_deliveries do
  MailHandler.receive("From: cy@acme.example\nTo: redmine@acme.example\nSubject: Re\n" +
    "In-Reply-To: <redmine.journal-#{note.id}.20260101000000@acme.example>\n\n/unlink\n") or raise 'the mail was refused'
end`

func testLimitedRoles(t *testing.T, s *realtest.RedmineServer) {
	must(t, s.NewProject(t.Context(), "limited"))
	key := userCreates(t, s, map[string]any{"subject": "roles", "project_id": "limited"})
	must(t, s.Comment(t.Context(), s.Human, string(key), "public", false))
	must(t, s.Comment(t.Context(), s.Human, string(key), "/sync", true))
	_, err := s.RunScript(limitRoles, nil)
	must(t, err)

	p := openProject(t, serverEnv(s), "limited")
	rec, err := connectors.ReadOne(t.Context(), p, key, connectors.Selection{})
	must(t, err)
	notes := rec.Comments()
	if len(notes) != 3 || notes[1].Inbound || !notes[2].Internal || !notes[2].Inbound {
		t.Errorf("got %+v, want only the private note of the customer to be inbound", notes)
	}
	for _, w := range []connectors.Write{
		{Kind: connectors.WriteAddEntry, Entry: connectors.EntryInput{Body: "ignored"}},
		{Kind: connectors.WriteUpdateEntry, Entry: connectors.EntryInput{Key: notes[0].Key, Body: "secret", Internal: true}},
	} {
		w.Key, w.Collection = key, connectors.Comments
		if err := connectors.WriteOne(t.Context(), p, w).Err; connectors.ClassOf(err) != connectors.ClassDenied {
			t.Errorf("%s: got %v, want a denial", w.Kind, err)
		}
	}
}

func testPublicProject(t *testing.T, s *realtest.RedmineServer) {
	must(t, s.NewProject(t.Context(), "open"))
	check := func(when, identifier string, want bool) {
		t.Helper()
		got, err := openProject(t, serverEnv(s), identifier).Discover(t.Context())
		if err != nil || got.Public != want {
			t.Errorf("%s: Public is %v (%v), want %v", when, got.Public, err, want)
		}
	}
	run := func(script string) {
		t.Helper()
		_, err := s.RunScript(script, nil)
		must(t, err)
	}
	run(`Project.find('open').update!(:is_public => true)`)
	check("the server requires authentication", "open", false)
	run(`Setting.login_required = 0`)
	check("everybody can read", "open", true)
	check("private project", s.Project, false)
	run(`Role.anonymous.remove_permission!(:view_issues)`)
	check("Anonymous lacks the permission", "open", false)
}
