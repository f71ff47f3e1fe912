package literal

import (
	"errors"
	"strings"
	"time"
	_ "time/tzdata" // Windows and containers have no zone database

	"github.com/entente-sync/entente/crdt/value"
)

// Formats of times.
const (
	WallLayout    = "2006-01-02 15:04:05.999999999"
	InstantLayout = WallLayout + "-07" // always in UTC
	// ZeroDate is what older applications of MySQL store instead of NULL.
	ZeroDate = "0000-00-00"
)

// offsetKey is the entry of a Wall with its seconds east of UTC. It is left out if it is 0.
const offsetKey = "offset"

// Time returns a time value if t has whole milliseconds, and otherwise an Instant.
func Time(t time.Time) value.Value {
	if t.Nanosecond()%int(time.Millisecond) == 0 {
		return value.Time(t)
	}
	return New(Instant, t.UTC().Format(InstantLayout))
}

// WallTime returns a Wall with the date and the time of day of clock, whatever its location. The literal also
// has the offset that zone has then, which is how [Plain] and [TimeOf] find the point in time. If zone skips
// or repeats that time of day, time.Date chooses the offset.
func WallTime(clock time.Time, zone *time.Location) value.Value {
	return withOffset(clock.Format(WallLayout), clock, zone)
}

// InZone returns a Wall with its text unchanged, and the offset of zone. It returns other values unchanged.
func InZone(v value.Value, zone *time.Location) value.Value {
	k, text := Split(v)
	if k != Wall {
		return v
	}
	if clock, _, ok := ParseTime(text); ok {
		return withOffset(text, clock, zone)
	}
	return v
}

func withOffset(text string, clock time.Time, zone *time.Location) value.Value {
	in := func(zone *time.Location) int64 {
		return time.Date(clock.Year(), clock.Month(), clock.Day(), clock.Hour(), clock.Minute(), clock.Second(), 0, zone).Unix()
	}
	entries := map[string]value.Value{prefix + string(Wall): value.Text(text)}
	if offset := in(time.UTC) - in(zone); offset != 0 {
		entries[offsetKey] = value.Int(offset)
	}
	return value.Map(entries)
}

// TimeOf returns the point in time of a time value, an Instant or a Wall. For a Wall, wall is set and t's
// clock shows its time of day.
func TimeOf(v value.Value) (t time.Time, wall, ok bool) {
	if v.Kind() == value.KindTime {
		return v.AsTime(), false, true
	}
	k, text := Split(v)
	if k != Instant && k != Wall {
		return t, false, false
	}
	if t, wall, ok = ParseTime(text); wall {
		offset, _ := v.Get(offsetKey)
		seconds := int(offset.AsInt() % (24 * 60 * 60))
		t = t.Add(-time.Duration(seconds) * time.Second).In(time.FixedZone("", seconds))
	}
	return t, wall, ok
}

// ParseTime parses a date and a time of day in the formats that databases print and that SQLite's functions
// read (https://sqlite.org/lang_datefunc.html#time_values). If text has no offset, wall is set and t is in UTC.
func ParseTime(text string) (t time.Time, wall, ok bool) {
	text = strings.Replace(text, "T", " ", 1)
	for _, clock := range []string{time.DateTime, "2006-01-02 15:04", time.DateOnly} {
		for _, offset := range []string{"", "Z07", "Z07:00"} {
			if t, err := time.Parse(clock+offset, text); err == nil {
				return t.UTC(), offset == "", true
			}
		}
	}
	return t, false, false
}

// ParseZone returns the zone with an IANA name, such as Europe/Berlin, or a fixed offset, such as +08:00. Its
// String method returns name.
func ParseZone(name string) (*time.Location, error) {
	if t, err := time.Parse("-07:00", name); err == nil {
		_, offset := t.Zone()
		return time.FixedZone(name, offset), nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil || name == "" || zone == time.Local {
		return nil, errors.New("unknown time zone; use an IANA name such as Europe/Berlin, or an offset such as +08:00")
	}
	return zone, nil
}
