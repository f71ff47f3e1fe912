package event

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // Windows and containers have no zone database

	"github.com/emersion/go-ical"

	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

var errSameOccurrence = errors.New("two events have the same RECURRENCE-ID")

// occurrenceKey converts a result of formatTime to the zone of the series' start, so that an
// occurrence has one key however a client writes it. Unless both are in UTC or in an IANA zone, it
// returns text unchanged.
func (e *Event) occurrenceKey(text string) string {
	p := e.series.Props.Get(ical.PropDateTimeStart)
	if p == nil {
		return text
	}
	start, _ := formatTime(p, p.Value) // an invalid start has no zone
	local, from := splitZone(text)
	_, to := splitZone(start)
	if from == to || !ianaName.MatchString(from) || !ianaName.MatchString(to) {
		return text
	}
	source, sourceErr := time.LoadLocation(from)
	target, targetErr := time.LoadLocation(to)
	if sourceErr != nil || targetErr != nil {
		return text
	}
	t, err := time.ParseInLocation(localLayout, local, source)
	if err != nil {
		return text
	}
	if local = t.In(target).Format(localLayout); to == "UTC" {
		return local + "Z"
	}
	return local + "[" + to + "]"
}

// splitZone splits a result of formatTime. The zone of a date or a floating time is "".
func splitZone(text string) (local, zone string) {
	if local, ok := strings.CutSuffix(text, "Z"); ok {
		return local, "UTC"
	}
	local, zone, _ = strings.Cut(text, "[")
	return local, strings.TrimSuffix(zone, "]")
}

// exceptions returns one item for each EXDATE value and each VEVENT with a RECURRENCE-ID, by occurrence.
func (e *Event) exceptions() (map[string]parts, error) {
	items := map[string]parts{}
	for id, c := range e.overrides {
		occurrence := e.occurrenceKey(id)
		if items[occurrence] != nil {
			return nil, errSameOccurrence
		}
		item, err := e.overrideItem(c)
		if err != nil {
			return nil, err
		}
		items[occurrence] = item
	}
	for _, p := range e.series.Props[ical.PropExceptionDates] {
		for raw := range strings.SplitSeq(p.Value, ",") {
			occurrence, err := formatTime(&p, raw)
			if err != nil {
				return nil, err
			}
			if occurrence = e.occurrenceKey(occurrence); items[occurrence] == nil {
				items[occurrence] = parts{}
			}
			items[occurrence]["canceled"] = value.Bool(true)
		}
	}
	for occurrence, item := range items {
		item["occurrence"] = value.Text(occurrence)
	}
	return items, nil
}

// partAvailability has the entries of an occurrence's part Other which say that it is canceled or free, or that its change also
// applies to the later occurrences. It is never written.
const partAvailability = "availability"

func (e *Event) overrideItem(c *ical.Component) (parts, error) {
	schedule, err := e.schedule(c)
	item := parts{Schedule: schedule}
	for part, name := range textProps {
		item[part] = textOrNull(textOf(c, name))
	}
	other := parts{}
	for name, content := range e.remainder(c) {
		other[name] = value.Text(content)
	}
	if len(other) > 0 {
		item[Other] = value.Map(other)
	}
	availability := parts{}
	for name, content := range map[string]string{ical.PropStatus: statuses["canceled"], ical.PropTransparency: "TRANSPARENT"} {
		if strings.EqualFold(rawValue(c, name), content) {
			availability[name] = value.Text(line(ical.Prop{Name: name, Value: content}))
		}
	}
	const later = "THISANDFUTURE" // RFC 5545, section 3.2.13
	if id := c.Props.Get(ical.PropRecurrenceID); id != nil && strings.EqualFold(id.Params.Get(ical.ParamRange), later) {
		availability[id.Name] = value.Text(line(ical.Prop{Name: id.Name, Params: ical.Params{ical.ParamRange: {later}}}))
	}
	if len(availability) > 0 {
		item[partAvailability] = value.Map(availability)
	}
	return item, err
}

