package slacksim

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/time/rate"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// call is an authenticated request.
type call struct {
	app     app
	channel string
	form    url.Values
}

// handler returns the members of a successful response, or an error code with any further members.
type handler func(call) (result object, code string)

func (w *Workspace) register() {
	// Calls per minute: https://docs.slack.dev/apis/web-api/rate-limits.
	const tier3, posting = 50, 60
	w.handle("POST /api/chat.postMessage", simkit.KindWrite, posting, w.inChannel(w.post))
	w.handle("POST /api/chat.update", simkit.KindWrite, tier3, w.inChannel(w.update))
	w.handle("POST /api/chat.delete", simkit.KindWrite, tier3, w.inChannel(w.delete))
	w.handle("GET /api/conversations.history", simkit.KindRead, tier3, w.inChannel(w.history))
	w.handle("GET /api/conversations.replies", simkit.KindRead, tier3, w.inChannel(w.replies))
	w.handle("GET /api/users.conversations", simkit.KindRead, tier3, w.memberships)
	w.handle("GET /api/auth.test", simkit.KindRead, tier3, w.identify)
}

func (w *Workspace) handle(pattern string, kind simkit.Kind, perMinute float64, h handler) {
	w.server.Route(pattern, kind, func(r *simkit.Call) (any, error) {
		c, code := w.authorize(r)
		if wait := w.throttle(pattern+c.app.bot, perMinute); wait > 0 {
			r.SetHeader("Retry-After", wait)
			return simkit.Status(http.StatusTooManyRequests, object{"ok": false, "error": "ratelimited"}), nil
		}
		result := object{}
		if code == "" {
			r.SetHeader("X-OAuth-Scopes", strings.Join(w.Scopes, ","))
			var members object
			members, code = h(c)
			maps.Copy(result, members)
		}
		if code != "" {
			result["error"] = code
		}
		result["ok"] = code == ""
		return result, nil
	})
}

func (w *Workspace) authorize(r *simkit.Call) (c call, code string) {
	if r.ParseForm() != nil {
		return c, "invalid_form_data"
	}
	token, sent := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	c = call{apps[token], r.Form.Get("channel"), r.Form}
	switch {
	case !sent:
		return c, "not_authed"
	case c.app == app{}:
		return c, "invalid_auth"
	}
	return c, ""
}

// inChannel limits h to the channels that the app is a member of.
func (w *Workspace) inChannel(h handler) handler {
	return func(c call) (object, string) {
		switch _, exists := w.channels[c.channel]; {
		case !exists:
			return nil, "channel_not_found"
		case c.channel == ClosedChannel:
			return nil, "not_in_channel"
		}
		return h(c)
	}
}

func (w *Workspace) identify(c call) (object, string) {
	number, name := w.server.Tenant()
	return object{
		"url": "https://acme.slack.example/", "team": name, "team_id": fmt.Sprintf("T%07dACME", number),
		"user": c.app.name, "user_id": c.app.user, "bot_id": c.app.bot,
	}, ""
}

// memberships lists the app's channels. It returns one on each page, since Slack may return fewer than the limit.
func (w *Workspace) memberships(c call) (object, string) {
	types := strings.Split(cmp.Or(c.form.Get("types"), "public_channel"), ",")
	for _, t := range types {
		scope, known := map[string]string{"public_channel": "channels:read", "private_channel": "groups:read", "im": "im:read", "mpim": "mpim:read"}[t]
		if !known {
			return nil, "invalid_types"
		}
		if !slices.Contains(w.Scopes, scope) {
			return object{"needed": scope, "provided": strings.Join(w.Scopes, ",")}, "missing_scope"
		}
	}
	result := func(next string, channels ...object) (object, string) {
		return object{"channels": append([]object{}, channels...), "response_metadata": object{"next_cursor": next}}, ""
	}
	switch cursor := c.form.Get("cursor"); {
	case !slices.Contains(types, "public_channel"):
		return result("")
	case cursor == "":
		return result(OtherChannel, object{"id": Channel, "name": "tickets"})
	case cursor == OtherChannel:
		return result("", object{"id": OtherChannel, "name": "random"})
	}
	return nil, "invalid_cursor"
}

// throttle counts a call, and returns the seconds to wait if it exceeds the limit.
func (w *Workspace) throttle(bucket string, perMinute float64) int {
	const burst = 10
	if w.server.Quota < 0 {
		return 0
	}
	perSecond := cmp.Or(float64(w.server.Quota)/60, perMinute) / 60
	if w.limiters[bucket] == nil {
		w.limiters[bucket] = rate.NewLimiter(rate.Limit(perSecond), burst)
	}
	if w.limiters[bucket].AllowN(w.server.Now(), 1) {
		return 0
	}
	return int(math.Ceil(1 / perSecond))
}

