package csv_test

import (
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv"
	"github.com/entente-sync/entente/crdt/value"
)

func TestMarkerConfirmsOneVersion(t *testing.T) {
	for name, c := range map[string]struct{ confirmed, changes, later string }{
		"emptied":           {"id\n1\n2\n", "-3", "id\n"},
		"cut off":           {"id\n1\n2\n", "-3", "id\n1\n"},
		"marker not needed": {"", "", "id\n"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, csv.Scope{}, "id\n1\n2\n3\n")
			f.wantChanges("1 2 3")
			if c.confirmed != "" {
				f.put("data.csv", c.confirmed)
			}
			f.put("data.csv.done", "")
			f.wantChanges(c.changes)
			f.clock = f.clock.Add(-time.Minute) // as with cp -p
			f.put("data.csv", c.later)
			for range 2 {
				if got, err := f.changes(); err != nil || !strings.Contains(got, "?2") {
					t.Fatalf("changes = %q, %v; want a doubtful deletion", got, err)
				}
				f.restart()
			}
			f.put("data.csv.done", "")
			if got, err := f.changes(); err != nil || !strings.Contains(got, "-2") {
				t.Fatalf("changes after a new marker = %q, %v", got, err)
			}
		})
	}
}

func TestFileWithNULWaits(t *testing.T) {
	const good = "id,n\n1,a\n2,b\n3,c\n"
	f := newFixture(t, csv.Scope{}, good)
	f.wantChanges("1 2 3")
	for content, line := range map[string]string{
		"id,n\n1,a\x00\x00\x00\x00\n3,c\n":    "2",
		"id,n\x00\x00\x00\x00\n2,b\n3,c\n":    "1",
		"id,n\n1,a\n\x00\x00\x00\x00\x00,c\n": "3",
	} {
		f.put("data.csv", content)
		_, err := f.changes()
		wantError(t, err, connectors.ClassUnavailable, "has NUL characters on line "+line)
	}
	f.put("data.csv", good)
	f.wantChanges("")
	wantError(t, f.write(update("1", "n", value.Text("a\x00"))), connectors.ClassInvalid, "(field n)")
	f.wantContent(good)
}

func TestSwallowedRowsAreHeld(t *testing.T) {
	for name, c := range map[string]struct{ good, bad string }{
		"key first": {"id,n\n1,a\n2,b\n3,c\n4,d\n", "id,n\n1,\"a\n2,b\n3,c\"\n4,d\n"},
		"key last":  {"n,id\r\na,1\r\nb,2\r\nc,3\r\nd,4\r\n", "n,id\r\n\"a,1\r\nb,2\r\nc\",3\r\nd,4\r\n"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, csv.Scope{}, c.good)
			f.wantChanges("1 2 3 4")
			f.put("data.csv", c.bad)
			for range 2 {
				if got, err := f.changes(); err != nil || strings.ContainsAny(got, "-?") {
					t.Fatalf("changes = %q, %v", got, err)
				}
				for _, key := range []connectors.Key{"1", "2", "3"} {
					_, err := f.read(key)
					wantError(t, err, connectors.ClassInvalid, "line 2")
				}
				check(t, f.write(update("4", "n", value.Text("x"))))
				f.restart()
			}
			f.put("data.csv", c.good)
			f.wantField("2", "n", value.Text("b"))
		})
	}
}

func TestCellMayLookLikeRows(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,n\n1,\"a\n2,b\"\n2,b\n3,c\n4,d\n")
	f.wantChanges("1 2 3 4")
	f.put("data.csv", "id,n\n1,\"a\n2,b\"\n2,b\n4,d\n")
	f.wantChanges("?3")
	check(t, f.write(connectors.Write{Kind: connectors.WriteDelete, Key: "2"}))
	f.wantChanges("-2")
}

func TestRepeatedHeaderIsNoRecord(t *testing.T) {
	for _, header := range []string{"id,n\n", "\ufeff\"id\", n\n"} {
		f := newFixture(t, csv.Scope{}, header+"1,a\n"+header+"2,b\n")
		f.wantChanges(`"line 3" 1 2`)
		_, err := f.read(`"line 3"`)
		wantError(t, err, connectors.ClassInvalid, "line 3: the row repeats the header")
	}
}
