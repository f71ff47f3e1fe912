package realtest

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os/exec"
	"strconv"
	"strings"
)

//go:embed scripts/redmine.ru
var redmineBoot []byte

const (
	redmineRoot     = "/usr/share/redmine"
	redmineDatabase = "/var/lib/dbconfig-common/sqlite3/redmine/instances/default/redmine_default"
)

// RedmineServer is a running Redmine. Its methods are safe for concurrent use.
type RedmineServer struct {
	*instance
	URL       string
	Project   string  // identifier of the project to sync
	KeyField  string  // custom field for the correlation key
	Service   Account // for the connector: a member, not an administrator
	Human     Account // for a user's edits: also a member
	Colleague Account // a second member, for assignments
	Admin     Account // for administrative changes
	api
}

// StartRedmine starts a Redmine with a project, a custom text field for the
// correlation key, the list fields "Region" (north, south) and "Labels" (several of
// one, two, two words, three, four), the activity "Development", and four accounts.
// ctx limits only the start. It returns ErrUnavailable if Redmine is not available.
func StartRedmine(ctx context.Context) (*RedmineServer, error) {
	in, err := newInstance("redmine", "redmine", redmineRoot, redmineDatabase, "/usr/bin/puma")
	if err != nil {
		return nil, err
	}
	s := &RedmineServer{
		instance: in, Project: "sync", KeyField: "Entente key",
		Service:   Account{"entente", "Entente Sync", "entente@acme.example", randomHex(20), randomHex(16)},
		Human:     Account{"ada", "Ada Acme", "ada@acme.example", randomHex(20), randomHex(16)},
		Colleague: Account{"cy", "Cy Acme", "cy@acme.example", randomHex(20), randomHex(16)},
		Admin:     Account{"root2", "Rita Root", "root@acme.example", randomHex(20), randomHex(16)},
	}
	if err = s.prepare(); err == nil {
		err = in.start(ctx, s.server, "/login")
	}
	if err != nil {
		in.terminate(true)
		return nil, fmt.Errorf("start redmine: %w", err)
	}
	s.URL = in.url()
	s.api = api{root: s.URL, header: "X-Redmine-API-Key"}
	return s, nil
}

func (s *RedmineServer) prepare() error {
	var people []object
	for _, a := range []Account{s.Service, s.Human, s.Admin, s.Colleague} {
		first, last, _ := strings.Cut(a.Name, " ")
		people = append(people, object{
			"login": a.Login, "first": first, "last": last, "email": a.Email, "token": a.Token, "password": a.Password,
			"admin": a == s.Admin, "in_tokyo": a == s.Service,
		})
	}
	plan, err := json.Marshal(object{"project": s.Project, "key_field": s.KeyField, "people": people})
	if err != nil {
		return err
	}
	if err := s.mkdir("config", "files", "public/plugin_assets"); err != nil {
		return err
	}
	for name, content := range map[string]string{
		"plan.json":             string(plan),
		"config.ru":             string(redmineBoot),
		"config/secret_key.txt": randomHex(32),
		"config/database.yml": "production:\n  adapter: sqlite3\n  encoding: utf8\n  timeout: 20000\n  pool: 8\n  database: " +
			s.path("db.sqlite") + "\n",
	} {
		if err := s.write(name, []byte(content)); err != nil {
			return err
		}
	}
	// Debian's Redmine keeps an instance's files in instances/NAME. A NAME with ".."
	// moves them to our directory.
	s.env = append(s.env, "RAILS_ENV=production", "REDMINE_INSTANCE="+strings.Repeat("../", 16)+strings.TrimPrefix(s.dir, "/"))
	return nil
}

func (s *RedmineServer) server(port int) (*exec.Cmd, error) {
	// config.ru fills the database, and can do so only once.
	if err := s.copyDatabase(redmineDatabase, "db.sqlite"); err != nil {
		return nil, err
	}
	address := "tcp://127.0.0.1:" + strconv.Itoa(port)
	// bundle exec would look for gems that Debian does not ship.
	cmd := s.command("/usr/bin/puma", "-q", "-b", address, "-t", "1:4", s.path("config.ru"))
	cmd.Dir = redmineRoot
	cmd.Env = append(cmd.Env, fmt.Sprintf("PUMA_INHERIT_0=%d:%s", listenerFD, address))
	return cmd, nil
}

// memberships is the list of a project's members.
type memberships struct {
	Memberships []struct {
		User struct {
			ID   int
			Name string
		}
		Roles []struct{ ID int }
	}
}

// NewProject creates another project with the same members and key field, for a
// test that needs an empty one.
func (s *RedmineServer) NewProject(ctx context.Context, identifier string) error {
	err := s.Call(ctx, s.Admin, http.MethodPost, "/projects.json", object{"project": object{
		"name": identifier, "identifier": identifier, "is_public": false, "tracker_ids": []int{1, 2, 3},
		"issue_custom_field_ids": []int{1}, // the key field is the first
	}}, nil)
	if err != nil {
		return err
	}
	var old memberships
	if err := s.get(ctx, s.Admin, "/projects/"+s.Project+"/memberships.json", nil, &old); err != nil {
		return err
	}
	for _, m := range old.Memberships {
		member := object{"user_id": m.User.ID, "role_ids": []int{m.Roles[0].ID}}
		err := s.Call(ctx, s.Admin, http.MethodPost, "/projects/"+identifier+"/memberships.json", object{"membership": member}, nil)
		if err != nil {
			return err
		}
	}
	return nil
}

// Members returns the user IDs of the project's members, by display name.
func (s *RedmineServer) Members(ctx context.Context) (map[string]int, error) {
	var out memberships
	err := s.get(ctx, s.Admin, "/projects/"+s.Project+"/memberships.json", nil, &out)
	ids := map[string]int{}
	for _, m := range out.Memberships {
		ids[m.User.Name] = m.User.ID
	}
	return ids, err
}

