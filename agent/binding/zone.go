package binding

import (
	"time"
	_ "time/tzdata" // a binding must load on a machine without zone files

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// timeZone reads the time_zone key of a field. The default is UTC.
func (l *loader) timeZone(n yamlfile.Node, f *pact.Field, in *fieldFile) *time.Location {
	path := n.Path + "/time_zone"
	zone, err := time.LoadLocation(in.TimeZone)
	switch {
	case in.TimeZone != "" && f.Type != pact.TypeDate && f.Type != pact.TypeComments:
		l.doc.Fail("binding.time_zone", path, "remove the key", "only comments and dates have a time zone")
	case err != nil || zone == time.Local:
		l.doc.Fail("binding.time_zone", path, "use an IANA name such as Europe/Berlin", "unknown time zone %q", in.TimeZone)
	default:
		return zone
	}
	return time.UTC
}

// dateOf converts a local time to the pact's date. It returns other values unchanged.
func (r *Rule) dateOf(v value.Value) value.Value {
	if r.Field.Type != pact.TypeDate || v.Kind() != value.KindTime {
		return v
	}
	return value.Date(v.AsTime().In(r.Zone))
}

// timeOf converts a date for a local field that holds a time. It uses noon, which is on
// the same day for users in most other zones.
func (r *Rule) timeOf(v value.Value) value.Value {
	if r.localKind != connectors.FieldTime || v.Kind() != value.KindDate {
		return v
	}
	year, month, day := v.AsTime().Date()
	return value.Time(time.Date(year, month, day, 12, 0, 0, 0, r.Zone))
}
