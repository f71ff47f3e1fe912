package access

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const (
	admin  = adminv1.ConsoleRole_CONSOLE_ROLE_ADMIN
	viewer = adminv1.ConsoleRole_CONSOLE_ROLE_VIEWER
)

// console is a running Server whose only page describes the request's caller.
type console struct {
	*Server
	t    *testing.T
	base string

	mu     sync.Mutex
	clock  time.Time
	events []string
}

func start(t *testing.T, config Config) *console {
	c := &console{t: t, clock: webtest.Now()}
	c.Server = New(config, func(by, action, reason string, details ...any) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.events = append(c.events, fmt.Sprintf("%s: %s: %s %v", by, action, reason, details))
	}, slog.New(slog.DiscardHandler))
	c.now = func() time.Time { return c.advance(0) }
	site := web.NewSite(web.Config{})
	describe := func(r *web.Request) (web.Response, error) {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			caller := adminrpc.CallerFrom(r.Context())
			_, err := c.CreateLoginLink(r.Context(), &adminv1.CreateLoginLinkRequest{Role: admin})
			w.Header().Set("Content-Type", "text/plain")
			fmt.Fprintf(w, "%s read-only=%t at %s; %s", caller, caller.ReadOnly, r.URL, adminrpc.CodeOf(err))
		}), nil
	}
	site.Handle("/{$}", describe)
	site.Handle("/inbox", describe)
	done := make(chan error)
	go func() { done <- c.Run(t.Context(), func() *web.Site { return site }) }()
	t.Cleanup(func() {
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	if _, err := c.open(); err != nil {
		t.Fatal(err)
	}
	c.base = c.url.Scheme + "://" + c.listener.Addr().String()
	return c
}

func (c *console) advance(d time.Duration) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.clock = c.clock.Add(d)
	return c.clock
}

func (c *console) auditLog() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return strings.Join(c.events, "\n")
}

func (c *console) link(req *adminv1.CreateLoginLinkRequest) string {
	c.t.Helper()
	resp, err := c.CreateLoginLink(adminrpc.WithCaller(c.t.Context(), adminrpc.Caller{Name: "root", Via: adminrpc.ViaSocket}), req)
	if err != nil {
		c.t.Fatal(err)
	}
	return resp.Url
}

type browser struct {
	http.Client
	t    *testing.T
	base string
}

func (c *console) browser() *browser {
	jar, _ := cookiejar.New(nil)
	return &browser{http.Client{Jar: jar, Transport: &http.Transport{DisableKeepAlives: true}}, c.t, c.base}
}

func (c *console) signedIn(role adminv1.ConsoleRole) *browser {
	c.t.Helper()
	b := c.browser()
	want(c.t, b.login(c.link(&adminv1.CreateLoginLinkRequest{Role: role})), "root (console link)")
	return b
}

