package mailchimpsim

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/kit/signature"
)

// input is the body of a request that adds or changes a member.
type input struct {
	Email    *string `json:"email_address"`
	Status   *string
	Language *string
	VIP      *bool
	Merges   object `json:"merge_fields"`
	// Tags counts only for a new member.
	Tags []string

	skipValidation bool
	// byPerson marks a change through a signup form or an unsubscribe link.
	byPerson bool
}

var emailSyntax = regexp.MustCompile(`^[^@\s]+@[^@\s]+\.[^@\s.]+$`)

// add also brings back an archived member.
func (a *Account) add(l *audience, in input) (*member, error) {
	if in.Email == nil || in.Status == nil {
		return nil, invalid("", "Required fields were not provided: email_address, status")
	}
	m := l.find(*in.Email)
	if m != nil && m.status != archived {
		return nil, rejected("Member Exists", *in.Email+" is already a list member. Use PUT to insert or update list members.")
	}
	isNew := m == nil
	if isNew {
		m = &member{audience: l, webID: a.nextID(), merges: object{}, added: a.now()}
	}
	if err := a.change(m, in); err != nil {
		return nil, err
	}
	if isNew {
		l.members = append(l.members, m)
	}
	for _, tag := range in.Tags {
		m.setTag(tag, true)
	}
	return m, nil
}

// change applies all of in, or nothing.
func (a *Account) change(m *member, in input) error {
	next, event := *m, "profile"
	if in.Email != nil && !strings.EqualFold(*in.Email, m.email) {
		if err := m.checkEmail(*in.Email, in.byPerson); err != nil {
			return err
		}
		next.email, event = *in.Email, "upemail"
	}
	if in.Status != nil && *in.Status != m.status {
		if err := m.checkStatus(*in.Status, in.byPerson); err != nil {
			return err
		}
		next.status, next.optedOut = *in.Status, in.byPerson && *in.Status == unsubscribed
		event = cmp.Or(map[string]string{subscribed: "subscribe", unsubscribed: "unsubscribe", cleaned: "cleaned"}[next.status], event)
		if activity, ok := map[string]string{subscribed: "generic_signup", unsubscribed: "unsub"}[next.status]; ok {
			next.consents = append([]object{{"activity_type": activity, "created_at_timestamp": formatTime(a.now())}}, m.consents...)
		}
	}
	if in.Language != nil {
		next.language = *in.Language
	}
	if in.VIP != nil {
		next.vip = *in.VIP
	}
	next.merges = maps.Clone(m.merges)
	for _, f := range m.audience.fields { // unknown merge fields are ignored
		if raw := in.Merges[f.tag]; raw != nil {
			v, ok := f.convert(raw)
			if !ok {
				return problem(400, "Invalid Resource", "Your merge fields were invalid.", f.tag, "Please enter a valid value")
			}
			next.merges[f.tag] = v
		}
		if v := next.merges[f.tag]; f.required && !in.skipValidation && (v == nil || v == "") {
			return problem(400, "Invalid Resource", "Your merge fields were invalid.", f.tag, "Please enter a value")
		}
	}
	next.changed = a.now()
	*m = next
	a.notify(m.audience, event, url.Values{"data[email]": {m.email}, "data[web_id]": {fmt.Sprint(m.webID)}})
	return nil
}

func (m *member) checkEmail(address string, byPerson bool) error {
	switch other := m.audience.find(address); {
	case !emailSyntax.MatchString(address):
		return rejected("Invalid Resource", "Please provide a valid email address.")
	case strings.HasSuffix(address, ".invalid"):
		return rejected("Invalid Resource", address+" looks fake or invalid, please enter a real email address.")
	case m.audience.forgotten[hash(address)] && !byPerson:
		return rejected("Forgotten Email Not Subscribed",
			address+" was permanently deleted and cannot be re-imported. The contact must re-subscribe to get back on the list.")
	case other != nil:
		return invalid("email address", fmt.Sprintf("%q is already in this list with a status of %q.", address, other.status))
	case m.email != "" && m.status != subscribed:
		return invalid("email address", fmt.Sprintf(`This member's status is "%s." You can only update email addresses for members with a status of "subscribed."`, m.status))
	}
	return nil
}

