package event

import (
	"errors"
	"maps"
	"net/mail"
	"slices"
	"strings"

	"github.com/emersion/go-ical"

	"github.com/entente-sync/entente/crdt/value"
)

const paramScheduleAgent = "SCHEDULE-AGENT"

// schedulingParams control the invitations of one server (RFC 6638, section 7), so they are
// neither read nor accepted.
var schedulingParams = []string{paramScheduleAgent, "SCHEDULE-STATUS", "SCHEDULE-FORCE-SEND"}

var responses = map[string]string{"needs_action": "NEEDS-ACTION", "accepted": "ACCEPTED", "declined": "DECLINED", "tentative": "TENTATIVE"}

// emailOf returns the e-mail address in a calendar user address, in lower case. It returns "" for
// any other address, such as the URN of a room.
func emailOf(uri string) string {
	email, ok := strings.CutPrefix(strings.ToLower(uri), "mailto:")
	_, domain, _ := strings.Cut(email, "@")
	if parsed, err := mail.ParseAddress(email); !ok || err != nil || parsed.Address != email || !strings.Contains(domain, ".") {
		return ""
	}
	return email
}

func mailto(email string) (string, error) {
	if emailOf("mailto:"+email) == "" {
		return "", errors.New("it has an invalid e-mail address")
	}
	return "mailto:" + strings.ToLower(email), nil
}

func (e *Event) setOrganizer(v value.Value) (err error) {
	uri := ""
	if !v.IsNull() {
		if uri, err = mailto(v.AsText()); err != nil {
			return err
		}
	}
	setRawValue(e.series, ical.PropOrganizer, uri)
	return nil
}

// splitAttendees returns the attendees of c by e-mail address, and the rest: those without an
// address, and repetitions of one.
func splitAttendees(c *ical.Component) (byEmail map[string]ical.Prop, rest []ical.Prop) {
	byEmail = map[string]ical.Prop{}
	for _, p := range c.Props[ical.PropAttendee] {
		email := emailOf(p.Value)
		if _, repeated := byEmail[email]; repeated || email == "" {
			rest = append(rest, p)
		} else {
			byEmail[email] = p
		}
	}
	return byEmail, rest
}

func (e *Event) attendees() value.Value {
	byEmail, _ := splitAttendees(e.series)
	items := map[string]parts{}
	for email, p := range byEmail {
		items[email] = attendeeItem(p)
	}
	return sortedItems(items)
}

func attendeeItem(p ical.Prop) parts {
	item := parts{
		"email": value.Text(emailOf(p.Value)),
		"name":  textOrNull(paramUnescaper.Replace(strings.Join(p.Params[ical.ParamCommonName], ","))),
		"role":  textOrNull(strings.ToLower(p.Params.Get(ical.ParamRole))),
	}
	rest := without(without(p.Params, schedulingParams...), ical.ParamCommonName, ical.ParamRole)
	if response := keyOf(responses, p.Params.Get(ical.ParamParticipationStatus)); response != "" {
		item["response"] = value.Text(response)
		rest.Del(ical.ParamParticipationStatus)
	}
	item["parameters"] = textOrNull(strings.TrimPrefix(strings.TrimSuffix(line(ical.Prop{Params: rest}), ":"), ";"))
	return item
}

func attendeeProp(item parts) (ical.Prop, error) {
	uri, err := mailto(item["email"].AsText())
	if err != nil {
		return ical.Prop{}, err
	}
	p := ical.Prop{Name: ical.PropAttendee, Params: ical.Params{}, Value: uri}
	if text := item["parameters"].AsText(); text != "" {
		parsed, err := decodeLines("X;" + dropControls(text) + ":")
		if err != nil {
			return ical.Prop{}, err
		}
		p.Params = without(parsed.Props.Get("X").Params, schedulingParams...)
	}
	for name, text := range map[string]string{
		ical.ParamCommonName: item["name"].AsText(), ical.ParamRole: strings.ToUpper(item["role"].AsText()),
		ical.ParamParticipationStatus: responses[item["response"].AsText()],
	} {
		if text != "" {
			p.Params.Set(name, paramEscaper.Replace(text))
		}
	}
	return p, nil
}

func (e *Event) setAttendees(items []parts) error {
	current, rest := splitAttendees(e.series)
	var props []ical.Prop
	for _, item := range items {
		p, err := attendeeProp(item)
		if err != nil {
			return err
		}
		if old, ok := current[emailOf(p.Value)]; ok {
			p.Value = old.Value // some servers compare addresses with regard to case
		}
		props = append(props, p)
	}
	e.series.Props[ical.PropAttendee] = append(props, rest...)
	return nil
}

// eachPerson calls f for the organizer and the attendees of every VEVENT, with a key for the person in that role.
func (e *Event) eachPerson(f func(key string, p *ical.Prop)) {
	for _, c := range e.events() {
		for _, name := range []string{ical.PropOrganizer, ical.PropAttendee} {
			for i := range c.Props[name] {
				p := &c.Props[name][i]
				f(name+strings.ToLower(p.Value), p)
			}
		}
	}
}

// scheduling returns the scheduling parameters of each person.
func (e *Event) scheduling() map[string]ical.Params {
	all := map[string]ical.Params{}
	e.eachPerson(func(key string, p *ical.Prop) {
		if all[key] == nil {
			all[key] = only(p.Params, schedulingParams...)
		}
	})
	return all
}

// suppressInvitations tells the server not to send messages to the people who were added since
// before: the calendar on which a user added them does that. The others keep their setting, because
// taking an attendee away from the server makes it send a cancellation (RFC 6638, section 3.2.1.2).
func (e *Event) suppressInvitations(before map[string]ical.Params) {
	e.eachPerson(func(key string, p *ical.Prop) {
		if slices.ContainsFunc(schedulingParams, func(name string) bool { return p.Params[name] != nil }) {
			return
		}
		params, known := before[key]
		if !known {
			params = ical.Params{paramScheduleAgent: {"CLIENT"}}
		}
		maps.Copy(p.Params, params)
	})
}

// Decliners returns the e-mail addresses of the attendees who have declined every occurrence of the event.
func (e *Event) Decliners() (emails []string) {
	events := e.events()
	hasDeclined := func(c *ical.Component, email string) bool {
		attendees, _ := splitAttendees(c)
		return strings.EqualFold(attendees[email].Params.Get(ical.ParamParticipationStatus), responses["declined"])
	}
	for _, first := range events[:min(1, len(events))] {
		attendees, _ := splitAttendees(first)
		for email := range attendees {
			if !slices.ContainsFunc(events, func(c *ical.Component) bool { return !hasDeclined(c, email) }) {
				emails = append(emails, email)
			}
		}
	}
	return emails
}
