// Package anonymous finds out whether a project can be read without signing in, for connectors.Schema.Public.
//
// Within connectors, it may import connectors and httpx.
package anonymous

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// CanRead sends a GET without credentials to env.URL, and reports whether the response is a JSON object with the
// given member. A refusal, a redirect to another host and a sign-in page mean no. A transient failure is an error.
//
// The request has a client of its own, because a refusal is the usual answer. It must not show as a failed sign-in in
// the connection's metrics, or make the connection try other credentials.
func CanRead(ctx context.Context, env connectors.Env, r httpx.Request, member string) (bool, error) {
	env.Auth, env.Metrics = connectors.Auth{Method: connectors.AuthNone}, nil
	client, err := httpx.New(httpx.Config{Env: env})
	if err != nil {
		return false, err
	}
	if env.Transport == nil { // otherwise its connections are shared
		defer client.Close()
	}
	// With an explicit Accept, a 403 page counts as a refusal instead of a proxy's fault.
	r.Op, r.NoAuth, r.Header = "check for public access", true, http.Header{"Accept": {"application/json"}}
	resp, err := client.Do(ctx, r)
	switch connectors.ClassOf(err) {
	case "":
	case connectors.ClassUnauthenticated, connectors.ClassDenied, connectors.ClassNotFound, connectors.ClassInvalid:
		return false, nil
	default:
		return false, err
	}
	if bytes.HasPrefix(bytes.TrimLeft(resp.Body, "\uFEFF \t\r\n"), []byte("<")) { // a sign-in page
		return false, nil
	}
	var members map[string]json.RawMessage
	if err := resp.Decode(&members); err != nil {
		return false, client.Unexpected(r, err.Error())
	}
	return members[member] != nil, nil
}
