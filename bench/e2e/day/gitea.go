package day

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// RealGitea starts a real Gitea with the private repository entente/app, for the duration of the test.
func RealGitea(t *testing.T) *Company {
	t.Helper()
	g := realtest.Gitea(t)
	if err := g.NewRepository(t.Context(), "app"); err != nil {
		t.Fatal(err)
	}
	c := &Company{
		Site: Site{Profile: Profiles()["gitea"], System: &gitea{g, cache{}}}, Gitea: g,
		Connector: "gitea", Secret: g.Service.Token, Connect: []string{"--url", g.URL}, Scope: map[string]string{"repository": "entente/app"},
	}
	return c.prepareSite(t, g.URL, simkit.TokenAuth(g.Human.Token), nil)
}

// gitea is a System on a real Gitea.
type gitea struct {
	*realtest.GiteaServer
	cache cache
}

const giteaRepository = "repos/entente/app/"

// giteaText is an issue or a comment.
type giteaText struct {
	Number             int
	Title, Body, State string
	Assignee           struct{ Login string }
	Labels             []struct{ Name string }
	Assets             []struct{ Name, UUID string }
}

// unshown matches an HTML comment, and a backslash escape with the character that CommonMark shows for it.
var unshown = regexp.MustCompile(`\s*<!--.*?-->|\\([[:punct:]])`)

func (t giteaText) shown() string { return unshown.ReplaceAllString(t.Body, "$1") }

func (t giteaText) fields() map[string]string {
	var labels []string
	for _, label := range t.Labels {
		labels = append(labels, label.Name)
	}
	return map[string]string{
		fieldTitle: t.Title, fieldDescription: t.shown(), fieldStatus: t.State, fieldAssignee: t.Assignee.Login, fieldLabels: strings.Join(labels, ","),
	}
}

func (g *gitea) call(ctx context.Context, method, path string, body, out any) error {
	return g.Call(ctx, g.Human, method, giteaRepository+path, body, out)
}

// list returns all pages of the issues or labels.
func (g *gitea) list(ctx context.Context, path string) (all []map[string]any, _ error) {
	for n := 1; ; n++ {
		var page []map[string]any
		if err := g.call(ctx, http.MethodGet, fmt.Sprintf("%s?state=all&limit=50&page=%d", path, n), nil, &page); err != nil {
			return nil, err
		}
		if all = append(all, page...); len(page) < 50 {
			return all, nil
		}
	}
}

func (g *gitea) Choices() map[string][]string {
	return map[string][]string{fieldStatus: {"open", "closed"}, fieldAssignee: {g.Human.Login}}
}

func (g *gitea) Fields(ctx context.Context, key connectors.Key) (map[string]string, error) {
	var issue giteaText
	err := g.call(ctx, http.MethodGet, "issues/"+string(key), nil, &issue)
	return issue.fields(), err
}

func (g *gitea) Tickets(ctx context.Context) ([]Ticket, error) {
	rows, err := g.list(ctx, "issues")
	if err != nil {
		return nil, err
	}
	slices.Reverse(rows)
	return g.cache.tickets(ctx, rows, "updated_at", g.readTicket) // with one repository, an issue's ID is its number
}

func (g *gitea) readTicket(ctx context.Context, id string) (Ticket, error) {
	var issue giteaText
	var comments []giteaText
	if err := g.call(ctx, http.MethodGet, "issues/"+id, nil, &issue); err != nil {
		return Ticket{}, err
	}
	if err := g.call(ctx, http.MethodGet, "issues/"+id+"/comments", nil, &comments); err != nil {
		return Ticket{}, err
	}
	t := Ticket{Ticket: simkit.Ticket{Key: connectors.Key(id), Number: id, Fields: issue.fields()}}
	for _, c := range comments {
		t.Comments = append(t.Comments, simkit.Comment{Text: c.shown()})
		issue.Assets = append(issue.Assets, c.Assets...)
	}
	for _, asset := range issue.Assets {
		content, err := g.Download(ctx, g.Human, asset.UUID)
		if err != nil {
			return Ticket{}, err
		}
		t.Files = append(t.Files, simkit.File{Name: asset.Name, Content: content})
	}
	return t, nil
}

// form returns the request for fields, and creates their missing labels.
func (g *gitea) form(ctx context.Context, fields map[string]string) (map[string]any, error) {
	form := map[string]any{}
	for field, name := range map[string]string{fieldTitle: "title", fieldDescription: "body", fieldStatus: "state"} {
		if value, ok := fields[field]; ok {
			form[name] = value
		}
	}
	if login, ok := fields[fieldAssignee]; ok {
		form["assignees"] = strings.Fields(login)
	}
	if _, ok := fields[fieldLabels]; !ok {
		return form, nil
	}
	known, err := g.list(ctx, "labels")
	ids := []any{}
	for name := range strings.FieldsFuncSeq(fields[fieldLabels], func(r rune) bool { return r == ',' }) {
		label := map[string]any{"name": name, "color": "#cccccc"}
		if i := slices.IndexFunc(known, func(l map[string]any) bool { return l["name"] == name }); i >= 0 {
			label = known[i]
		} else if err == nil {
			err = g.call(ctx, http.MethodPost, "labels", label, &label)
		}
		ids = append(ids, label["id"])
	}
	form[fieldLabels] = ids
	return form, err
}

func (g *gitea) Create(ctx context.Context, fields map[string]string) (connectors.Key, error) {
	form, err := g.form(ctx, fields)
	if err != nil {
		return "", err
	}
	var issue giteaText
	err = g.call(ctx, http.MethodPost, "issues", form, &issue)
	return connectors.Key(fmt.Sprint(issue.Number)), err
}

func (g *gitea) Edit(ctx context.Context, key connectors.Key, fields map[string]string) error {
	form, err := g.form(ctx, fields)
	if err == nil && form[fieldLabels] != nil {
		err = g.call(ctx, http.MethodPut, "issues/"+string(key)+"/labels", form, nil)
	}
	if delete(form, fieldLabels); err == nil && len(form) > 0 {
		err = g.call(ctx, http.MethodPatch, "issues/"+string(key), form, nil)
	}
	return err
}

func (g *gitea) Comment(ctx context.Context, key connectors.Key, body string, _ bool) error {
	return g.call(ctx, http.MethodPost, "issues/"+string(key)+"/comments", map[string]string{"body": body}, nil)
}

func (g *gitea) Attach(ctx context.Context, key connectors.Key, f simkit.File) error {
	return g.GiteaServer.Attach(ctx, g.Human, giteaRepository+"issues/"+string(key), f.Name, f.Content)
}
