package core_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
)

// addLabAgent gives acme a second agent, lab, whose system has the same name as that of the first.
func (w *world) addLabAgent() *site {
	lab := &site{w: w, name: "acme", store: store.NewMemory()}
	caps := w.sites[0].sys.Capabilities()
	lab.sys = memory.New(memory.Config{Name: "lab", Capabilities: &caps, Seed: 9, Now: func() time.Time { return time.UnixMilli(w.now).UTC() }})
	lab.conn = lab.sys.Connector()
	lab.cfg = &model.Config{Site: "acme", Agent: "lab", Pacts: w.sites[0].cfg.Pacts, Systems: maps.Clone(w.sites[0].cfg.Systems)}
	w.sites = append(w.sites, lab)
	w.listAgents(w.sites...)
	lab.loseStoreAndKey() // a new store with a key of its own
	return lab
}

// listAgents gives every agent a keyring whose pact lists the given agents. The others are former ones.
func (w *world) listAgents(current ...*site) {
	var all []identity.Agent
	for _, s := range w.sites {
		all = append(all, identity.Agent{Site: s.name, Name: s.cfg.Agent})
	}
	for i, s := range w.sites {
		keys := keyringtest.Keys(s.cfg.Pacts["ops"], all[i], all, 0)
		for j, other := range w.sites {
			if !slices.Contains(current, other) {
				keys.Authors[j].Until = 2
			}
		}
		s.cfg.Keyring = keyring.New(keys)
	}
}

// wantOnlyHolds fails unless the agent has n holds, all with the given code and a message that contains text.
func (s *site) wantOnlyHolds(n int, code, text string) {
	s.w.t.Helper()
	var held []model.Hold
	s.view(func(tx store.Tx) (err error) { held, err = waits.ListHolds(tx, "desk"); return err })
	if len(held) != n || slices.ContainsFunc(held, func(h model.Hold) bool { return h.Code != code || !strings.Contains(h.Message, text) }) {
		s.w.fatalf("agent %s has the holds %+v, want %d with %s", s.cfg.Agent, held, n, code)
	}
}

// An agent whose system has the name of another agent's system syncs nothing, and leaves that
// agent's links alone.
func TestSystemNameOfAnotherAgent(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	id, lab := acme.recordOf(a), w.addLabAgent()
	own := lab.createRecord("", "scanner")
	w.runUntilIdle()
	globex.createRecord("", "plotter")
	w.runUntilIdle()
	lab.wantOnlyHolds(3, "link.other_agent", "installation main of your side")
	if got := lab.link(id, own); got.Refusal.Code != "link.other_agent" {
		t.Errorf("link: %+v", got)
	}
	if got := lab.runCommand(event.ExcludeCommand{NowMillis: w.now, System: "desk", Record: id, Key: own}); got.Refusal.Code != "link.other_agent" {
		t.Errorf("exclude: %+v", got)
	}
	w.runUntilIdle()
	for key, r := range w.hub.registers {
		if key.Field == crdt.LinkField("acme", "desk") && r.Op.Author.Agent != "main" {
			t.Errorf("lab wrote the link of %s", key.Record)
		}
	}
	acme.wantOnlyHolds(0, "", "")
	if a, g, l := len(acme.sys.Keys()), len(globex.sys.Keys()), len(lab.sys.Keys()); a != 2 || g != 2 || l != 1 {
		t.Errorf("acme, globex and lab have %d, %d and %d records", a, g, l)
	}
}

// The links of an agent that is no longer in the pact count as lost, and may be replaced.
func TestSystemNameOfFormerAgent(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	id, lab := acme.recordOf(a), w.addLabAgent()
	w.runUntilIdle()
	w.listAgents(globex, lab)
	own := lab.createRecord("", "printer")
	w.runUntilIdle()
	if code := lab.holdOn(own); code != "link.unreadable" {
		t.Errorf("hold %q", code)
	}
	if got := lab.link(id, own); got.Refusal.Code != "" {
		t.Errorf("link: %+v", got)
	}
}
