package jirasim

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// jqlFilter is the filter that limits a webhook to some issues.
const jqlFilter = "issue-related-events-section"

// webhook is an admin webhook. See
// https://developer.atlassian.com/cloud/jira/platform/webhooks/ and
// https://developer.atlassian.com/server/jira/platform/webhooks/.
type webhook struct {
	id                           int
	name, url, jql, secret, base string
	events                       []string
	enabled, excludeBody         bool
	where                        predicate
}

func (s *Site) webhookPath() string {
	if s.cloud {
		return "/rest/webhooks/1.0/webhook"
	}
	return "/rest/jira-webhook/1.0/webhooks"
}

// emit delivers an event to the webhooks that want it. members renders the event's own part
// of the body, and may be nil.
func (s *session) emit(event string, is *issue, members func(*session) object) {
	for _, hook := range s.webhooks {
		if !hook.enabled || !slices.Contains(hook.events, event) || hook.where != nil && !hook.where(is) {
			continue
		}
		var body []byte
		if !hook.excludeBody {
			// An admin webhook is not limited by the permissions of any user.
			body, _ = json.Marshal(s.newSession(s.person, hook.base).eventJSON(event, s.user, is, members)) // all values came from JSON
		}
		header := http.Header{}
		if s.cloud {
			header.Set("X-Atlassian-Webhook-Identifier", strconv.Itoa(s.nextID("delivery")))
			header.Set("X-Atlassian-Webhook-Flow", "Primary")
		}
		if hook.secret != "" {
			header.Set("X-Hub-Signature", signature.SHA256(hook.secret, body))
		}
		s.server.Deliver(hook.url, header, body)
	}
}

func (s *session) eventJSON(event string, actor *user, is *issue, members func(*session) object) object {
	o := object{"timestamp": s.now.UnixMilli(), "webhookEvent": event}
	// Worklog events do not contain the issue.
	if strings.HasPrefix(event, "jira:issue_") {
		o["user"], o["issue"] = s.userJSON(actor), s.issueJSON(is, s.newView([]string{"-comment", "-worklog"}, nil, nil))
	} else if strings.HasPrefix(event, "comment_") && s.cloud {
		o["issue"] = s.issueJSON(is, s.newView([]string{"summary", "issuetype", "project", "assignee", "priority", "status"}, nil, nil))
	}
	if members != nil {
		maps.Copy(o, members(s))
	}
	return o
}

// parseWebhook returns old with the request applied. On Cloud, an absent secret
// keeps the old one. Data Center has the settings in "configuration".
func (c *call) parseWebhook(old webhook) (webhook, error) {
	req := struct {
		Name          string            `json:"name"`
		URL           string            `json:"url"`
		Events        []string          `json:"events"`
		Filters       map[string]string `json:"filters"`
		ExcludeBody   bool              `json:"excludeBody"`
		Secret        string            `json:"secret"`
		Enabled       bool              `json:"enabled"`
		Active        bool              `json:"active"`
		Configuration map[string]string `json:"configuration"`
	}{Secret: old.secret, Enabled: true, Active: true}
	if err := c.decode(&req); err != nil {
		return old, err
	}
	if target, err := url.Parse(req.URL); err != nil || target.Host == "" || req.Name == "" {
		return old, fail(400, "A webhook needs a name and an absolute URL.")
	}
	hook := webhook{id: old.id, name: req.Name, url: req.URL, events: append([]string{}, req.Events...), base: c.base}
	if c.cloud {
		hook.jql, hook.secret, hook.excludeBody, hook.enabled = req.Filters[jqlFilter], req.Secret, req.ExcludeBody, req.Enabled
	} else {
		settings := req.Configuration
		hook.jql, hook.secret, hook.excludeBody, hook.enabled = settings["FILTERS"], settings["SECRET"], settings["EXCLUDE_BODY"] == "true", req.Active
	}
	q, err := c.parseJQL(hook.jql, true)
	hook.where = q.where
	return hook, err
}

func (s *session) webhookJSON(hook *webhook) object {
	o := object{"name": hook.name, "url": hook.url, "events": hook.events}
	if s.cloud {
		maps.Copy(o, object{
			"self": s.base + s.webhookPath() + "/" + strconv.Itoa(hook.id), "enabled": hook.enabled,
			"filters": object{jqlFilter: hook.jql}, "excludeBody": hook.excludeBody, "isSigned": hook.secret != "",
		})
	} else {
		o["id"], o["active"] = hook.id, hook.enabled
		o["configuration"] = object{"FILTERS": hook.jql, "EXCLUDE_BODY": strconv.FormatBool(hook.excludeBody)}
	}
	return o
}

func listWebhooks(c *call) (any, error) { return each(c.webhooks, c.webhookJSON), nil }

func createWebhook(c *call) (any, error) {
	hook, err := c.parseWebhook(webhook{id: c.nextID("webhook")})
	if err != nil {
		return nil, err
	}
	c.webhooks = append(c.webhooks, &hook)
	return simkit.Created(c.webhookJSON(&hook)), nil
}

// onWebhook adapts a handler for the webhook that the path names.
func onWebhook(h func(*call, *webhook) (any, error)) handler {
	return asAdmin(func(c *call) (any, error) {
		hook := find(c.webhooks, func(hook *webhook) bool { return strconv.Itoa(hook.id) == c.PathValue("id") })
		if hook == nil {
			return nil, fail(404, "The webhook does not exist.")
		}
		return h(c, hook)
	})
}

func updateWebhook(c *call, hook *webhook) (any, error) {
	updated, err := c.parseWebhook(*hook)
	if err != nil {
		return nil, err
	}
	*hook = updated
	return c.webhookJSON(hook), nil
}

func deleteWebhook(c *call, hook *webhook) (any, error) {
	c.webhooks = simkit.Except(c.webhooks, hook)
	return nil, nil
}
