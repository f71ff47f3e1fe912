package auth

import (
	"cmp"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/entente-sync/entente/connectors"
)

const (
	jwtBearerGrant = "urn:ietf:params:oauth:grant-type:jwt-bearer"
	// assertionLifetime is the longest that Salesforce accepts.
	assertionLifetime = 3 * time.Minute
)

// jwtBearer implements RFC 7523, section 2.1. It does not use package oauth2/jwt,
// which ignores the context and drops the cause and the code of errors.
func (s *server) jwtBearer(ctx context.Context) (accessToken, error) {
	auth, now := s.env.Auth, s.env.Now()
	claims := map[string]any{
		"iss": auth.ClientID, "sub": cmp.Or(auth.Username, auth.ClientID), "aud": cmp.Or(auth.OAuth.Audience, s.tokenURL),
		"iat": now.Unix(), "exp": now.Add(assertionLifetime).Unix(), "jti": rand.Text(),
	}
	if isGoogle(auth.OAuth.Scopes) {
		claims["scope"] = strings.Join(auth.OAuth.Scopes, " ")
	}
	assertion, err := SignJWT(auth.Secret, claims)
	if err != nil {
		return accessToken{}, newError(s.env, connectors.ClassUnauthenticated, "auth.secret_file", err.Error())
	}
	params := s.scopeParams()
	params.Set("assertion", assertion)
	token, err := s.request(ctx, clientcredentials.Config{AuthStyle: oauth2.AuthStyleInParams}, jwtBearerGrant, params)
	if err != nil {
		return accessToken{}, s.classify(err, "check the private key, the client ID, the user name, the audience and this machine's clock")
	}
	return s.accessToken(token), nil
}

// SignJWT returns a JSON Web Token (RFC 7519) with the given claims, signed with
// RS256. key is an unencrypted RSA private key in PEM (PKCS #1 or PKCS #8).
func SignJWT(key connectors.Secret, claims map[string]any) (string, error) {
	private, ok := parseRSAKey(key.Reveal())
	if !ok {
		return "", errors.New("the secret must be an unencrypted RSA private key in PEM format")
	}
	payload, err := json.Marshal(claims)
	if err != nil {
		return "", err
	}
	encode := base64.RawURLEncoding.EncodeToString
	signed := encode([]byte(`{"alg":"RS256","typ":"JWT"}`)) + "." + encode(payload)
	digest := sha256.Sum256([]byte(signed))
	signature, err := rsa.SignPKCS1v15(nil, private, crypto.SHA256, digest[:])
	if err != nil {
		return "", err
	}
	return signed + "." + encode(signature), nil
}

func parseRSAKey(text string) (*rsa.PrivateKey, bool) {
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return nil, false
	}
	if key, err := x509.ParsePKCS1PrivateKey(block.Bytes); err == nil {
		return key, true
	}
	parsed, _ := x509.ParsePKCS8PrivateKey(block.Bytes)
	key, ok := parsed.(*rsa.PrivateKey)
	return key, ok
}
