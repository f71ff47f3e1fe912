package wire_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
	"github.com/entente-sync/entente/proto/wire"
)

func registerKey() crdt.Key {
	return crdt.Key{Pact: helpdesk, Type: "ticket", Record: crdt.RecordID{15: 1}, Field: "title"}
}

// versionsOf returns n versions of a register.
func versionsOf(t *testing.T, key crdt.Key, n int) (out []wire.Version) {
	t.Helper()
	for i := range n {
		op := crdttest.Op(crdt.StampOf(int64(i), 0), "acme", crdt.Seq(i+1), "text")
		op.Key = key
		out = append(out, wire.Version{
			Entry:  wire.Entry{Offset: crdt.Offset(2*i + 2), Register: crdt.NewRegister(op, crdt.Position{Epoch: 1, Offset: 2})},
			Millis: int64(i), Replaced: crdt.Offset(2 * i),
		})
	}
	return out
}

// Queries and results arrive unchanged.
func TestHistoryCalls(t *testing.T) {
	key := registerKey()
	history := wire.HistoryPage{Versions: versionsOf(t, key, 3), Next: 6, Bounds: &syncv1.HistoryBounds{HorizonMs: 1, ClockMs: 9, Head: 7}}
	asOf := wire.AsOfPage{Versions: history.Versions[:1], Unknown: []crdt.Field{"notes"}, Next: "title", Bounds: history.Bounds}
	var query wire.HistoryQuery
	var at wire.AsOfQuery
	c := wire.NewClient(dial(t, hub{
		history: func(s wire.HistoryQuery) (wire.HistoryPage, error) { query = s; return history, nil },
		asOf:    func(m wire.AsOfQuery) (wire.AsOfPage, error) { at = m; return asOf, nil },
	}))
	wantQuery := wire.HistoryQuery{Key: key, FromMillis: 3, ToMillis: 5, After: 4, Limit: 7}
	got, err := c.History(t.Context(), wantQuery)
	if err != nil || query != wantQuery {
		t.Fatalf("the server got %+v: %v", query, err)
	}
	if len(got.Versions) != 3 || got.Next != 6 || !proto.Equal(got.Bounds, history.Bounds) {
		t.Fatalf("got %+v", got)
	}
	for i, v := range got.Versions {
		want := history.Versions[i]
		if v.Register.Digest != want.Register.Digest || v.Millis != want.Millis || v.Replaced != want.Replaced || v.Offset != want.Offset {
			t.Errorf("version %d: %+v, want %+v", i, v, want)
		}
	}
	record := key
	record.Field = ""
	wantAt := wire.AsOfQuery{Key: record, Millis: 8, After: "labels", Limit: wire.MaxFeedEntries}
	was, err := c.AsOf(t.Context(), wire.AsOfQuery{Key: record, Millis: 8, After: "labels"})
	if err != nil || at != wantAt {
		t.Fatalf("the server got %+v: %v", at, err)
	}
	if len(was.Versions) != 1 || len(was.Unknown) != 1 || was.Unknown[0] != "notes" || was.Next != "title" || !proto.Equal(was.Bounds, asOf.Bounds) {
		t.Fatalf("got %+v", was)
	}
}

// An invalid query does not reach the server, and the client rejects a result that does not match
// its query.
func TestHistoryCallsAreChecked(t *testing.T) {
	key := registerKey()
	reachedServer := false
	page := wire.HistoryPage{}
	c := wire.NewClient(dial(t, hub{
		history: func(wire.HistoryQuery) (wire.HistoryPage, error) { reachedServer = true; return page, nil },
		asOf: func(wire.AsOfQuery) (wire.AsOfPage, error) {
			reachedServer = true
			return wire.AsOfPage{Versions: page.Versions}, nil
		},
	}))
	other := key
	other.Field = "no field"
	for name, query := range map[string]wire.HistoryQuery{
		"field":     {Key: other},
		"backwards": {Key: key, FromMillis: 5, ToMillis: 4},
		"early":     {Key: key, FromMillis: -1},
		"many":      {Key: key, Limit: wire.MaxFeedEntries + 1},
	} {
		if _, err := c.History(t.Context(), query); wire.ReasonOf(err) != wire.ReasonMalformed || reachedServer {
			t.Errorf("%s: %v, reached the server: %t", name, err, reachedServer)
		}
	}
	if _, err := c.AsOf(t.Context(), wire.AsOfQuery{Key: key, Millis: -1}); wire.ReasonOf(err) != wire.ReasonMalformed || reachedServer {
		t.Errorf("negative time: %v", err)
	}
	foreign := key
	foreign.Record[0] = 9
	page.Versions = versionsOf(t, foreign, 1)
	if _, err := c.History(t.Context(), wire.HistoryQuery{Key: key}); wire.ReasonOf(err) != wire.ReasonMalformed {
		t.Errorf("another record's version: %v", err)
	}
	if _, err := c.AsOf(t.Context(), wire.AsOfQuery{Key: key}); wire.ReasonOf(err) != wire.ReasonMalformed {
		t.Errorf("another record's version: %v", err)
	}
	page.Versions = versionsOf(t, key, 2)
	page.Versions[1].Offset, page.Versions[1].Replaced = 2, 0
	if _, err := c.History(t.Context(), wire.HistoryQuery{Key: key}); wire.ReasonOf(err) != wire.ReasonMalformed {
		t.Errorf("versions out of order: %v", err)
	}
}
