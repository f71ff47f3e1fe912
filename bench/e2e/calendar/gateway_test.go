//go:build servers

package calendar_test

import (
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
)

// TestServersWithQuirks syncs a calendar with one that needs a bearer token, has no sync tokens, renames new
// events, returns no ETags for them and drops their X- properties.
func TestServersWithQuirks(t *testing.T) {
	s := caldavtest.Radicale(t)
	quirks := caldavtest.Quirks{Bearer: "token", SyncStatus: http.StatusNotImplemented, Rename: true, Plain: true}
	plain, odd := newSide(s, "plain"), side{s.NewCalendar("odd"), s.ProxyWith(quirks), quirks.Bearer}
	series, err := os.ReadFile("../../../connectors/caldav/testdata/series.ics")
	must(t, err)
	plain.Put("series.ics", string(series))
	odd.Put("a.ics", caldavtest.Event("a", "SUMMARY:First"))
	w := world{T: t, rig: startAgents(t, time.Hour, 0, plain, odd)}

	name := w.awaitEvent(odd, seriesUID, "Weekly planning", "TZID:W. Europe Standard Time", "!X-COST-CENTER")
	copied := w.awaitEvent(plain, "a", "SUMMARY:First")
	odd.Edit(name, "Weekly planning", "Weekly review")
	plain.Edit(copied, "First", "Second")
	w.awaitEvent(odd, "a", "SUMMARY:Second")
	w.awaitEvent(plain, seriesUID, "Weekly review")
	w.await(w.rig.CheckIdle)
	must(t, contains(plain.Get("series.ics"), "X-COST-CENTER:4711", "X-EXAMPLE-NOTE:moved"))
	if a, b := len(plain.Entries()), len(odd.Entries()); a != 2 || b != 2 {
		t.Errorf("the calendars have %d and %d entries, want 2", a, b)
	}
	if !testing.Short() { // a deletion waits several seconds, in case it is a move
		odd.Delete("a.ics")
		w.awaitGone(plain, "a")
	}
	w.awaitHolds(0)
	w.awaitHolds(1)
}
