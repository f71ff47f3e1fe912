package access

import (
	"cmp"
	"context"
	"crypto/sha256"
	"embed"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

//go:embed *.html
var files embed.FS

const (
	callbackPath = "/login/callback"
	// maxPathBytes keeps the page to return to within the size limit of a cookie.
	maxPathBytes = 1000
)

// The cookies of a console.
const (
	cookieSession = "session"
	cookieNext    = "next" // the page that needed a login, for a link that is opened afterward
	cookieAttempt = "oidc"
	cookieBrowser = "browser" // see rememberBrowser
)

// pages implements the login pages of a Server whose listener is open.
type pages struct {
	*Server
	views *web.Templates
}

// handler adds the login pages to site, and returns a handler that admits only sessions to the others.
func (s *Server) handler(site *web.Site) http.Handler {
	p := pages{s, site.Parse(files, nil)}
	site.HandlePublic("GET /login", p.showLogin)
	site.HandlePublic("POST /login", p.redeemLink)
	site.HandlePublic("POST /logout", p.logout)
	site.HandlePublic("GET /login/oidc", p.withOIDC(p.startOIDC))
	site.HandlePublic("GET "+callbackPath, p.withOIDC(p.finishOIDC))
	if s.config.Accounts != nil {
		p.handleAccounts(site)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// A page whose DNS name an attacker points at this address sends its own name.
		if host := (&url.URL{Host: r.Host}).Hostname(); !configfile.IsLoopback(host) && !strings.EqualFold(host, s.url.Hostname()) {
			http.Error(w, "The console is not served under this host name. Use the address in the setting console.url.", http.StatusMisdirectedRequest)
			return
		}
		if first, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/"); first == "login" || first == "logout" || first == "static" {
			site.ServeHTTP(w, r)
			return
		}
		live := r.Header.Get(web.LiveHeader) != ""
		g, ok := s.sessions.get(s.cookie(r, cookieSession), s.now(), !live)
		switch {
		case ok && s.isValid(g):
			ctx := web.WithUser(adminrpc.WithCaller(r.Context(), g.caller()), web.User{Name: g.user, Admin: g.admin})
			site.ServeHTTP(w, r.WithContext(context.WithValue(ctx, sessionKey{}, g)))
		case live || r.Header.Get("HX-Request") != "":
			site.ServeHTTP(w, r) // answers 401, so the page keeps its data and the user's input
		case r.Method == http.MethodGet || r.Method == http.MethodHead:
			web.Redirect(web.URL("/login", "next", localPath(r.URL.RequestURI())), "").ServeHTTP(w, r)
		default:
			next := ""
			if from, err := url.Parse(r.Referer()); err == nil {
				next = localPath(from.RequestURI())
			}
			web.RedirectWith(web.URL("/login", "next", next), web.ToneWarn, "Your session has ended, so nothing was changed.").ServeHTTP(w, r)
		}
	})
}

// localPath returns path if it is a page of the console other than the start page, and otherwise "".
func localPath(path string) string {
	if !web.IsLocalPath(path) || len(path) > maxPathBytes || path == "/" {
		return ""
	}
	return path
}

// next returns the page to show after the login, or "".
func (p pages) next(r *web.Request) string {
	remembered, _ := url.QueryUnescape(p.cookie(r.Request, cookieNext)) // "" if it is malformed
	return localPath(cmp.Or(r.FormValue("next"), remembered))
}

func (p pages) loginPage(r *web.Request, form *web.Form) *web.Page {
	data := map[string]any{"Next": p.next(r), "Command": p.config.Command, "Accounts": len(p.accounts.list()) > 0, "Passkeys": p.passkeySite(r)}
	if p.settings.Load().oidc != nil {
		data["OIDC"] = p.url.String() + "/login/oidc" // its cookie must be on the host of the redirect URI
	}
	return p.views.Page("login.html", "Sign in", data).WithForm(form)
}

// showLogin changes no state on the server, so a preview of a login link does not use it up.
func (p pages) showLogin(r *web.Request) (web.Response, error) {
	next := p.next(r)
	if next == "" {
		return p.loginPage(r, &web.Form{}), nil
	}
	return withCookies(p.loginPage(r, &web.Form{}), p.newCookie(cookieNext, url.QueryEscape(next), LinkLifetime)), nil
}

func (p pages) redeemLink(r *web.Request) (web.Response, error) {
	link := r.Get("link")
	form := &web.Form{} // without the link, which is a secret
	if link == "" {
		form.Fail("link", "paste your login link")
		return p.loginPage(r, form), nil
	}
	g, ok := p.links.take(link[strings.LastIndexByte(link, '#')+1:], p.now())
	if !ok {
		p.auditRefusal(r, adminrpc.Caller{Via: viaLink}, "the link is unknown, used or expired")
		form.Reject("this link has been used already, has expired, or is incomplete. Ask for a new one")
		return p.loginPage(r, form), nil
	}
	p.sessions.take(g.replaces, p.now())
	return p.startSession(r, g, cmp.Or(g.path, p.next(r))), nil
}

