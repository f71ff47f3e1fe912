//go:build servers

package calendar_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
)

const patience = time.Minute

// world is two calendars whose agents poll only on request, so that a test decides which edits are concurrent.
type world struct {
	*testing.T
	rig                *rig.Rig
	radicale, xandikos side
}

// await polls until check succeeds.
func (w world) await(check func() error) {
	w.Helper()
	var polled time.Time
	await(w.T, patience, func() error {
		err := check()
		if err != nil && time.Since(polled) > 300*time.Millisecond {
			polled = time.Now()
			for _, a := range w.rig.Agents {
				must(w.T, a.PollNow())
			}
			time.Sleep(50 * time.Millisecond)
		}
		return err
	})
}

// awaitEvent waits until the event has the parts (see contains) in a calendar, and returns its name.
func (w world) awaitEvent(s side, uid string, parts ...string) (name string) {
	w.Helper()
	w.await(func() error {
		var text string
		name, text = s.Find(uid)
		return contains(text, append(parts, "UID:"+uid)...)
	})
	return name
}

func (w world) awaitBoth(uid string, parts ...string) {
	w.Helper()
	w.awaitEvent(w.radicale, uid, parts...)
	w.awaitEvent(w.xandikos, uid, parts...)
	w.await(w.rig.CheckIdle)
}

func (w world) awaitGone(s side, uid string) {
	w.Helper()
	w.await(func() error {
		_, text := s.Find(uid)
		return contains(text, "!UID")
	})
}

// awaitHolds waits until an agent has exactly the holds with these codes.
func (w world) awaitHolds(agent int, codes ...string) {
	w.Helper()
	w.await(func() error {
		holds, err := w.rig.Agents[agent].Admin().Holds(w.Context(), nil)
		must(w.T, err)
		var got, keys []string
		for _, h := range holds {
			got, keys = append(got, h.Code), append(keys, h.Key)
		}
		if !slices.Equal(got, codes) {
			return fmt.Errorf("the holds are %v on %v, want %v", got, keys, codes)
		}
		return nil
	})
}

func TestRadicaleWithXandikos(t *testing.T) {
	w := world{T: t, radicale: newSide(caldavtest.Radicale(t), "team"), xandikos: newSide(caldavtest.Xandikos(t), "team")}
	series, err := os.ReadFile("../../../connectors/caldav/testdata/series.ics")
	must(t, err)
	w.radicale.Put("series.ics", string(series))
	w.radicale.Put("todo.ics", strings.ReplaceAll(caldavtest.Event("todo"), "VEVENT", "VTODO"))
	w.radicale.Put("invited.ics", caldavtest.Event("invited", "SUMMARY:In both already"))
	w.xandikos.Put("invitation.ics", caldavtest.Event("invited", "SUMMARY:In both already"))
	w.xandikos.Put("broken.ics", strings.Replace(caldavtest.Event("broken"), "DTSTART", "X-START", 1))
	w.rig = startAgents(t, time.Hour, 0, w.radicale, w.xandikos)
	steps := []func(world){firstSync, editSeries, editConcurrently, create, rewrittenByServer}
	if !testing.Short() { // a deletion waits several seconds, in case it is a move
		steps = append(steps, deleteCopies)
	}
	for _, step := range append(steps, emptyCalendar) {
		step(w)
	}
}

const seriesUID = "series@example.com"

func firstSync(w world) {
	w.awaitEvent(w.xandikos, seriesUID,
		"SUMMARY;LANGUAGE=en-US:Weekly planning", "TZID:W. Europe Standard Time", "TZID:Asia/Tokyo", "RRULE:FREQ=WEEKLY", ":20270111T090000",
		"RECURRENCE-ID", "X-EXAMPLE-NOTE:moved", "X-MICROSOFT-CDO-BUSYSTATUS;X-SOURCE=desktop:BUSY", "X-COST-CENTER:4711", "TRIGGER:-PT15M",
		"X-EXAMPLE-SOURCE:desktop", "SCHEDULE-AGENT=CLIENT;X-NUM-GUESTS=2:mailto:bob@example.com")
	w.awaitHolds(1, "record.invalid")
	w.xandikos.Put("broken.ics", caldavtest.Event("broken", "SUMMARY:Repaired"))
	w.awaitBoth("broken", "SUMMARY:Repaired")
	if r, x := len(w.radicale.Entries()), len(w.xandikos.Entries()); r != 4 || x != 3 {
		w.Errorf("Radicale has %d entries and Xandikos %d, want 4 and 3", r, x)
	}
	if n := w.radicale.proxy.Writes() + w.xandikos.proxy.Writes(); n != 2 {
		w.Errorf("%d writes, want one for each missing event", n)
	}
}

