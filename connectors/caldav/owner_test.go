package caldav

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
	"github.com/entente-sync/entente/connectors/caldav/event"
)

func TestMeetingThatTheOwnerHasDeclinedIsFree(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		content := found("/c/", "<resourcetype><calendar/></resourcetype><owner><href>/people/ada/</href></owner>")
		switch {
		case r.URL.Path == "/people/ada/":
			content = found(r.URL.Path, "<calendar-user-address-set><href>/people/ada/</href><href>mailto:Ada@example.com</href></calendar-user-address-set>")
		case strings.Contains(string(body), "calendar-multiget"):
			content = ""
			for _, name := range []string{"ada", "bo"} {
				meeting := caldavtest.Event(name, "ATTENDEE;PARTSTAT=DECLINED:mailto:"+name+"@example.com")
				content += found("/c/"+name, `<getetag>"1"</getetag><calendar-data>`+meeting+"</calendar-data>")
			}
		}
		w.WriteHeader(http.StatusMultiStatus)
		fmt.Fprintf(w, `<multistatus xmlns="DAV:">%s</multistatus>`, content)
	}))
	t.Cleanup(server.Close)
	results := openCalendar(t, server.URL, connectors.Auth{}, "/c").Read(t.Context(), []connectors.Key{"ada", "bo"}, connectors.Selection{})
	for i, want := range []bool{true, false} {
		if r := results[i]; r.Err != nil || r.Record.Fields["free"].AsBool() != want {
			t.Errorf("event %d: got %v and the error %v", i, r.Record.Fields["free"], r.Err)
		}
	}
}

func TestCanceledOccurrenceSaysSoWithoutItsDetails(t *testing.T) {
	_, fields, err := event.Parse(caldavtest.Event("a", "RRULE:FREQ=WEEKLY", "END:VEVENT", "BEGIN:VEVENT", "UID:a", "DTSTAMP:20270101T000000Z",
		"RECURRENCE-ID:20270111T090000Z", "DTSTART:20270111T090000Z", "STATUS:CANCELLED", "CATEGORIES:Secret"))
	must(t, err)
	availability, _ := fields["exceptions"].At(0).Get("availability")
	other, _ := fields["exceptions"].At(0).Get("other")
	want, _ := other.Get("STATUS")
	if got, _ := availability.Get("STATUS"); len(availability.Keys()) != 1 || got.IsNull() || !got.Equal(want) {
		t.Errorf("got %v beside %v", availability, other)
	}
}
