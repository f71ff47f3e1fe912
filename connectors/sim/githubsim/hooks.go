package githubsim

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

type hook struct {
	id      int64
	created time.Time
	view    view // of the request that created it
	hookSettings
}

type hookSettings struct {
	Active bool
	Events []string
	Config hookConfig
}

type hookConfig struct {
	URL         string `json:"url"`
	ContentType string `json:"content_type,omitempty"`
	Secret      string `json:"secret,omitempty"`
}

func (c *call) hook(h *hook) object {
	self, config := fmt.Sprint(c.repoURL(c.repo), "/hooks/", h.id), h.Config
	if config.Secret != "" {
		config.Secret = "********"
	}
	return object{
		"type": "Repository", "id": h.id, "name": "web", "active": h.Active, "events": h.Events, "config": config,
		"url": self, "test_url": self + "/test", "ping_url": self + "/pings",
		"created_at": timestamp(h.created), "updated_at": timestamp(h.created),
		"last_response": object{"code": nil, "status": "unused", "message": nil},
	}
}

func (g *GitHub) listHooks(c *call) any {
	if !g.isAdmin(c.user) {
		return notFound()
	}
	return paginate(c, c.repo.hooks, c.hook)
}

func (g *GitHub) postHook(c *call) any {
	settings := hookSettings{Active: true, Events: []string{"push"}}
	switch {
	case !g.isAdmin(c.user):
		return notFound()
	case c.Decode(&settings) != nil:
		return badJSON()
	case settings.Config.URL == "":
		return unprocessable(&validationError{Resource: "Hook", Code: "custom", Message: "Config must contain a url"})
	case lists.Find(c.repo.hooks, func(h *hook) bool { return h.Config.URL == settings.Config.URL }) != nil:
		return unprocessable(&validationError{Resource: "Hook", Code: "custom", Message: "Hook already exists on this repository"})
	}
	h := &hook{g.nextID(), g.now(), c.view, settings}
	c.repo.hooks = append(c.repo.hooks, h)
	g.deliver(h, "ping", object{"zen": "Keep it simple.", "hook_id": h.id, "hook": c.hook(h), "repository": c.repository(c.repo)})
	return simkit.Created(c.hook(h))
}

func (g *GitHub) patchHook(c *call) any {
	h := lists.Find(c.repo.hooks, func(h *hook) bool { return h.id == c.id() })
	if h == nil || !g.isAdmin(c.user) {
		return notFound()
	}
	settings := hookSettings{h.Active, slices.Clone(h.Events), h.Config}
	settings.Config.Secret = "" // an update without the secret removes it
	if c.Decode(&settings) != nil {
		return badJSON()
	}
	h.hookSettings = settings
	return c.hook(h)
}

func (g *GitHub) deleteHook(c *call) any {
	i := slices.IndexFunc(c.repo.hooks, func(h *hook) bool { return h.id == c.id() })
	if i < 0 || !g.isAdmin(c.user) {
		return notFound()
	}
	c.repo.hooks = slices.Delete(c.repo.hooks, i, i+1)
	return nil
}

// SetUpWebhook implements simkit.WebhookAdmin with a hook on the default repository.
func (g *GitHub) SetUpWebhook(address, secret string) {
	settings := hookSettings{true, []string{"issues", "issue_comment", "sub_issues"}, hookConfig{address, "json", secret}}
	g.repos[Repository].hooks = append(g.repos[Repository].hooks, &hook{id: g.nextID(), created: g.now(), hookSettings: settings})
}

// notify sends an event to the hooks that subscribe to it. The payload has the
// members that content returns, or else the issue.
func (g *GitHub) notify(is *issue, by *user, name, action string, content func(view) object) {
	if content == nil {
		content = func(v view) object { return object{"issue": v.issue(is)} }
	}
	for _, h := range is.repo.hooks {
		if h.Active && (slices.Contains(h.Events, name) || slices.Contains(h.Events, "*")) {
			g.deliver(h, name, merge(content(h.view), object{"action": action, "repository": h.view.repository(is.repo), "sender": h.view.user(by)}))
		}
	}
}

func (g *GitHub) notifyComment(c *comment, by *user, action string) {
	g.notify(c.issue, by, "issue_comment", action, func(v view) object {
		return object{"issue": v.issue(c.issue), "comment": v.comment(c)}
	})
}

func (g *GitHub) deliver(h *hook, name string, payload object) {
	body, err := json.Marshal(payload)
	if err != nil {
		return
	}
	if h.Config.ContentType != "json" { // the default is a form
		body = []byte(url.Values{"payload": {string(body)}}.Encode())
	}
	header := http.Header{}
	header.Set("X-GitHub-Event", name)
	header.Set("X-GitHub-Delivery", fmt.Sprintf("00000000-0000-4000-8000-%012x", g.nextID()))
	if h.Config.Secret != "" {
		header.Set("X-Hub-Signature-256", signature.SHA256(h.Config.Secret, body))
	}
	g.server.Deliver(h.Config.URL, header, body)
}
