package slack

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// Methods of the Web API: https://docs.slack.dev/reference/methods.
const (
	methodPost    = "chat.postMessage"
	methodUpdate  = "chat.update"
	methodDelete  = "chat.delete"
	methodHistory = "conversations.history"
	methodReplies = "conversations.replies"

	methodAuthTest = "auth.test"
	methodChannels = "users.conversations"
)

// pageSize is the largest page that Slack returns.
const pageSize = "999"

// response has the members of all responses that the connector uses.
type response struct {
	OK       bool           `json:"ok"`
	Error    string         `json:"error"`
	Needed   string         `json:"needed"` // the missing scope
	TS       string         `json:"ts"`
	Team     string         `json:"team"`
	TeamID   string         `json:"team_id"`
	Messages []message      `json:"messages"`
	Channels []conversation `json:"channels"`
	Metadata struct {
		NextCursor string   `json:"next_cursor"`
		Messages   []string `json:"messages"` // the details of Error
	} `json:"response_metadata"`

	scopes string // of the token, from the header X-OAuth-Scopes
}

type conversation struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

type message struct {
	TS       string `json:"ts"`
	User     string `json:"user"`
	BotID    string `json:"bot_id"`
	Metadata struct {
		Type string `json:"event_type"`
		// Payload is decoded later, because other apps choose their own shapes.
		Payload json.RawMessage `json:"event_payload"`
	} `json:"metadata"`
}

// Event types in the metadata of the connector's messages.
const (
	eventRecord  = "entente_record"
	eventChange  = "entente_change"
	eventComment = "entente_comment"
)

// marker is the event payload of the connector's messages.
type marker struct {
	// ID is the Write.Correlation of a record or a comment.
	ID string `json:"id,omitempty"`
	// Fields has a digest of each value that the message announced, as a URL query.
	// Slack does not accept nested objects in a payload.
	Fields string `json:"fields,omitempty"`
}

// marker returns the payload of m, and whether m has one of that event type.
func (m *message) marker(eventType string) (mark marker, ok bool) {
	ok = m.Metadata.Type == eventType && json.Unmarshal(m.Metadata.Payload, &mark) == nil
	return mark, ok
}

func (c *channel) listRequest(method string, query url.Values) httpx.Request {
	query.Set("channel", c.id)
	query.Set("include_all_metadata", "true")
	return httpx.Get(method, "api/"+method, query)
}

func (c *channel) writeRequest(method string, form url.Values) httpx.Request {
	form.Set("channel", c.id)
	return httpx.Request{
		Op: method, Method: http.MethodPost, Path: "api/" + method, Idempotent: method != methodPost,
		Body: []byte(form.Encode()), ContentType: "application/x-www-form-urlencoded",
	}
}

// call sends r. Slack reports most errors with status 200 and "ok": false.
func (c *connection) call(ctx context.Context, r httpx.Request) (*response, error) {
	var result response
	resp, err := c.JSON(ctx, r, &result)
	if err != nil {
		return nil, err
	}
	if !result.OK {
		return nil, c.apiError(r, &result)
	}
	result.scopes = resp.Header.Get("X-OAuth-Scopes")
	return &result, nil
}

func (c *connection) apiError(r httpx.Request, result *response) error {
	class, hint := classify(result.Error)
	if class == connectors.ClassAmbiguous && r.Method != http.MethodPost {
		class = connectors.ClassUnavailable
	}
	text := result.Error
	switch {
	case text == "":
		text = "the response is not from Slack's Web API; set url to https://slack.com"
	case result.Needed != "":
		text += " (" + result.Needed + ")"
	case len(result.Metadata.Messages) > 0:
		text += ": " + strings.Join(result.Metadata.Messages, "; ")
	}
	e := c.Fail(r, class, "", text)
	e.Hint = hint
	if class == connectors.ClassThrottled {
		e.RetryAfter = time.Minute // the window of Slack's rate limit tiers
	}
	return e
}

// classify returns the class of an error code for a write, and advice if there is any.
func classify(code string) (_ connectors.Class, hint string) {
	switch code {
	case "not_authed", "invalid_auth", "account_inactive", "token_revoked", "token_expired", "not_allowed_token_type",
		"two_factor_setup_required":
		return connectors.ClassUnauthenticated, ""
	case "channel_not_found", "not_in_channel":
		return connectors.ClassDenied, "check scope.channel, and add the app to the channel with /invite"
	case "missing_scope":
		return connectors.ClassDenied, "add the scope to the Slack app and reinstall it"
	case "is_archived":
		return connectors.ClassDenied, "unarchive the channel"
	case "no_permission", "access_denied", "accesslimited", "ekm_access_denied", "team_access_not_granted", "restricted_action",
		"restricted_action_read_only_channel", "restricted_action_thread_only_channel", "restricted_action_non_threadable_channel",
		"restricted_action_thread_locked", "cant_update_message", "cant_delete_message", "edit_window_closed":
		return connectors.ClassDenied, ""
	case "thread_not_found", "message_not_found":
		return connectors.ClassNotFound, ""
	case "ratelimited", "rate_limited", "message_limit_exceeded":
		return connectors.ClassThrottled, ""
	case "service_unavailable", "request_timeout", "team_added_to_org", "org_login_required", "invalid_cursor":
		return connectors.ClassUnavailable, ""
	case "", "internal_error", "fatal_error": // Slack documents that part of the call may have succeeded
		return connectors.ClassAmbiguous, ""
	}
	return connectors.ClassInvalid, ""
}
