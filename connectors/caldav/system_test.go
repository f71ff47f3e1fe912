//go:build servers

package caldav

import (
	"fmt"
	"net/http"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
	"github.com/entente-sync/entente/crdt/value"
)

// TestServers runs its cases on one server of each kind, because starting one takes a second.
func TestServers(t *testing.T) {
	t.Parallel()
	caldavtest.Each(t, func(t *testing.T, s *caldavtest.Server) {
		cases := map[string]func(*testing.T, *caldavtest.Calendar, *calendar){
			"discovery": testDiscovery, "scopes": testListScopes, "copy": testCopy, "todo": testToDo, "uid": testDuplicateUID, "names": testOddNames,
			"brief": testBriefEvent, "emptied": testEmptied, "deleted": testDeletedCalendar,
		}
		if s.Name == "xandikos" {
			cases["malformed"] = testMalformed
		}
		for name, test := range cases {
			user := s.NewCalendar(name)
			t.Run(name, func(t *testing.T) { test(t, user, openCalendar(t, s.URL, s.Auth(), user.Path)) })
		}
		cases = map[string]func(*testing.T, *caldavtest.Calendar, *calendar){"todo": testToDo, "brief": testBriefEvent, "emptied": testEmptied, "deleted": testDeletedCalendar}
		proxy := s.ProxyWith(caldavtest.Quirks{SyncStatus: http.StatusNotImplemented})
		for name, test := range cases {
			user := s.NewCalendar("plain-" + name)
			t.Run(name+" without tokens", func(t *testing.T) { test(t, user, openCalendar(t, proxy.URL, s.Auth(), user.Path)) })
		}
		if s.Name == "radicale" {
			t.Run("refused report", func(t *testing.T) { testRefusedReport(t, s) })
		} else {
			t.Run("renamed", func(t *testing.T) { testRenamed(t, s) })
		}
	})
}

func testRefusedReport(t *testing.T, s *caldavtest.Server) {
	for _, status := range []int{207, 400, 403, 404, 405, 501} {
		user, proxy := s.NewCalendar(fmt.Sprint("refused", status)), s.ProxyWith(caldavtest.Quirks{SyncStatus: status})
		for _, uid := range []string{"a", "b", "c"} {
			user.Put(uid+".ics", caldavtest.Event(uid, "SUMMARY:old"))
		}
		state := new(connectors.MemoryState)
		c := openWith(t, connectors.Env{URL: proxy.URL, Auth: s.Auth(), State: state}, user.Path)
		must(t, c.Check(t.Context()))
		var at connectors.Cursor
		if items := poll(t, c, &at); len(items) != 3 {
			t.Fatalf("with %d, the items are %v", status, items)
		}
		before := proxy.Requests()
		if items := poll(t, c, &at); len(items) > 0 || proxy.Requests() != before+1 {
			t.Errorf("with %d, an idle poll has %d requests and the items %v", status, proxy.Requests()-before, items)
		}
		user.Edit("a.ics", "old", "new")
		user.Delete("b.ics")
		c = openWith(t, connectors.Env{URL: proxy.URL, Auth: s.Auth(), State: state}, user.Path)
		if items := poll(t, c, &at); len(items) != 2 || items["a.ics"].Record == nil || items["b.ics"].Deleted == nil {
			t.Errorf("with %d, the items after a restart are %v", status, items)
		}
		_, err := openCalendar(t, proxy.URL, s.Auth(), user.Path).Changes(t.Context(), connectors.Query{Cursor: at})
		wantError(t, err, connectors.ClassCursorExpired, "is gone")
	}
}

func testRenamed(t *testing.T, s *caldavtest.Server) {
	const correlation = "0123456789abcdef0123456789abcdef"
	for _, location := range []bool{false, true} {
		user := s.NewCalendar(fmt.Sprint("renamed", location))
		user.Put("other.ics", caldavtest.Event("other"))
		c := openCalendar(t, s.ProxyWith(caldavtest.Quirks{Rename: true, Location: location, Plain: true}).URL, s.Auth(), user.Path)
		w := connectors.Write{Kind: connectors.WriteCreate, Correlation: correlation, Fields: fields{"uid": value.Text("a"), "schedule": anySchedule}}
		for range 2 {
			result := connectors.WriteOne(t.Context(), c, w)
			if name, _ := user.Find("a"); result.Err != nil || string(result.Key) != name || result.Record.Correlation != correlation {
				t.Fatalf("the server has %s, and the result is %+v", name, result)
			}
		}
		keys, err := c.Find(t.Context(), correlation)
		if items := poll(t, c, new(connectors.Cursor)); err != nil || len(keys) != 1 || len(items) != 2 || items[keys[0]].Record == nil {
			t.Errorf("found %v, %v; the items are %v", keys, err, items)
		}
	}
}

