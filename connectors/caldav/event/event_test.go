package event

import (
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

var now = time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)

func series(t testing.TB) string {
	b, err := os.ReadFile("../testdata/series.ics")
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(b), "\r\n", "\n")
}

func calendar(lines ...string) string {
	return "BEGIN:VCALENDAR\nVERSION:2.0\nBEGIN:VEVENT\nUID:u\n" + strings.Join(lines, "\n") + "\nEND:VEVENT\nEND:VCALENDAR\n"
}

func parse(t *testing.T, text string) (*Event, parts) {
	t.Helper()
	e, fields, err := Parse(text)
	if err != nil {
		t.Fatalf("%v in:\n%s", err, text)
	}
	return e, fields
}

// set returns the unfolded text of e after a write.
func set(t *testing.T, e *Event, fields parts) string {
	t.Helper()
	if err := e.Set(fields, now); err != nil {
		t.Fatal(err)
	}
	return strings.NewReplacer("\r\n ", "", "\r\n", "\n").Replace(string(e.Bytes()))
}

func texts(pairs ...string) value.Value {
	m := parts{}
	for pair := range slices.Chunk(pairs, 2) {
		m[pair[0]] = value.Text(pair[1])
	}
	return value.Map(m)
}

func wantLines(t *testing.T, text string, lines ...string) {
	t.Helper()
	for _, l := range lines {
		if !strings.Contains(text, "\n"+l+"\n") {
			t.Errorf("no line %q in:\n%s", l, text)
		}
	}
}

func TestCopyHasTheSameContent(t *testing.T) {
	for name, text := range map[string]string{
		"series":           series(t),
		"all day":          calendar("DTSTART;VALUE=DATE:20270104", "DTEND;VALUE=DATE:20270106", "RRULE:FREQ=YEARLY", "EXDATE;VALUE=DATE:20280104"),
		"floating":         calendar("DTSTART:20270104T090000", "DURATION:PT1H", "STATUS:X-POSTPONED", "ORGANIZER;CN=Room:urn:uuid:1"),
		"one occurrence":   calendar("RECURRENCE-ID:20270104T090000Z", "DTSTART:20270104T100000Z", "SUMMARY:Guest"),
		"nested component": calendar("DTSTART:20270104T090000Z", "BEGIN:VLOCATION", "NAME:Hall", "END:VLOCATION", "SUMMARY:"+strings.Repeat("漢", 99)),
	} {
		t.Run(name, func(t *testing.T) {
			_, want := parse(t, text)
			e := New(want[UID].AsText())
			copied := set(t, e, want)
			if _, got := parse(t, string(e.Bytes())); !maps.EqualFunc(got, want, value.Value.Equal) {
				t.Errorf("the copy has the fields\n%v, want\n%v", got, want)
			}
			copied = strings.ReplaceAll(copied, ";SCHEDULE-AGENT=CLIENT", "")
			for l := range strings.Lines(text) {
				if !strings.Contains(copied, l) && !slices.ContainsFunc([]string{"DTSTAMP", "SEQUENCE", "PRODID"}, func(name string) bool { return strings.HasPrefix(l, name) }) {
					t.Errorf("the copy lacks %q:\n%s", l, copied)
				}
			}
			for l := range strings.SplitSeq(string(e.Bytes()), "\r\n") {
				if len(l) > maxLineBytes {
					t.Errorf("the line %q is not folded", l)
				}
			}
		})
	}
}

func TestFields(t *testing.T) {
	_, got := parse(t, calendar(
		"DTSTART;TZID=Europe/Berlin:20270104T090000", "DTEND;TZID=UTC:20270104T090000", "RRULE:BYDAY=MO;FREQ=WEEKLY",
		`SUMMARY:one, two\, three\nfour\\n`, "EXDATE:20270111T080000Z,20270118T080000Z",
		"ATTENDEE;CN=Ann ^'A^';PARTSTAT=ACCEPTED;RSVP=TRUE;SCHEDULE-STATUS=1.2:MAILTO:Ann@Example.com"))
	canceled := func(occurrence string) parts {
		return parts{"occurrence": value.Text(occurrence), "canceled": value.Bool(true)}
	}
	for name, want := range (parts{
		Title:      value.Text("one, two, three\nfour\\n"),
		Schedule:   texts("start", "2027-01-04T09:00:00[Europe/Berlin]", "end", "2027-01-04T09:00:00Z", "recurrence", "RRULE:FREQ=WEEKLY;BYDAY=MO"),
		Exceptions: connectors.Items([]parts{canceled("2027-01-11T09:00:00[Europe/Berlin]"), canceled("2027-01-18T09:00:00[Europe/Berlin]")}),
		Attendees:  value.List(texts("email", "ann@example.com", "name", `Ann "A"`, "response", "accepted", "parameters", "RSVP=TRUE")),
		Other:      value.Null(),
	}) {
		if !got[name].Equal(want) {
			t.Errorf("%s is %s, want %s", name, got[name], want)
		}
	}
}

