package mailchimpsim

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// call is one authenticated request, with the resources that its path names.
type call struct {
	*Account
	*simkit.Call
	list     *audience
	member   *member
	campaign *campaign
}

func (a *Account) registerRoutes() {
	const memberPath = "lists/{list}/members/{member}"
	simkit.Routes[handler]{
		simkit.KindList: {
			"GET lists/{list}/members": (*call).listMembers,
			"GET campaigns":            (*call).listCampaigns,
			"GET reports":              (*call).listReports,
			"GET reports/{campaign}/email-activity": func(c *call) (any, error) {
				return paginate(c, "emails", c.campaign.recipients, c.campaign.renderActivity)
			},
		},
		simkit.KindRead: {
			"GET {$}": func(*call) (any, error) {
				number, name := a.server.Tenant()
				return object{"role": cmp.Or(a.Role, "manager"), "account_id": fmt.Sprintf("8d3a3db4d97663a90%08d", number), "account_name": name}, nil
			},
			"GET ping": func(*call) (any, error) { return object{"health_status": "Everything's Chimpy!"}, nil },
			"GET lists": func(c *call) (any, error) {
				return paginate(c, "lists", []*audience{a.audiences[DefaultAudience], a.audiences[OtherAudience]}, (*audience).render)
			},
			"GET lists/{list}":              func(c *call) (any, error) { return c.list.render(), nil },
			"GET lists/{list}/merge-fields": (*call).listMergeFields,
			"GET " + memberPath:             func(c *call) (any, error) { return c.member.render(), nil },
			"GET " + memberPath + "/tags": func(c *call) (any, error) {
				return paginate(c, "tags", c.member.renderTags(), func(tag object) object { return tag })
			},
			"GET " + memberPath + "/activity-feed": func(c *call) (any, error) {
				return object{"activity": append([]object{}, c.member.consents...), "email_id": hash(c.member.email), "list_id": c.list.id}, nil
			},
			"GET lists/{list}/webhooks":                    (*call).listWebhooks,
			"GET campaigns/{campaign}":                     func(c *call) (any, error) { return c.campaign.render(), nil },
			"GET reports/{campaign}/email-activity/{hash}": (*call).readActivity,
		},
		simkit.KindWrite: {
			"POST lists/{list}/members":                        (*call).addMember,
			"PATCH " + memberPath:                              (*call).updateMember,
			"PUT " + memberPath:                                (*call).updateMember, // only for a member that exists
			"DELETE " + memberPath:                             (*call).archiveMember,
			"POST " + memberPath + "/actions/delete-permanent": (*call).deleteMember,
			"POST " + memberPath + "/tags":                     (*call).changeTags,
			"POST lists/{list}/webhooks":                       (*call).addWebhook,
			"DELETE lists/{list}/webhooks/{id}": func(c *call) (any, error) {
				c.list.webhooks = slices.DeleteFunc(c.list.webhooks, func(h *webhook) bool { return h.id == c.PathValue("id") })
				return nil, nil
			},
		},
	}.Register(a.route)
}

// handler returns what a simkit.Endpoint does.
type handler func(*call) (any, error)

func (a *Account) route(pattern string, kind simkit.Kind, h handler) {
	a.server.Route(strings.Replace(pattern, " ", " /3.0/", 1), kind, func(r *simkit.Call) (body any, err error) {
		c, err := a.newCall(r)
		if err == nil {
			body, err = h(c)
		}
		if err != nil {
			r.SetHeader("Content-Type", "application/problem+json; charset=utf-8")
		}
		return body, err
	})
}

func (a *Account) newCall(r *simkit.Call) (*call, error) {
	if header := r.Header.Get("Authorization"); header != "Bearer sync-token" && header != "Bearer alice-token" {
		return nil, problem(401, "API Key Invalid", "Your API key may be invalid, or you've attempted to access the wrong datacenter.", "", "")
	}
	c := &call{Account: a, Call: r, list: a.audiences[r.PathValue("list")], campaign: a.findCampaign(r.PathValue("campaign"))}
	if c.list != nil {
		c.member = c.list.find(r.PathValue("member"))
	}
	for name, found := range map[string]bool{"list": c.list != nil, "member": c.member != nil, "campaign": c.campaign != nil} {
		if !found && r.PathValue(name) != "" {
			return nil, notFound()
		}
	}
	return c, nil
}

func (c *call) decode(into any) error {
	if c.Decode(into) != nil {
		return rejected("JSON Parse Error", "We encountered an unspecified JSON parsing error.")
	}
	return nil
}

// paginate applies count, which defaults to 10, and offset.
func paginate[T any](c *call, name string, all []T, render func(T) object) (any, error) {
	offset, _ := strconv.Atoi(c.FormValue("offset"))
	count, err := strconv.Atoi(c.FormValue("count"))
	if err != nil {
		count = 10
	}
	if offset < 0 || count < 0 {
		return nil, invalid("count", "This value should be greater than or equal to 0.")
	}
	page := simkit.Map(simkit.Window(all, offset, min(count, 1000)), render)
	return object{name: page, "total_items": len(all)}, nil
}

func (l *audience) render() object { return object{"id": l.id, "name": l.name} }

