package service

import (
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
	"github.com/entente-sync/entente/proto/wire"
)

// incarnations is a State in which every agent has this many incarnations.
type incarnations uint64

func (incarnations) Sites() []crdt.Site { return nil }

func (incarnations) Hub() (command.HubID, crdt.Epoch) { return command.HubID{}, 1 }

func (incarnations) Pact(crdt.Pact) (state.PactInfo, error) {
	p := &pact.Pact{
		Name: "tickets", Version: 1, Record: "ticket", Members: []crdt.Site{"acme", "globex"},
		Fields: []pact.Field{{Name: "title", Type: pact.TypeText, Since: 1}},
	}
	return state.PactInfo{Pact: p, Ledger: ledgertest.FoundWithoutKeys(p, "main")}, nil
}

func (n incarnations) Authors(_ crdt.Pact, site crdt.Site, agent crdt.AgentName) (out []wire.AuthorState) {
	for i := range uint64(n) {
		out = append(out, wire.AuthorState{Author: crdt.Author{Site: site, Agent: agent, Incarnation: i + 1}, Seen: 1})
	}
	return out
}

func (incarnations) History(wire.HistoryQuery, int) (wire.HistoryPage, error) {
	return wire.HistoryPage{}, state.ErrNoHistory
}

func (incarnations) AsOf(wire.AsOfQuery, int) (wire.AsOfPage, error) {
	return wire.AsOfPage{}, state.ErrNoHistory
}

// The handshake response stays small, however often an agent has restarted.
func TestHandshakeReportsNewestIncarnations(t *testing.T) {
	for n, oldest := range map[incarnations]uint64{3: 1, wire.MaxReportedAuthors: 1, wire.MaxReportedAuthors + 5: 6} {
		got := New(Config{State: n}).pactState(identity.Agent{Site: "acme", Name: "main"}, &wire.HandshakeRequest{Protocol: wire.Protocol}, "tickets").Authors
		if len(got) != min(int(n), wire.MaxReportedAuthors) || got[0].Author.Incarnation != oldest || got[len(got)-1].Author.Incarnation != uint64(n) {
			t.Errorf("%d incarnations: got %d, starting at %d", n, len(got), got[0].Author.Incarnation)
		}
	}
}
