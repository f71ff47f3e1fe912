package redmine

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
)

const twoIssues = `{"issues":[{"id":2,"updated_on":"2026-11-23T12:00:00Z"},{"id":1,"updated_on":"2026-11-23T11:00:00Z"}],"total_count":2}`

func TestRecentUpdatesAreProvisional(t *testing.T) {
	for _, c := range []struct {
		name, date  string
		provisional bool // of issue 2
		watermark   time.Time
	}{
		{"recent", "Mon, 23 Nov 2026 12:00:02 GMT", true, noon.Add(-3 * time.Second)},
		{"final", "Mon, 23 Nov 2026 12:01:00 GMT", false, noon},
		{"no Date header", "", true, noon.Add(-overlap)},
	} {
		f, p := newFake(t, Options{})
		f.bodies["GET issues.json"], f.date = twoIssues, c.date
		page := changes(t, p, nil, 0)
		if len(page.Items) != 2 || page.Items[0].Key != "1" || page.Items[0].Provisional || page.Items[1].Provisional != c.provisional || page.More {
			t.Errorf("%s: page = %+v", c.name, page)
		}
		if pos, err := cursor.Decode[position]("", cursorVersion, page.Next); err != nil || !pos.Since.Equal(c.watermark) {
			t.Errorf("%s: position = %+v, %v", c.name, pos, err)
		}
		if again := changes(t, p, page.Next, 0); len(again.Items) > 0 != c.provisional {
			t.Errorf("%s: second page = %v", c.name, again.Items)
		}
	}
}

func TestWatermarkAdvancesWithoutDateHeader(t *testing.T) {
	f, p := newFake(t, Options{})
	f.bodies["GET issues.json"] = twoIssues
	page := changes(t, p, nil, 0)
	f.now = f.now.Add(overlap)
	if page = changes(t, p, page.Next, 0); len(page.Items) != 1 || page.Items[0].Provisional {
		t.Errorf("after the overlap: %v, want the newest issue in its final state", page.Items)
	}
	if page = changes(t, p, page.Next, 0); len(page.Items) > 0 {
		t.Errorf("an idle project lists %v", page.Items)
	}
}

// An issue that a pass has already listed can be updated in the second in which the pass began.
func TestWatermarkIsFixedAtStartOfPass(t *testing.T) {
	f, p := newFake(t, Options{})
	f.date, f.bodies["GET issues.json"] = "Mon, 23 Nov 2026 12:00:00 GMT", `{"issues":[{"id":2,"updated_on":"2026-11-23T12:00:00Z"}],"total_count":2}`
	first := changes(t, p, nil, 1)
	f.date, f.bodies["GET issues.json"] = "Mon, 23 Nov 2026 12:10:00 GMT", `{"issues":[],"total_count":0}`
	last := changes(t, p, first.Next, 1)
	f.bodies["GET issues.json"] = `{"issues":[{"id":1,"updated_on":"2026-11-23T12:00:00Z"}],"total_count":1}`
	if next := changes(t, p, last.Next, 1); !first.More || last.More || len(next.Items) != 1 {
		t.Errorf("pages %+v, %+v, %+v", first, last, next)
	}
}

func TestShortPageIsNotTheLast(t *testing.T) {
	f, p := newFake(t, Options{})
	f.bodies["GET issues.json"] = `{"issues":[{"id":2,"updated_on":"2026-11-23T11:00:00Z"}],"total_count":3}`
	if page := changes(t, p, nil, 100); !page.More || len(page.Items) != 1 {
		t.Errorf("Changes = %+v", page)
	}
	if page, err := p.Scan(t.Context(), connectors.Query{}); err != nil || !page.More {
		t.Errorf("Scan = %+v, %v", page, err)
	}
}

func TestCursorOfAnotherVersionExpires(t *testing.T) {
	_, p := newFake(t, Options{})
	_, err := p.Changes(t.Context(), connectors.Query{Cursor: cursor.Encode(cursorVersion+1, position{})})
	wantError(t, err, connectors.ClassCursorExpired, "")
}

// An empty result would let the agent repeat a create.
func TestFindRejectsMalformedListing(t *testing.T) {
	f, p := newFake(t, Options{})
	if keys, err := p.Find(t.Context(), "abc"); err != nil || len(keys) != 0 {
		t.Errorf("empty listing: %v, %v", keys, err)
	}
	for _, body := range []string{`{}`, `null`, `{"total_count":0}`, `{"issues":null}`} {
		f.bodies["GET issues.json"] = body
		_, err := p.Find(t.Context(), "abc")
		wantError(t, err, connectors.ClassMalformed, "issues")
	}
}

func FuzzChanges(f *testing.F) {
	f.Add(`{"issues":[{"id":1,"updated_on":"2026-11-23T11:00:00Z"}],"total_count":9}`, []byte("\x01"+`{"s":1,"n":2,"l":3}`))
	f.Fuzz(func(t *testing.T, body string, at []byte) {
		server, p := newFake(t, Options{})
		server.bodies["GET issues.json"] = body
		page, err := p.Changes(t.Context(), connectors.Query{Cursor: at, Limit: 1})
		if connectors.ClassOf(err) == connectors.ClassAmbiguous || err == nil && len(page.Next) == 0 {
			t.Errorf("page %+v, error %v", page, err)
		}
	})
}
