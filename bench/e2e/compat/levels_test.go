package compat_test

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// Only a program with Level04 can read the ledger of 0.2, and only one with the present protocol is served at all.
func TestSyncWaitsForAPartnerThatIsTooOld(t *testing.T) {
	acme, globex := identity.Agent{Site: "acme", Name: "main"}, identity.Agent{Site: "globex", Name: "main"}
	for version, needs := range map[string]ledger.Level{"0.2.0": ledger.Level04, "0.3.0": ledger.Level03} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			var file struct {
				Pact struct{ Entries []ledger.Entry }
			}
			must(t, json.Unmarshal(read(t, release{dir: filepath.Join(releasesDir, version)}.unpack(t, "pair"), "acme/data/pacts/tickets.json"), &file))
			l, err := ledger.Load("tickets", file.Pact.Entries)
			must(t, err)
			if got := command.RequiredVersion(&command.AppendLedger{Entries: l.Entries()}); got != command.FeatureVersion(needs) {
				t.Errorf("the ledger is proposed to nodes with the feature version %d, want %d", got, needs)
			}
			c := hubtest.StartStable(t, 1, nil, nil)
			c.Activate(l)
			hub, pacts := c.Leader(), map[crdt.Pact]bool{"tickets": true}

			for _, agent := range []struct {
				protocol uint32
				level    ledger.Level
				served   bool
			}{{wire.Protocol - 1, 0, false}, {wire.Protocol, 0, needs == ledger.Level03}, {wire.Protocol, ledger.OwnLevel, true}} {
				response, err := c.Client(hub, globex).Handshake(t.Context(), wire.HandshakeRequest{Protocol: agent.protocol, Level: agent.level, Pacts: []crdt.Pact{"tickets"}})
				if served := err == nil && response.Pacts[0].Refused == ""; served != agent.served {
					t.Errorf("%+v: got %+v and %v", agent, response, err)
				}
				want := needs
				if agent.served {
					want = 0
					_, err := wire.ReportPresence(t.Context(), c.Dial(hub, globex), pacts)
					must(t, err)
				}
				partners, err := wire.ReportPresence(t.Context(), c.Dial(hub, acme), pacts)
				must(t, err)
				if got := ledger.Level(partners[0].NeededLevel); got != want {
					t.Errorf("%+v: Acme hears that Globex needs the level %d, want %d", agent, got, want)
				}
			}
		})
	}
}
