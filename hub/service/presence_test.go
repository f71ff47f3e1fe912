package service

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

func TestTableKeepsTheReportsOfOneTerm(t *testing.T) {
	var table Presence
	start := time.Unix(1e9, 0)
	report := func(site crdt.Site, syncing bool, term, at time.Duration) []*wire.Presence {
		return table.Record(PresenceReport{
			Agent: identity.Agent{Site: site, Name: "main"}, Expiry: start.Add(time.Hour),
			Pacts: []PactPresence{{Name: "tickets", Members: []crdt.Site{"acme", "globex"}, Syncing: syncing}},
		}, start.Add(term), start.Add(at))
	}
	const s = time.Second
	want := func(got []*wire.Presence, observed, seen, syncing int64) {
		t.Helper()
		want := &wire.Presence{Pact: "tickets", Site: "globex", ObservedMs: observed, SeenMs: seen, SyncingMs: syncing}
		if len(got) != 1 || !proto.Equal(got[0], want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	want(report("acme", true, 0, 0), 0, wire.Never, wire.Never)
	report("globex", true, 0, s)
	report("globex", false, 0, 11*s)
	want(report("acme", true, 0, 80*s), 80_000, 69_000, 79_000)
	if got := table.Expiries(start.Add(80 * s)); len(got) != 1 || !got["acme"].Equal(start.Add(time.Hour)) {
		t.Errorf("expiries: got %v, want only that of acme", got)
	}
	want(report("acme", true, 90*s, 90*s), 0, wire.Never, wire.Never)
}