// Create creates an issue in the project as the account; fields uses the API's names
// ("subject", "status_id"). It returns the issue's id.
func (s *RedmineServer) Create(ctx context.Context, account Account, fields map[string]any) (string, error) {
	all := object{"project_id": s.Project, "tracker_id": 1}
	maps.Copy(all, fields)
	var created struct{ Issue struct{ ID int } }
	err := s.Call(ctx, account, http.MethodPost, "/issues.json", object{"issue": all}, &created)
	return strconv.Itoa(created.Issue.ID), err
}

// Edit changes fields of an issue as the account.
func (s *RedmineServer) Edit(ctx context.Context, account Account, issue string, fields map[string]any) error {
	return s.Call(ctx, account, http.MethodPut, "/issues/"+issue+".json", object{"issue": fields}, nil)
}

// Comment appends a note to an issue as the account.
func (s *RedmineServer) Comment(ctx context.Context, account Account, issue, body string, internal bool) error {
	return s.Edit(ctx, account, issue, object{"notes": body, "private_notes": internal})
}

// Attach attaches a file to an issue as the account.
func (s *RedmineServer) Attach(ctx context.Context, account Account, issue, name string, content []byte) error {
	return s.AttachWithNote(ctx, account, issue, name, content, "", false)
}

// AttachWithNote is like Attach, and adds a note in the same update unless that is empty.
func (s *RedmineServer) AttachWithNote(ctx context.Context, account Account, issue, name string, content []byte, note string, private bool) error {
	var created struct{ Upload struct{ Token string } }
	if err := s.send(ctx, account, http.MethodPost, "/uploads.json?filename="+url.QueryEscape(name), "application/octet-stream", content, &created); err != nil {
		return err
	}
	return s.Edit(ctx, account, issue, object{"notes": note, "private_notes": private, "uploads": []object{{"token": created.Upload.Token}}})
}

// AddWorklog logs time on an issue as the account.
func (s *RedmineServer) AddWorklog(ctx context.Context, account Account, issue string, seconds int64, comment string) error {
	return s.Call(ctx, account, http.MethodPost, "/time_entries.json", object{"time_entry": object{
		"issue_id": issue, "hours": float64(seconds) / 3600, "comments": comment, "activity_id": 9, // Development, of Redmine's default data
	}}, nil)
}

// Files returns the content of an issue's attachments by file name.
func (s *RedmineServer) Files(ctx context.Context, account Account, issue string) (map[string][][]byte, error) {
	var out struct {
		Issue struct {
			Attachments []struct {
				ID   int
				Name string `json:"filename"`
			}
		}
	}
	if err := s.get(ctx, account, "/issues/"+issue+".json", url.Values{"include": {"attachments"}}, &out); err != nil {
		return nil, err
	}
	files := map[string][][]byte{}
	for _, a := range out.Issue.Attachments {
		var content []byte
		if err := s.get(ctx, account, "/attachments/download/"+strconv.Itoa(a.ID), nil, &content); err != nil {
			return nil, err
		}
		files[a.Name] = append(files[a.Name], content)
	}
	return files, nil
}

// DeleteEntry deletes an entry as the administrator: a note ("journals"), a time
// entry ("time_entries") or a file ("attachments").
func (s *RedmineServer) DeleteEntry(ctx context.Context, resource, id string) error {
	if resource == "journals" {
		return s.Call(ctx, s.Admin, http.MethodPut, "/journals/"+id+".json", object{"journal": object{"notes": ""}}, nil)
	}
	return s.Call(ctx, s.Admin, http.MethodDelete, "/"+resource+"/"+id+".json", nil, nil)
}

// Issue returns an issue with its journals, as the API returns it to the account.
func (s *RedmineServer) Issue(ctx context.Context, account Account, issue string) (map[string]any, error) {
	var out struct{ Issue object }
	err := s.get(ctx, account, "/issues/"+issue+".json", url.Values{"include": {"journals"}}, &out)
	return out.Issue, err
}

// Issues returns all issues of the project, open and closed, oldest first.
func (s *RedmineServer) Issues(ctx context.Context, account Account) ([]map[string]any, error) {
	var all []object
	for {
		var page struct {
			Issues     []object
			TotalCount int `json:"total_count"`
		}
		query := url.Values{
			"project_id": {s.Project}, "status_id": {"*"}, "sort": {"id"}, "limit": {"100"}, "offset": {strconv.Itoa(len(all))},
		}
		if err := s.get(ctx, account, "/issues.json", query, &page); err != nil {
			return nil, err
		}
		all = append(all, page.Issues...)
		if len(all) >= page.TotalCount || len(page.Issues) == 0 {
			return all, nil
		}
	}
}

// Delete deletes an issue as the administrator.
func (s *RedmineServer) Delete(ctx context.Context, issue string) error {
	return s.Call(ctx, s.Admin, http.MethodDelete, "/issues/"+issue+".json", nil, nil)
}

// RunScript runs Ruby code with the application loaded and the server's database, as
// "rails runner" would. It returns the standard output.
func (s *RedmineServer) RunScript(script string, input []byte) ([]byte, error) {
	cmd := s.command("/usr/bin/ruby", "-E", "UTF-8", "-r", redmineRoot+"/config/environment", "-e", script)
	cmd.Dir = redmineRoot
	cmd.Stdin = bytes.NewReader(input)
	return runScript(context.Background(), cmd)
}

// DatabaseFile is the application's SQLite database.
func (s *RedmineServer) DatabaseFile() string { return s.path("db.sqlite") }

// FilesDir is where the application stores the content of attachments.
func (s *RedmineServer) FilesDir() string { return s.path("files") }