func TestUpdateKeepsTheRest(t *testing.T) {
	e, _ := parse(t, series(t))
	got := set(t, e, parts{Title: value.Text("New")})
	want := strings.NewReplacer("en-US:Weekly planning\n", "en-US:New\n", "DTSTAMP:20260101T000000Z", "DTSTAMP:20270101T120000Z").Replace(series(t))
	wantLines(t, "\n"+got, strings.Split(strings.TrimSpace(want), "\n")...)
	wantLines(t, got, "DTSTAMP:20260101T000000Z") // of the occurrence, which did not change
}

func TestSequence(t *testing.T) {
	cancel := connectors.Items([]parts{{"occurrence": value.Text("2027-01-11T09:00:00Z"), "canceled": value.Bool(true)}})
	for _, c := range []struct {
		field string
		v     value.Value
		want  string
	}{
		{Title, value.Text("New"), "3"},
		{Attendees, value.List(texts("email", "ann@example.com", "response", "accepted")), "3"},
		{Schedule, texts("start", "2027-01-04T09:00:00Z"), "3"},
		{Schedule, texts("start", "2027-01-04T10:00:00Z"), "4"},
		{Status, value.Text("canceled"), "4"},
		{Exceptions, cancel, "4"},
	} {
		e, _ := parse(t, calendar("DTSTART:20270104T090000Z", "SEQUENCE:3"))
		wantLines(t, set(t, e, parts{c.field: c.v}), "SEQUENCE:"+c.want)
	}
}

func TestInvitations(t *testing.T) {
	e, fields := parse(t, calendar("DTSTART:20270104T090000Z", "ORGANIZER:mailto:olga@example.com", "ATTENDEE;SCHEDULE-STATUS=1.2:mailto:Ann@example.com"))
	wantLines(t, set(t, New("u"), fields),
		"ORGANIZER;SCHEDULE-AGENT=CLIENT:mailto:olga@example.com", "ATTENDEE;SCHEDULE-AGENT=CLIENT:mailto:ann@example.com")

	// The original stays in charge of the people whom it invited.
	wantLines(t, set(t, e, parts{Attendees: value.List(
		texts("email", "ann@example.com", "response", "accepted"),
		texts("email", "bob@example.com", "parameters", "SCHEDULE-AGENT=SERVER;SCHEDULE-FORCE-SEND=REQUEST"),
	)}), "ORGANIZER:mailto:olga@example.com", "ATTENDEE;PARTSTAT=ACCEPTED;SCHEDULE-STATUS=1.2:mailto:Ann@example.com",
		"ATTENDEE;SCHEDULE-AGENT=CLIENT:mailto:bob@example.com")
}

func TestRemoveExceptions(t *testing.T) {
	e, _ := parse(t, series(t))
	if got := set(t, e, parts{Exceptions: value.Null()}); strings.Contains(got, "EXDATE") || strings.Contains(got, "RECURRENCE-ID") {
		t.Errorf("exceptions remain in:\n%s", got)
	}
}

// overridden returns a weekly series, preceded by one override for each RECURRENCE-ID.
func overridden(start string, ids ...string) string {
	var all []string
	for _, id := range ids {
		all = append(all, "RECURRENCE-ID"+id, "DTSTART:20270720T100000Z", "END:VEVENT", "BEGIN:VEVENT", "UID:u")
	}
	return calendar(append(all, "DTSTART"+start, "RRULE:FREQ=WEEKLY")...)
}

