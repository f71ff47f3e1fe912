package github

import (
	"cmp"
	"context"
	"crypto/sha256"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/inline"
	"github.com/entente-sync/entente/connectors/kit/lookup"
)

// apiVersion is the REST version that github.com and all supported Enterprise
// Servers have.
const apiVersion = "2022-11-28"

// connection is one account, or one installation of an app.
type connection struct {
	directories lookup.Cache

	env     connectors.Env
	options Options
	*httpx.Client
	graphQLURL string
	// logins is keyed by a hash of the secret, since a new secret may belong to
	// another account.
	logins cache.Map[[sha256.Size]byte, string]

	names    cache.Map[string, string] // by login in lower case
	pasted   inline.Pattern
	uploaded inline.Files
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	env.URL = strings.TrimRight(cmp.Or(env.URL, "https://api.github.com"), "/")
	options := connectors.Settings[Options](env.Options)
	options.MaxStaleness = cmp.Or(options.MaxStaleness, defaultMaxStaleness)
	if err := validate(env, options); err != nil {
		return nil, err
	}
	c := &connection{
		env: env, options: options, graphQLURL: "graphql", pasted: uploadPattern(webOrigin(env.URL)),
	}
	cache.SetTTL(metadataTTL, env.Now, &c.logins)
	c.names.TTL, c.names.Now = 24*time.Hour, env.Now
	if root, enterprise := strings.CutSuffix(env.URL, "/api/v3"); enterprise {
		c.graphQLURL = root + "/api/graphql"
	}
	var err error
	c.Client, err = httpx.New(httpx.Config{
		Env:          env,
		Header:       http.Header{"Accept": {"application/vnd.github+json"}, "X-Github-Api-Version": {apiVersion}},
		AppToken:     c.installationToken,
		ReadQuota:    httpx.RateLimitHeaders,
		Classify:     classify,
		WritePace:    writePace(env.URL),
		OtherOrigins: append(uploadOrigins(env.URL), downloadOrigins(env.URL)...),
	})
	if err != nil {
		return nil, err
	}
	return c, nil
}

func validate(env connectors.Env, options Options) error {
	switch u, err := url.Parse(env.URL); {
	case err == nil && strings.EqualFold(u.Hostname(), "github.com"):
		return env.BadSetting("url", "use the address of the API: https://api.github.com")
	case options.API != "" && options.API != "graphql" && options.API != "rest":
		return env.BadSetting("options.api", "must be graphql or rest")
	case options.MaxStaleness < 0:
		return env.BadSetting("options.max_staleness", "must not be negative")
	case options.InstallationID < 0, options.InstallationID > 0 && env.Auth.Method != connectors.AuthApp:
		return env.BadSetting("options.installation_id", "must be positive, and needs the auth method app")
	case env.Auth.Method == connectors.AuthApp && env.Auth.ClientID == "":
		return env.BadSetting("auth.client_id", "set it to the client ID of the GitHub App")
	}
	return nil
}

func (c *connection) usesGraphQL() bool { return c.options.API != "rest" }

func (c *connection) storesFiles() bool { return c.options.AttachmentRelease != "" }

// malformed returns the error for valid JSON that lacks a required member.
func (c *connection) malformed(r httpx.Request) error {
	return c.Unexpected(r, "it lacks a member or a header of GitHub's API; check the url and the proxy")
}

// A resource is a decoded response that can check its required members.
type resource interface{ valid() bool }

// fetch sends r and decodes one resource.
func fetch[T resource](ctx context.Context, c *connection, r httpx.Request) (T, error) {
	var out T
	if _, err := c.JSON(ctx, r, &out); err != nil {
		return out, err
	}
	if !out.valid() {
		return out, c.malformed(r)
	}
	return out, nil
}
