package caldav

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
	"github.com/entente-sync/entente/crdt/value"
)

// These tests script the parts of the standards that neither Radicale nor Xandikos implements.

func found(href, props string) string {
	return "<response><href>" + href + "</href><propstat><status>HTTP/1.1 200 OK</status><prop>" + props + "</prop></propstat></response>"
}

// scripted serves the calendar /c/ with the events a and b. respond answers the other requests.
func scripted(t *testing.T, respond func(r *http.Request, body string) string) *calendar {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var content string
		switch {
		case r.Method == "PROPFIND":
			content = found("/c/", "<resourcetype><calendar/></resourcetype>")
		case strings.Contains(string(body), "calendar-multiget"):
			for _, name := range []string{"a", "b"} {
				content += found("/c/"+name, `<getetag>"1"</getetag><calendar-data>`+caldavtest.Event(name)+"</calendar-data>")
			}
		default:
			if content = respond(r, string(body)); content == "" {
				return
			}
		}
		w.WriteHeader(http.StatusMultiStatus)
		fmt.Fprintf(w, `<multistatus xmlns="DAV:">%s</multistatus>`, content)
	}))
	t.Cleanup(server.Close)
	return openCalendar(t, server.URL, connectors.Auth{}, "/c")
}

func TestTruncatedReportIsContinued(t *testing.T) {
	c := scripted(t, func(_ *http.Request, body string) string {
		if strings.Contains(body, "<sync-token>half<") {
			return found("https://calendar.example/c/b", `<getetag>"1"</getetag>`) + "<sync-token>all</sync-token>"
		}
		return found("/c/a", `<getetag>"1"</getetag>`) + found("/elsewhere/x", `<getetag>"1"</getetag>`) +
			"<response><href>/c/</href><status>HTTP/1.1 507 Insufficient Storage</status></response><sync-token>half</sync-token>"
	})
	if items := poll(t, c, new(connectors.Cursor)); len(items) != 2 || items["a"].Record == nil || items["b"].Record == nil {
		t.Errorf("the items are %v, want a and b", items)
	}
}

func TestDeleteIsConditionalAndSendsNoReply(t *testing.T) {
	var header atomic.Pointer[http.Header]
	c := scripted(t, func(r *http.Request, _ string) string {
		header.Store(new(r.Header.Clone()))
		return ""
	})
	must(t, connectors.WriteOne(t.Context(), c, connectors.Write{Kind: connectors.WriteDelete, Key: "a"}).Err)
	if h := *header.Load(); h.Get("Schedule-Reply") != "F" || h.Get("If-Match") != `"1"` {
		t.Errorf("the headers are %v", h)
	}
}

func TestKeysCannotLeaveTheCalendar(t *testing.T) {
	c := scripted(t, func(r *http.Request, _ string) string {
		t.Errorf("unexpected request %s %s", r.Method, r.URL)
		return ""
	})
	for _, key := range []connectors.Key{"", ".", "..", "../c/a", "/c/a"} {
		wantError(t, connectors.WriteOne(t.Context(), c, connectors.Write{Kind: connectors.WriteDelete, Key: key}).Err, connectors.ClassNotFound, "")
	}
}

func TestInvalidEventIsNotSent(t *testing.T) {
	c := scripted(t, func(r *http.Request, _ string) string {
		t.Errorf("unexpected request %s %s", r.Method, r.URL)
		return ""
	})
	for _, f := range []fields{{}, {"schedule": anySchedule, "title": anySchedule}} {
		wantError(t, connectors.WriteOne(t.Context(), c, connectors.Write{Kind: connectors.WriteCreate, Fields: f}).Err, connectors.ClassInvalid, "")
	}
}

func TestWriteWithoutETagDoesNotHideANewTitle(t *testing.T) {
	c := scripted(t, func(*http.Request, string) string { return "" })
	for title, same := range map[value.Kind]bool{value.KindNull: true, value.KindText: false} {
		w := connectors.Write{Kind: connectors.WriteUpdate, Key: "a", Fields: fields{"title": value.Null()}}
		if title == value.KindText { // the server keeps returning the event without one
			w.Fields["title"] = value.Text("New")
		}
		r := connectors.WriteOne(t.Context(), c, w)
		if r.Err != nil || r.Revision != r.Record.Revision || (r.Revision == `"1"`) != same || !r.Record.Fields["title"].Equal(w.Fields["title"]) {
			t.Errorf("the result is %+v", r)
		}
	}
}
