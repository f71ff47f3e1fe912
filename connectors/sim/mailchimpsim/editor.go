package mailchimpsim

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

type values = map[string]value.Value

const pactName = "contact"

var (
	addressMembers   = simkit.AddressMembers{"addr1", "addr2", "city", "state", "zip", "country"}
	mergeTags        = map[string]string{"first_name": "FNAME", "last_name": "LNAME", "phone": "PHONE"}
	campaignStatuses = map[string]string{"planned": "save", "active": "sending", "completed": "sent"}
	activityStatuses = map[string][]string{"sent": nil, "opened": {"open"}, "clicked": {"open", "click"}, "bounced": {"bounce"}}
)

// recordTypes returns the types of the Editor.
//
// A change of consent is the person's own, so the API cannot undo an unsubscribe. As in Mailchimp, only the
// address of a subscribed member can change.
func recordTypes() []simkit.RecordType {
	return []simkit.RecordType{
		{Pact: pactName, Record: "contact", Fields: []string{"email", "first_name", "last_name", "phone", "address", "consent", "tags"}},
		{Pact: pactName, Record: "campaign", Fields: []string{"name", "status"}, ReadOnly: true},
		{Pact: pactName, Record: "membership", Fields: []string{"campaign", "contact", "status"}, ReadOnly: true},
	}
}

// listRows is Records.List.
func (a *Account) listRows(t simkit.RecordType, add simkit.AddRow) {
	record := t.Record
	for _, m := range a.audiences[DefaultAudience].members {
		if m.status != archived && record == "contact" {
			add(connectors.Key(m.contactID()), m.row())
		}
	}
	for _, c := range a.campaigns {
		if record == "campaign" {
			fields := values{"name": schema.Text(c.title)}
			for status, local := range campaignStatuses {
				if local == c.status {
					fields["status"] = value.Text(status)
				}
			}
			add(connectors.Key(c.id()), fields)
		}
		for _, r := range c.recipients {
			if record == "membership" {
				add(c.keyOf(r), c.row(r))
			}
		}
	}
}

func (m *member) row() values {
	fields := values{"email": value.Text(strings.ToLower(m.email))}
	if m.status != transactional && m.status != cleaned {
		fields["consent"] = value.Text(m.status)
	}
	for name, tag := range mergeTags {
		fields[name] = schema.Text(simkit.Text(m.merges[tag]))
	}
	parts, _ := m.merges["ADDRESS"].(object)
	fields["address"] = addressMembers.Read(parts).Value()
	fields["tags"] = connectors.SetOf(m.tags)
	return fields
}

func (c *campaign) keyOf(r *recipient) connectors.Key {
	return connectors.Key(c.id() + "/" + r.member.contactID())
}

func (c *campaign) row(r *recipient) values {
	fields := values{"campaign": value.Text(c.id()), "contact": value.Text(r.member.contactID())}
	for status, actions := range activityStatuses {
		if slices.Equal(actions, r.actions) {
			fields["status"] = value.Text(status)
		}
	}
	return fields
}

// saveRow is Records.Save. A membership sends its campaign to one more member.
func (a *Account) saveRow(t simkit.RecordType, key connectors.Key, fields values) (connectors.Key, error) {
	if key != "" {
		return key, a.editRow(key, fields)
	}
	list := a.audiences[DefaultAudience]
	switch t.Record {
	case "campaign":
		c := &campaign{audience: list, webID: a.nextID(), status: "save"}
		if err := a.editCampaign(c, fields); err != nil {
			return "", err
		}
		a.campaigns = append(a.campaigns, c)
		return connectors.Key(c.id()), nil
	case "membership":
		c, m := a.findCampaign(fields["campaign"].AsText()), list.find(fields["contact"].AsText())
		if c == nil || m == nil || slices.ContainsFunc(c.recipients, func(r *recipient) bool { return r.member == m }) {
			return "", errors.New("a membership needs a campaign, and a contact who is not in it yet")
		}
		r := &recipient{member: m}
		if err := r.edit(fields); err != nil {
			return "", err
		}
		if c.recipients = append(c.recipients, r); c.sent.IsZero() {
			c.sent = a.now()
		}
		return c.keyOf(r), nil
	}
	in := inputOf(fields)
	if in.Status == nil {
		in.Status = new(transactional)
	}
	m, err := a.add(list, in)
	if err != nil {
		return "", err
	}
	m.editTags(fields)
	return connectors.Key(m.contactID()), nil
}

func (a *Account) editRow(key connectors.Key, fields values) error {
	if m := a.audiences[DefaultAudience].find(string(key)); m != nil {
		if err := a.change(m, inputOf(fields)); err != nil {
			return err
		}
		m.editTags(fields)
		return nil
	}
	for _, c := range a.campaigns {
		if c.id() == string(key) {
			return a.editCampaign(c, fields)
		}
		for _, r := range c.recipients {
			if c.keyOf(r) == key {
				return r.edit(fields)
			}
		}
	}
	return notFound()
}

func inputOf(fields values) input {
	in := input{Merges: simkit.Texts(fields, mergeTags), byPerson: true}
	for name, v := range fields {
		switch address, _ := connectors.AddressOf(v); {
		case name == "email":
			in.Email = new(v.AsText())
		case name == "consent" && v.IsNull():
			in.Status = new(transactional)
		case name == "consent":
			in.Status = new(v.AsText())
		case name == "address" && v.IsNull():
			in.Merges["ADDRESS"] = ""
		case name == "address":
			in.Merges["ADDRESS"] = addressMembers.Write(object{}, address)
		}
	}
	return in
}

func (m *member) editTags(fields values) {
	if tags, set := fields["tags"]; set {
		m.tags = connectors.Elements(tags)
	}
}

func (a *Account) editCampaign(c *campaign, fields values) error {
	if status := fields["status"].AsText(); status != "" {
		if campaignStatuses[status] == "" {
			return fmt.Errorf("a campaign has no status %q", status)
		}
		c.status = campaignStatuses[status]
		a.notify(c.audience, "campaign", url.Values{"data[id]": {c.id()}, "data[status]": {c.status}})
	}
	if name, set := fields["name"]; set {
		c.title = name.AsText()
	}
	return nil
}

func (r *recipient) edit(fields values) error {
	if status := fields["status"].AsText(); status != "" {
		actions, ok := activityStatuses[status]
		if !ok {
			return fmt.Errorf("a membership has no status %q", status)
		}
		r.actions = actions
	}
	return nil
}

// Clean marks a member of the default audience as cleaned, as a hard bounce does.
func (a *Account) Clean(key connectors.Key) error {
	m := a.audiences[DefaultAudience].find(string(key))
	if m == nil {
		return notFound()
	}
	return a.change(m, input{Status: new(cleaned), byPerson: true})
}

// DeletePermanently erases a member of the default audience. Only the person can add the address again.
func (a *Account) DeletePermanently(key connectors.Key) error {
	m := a.audiences[DefaultAudience].find(string(key))
	if m == nil {
		return notFound()
	}
	m.audience.forget(m)
	return nil
}

func (l *audience) forget(m *member) {
	l.forgotten[hash(m.email)] = true
	l.members = simkit.Except(l.members, m)
}

// Archive archives a member of the default audience.
func (a *Account) Archive(key connectors.Key) error {
	m := a.audiences[DefaultAudience].find(string(key))
	if m == nil {
		return notFound()
	}
	m.status, m.changed = archived, a.now()
	return nil
}
