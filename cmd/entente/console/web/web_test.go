package web_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/phrase"
)

const formPage = `<h1>{{title}}</h1>{{steps 2}}{{badge "ok" .}}{{notice "warn" .}}<p title="{{.}}">{{.}}</p>{{pager "next"}}
{{externalLink "javascript:alert(1)" "unsafe"}} {{externalLink "https://jira.example/OPS-1" "OPS-1"}}
<form method="post">{{formError}}
{{field "name" "Name" "required" true "help" "Help"}}{{field "note" "Note" "type" "textarea" "value" .}}
{{field "token" "Token" "type" "password"}}{{field "kind" "Kind" "options" (options "cat" "dog=Dog")}}
{{field "tame" "Tame" "type" "checkbox" "value" true}}{{field "food" "Food" "type" "checkboxes" "options" (options "fish" "milk") "value" "milk"}}
</form>`

// newClient returns a site with one form, and the number of times that its handler has run.
func newClient(t *testing.T) (*webtest.Client, *int) {
	t.Helper()
	c, posts := webtest.New(t), new(int)
	views := c.Site.Parse(fstest.MapFS{"form.html": {Data: []byte(formPage)}}, nil)
	c.Site.Handle("GET /pets", func(*web.Request) (web.Response, error) {
		return views.Page("form.html", webtest.Hostile, webtest.Hostile).Live(), nil
	})
	c.Site.Handle("POST /pets", func(r *web.Request) (web.Response, error) {
		*posts++
		form := r.Form
		if form.Required("name"); !form.Valid() {
			return views.Page("form.html", "Pets", "").WithForm(form), nil
		}
		return web.Redirect(form.Get("next"), "Added "+form.Get("name")), nil
	})
	return c, posts
}

func TestHostileTextIsInert(t *testing.T) {
	c, _ := newClient(t)
	page := c.Get("/pets").Want("[U+202E]txt.exe", "\u202Etxt.exe</textarea>", `href="https://jira.example/OPS-1"`).WantNot("javascript:")
	if n := strings.Count(page.Body, "\u202E"); n != 1 {
		t.Errorf("the override appears %d times, want only in the textarea", n)
	}
	if page.Header.Get("Content-Security-Policy") != web.ContentSecurityPolicy {
		t.Error("the page has no content security policy")
	}
	c.Post("/pets", "name", webtest.Hostile, "next", "/pets").Follow().Want("Added =cmd")
}

func TestInspectFindsDefects(t *testing.T) {
	_, defects := webtest.Inspect(`<main id=main><p id=a style=x onclick=y>` + "\u202E" + `<p id=a><script>x</script><table></table><input name=n>`)
	if len(defects) != 8 {
		t.Errorf("got %d defects, want 8: %q", len(defects), defects)
	}
}

func TestInvalidFormKeepsInput(t *testing.T) {
	c, _ := newClient(t)
	c.Get("/pets").Want(`value="true" checked`, `value="milk" checked`)
	c.Post("/pets", "name", " ", "note", "\r\nline", "token", "s3cret", "kind", "dog", "food", "fish").
		Want("Correct the marked field", "This field is required.", `aria-invalid="true"`, ">\n\nline</textarea>", `value="dog" selected`, `value="fish" checked`).
		WantNot("s3cret", `value="true" checked`, `value="milk" checked`)
}

func TestRefusedRequestsDoNotReachTheHandler(t *testing.T) {
	c, posts := newClient(t)
	crossSite := httptest.NewRequest(http.MethodPost, "/pets", nil)
	crossSite.Header.Set("Sec-Fetch-Site", "same-site")
	anonymous := httptest.NewRecorder()
	c.Site.ServeHTTP(anonymous, httptest.NewRequest(http.MethodPost, "/pets", nil))
	for name, status := range map[string][2]int{
		"viewer":        {c.Viewer().Post("/pets", "name", "Tom").Status, http.StatusForbidden},
		"another port":  {c.Do(crossSite).Status, http.StatusForbidden},
		"not signed in": {anonymous.Code, http.StatusUnauthorized},
		"too large":     {c.Post("/pets", "name", strings.Repeat("x", 5<<20)).Status, http.StatusBadRequest},
	} {
		if status[0] != status[1] || *posts != 0 {
			t.Errorf("%s: status %d after %d calls, want %d", name, status[0], *posts, status[1])
		}
	}
}

