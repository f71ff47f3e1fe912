package simkit

import "github.com/entente-sync/entente/connectors"

// TokenAuth returns the credentials of an account that signs in with a token.
func TokenAuth(token string) connectors.Auth {
	return connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(token)}
}

// BasicAuth returns the credentials of an account that signs in with a password.
func BasicAuth(username, password string) connectors.Auth {
	return connectors.Auth{Method: connectors.AuthBasic, Username: username, Secret: connectors.NewSecret(password)}
}

// ClientCredentials returns the OAuth client of a token request, from its header or else from its
// body (RFC 6749, section 2.3.1).
func ClientCredentials(r *Call) (id, secret string) {
	if id, secret, ok := r.BasicAuth(); ok {
		return id, secret
	}
	return r.PostFormValue("client_id"), r.PostFormValue("client_secret")
}

// OAuthError returns the error response of a token endpoint (RFC 6749, section 5.2).
func OAuthError(status int, code string) error {
	return Reject(status, code, map[string]any{"error": code})
}
