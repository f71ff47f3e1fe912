// Package event translates between the fields of a record and a calendar object resource
// (RFC 4791, section 4.1): an iCalendar text with one event or series, its exceptions and its time
// zones. It edits the text in place, so that content which it does not understand survives.
//
// Errors never quote content.
//
// Within connectors, it may import connectors.
package event

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/emersion/go-ical"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// ErrNotEvent is the error of Parse for a to-do, a journal entry or another resource without a VEVENT.
var ErrNotEvent = errors.New("it is not an event")

// FieldError reports a value that cannot be written.
type FieldError struct {
	Field string
	Err   error
}

// Error returns the reason.
func (e *FieldError) Error() string { return e.Err.Error() }

var (
	textProps = map[string]string{Title: ical.PropSummary, Description: ical.PropDescription, Location: ical.PropLocation}
	statuses  = map[string]string{"tentative": "TENTATIVE", "confirmed": "CONFIRMED", "canceled": "CANCELLED"}
)

// Event is one calendar object resource. It is not safe for concurrent use.
type Event struct {
	uid string
	// root is the VCALENDAR without its VEVENT components.
	root *ical.Component
	// series is the VEVENT without a RECURRENCE-ID. It is empty in the calendar of a person who is
	// invited to single occurrences only.
	series *ical.Component
	// overrides holds the other VEVENT components by occurrence.
	overrides map[string]*ical.Component
}

// New returns an event without content.
func New(uid string) *Event {
	e := &Event{
		uid: uid, root: ical.NewComponent(ical.CompCalendar), series: ical.NewComponent(ical.CompEvent),
		overrides: map[string]*ical.Component{},
	}
	setRawValue(e.root, ical.PropVersion, "2.0")
	setRawValue(e.root, ical.PropProductID, "-//Entente//Entente//EN")
	return e
}

// Parse parses a resource and returns it with all its fields.
func Parse(text string) (*Event, map[string]value.Value, error) {
	root, err := decode(text)
	if err != nil {
		return nil, nil, err
	}
	e := New("")
	e.root.Props = root.Props
	for _, c := range root.Children {
		if c.Name != ical.CompEvent {
			e.root.Children = append(e.root.Children, c)
		} else if err := e.addEvent(c); err != nil {
			return nil, nil, err
		}
	}
	if e.uid == "" {
		return nil, nil, ErrNotEvent
	}
	fields, err := e.fields()
	return e, fields, err
}

func (e *Event) fields() (map[string]value.Value, error) {
	schedule, err := e.schedule(e.series)
	if err != nil {
		return nil, err
	}
	exceptions, err := e.exceptions()
	if err != nil {
		return nil, err
	}
	fields := map[string]value.Value{
		UID: value.Text(e.uid), Schedule: schedule, Exceptions: sortedItems(exceptions), TimeZones: e.timeZones(),
		Status:    textOrNull(keyOf(statuses, rawValue(e.series, ical.PropStatus))),
		Organizer: textOrNull(emailOf(rawValue(e.series, ical.PropOrganizer))),
		Attendees: e.attendees(), Other: e.other(), Free: value.Bool(e.isFree()),
	}
	for field, name := range textProps {
		fields[field] = textOrNull(textOf(e.series, name))
	}
	return fields, nil
}

// propAccess is how Apple's calendar programs mark a private event on a server that supports it. It
// belongs to the VCALENDAR.
// https://github.com/apple/ccs-calendarserver/blob/master/doc/Extensions/caldav-privateevents.txt
const propAccess = "X-CALENDARSERVER-ACCESS"

// IsPrivate reports whether the event or one of its occurrences has a CLASS or an
// X-CALENDARSERVER-ACCESS other than PUBLIC.
func (e *Event) IsPrivate() bool {
	return slices.ContainsFunc(append(e.events(), e.root), func(c *ical.Component) bool {
		return slices.ContainsFunc(slices.Concat(c.Props[ical.PropClass], c.Props[propAccess]), func(p ical.Prop) bool {
			return !strings.EqualFold(cmp.Or(p.Value, "PUBLIC"), "PUBLIC")
		})
	})
}

// isFree reports whether no occurrence of the event blocks its time (RFC 5545, section 3.8.2.7).
func (e *Event) isFree() bool {
	return !slices.ContainsFunc(e.events(), func(c *ical.Component) bool {
		return !strings.EqualFold(rawValue(c, ical.PropTransparency), "TRANSPARENT")
	})
}

