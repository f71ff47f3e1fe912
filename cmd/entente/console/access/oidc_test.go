package access

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/oauth2-proxy/mockoidc"

	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

const providerFailure = "cannot be reached, or its answer was not valid"

// startProvider runs the provider of the oauth2-proxy project, and returns a configuration for it.
func startProvider(t *testing.T) (*mockoidc.MockOIDC, *configfile.OIDC) {
	m, err := mockoidc.Run()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Server.Close() })
	return m, &configfile.OIDC{
		Issuer: m.Issuer(), ClientID: m.ClientID, ClientSecret: func() string { return m.ClientSecret }, GroupsClaim: "groups",
		Admins: []string{"Kim@acme.example", "group:it"}, Viewers: []string{"vera@acme.example", "group:support"},
	}
}

func TestOIDCRoles(t *testing.T) {
	m, config := startProvider(t)
	c := start(t, Config{OIDC: config})
	want(t, c.browser().get("/"), "Continue with your company account")
	for text, user := range map[string]*mockoidc.MockUser{
		"kim@acme.example (console OIDC) read-only=false at /inbox; console.session": {Email: "kim@acme.example", EmailVerified: true, Groups: []string{"support"}},
		"vera@acme.example (console OIDC) read-only=true":                            {Email: "vera@acme.example", EmailVerified: true},
		"ivan (console OIDC) read-only=false":                                        {PreferredUsername: "ivan", Groups: []string{"sales", "it"}},
		"sam (console OIDC) read-only=true":                                          {PreferredUsername: "sam", Groups: []string{"support"}},
		"not confirmed that kim@acme.example":                                        {PreferredUsername: "unverified", Email: "kim@acme.example"},
		"no e-mail address for kim@acme.example":                                     {PreferredUsername: "kim@acme.example", Groups: []string{"Kim@acme.example", "IT"}},
		"\u212aim@acme.example has no access":                                        {Email: "\u212aim@acme.example", EmailVerified: true},
		"txt.exe, and":                                                               {PreferredUsername: webtest.Hostile},
	} {
		user.Subject = "s1"
		m.QueueUser(user)
		b := c.browser()
		want(t, b.get("/login/oidc?next=/inbox"), text)
		if !strings.Contains(text, "read-only") {
			want(t, b.get("/"), loginPage)
		}
	}
	want(t, c.auditLog(), "ivan (console OIDC): signed in to the console:  [subject s1 role admin", "unverified (console OIDC): console login refused: no group")

	m.QueueUser(&mockoidc.MockUser{Subject: "s1", Groups: []string{"it"}})
	want(t, start(t, Config{OIDC: config, ViewersOnly: true}).browser().get("/login/oidc"), "s1 (console OIDC) read-only=true")
}

func TestOIDCRefusesForgedLogins(t *testing.T) {
	m, config := startProvider(t)
	c := start(t, Config{OIDC: config})
	// login changes one parameter of the requests to a path.
	login := func(path, name, value string) string {
		m.QueueUser(&mockoidc.MockUser{Subject: "s1", Groups: []string{"it"}})
		b := c.browser()
		b.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
			if query := r.URL.Query(); r.URL.Path == path {
				query.Set(name, value)
				r.URL.RawQuery = query.Encode()
			}
			return nil
		}
		return b.get("/login/oidc")
	}
	want(t, login("", "", ""), "read-only=false")
	want(t, login(callbackPath, "state", "other"), "another browser")
	want(t, login(callbackPath, "code", "other"), providerFailure)
	want(t, login(callbackPath, "error", "access_denied"), "did not sign you in")
	want(t, login(mockoidc.AuthorizationEndpoint, "nonce", "other"), providerFailure)
	want(t, login(mockoidc.AuthorizationEndpoint, "code_challenge", "other"), providerFailure)
	want(t, c.browser().get(callbackPath+"?"+url.Values{"state": {""}, "code": {"x"}}.Encode()), "another browser")
	m.FastForward(-time.Hour)
	want(t, login("", "", ""), providerFailure)
	want(t, c.auditLog(), "nonce of another login", "token is expired")
}

