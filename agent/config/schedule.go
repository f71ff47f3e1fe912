package config

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/entente-sync/entente/agent/run/spec"
)

// loadSchedule returns the connection's schedule. It returns nil if there is none, and after reporting a finding.
func (in *connectionFile) loadSchedule(r *reader, at string) spec.Schedule {
	if in.Schedule == "" {
		if in.TimeZone != "" {
			r.FailValue(at+"/time_zone", "add a schedule, or remove it", "applies only to a schedule")
		}
		return nil
	}
	zone, err := time.LoadLocation(in.TimeZone)
	if err != nil {
		r.FailValue(at+"/time_zone", "", "is %q, want an IANA name such as Europe/Berlin", in.TimeZone)
		return nil
	}
	schedule, err := parseCron(in.Schedule, zone)
	if err != nil {
		r.FailValue(at+"/schedule", `write minute, hour, day, month and weekday, such as "0 2 * * MON-FRI"`, "is %q: %v", in.Schedule, err)
		return nil
	}
	return schedule
}

// parseCron parses the five fields of crontab(5), or a name such as @daily.
func parseCron(text string, zone *time.Location) (spec.Schedule, error) {
	if strings.Contains(text, "TZ=") { // the parser panics if nothing follows
		return nil, errors.New("the time zone belongs under time_zone")
	}
	parsed, err := cron.ParseStandard(text)
	if err != nil {
		return nil, fmt.Errorf("not a cron schedule: %w", err)
	}
	schedule, ok := parsed.(*cron.SpecSchedule)
	if !ok {
		return nil, errors.New("an interval belongs under poll")
	}
	schedule.Location = zone
	if leapYear := time.Date(2028, 1, 1, 0, 0, 0, 0, zone); schedule.Next(leapYear).IsZero() {
		return nil, errors.New("there is no such day")
	}
	return cronSchedule{*schedule}, nil
}

// cronSchedule starts a run whose time does not exist, because summer time begins, when the clocks change, as
// cron(8) does. The library skips such a run.
type cronSchedule struct{ spec cron.SpecSchedule }

// Next implements spec.Schedule.
func (s cronSchedule) Next(after time.Time) time.Time {
	next := s.spec.Next(after)
	for at := after.In(s.spec.Location); ; {
		_, change := at.ZoneBounds()
		if !change.After(at) || !change.Before(next) {
			return next
		}
		_, oldOffset := at.Zone()
		_, newOffset := change.Zone()
		onOldClock := s.spec
		onOldClock.Location = time.FixedZone("", oldOffset)
		gapEnd := change.Add(time.Duration(newOffset-oldOffset) * time.Second)
		if onOldClock.Next(change.Add(-time.Second)).Before(gapEnd) {
			return change.In(after.Location())
		}
		at = change
	}
}
