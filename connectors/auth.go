package connectors

// AuthMethod is a way to authenticate to a system.
type AuthMethod string

// Authentication methods.
const (
	// AuthNone sends no credentials. A client certificate may still be used.
	AuthNone AuthMethod = ""
	// AuthToken sends Secret as an API token.
	AuthToken AuthMethod = "token"
	// AuthBasic sends Username and Secret (RFC 7617). Databases use it for their
	// user and password.
	AuthBasic AuthMethod = "basic"
	// AuthClientCredentials exchanges ClientID and Secret for access tokens
	// (RFC 6749, section 4.4).
	AuthClientCredentials AuthMethod = "oauth2_client_credentials"
	// AuthJWTBearer exchanges a JWT for access tokens (RFC 7523). Secret is the
	// signing key in PEM, ClientID the issuer and Username the subject.
	AuthJWTBearer AuthMethod = "oauth2_jwt_bearer"
	// AuthAuthorizationCode uses the refresh token that "entente agent login"
	// stored in Env.State (RFC 6749, section 4.1, with PKCE, RFC 7636). Secret is
	// the client secret and is empty for a public client.
	AuthAuthorizationCode AuthMethod = "oauth2_authorization_code"
	// AuthApp is a vendor's own scheme for installed apps, such as a GitHub App.
	// ClientID identifies the app and Secret is its private key in PEM.
	AuthApp AuthMethod = "app"
)

// Auth holds the credentials of a connection. Method determines which of the
// other fields are used.
type Auth struct {
	Method   AuthMethod
	Username string
	ClientID string
	// Secret may change while the agent runs. Call Reveal for every use.
	Secret Secret
	// OAuth is Spec.OAuth with the user's overrides applied.
	OAuth OAuthEndpoint
}

// OAuthEndpoint describes an OAuth 2.0 authorization server.
type OAuthEndpoint struct {
	// AuthURL and TokenURL are absolute, or start with "/" and are relative to
	// Env.URL.
	AuthURL, TokenURL string
	Scopes            []string
	// Audience is sent as the audience parameter, or as the aud claim of a JWT.
	Audience string
}
