package soak

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const (
	accessTokenLifetime = 30 * time.Second
	// An agent that lost a rotated refresh token, or slept through its lifetime, needs a new login.
	refreshTokenLifetime = 5 * time.Minute
	authorizePath        = "/oauth/authorize"
	tokenPath            = "/oauth/tokens"
)

// gateway stands in front of a simulator, and replaces its credentials with OAuth tokens that soon expire. Codes
// and refresh tokens work once. It accepts any client.
type gateway struct {
	// authenticate gives a request the credentials that the simulator accepts.
	authenticate func(*http.Request)

	mu             sync.Mutex
	access, grants map[string]time.Time // the expiry of access tokens, and of codes and refresh tokens
	used           map[string]bool      // the access tokens that a call has carried
	refreshes      int
}

func newGateway(authenticate func(*http.Request)) *gateway {
	return &gateway{authenticate: authenticate, access: map[string]time.Time{}, grants: map[string]time.Time{}, used: map[string]bool{}}
}

func (g *gateway) wrap(sim http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc(authorizePath, g.authorize)
	mux.HandleFunc(tokenPath, g.grant)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if g.accept(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")) {
			g.authenticate(r)
		} else {
			r.Header.Del("Authorization") // the simulator refuses the call in the vendor's words
		}
		sim.ServeHTTP(w, r)
	})
	return mux
}

func (g *gateway) accept(token string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Now().After(g.access[token]) {
		return false
	}
	g.used[token] = true
	return true
}

func (g *gateway) authorize(w http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	defer g.mu.Unlock()
	result := url.Values{"code": {issue(g.grants, refreshTokenLifetime)}, "state": {r.FormValue("state")}}
	http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+result.Encode(), http.StatusFound)
}

func (g *gateway) grant(w http.ResponseWriter, r *http.Request) {
	kind, presented := r.PostFormValue("grant_type"), r.PostFormValue("code")+r.PostFormValue("refresh_token")
	g.mu.Lock()
	defer g.mu.Unlock()
	response := map[string]any{"token_type": "Bearer", "expires_in": accessTokenLifetime.Seconds()}
	if kind != "client_credentials" {
		if time.Now().After(g.grants[presented]) {
			simkit.WriteJSON(w, http.StatusBadRequest, map[string]any{"error": "invalid_grant"})
			return
		}
		delete(g.grants, presented)
		response["refresh_token"] = issue(g.grants, refreshTokenLifetime)
	}
	if kind == "refresh_token" {
		g.refreshes++
	}
	response["access_token"] = issue(g.access, accessTokenLifetime)
	simkit.WriteJSON(w, http.StatusOK, response)
}

func issue(tokens map[string]time.Time, lifetime time.Duration) string {
	token := rand.Text()
	tokens[token] = time.Now().Add(lifetime)
	return token
}

// counts returns the number of access tokens that were used and have expired, and of rotated refresh tokens.
func (g *gateway) counts() (expired, rotated int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for token := range g.used {
		if time.Now().After(g.access[token]) {
			expired++
		}
	}
	return expired, g.refreshes
}
