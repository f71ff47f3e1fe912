package azuredevops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

func (c *connection) newClient(env connectors.Env) (*httpx.Client, error) {
	// The quota is in throughput units (TSTU). Azure DevOps reports it only when the account is near its limit.
	return httpx.New(httpx.Config{
		Env: env, Classify: classify, ReadQuota: httpx.RateLimitHeaders, MaxBodyBytes: maxResponseBytes,
		// The header asks for status 401 instead of the sign-in page. Proxies may drop it.
		Header: http.Header{"X-Tfs-Fedauthredirect": {"Suppress"}}, SignInStatus: http.StatusNonAuthoritativeInfo,
		// A personal access token gets 401 for the APIs outside its scopes.
		Probe: c.accountRequest(),
	})
}

func (c *connection) accountRequest() httpx.Request {
	return c.getRequest("read the account", "_apis/connectionData", "api-version", c.version+"-preview.1")
}

// request returns a call of a path below the organization. query holds names and values.
// Azure DevOps announces throttling with Retry-After on successful responses.
func (c *connection) request(op, method, path string, query ...string) httpx.Request {
	q := url.Values{"api-version": {c.version}}
	for i := 0; i < len(query); i += 2 {
		if query[i+1] != "" {
			q.Set(query[i], query[i+1])
		}
	}
	return httpx.Request{Op: op, Method: method, Path: path, Query: q, RetryAfterOnOK: true}
}

func (c *connection) getRequest(op, path string, query ...string) httpx.Request {
	return c.request(op, http.MethodGet, path, query...)
}

// wit returns the path of a Work Item Tracking resource of the object's project.
func (o *object) wit(segments ...string) string {
	return httpx.Path(o.scope.Project) + "/_apis/wit/" + httpx.Path(segments...)
}

// list calls an operation that returns {"count": n, "value": [...]}.
func list[T any](ctx context.Context, c *connection, r httpx.Request) ([]T, error) {
	var response struct{ Value []T }
	if _, err := c.JSON(ctx, r, &response); err != nil {
		return nil, err
	}
	if response.Value == nil {
		return nil, c.incomplete(r, "value")
	}
	return response.Value, nil
}

// incomplete returns the error for a response that lacks a required member.
func (c *connection) incomplete(r httpx.Request, member string) error {
	return c.Unexpected(r, fmt.Sprintf("it has no valid %q", member))
}

func (c *connection) notFound(what string) error {
	return c.NotFound("read", what+" is not among the synced records")
}

// withField sets Error.Field of a rejection that names no field.
func withField(err error, field string) error {
	if e, ok := errors.AsType[*connectors.Error](err); ok && e.Field == "" && e.Class == connectors.ClassInvalid {
		e.Field = field
	}
	return err
}

var (
	quotedValue     = regexp.MustCompile(`(?s)\bvalue '.*' (that|for|is)\b`)
	quotedReference = regexp.MustCompile(`field '(\w+(?:\.\w+)+)'`)
)

// exception is the body of an error response. A response within $batch may wrap it in Value.
type exception struct {
	Message, TypeKey string
	CustomProperties struct {
		FieldReferenceName, ReferenceName string
		RuleValidationErrors              []struct{ FieldReferenceName string }
	}
	Value *exception
}

func classify(resp *httpx.Response, e *connectors.Error) {
	if resp.Status == http.StatusNonAuthoritativeInfo || strings.Contains(resp.Header.Get("Location"), "/_signin") {
		e.Class, e.Message = connectors.ClassUnauthenticated, "Azure DevOps asks to sign in: the token is wrong, expired or revoked"
		return
	}
	var body exception
	if resp.Decode(&body) != nil {
		return
	}
	if body.Value != nil {
		body = *body.Value
	}
	e.Message = quotedValue.ReplaceAllString(cmp.Or(body.Message, e.Message), "value … $1")
	properties := body.CustomProperties
	e.Field = cmp.Or(properties.FieldReferenceName, properties.ReferenceName)
	if len(properties.RuleValidationErrors) > 0 {
		e.Field = cmp.Or(e.Field, properties.RuleValidationErrors[0].FieldReferenceName)
	}
	if m := quotedReference.FindStringSubmatch(e.Message); m != nil {
		e.Field = cmp.Or(e.Field, m[1])
	}
	if body.TypeKey == "VssVersionOutOfRangeException" {
		e.Field = "options.api_version"
	}
	code, _, _ := strings.Cut(e.Message, ":")
	switch code {
	case "VS403351", "TF26071": // a failed test of /rev, or a concurrent save
		e.Class = connectors.ClassConflict
	case "TF200016": // must not look like a missing work item
		e.Class, e.Field = connectors.ClassInvalid, "scope.project"
	case "VS402323": // the type does not exist
		e.Class, e.Field = connectors.ClassInvalid, fieldType
	case "TF401289": // no permission to create tags
		e.Class, e.Field = connectors.ClassDenied, fieldTags
	}
}

// selfID returns the identity ID of the connection's account.
func (c *connection) selfID(ctx context.Context) (string, error) {
	return c.self.Get(ctx, func(ctx context.Context) (string, error) {
		var response struct{ AuthenticatedUser struct{ ID string } }
		r := c.accountRequest()
		if _, err := c.JSON(ctx, r, &response); err != nil {
			return "", err
		}
		if response.AuthenticatedUser.ID == "" {
			return "", c.incomplete(r, "authenticatedUser")
		}
		return response.AuthenticatedUser.ID, nil
	})
}

func (o *object) projectID(ctx context.Context) (string, error) {
	return o.projectIDs.Get(ctx, o.scope.Project, func(ctx context.Context) (string, error) {
		var project struct{ ID string }
		r := o.getRequest("read the project", httpx.Path("_apis", "projects", o.scope.Project))
		if _, err := o.JSON(ctx, r, &project); err != nil {
			return "", err
		}
		if project.ID == "" {
			return "", o.incomplete(r, "id")
		}
		return project.ID, nil
	})
}