// editSeries cancels one occurrence on each side, and edits another.
func editSeries(w world) {
	const cancel = "EXDATE;TZID=W. Europe Standard Time:%s\nLOCATION:"
	w.radicale.Edit("series.ics", "LOCATION:", fmt.Sprintf(cancel, "20270201T090000"))
	w.xandikos.Edit(w.awaitEvent(w.xandikos, seriesUID), "LOCATION:", fmt.Sprintf(cancel, "20270208T090000"), "with Tokyo", "with Osaka")
	w.awaitBoth(seriesUID, "20270111T090000", "20270201T090000", "20270208T090000", "Planning with Osaka", "X-EXAMPLE-NOTE:moved")
	must(w.T, contains(w.radicale.Get("series.ics"), "SEQUENCE:3"))
}

func editConcurrently(w world) {
	w.radicale.Edit("series.ics", "Weekly planning", "Sprint planning", "CN=Ann;PARTSTAT=NEEDS-ACTION", "CN=Ann;PARTSTAT=ACCEPTED")
	w.xandikos.Edit(w.awaitEvent(w.xandikos, seriesUID), "Room 1", "Room 2", "CN=Bob;PARTSTAT=NEEDS-ACTION", "CN=Bob;PARTSTAT=DECLINED",
		"CATEGORIES:", "ATTENDEE:mailto:cy@example.com\nCATEGORIES:")
	w.awaitBoth(seriesUID, "Sprint planning", "Room 2", "CN=Ann;PARTSTAT=ACCEPTED", "CN=Bob;PARTSTAT=DECLINED", "cy@example.com", "X-COST-CENTER:4711")
	must(w.T, contains(w.radicale.Get("series.ics"), "SEQUENCE:3", "ATTENDEE;SCHEDULE-AGENT=CLIENT:mailto:cy@", "RSVP=TRUE:mailto:ann@"))
}

func create(w world) {
	w.xandikos.Put("holiday.ics", strings.Replace(caldavtest.Event("holiday"), "DTSTART:20270104T090000Z", "DTSTART;VALUE=DATE:20270501", 1))
	w.radicale.Put("lunch.ics", strings.Replace(caldavtest.Event("lunch"), "T090000Z", "T120000", 1))
	w.awaitBoth("holiday", "DTSTART;VALUE=DATE:20270501\n")
	w.awaitBoth("lunch", "DTSTART:20270104T120000\n")
}

func deleteCopies(w world) {
	w.xandikos.Delete(w.awaitEvent(w.xandikos, "lunch"))
	w.radicale.Delete(w.awaitEvent(w.radicale, "holiday"))
	w.awaitGone(w.radicale, "lunch")
	w.awaitGone(w.xandikos, "holiday")
	w.await(w.rig.CheckIdle)
}

// rewrittenByServer checks that a server's changes to a copy do not reach the original. Radicale adds
// the definition of the time zone, and cuts the unknown property at its comma.
func rewrittenByServer(w world) {
	w.xandikos.Plant("place.ics", caldavtest.Event("place", "X-PLACE:52.5,13.4", "CATEGORIES:a", "DTEND;TZID=Europe/Berlin:20270104T110000"))
	name := w.awaitEvent(w.radicale, "place", "X-PLACE:52.5\n")
	w.await(w.rig.CheckIdle)
	w.radicale.Edit(name, "CATEGORIES:a", "CATEGORIES:b")
	w.awaitBoth("place", "CATEGORIES:b", "TZID=Europe/Berlin")
	must(w.T, contains(w.xandikos.Get("place.ics"), "13.4"))
}

func emptyCalendar(w world) {
	before := len(w.radicale.Entries())
	w.xandikos.Delete("")
	w.xandikos.NewCalendar("team")
	w.awaitHolds(1, slices.Repeat([]string{"record.not_found"}, before-1)...) // one entry is a to-do
	w.awaitHolds(0, slices.Repeat([]string{"record.missing_elsewhere"}, before-1)...)
	if after := len(w.radicale.Entries()); after != before {
		w.Errorf("Radicale has %d entries, want %d", after, before)
	}
	for name, text := range w.radicale.Entries() { // a user imports the other calendar
		w.xandikos.Put("imported-"+name, text)
	}
	// Equal events are linked at once. Radicale has cut a property of one, which a person must decide.
	w.awaitHolds(1, "initial_sync.mismatch")
	name, text := w.radicale.Find("place")
	w.xandikos.Plant("imported-"+name, strings.Replace(text, "X-PLACE:52.5", "X-PLACE:52.5,13.4", 1))
	w.awaitHolds(1)
	w.awaitHolds(0)
	w.xandikos.Edit("imported-invited.ics", "In both already", "Linked again")
	w.awaitEvent(w.radicale, "invited", "Linked again")
}