// do follows redirects, and returns the status and the text of the last page.
func (b *browser) do(method, path string, form url.Values, headers ...string) string {
	b.t.Helper()
	if strings.HasPrefix(path, "/") {
		path = b.base + path
	}
	req, err := http.NewRequestWithContext(b.t.Context(), method, path, strings.NewReader(form.Encode()))
	if err != nil {
		b.t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	req.Host = req.Header.Get("Host")
	resp, err := b.Do(req)
	if err != nil {
		b.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	text, defects := string(body), []string(nil)
	if strings.HasPrefix(resp.Header.Get("Content-Type"), "text/html") {
		text, defects = webtest.Inspect(text)
	}
	for _, defect := range defects {
		b.t.Errorf("%s: %s", path, defect)
	}
	return resp.Status + " " + text
}

func (b *browser) get(path string, headers ...string) string {
	b.t.Helper()
	return b.do(http.MethodGet, path, nil, headers...)
}

func (b *browser) login(link string) string {
	b.t.Helper()
	return b.do(http.MethodPost, "/login", url.Values{"link": {link}})
}

func want(t *testing.T, got string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(got, text) {
			t.Errorf("%q is missing from: %s", text, got)
		}
	}
}

const (
	loginPage = "Paste the link"
	usedLink  = "This link has been used already"
)

func TestLinkWorksOnce(t *testing.T) {
	c := start(t, Config{})
	link := c.link(&adminv1.CreateLoginLinkRequest{Role: admin, User: "dana"})
	want(t, c.browser().get(link), loginPage) // a preview
	b := c.browser()
	want(t, b.get("/inbox?system=a%20b"), loginPage)
	want(t, b.login(link), "dana (console link) read-only=false at /inbox?system=a%20b")
	want(t, c.browser().login(link), usedLink)
	want(t, c.browser().login(""), "Paste your login link")
	want(t, c.auditLog(), "root (socket): console login link created:  [user dana role admin]",
		"dana (console link): signed in to the console:  [role admin address 127.0.0.1]", "unknown (console link): console login refused")
	if _, token, _ := strings.Cut(link, "#"); strings.Contains(c.auditLog(), token) {
		t.Error("the token is in the audit log")
	}
}

func TestLinkExpiresAndIsNoSession(t *testing.T) {
	c := start(t, Config{})
	link := c.link(&adminv1.CreateLoginLinkRequest{Role: admin})
	_, token, _ := strings.Cut(link, "#")
	want(t, c.browser().get("/", "Cookie", c.newCookie(cookieSession, "", 0).Name+"="+token), loginPage)
	c.advance(LinkLifetime)
	want(t, c.browser().login(link), usedLink)
}

func TestRoles(t *testing.T) {
	c := start(t, Config{})
	a, v := c.signedIn(admin), c.signedIn(viewer)
	want(t, a.do(http.MethodPost, "/inbox", nil), "200 OK", "read-only=false", "console.session")
	want(t, v.get("/inbox"), "200 OK", "read-only=true", "console.session")
	want(t, v.do(http.MethodPost, "/inbox", nil), "403 Forbidden")
}

func TestInvalidLinkRequests(t *testing.T) {
	s := New(Config{ViewersOnly: true}, nil, nil)
	for _, req := range []*adminv1.CreateLoginLinkRequest{
		{},
		{Role: 7},
		{Role: admin},
		{Role: viewer, User: "a\nb"},
		{Role: viewer, User: "a\u202eb"},
		{Role: viewer, User: strings.Repeat("a", maxUserBytes+1)},
		{Role: viewer, Path: "//evil.example"},
	} {
		if _, err := s.CreateLoginLink(t.Context(), req); adminrpc.CodeOf(err) != adminrpc.CodeInvalid {
			t.Errorf("%v: got %v", req, err)
		}
	}
}

func TestOffUntilTheFirstLink(t *testing.T) {
	s := New(Config{}, nil, nil)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Run(ctx, nil); err != nil {
		t.Fatal(err)
	}
	_, err := s.CreateLoginLink(t.Context(), &adminv1.CreateLoginLinkRequest{Role: admin})
	if adminrpc.CodeOf(err) != "start.listen" || s.listener != nil {
		t.Errorf("got error %v and listener %v", err, s.listener)
	}
}

func TestSessionExpires(t *testing.T) {
	c := start(t, Config{})
	idle, busy := c.signedIn(admin), c.signedIn(admin)
	c.advance(sessionIdle / 2)
	want(t, idle.get("/", web.LiveHeader, "1"), "read-only")
	for elapsed := sessionIdle / 2; elapsed < sessionLifetime; elapsed += sessionIdle / 2 {
		want(t, busy.get("/"), "read-only")
		c.advance(sessionIdle / 2)
		want(t, idle.get("/", web.LiveHeader, "1"), "401 Unauthorized")
	}
	want(t, busy.get("/", "HX-Request", "true"), "401 Unauthorized")
	want(t, busy.do(http.MethodPost, "/", nil, "Referer", c.base+"/inbox"), loginPage, "nothing was changed")
	want(t, busy.login(c.link(&adminv1.CreateLoginLinkRequest{Role: admin})), "at /inbox;")
}

func TestSignOutEndsTheSessionOnTheServer(t *testing.T) {
	c := start(t, Config{})
	b := c.signedIn(viewer)
	stolen := b.Jar.Cookies(c.url)[0].String()
	want(t, c.browser().get("/", "Cookie", stolen), "read-only")
	want(t, b.do(http.MethodPost, "/logout", nil), "You are signed out")
	want(t, c.browser().get("/", "Cookie", stolen), loginPage)
	want(t, c.auditLog(), "root (console link): signed out of the console")
}

func TestTwoConsolesOnOneHost(t *testing.T) {
	first, second := start(t, Config{}), start(t, Config{})
	b := first.signedIn(admin)
	b.base = second.base
	want(t, b.get("/"), loginPage)
	want(t, b.login(second.link(&adminv1.CreateLoginLinkRequest{Role: viewer, Path: "/inbox"})), "read-only=true at /inbox")
	want(t, b.get(first.base), "read-only=false")
}

func TestNoOpenRedirect(t *testing.T) {
	c := start(t, Config{})
	for _, next := range []string{"https://evil.example", "//evil.example", `/\evil.example`, "/\t/evil.example", "javascript:x"} {
		form := url.Values{"link": {c.link(&adminv1.CreateLoginLinkRequest{Role: admin})}, "next": {next}}
		want(t, c.browser().do(http.MethodPost, "/login", form), "at /;")
	}
}

func TestOtherOriginsAndHosts(t *testing.T) {
	c := start(t, Config{})
	b := c.signedIn(admin)
	for _, path := range []string{"/inbox", "/login", "/logout"} {
		want(t, b.do(http.MethodPost, path, nil, "Sec-Fetch-Site", "same-site"), "403 Forbidden")
	}
	for _, host := range []string{"evil.example", "127.0.0.1.evil.example:80", "localhost.evil.example"} {
		want(t, b.get("/login", "Host", host), "421 Misdirected")
	}
	want(t, b.get("/login", "Host", "localhost:1"), loginPage) // a forwarded port
	want(t, c.browser().get("/static/login.js"), "200 OK")
	want(t, c.browser().get("/static/%2e%2e/inbox"), "404 Not Found")
	want(t, c.browser().get("/login/../inbox"), loginPage)
}

func TestTLS(t *testing.T) {
	certified := httptest.NewTLSServer(nil)
	certified.Close()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := start(t, Config{Listener: listener, TLS: certified.TLS, URL: "https://example.com/"})
	link := c.link(&adminv1.CreateLoginLinkRequest{Role: admin})
	want(t, link, "https://example.com/login#")
	b := c.browser()
	b.Transport, b.CheckRedirect = certified.Client().Transport, func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	want(t, b.get("/login", "Host", "Example.com"), loginPage)
	resp, err := b.PostForm(c.base+"/login", url.Values{"link": {link}})
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	want(t, resp.Header.Get("Set-Cookie"), "__Host-entente-session-", "; HttpOnly", "; Secure", "; SameSite=Lax")
}

func TestRefusalsAreRateLimited(t *testing.T) {
	c := start(t, Config{})
	for range refusalBurst + 5 {
		c.browser().login("wrong")
	}
	if got := strings.Count(c.auditLog(), "refused"); got != refusalBurst {
		t.Errorf("recorded %d refusals, want %d", got, refusalBurst)
	}
	c.signedIn(admin) // guesses do not lock users out
	c.advance(refusalInterval)
	c.browser().login("wrong")
	want(t, c.auditLog(), "earlier_refusals_not_recorded 5")
}

func TestTableIsBounded(t *testing.T) {
	sessions, now := newTable(time.Hour, time.Hour), webtest.Now()
	other := sessions.add(grant{user: "other"}, now)
	for range 2 * maxEntriesPerUser {
		sessions.add(grant{user: "greedy"}, now.Add(time.Second))
	}
	if _, ok := sessions.get(other, now, false); !ok || len(sessions.entries) != maxEntriesPerUser+1 {
		t.Errorf("%d entries; the other user has a session: %t", len(sessions.entries), ok)
	}
	for i := range maxEntries {
		sessions.add(grant{user: fmt.Sprint(i)}, now.Add(time.Minute))
	}
	if _, ok := sessions.get(other, now, false); ok || len(sessions.entries) != maxEntries {
		t.Errorf("%d entries; the oldest remains: %t", len(sessions.entries), ok)
	}
}

func TestPortOutlastsARestart(t *testing.T) {
	config := Config{DataDir: t.TempDir()}
	var addresses []string
	for range 2 {
		t.Run("run", func(t *testing.T) { addresses = append(addresses, start(t, config).base, start(t, config).base) })
	}
	if addresses[0] != addresses[2] {
		t.Errorf("the console has moved from %s to %s", addresses[0], addresses[2])
	}
	if addresses[1] != addresses[3] {
		t.Errorf("while its port was taken, the console has moved from %s to %s", addresses[1], addresses[3])
	}
}