func TestOIDCProviderFailures(t *testing.T) {
	m, config := startProvider(t)
	config.ClientSecret = func() string { return "wrong-secret" }
	c := start(t, Config{OIDC: config})
	m.QueueError(&mockoidc.ServerError{Code: http.StatusServiceUnavailable, Error: "down"})
	want(t, c.browser().get("/login/oidc"), providerFailure)
	c.signedIn(admin)
	want(t, c.browser().get("/login/oidc"), providerFailure)
	want(t, c.auditLog(), "503 Service Unavailable", "invalid_client") // discovery was retried
	if strings.Contains(c.auditLog(), "wrong-secret") {
		t.Error("the client secret is in the audit log")
	}
}

func TestCheckIssuer(t *testing.T) {
	m, _ := startProvider(t)
	c := start(t, Config{})
	check := func(issuer string) string { return fmt.Sprint(c.CheckIssuer(t.Context(), issuer)) }
	want(t, check(m.Issuer()), "<nil>")
	want(t, check(m.Issuer()+"/"), `gives its issuer URL as "`+m.Issuer()+`"`)
	m.QueueError(&mockoidc.ServerError{Code: http.StatusForbidden, Error: "internal detail"})
	if got := check(m.Issuer()); !strings.Contains(got, "check the issuer URL") || strings.Contains(got, "internal detail") {
		t.Errorf("for another server: %s", got)
	}
	want(t, check("http://127.0.0.1:1"), "cannot be reached")
}

func TestClaimsFromUserInfo(t *testing.T) {
	p := &relyingParty{OIDC: configfile.OIDC{GroupsClaim: "roles", Admins: []string{"kim@acme.example"}, Viewers: []string{"group:support"}}}
	c := claims{"email": "kim@acme.example"}
	c.complete(claims{"email": "eve@acme.example", "email_verified": "true", "roles": "support"}, "roles")
	if g, ok := p.grantFor(c); !ok || g.admin || g.user != "eve@acme.example" {
		t.Errorf("got %+v, %t", g, ok)
	}
}

// entraUser has the claims that Microsoft documents for Entra ID. They never include email_verified, and the UserInfo
// endpoint repeats no optional claim.
type entraUser struct{ token, info map[string]any }

func (entraUser) ID() string { return "s1" }

func (u entraUser) Userinfo([]string) ([]byte, error) {
	info := map[string]any{"sub": u.ID(), "email": u.token["email"]}
	maps.Copy(info, u.info)
	return json.Marshal(info)
}

func (u entraUser) Claims(_ []string, base *mockoidc.IDTokenClaims) (jwt.Claims, error) {
	all := jwt.MapClaims{"preferred_username": "someone"}
	maps.Copy(all, u.token)
	text, err := json.Marshal(base)
	if err != nil {
		return nil, err
	}
	return all, json.Unmarshal(text, &all)
}

func TestEntraID(t *testing.T) {
	type object = map[string]any
	const kim, accepted, refused = "kim@acme.example", "kim@acme.example (console OIDC) read-only=false", "has not confirmed that kim@acme.example"
	m, config := startProvider(t)
	c := start(t, Config{OIDC: config})
	for _, test := range []struct {
		user entraUser
		want string
	}{
		{entraUser{token: object{"email": kim, "xms_edov": true}}, accepted},
		{entraUser{token: object{"email": kim, "xms_edov": "1"}}, accepted},
		{entraUser{token: object{"email": kim}}, refused},
		{entraUser{token: object{"email": kim, "xms_edov": false}}, refused},
		{entraUser{token: object{"email": kim, "xms_edov": "0"}}, refused},
		{entraUser{token: object{"email": kim, "xms_edov": true, "email_verified": false}}, refused},
		{entraUser{object{"email": "eve@acme.example", "xms_edov": true}, object{"email": kim}}, "eve@acme.example has no access"},
		{entraUser{object{"xms_edov": true}, object{"email": kim}}, "sent no e-mail address"},
	} {
		m.QueueUser(test.user)
		b := c.browser()
		want(t, b.get("/login/oidc"), test.want)
		if test.want != accepted {
			want(t, b.get("/"), loginPage)
		}
	}
}
