// Package githubsim simulates the parts of GitHub's REST and GraphQL APIs that
// concern issues. It serves them both as github.com does and under /api/v3 and
// /api/graphql, as GitHub Enterprise Server does.
//
// It is not GitHub. It follows https://docs.github.com/rest and
// https://docs.github.com/graphql. Where they are silent, it does what is harder
// for a client: editing a comment or changing a parent or a type leaves the issue's
// updated_at alone.
//
// Within connectors, it may import connectors, kit/... and simkit.
package githubsim

import (
	"cmp"
	"crypto/rsa"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/vektah/gqlparser/v2/ast"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The data that a new simulator starts with.
const (
	// Repository is the default repository.
	Repository = "globex/app"
	// CertifyRepository is an empty repository for "entente connector certify".
	CertifyRepository = "globex/entente-certify"
	// ReleaseTag names the release that every repository has.
	ReleaseTag = "attachments"

	// SyncLogin has the role Write in all repositories, as the staff have. UserToken belongs to
	// simkit.People.User, who administers them. ReaderLogin can only read, open issues and comment.
	SyncLogin, SyncToken     = "entente-sync", "simulated-sync-token"
	UserToken                = "simulated-user-token"
	ReaderLogin, ReaderToken = "visitor", "simulated-reader-token"

	// AppSlug and InstallationID identify the app of [GitHub.InstallApp].
	AppSlug        = "entente-app"
	InstallationID = 4711
)

// Definition returns the simulator's definition. Its Tracker is a [*GitHub].
func Definition() simkit.Definition {
	return simkit.Definition{
		Name:      "github",
		Connector: "github",
		Company:   "proseware",
		Options:   map[string]string{"attachment_release": ReleaseTag},
		Scope:     map[string]string{"repository": Repository},
		SyncAuth:  simkit.TokenAuth(SyncToken),
		UserAuth:  simkit.TokenAuth(UserToken),
		Terms:     simkit.Terms{"status": {"in_progress": "open", "done": "closed"}, "assignee": {simkit.Contractor.Email: simkit.Contractor.Login}},
		New:       func(s *simkit.Server) simkit.Tracker { return newGitHub(s) },
	}
}

// GitHub is the simulator's state. Use it only inside simkit.Server.Use.
type GitHub struct {
	// WebURL is the address at which the simulator is served. Only AttachFile needs it.
	WebURL string

	server *simkit.Server
	lastID int64
	users  []*user
	types  []*issueType // nil on a server without them
	tokens map[string]token
	repos  map[string]*repository // by full name in lower case
	issues map[int64]*issue       // by id, without deleted and transferred ones

	uploads map[string][]byte // by path
	queries map[string]*ast.QueryDocument

	appClientID string
	appKey      *rsa.PublicKey
}

func newGitHub(s *simkit.Server) *GitHub {
	// Ids start above 2^31, as real ones do.
	g := &GitHub{server: s, lastID: 3_000_000_000, repos: map[string]*repository{}, issues: map[int64]*issue{}}
	g.queries = map[string]*ast.QueryDocument{}
	users := []user{{login: SyncLogin, name: "Entente Sync", push: true}}
	for i, p := range s.People().Staff {
		if p.Hidden { // GitHub shows nobody's address, and these profiles have no name either
			p.Name = ""
		}
		users = append(users, user{login: p.Login, name: p.Name, push: !p.Inactive, admin: i == 0})
	}
	for _, u := range append(users, user{login: ReaderLogin}, user{login: AppSlug + "[bot]", push: true, admin: true, bot: true}) {
		u.id = g.nextID()
		g.users = append(g.users, &u)
	}
	g.tokens = map[string]token{
		SyncToken: {user: g.user(SyncLogin)}, UserToken: {user: g.person()}, ReaderToken: {user: g.user(ReaderLogin)},
	}
	for _, name := range []string{"Task", "Bug", "Feature"} {
		g.AddIssueType(name)
	}
	g.AddRepository(Repository)
	g.AddRepository(CertifyRepository)
	g.uploads = map[string][]byte{}
	g.route()
	g.routeUploads()
	return g
}

func (g *GitHub) nextID() int64 {
	g.lastID++
	return g.lastID
}

// now returns the time in whole seconds, which is all that GitHub shows.
func (g *GitHub) now() time.Time { return g.server.Now().UTC().Truncate(time.Second) }

func (g *GitHub) user(login string) *user {
	return lists.Find(g.users, func(u *user) bool { return strings.EqualFold(u.login, login) })
}

// person returns the account of the Tracker.
func (g *GitHub) person() *user { return g.user(g.server.People().User().Login) }

func (g *GitHub) isAdmin(u *user) bool { return u.admin || u.login == SyncLogin && g.server.Admin }

// AddRepository adds an empty repository "owner/name" with the milestones v1.0
// and v2.0, the default labels and the release [ReleaseTag].
func (g *GitHub) AddRepository(name string) {
	r := &repository{id: g.nextID(), name: name, created: g.now(), releaseID: g.nextID()}
	r.comments, r.assets = map[int64]*comment{}, map[int64]*asset{}
	for i, title := range []string{"v1.0", "v2.0"} {
		r.milestones = append(r.milestones, &milestone{id: g.nextID(), number: i + 1, title: title})
	}
	// https://docs.github.com/issues/using-labels-and-milestones-to-track-work/managing-labels#about-default-labels
	for text := range strings.SplitSeq("bug,documentation,duplicate,enhancement,good first issue,help wanted,invalid,question,wontfix", ",") {
		r.labels = append(r.labels, &label{g.nextID(), text})
	}
	g.repos[strings.ToLower(name)] = r
}

// RenameRepository renames the default repository. Its old name redirects.
func (g *GitHub) RenameRepository(name string) {
	g.repos[Repository].name = name
	g.repos[strings.ToLower(name)] = g.repos[Repository]
}

// DisableIssues turns off the issues of the default repository.
func (g *GitHub) DisableIssues() { g.repos[Repository].issuesDisabled = true }

// MakePublic makes the default repository report that it is public. Calls still need a token.
func (g *GitHub) MakePublic() { g.repos[Repository].public = true }

// InstallApp installs a GitHub App that signs its JWTs with the private half of key.
func (g *GitHub) InstallApp(clientID string, key *rsa.PublicKey) {
	g.appClientID, g.appKey = clientID, key
}

// AddPullRequest opens a pull request in the default repository. Pull requests
// share their numbers and most REST endpoints with issues.
func (g *GitHub) AddPullRequest(title string) connectors.Key {
	is := g.addIssue(g.repos[Repository], g.person())
	is.title, is.pullRequest = title, true
	return is.key()
}

// Delete deletes an issue of the default repository.
func (g *GitHub) Delete(key connectors.Key) error {
	is, err := g.lookup(key)
	if err != nil {
		return err
	}
	g.deleteIssue(is, g.person())
	return nil
}

// Transfer moves an issue of the default repository to another one.
func (g *GitHub) Transfer(key connectors.Key, repository string) error {
	is, err := g.lookup(key)
	if err != nil {
		return err
	}
	to := g.repos[strings.ToLower(repository)]
	if to == nil {
		return fmt.Errorf("no repository %s", repository)
	}
	moved := g.addIssue(to, is.author)
	moved.title, moved.body, moved.closed, moved.reason, moved.created = is.title, is.body, is.closed, is.reason, is.created
	for _, c := range is.comments {
		copied := &comment{g.nextID(), moved, c.author, c.body, c.created, c.updated, c.minimized}
		moved.comments, to.comments[copied.id] = append(moved.comments, copied), copied
	}
	g.notify(is, g.person(), "issues", "transferred", nil)
	g.removeIssue(is)
	is.movedTo = moved
	return nil
}

func (g *GitHub) lookup(key connectors.Key) (*issue, error) {
	number, _ := strconv.Atoi(string(key)) // 0 is no issue
	is := g.repos[Repository].issue(number)
	if is == nil || is.gone {
		return nil, fmt.Errorf("no issue #%s", key)
	}
	return is, nil
}

// Tickets implements simkit.Tracker.
func (g *GitHub) Tickets() []simkit.Ticket {
	var tickets []simkit.Ticket
	for _, is := range g.repos[Repository].issues {
		if is.gone || is.pullRequest {
			continue
		}
		t := simkit.Ticket{Key: is.key(), Number: "#" + string(is.key()), Fields: map[string]string{
			"title": is.title, "description": visibleText(is.body), "status": is.state(), "assignee": "",
			"labels": strings.Join(slices.Sorted(slices.Values(labelNames(is.labels))), ","),
		}}
		if len(is.assignees) > 0 {
			t.Fields["assignee"] = is.assignees[0].login
		}
		for _, c := range is.comments {
			t.Comments = append(t.Comments, simkit.Comment{Author: cmp.Or(c.author.name, c.author.login), Text: visibleText(c.body)})
		}
		tickets = append(tickets, t)
	}
	return tickets
}

// Choices implements simkit.Tracker.
func (g *GitHub) Choices() map[string][]string {
	return map[string][]string{
		"status":   {"open", "closed"},
		"assignee": g.server.People().Logins(),
	}
}

// Create implements simkit.Tracker.
func (g *GitHub) Create(fields map[string]string) (connectors.Key, error) {
	p, err := patchOf(fields)
	if err != nil {
		return "", err
	}
	is, invalid := g.createIssue(g.repos[Repository], g.person(), p)
	if invalid != nil {
		return "", invalid
	}
	return is.key(), g.editParent(is, fields)
}

// Edit implements simkit.Tracker. A new description replaces only the visible
// text, and keeps an HTML comment at its end. fields may also have a "type" and the
// Key of a "parent"; "" removes them.
func (g *GitHub) Edit(key connectors.Key, fields map[string]string) error {
	is, err := g.lookup(key)
	if err != nil {
		return err
	}
	p, err := patchOf(fields)
	if err != nil {
		return err
	}
	if hidden := hiddenSuffix.FindString(is.body); p.Body.set && hidden != "" {
		p.Body.value = strings.TrimPrefix(p.Body.value+"\n\n"+strings.TrimSpace(hidden), "\n\n")
	}
	if invalid := g.updateIssue(is, g.person(), p); invalid != nil {
		return invalid
	}
	return g.editParent(is, fields)
}

// Comment implements simkit.Tracker.
func (g *GitHub) Comment(key connectors.Key, text string) error {
	is, err := g.lookup(key)
	if err != nil {
		return err
	}
	if invalid := validateComment(text); invalid != nil {
		return invalid
	}
	g.addComment(is, g.person(), text)
	return nil
}

// Minimize hides the comments of an issue that have the given text. It updates nothing else.
func (g *GitHub) Minimize(key connectors.Key, text string) error {
	is, err := g.lookup(key)
	if err != nil {
		return err
	}
	for _, c := range is.comments {
		c.minimized = c.minimized || c.body == text
	}
	return nil
}

func patchOf(fields map[string]string) (patch, error) {
	var p patch
	for name, text := range fields {
		list := simkit.Except(strings.Split(text, ","), "")
		switch name {
		case "title":
			p.Title = some(text)
		case "description":
			p.Body = some(text)
		case "status":
			p.State = some(cmp.Or(text, "open"))
		case "labels":
			p.Labels = some(simkit.Map(list, strings.TrimSpace))
		case "assignee":
			p.Assignees = some(list)
		case "type":
			p.Type = some(text)
		case "parent": // see editParent
		default:
			return p, fmt.Errorf("GitHub issues have no field %q", name)
		}
	}
	return p, nil
}