func TestRedirectStaysOnTheSite(t *testing.T) {
	c, _ := newClient(t)
	for _, target := range []string{"https://evil.example", "//evil.example", `/\evil.example`, "/\t/evil.example", ""} {
		if got := c.Post("/pets", "name", "Tom", "next", target).Header.Get("Location"); got != "/" {
			t.Errorf("%q leads to %q", target, got)
		}
	}
}

func TestErrorPages(t *testing.T) {
	for status, err := range map[int]error{
		http.StatusConflict:            adminrpc.Errorf(adminrpc.Refused, "plan.stale", "it failed").WithHint("plan again"),
		http.StatusNotFound:            web.NotFoundf("it failed"),
		http.StatusInternalServerError: errors.New("it failed"),
	} {
		c := webtest.New(t)
		c.Site.Handle("GET /x", func(*web.Request) (web.Response, error) { return nil, err })
		if got := c.Get("/x").Want("It failed.").Status; got != status {
			t.Errorf("%v: status %d, want %d", err, got, status)
		}
	}
}

func TestErrorHasItsSubjectsAndAdviceButNoCommand(t *testing.T) {
	c := webtest.New(t)
	c.Names = names.New("acme", []*adminv1.PactInfo{{Name: "ops"}}, []*adminv1.Mapping{{System: "jira-2", Connection: "cloud", Pact: "ops"}},
		[]*adminv1.ConnectionInfo{{Name: "cloud", Title: "Jira"}})
	err := adminrpc.Refusedf("job.running", "%s is busy", phrase.System("jira-2")).WithHint("cancel its job").WithCommand("entente sync load --cancel jira-2")
	views := c.Site.Parse(fstest.MapFS{"form.html": {Data: []byte(formPage)}}, nil)
	c.Site.Handle("GET /page", func(*web.Request) (web.Response, error) { return nil, err })
	c.Site.Handle("GET /redirect", func(*web.Request) (web.Response, error) { return web.RedirectError("/form", err), nil })
	c.Site.HandlePage("/form", func(r *web.Request) (web.Response, error) {
		if r.Posted {
			r.SetError(err)
		}
		return views.Page("form.html", "Pets", "").WithForm(r.Form), nil
	})
	for _, page := range []*webtest.Result{c.Get("/page"), c.Get("/redirect").Follow(), c.Post("/form")} {
		page.Want("Jira is busy. Cancel its job.").WantNot("jira-2")
	}
}

func TestCSVHasNoFormulas(t *testing.T) {
	w := httptest.NewRecorder()
	web.CSV("a.csv", [][]string{{"=1+1", " @a", "a;=b", "a-b", "\u202E"}}).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/", nil))
	if got, want := w.Body.String(), "'=1+1,\" '@a\",a;'=b,a-b,[U+202E]\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFormats(t *testing.T) {
	now := webtest.Now()
	for want, got := range map[string]string{
		"-123,456": web.Number(-123456), "1,000 people": web.Count(uint32(1000), "person", "people"), "1 hold": web.Count(1, "hold"),
		"1.5 MB": web.Bytes(1_500_000), "1 hour ago": web.Ago(now.Add(-90*time.Minute), now), "in 3 days": web.Ago(now.Add(72*time.Hour), now),
		"9 min ago": web.Ago(now.Add(-9*time.Minute), now), "Dec 22": web.Ago(now.AddDate(0, 0, -70), now), "Mar 2, 2025": web.Ago(now.AddDate(-1, 0, 0), now),
		"/a?b=1+%26": web.URL("/a", "b", "1 &", "c", ""),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestVendoredFilesMatchTheirHashes(t *testing.T) {
	sums, err := os.ReadFile("static/vendor/SHA256SUMS")
	if err != nil {
		t.Fatal(err)
	}
	c := webtest.New(t)
	for line := range strings.Lines(string(sums)) {
		want, name, _ := strings.Cut(strings.TrimSpace(line), "  ")
		if got := fmt.Sprintf("%x", sha256.Sum256([]byte(c.Get("/static/vendor/"+name).Body))); got != want {
			t.Errorf("%s has the hash %s, want %s", name, got, want)
		}
	}
}