// With on_initial_sync: hold, fields that differ are held when two events are linked, so the way in
// which a server rewrites an event must not show in them.
func TestServersAgreeOnAnEvent(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/series.ics")
	must(t, err)
	var all []fields
	for _, s := range []*caldavtest.Server{caldavtest.Radicale(t), caldavtest.Xandikos(t)} {
		user := s.NewCalendar("same")
		user.Put("series.ics", string(text))
		rec, err := read(t, openCalendar(t, s.URL, s.Auth(), user.Path), "series.ics")
		must(t, err)
		all = append(all, rec.Fields)
	}
	for name, want := range all[0] {
		if got := all[1][name]; !got.Equal(want) {
			t.Errorf("%s is %s on Xandikos and %s on Radicale", name, got, want)
		}
	}
}

func create(t *testing.T, c *calendar, f fields) connectors.WriteResult {
	return connectors.WriteOne(t.Context(), c, connectors.Write{Kind: connectors.WriteCreate, Fields: f})
}

func read(t *testing.T, c *calendar, key connectors.Key) (connectors.Record, error) {
	return connectors.ReadOne(t.Context(), c, key, connectors.Selection{})
}

func testDiscovery(t *testing.T, user *caldavtest.Calendar, _ *calendar) {
	for _, name := range []string{"discovery", "My discovery", strings.TrimSuffix(user.Path, "/")} {
		c := openCalendar(t, user.URL, user.Auth(), name)
		must(t, c.Check(t.Context()))
		_, errWrites := c.CheckWrites(t.Context(), connectors.Needs{Deletes: true})
		must(t, errWrites)
	}
	wantError(t, openCalendar(t, user.URL, user.Auth(), "nothing").Check(t.Context()), connectors.ClassNotFound, user.Path)
	wantError(t, openCalendar(t, user.URL, user.Auth(), "/"+user.Username).Check(t.Context()), connectors.ClassNotFound, "not a calendar")
	_, err := openCalendar(t, user.URL, user.Auth(), "nothing").Discover(t.Context())
	wantError(t, err, connectors.ClassNotFound, user.Path)
}

func testListScopes(t *testing.T, user *caldavtest.Calendar, c *calendar) {
	got, err := c.connection.ListScopes(t.Context())
	if must(t, err); got[user.Path] != "My scopes" {
		t.Errorf("ListScopes = %v, want My scopes at %s", got, user.Path)
	}
	for path := range got {
		must(t, openCalendar(t, user.URL, user.Auth(), path).Check(t.Context()))
	}
	if user.Name == "radicale" { // Xandikos has no authentication
		auth := user.Auth()
		auth.Secret = connectors.NewSecret("wrong")
		wantError(t, openCalendar(t, user.URL, auth, user.Path).connection.Check(t.Context()), connectors.ClassUnauthenticated, "")
	}
}

func testCopy(t *testing.T, user *caldavtest.Calendar, c *calendar) {
	text, err := os.ReadFile("testdata/series.ics")
	must(t, err)
	user.Put("series.ics", string(text))
	original, err := read(t, c, "series.ics")
	must(t, err)
	user.Delete("series.ics")
	result := create(t, c, original.Fields)
	must(t, result.Err)
	copied, err := read(t, c, result.Key)
	must(t, err)
	for name, want := range original.Fields {
		if got := copied.Fields[name]; !got.Equal(want) {
			t.Errorf("the copy's %s is %s, want %s", name, got, want)
		}
	}
}

func testToDo(t *testing.T, user *caldavtest.Calendar, c *calendar) {
	for _, kind := range []string{"VTODO", "VJOURNAL"} {
		user.Put(kind+".ics", strings.ReplaceAll(caldavtest.Event(kind), "VEVENT", kind))
		key := connectors.Key(kind + ".ics")
		for _, w := range []connectors.Write{{Kind: connectors.WriteDelete, Key: key}, {Kind: connectors.WriteUpdate, Key: key}} {
			wantError(t, connectors.WriteOne(t.Context(), c, w).Err, connectors.ClassNotFound, "not an event")
		}
	}
	if items := poll(t, c, new(connectors.Cursor)); len(items) > 0 {
		t.Errorf("the items are %v", items)
	}
}

