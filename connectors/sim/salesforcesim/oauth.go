package salesforcesim

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"

	"github.com/golang-jwt/jwt/v5"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func (o *Org) session(r *http.Request) *row {
	return o.sessions[strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")]
}

// ExpireSessions ends the sessions that the token endpoint has issued.
func (o *Org) ExpireSessions() {
	maps.DeleteFunc(o.sessions, func(token string, _ *row) bool { return strings.Contains(token, "!") })
}

// issueToken serves the client credentials and JWT bearer flows. Like Salesforce, it
// does not state when a token expires.
func (o *Org) issueToken(r *simkit.Call) (any, error) {
	user, code := o.authenticateGrant(r)
	if user == nil {
		return simkit.Status(http.StatusBadRequest, object{"error": code, "error_description": "authentication failure"}), nil
	}
	token := o.id()[:15] + "!" + o.newID("AQE")
	o.sessions[token] = user
	return object{
		"access_token": token, "token_type": "Bearer", "instance_url": r.Base, "scope": "api",
		"id": r.Base + "/id/" + o.id() + "/" + user.id(), "issued_at": fmt.Sprint(o.now().UnixMilli()),
	}, nil
}

// authenticateGrant returns the user of a token request, or nil and an error code.
func (o *Org) authenticateGrant(r *simkit.Call) (*row, string) {
	switch r.FormValue("grant_type") {
	case "client_credentials":
		id, secret := simkit.ClientCredentials(r)
		if r.Form.Has("scope") {
			return nil, "invalid_request" // the connected app alone determines the scopes
		}
		if secret != id+"-secret" {
			return nil, "invalid_client"
		}
		return o.users[id], "invalid_client"
	case "urn:ietf:params:oauth:grant-type:jwt-bearer":
		if o.Certificate == nil {
			return nil, "invalid_client"
		}
		var claims jwt.RegisteredClaims
		_, err := jwt.ParseWithClaims(r.FormValue("assertion"), &claims, func(*jwt.Token) (any, error) { return o.Certificate, nil },
			jwt.WithValidMethods([]string{"RS256"}), jwt.WithAudience("https://login.salesforce.com"),
			jwt.WithExpirationRequired(), jwt.WithTimeFunc(o.server.Now))
		if err != nil || o.users[claims.Issuer] == nil {
			return nil, "invalid_grant"
		}
		return o.userByEmail(claims.Subject), "invalid_grant"
	}
	return nil, "unsupported_grant_type"
}

func (o *Org) userByEmail(address string) *row {
	t := o.table("User")
	return t.find(t.column("Email"), address)
}

// userInfo rejects a bad token with 403 and plain text, unlike the REST API.
func (o *Org) userInfo(w http.ResponseWriter, r *http.Request) {
	user := o.session(r)
	if user == nil {
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, "Bad_OAuth_Token") // the client may be gone
		return
	}
	simkit.WriteJSON(w, http.StatusOK, object{
		"user_id": user.id(), "organization_id": o.id(), "name": user.text("Name"),
		"email": user.text("Email"), "preferred_username": user.text("Email"), "zoneinfo": "GMT",
	})
}

// id returns the org's id.
func (o *Org) id() string {
	number, _ := o.server.Tenant()
	return fmt.Sprintf("00DDn%010dMAA", 1+number)
}
