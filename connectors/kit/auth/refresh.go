package auth

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"

	"github.com/entente-sync/entente/connectors"
)

// Keys in Env.State. Only Login writes loginKey and only a refresh writes
// rotatedKey, so a refresh in progress cannot overwrite a new login.
const (
	loginKey   = "oauth-login"
	rotatedKey = "oauth-refresh-token"
)

// grant is the stored result of a login or of a refresh.
type grant struct {
	// LoginID is random. A rotated token is valid only for the login with its id.
	LoginID      string `json:"login_id"`
	RefreshToken string `json:"refresh_token,omitempty"`
	// AccessToken is stored only if the server issues no refresh tokens.
	AccessToken string `json:"access_token,omitempty"`
}

// loadGrant returns the zero grant if the key is missing or damaged.
func loadGrant(env connectors.Env, key string) (grant, error) {
	data, err := env.State.Get(key)
	if err != nil {
		e := newError(env, connectors.ClassUnavailable, "", "cannot read the stored login; it must belong to the user that runs Entente")
		e.Err = err
		return grant{}, e
	}
	var g grant
	if json.Unmarshal(data, &g) != nil {
		g = grant{}
	}
	return g, nil
}

// refresher exchanges the stored refresh token for access tokens (RFC 6749,
// section 6). It is not safe for concurrent use.
type refresher struct {
	server *server
	// unsaved is the result of a refresh whose rotated token is not stored yet.
	unsaved *refreshResult
}

type refreshResult struct {
	rotated grant
	access  accessToken
}

func (r *refresher) fetch(ctx context.Context) (accessToken, error) {
	env := r.server.env
	current, err := r.currentGrant()
	if err != nil {
		return accessToken{}, err
	}
	if r.unsaved != nil && r.unsaved.rotated.LoginID != current.LoginID {
		r.unsaved = nil // a new login replaced it
	}
	remedy := fmt.Sprintf("run `entente agent login %s`", env.Name)
	switch {
	case r.unsaved != nil:
		return r.save()
	case current.RefreshToken == "" && current.AccessToken != "":
		return accessToken{text: current.AccessToken}, nil
	case current.RefreshToken == "":
		return accessToken{}, newError(env, connectors.ClassUnauthenticated, "", "not logged in; "+remedy)
	}
	token, err := r.server.requestAsClient(ctx, "refresh_token", url.Values{"refresh_token": {current.RefreshToken}})
	if err != nil {
		if code, _ := rejection(err); code != invalidGrant {
			remedy = "check the client ID and secret, or " + remedy
		}
		return accessToken{}, r.server.classify(err, remedy)
	}
	if token.RefreshToken == "" || token.RefreshToken == current.RefreshToken {
		return r.server.accessToken(token), nil
	}
	r.unsaved = &refreshResult{grant{LoginID: current.LoginID, RefreshToken: token.RefreshToken}, r.server.accessToken(token)}
	return r.save()
}

// save stores the rotated refresh token, and only then releases its access token.
// Many servers accept the old refresh token until the new access token is used.
func (r *refresher) save() (accessToken, error) {
	if err := connectors.StoreJSON(r.server.env.State, rotatedKey, r.unsaved.rotated); err != nil {
		e := newError(r.server.env, connectors.ClassUnavailable, "",
			"cannot store the new refresh token; fix the data directory without restarting Entente, or log in again")
		e.Err = err
		return accessToken{}, e
	}
	access := r.unsaved.access
	r.unsaved = nil
	return access, nil
}

func (r *refresher) currentGrant() (grant, error) {
	login, err := loadGrant(r.server.env, loginKey)
	if err != nil {
		return grant{}, err
	}
	rotated, err := loadGrant(r.server.env, rotatedKey)
	if err != nil {
		return grant{}, err
	}
	if rotated.LoginID == login.LoginID {
		return rotated, nil
	}
	return login, nil
}

// LoginID returns the random ID of the login that [Login] has stored for a connection, which is not
// secret. It returns "" if there is none, or if it cannot be read.
func LoginID(env connectors.Env) string {
	login, _ := loadGrant(env, loginKey) // the first call to the system reports the error
	return login.LoginID
}