func testDuplicateUID(t *testing.T, user *caldavtest.Calendar, c *calendar) {
	user.Put("a.ics", caldavtest.Event("a"))
	wantError(t, create(t, c, fields{"uid": value.Text("a"), "schedule": anySchedule}).Err, connectors.ClassInvalid, "same UID")
}

func testOddNames(t *testing.T, user *caldavtest.Calendar, c *calendar) {
	const name = "a b@ü+&%41.ics"
	user.Put(name, caldavtest.Event("a"))
	if items := poll(t, c, new(connectors.Cursor)); items[name].Record == nil {
		t.Fatalf("the items are %v", items)
	}
	must(t, connectors.WriteOne(t.Context(), c, connectors.Write{Kind: connectors.WriteUpdate, Key: name, Fields: fields{"title": value.Text("New")}}).Err)
	if text := user.Get(name); !strings.Contains(text, "SUMMARY:New") {
		t.Errorf("the event is:\n%s", text)
	}
}

// testBriefEvent deletes an event that no listing has seen.
func testBriefEvent(t *testing.T, user *caldavtest.Calendar, c *calendar) {
	var at connectors.Cursor
	poll(t, c, &at)
	result := create(t, c, fields{"schedule": anySchedule})
	must(t, result.Err)
	user.Delete(string(result.Key))
	if items := poll(t, c, &at); items[result.Key].Deleted == nil {
		t.Errorf("the items are %v, want a tombstone", items)
	}
}

func testEmptied(t *testing.T, user *caldavtest.Calendar, c *calendar) {
	for _, uid := range []string{"a", "b", "c", "d"} {
		user.Put(uid+".ics", caldavtest.Event(uid))
	}
	var at connectors.Cursor
	poll(t, c, &at)
	user.Delete("a.ics")
	user.Delete("b.ics")
	if items := poll(t, c, &at); items["a.ics"].Deleted == nil || items["b.ics"].Deleted == nil {
		t.Errorf("the items are %v, want two tombstones", items)
	}
	user.Delete("c.ics")
	user.Delete("d.ics")
	if items := poll(t, c, &at); len(items) != 2 || items["c.ics"].Deleted != nil || items["d.ics"].Deleted != nil {
		t.Errorf("the items are %v, want two without tombstones", items)
	}
}

func testDeletedCalendar(t *testing.T, user *caldavtest.Calendar, c *calendar) {
	user.Put("a.ics", caldavtest.Event("a"))
	var at connectors.Cursor
	poll(t, c, &at)
	must(t, create(t, c, fields{"schedule": anySchedule}).Err)
	user.Delete("")
	_, err := c.Changes(t.Context(), connectors.Query{Cursor: at})
	wantError(t, err, connectors.ClassUnavailable, "was not found")
	_, err = read(t, c, "a.ics")
	wantError(t, err, connectors.ClassUnavailable, "was not found")
	wantError(t, create(t, c, fields{"schedule": anySchedule}).Err, connectors.ClassUnavailable, "was not found")

	user.NewCalendar(path.Base(user.Path))
	if c.lacksTokens.Load() { // only other events show that it is another calendar
		if items := poll(t, c, new(slices.Clone(at))); len(items) != 2 || items["a.ics"].Deleted != nil {
			t.Errorf("the items are %v, want two without tombstones", items)
		}
		return
	}
	_, err = c.Changes(t.Context(), connectors.Query{Cursor: at})
	wantError(t, err, connectors.ClassCursorExpired, "token")
	at = nil
	for range 2 {
		if items := poll(t, c, &at); len(items) > 0 {
			t.Errorf("the new calendar has the items %v", items)
		}
	}
}

func testMalformed(t *testing.T, user *caldavtest.Calendar, _ *calendar) {
	user.Put("good.ics", caldavtest.Event("good"))
	for _, text := range []string{caldavtest.Event("bad", "SUMMARY;X=open"), "\x01 is not allowed in XML", "\xff", ""} {
		user.Plant("bad.ics", text)
		c := openCalendar(t, user.URL, user.Auth(), user.Path)
		if items := poll(t, c, new(connectors.Cursor)); len(items) != 2 || items["good.ics"].Record == nil {
			t.Errorf("with %q, the items are %v", text, items)
		}
		results := c.Read(t.Context(), []connectors.Key{"good.ics", "bad.ics"}, connectors.Selection{})
		must(t, results[0].Err)
		wantError(t, results[1].Err, connectors.ClassInvalid, "bad.ics is malformed")
	}
}
