//go:build long

package hubs

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// TestPactMovesUnderLoad moves the pact tickets from hub west to hub east, while orders stays. One agent
// is dead when the move takes effect, and the other is killed as soon as the new hub has some of its data.
func TestPactMovesUnderLoad(t *testing.T) {
	binary := rig.Binary(t)
	west, east := rig.StartHub(t, binary), rig.StartHub(t, binary)
	pair := rig.NewPair(t, binary, west.Token)
	acme, globex := pair.Acme.Agent, pair.Globex.Agent
	acmeOrders, globexOrders := addOrders(t, acme), addOrders(t, globex)
	acme.Start()
	globex.Start()
	rig.WriteFile(t, filepath.Join(acme.Dir, "tickets.yaml"), rig.PairPact)
	rig.WriteFile(t, filepath.Join(acme.Dir, "orders.yaml"), strings.Replace(rig.PairPact, "tickets", "orders", 1))
	for _, file := range []string{"tickets.yaml", "orders.yaml"} {
		code := rig.InvitationCode(acme.Entente("pact", "invite", "globex", "--pact", file, "--yes"))
		globex.Entente("pact", "accept", code, "--yes")
	}
	acme.Await("/readyz")
	globex.Await("/readyz")
	moving := rig.StartLoad(t, pair.Acme.System, pair.Globex.System, 100*time.Millisecond)
	staying := rig.StartLoad(t, acmeOrders, globexOrders, 250*time.Millisecond)
	moving.AwaitProgress(400) // the reseed then has several parts

	acme.Entente("agent", "join", east.Token("acme"), "--name", "east")
	await(t, acme, "signed version 2", "pact", "move", "tickets", "--hub", "east", "--yes")
	await(t, globex, "that hub for a token", "pact", "accept", "tickets", "--yes")
	globex.Entente("agent", "join", east.Token("globex"), "--name", "new")
	await(t, globex, "It moves the sync to hub new", "pact", "show", "tickets")
	await(t, west, "ledger.not_ended", "hub", "erase", "tickets", "--yes")

	kill(t, acme)
	began := time.Now()
	globex.Entente("pact", "accept", "tickets", "--yes")
	awaitPact(t, globex, "the reseed to begin", func(p *adminv1.PactStatus) bool { return p.ReseedAccepted > 0 })
	kill(t, globex)
	t.Logf("killed globex %s after it accepted; the new hub has\n%s", time.Since(began).Round(time.Millisecond), east.Entente("hub", "pacts"))
	began = time.Now()
	acme.Start()
	globex.Start()
	for _, agent := range []*rig.Server{acme, globex} {
		p := awaitPact(t, agent, "the reseed to end", func(p *adminv1.PactStatus) bool { return p.ReseedAccepted > 0 && !p.Reseeding })
		t.Logf("hub %s took %d registers and refused %d, %s after the restart", p.Hub, p.ReseedAccepted, p.ReseedRefused, time.Since(began).Round(time.Millisecond))
		if p.ReseedRefused > 0 {
			t.Error("the new hub refused registers")
		}
	}
	moving.AwaitProgress(100)
	await(t, west, "moved", "hub", "pacts")
	west.Entente("hub", "erase", "tickets", "--yes")
	await(t, acme, "pact.hub_used", "pact", "move", "tickets", "--hub", "default", "--yes")
	for _, agent := range []*rig.Server{acme, globex} {
		out := agent.Entente("doctor")
		if got := strings.Count(out, "reachable, protocol"); got != 2 {
			t.Errorf("entente doctor reached %d hubs:\n%s", got, out)
		}
	}

	// Each pact syncs while the other one's hub is down, also after a restart of an agent.
	for _, outage := range []struct {
		hub  *rig.Server
		name string
		load *rig.Load
	}{{west, "default", moving}, {east, "east", staying}} {
		kill(t, outage.hub)
		kill(t, acme)
		acme.Start()
		outage.load.AwaitProgress(60)
		await(t, acme, "not connected to hub "+outage.name, "status")
		metrics, err := rig.Get("http://" + acme.Metrics + "/metrics")
		if want := fmt.Sprintf("entente_agent_joined_hub_connected{hub=%q} 0", outage.name); !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %s (%v)", want, err)
		}
		outage.hub.Start()
	}
	moving.Verify()
	staying.Verify()
	for _, agent := range []*rig.Server{acme, globex} {
		p := awaitPact(t, agent, "matching heads", func(p *adminv1.PactStatus) bool {
			return len(p.PartnerHeads) == 1 && p.PartnerHeads[0].Digest == p.Digest
		})
		if len(p.Alarms) > 0 || p.Conflicts > 0 {
			t.Errorf("%d conflicts, and the alarms %v", p.Conflicts, p.Alarms)
		}
	}
}

// addOrders gives an agent a second system, which is bound to the pact orders.
func addOrders(t *testing.T, agent *rig.Server) *rig.Tracker {
	system := rig.StartTracker(t)
	agent.AppendConfig("  shop: " + system.Connection())
	rig.WriteFile(t, filepath.Join(agent.Dir, "bindings", "shop.yaml"), strings.NewReplacer("tracker", "shop", "tickets", "orders").Replace(rig.PairBinding))
	return system
}

func kill(t *testing.T, s *rig.Server) {
	t.Helper()
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
}

// await repeats a command until its output contains want.
func await(t *testing.T, s *rig.Server, want string, args ...string) {
	t.Helper()
	rig.Eventually(t, fmt.Sprintf("%q from entente %s", want, strings.Join(args, " ")), func() error {
		out, _ := s.Try(args...)
		if !strings.Contains(out, want) {
			return errors.New(out)
		}
		t.Logf("$ entente %s\n%s", strings.Join(args, " "), out)
		return nil
	})
}

// awaitPact waits for a state of the pact tickets. It asks often, in order to catch a reseed in progress.
func awaitPact(t *testing.T, agent *rig.Server, what string, ok func(*adminv1.PactStatus) bool) *adminv1.PactStatus {
	t.Helper()
	api := admin.NewClient(filepath.Join(agent.Dir, "data", "admin.sock"))
	for deadline := time.Now().Add(rig.Timeout); ; time.Sleep(5 * time.Millisecond) {
		status, err := api.Status(t.Context())
		if i := slices.IndexFunc(status.GetPacts(), func(p *adminv1.PactStatus) bool { return p.Pact == "tickets" && ok(p) }); i >= 0 {
			return status.Pacts[i]
		}
		if time.Now().After(deadline) {
			t.Fatalf("waiting for %s: %v, %v", what, status, err)
		}
	}
}