// events returns the VEVENT components, the series first.
func (e *Event) events() []*ical.Component {
	var all []*ical.Component
	if e.series.Props.Get(ical.PropDateTimeStart) != nil {
		all = append(all, e.series)
	}
	for _, occurrence := range lists.SortedKeys(e.overrides) {
		all = append(all, e.overrides[occurrence])
	}
	return all
}

// Bytes returns the event as iCalendar text.
func (e *Event) Bytes() []byte {
	return encode(&ical.Component{Name: ical.CompCalendar, Props: e.root.Props, Children: slices.Concat(e.root.Children, e.events())})
}

// Set changes the given fields, and stamps the components that changed with now. The error is a
// *FieldError, after which e must be discarded.
func (e *Event) Set(fields map[string]value.Value, now time.Time) error {
	schema := Schema().Fields
	for _, name := range lists.SortedKeys(fields) {
		if err := checkValue(schema, name, fields[name]); err != nil {
			return &FieldError{name, err}
		}
	}
	current, err := e.fields()
	if err != nil {
		return &FieldError{Schedule, err}
	}
	scheduling, before := e.scheduling(), map[*ical.Component]version{}
	for _, c := range e.events() {
		before[c] = e.version(c)
	}
	// Other comes last, because it holds the parameters of the values before it.
	for _, name := range []string{UID, Title, Description, Location, Status, Organizer, Attendees, TimeZones, Schedule, Exceptions, Other} {
		if v, ok := fields[name]; ok && !v.Equal(current[name]) {
			if err := e.setField(name, v); err != nil {
				return &FieldError{name, err}
			}
		}
	}
	if e.series.Props.Get(ical.PropDateTimeStart) == nil && (len(e.overrides) == 0 || len(lines(e.series)) > len(lines(&ical.Component{}))) {
		return &FieldError{Schedule, errors.New("the event needs a schedule with a start")}
	}
	e.suppressInvitations(scheduling)
	for _, c := range e.events() {
		e.stamp(c, before[c], now)
	}
	return nil
}

func (e *Event) setField(name string, v value.Value) error {
	items, _ := connectors.ItemsOf(v) // checkValue has checked them
	switch name {
	case UID:
		return errors.New("the UID of an event cannot change")
	case Status:
		setRawValue(e.series, ical.PropStatus, statuses[v.AsText()])
	case Organizer:
		return e.setOrganizer(v)
	case Attendees:
		return e.setAttendees(items)
	case TimeZones:
		return e.setTimeZones(items)
	case Schedule:
		return e.setSchedule(e.series, v)
	case Exceptions:
		return e.setExceptions(items)
	case Other:
		return e.setOther(items)
	default:
		setRawValue(e.series, textProps[name], textEscaper.Replace(v.AsText()))
	}
	return nil
}

// version is the state of a VEVENT. It is zero for one that does not exist yet.
type version struct {
	content string
	// significant holds the properties whose change needs a new SEQUENCE (RFC 5546, section 2.1.4).
	significant string
}

func (e *Event) version(c *ical.Component) version {
	schedule, _ := e.schedule(c) // Parse or setSchedule has checked it
	significant := []string{strings.ToUpper(rawValue(c, ical.PropStatus))}
	for _, name := range []string{memberStart, memberEnd, memberDuration, memberRecurrence} {
		member, _ := schedule.Get(name)
		significant = append(significant, member.AsText())
	}
	for _, p := range c.Props[ical.PropExceptionDates] {
		significant = append(significant, line(p))
	}
	return version{strings.Join(lines(c), "\n"), strings.Join(significant, "\n")}
}

// stamp updates the bookkeeping of the VEVENT c if it changed. A higher SEQUENCE asks all attendees
// to respond again, so other changes leave it alone.
func (e *Event) stamp(c *ical.Component, before version, now time.Time) {
	after := e.version(c)
	if after == before {
		return
	}
	setRawValue(c, ical.PropDateTimeStamp, now.UTC().Format(utcLayout))
	setRawValue(c, ical.PropLastModified, now.UTC().Format(utcLayout))
	switch {
	case before == version{}:
		setRawValue(c, ical.PropUID, cmp.Or(rawValue(e.series, ical.PropUID), textEscaper.Replace(e.uid)))
		setRawValue(c, ical.PropSequence, rawValue(e.series, ical.PropSequence))
	case after.significant != before.significant:
		sequence, _ := strconv.Atoi(rawValue(c, ical.PropSequence)) // missing means 0
		setRawValue(c, ical.PropSequence, strconv.Itoa(sequence+1))
	}
}
