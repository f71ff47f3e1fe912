package githubsim

import (
	"crypto/rand"
	"net/http"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

type token struct {
	user    *user
	expires time.Time // zero if it does not
}

func bearer(r *http.Request) string {
	scheme, credential, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "bearer") && !strings.EqualFold(scheme, "token") {
		return ""
	}
	return credential
}

func (g *GitHub) authenticate(r *http.Request) *user {
	t := g.tokens[bearer(r)]
	if !t.expires.IsZero() && !g.now().Before(t.expires) {
		return nil
	}
	return t.user
}

func (g *GitHub) getUser(c *call) any {
	if c.user.bot {
		return failure(http.StatusForbidden, "Resource not accessible by integration")
	}
	return g.profile(c, c.user)
}

func (g *GitHub) getProfile(c *call) any {
	u := g.user(c.PathValue("login"))
	if u == nil {
		return notFound()
	}
	return g.profile(c, u)
}

func (g *GitHub) profile(c *call, u *user) any {
	o := merge(c.view.user(u), object{"name": simkit.OrNull(u.name), "user_view_type": "public"})
	fill(o, nil, "bio blog company email hireable location")
	fill(o, 0, "followers following public_gists public_repos")
	fill(o, timestamp(g.repos[Repository].created), "created_at updated_at")
	return o
}

// serveApp wraps an endpoint that takes an app's JWT, which must be signed with
// RS256, be issued in the past and expire within ten minutes.
func (g *GitHub) serveApp(h handler) simkit.Endpoint {
	return func(r *simkit.Call) (any, error) {
		if g.appKey == nil {
			return failure(http.StatusNotFound, "Integration not found"), nil
		}
		var claims jwt.RegisteredClaims
		_, err := jwt.ParseWithClaims(bearer(r.Request), &claims, func(*jwt.Token) (any, error) { return g.appKey, nil },
			jwt.WithValidMethods([]string{"RS256"}), jwt.WithIssuer(g.appClientID), jwt.WithTimeFunc(g.server.Now),
			jwt.WithExpirationRequired(), jwt.WithIssuedAt())
		if err != nil || claims.IssuedAt == nil || claims.ExpiresAt.Sub(g.now()) > 10*time.Minute {
			return failure(http.StatusUnauthorized, "A JSON web token could not be decoded"), nil
		}
		return h(newCall(r)), nil
	}
}

func (g *GitHub) getApp(*call) any {
	return object{"id": 1, "client_id": g.appClientID, "slug": AppSlug, "name": "Entente App"}
}

func listInstallations(c *call) any {
	return paginate(c, []int{InstallationID}, func(id int) object { return object{"id": id, "app_id": 1, "app_slug": AppSlug} })
}

func (g *GitHub) postAccessToken(c *call) any {
	if c.id() != InstallationID {
		return notFound()
	}
	text, t := "ghs_"+rand.Text(), token{g.user(AppSlug + "[bot]"), g.now().Add(time.Hour)}
	g.tokens[text] = t
	return simkit.Created(object{
		"token": text, "expires_at": timestamp(t.expires),
		"permissions": object{"issues": "write", "metadata": "read", "contents": "write", "repository_hooks": "write"},
	})
}
