package event

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/emersion/go-ical"

	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// timeLayouts pairs iCalendar's date, floating time and UTC time with their forms in a field.
var timeLayouts = []struct{ stored, field string }{
	{"20060102", "2006-01-02"},
	{"20060102T150405", localLayout},
	{utcLayout, "2006-01-02T15:04:05Z"},
}

const (
	utcLayout   = "20060102T150405Z"
	localLayout = "2006-01-02T15:04:05"
)

// formatTime returns one value of the property p as a date, a floating time, a UTC time, or a time
// with its zone in brackets. Times are never converted, so no rules of a zone are needed.
func formatTime(p *ical.Prop, raw string) (string, error) {
	zone := p.Params.Get(ical.ParamTimezoneID)
	for _, layout := range timeLayouts {
		t, err := time.Parse(layout.stored, strings.TrimSpace(raw))
		if err != nil {
			continue
		}
		switch text := t.Format(layout.field); {
		case zone == "" || !strings.HasSuffix(layout.stored, "05"):
			return text, nil
		case zone == "UTC" || zone == "Etc/UTC": // servers rewrite these to Z
			return text + "Z", nil
		default:
			return text + "[" + zone + "]", nil
		}
	}
	return "", fmt.Errorf("%s is not a valid date or time", p.Name)
}

// timeProp reverses formatTime.
func timeProp(name, text string) (*ical.Prop, error) {
	local, zone, zoned := strings.Cut(text, "[")
	zone, closed := strings.CutSuffix(zone, "]")
	for _, layout := range timeLayouts {
		t, err := time.Parse(layout.field, local)
		if err != nil || zoned && (!closed || zone == "" || strings.Contains(zone, `"`) || !strings.HasSuffix(layout.field, "05")) {
			continue
		}
		p := &ical.Prop{Name: name, Params: ical.Params{}, Value: t.Format(layout.stored)}
		if zoned {
			p.Params.Set(ical.ParamTimezoneID, zone)
		} else if layout.field == time.DateOnly {
			p.Params.Set(ical.ParamValue, string(ical.ValueDate))
		}
		return p, nil
	}
	return nil, errors.New("a time must look like 2027-01-04, 2027-01-04T09:00:00, 2027-01-04T09:00:00Z or 2027-01-04T09:00:00[Europe/Berlin]")
}

// Members of a schedule.
const (
	memberStart      = "start"
	memberEnd        = "end"
	memberDuration   = "duration"
	memberRecurrence = "recurrence" // the RRULE, RDATE and EXRULE lines
	memberZones      = "zones"      // the VTIMEZONE components of zones without an IANA name
)

var (
	timeMembers     = map[string]string{memberStart: ical.PropDateTimeStart, memberEnd: ical.PropDateTimeEnd}
	recurrenceProps = []string{ical.PropRecurrenceRule, ical.PropRecurrenceDates, "EXRULE"}
)

// schedule returns the schedule of the VEVENT c, or null if it has no start.
func (e *Event) schedule(c *ical.Component) (value.Value, error) {
	if c.Props.Get(ical.PropDateTimeStart) == nil {
		return value.Null(), nil
	}
	members := map[string]value.Value{}
	for _, member := range lists.SortedKeys(timeMembers) {
		if p := c.Props.Get(timeMembers[member]); p != nil {
			text, err := formatTime(p, p.Value)
			if err != nil {
				return value.Null(), err
			}
			members[member] = value.Text(text)
		}
	}
	if p := c.Props.Get(ical.PropDuration); p != nil && members[memberEnd].IsNull() {
		if _, err := p.Duration(); err != nil {
			return value.Null(), errors.New("DURATION is not a valid duration")
		}
		members[memberDuration] = value.Text(p.Value)
	}
	var recurrence []string
	for _, name := range recurrenceProps {
		for _, p := range c.Props[name] {
			recurrence = append(recurrence, line(sortRule(p)))
		}
	}
	for member, all := range map[string][]string{memberRecurrence: recurrence, memberZones: e.customZones(c)} {
		if len(all) > 0 {
			members[member] = value.Text(strings.Join(all, "\n"))
		}
	}
	return value.Map(members), nil
}

// sortRule puts the parts of a recurrence rule in a fixed order, because servers reorder them.
func sortRule(p ical.Prop) ical.Prop {
	parts := strings.Split(p.Value, ";")
	slices.Sort(parts)
	if i := slices.IndexFunc(parts, func(part string) bool { return strings.HasPrefix(part, "FREQ=") }); i > 0 {
		parts = slices.Concat(parts[i:i+1], parts[:i], parts[i+1:]) // RFC 5545 wants FREQ first
	}
	p.Value = strings.Join(parts, ";")
	return p
}

