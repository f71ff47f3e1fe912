package access

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/proto/adminrpc"
)

// recentSignIn is how long after its sign-in an account can change accounts. That keeps a session that was left open
// from giving lasting access.
const recentSignIn = 15 * time.Minute

type sessionKey struct{}

func sessionFrom(ctx context.Context) grant {
	g, _ := ctx.Value(sessionKey{}).(grant)
	return g
}

// handleAccounts adds the pages of passwords and passkeys to site.
func (p pages) handleAccounts(site *web.Site) {
	site.HandlePublic("POST /login/password", p.checkPassword)
	site.HandlePublic("POST /login/passkey", p.checkPasskey)
	for _, method := range []string{"GET ", "POST "} {
		site.HandleQuery(method+"/account", p.requireRecent(p.editOwnAccount)) // viewers too have a password
		site.Handle(method+"/people", p.requireRecent(p.editPeople))
	}
	site.AmendFrame(p.amendFrame)
}

func (p pages) requireRecent(h web.Handler) web.Handler {
	return func(r *web.Request) (web.Response, error) {
		if g := sessionFrom(r.Ctx); g.account != "" && p.now().Sub(g.signedIn) > recentSignIn {
			return web.RedirectWith(web.URL("/login", "next", r.URL.Path), web.ToneInfo, "Sign in again to change accounts."), nil
		}
		return h(r)
	}
}

// amendFrame adds the display name, and asks for a password while the user has none of their own.
func (p pages) amendFrame(r *http.Request, frame *web.Frame) {
	settings, g := p.settings.Load(), sessionFrom(r.Context())
	if settings.name != "" && frame.Name != "" {
		frame.Name, frame.Detail = settings.name, "Known to partners as "+frame.Name
	}
	frame.HasAccountPage = g.hasAccountPage()
	_, hasAdmin := p.accounts.find(func(a account) bool { return a.Admin })
	banner := web.Banner{Tone: web.ToneInfo, Link: "/account", LinkText: "Set a password or passkey"}
	switch own, _ := p.accounts.find(withID(g.account)); {
	case r.URL.Path == banner.Link:
		return
	case own.Initial:
		banner.Text = "You still have the password that an administrator gave you."
	case g.isOperator && g.admin && !hasAdmin && settings.oidc == nil:
		banner.Text = "Your link worked only once, and you will want to sign in again."
	default:
		return
	}
	if r.Method == http.MethodGet { // such as a partner's invitation, to which no menu leads back
		banner.Link = web.URL(banner.Link, "next", localPath(r.URL.RequestURI()))
	}
	frame.Banners = append(frame.Banners, banner)
}

// editOwnAccount shows and changes the session's account. An administrator who came with a link creates one.
func (p pages) editOwnAccount(r *web.Request) (web.Response, error) {
	g, site := sessionFrom(r.Ctx), p.passkeySite(r)
	if !g.hasAccountPage() {
		return nil, adminrpc.ReadOnlyError()
	}
	a, _ := p.accounts.find(withID(g.account))
	if a.Stamp != g.stamp {
		return nil, errAccountChanged
	}
	page := p.views.Page("account.html", "Your account", map[string]any{"Account": a, "Passkeys": site, "Next": p.next(r), "URL": p.url.String()})
	if !r.Posted {
		return page, nil
	}
	change := r.Get("change")
	if change == "host" { // cookies do not follow to the other host name
		g.path, g.replaces = web.URL("/account", "next", p.next(r)), p.cookie(r.Request, cookieSession)
		return http.RedirectHandler(site.Origin+"/login?now#"+p.links.add(g, p.now()), http.StatusSeeOther), nil
	}
	var err error
	if g.account == "" {
		a, err = p.accounts.draft(r.Get("name"), true)
	}
	via, event := viaPassword, "password set"
	switch begins := change == "passkey" && r.Get("credential") == ""; {
	case begins && err != nil:
		return ceremonyError(err), nil
	case begins:
		return p.beginCeremony(r, &a), nil
	case err != nil:
		r.Fail("name", err.Error())
	case change == "passkey":
		via, event = viaPasskey, "passkey added"
		r.SetError(p.addPasskey(r, &a))
	case change == "remove passkeys" && a.Password != "":
		a.Passkeys, event = nil, "passkeys removed"
	case r.Values.Get("password") != r.Values.Get("repeat"):
		r.Fail("repeat", "the two passwords differ")
	default:
		if err := a.setPassword(r.Values.Get("password")); err != nil {
			r.Fail("password", err.Error())
		}
	}
	if r.Valid() {
		r.SetError(p.accounts.save(&a))
	}
	if !r.Valid() {
		return page.WithForm(r.Form), nil
	}
	p.audit(g.caller().String(), "console "+event, "", "user", a.Name)
	message := web.Sentence(event) + " Sign in as " + a.Name + " at " + p.url.String() + " from now on."
	return withCookies(web.Redirect(p.next(r), message), p.replaceSession(r, a.grant(via)), p.rememberBrowser(a)), nil
}

// editPeople lists the accounts, and adds, resets or removes one.
func (p pages) editPeople(r *web.Request) (web.Response, error) {
	g, form := sessionFrom(r.Ctx), &web.Form{}
	if !g.admin {
		return nil, adminrpc.ReadOnlyError()
	}
	data := map[string]any{"Self": g.account, "URL": p.url.String()}
	if r.Posted {
		submitted := r.Form
		switch a, password, err := p.changePerson(g, submitted); {
		case err != nil:
			form = submitted
			form.SetError(err)
		case password == "":
			return web.Redirect("/people", a.Name+" is signed out, and has no account any more."), nil
		default:
			data["Name"], data["Password"] = a.Name, password
		}
	}
	data["Accounts"] = p.accounts.list()
	return p.views.Page("people.html", "People", data).WithForm(form), nil
}

// changePerson carries out a form of people.html, and returns the initial password unless the account was removed.
func (p pages) changePerson(by grant, form *web.Form) (a account, password string, err error) {
	a, exists := p.accounts.find(withID(form.Get("id")))
	event := "reset"
	switch {
	case form.Get("id") == "":
		event = "added"
		a, err = p.accounts.draft(form.Get("name"), form.Get("role") == "admin")
	case !exists || form.Get("stamp") != a.Stamp: // reloading the page must not reset the account again
		err = errAccountChanged
	case a.ID == by.account: // so one administrator remains
		err = errors.New("only another administrator can reset or remove your account")
	}
	if err != nil {
		return a, "", err
	}
	if exists && form.Values.Has("remove") {
		event, err = "removed", p.accounts.replace(a)
	} else {
		password = strings.ToLower(rand.Text())
		if err := a.setPassword(password); err != nil {
			return a, "", err
		}
		a.Initial, a.Passkeys = true, nil
		err = p.accounts.save(&a)
	}
	if err != nil {
		return a, "", err
	}
	p.audit(by.caller().String(), "console account "+event, "", "user", a.Name, "role", a.grant("").role())
	return a, password, nil
}
