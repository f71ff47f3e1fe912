package jira

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxResponseBytes leaves room for a batch of issues with long comments.
const maxResponseBytes = 64 << 20

// do sends a request whose path is relative to the REST API, or to the site if it
// starts with a slash. It decodes the response into out unless that is nil or the
// status is 204.
func (c *connection) do(ctx context.Context, r httpx.Request, out any) (*httpx.Response, error) {
	if !strings.HasPrefix(r.Path, "/") {
		r.Path = c.apiPath + r.Path
	}
	var resp *httpx.Response
	isRead := r.Safe || r.Method == ""
	err := c.route(ctx, r, func(r httpx.Request) (err error) {
		// Jira serves some reads anonymously if the credentials are wrong. An empty
		// search result would then move the cursor past changes.
		if resp, err = c.Do(ctx, r); err == nil && isRead && isAnonymous(resp.Header) {
			return c.Fail(r, connectors.ClassUnauthenticated, "", credentialsRejected)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	switch {
	case resp.Status == http.StatusNoContent && !isRead:
	case out != nil:
		if err := resp.Decode(out); err != nil {
			return nil, c.Unexpected(r, err.Error())
		}
	case resp.Status == http.StatusOK:
		// Jira confirms these writes with 201 or 204. A proxy's login page has 200.
		return nil, c.Unexpected(r, "its status is 200; check the URL and any proxy")
	}
	return resp, nil
}

func (c *connection) get(ctx context.Context, op, path string, query url.Values, out any) error {
	return c.send(ctx, httpx.Get(op, path, query), out)
}

func (c *connection) send(ctx context.Context, r httpx.Request, out any) error {
	_, err := c.do(ctx, r, out)
	return err
}

const credentialsRejected = "Jira did not accept the credentials; check that the token is valid and has not expired"

func isAnonymous(h http.Header) bool {
	reason := h.Get("X-Seraph-LoginReason")
	return strings.Contains(reason, "AUTHENTICATED_FAILED") || strings.Contains(reason, "AUTHENTICATION_DENIED") ||
		h.Get("X-AUSERNAME") == "anonymous"
}

// classify refines the error of a response with Jira's ErrorCollection body.
func classify(resp *httpx.Response, e *connectors.Error) {
	var body struct {
		ErrorMessages []string
		Errors        map[string]string
		ErrorMessage  string // of the service desk API
	}
	isJira := resp.Decode(&body) == nil && (body.ErrorMessages != nil || body.Errors != nil)
	if body.ErrorMessage != "" {
		e.Message = body.ErrorMessage
	}
	if isJira {
		messages := body.ErrorMessages
		for _, name := range lists.SortedKeys(body.Errors) {
			e.Field = cmp.Or(e.Field, name)
			messages = append(messages, name+": "+body.Errors[name])
		}
		e.Message = strings.Join(messages, "; ")
		if strings.Contains(body.Errors["issuetype"], "parent issue key") { // Jira blames the type of a subtask without a parent
			e.Field = "parent"
		}
	}
	switch {
	case resp.Status == http.StatusUnauthorized && strings.Contains(e.Message, scopeMismatch):
		e.Class = connectors.ClassDenied
		e.Hint = "The token is valid, but lacks an OAuth scope. It needs read:jira-work, write:jira-work and read:jira-user, " +
			"and for a service project also read:servicedesk-request, write:servicedesk-request and manage:servicedesk-customer."
	case resp.Status < http.StatusInternalServerError && resp.Status != http.StatusTooManyRequests && isAnonymous(resp.Header):
		e.Class, e.Field, e.Message = connectors.ClassUnauthenticated, "", credentialsRejected
	case resp.Status == http.StatusConflict:
		// Another change to the issue was in progress. This is not about IfRevision.
		e.Class = connectors.ClassUnavailable
	case resp.Status == http.StatusTooManyRequests && resp.Header.Get("RateLimit-Reason") != "":
		e.Message = "rate limit " + resp.Header.Get("RateLimit-Reason")
	}
}

func (c *connection) notFound(id string) error {
	return c.NotFound("read issue "+id, "the issue does not exist, is outside the synced records, or is hidden from this account")
}

// noAPI replaces a 404 for an endpoint that every Jira has, which must not be
// mistaken for an issue that was not found.
func (c *connection) noAPI(op string) error {
	return c.Temporary(op, "no Jira API at this address; check the address, the deployment and the cloud ID")
}