func (w *Workspace) post(c call) (object, string) {
	b, code := parseBody(c.form)
	if code != "" {
		return nil, code
	}
	thread := "" // Slack posts to the channel if the thread does not exist
	if parent := w.find(c.channel, c.form.Get("thread_ts")); parent != nil {
		thread = cmp.Or(parent.thread, parent.ts)
	}
	m := w.add(c.channel, thread, c.app, b)
	return object{"channel": c.channel, "ts": m.ts, "message": m.render(true)}, ""
}

func (w *Workspace) update(c call) (object, string) {
	m := w.find(c.channel, c.form.Get("ts"))
	b, code := parseBody(c.form)
	switch {
	case m == nil:
		return nil, "message_not_found"
	case m.author != c.app:
		return nil, "cant_update_message"
	case code != "":
		return nil, code
	}
	b.metadata = cmp.Or(b.metadata, m.metadata)
	m.body = b
	return object{"channel": c.channel, "ts": m.ts, "text": m.text, "message": m.render(true)}, ""
}

func (w *Workspace) delete(c call) (object, string) {
	m := w.find(c.channel, c.form.Get("ts"))
	switch {
	case m == nil:
		return nil, "message_not_found"
	case m.author != c.app:
		return nil, "cant_delete_message"
	}
	w.channels[c.channel] = simkit.Except(w.channels[c.channel], m)
	return object{"channel": c.channel, "ts": m.ts}, ""
}

// history lists the messages that are not replies, newest first.
func (w *Workspace) history(c call) (object, string) {
	oldest := c.form.Get("oldest")
	if _, err := strconv.ParseFloat(cmp.Or(oldest, "0"), 64); err != nil {
		return nil, "invalid_ts_oldest"
	}
	visible := strconv.FormatInt(w.server.Now().Add(-w.server.SearchLag).Unix(), 10)
	var list []*message
	for _, m := range slices.Backward(w.channels[c.channel]) {
		if m.thread == "" && m.ts > oldest && (w.server.SearchLag == 0 || m.ts < visible) {
			list = append(list, m)
		}
	}
	result, code := page(c, list)
	if code == "" {
		result["pin_count"], result["channel_actions_ts"], result["channel_actions_count"] = 0, nil, 0
	}
	return result, code
}

// replies lists a message and its replies, oldest first.
func (w *Workspace) replies(c call) (object, string) {
	root := w.find(c.channel, c.form.Get("ts"))
	if root == nil {
		return nil, "thread_not_found"
	}
	list := []*message{root}
	for _, m := range w.channels[c.channel] {
		if m.thread == root.ts {
			list = append(list, m)
		}
	}
	return page(c, list)
}

func page(c call, list []*message) (object, string) {
	const defaultLimit, maxLimit, prefix = 100, 999, "next_ts:"
	if cursor := c.form.Get("cursor"); cursor != "" {
		next, _ := base64.StdEncoding.DecodeString(cursor) // a bad cursor matches nothing
		i := slices.IndexFunc(list, func(m *message) bool { return prefix+m.ts == string(next) })
		if i < 0 {
			return nil, "invalid_cursor"
		}
		list = list[i:]
	}
	limit, _ := strconv.Atoi(c.form.Get("limit")) // Slack adjusts a bad limit
	limit = min(cmp.Or(max(limit, 0), defaultLimit), maxLimit, len(list))
	messages := []object{}
	for _, m := range list[:limit] {
		messages = append(messages, m.render(c.form.Get("include_all_metadata") == "true"))
	}
	result := object{"messages": messages, "has_more": limit < len(list)}
	if limit < len(list) {
		result["response_metadata"] = object{"next_cursor": base64.StdEncoding.EncodeToString([]byte(prefix + list[limit].ts))}
	}
	return result, ""
}

// render returns m as JSON. Without withPayload, metadata has only its event type.
func (m *message) render(withPayload bool) object {
	out := object{"type": "message", "ts": m.ts, "user": m.author.user, "text": m.text}
	if m.author.bot != "" {
		out["bot_id"] = m.author.bot
	}
	if m.thread != "" {
		out["thread_ts"] = m.thread
	}
	if m.blocks != nil {
		out["blocks"] = m.blocks
	}
	if m.metadata != nil && withPayload {
		out["metadata"] = m.metadata
	} else if m.metadata != nil {
		out["metadata"] = object{"event_type": m.metadata.Type}
	}
	return out
}
