package event

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/emersion/go-ical"

	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// calendarPrefix starts the names of the properties and components outside the VEVENT.
const calendarPrefix = "VCALENDAR/"

var timeParams = []string{ical.ParamTimezoneID, ical.ParamValue}

// localProps belong to one copy of the event, or are completely covered by a field.
var localProps = []string{
	ical.PropUID, ical.PropDateTimeStamp, ical.PropCreated, ical.PropLastModified, ical.PropSequence,
	ical.PropRecurrenceRule, ical.PropRecurrenceDates, "EXRULE", ical.PropExceptionDates,
	ical.PropVersion, ical.PropProductID, ical.PropCalendarScale, ical.PropMethod,
	// An attendee's remark that only the organizer may read, in the copy of either.
	// https://github.com/apple/ccs-calendarserver/blob/master/doc/Extensions/caldav-privatecomments.txt
	"X-CALENDARSERVER-PRIVATE-COMMENT", "X-CALENDARSERVER-ATTENDEE-COMMENT",
}

// remainder is the content of a component that no field covers. It maps the name of a property or
// of a nested component to its content lines. A property whose value is a field appears without a
// value, if it has parameters: "SUMMARY;LANGUAGE=de:".
type remainder map[string]string

// isCovered reports whether a field has the value of the property of c, and lists the parameters
// that belong to that value.
func (e *Event) isCovered(c *ical.Component, name string) (covered bool, params []string) {
	switch name {
	case ical.PropSummary, ical.PropDescription, ical.PropLocation, ical.PropDuration:
		return c != e.root, nil
	case ical.PropDateTimeStart, ical.PropDateTimeEnd, ical.PropRecurrenceID:
		return c != e.root, timeParams
	case ical.PropStatus:
		return c == e.series && keyOf(statuses, rawValue(c, name)) != "", nil
	case ical.PropOrganizer:
		return c == e.series && emailOf(rawValue(c, name)) != "", schedulingParams
	}
	return false, nil
}

// isReserved reports whether components of this name are covered by fields, or may not accompany an event.
func isReserved(name string) bool {
	return slices.Contains([]string{ical.CompEvent, ical.CompTimezone, ical.CompToDo, ical.CompJournal, ical.CompFreeBusy}, name)
}

func (e *Event) remainder(c *ical.Component) remainder {
	all := map[string][]string{}
	for name, props := range c.Props {
		if name == ical.PropAttendee && c == e.series {
			_, props = splitAttendees(c)
		}
		covered, params := e.isCovered(c, name)
		for _, p := range props {
			p.Params = without(without(p.Params, params...), schedulingParams...)
			if covered {
				p.Value = ""
			}
			if !slices.Contains(localProps, name) && (!covered || len(p.Params) > 0) {
				all[name] = append(all[name], line(p))
			}
		}
	}
	for _, child := range c.Children {
		if !isReserved(child.Name) {
			all[child.Name] = append(all[child.Name], lines(child)...)
		}
	}
	out := remainder{}
	for name, content := range all {
		out[name] = strings.Join(content, "\n")
	}
	return out
}

// setRemainder changes the entries of the remainder of c that differ from want.
func (e *Event) setRemainder(c *ical.Component, want remainder) error {
	have := e.remainder(c)
	names := maps.Clone(have)
	maps.Copy(names, want)
	for _, name := range lists.SortedKeys(names) {
		if have[name] == want[name] {
			continue
		}
		parsed, err := decodeLines(want[name])
		if err != nil {
			return err
		}
		props := parsed.Props[name]
		parsed.Props.Del(name)
		if len(parsed.Props) > 0 || slices.ContainsFunc(parsed.Children, func(child *ical.Component) bool { return child.Name != name }) ||
			slices.Contains(localProps, name) || isReserved(name) {
			return errors.New("an entry may have only lines of its own name, and none that another field covers")
		}
		e.replaceProps(c, name, props)
		c.Children = append(slices.DeleteFunc(c.Children, func(child *ical.Component) bool { return child.Name == name }), parsed.Children...)
	}
	return nil
}

// replaceProps replaces what the remainder of c has of the properties with one name.
func (e *Event) replaceProps(c *ical.Component, name string, props []ical.Prop) {
	for i := range props {
		props[i].Params = without(props[i].Params, schedulingParams...)
	}
	switch covered, params := e.isCovered(c, name); {
	case covered:
		if p := c.Props.Get(name); p != nil {
			p.Params = only(p.Params, params...)
			if len(props) > 0 {
				maps.Copy(p.Params, without(props[0].Params, params...))
			}
		}
	case name == ical.PropAttendee && c == e.series:
		byEmail, _ := splitAttendees(c)
		c.Props[name] = nil
		for _, email := range lists.SortedKeys(byEmail) {
			c.Props[name] = append(c.Props[name], byEmail[email])
		}
		c.Props[name] = append(c.Props[name], props...)
	case name == ical.PropOrganizer || name == ical.PropStatus:
		// The parameters of a value that has not arrived are dropped.
		c.Props[name] = slices.DeleteFunc(props, func(p ical.Prop) bool { return p.Value == "" })
	default:
		c.Props[name] = props
	}
}

func (e *Event) other() value.Value {
	all := e.remainder(e.series)
	for name, content := range e.remainder(e.root) {
		all[calendarPrefix+name] = content
	}
	items := map[string]parts{}
	for name, content := range all {
		items[name] = parts{"name": value.Text(name), "lines": value.Text(content)}
	}
	return sortedItems(items)
}

func (e *Event) setOther(items []parts) error {
	inside, outside := remainder{}, remainder{}
	for _, item := range items {
		if name, ok := strings.CutPrefix(item["name"].AsText(), calendarPrefix); ok {
			outside[name] = item["lines"].AsText()
		} else {
			inside[name] = item["lines"].AsText()
		}
	}
	if err := e.setRemainder(e.series, inside); err != nil {
		return err
	}
	return e.setRemainder(e.root, outside)
}
