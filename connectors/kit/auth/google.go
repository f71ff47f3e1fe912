package auth

import (
	"slices"
	"strings"
)

// isGoogle reports whether the scopes are those of a Google API. Google's authorization server issues a refresh
// token only for the parameter access_type=offline, and after the first login only with prompt=consent. It reads
// the scopes of a service account from the assertion.
// https://developers.google.com/identity/protocols/oauth2/web-server#offline
// https://developers.google.com/identity/protocols/oauth2/service-account#authorizingrequests
func isGoogle(scopes []string) bool {
	return slices.ContainsFunc(scopes, func(scope string) bool { return strings.HasPrefix(scope, "https://www.googleapis.com/auth/") })
}