// setSchedule replaces the schedule of the VEVENT c.
func (e *Event) setSchedule(c *ical.Component, v value.Value) error {
	members := map[string]string{}
	for _, name := range v.Keys() {
		member, _ := v.Get(name)
		if member.Kind() != value.KindText || !slices.Contains([]string{memberStart, memberEnd, memberDuration, memberRecurrence, memberZones}, name) {
			return errors.New("a schedule may have only the texts start, end, duration, recurrence and zones")
		}
		members[name] = member.AsText()
	}
	if members[memberStart] == "" || members[memberEnd] != "" && members[memberDuration] != "" {
		return errors.New("a schedule needs a start, and may have either an end or a duration")
	}
	for member, name := range timeMembers {
		if err := setTime(c, name, members[member]); err != nil {
			return err
		}
	}
	setRawValue(c, ical.PropDuration, members[memberDuration])
	parsed, err := decodeLines(members[memberRecurrence] + "\n" + members[memberZones])
	if err != nil {
		return err
	}
	for _, name := range recurrenceProps {
		c.Props[name] = parsed.Props[name]
		parsed.Props.Del(name)
	}
	if len(parsed.Props) > 0 {
		return errors.New("a recurrence may have only RRULE, RDATE and EXRULE lines")
	}
	if err := e.putZones(parsed.Children); err != nil {
		return err
	}
	_, err = e.schedule(c)
	return err
}

// setTime sets a property from the result of formatTime and keeps its unrelated parameters. An
// empty text removes it.
func setTime(c *ical.Component, name, text string) error {
	if text == "" {
		c.Props.Del(name)
		return nil
	}
	p, err := timeProp(name, text)
	if err != nil {
		return err
	}
	if old := c.Props.Get(name); old != nil {
		maps.Copy(p.Params, without(old.Params, timeParams...))
	}
	c.Props.Set(p)
	return nil
}

// ianaName matches the zones whose name alone says what a time means. Every program writes their
// definitions differently, so those are not part of a schedule: rewriting one must not conflict
// with moving the event.
var ianaName = regexp.MustCompile(`^(UTC|(Africa|America|Antarctica|Arctic|Asia|Atlantic|Australia|Etc|Europe|Indian|Pacific)/[\w+/-]+)$`)

// zoneID returns the TZID of a VTIMEZONE, or "" for another component.
func zoneID(c *ical.Component) string {
	if c.Name != ical.CompTimezone {
		return ""
	}
	return textOf(c, ical.PropTimezoneID)
}

// customZones returns the definitions of the zones without an IANA name that c refers to.
func (e *Event) customZones(c *ical.Component) []string {
	used := map[string]bool{}
	for _, props := range c.Props {
		for _, p := range props {
			used[p.Params.Get(ical.ParamTimezoneID)] = true
		}
	}
	var definitions []string
	for _, zone := range e.root.Children {
		if id := zoneID(zone); id != "" && used[id] && !ianaName.MatchString(id) {
			definitions = append(definitions, zoneDefinition(zone))
		}
	}
	slices.Sort(definitions)
	return definitions
}

func zoneDefinition(zone *ical.Component) string {
	all := lines(zone)
	for i, l := range all {
		if rule, ok := strings.CutPrefix(l, "RRULE:"); ok {
			all[i] = "RRULE:" + sortRule(ical.Prop{Value: rule}).Value
		}
	}
	return strings.Join(all, "\n")
}

// putZones adds VTIMEZONE components, and replaces those with the same TZID.
func (e *Event) putZones(zones []*ical.Component) error {
	for _, zone := range zones {
		id := zoneID(zone)
		if id == "" {
			return errors.New("a time zone must be a VTIMEZONE with a TZID")
		}
		rest := slices.DeleteFunc(e.root.Children, func(c *ical.Component) bool { return zoneID(c) == id })
		e.root.Children = slices.Insert(rest, 0, zone) // some servers need a zone before its first use
	}
	return nil
}

func (e *Event) timeZones() value.Value {
	items := map[string]parts{}
	for _, zone := range e.root.Children {
		if id := zoneID(zone); ianaName.MatchString(id) {
			items[id] = parts{"id": value.Text(id), "definition": value.Text(zoneDefinition(zone))}
		}
	}
	return sortedItems(items)
}

func (e *Event) setTimeZones(items []parts) error {
	e.root.Children = slices.DeleteFunc(e.root.Children, func(c *ical.Component) bool { return ianaName.MatchString(zoneID(c)) })
	for _, item := range items {
		parsed, err := decodeLines(item["definition"].AsText())
		if err != nil {
			return err
		}
		if len(parsed.Children) != 1 || zoneID(parsed.Children[0]) != item["id"].AsText() {
			return errors.New("a definition must be one VTIMEZONE whose TZID is the item's id")
		}
		if err := e.putZones(parsed.Children); err != nil {
			return err
		}
	}
	return nil
}
