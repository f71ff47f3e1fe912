package agent

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/sim/memory"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/wire"
)

func TestAgentBecomesReadyAndSurvivesRestart(t *testing.T) {
	h, desk := &hub{}, newDesk()
	c := newConfig(t, h, desk)
	desk.Create("ana", titled("printer"), time.Time{})
	for range 2 {
		a := start(t, c)
		// A restarted agent can be ready before it is connected.
		a.waitFor("a connection to the hub", func(s *adminv1.AgentStatus) bool { return s.Hub.GetAddress() != "" })
		s := a.waitUntilIdle(1)
		if s.Site != "acme" || s.Agent != "main" || s.Incarnation == 0 || s.Hub.Address != "hub" || s.Pacts[0].Version != 1 ||
			s.Systems[0].LastPoll == nil || s.Holds != 0 || h.head.Load() == 0 {
			t.Errorf("status = %v", s)
		}
		for _, path := range []string{"/readyz", "/healthz"} {
			if code, body := a.get(path); code != 200 || body != "ok\n" {
				t.Errorf("%s = %d %s", path, code, body)
			}
		}
		a.stop()
	}
}

// /readyz names the reason why edits cannot sync, while /healthz still passes.
func TestReadinessNamesTheProblem(t *testing.T) {
	for name, test := range map[string]struct {
		setup func(*hub, *memory.System, *Config)
		want  string
	}{
		"hub is down": {
			func(_ *hub, _ *memory.System, c *Config) { c.Dial = dialNothing }, "not connected to the hub: dial hub: no route",
		},
		"pact differs": {
			func(h *hub, _ *memory.System, _ *Config) { h.document = []byte{1} }, "sync tickets: refused: pact.version",
		},
		"hub defers ops": {
			func(h *hub, desk *memory.System, _ *Config) {
				h.deferOps.Store(true)
				desk.Create("ana", titled("printer"), time.Time{})
			}, "sync tickets: the hub defers Entente's edits: " + string(wire.ReasonLeaderNone),
		},
		"system is down": {
			func(_ *hub, desk *memory.System, _ *Config) {
				desk.SetFaults(memory.Fault{Kind: memory.Denied, Calls: []memory.Call{memory.CallList}})
			}, "system desk: polling failed and is retried: desk: list: denied",
		},
	} {
		t.Run(name, func(t *testing.T) {
			h, desk := &hub{}, newDesk()
			config := newConfig(t, h, desk)
			test.setup(h, desk, &config)
			a := start(t, config)
			eventually(t, test.want, func() bool {
				code, body := a.get("/readyz")
				return code == 503 && strings.Contains(body, test.want)
			})
			if code, body := a.get("/healthz"); code != 200 {
				t.Errorf("/healthz = %d %s", code, body)
			}
		})
	}
}

func TestDirectoryAndRegistryCannotBeShared(t *testing.T) {
	c := newConfig(t, &hub{}, newDesk())
	a, err := Open(c)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Open(c); err == nil {
		t.Error("one directory opened twice")
	}
	other := c
	other.Dir = filepath.Join(c.Dir, "other")
	if _, err := Open(other); err == nil || !strings.Contains(err.Error(), "agent metrics") {
		t.Errorf("one registry for two agents: %v", err)
	}
	if err := a.Close(); err != nil {
		t.Fatal(err)
	}
	if b, err := Open(other); err != nil { // the failed Open released the directory
		t.Error(err)
	} else if err := b.Close(); err != nil {
		t.Error(err)
	}
}

func TestRunFailsWithoutRandomBytes(t *testing.T) {
	c := newConfig(t, &hub{}, newDesk())
	c.Random = strings.NewReader("short")
	a, err := Open(c)
	if err != nil {
		t.Fatal(err)
	}
	if err := a.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "read random bytes") {
		t.Errorf("got %v", err)
	}
	if err := a.Close(); err != nil {
		t.Error(err)
	}
}