func (e *Event) setExceptions(items []parts) error {
	canceled, overrides := map[string]bool{}, map[string]*ical.Component{}
	existing := map[string]*ical.Component{}
	for id, c := range e.overrides {
		existing[e.occurrenceKey(id)] = c
	}
	for _, item := range items {
		occurrence := e.occurrenceKey(item["occurrence"].AsText())
		if item["canceled"].AsBool() {
			canceled[occurrence] = true
			if item[Schedule].IsNull() {
				continue
			}
		}
		if overrides[occurrence] != nil {
			return errSameOccurrence
		}
		c := existing[occurrence]
		if c == nil {
			c = ical.NewComponent(ical.CompEvent)
			id, err := timeProp(ical.PropRecurrenceID, occurrence)
			if err != nil {
				return err
			}
			c.Props.Set(id)
		}
		if err := e.setOverride(c, item); err != nil {
			return err
		}
		overrides[occurrence] = c
	}
	e.overrides = overrides
	return e.setCanceled(canceled)
}

// setOverride changes the parts of the VEVENT c that differ from item.
func (e *Event) setOverride(c *ical.Component, item parts) error {
	have, err := e.overrideItem(c)
	if err != nil {
		return err
	}
	for part, name := range textProps {
		if !have[part].Equal(item[part]) {
			setRawValue(c, name, textEscaper.Replace(item[part].AsText()))
		}
	}
	if item[Schedule].IsNull() || !have[Schedule].Equal(item[Schedule]) {
		if err := e.setSchedule(c, item[Schedule]); err != nil {
			return err
		}
	}
	other := remainder{}
	for _, name := range item[Other].Keys() {
		content, _ := item[Other].Get(name)
		other[name] = content.AsText()
	}
	return e.setRemainder(c, other)
}

// setCanceled changes the EXDATE properties to list the given occurrences. It edits existing
// properties, which keeps their parameters.
func (e *Event) setCanceled(occurrences map[string]bool) error {
	var props []ical.Prop
	missing := maps.Clone(occurrences)
	for _, p := range e.series.Props[ical.PropExceptionDates] {
		kept := slices.DeleteFunc(strings.Split(p.Value, ","), func(raw string) bool {
			occurrence, _ := formatTime(&p, raw) // Parse has checked it
			occurrence = e.occurrenceKey(occurrence)
			delete(missing, occurrence)
			return !occurrences[occurrence]
		})
		if p.Value = strings.Join(kept, ","); p.Value != "" {
			props = append(props, p)
		}
	}
	for _, occurrence := range lists.SortedKeys(missing) {
		p, err := timeProp(ical.PropExceptionDates, occurrence)
		if err != nil {
			return err
		}
		props = append(props, *p)
	}
	e.series.Props[ical.PropExceptionDates] = props
	return nil
}

// addEvent files a parsed VEVENT as the series or as an override.
func (e *Event) addEvent(c *ical.Component) error {
	id := c.Props.Get(ical.PropRecurrenceID)
	switch uid := textOf(c, ical.PropUID); {
	case uid == "":
		return errors.New("a VEVENT has no UID")
	case e.uid != "" && uid != e.uid:
		return errors.New("it contains events with different UIDs")
	case c.Props.Get(ical.PropDateTimeStart) == nil:
		return errors.New("a VEVENT has no DTSTART")
	case id == nil && len(e.series.Props) > 0:
		return errors.New("it contains several events without a RECURRENCE-ID")
	case id == nil:
		e.uid, e.series = uid, c
		return nil
	default:
		e.uid = uid
	}
	occurrence, err := formatTime(id, id.Value)
	if err != nil {
		return err
	}
	if e.overrides[occurrence] != nil {
		return errSameOccurrence
	}
	e.overrides[occurrence] = c
	return nil
}