func (m *member) checkStatus(status string, byPerson bool) error {
	switch {
	case !slices.Contains([]string{subscribed, unsubscribed, pending, cleaned, transactional}, status):
		return invalid("status", "Data presented is not one of the accepted values")
	case !byPerson && (m.status == cleaned || m.optedOut && status != pending && status != unsubscribed):
		return rejected("Member In Compliance State",
			m.email+" is in a compliance state due to unsubscribe, bounce, or compliance review and cannot be subscribed.")
	}
	return nil
}

// convert returns the stored form of a value. The empty text clears a field of any type.
func (f mergeField) convert(raw any) (v any, ok bool) {
	text, isText := raw.(string)
	switch {
	case raw == "":
		return "", true
	case f.kind == "number":
		_, ok = raw.(float64)
		return raw, ok
	case f.kind == "address":
		parts, ok := raw.(object)
		stored := object{}
		for _, name := range addressMembers {
			stored[name], _ = parts[name].(string)
		}
		if stored["country"] == "" {
			stored["country"] = "US"
		}
		return stored, ok
	case f.kind == "date":
		_, err := time.Parse(time.DateOnly, text)
		return text, err == nil
	case f.kind == "dropdown":
		return text, slices.Contains(f.choices, text)
	}
	const maxBytes = 255
	return strings.ToValidUTF8(strings.TrimSpace(text[:min(len(text), maxBytes)]), ""), isText
}

// setTag ignores case.
func (m *member) setTag(name string, active bool) {
	i := slices.IndexFunc(m.tags, func(tag string) bool { return strings.EqualFold(tag, name) })
	if active && i < 0 {
		m.tags = append(m.tags, name)
	} else if !active && i >= 0 {
		m.tags = slices.Delete(m.tags, i, i+1)
	}
}

// notify sends an event to the webhooks of an audience. There is none for tags.
func (a *Account) notify(l *audience, event string, form url.Values) {
	form.Set("type", event)
	form.Set("fired_at", a.now().Format(time.DateTime))
	form.Set("data[list_id]", l.id)
	body, at := form.Encode(), fmt.Sprint(a.now().Unix())
	for _, hook := range l.webhooks {
		mac := strings.TrimPrefix(signature.SHA256(hook.secret, []byte(at+"."+body)), "sha256=")
		a.server.Deliver(hook.url, map[string][]string{"X-Mailchimp-Signature": {"t=" + at + ",v1=" + mac}}, []byte(body))
	}
}

func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.Format("2006-01-02T15:04:05-07:00")
}

func (m *member) renderTags() []object {
	tags := []object{}
	for i, name := range m.tags {
		tags = append(tags, object{"id": i + 1, "name": name})
	}
	return tags
}

func (m *member) render() object {
	const maxEmbeddedTags = 50
	merges := object{}
	for _, f := range m.audience.fields {
		merges[f.tag] = ""
	}
	maps.Copy(merges, m.merges)
	return object{
		"id": hash(m.email), "email_address": m.email, "unique_email_id": hash("unique " + m.email)[:10], "contact_id": m.contactID(),
		"web_id": m.webID, "email_type": "html", "status": m.status, "merge_fields": merges, "language": m.language, "vip": m.vip,
		"timestamp_signup": "", "timestamp_opt": formatTime(m.added), "last_changed": formatTime(m.changed), "member_rating": 2,
		"source": "API - Generic", "tags_count": len(m.tags), "tags": m.renderTags()[:min(len(m.tags), maxEmbeddedTags)], "list_id": m.audience.id,
	}
}
