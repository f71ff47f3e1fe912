package rt

import (
	"bytes"
	"encoding/json"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
)

func TestTransactionPage(t *testing.T) {
	tx := func(id, ticket json.Number, age time.Duration) row {
		return row{ID: id, Ticket: ticket, Created: noon.Add(-age)}
	}
	rows := []row{tx("11", "1", time.Hour), tx("12", "2", time.Minute), tx("14", "1", time.Second), tx("15", "3", 2*overlap)}
	for _, c := range []struct {
		name         string
		from, to     position
		rows         []row
		limit, items int
	}{
		{"last page", position{Watermark: 10, After: 10}, position{Watermark: 12, After: 12}, rows, 5, 3},
		{"full page", position{Watermark: 10, After: 10}, position{Watermark: 12, After: 15}, rows, 4, 3},
		{"after rows beyond the watermark", position{Watermark: 12, After: 15}, position{Watermark: 12, After: 12}, []row{tx("16", "4", time.Hour)}, 4, 1},
	} {
		page := transactionPage(c.from, c.rows, noon.Add(-overlap), c.limit)
		if len(page.Items) != c.items || page.More != (len(c.rows) == c.limit) || !bytes.Equal(page.Next, cursor.Encode(cursorVersion, c.to)) {
			t.Errorf("%s: items %v, more %t, cursor %s", c.name, page.Items, page.More, page.Next)
		}
	}
}

func TestChangesListsRevisions(t *testing.T) {
	f, q := newFake(t)
	f.bodies["transactions"] = `{"items":[{"id":"8","ObjectId":"3","Created":"2026-11-23T07:00:00Z"},{"id":"9","ObjectId":"3","Created":"2026-11-23T07:00:00Z"}]}`
	page := changes(t, q, cursor.Encode(cursorVersion, position{}), 0)
	if len(page.Items) != 1 || page.Items[0] != (connectors.Item{Key: "3", Revision: "9"}) {
		t.Errorf("items = %v", page.Items)
	}
}

func TestCursorOfAnotherVersionExpires(t *testing.T) {
	_, q := newFake(t)
	_, err := q.Changes(t.Context(), connectors.Query{Cursor: cursor.Encode(cursorVersion+1, position{})})
	wantError(t, err, connectors.ClassCursorExpired, "")
}

// An empty result would let the agent repeat a create.
func TestFindRejectsMalformedListing(t *testing.T) {
	f, q := newFake(t)
	f.bodies["tickets"] = `{"items":[]}`
	if keys, err := q.Find(t.Context(), "abc"); err != nil || len(keys) != 0 {
		t.Errorf("empty listing: %v, %v", keys, err)
	}
	for _, body := range []string{`{}`, `null`, `{"total":0}`, `{"items":null}`} {
		f.bodies["tickets"] = body
		_, err := q.Find(t.Context(), "abc")
		wantError(t, err, connectors.ClassMalformed, "items")
	}
}

func FuzzChanges(f *testing.F) {
	const listing = `{"items":[{"id":"9","ObjectId":"3","Created":"2026-11-23T07:00:00Z"}]}`
	f.Add(listing, []byte("\x01"+`{"s":1,"p":2}`))
	f.Add(listing, []byte("\x01"+`{"s":1,"p":2,"w":true,"t":3}`))
	f.Fuzz(func(t *testing.T, body string, at []byte) {
		server, q := newFake(t)
		server.bodies["tickets"], server.bodies["transactions"] = body, body
		page, err := q.Changes(t.Context(), connectors.Query{Cursor: at, Limit: 1})
		if connectors.ClassOf(err) == connectors.ClassAmbiguous || err == nil && len(page.Next) == 0 {
			t.Errorf("page %+v, error %v", page, err)
		}
	})
}