func (c *call) listMergeFields() (any, error) {
	return paginate(c, "merge_fields", c.list.fields, func(f mergeField) object {
		options := object{}
		if f.choices != nil {
			options["choices"] = f.choices
		}
		return object{"tag": f.tag, "name": f.name, "type": f.kind, "required": f.required, "options": options, "list_id": c.list.id}
	})
}

func (c *call) listMembers() (any, error) {
	text, status := c.FormValue("since_last_changed"), c.FormValue("status")
	since, err := time.Parse(time.RFC3339, text)
	if err != nil && text != "" {
		return nil, invalid("since_last_changed", "This value is not a valid datetime.")
	}
	found := lists.Without(c.list.members, func(m *member) bool {
		return !m.changed.After(since) || status != m.status && (status != "" || m.status == archived)
	})
	if c.FormValue("sort_field") == "last_changed" {
		slices.SortStableFunc(found, func(a, b *member) int { return a.changed.Compare(b.changed) })
	}
	if c.FormValue("sort_dir") == "DESC" {
		slices.Reverse(found)
	}
	return paginate(c, "members", found, (*member).render)
}

func (c *call) addMember() (any, error) {
	in := input{skipValidation: c.FormValue("skip_merge_validation") == "true"}
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	m, err := c.add(c.list, in)
	if err != nil {
		return nil, err
	}
	return m.render(), nil
}

func (c *call) updateMember() (any, error) {
	in := input{skipValidation: c.FormValue("skip_merge_validation") == "true"}
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	if err := c.change(c.member, in); err != nil {
		return nil, err
	}
	return c.member.render(), nil
}

func (c *call) archiveMember() (any, error) {
	if slices.Contains([]string{archived, cleaned, pending}, c.member.status) {
		return nil, problem(405, "Method Not Allowed", "This list member cannot be removed.", "", "")
	}
	c.member.status, c.member.changed = archived, c.now()
	return nil, nil
}

// deleteMember accepts only the hash of the address, as the API reference says for this endpoint.
func (c *call) deleteMember() (any, error) {
	if c.PathValue("member") != hash(c.member.email) {
		return nil, notFound()
	}
	c.list.forget(c.member)
	return nil, nil
}

// changeTags accepts only the hash of the address, as the API reference says for this endpoint.
func (c *call) changeTags() (any, error) {
	if c.PathValue("member") != hash(c.member.email) {
		return nil, notFound()
	}
	var in struct {
		Tags []struct{ Name, Status string }
	}
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	for _, tag := range in.Tags {
		c.member.setTag(tag.Name, tag.Status == "active")
	}
	c.member.changed = c.now()
	return nil, nil
}

func (c *call) listWebhooks() (any, error) {
	hooks := []object{}
	for _, h := range c.list.webhooks {
		hooks = append(hooks, object{"id": h.id, "url": h.url, "list_id": c.list.id})
	}
	return object{"webhooks": hooks, "total_items": len(hooks)}, nil
}

// addWebhook subscribes to all events, whatever the request selects.
func (c *call) addWebhook() (any, error) {
	var in struct{ URL string }
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(c.list.webhooks, func(h *webhook) bool { return h.url == in.URL }) {
		return nil, invalid("url", "Sorry, you can't set up multiple WebHooks for one URL")
	}
	id := hash(fmt.Sprint("webhook ", c.nextID()))
	h := &webhook{id: id[:10], url: in.URL, secret: hash("secret " + id)}
	c.list.webhooks = append(c.list.webhooks, h)
	return object{"id": h.id, "url": h.url, "list_id": c.list.id, "signing_enabled": true, "signing_secret": h.secret}, nil
}

func (c *call) listCampaigns() (any, error) {
	list := c.FormValue("list_id")
	found := lists.Without(c.campaigns, func(k *campaign) bool { return list != "" && k.audience.id != list })
	return paginate(c, "campaigns", found, (*campaign).render)
}

func (c *campaign) render() object {
	return object{
		"id": c.id(), "web_id": c.webID, "type": "regular", "status": c.status, "emails_sent": len(c.recipients), "send_time": formatTime(c.sent),
		"recipients": object{"list_id": c.audience.id}, "settings": object{"title": c.title},
	}
}

func (c *call) listReports() (any, error) {
	sent := lists.Without(c.campaigns, func(k *campaign) bool { return k.sent.IsZero() })
	return paginate(c, "reports", sent, func(k *campaign) object {
		counts := map[string]int{}
		for _, r := range k.recipients {
			for _, action := range r.actions {
				counts[action]++
			}
		}
		return object{
			"id": k.id(), "list_id": k.audience.id, "emails_sent": len(k.recipients), "opens": object{"unique_opens": counts["open"]},
			"clicks": object{"unique_subscriber_clicks": counts["click"]}, "bounces": object{"hard_bounces": 0, "soft_bounces": counts["bounce"]},
		}
	})
}

func (c *campaign) renderActivity(r *recipient) object {
	activity := []object{}
	for _, action := range r.actions {
		activity = append(activity, object{"action": action, "timestamp": formatTime(c.sent)})
	}
	return object{"campaign_id": c.id(), "list_id": c.audience.id, "email_id": hash(r.member.email), "email_address": r.member.email, "activity": activity}
}

func (c *call) readActivity() (any, error) {
	for _, r := range c.campaign.recipients {
		if hash(r.member.email) == c.PathValue("hash") {
			return c.campaign.renderActivity(r), nil
		}
	}
	return nil, notFound()
}