func TestOccurrenceHasOneKey(t *testing.T) {
	const berlin = ";TZID=Europe/Berlin:20270104T090000"
	for _, c := range []struct{ start, id, want string }{
		{berlin, ";TZID=Europe/Berlin:20270118T090000", "2027-01-18T09:00:00[Europe/Berlin]"},
		{berlin, ":20270118T080000Z", "2027-01-18T09:00:00[Europe/Berlin]"},
		{berlin, ":20270719T070000Z", "2027-07-19T09:00:00[Europe/Berlin]"},
		{berlin, ";TZID=America/New_York:20270118T030000", "2027-01-18T09:00:00[Europe/Berlin]"},
		{":20270104T080000Z", ";TZID=Europe/Berlin:20270118T090000", "2027-01-18T08:00:00Z"},
		{berlin, ":20270118T090000", "2027-01-18T09:00:00"},
		{berlin, ";VALUE=DATE:20270118", "2027-01-18"},
		{":20270104T090000", ":20270118T080000Z", "2027-01-18T08:00:00Z"},
		{";TZID=Local:20270104T090000", ":20270118T080000Z", "2027-01-18T08:00:00Z"},
		{";TZID=Europe/Nowhere:20270104T090000", ":20270118T080000Z", "2027-01-18T08:00:00Z"},
	} {
		e, fields := parse(t, overridden(c.start, c.id))
		items, _ := connectors.ItemsOf(fields[Exceptions])
		if got := items[0]["occurrence"].AsText(); got != c.want {
			t.Errorf("%s in the series %s has the key %s, want %s", c.id, c.start, got, c.want)
		}
		edited := maps.Clone(items[0])
		edited[Title] = value.Text("New")
		got := set(t, e, parts{Exceptions: connectors.Items([]parts{edited})})
		if wantLines(t, got, "RECURRENCE-ID"+c.id, "SUMMARY:New"); strings.Count(got, "RECURRENCE-ID") != 1 {
			t.Errorf("want one override in:\n%s", got)
		}
	}

	if _, _, err := Parse(overridden(berlin, ":20270118T080000Z", ";TZID=Europe/Berlin:20270118T090000")); err == nil {
		t.Error("two overrides of one occurrence were read")
	}
	override := func(occurrence string) parts {
		return parts{"occurrence": value.Text(occurrence), Schedule: texts("start", "2027-01-19")}
	}
	e, _ := parse(t, overridden(berlin))
	if e.Set(parts{Exceptions: connectors.Items([]parts{override("2027-01-18T08:00:00Z"), override("2027-01-18T09:00:00[Europe/Berlin]")})}, now) == nil {
		t.Error("two overrides of one occurrence were written")
	}

	e, _ = parse(t, calendar("DTSTART"+berlin, "EXDATE:20270111T080000Z"))
	got := set(t, e, parts{Exceptions: connectors.Items([]parts{
		{"occurrence": value.Text("2027-01-11T09:00:00[Europe/Berlin]"), "canceled": value.Bool(true)}, override("2027-01-18T08:00:00Z"),
	})})
	if wantLines(t, got, "EXDATE:20270111T080000Z"); strings.Count(got, "EXDATE") != 1 {
		t.Errorf("want one EXDATE in:\n%s", got)
	}
}

func TestMalformed(t *testing.T) {
	const start = "DTSTART:20270104T090000Z"
	for name, text := range map[string]string{
		"empty":           "",
		"truncated":       strings.TrimSuffix(calendar(start), "END:VCALENDAR\n"),
		"open parameter":  calendar(start, "SUMMARY;X=secret"),
		"after a quote":   calendar(start, `SUMMARY;X="a"secret:b`),
		"no start":        calendar("SUMMARY:secret"),
		"bad start":       calendar("DTSTART:secret"),
		"bad duration":    calendar(start, "DURATION:secret"),
		"bad exception":   calendar(start, "EXDATE:secret"),
		"two series":      calendar(start, "END:VEVENT", "BEGIN:VEVENT", "UID:u", start),
		"two UIDs":        calendar(start, "END:VEVENT", "BEGIN:VEVENT", "UID:secret", "RECURRENCE-ID:20270104", start),
		"invalid UTF-8":   calendar(start, "SUMMARY:\xff"),
		"deep components": calendar(start, strings.Repeat("BEGIN:X\n", 20)+strings.Repeat("END:X\n", 20)),
	} {
		if _, _, err := Parse(text); err == nil || errors.Is(err, ErrNotEvent) || strings.Contains(strings.ToLower(err.Error()), "secret") {
			t.Errorf("%s: the error is %v", name, err)
		}
	}
	if _, _, err := Parse(strings.ReplaceAll(calendar(start), "VEVENT", "VTODO")); !errors.Is(err, ErrNotEvent) {
		t.Errorf("a to-do: the error is %v", err)
	}
}

