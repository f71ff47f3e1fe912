package rig

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

var loginLink = regexp.MustCompile(`(http://\S+)/login#\S+`)

// CheckConsoleCanEdit signs in with the link in the output of "entente agent console". The test fails
// unless the console offers the setup wizard, and lets the user change the mappings of systems. It
// replaces the client's cookie jar.
func CheckConsoleCanEdit(tb testing.TB, client *http.Client, output string, systems ...string) {
	tb.Helper()
	link := loginLink.FindStringSubmatch(output)
	if link == nil {
		tb.Fatalf("no login link in %q", output)
	}
	var err error
	client.Jar, err = cookiejar.New(nil)
	must(tb, err)
	defer client.CloseIdleConnections()
	login, err := client.PostForm(link[1]+"/login", url.Values{"link": {link[0]}})
	must(tb, err)
	must(tb, login.Body.Close())
	pages := map[string]string{"/setup": "Test and continue"}
	for _, system := range systems {
		pages["/mappings/"+system] = "Review changes"
	}
	for path, want := range pages {
		resp, err := client.Get(link[1] + path)
		must(tb, err)
		page, err := io.ReadAll(resp.Body)
		must(tb, err)
		must(tb, resp.Body.Close())
		if !strings.Contains(string(page), want) {
			tb.Errorf("%s lacks %q:\n%s", path, want, page)
		}
	}
}
