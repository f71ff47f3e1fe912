package rig

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

var loginLink = regexp.MustCompile(`(https?://\S+)/login(?:\?now)?#\S+`)

// Console is a session in an agent's web console. Its client follows redirects.
type Console struct {
	*http.Client
	URL string
	// FirstPage is the path to which the sign-in has redirected. It was not requested.
	FirstPage string
}

// SignIn uses the link in the output of "entente up" or "entente console". transport may be nil.
func SignIn(transport http.RoundTripper, output string) (*Console, error) {
	link := loginLink.FindStringSubmatch(output)
	if link == nil {
		return nil, fmt.Errorf("no login link in %q", output)
	}
	jar, err := cookiejar.New(nil)
	if err != nil {
		return nil, err
	}
	c := &Console{Client: &http.Client{Transport: transport, Jar: jar, CheckRedirect: KeepRedirects}, URL: link[1]}
	resp, err := c.PostForm(c.URL+"/login", url.Values{"link": {link[0]}})
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusSeeOther {
		return nil, fmt.Errorf("sign in: %s", resp.Status)
	}
	c.FirstPage, c.CheckRedirect = resp.Header.Get("Location"), nil
	return c, nil
}

// KeepRedirects is an http.Client.CheckRedirect that follows none.
func KeepRedirects(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// CheckConsoleCanEdit signs in through the client's transport. The test fails unless the console offers the setup
// wizard, and lets the user change the mappings of systems.
func CheckConsoleCanEdit(tb testing.TB, client *http.Client, output string, systems ...string) {
	tb.Helper()
	console, err := SignIn(client.Transport, output)
	Must(tb, err)
	defer console.CloseIdleConnections()
	pages := map[string]string{"/setup": `class="card job-card"`}
	for _, system := range systems {
		pages["/mappings/"+system] = "Review changes"
	}
	for path, want := range pages {
		resp, err := console.Get(console.URL + path)
		Must(tb, err)
		page, err := io.ReadAll(resp.Body)
		Must(tb, err)
		Must(tb, resp.Body.Close())
		if !strings.Contains(string(page), want) {
			tb.Errorf("%s lacks %q:\n%s", path, want, page)
		}
	}
}