// withOIDC passes the current provider to h.
func (p pages) withOIDC(h func(*web.Request, *relyingParty) (web.Response, error)) web.Handler {
	return func(r *web.Request) (web.Response, error) {
		if oidc := p.settings.Load().oidc; oidc != nil {
			return h(r, oidc)
		}
		return backToLogin(attempt{}, "Single sign-on is turned off."), nil
	}
}

func (p pages) startOIDC(r *web.Request, oidc *relyingParty) (web.Response, error) {
	a := newAttempt(p.next(r))
	target, err := oidc.authURL(r.Ctx, a)
	if err != nil {
		return p.providerFailed(r, a, err), nil
	}
	return withCookies(http.RedirectHandler(target, http.StatusSeeOther), p.newCookie(cookieAttempt, a.encode(), LinkLifetime)), nil
}

func (p pages) finishOIDC(r *web.Request, oidc *relyingParty) (web.Response, error) {
	a, ok := decodeAttempt(p.cookie(r.Request, cookieAttempt))
	if !ok || r.FormValue("state") != a.state {
		p.auditRefusal(r, adminrpc.Caller{Via: viaOIDC}, "the login has expired or was started in another browser")
		return backToLogin(a, "The sign-in took too long, or was started in another browser or tab. Try again."), nil
	}
	return withCookies(p.redeemCode(r, oidc, a), p.newCookie(cookieAttempt, "", -time.Second)), nil
}

func (p pages) redeemCode(r *web.Request, oidc *relyingParty, a attempt) web.Response {
	if code := r.FormValue("error"); code != "" {
		p.auditRefusal(r, adminrpc.Caller{Via: viaOIDC}, fmt.Sprintf("the identity provider answered %.50q", code))
		return backToLogin(a, "Your identity provider did not sign you in. Try again, or ask its administrator for access.")
	}
	c, err := oidc.identify(r.Ctx, a, r.FormValue("code"))
	if err != nil {
		return p.providerFailed(r, a, err)
	}
	g, ok := oidc.grantFor(c)
	if !ok {
		reason, message := c.explainRefusal(g.user)
		p.auditRefusal(r, g.caller(), reason)
		return backToLogin(a, message)
	}
	g.admin = g.admin && !p.config.ViewersOnly
	return p.startSession(r, g, a.next, "subject", c.text("sub"))
}

// providerFailed keeps the cause from the user, who is not signed in.
func (p pages) providerFailed(r *web.Request, a attempt, err error) web.Response {
	p.auditRefusal(r, adminrpc.Caller{Via: viaOIDC}, fmt.Sprintf("the identity provider failed: %.300s", err))
	return backToLogin(a, "Your identity provider cannot be reached, or its answer was not valid. Try again later, or use a login link.")
}

// backToLogin redirects, which removes the authorization code from the address bar.
func backToLogin(a attempt, message string) web.Response {
	return web.RedirectWith(web.URL("/login", "next", localPath(a.next)), web.ToneBad, message)
}

// replaceSession ends the browser's session, and returns the cookie of a new one.
func (p pages) replaceSession(r *web.Request, g grant) *http.Cookie {
	p.sessions.take(p.cookie(r.Request, cookieSession), p.now())
	if g.signedIn.IsZero() { // a session that moves to another host name keeps its age
		g.signedIn = p.now()
	}
	return p.newCookie(cookieSession, p.sessions.add(g, p.now()), 0)
}

// startSession signs the browser in.
func (p pages) startSession(r *web.Request, g grant, next string, details ...any) web.Response {
	p.audit(g.caller().String(), "signed in to the console", "", append(details, "role", g.role(), "address", clientAddress(r))...)
	return withCookies(web.Redirect(cmp.Or(next, "/"), ""), p.replaceSession(r, g), p.newCookie(cookieNext, "", -time.Second))
}

func (p pages) logout(r *web.Request) (web.Response, error) {
	if g, ok := p.sessions.take(p.cookie(r.Request, cookieSession), p.now()); ok {
		p.audit(g.caller().String(), "signed out of the console", "")
	}
	return withCookies(web.Redirect("/login", "You are signed out."), p.newCookie(cookieSession, "", -time.Second)), nil
}

// newCookie returns a cookie that lasts as long as the browser runs if lifetime is 0, and that
// deletes itself if it is negative. SameSite is Lax, because users arrive from identity providers
// and notifications.
func (s *Server) newCookie(kind, value string, lifetime time.Duration) *http.Cookie {
	id := sha256.Sum256([]byte(s.url.Host)) // all ports of a host share their cookies
	c := &http.Cookie{
		Name: fmt.Sprintf("entente-%s-%x", kind, id[:4]), Value: value, Path: "/", MaxAge: int(lifetime.Seconds()),
		HttpOnly: true, Secure: s.url.Scheme == "https", SameSite: http.SameSiteLaxMode,
	}
	if c.Secure {
		c.Name = "__Host-" + c.Name // other subdomains cannot set it
	}
	return c
}

// cookie returns the value of one of the console's cookies, or "".
func (s *Server) cookie(r *http.Request, kind string) string {
	c, err := r.Cookie(s.newCookie(kind, "", 0).Name)
	if err != nil {
		return ""
	}
	return c.Value
}

func withCookies(response web.Response, cookies ...*http.Cookie) web.Response {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for _, c := range cookies {
			http.SetCookie(w, c)
		}
		response.ServeHTTP(w, r)
	})
}
