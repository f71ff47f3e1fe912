package sqlkit

import (
	"strings"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// Zone is the time zone of a connection, in which its columns without a zone are read. It does not change
// once it is known.
type Zone struct{ known atomic.Pointer[time.Location] }

// NewZone returns the zone that the option time_zone names. If name is "", the zone is detected at its first use.
func NewZone(system, name string) (*Zone, error) {
	z := &Zone{}
	if name == "" {
		return z, nil
	}
	zone, err := literal.ParseZone(name)
	if err != nil {
		return nil, connectors.BadSetting(system, "options.time_zone", "%v", err)
	}
	z.known.Store(zone)
	return z, nil
}

// The times, in UTC, at which a server's zone is probed.
const (
	ProbeJanuary = "2026-01-15 12:00:00"
	ProbeJuly    = "2026-07-15 12:00:00"
)

// ServerZone is a server's default time zone.
type ServerZone struct {
	// Name may be one that only the server understands, such as SYSTEM.
	Name string
	// January and July are the seconds east of UTC at ProbeJanuary and ProbeJuly.
	January, July int
}

// ServerZoneOf converts the result of a query whose only row has the fields of a ServerZone.
func ServerZoneOf(rows []Row, err error) (ServerZone, error) {
	if err != nil {
		return ServerZone{}, err
	}
	return ServerZone{rows[0].Text(0), rows[0].Int(1), rows[0].Int(2)}, nil
}

// For returns the zone for [Column.SetType]. It calls detect if t needs the zone, and that is not known yet.
func (z *Zone) For(t ColumnType, detect func() (ServerZone, error)) (*time.Location, error) {
	if s := t.shape(); !s.isWall() {
		return time.UTC, nil
	}
	if zone := z.known.Load(); zone != nil {
		return zone, nil
	}
	server, err := detect()
	if err != nil {
		return nil, err
	}
	z.known.CompareAndSwap(nil, server.location())
	return z.known.Load(), nil
}

// summerTimeZones has the most populous zone for each common pair of offsets.
var summerTimeZones = []string{
	"Europe/London", "Europe/Berlin", "Europe/Athens", "America/New_York", "America/Chicago", "America/Denver", "America/Los_Angeles",
	"America/Anchorage", "America/Halifax", "America/St_Johns", "America/Santiago", "Australia/Sydney", "Australia/Adelaide", "Pacific/Auckland",
}

// location returns the named zone if it has the server's offsets, or else another zone that has them.
func (s ServerZone) location() *time.Location {
	if s.January == 0 && s.July == 0 && (!strings.Contains(s.Name, "/") || strings.HasPrefix(s.Name, "Etc/")) {
		return time.UTC
	}
	offsetAt := func(zone *time.Location, probe string) int {
		t, _ := time.Parse(time.DateTime, probe)
		_, offset := t.In(zone).Zone()
		return offset
	}
	for _, name := range append([]string{s.Name}, summerTimeZones...) {
		if zone, err := literal.ParseZone(name); err == nil && offsetAt(zone, ProbeJanuary) == s.January && offsetAt(zone, ProbeJuly) == s.July {
			return zone
		}
	}
	name := time.Time{}.In(time.FixedZone("", s.January)).Format("-07:00")
	return time.FixedZone(name, s.January)
}