// A partner's values must not reach other properties than their own.
func TestRejectedValues(t *testing.T) {
	other := func(name, lines string) value.Value { return value.List(texts("name", name, "lines", lines)) }
	for _, c := range []struct {
		field string
		v     value.Value
	}{
		{UID, value.Text("another")},
		{Title, value.Int(1)},
		{Schedule, value.Null()},
		{Schedule, texts("start", "tomorrow")},
		{Schedule, texts("start", "2027-01-04[Europe/Berlin]")},
		{Schedule, texts("start", "2027-01-04", "duration", "P1D\nUID:x")},
		{Schedule, texts("start", "2027-01-04", "recurrence", "UID:x")},
		{Organizer, value.Text("a@example.com\nUID:x")},
		{Attendees, value.List(texts("email", "nobody"))},
		{Exceptions, value.List(texts("occurrence", "2027-01-11", "title", "no schedule"))},
		{TimeZones, value.List(texts("id", "Europe/Paris", "definition", "BEGIN:VEVENT\nEND:VEVENT"))},
		{Other, other("UID", "UID:x")},
		{Other, other("X-A", "X-A:1\nUID:x")},
		{Other, other("VCALENDAR/VEVENT", "BEGIN:VEVENT\nEND:VEVENT")},
		{Other, other("VCALENDAR/VTODO", "BEGIN:VTODO\nEND:VTODO")},
	} {
		e, _ := parse(t, series(t))
		if err, ok := errors.AsType[*FieldError](e.Set(parts{c.field: c.v}, now)); !ok || err.Field != c.field {
			t.Errorf("%s = %s: the error is %v", c.field, c.v, err)
		}
	}
}

func FuzzCopy(f *testing.F) {
	f.Add(series(f))
	f.Add(calendar("DTSTART;VALUE=DATE:20270104", "ATTENDEE;CN=\"a,b\":mailto:a@example.com"))
	f.Fuzz(func(t *testing.T, text string) {
		_, fields, err := Parse(text)
		if err != nil {
			return
		}
		if e := New(fields[UID].AsText()); e.Set(fields, now) == nil {
			e.Bytes()
		}
	})
}

func TestPrivateEvents(t *testing.T) {
	const start = "DTSTART:20270104T090000Z"
	withAccess := func(access string) string {
		return strings.Replace(calendar(start), "BEGIN:VEVENT", "X-CALENDARSERVER-ACCESS:"+access+"\nBEGIN:VEVENT", 1)
	}
	occurrence := calendar(start, "RRULE:FREQ=DAILY", "END:VEVENT", "BEGIN:VEVENT", "UID:u", "RECURRENCE-ID:20270105T090000Z", start, "CLASS:CONFIDENTIAL")
	for text, want := range map[string]bool{
		calendar(start):                    false,
		calendar(start, "CLASS:public"):    false,
		withAccess("PUBLIC"):               false,
		calendar(start, "CLASS:PRIVATE"):   true,
		calendar(start, "CLASS:X-UNKNOWN"): true,
		occurrence:                         true,
		withAccess("CONFIDENTIAL"):         true,
		withAccess("RESTRICTED"):           true,
	} {
		if e, _ := parse(t, text); e.IsPrivate() != want {
			t.Errorf("IsPrivate is %t for:\n%s", !want, text)
		}
	}
}

func TestPrivateCommentsStayInTheirCopy(t *testing.T) {
	const own, received = "X-CALENDARSERVER-PRIVATE-COMMENT:secret", "X-CALENDARSERVER-ATTENDEE-COMMENT:secret"
	e, fields := parse(t, calendar("DTSTART:20270104T090000Z", "RRULE:FREQ=DAILY", own, "END:VEVENT",
		"BEGIN:VEVENT", "UID:u", "RECURRENCE-ID:20270105T090000Z", "DTSTART:20270105T100000Z", received))
	if all := string(value.Map(fields).Canonical()); strings.Contains(all, "secret") {
		t.Errorf("a field has a private comment: %q", all)
	}
	wantLines(t, set(t, e, parts{Other: fields[Other], Exceptions: fields[Exceptions]}), own, received)
}

func TestBusyCopyMovesTheLaterOccurrencesToo(t *testing.T) {
	_, fields := parse(t, calendar("DTSTART:20270104T090000Z", "RRULE:FREQ=WEEKLY", "END:VEVENT", "BEGIN:VEVENT", "UID:u",
		"RECURRENCE-ID;RANGE=THISANDFUTURE:20270301T090000Z", "DTSTART:20270301T140000Z"))
	moved, item := fields["exceptions"].At(0), parts{}
	for part, source := range map[string]string{"occurrence": "occurrence", Schedule: Schedule, Other: partAvailability} {
		item[part], _ = moved.Get(source)
	}
	busy := set(t, New("busy"), parts{Schedule: fields[Schedule], "exceptions": value.List(value.Map(item))})
	wantLines(t, busy, "RECURRENCE-ID;RANGE=THISANDFUTURE:20270301T090000Z")
}
