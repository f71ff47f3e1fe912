package caldav

import (
	"errors"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

const unlimited = 10_000 // requests per second

type fields = map[string]value.Value

var anySchedule = value.Map(fields{"start": value.Text("2027-01-04")})

func openCalendar(t *testing.T, url string, auth connectors.Auth, name string) *calendar {
	t.Helper()
	return openWith(t, connectors.Env{URL: url, Auth: auth}, name)
}

func openWith(t *testing.T, env connectors.Env, name string) *calendar {
	t.Helper()
	env.Name, env.RatePerSecond = "caldav", unlimited
	conn, err := open(env)
	must(t, err)
	t.Cleanup(func() { must(t, conn.Close()) })
	object, err := conn.Object(connectors.ObjectConfig{Scope: Scope{Calendar: name}})
	must(t, err)
	return object.(*calendar)
}

// poll returns one page of changes by key, and advances the cursor.
func poll(t *testing.T, c *calendar, at *connectors.Cursor) map[connectors.Key]connectors.Item {
	t.Helper()
	page, err := c.Changes(t.Context(), connectors.Query{Cursor: *at})
	must(t, err)
	*at = page.Next
	items := map[connectors.Key]connectors.Item{}
	for _, item := range page.Items {
		items[item.Key] = item
	}
	return items
}

func wantError(t *testing.T, err error, class connectors.Class, message string) {
	t.Helper()
	if e, ok := errors.AsType[*connectors.Error](err); !ok || e.Class != class || !strings.Contains(e.Message, message) {
		t.Errorf("the error is %v, want the class %s and %q", err, class, message)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
