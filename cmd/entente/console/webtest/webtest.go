package webtest

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"

	"golang.org/x/net/html"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/proto/adminrpc"
)

// Hostile is text that a partner might send: a formula, script, markup and a direction override.
const Hostile = "=cmd|'/c calc'!A1 \"><script>alert(1)</script><img src=x onerror=alert(1)> {{.}} \u202Etxt.exe"

// Now returns the time of a Client's site.
func Now() time.Time { return time.Date(2026, time.March, 2, 12, 0, 0, 0, time.UTC) }

// Client sends requests to a site as one user.
type Client struct {
	// Site has no handlers at first.
	Site *web.Site
	// Names has the names of systems and syncs on the site's pages. It knows none at first.
	Names *names.Names
	// ForOperators turns the check for [Jargon] off, for the page of a hub.
	ForOperators bool

	t    testing.TB
	user web.User
}

// New returns an administrator's client of a new site.
func New(t testing.TB) *Client {
	c := &Client{Names: &names.Names{}, t: t, user: web.User{Name: "alice", Admin: true}}
	c.Site = web.NewSite(web.Config{Now: Now, Names: func(context.Context) *names.Names { return c.Names }})
	return c
}

// Viewer returns a viewer's client of the same site.
func (c *Client) Viewer() *Client {
	return &Client{Site: c.Site, ForOperators: c.ForOperators, t: c.t, user: web.User{Name: "vera"}}
}

// Result is a response.
type Result struct {
	Status int
	Header http.Header
	Body   string
	// Text is the text of an HTML response, with single spaces.
	Text string

	client  *Client
	cookies []*http.Cookie
}

// Get requests a path.
func (c *Client) Get(path string) *Result {
	c.t.Helper()
	return c.Do(httptest.NewRequest(http.MethodGet, path, nil))
}

// Post submits a form of alternating names and values.
func (c *Client) Post(path string, pairs ...string) *Result {
	c.t.Helper()
	form := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		form.Add(pair[0], pair[1])
	}
	r := httptest.NewRequest(http.MethodPost, path, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return c.Do(r)
}

// Do sends a request, and fails the test if a template fails or the page has a defect.
func (c *Client) Do(r *http.Request) *Result {
	c.t.Helper()
	w := httptest.NewRecorder()
	c.Site.ServeHTTP(w, r.WithContext(c.context()))
	result := &Result{Status: w.Code, Header: w.Header(), Body: w.Body.String(), client: c, cookies: w.Result().Cookies()}
	if strings.HasPrefix(w.Header().Get("Content-Type"), "text/html") {
		var defects []string
		result.Text, defects = Inspect(result.Body)
		if found := Jargon(result.Body); len(found) > 0 && !c.ForOperators {
			defects = append(defects, "jargon: "+strings.Join(found, " | "))
		}
		for _, defect := range defects {
			c.t.Errorf("%s %s: %s", r.Method, r.URL, defect)
		}
	} else if w.Code == http.StatusInternalServerError {
		c.t.Fatalf("%s %s: %s", r.Method, r.URL, result.Body)
	}
	return result
}

func (c *Client) context() context.Context {
	ctx := adminrpc.WithCaller(c.t.Context(), adminrpc.Caller{Name: c.user.Name, ReadOnly: !c.user.Admin})
	return web.WithUser(ctx, c.user)
}

// Follow requests the target of a redirect, whose page includes the redirect's message.
func (r *Result) Follow() *Result {
	r.client.t.Helper()
	if r.Status != http.StatusSeeOther {
		r.client.t.Fatalf("got status %d, want a redirect; the page is: %s", r.Status, r.Text)
	}
	request := httptest.NewRequest(http.MethodGet, strings.Split(r.Header.Get("Location"), "#")[0], nil)
	for _, cookie := range r.cookies {
		request.AddCookie(cookie)
	}
	return r.client.Do(request)
}

// Want fails the test unless the page's text or source contains each of texts.
func (r *Result) Want(texts ...string) *Result {
	r.client.t.Helper()
	for _, text := range texts {
		if !r.contains(text) {
			r.client.t.Errorf("%q is missing from the page (status %d): %s", text, r.Status, r.Text)
		}
	}
	return r
}

// WantNot fails the test if the page's text or source contains one of texts.
func (r *Result) WantNot(texts ...string) *Result {
	r.client.t.Helper()
	for _, text := range texts {
		if r.contains(text) {
			r.client.t.Errorf("%q is on the page: %s", text, r.Text)
		}
	}
	return r
}

func (r *Result) contains(text string) bool {
	return strings.Contains(r.Text, text) || strings.Contains(r.Body, text)
}

// Inspect returns the text and the defects of a page or fragment.
func Inspect(page string) (text string, defects []string) {
	root, err := html.Parse(strings.NewReader(page))
	if err != nil {
		return "", []string{err.Error()}
	}
	var words strings.Builder
	ids, labeled, headings := map[string]bool{}, map[string]bool{}, 0
	for n := range root.Descendants() {
		if n.Type == html.ElementNode && n.Data == "label" {
			labeled[attribute(n, "for")] = true
		}
	}
	for n := range root.Descendants() {
		switch {
		case n.Type == html.TextNode:
			words.WriteString(n.Data)
			if n.Parent.Data != "textarea" && strings.ContainsFunc(n.Data, func(r rune) bool { return unicode.Is(unicode.Bidi_Control, r) }) {
				defects = append(defects, "a direction-changing character in <"+n.Parent.Data+">")
			}
		case n.Type == html.ElementNode:
			if id := attribute(n, "id"); id != "" && ids[id] {
				defects = append(defects, "duplicate id "+id)
			}
			ids[attribute(n, "id")] = true
			if n.Data == "h1" {
				headings++
			}
			defects = append(defects, elementDefects(n, labeled)...)
		}
	}
	if ids["main"] && headings != 1 {
		defects = append(defects, "a page needs exactly one h1")
	}
	return strings.Join(strings.Fields(words.String()), " "), defects
}

func elementDefects(n *html.Node, labeled map[string]bool) (defects []string) {
	for _, a := range n.Attr {
		if a.Key == "style" || strings.HasPrefix(a.Key, "hx-on") || strings.HasPrefix(a.Key, "on") {
			defects = append(defects, "<"+n.Data+"> has the attribute "+a.Key+", which the content security policy blocks")
		}
		if strings.Contains(a.Val, "ZgotmplZ") {
			defects = append(defects, "<"+n.Data+"> has an unsafe value in "+a.Key)
		}
	}
	switch n.Data {
	case "script", "style":
		if !strings.HasPrefix(attribute(n, "src"), "/static/") {
			defects = append(defects, "inline <"+n.Data+">")
		}
	case "table":
		if !slices.ContainsFunc(slices.Collect(n.ChildNodes()), isElement("caption")) {
			defects = append(defects, "a table has no caption")
		}
	case "input", "select", "textarea":
		id := attribute(n, "id")
		named := id != "" && labeled[id] || attribute(n, "aria-label") != "" || attribute(n, "aria-labelledby") != "" ||
			slices.ContainsFunc(slices.Collect(n.Ancestors()), isElement("label"))
		if !named && attribute(n, "type") != "hidden" {
			defects = append(defects, "control "+attribute(n, "name")+" has no label")
		}
	}
	return defects
}

func isElement(name string) func(*html.Node) bool {
	return func(n *html.Node) bool { return n.Type == html.ElementNode && n.Data == name }
}

func attribute(n *html.Node, key string) string {
	for _, a := range n.Attr {
		if a.Key == key {
			return a.Val
		}
	}
	return ""
}
